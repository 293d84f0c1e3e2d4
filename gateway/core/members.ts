/** Finds the members that a caller names. */
import { getDirectories } from '../../client/actions/staff/get-directories.ts'
import type { GatewayContext } from './context.ts'
import { badRequest } from './refusal.ts'

/** The numbers of members that are given by number or by their name on the ledger. */
export async function memberNumbers(
  { institution, signal }: GatewayContext,
  names: readonly string[],
): Promise<number[]> {
  const all = await getDirectories(institution.client, { accounts: [], signal })
  return names.map((name) => {
    const found = all.find(({ member, memberName }) =>
      [String(member), memberName].includes(name.toLowerCase()),
    )
    if (found !== undefined) return found.member
    const known = all.map(({ memberName }) => memberName).join(', ')
    throw badRequest(`no member is named "${name}"; the members are ${known}`)
  })
}

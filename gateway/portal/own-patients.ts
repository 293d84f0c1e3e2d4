/** Finds the institution's patients by name or identifier, and says who has joined. */
import type { OwnPatient } from '../../client/portal/imports.ts'
import type { Institution } from '../../institution/institution.ts'
import { isUnclaimed } from '../../institution/unclaimed.ts'
import { toHex } from '../../primitives/bytes.ts'

export async function findOwnPatients(
  { client, door }: Institution,
  text: string,
): Promise<OwnPatient[]> {
  const matches = await door.searchPatients(text.trim().slice(0, 200).toWellFormed())
  return Promise.all(
    matches.map(async ({ account, name, birthDate }) => ({
      account: toHex(account),
      name,
      birthDate,
      hasJoined: !(await isUnclaimed(client, account)),
    })),
  )
}

/**
 * Lists the clerks and officers who cannot yet give a second approval beside their inviter's. The
 * ledger counts both accounts as one person, since the inviter could have kept the new one.
 */
import type { Newcomer } from '../../../client/portal/newcomers.ts'
import { provenMembers } from '../../../client/proven-rows.ts'
import { fetchDirectory } from '../../../client/staff/fetch-directory.ts'
import { inviters, mayBeOnePerson } from '../../../contracts/identity/inviters.ts'
import { isClerkOf, isOfficerOf } from '../../../contracts/identity/officers.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { hasProtocol } from '../../../institution/charts/chart-room.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { FAMILY_PROTOCOL } from '../../../primitives/protocol.ts'
import type { GatewayContext } from '../../core/context.ts'

export async function findNewcomers(
  { institution: { client, member }, signal }: GatewayContext,
  asker: Uint8Array,
): Promise<Newcomer[]> {
  if (!(await hasProtocol(client, FAMILY_PROTOCOL))) return []
  const { operatorKey } = (await provenMembers(client, [member], {})).get(member)!
  const { directory } = await fetchDirectory(client, { member, operatorKey }, {})
  const staff = directory?.staff ?? []
  const names = new Map(staff.map(({ account, name }) => [toHex(account), name]))
  const timeMs = BigInt(client.nowMs())
  const found = await remoteState(client, 'linearizable', { signal }).readEach(
    staff.filter(({ left }) => !left),
    (reader, { account, name }): Newcomer[] => {
      const inviter = reader.get(inviters, account)
      if (inviter === undefined) return []
      const mayApprove =
        isOfficerOf(reader, account, member, timeMs) || isClerkOf(reader, account, member, timeMs)
      if (!mayApprove) return []
      const invitedBy = names.get(toHex(inviter)) ?? toHex(inviter).slice(0, 8)
      const needsKey = mayBeOnePerson({ reader, protocol: FAMILY_PROTOCOL }, asker, account)
      return [{ account: toHex(account), name, invitedBy, needsKey }]
    },
  )
  return found.flat()
}

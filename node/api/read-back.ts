/** Lists an institution's read-back accounts, with the standing of each. */
import { stagedIds } from '../../contracts/identity/read-back-upgrade.ts'
import {
  newestKeyOf,
  nextApprovalNumber,
  readBackStanding,
  readBackUntil,
  readBackUpgrades,
} from '../../contracts/identity/read-back.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Caller } from '../../rpc/ports.ts'
import { READ_BACK_LISTED_MAX } from '../../rpc/shapes/read-back.ts'
import type { ReadBackAccounts } from '../../rpc/shapes/read-back.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import { findReadBackAccounts } from '../alerts/read-back-accounts.ts'

/** With `only`, that account is returned even if it has never been in the group. */
export async function readBackAccounts(
  world: WorldState,
  only: string | undefined,
  caller: Caller,
): Promise<Omit<ReadBackAccounts, 'asOf'>> {
  if (caller.kind !== 'institution') {
    const message = 'only an institution may list its read-back accounts'
    throw new SteleError({ code: 'RPC_FORBIDDEN', message })
  }
  const ids = only === undefined ? await findReadBackAccounts(world, caller.member) : [only]
  const reader = readerOf(world.view())
  const items = ids.flatMap((hex) => {
    const id = fromHex(hex)
    const account = readAccount(reader, id)
    if (account?.member !== caller.member) return []
    const until = readBackUntil(reader, id)
    return {
      account: hex,
      kind: account.kind,
      suspended: account.suspended,
      enrolledAt: Number(account.createdHeight),
      standing: readBackStanding(reader, id, account),
      until: until === undefined ? null : Math.min(Number(until), Number.MAX_SAFE_INTEGER),
      signKeys: account.signKeys.length,
      newestKey: Number(newestKeyOf(account)),
      nextApproval: nextApprovalNumber(reader, id),
    }
  })
  // Withdrawn accounts go last, so that withdrawing some brings the others into a full list.
  items.sort((a, b) => {
    const order = Number(a.standing === 'withdrawn') - Number(b.standing === 'withdrawn')
    return order || a.enrolledAt - b.enrolledAt
  })
  return {
    protocol: protocolAt(reader, BigInt(world.height + 1)),
    carriesOver: reader.get(readBackUpgrades, caller.member)?.confirmed === null,
    staged: stagedIds(reader, fromHex(caller.account)).map(toHex),
    items: items.slice(0, READ_BACK_LISTED_MAX),
    more: items.length > READ_BACK_LISTED_MAX,
  }
}

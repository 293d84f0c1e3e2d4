/** Lists an institution's read-back accounts, with the standing of each. */
import { groups } from '../../contracts/identity/groups.ts'
import { stagedIds } from '../../contracts/identity/read-back-upgrade.ts'
import {
  newestKeyOf,
  nextApprovalNumber,
  READ_BACK,
  readBackApprovals,
  readBackStanding,
  readBackUntil,
  readBackUpgrades,
} from '../../contracts/identity/read-back.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { concatBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Caller } from '../../rpc/ports.ts'
import { READ_BACK_LISTED_MAX } from '../../rpc/shapes/read-back.ts'
import type { ReadBackAccounts } from '../../rpc/shapes/read-back.ts'
import { rowKey } from '../../state/db/keyspace.ts'
import type { WorldState } from '../../state/world/world-state.ts'

/** The state keeps no list of them, so this scans the two tables that can name one. */
async function findAccounts(world: WorldState, member: number): Promise<string[]> {
  const found = new Set<string>()
  const reader = readerOf(world.view())
  await world.read(async (rows) => {
    for (const table of [readBackApprovals, groups]) {
      const from = rowKey('value', table.keyOf(new Uint8Array(32)))
      const last = rowKey('value', table.keyOf(new Uint8Array(32).fill(0xff)))
      for await (const page of rows.pages({ from, to: concatBytes(last, Uint8Array.of(0)) })) {
        for (const { key, value } of page) {
          if (table === groups && !Buffer.from(value).includes(Buffer.from(READ_BACK))) continue
          const id = key.slice(-32)
          if (readAccount(reader, id)?.member === member) found.add(toHex(id))
        }
      }
    }
  })
  return [...found]
}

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
  const ids = only === undefined ? await findAccounts(world, caller.member) : [only]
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

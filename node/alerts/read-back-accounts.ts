/** Finds the accounts of a member that are in the read-back group, or have had an approval. */
import { groups } from '../../contracts/identity/groups.ts'
import { READ_BACK, readBackApprovals } from '../../contracts/identity/read-back.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import { concatBytes, toHex } from '../../primitives/bytes.ts'
import { rowKey } from '../../state/db/keyspace.ts'
import type { WorldState } from '../../state/world/world-state.ts'

/** The state keeps no list of them, so this scans the two tables that can name one. */
export async function findReadBackAccounts(world: WorldState, member: number): Promise<string[]> {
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

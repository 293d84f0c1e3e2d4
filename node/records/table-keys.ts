/** Walks over the keys of a state table. */
import { concatBytes } from '../../primitives/bytes.ts'
import { rowKey } from '../../state/db/keyspace.ts'
import type { WorldState } from '../../state/world/world-state.ts'

const PAGE = 256

/** Yields each key without its table prefix, and awaits `pause` after each page. */
export async function* tableKeys(
  world: Pick<WorldState, 'read'>,
  table: { readonly id: number },
  signal: AbortSignal,
  pause: () => Promise<void>,
  first: Uint8Array = new Uint8Array(0),
): AsyncGenerator<Uint8Array> {
  const prefixOf = (id: number): Uint8Array => rowKey('value', Uint8Array.of(id >> 8, id & 0xff))
  const prefix = prefixOf(table.id)
  const to = prefixOf(table.id + 1)
  for (let from = concatBytes(prefix, first); ;) {
    // No view of the database is held longer than a page (state/world/frozen-view.ts).
    const keys = await world.read(async (rows) => {
      const page: Uint8Array[] = []
      for await (const { key } of rows.range({ from, to, limit: PAGE })) page.push(key)
      return page
    })
    for (const key of keys) {
      signal.throwIfAborted()
      yield key.subarray(prefix.length)
    }
    if (keys.length < PAGE) return
    await pause()
    from = concatBytes(keys.at(-1)!, Uint8Array.of(0))
  }
}

/** Incremental backups: an item that an earlier backup stores is replaced by its position there. */
import { hash } from 'node:crypto'
import { encode } from '../../primitives/codec.ts'
import { damaged, itemSchema, type Item, type Same, type Stored } from './format.ts'

/** What one backup stores itself. */
type Stream = AsyncGenerator<Stored>

export interface ItemIndex {
  changesIn(items: AsyncIterable<Item>): Stream
  close(): void
}

const digestOf = (item: Item): Uint8Array =>
  hash('sha256', encode(itemSchema, item), 'buffer').subarray(0, 20)

/** Reads all of `bases`. The index is a temporary file, because a vault has millions of items. */
export async function indexItems(bases: readonly Stream[]): Promise<ItemIndex> {
  const database = new (process.getBuiltinModule('node:sqlite').DatabaseSync)('')
  try {
    database.exec('CREATE TABLE items (digest PRIMARY KEY, base, at) WITHOUT ROWID; BEGIN')
    const insert = database.prepare('INSERT OR IGNORE INTO items VALUES (?, ?, ?)')
    for (const [base, stream] of bases.entries()) {
      let at = 0
      for await (const item of stream) {
        // A dropped blob's end is the same everywhere, and would match far ahead.
        if (item.kind !== 'same' && item.value !== null) insert.run(digestOf(item), base, at)
        at++
      }
    }
  } catch (error) {
    database.close()
    throw error
  }
  const find = database.prepare('SELECT base, at FROM items WHERE digest = ?')
  async function* changesIn(items: AsyncIterable<Item>): Stream {
    // A stream can only be read forwards.
    const passed = bases.map(() => 0)
    let run: Same | undefined
    for await (const item of items) {
      const row = find.get(digestOf(item)) as Omit<Same, 'count'> | undefined
      const found = row && row.at >= passed[row.base]! ? row : undefined
      if (found) passed[found.base] = found.at + 1
      if (run && found?.base === run.base && found.at === run.at + run.count) {
        run = { ...run, count: run.count + 1 }
        continue
      }
      if (run) yield { kind: 'same', value: run }
      run = found && { ...found, count: 1 }
      if (!found) yield item
    }
    if (run) yield { kind: 'same', value: run }
  }
  return { changesIn, close: () => database.close() }
}

/** Gives back the items that `changesIn` took. Throws `BACKUP_DAMAGED`. */
export async function* withBases(own: Stream, bases: readonly Stream[]): AsyncGenerator<Item> {
  const passed = bases.map(() => 0)
  for await (const stored of own) {
    if (stored.kind !== 'same') {
      yield stored
      continue
    }
    const { base, at, count } = stored.value
    const missing = () => damaged('an earlier backup lacks an item', { base, at })
    if (at < (passed[base] ?? Infinity)) throw missing()
    while (passed[base]! < at + count) {
      const next = await bases[base]!.next()
      if (next.done) throw missing()
      if (passed[base]!++ < at) continue
      if (next.value.kind === 'same') throw missing()
      yield next.value
    }
  }
}

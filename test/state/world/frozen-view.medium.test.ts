// Goal: what a snapshot is made of stands still while blocks are written, and holding it does no harm to what others read. Method: random worlds that change while a held version is read page by page; and a real database whose compaction is led
// step by step to where LevelDB 1.20 answers with a replaced row while one of its own snapshots is open (google/leveldb#320).
import { join } from 'node:path'
import t from 'tap'
import type { Test } from 'tap'
import { bytesToText, toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { openDatabase } from '../../../state/db/database.ts'
import type { Database, Row } from '../../../state/db/database.ts'
import { textToBytes } from '../../../state/tree/digest.ts'
import { FrozenView } from '../../../state/world/frozen-view.ts'
import { rowKey, spaceEnd } from '../../../state/db/keyspace.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { SnapshotFolder } from '../../../state/snapshot/folder.ts'
import { writeSnapshot } from '../../../state/snapshot/write.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import type { WorldState } from '../../../state/world/world-state.ts'
import { chooser } from '../../helpers/choose.ts'

const CHAIN = new Uint8Array(32)
const VALUES = { from: rowKey('value'), to: spaceEnd('value') }
type Writes = ReadonlyMap<number, Uint8Array | undefined>

const keyOf = (n: number): Uint8Array => u32Bytes(n)

async function write(world: WorldState, writes: Writes): Promise<void> {
  const layer = world.newLayer()
  const store = layer.store()
  for (const [n, value] of writes) {
    if (value === undefined) store.delete(keyOf(n))
    else store.put(keyOf(n), value)
  }
  layer.seal()
  const height = world.height + 1
  await world.flush([layer], { height, appliedIndex: height, blockHash: CHAIN })
}

t.test('a held version stays as it was, by key, by many keys and by pages, while rows are replaced, removed, added and put back', async (t) => {
  const choose = chooser(7)
  const world = openWorldState(memoryDatabase(), { chain: CHAIN })
  const some = (count: number, among: number): Writes => new Map(Array.from({ length: count }, () => [choose(among), choose(3) === 0 ? undefined : Uint8Array.of(choose(256))]))
  const now = new Map<number, Uint8Array>()
  const change = async (writes: Writes): Promise<void> => {
    await write(world, writes)
    for (const [n, value] of writes) {
      if (value === undefined) now.delete(n)
      else now.set(n, value)
    }
  }
  // More than a page.
  await change(new Map(Array.from({ length: 9000 }, (_, n) => [n, Uint8Array.of(n % 256)])))
  for (let round = 0; round < 5; round++) {
    const then = new Map(now)
    const held = world.hold()
    await change(some(2000, 10_000))
    const seen = new Map<string, Uint8Array>()
    let last = ''
    for await (const page of held.rows.pages(VALUES)) {
      for (const { key, value } of page) {
        const text = bytesToText(key)
        if (text <= last) t.fail('rows ascend')
        last = text
        seen.set(text, value)
      }
      await change(some(500, 10_000))
    }
    t.same(seen, new Map([...then].sort(([a], [b]) => a - b).map(([n, value]) => [bytesToText(rowKey('value', keyOf(n))), value])))
    const asked = Array.from({ length: 500 }, () => choose(10_000))
    t.same(await held.rows.getMany(asked.map((n) => rowKey('value', keyOf(n)))), asked.map((n) => then.get(n)))
    t.same(asked.map((n) => held.rows.get(rowKey('value', keyOf(n)))), asked.map((n) => then.get(n)))
    held.release()
  }
})

t.test('a held version stays whole when more than a page of neighbouring rows is removed', async (t) => {
  const world = openWorldState(memoryDatabase(), { chain: CHAIN })
  const numbers = Array.from({ length: 9000 }, (_, n) => n)
  await write(world, new Map(numbers.map((n) => [n, Uint8Array.of(1)])))
  const held = world.hold(() => openDatabase(t.testdir()))
  await write(world, new Map(numbers.slice(10, 8500).map((n) => [n, undefined])))
  const pages = await Array.fromAsync(held.rows.pages(VALUES))
  t.equal(pages.flat().map(({ key }) => toHex(key)).join(), numbers.map((n) => toHex(rowKey('value', keyOf(n)))).join())
  t.ok(pages.length > 2, 'and they come a page at a time')
  await held.release()
})

t.test('lower tree nodes are what they were: a snapshot with parts as deep as somebody likes does not depend on what is written meanwhile', async (t) => {
  const choose = chooser(11)
  const world = openWorldState(memoryDatabase(), { chain: CHAIN })
  // Keys whose hashes share 20 bits with that of another, which leads to nodes on six levels.
  const places = Map.groupBy(Array.from({ length: 10_000 }, (_, n) => n), (n) => toHex(sha256(keyOf(n))).slice(0, 5))
  const alike = [...places.values()].filter((keys) => keys.length > 1).flat()
  await write(world, new Map(alike.map((n) => [n, Uint8Array.of(1)])))
  const nodes = async (): Promise<Map<string, string>> => {
    const found = new Map<string, string>()
    await world.read(async (rows) => { for await (const { key, value } of rows.range({ from: rowKey('node'), to: spaceEnd('node') })) found.set(bytesToText(key), toHex(value)) })
    return found
  }
  const then = await nodes()
  const held = world.hold()
  const path = t.testdir({ quiet: {}, busy: {} })
  const make = (name: string): Promise<Uint8Array> => writeSnapshot(new SnapshotFolder(join(path, name), CHAIN), {
    view: held.rows, databaseBytes: 0, stateRoot: held.root, window: [], block: { data: new Uint8Array(1), receipts: [] },
    head: { v: 1, chain: CHAIN, height: 1n, index: 1n, header: new Uint8Array(1), previous: { term: 0, noop: false }, change: false, peaks: [] },
  }, { pace: async () => {}, chunkBytes: 1 })
  const quiet = await make('quiet')
  for (let round = 0; round < 4; round++) {
    await write(world, new Map(Array.from({ length: 50 }, () => [choose(2) === 0 ? alike[choose(alike.length)]! : choose(10_000), choose(2) === 0 ? undefined : Uint8Array.of(choose(256))])))
    const lower = [...new Set([...then.keys(), ...(await nodes()).keys()])].filter((key) => key.length > 4 && choose(3) === 0)
    t.ok(lower.some((key) => key.length > 5))
    t.same(lower.map((key) => {
      const row = held.rows.get(textToBytes(key))
      return row === undefined ? undefined : toHex(row)
    }), lower.map((key) => then.get(key)))
  }
  t.same(await make('busy'), quiet)
  held.release()
})

/** Replaces a row while `hold` is in force, has LevelDB put both versions into two files of one level and then move down the one with the newer; returns what everybody reads. */
async function readAfterCompaction(t: Test, hold: (database: Database) => { keep(row: Row): Promise<void>; release(): Promise<void> }): Promise<number | undefined> {
  const database = await openDatabase(t.testdir(), { tableBytes: 1024 * 1024 })
  const [before, replaced, behind, elsewhere] = [1, 2, 3, 4].map((n) => rowKey('value', keyOf(n))) as [Uint8Array, Uint8Array, Uint8Array, Uint8Array]
  const put = (key: Uint8Array, version: number, bytes: number): Promise<void> => database.write([{ key, value: new Uint8Array(bytes).fill(version) }], { sync: false })
  const compact = (key: Uint8Array): Promise<void> => database.compact({ from: key, to: key })
  // Two rows on the second level, each in a file of its own, and one of them on the first as well: so what comes next begins on level 0, and is not merged further than it is told to be.
  for (const [key, compacted] of [[behind, behind], [before, before], [before, elsewhere]] as const) {
    await put(key, 0, 10)
    await compact(compacted)
  }
  await put(before, 1, 500_000)
  await put(replaced, 1, 600_000)
  await put(behind, 1, 10)
  const held = hold(database)
  await held.keep({ key: replaced, value: new Uint8Array(600_000).fill(2) })
  await put(replaced, 2, 600_000)
  await compact(replaced)
  await compact(before)
  const view = database.view()
  const read = view.get(replaced)?.[0]
  await view.close()
  await held.release()
  await database.close()
  return read
}

t.test('while a version is held, everybody else reads what was written last', async (t) => {
  t.equal(await readAfterCompaction(t, (database) => {
    const view = database.view()
    const frozen = new FrozenView(() => view, async () => memoryDatabase())
    return { keep: async (row) => { await frozen.keep([row]).then(() => view.close()) }, release: async () => {} }
  }), 2)
})

t.test('with a snapshot of LevelDB in its place they read what was replaced: once this fails, the binding has a newer LevelDB and frozen views can go', async (t) => {
  t.equal(await readAfterCompaction(t, (database) => {
    const view = database.view()
    return { keep: async () => {}, release: () => view.close() }
  }), 1)
})

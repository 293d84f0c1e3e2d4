// Goal: what a small question costs the member that answers it is bounded. Method: the production server and source over a ledger in memory.
import t from 'tap'
import { BlockSource, SYNC_METHODS, serveBlocks } from '../../../node/sync/blocks.ts'
import type { Ledger } from '../../../state/ledger/ledger.ts'
import { CrashFileSystem } from '../../helpers/crash-file-system.ts'
import { openNormal, testEntry } from '../../state/ledger/fixture.ts'

const signal = new AbortController().signal

function sourceOf(ledger: Ledger): BlockSource {
  const handlers = new Map<string, (from: number, body: Uint8Array) => Promise<Uint8Array>>()
  const sync = { handle: (method: string, handler: (from: number, body: Uint8Array) => Promise<Uint8Array>) => { handlers.set(method, handler) } }
  serveBlocks({ sync, ledger, store: { finality: () => undefined }, committedIndex: () => ledger.lastIndex() } as unknown as Parameters<typeof serveBlocks>[0])
  const request = (_node: number, method: string, body: Uint8Array) => handlers.get(method)!(0, body)
  return new BlockSource({ request } as unknown as ConstructorParameters<typeof BlockSource>[0], () => [2])
}

t.test('places below the first entry are refused by name, not by a crash of the handler', async (t) => {
  const ledger = { firstIndex: () => 10, lastIndex: () => 20, entries: () => { throw Object.assign(new Error('compacted'), { code: 'LEDGER_COMPACTED' }) }, entry: () => undefined } as unknown as Ledger
  await t.rejects(sourceOf(ledger).placed(2, 5, 12, signal), { code: 'LEDGER_COMPACTED' })
})

t.test('one question for places reads 4 MiB at most; asking on from there gives the rest', async (t) => {
  const ledger = await openNormal(new CrashFileSystem(), {}, { segmentBytes: 4 * 1024 * 1024 })
  t.teardown(() => ledger.close())
  for (let index = 1; index <= 12; index++) await ledger.append({ entries: [testEntry(index, 1, 1_000_000)] })
  const source = sourceOf(ledger)
  const first = await source.placed(2, 1, 4096, signal)
  t.same(first.map(({ index }) => index), [1, 2, 3, 4], SYNC_METHODS.placed)
  t.same((await source.placed(2, 5, 4096, signal)).map(({ index }) => index), [5, 6, 7, 8])
  t.same((await source.placed(2, 13, 4096, signal)), [])
})

import t from 'tap'
import type { Test } from 'tap'
import type { ChainRules } from '../../../node/chain/chain-rules.ts'
import { CommittedFetch } from '../../../node/repair/fetch.ts'
import type { FetchPorts } from '../../../node/repair/fetch.ts'
import { openWholeLedger } from '../../../node/repair/ledger.ts'
import { agreedPlaces } from '../../../node/repair/proof.ts'
import { BlockSource, serveBlocks } from '../../../node/sync/blocks.ts'
import type { OfferedEntry } from '../../../node/sync/blocks.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { openLedger } from '../../../state/ledger/open.ts'
import type { Entry } from '../../../state/ledger/record.ts'
import { segmentPath } from '../../../state/ledger/segment.ts'
import type { RecordPlace } from '../../../state/ledger/state.ts'
import type { Ledger } from '../../../state/ledger/ledger.ts'
import { scanLedger } from '../../helpers/scan-ledger.ts'
import { CrashFileSystem } from '../../helpers/crash-file-system.ts'
import { keepingLogger } from '../../helpers/log-lines.ts'
import { DIRECTORY, contentOf, openNormal, testCollaborators, testEntry, testOptions } from '../../state/ledger/fixture.ts'

type Handler = (from: number, body: Uint8Array) => AsyncIterable<Uint8Array> & Promise<Uint8Array>

/** The sync protocol between this test and ledgers that have committed all they hold. */
function sourceOf(ledgers: ReadonlyMap<number, Ledger>): BlockSource {
  const handlers = new Map<string, Handler>()
  for (const [node, ledger] of ledgers) {
    const sync = { handle: (method: string, handler: Handler) => { handlers.set(`${node}:${method}`, handler) } } as unknown as Parameters<typeof serveBlocks>[0]['sync']
    serveBlocks({ sync, ledger, store: { finality: () => undefined }, committedIndex: () => ledger.lastIndex() })
  }
  const ask = (node: number, method: string, body: Uint8Array): ReturnType<Handler> => handlers.get(`${node}:${method}`)!(0, body)
  return new BlockSource({ request: ask, stream: ask } as unknown as ConstructorParameters<typeof BlockSource>[0], () => [...ledgers.keys()])
}

/** Opens the damaged ledger of node 1 beside the others'. */
function openRepaired(disk: CrashFileSystem, theirs: ReadonlyMap<number, Ledger>, more: Pick<FetchPorts, 'logger' | 'pieceBytes'> = { logger: silentLogger }): Promise<Ledger> {
  const room = { signal: new AbortController().signal, enter: () => Promise.resolve(sourceOf(theirs)), wait: () => Promise.reject(new Error('it would wait for ever')), throwIfStopping: () => undefined }
  const check = ({ index, term }: OfferedEntry): { entry: ReturnType<typeof testEntry>; header: undefined } => ({ entry: testEntry(index, term), header: undefined })
  const rules = { members: { voters: [1, 2, 3] } } as unknown as ChainRules
  return openWholeLedger({ open: () => openLedger(testOptions(), testCollaborators(disk)), room, rules, check, ...more })
}

/** Ledgers of two nodes that have committed the same entries. */
async function othersWith(entries: readonly Entry[]): Promise<ReadonlyMap<number, Ledger>> {
  const theirs = new Map<number, Ledger>()
  for (const node of [2, 3]) {
    const ledger = await openNormal(new CrashFileSystem())
    await ledger.append({ entries })
    theirs.set(node, ledger)
  }
  return theirs
}

const entriesOf = (ledger: Ledger): unknown => Reflect.get(Object(contentOf(ledger)), 'entries')

t.test('a lost entry of which nobody can tell what it was is given up for what the cluster has committed in its place', async (t) => {
  const theirs = await othersWith([testEntry(1), testEntry(2, 2), testEntry(3, 2), testEntry(4, 2)])
  const disk = new CrashFileSystem()
  const own = await openNormal(disk)
  await own.append({ entries: [testEntry(1), testEntry(2), testEntry(3), testEntry(4)] })
  await own.close()
  const offsets: number[] = []
  await scanLedger(disk, DIRECTORY, (record, { offset }) => { if (record.type === 'entry') offsets.push(offset) })
  const bytes = disk.bytesOf(`${DIRECTORY}/00000001.segment`)
  bytes[offsets[1]!]! ^= 1 // The header of entry 2, and what entry 3 remembers of it.
  bytes[offsets[2]! + 300]! ^= 1
  const ledger = await openRepaired(disk, theirs)
  t.same(entriesOf(ledger), entriesOf(theirs.get(2)!))
})

t.test('what stands before a lost entry and was never committed goes with it, when others have committed something else there (found by the simulator, seed 200926)', async (t) => {
  const theirs = await othersWith([testEntry(1), testEntry(2, 2), testEntry(3, 2), testEntry(4, 2)])
  const disk = new CrashFileSystem()
  const own = await openNormal(disk)
  await own.append({ entries: [testEntry(1), testEntry(2), testEntry(3), testEntry(4)], hardState: { term: 1, vote: 2, commit: 1 } })
  await own.close()
  let last = 0
  await scanLedger(disk, DIRECTORY, (record, { offset }) => { if (record.type === 'entry') last = offset })
  disk.bytesOf(`${DIRECTORY}/00000001.segment`)[last + 100]! ^= 1
  const ledger = await openRepaired(disk, theirs)
  t.same(entriesOf(ledger), entriesOf(theirs.get(2)!))
})

const TWELVE = Array.from({ length: 12 }, (_, i) => testEntry(i + 1))
/** Three of these entries fill it. */
const PIECE_BYTES = 2_000

/** A ledger of twelve entries of which the second and the third are zeros, so that all behind them is in doubt. */
async function damagedEarly(): Promise<CrashFileSystem> {
  const disk = new CrashFileSystem()
  const own = await openNormal(disk)
  await own.append({ entries: TWELVE })
  await own.append({ hardState: { term: 1, vote: 2, commit: 2 } })
  await own.close()
  const offsets: number[] = []
  await scanLedger(disk, DIRECTORY, (record, { offset }) => { if (record.type === 'entry') offsets.push(offset) })
  disk.bytesOf(`${DIRECTORY}/00000001.segment`).fill(0, offsets[1], offsets[3])
  return disk
}

/** The same, after a repair that was stopped before the piece that begins at `index`. */
async function brokenOff(t: Test, theirs: ReadonlyMap<number, Ledger>, index: number): Promise<CrashFileSystem> {
  const disk = await damagedEarly()
  const { logger } = keepingLogger(({ phrase, fields }) => {
    if (phrase === 'fetching committed entries' && fields['index'] === index) throw new SteleError({ code: 'NODE_STOPPING', message: 'the node is stopping' })
  })
  await t.rejects(openRepaired(disk, theirs, { logger, pieceBytes: PIECE_BYTES }), { code: 'NODE_STOPPING' })
  return disk
}

t.test('a repair that was broken off after one piece does not forget what it owes with one more record', async (t) => {
  const theirs = await othersWith(TWELVE)
  const disk = await brokenOff(t, theirs, 4)
  const places: RecordPlace[] = []
  await scanLedger(disk, DIRECTORY, (record, place) => { if (record.type === 'truncate') places.push(place) })
  disk.bytesOf(segmentPath(DIRECTORY, places[0]!.segment))[places[0]!.offset]! ^= 1
  t.same(entriesOf(await openRepaired(disk, theirs)), entriesOf(theirs.get(2)!))
})

t.test('a long stretch is replaced piece by piece, and a repair that was broken off is no whole ledger', async (t) => {
  const theirs = await othersWith(TWELVE)
  const disk = await brokenOff(t, theirs, 7)
  const opened = await openLedger(testOptions(), testCollaborators(disk))
  t.match(opened, { status: 'repair', damaged: [{ kind: 'hole', needFrom: 7, indexAfter: 12 }] }, 'two pieces are on the disk, and what was acknowledged is still owed')
  if (opened.status === 'repair') await opened.repair.close()
  t.same(entriesOf(await openRepaired(disk, theirs, { logger: silentLogger, pieceBytes: PIECE_BYTES })), entriesOf(theirs.get(2)!))
})

t.test('what an unfinished repair has given up is replaced with what is lost behind it later (found by the simulator, seed 9842 of the profile files)', async (t) => {
  const theirs = await othersWith(TWELVE)
  const disk = await damagedEarly()
  await (await openRepaired(disk, theirs)).close()
  const places: RecordPlace[] = []
  await scanLedger(disk, DIRECTORY, (record, place) => { if (places.length > 0 || record.type === 'truncate') places.push(place) })
  // The truncation and the first entries that it brought: the entries given up before are back, as holes. Then two later ones.
  for (const { segment, offset } of [places[0]!, places[1]!, places[2]!, places[8]!, places[9]!]) disk.bytesOf(segmentPath(DIRECTORY, segment))[offset]! ^= 1
  t.same(entriesOf(await openRepaired(disk, theirs)), entriesOf(theirs.get(2)!))
})

t.test('no piece replaces anything while the cluster has not committed as far as this node acknowledged', async (t) => {
  const disk = await damagedEarly()
  await t.rejects(openRepaired(disk, await othersWith(TWELVE.slice(0, -1)), { logger: silentLogger, pieceBytes: PIECE_BYTES }), /would wait/)
  t.equal((await scanLedger(disk, DIRECTORY)).lastIndex, 12)
})

const PLACE_HASH = new Uint8Array(32).fill(1)

/** Three members that have committed everything, in batches of 4; `serve` comes before each entry. Resolves with how many entries each one served. */
async function fetchFrom(to: number, { agree = () => true, serve = () => Promise.resolve() }: { agree?: () => boolean; serve?: (node: number, signal: AbortSignal) => Promise<void> }): Promise<{ indexes: readonly number[] | undefined; served: Record<number, number>; waits: number }> {
  const served: Record<number, number> = {}
  let waits = 0
  const source = {
    nodes: [2, 3, 4],
    placed: (_node: number, from: number, last: number) => Promise.resolve(agree() ? Array.from({ length: Math.min(4, last - from + 1) }, (_, i) => ({ index: from + i, term: 1, hash: PLACE_HASH })) : []),
    async *entries(node: number, from: number, last: number, signal: AbortSignal) {
      for (let index = from; index <= last; index++) {
        await serve(node, signal)
        served[node] = (served[node] ?? 0) + 1
        yield { index, term: 1, data: new Uint8Array(1) }
      }
    },
  } as unknown as BlockSource
  const room = { signal: new AbortController().signal, enter: () => Promise.resolve(source), wait: () => { waits++; return Promise.resolve() }, throwIfStopping: () => undefined }
  const check = ({ index, term }: OfferedEntry): { entry: Entry; header: undefined } => ({ entry: { ...testEntry(index, term), hash: PLACE_HASH }, header: undefined })
  const fetched = await new CommittedFetch(1, to, source, { room, rules: { members: { voters: [1, 2, 3, 4] } } as unknown as ChainRules, logger: silentLogger, check, batchMs: 50 }).next()
  return { indexes: fetched?.map(({ index }) => index), served, waits }
}

t.test('committed entries are asked of every member by turns', async (t) => {
  const { indexes, served } = await fetchFrom(12, {})
  t.same(indexes, Array.from({ length: 12 }, (_, i) => i + 1))
  t.same(served, { 2: 4, 3: 4, 4: 4 })
})

t.test('a member that is slow on purpose loses its turn and comes last from then on', async (t) => {
  const { indexes, served } = await fetchFrom(24, {
    serve: async (node, signal) => {
      if (node !== 2) return
      const alive = setInterval(() => undefined, 1000) // The time limit alone does not keep a process alive.
      await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }))
      clearInterval(alive)
      throw new SteleError({ code: 'P2P_ABORTED', message: 'given up' })
    },
  })
  t.equal(indexes?.length, 24)
  t.ok(served[2] === undefined && served[3]! + served[4]! === 24, JSON.stringify(served))
})

t.test('who does not say what it has committed is not waited for beside a majority that agrees, and who says less cuts nothing short', async (t) => {
  const places = [1, 2, 3].map((index) => ({ index, term: 1, hash: PLACE_HASH }))
  const rules = { members: { voters: [1, 2, 3, 4, 5] } } as unknown as ChainRules
  const agreed = (...answers: Promise<unknown>[]): Promise<unknown> => agreedPlaces(1, 3, { nodes: [...answers.keys()], placed: (node: number) => answers[node] } as unknown as BlockSource, rules, new AbortController().signal)
  const whole = Promise.resolve(places)
  t.same(await agreed(new Promise(() => undefined), whole, whole, whole), places)
  t.same(await agreed(Promise.resolve(places.slice(0, 1)), whole, whole, new Promise((resolve) => setImmediate(resolve, places))), places)
  t.same(await agreed(whole, whole, Promise.resolve([]), Promise.resolve([])), [])
})

t.test('a moment without a majority does not throw away what was fetched; without an end it does', async (t) => {
  let asked = 0
  const moment = await fetchFrom(12, { agree: () => ++asked <= 3 || asked > 9 })
  t.same(moment.indexes, Array.from({ length: 12 }, (_, i) => i + 1))
  t.equal(moment.waits, 2)
  t.equal(Object.values(moment.served).reduce((sum, count) => sum + count, 0), 12, 'nothing was fetched twice')
  asked = 0
  t.equal((await fetchFrom(12, { agree: () => ++asked <= 3 })).indexes, undefined)
})

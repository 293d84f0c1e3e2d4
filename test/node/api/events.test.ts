import t from 'tap'
import { concatBytes, fromHex, toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { decisionEvent } from '../../../primitives/calls/access.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { leafHash, merkleRoot, verifyInclusion } from '../../../primitives/merkle.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { receiptBundle } from '../../../primitives/receipt.ts'
import { Applier } from '../../../node/chain/applier.ts'
import { ChainStore } from '../../../node/chain/chain-store.ts'
import { NodeAudit } from '../../../node/api/audit.ts'
import { NodeEvents } from '../../../node/api/events.ts'
import { Head } from '../../../node/api/head.ts'
import { NodeTransactions } from '../../../node/api/transactions.ts'
import type { SteleNode } from '../../../node/runtime/stele-node.ts'
import { TransactionBook } from '../../../node/transactions/tracker.ts'
import type { VaultService } from '../../../node/records/vault-service.ts'
import { indexOperation, orderedWrite, receiptWrites } from '../../../state/db/indexes.ts'
import { KEYSPACE, locationBytes } from '../../../state/db/keyspace.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { certifiedBundle, seed, testGenesis } from '../../client/fake-node.ts'
import { Assembly } from '../../helpers/assembly.ts'
import { liveTrail } from '../../helpers/worlds/live-trail.ts'

t.test('readers of a long history who keep pace leave the node its turns', async (t) => {
  const node = { parts: { store: { height: 400 } } } as unknown as SteleNode
  const events = new NodeEvents(node, { chain: { block: async ({ height }: { height: number }) => ({ summary: { height } }) } as never, transactions: {} as never, audit: {} as never })
  let turns = 0
  const turn = (): void => { turns++; next = setImmediate(turn) }
  let next = setImmediate(turn)
  await Promise.all([1, 2].map(async () => {
    for await (const { cursor } of events.headers('0', AbortSignal.timeout(90_000))) if (cursor === '400') break
  }))
  clearImmediate(next)
  t.ok(turns > 50, `${turns} turns during 800 items`)
})

t.test('a page of the trail whose entries fill one block makes its event tree once, and leaves the node its turns', async (t) => {
  const receipts = Array.from({ length: 500 }, (_, i) => new Uint8Array(400).fill(i))
  let blocksRead = 0
  const kept = new Map(receiptWrites(1, receipts).map(({ key, value }) => [toHex(key), value]))
  const decision = encode(decisionEvent, { request: seed(1), requester: seed(2), subject: seed(3), record: seed(4), version: 1, sections: [1], action: 'read', purpose: 'TREAT', decision: 'deny', basis: seed(5), until: 1n, readerKey: seed(6), detailsHash: seed(7) })
  const rows = {
    get: (key: Uint8Array) => kept.get(toHex(key.subarray(1))),
    range: async function* ({ from, reverse }: { from: Uint8Array; reverse?: boolean }) {
      if (from[0] === KEYSPACE.openedByRequest || from[0] === KEYSPACE.explanationByRequest || from[0] === KEYSPACE.outageByRequest) return
      if (reverse !== true) blocksRead++
      if (reverse !== true) for (const value of kept.values()) yield { key: new Uint8Array(1), value }
      else for (let position = 499; position >= 0; position--) yield { key: concatBytes(new Uint8Array(33), locationBytes({ height: 1, position }), new Uint8Array(2)), value: decision }
    },
  }
  const { header, finality } = certifiedBundle(testGenesis(4), [{ tx: seed(1), position: 0, code: 'OK', cost: 1, events: [] }], 0)
  const store = new ChainStore(seed(0), { firstHeight: () => 1, newestCertificate: () => ({ height: 1 }) } as never, { height: 1, floor: 1, rows: () => rows } as never)
  Object.assign(store, { finality: () => finality, block: () => ({ header: { timeMs: 1n }, envelope: { header } }) })
  const node = { parts: { clock: { nowMs: () => 0 }, store, world: { rows: () => rows, view: () => new Map() } } } as unknown as SteleNode
  const vault = { trail: liveTrail(node.parts, { get: async () => undefined }) } as unknown as VaultService
  let turns = 0
  const turn = (): void => { turns++; next = setImmediate(turn) }
  let next = setImmediate(turn)
  const subject = toHex(seed(3))
  const { items } = await new NodeAudit(node, vault, { at: () => ({}) } as never, silentLogger)
    .audit(subject, { atHeight: 9, after: null, limit: 500, order: 'newest' }, { account: subject, kind: 'patient', member: 1 })
  clearImmediate(next)
  t.equal(blocksRead, 1)
  t.ok(turns > 50, `${turns} turns during 500 entries`)
  t.ok(items.every(({ position, bundle }) => {
    const { receipt, path } = decode(receiptBundle, fromHex(bundle!))
    return verifyInclusion(position, 500, leafHash(receipt), path, merkleRoot(receipts))
  }))
})

t.test('a list as it stood at an earlier block names that block', (t) => {
  const block = (height: number) => height === 0 ? undefined : { hash: seed(height), header: { term: height } }
  const head = new Head({ parts: { store: { height: 9, keeps: (height: number) => height > 3, block }, rules: { chain: seed(0) }, detour: { isStale: true } } } as never)
  const at = (height: number): unknown => { const { hash, term } = head.at(height); return [hash, term] }
  t.same([9, 5, 0].map(at), [9, 5, 0].map((height) => [toHex(seed(height)), height]))
  t.same(head.at(3), { height: 3, hash: null, term: null, stale: true }, 'of a pruned one the height')
  t.equal(head.at(10).height, 9, 'a node does not claim a height that it has not reached')
  t.end()
})

t.test('a cursor that is none is refused at once, by a feed before it begins', async (t) => {
  const node = { parts: { store: { height: 9 }, book: new TransactionBook() } } as unknown as SteleNode
  const audit = new NodeAudit(node, {} as never, {} as never, silentLogger)
  const events = new NodeEvents(node, { chain: {} as never, transactions: {} as never, audit })
  const caller = { account: toHex(seed(3)), kind: 'patient', member: 1 } as const
  const { signal } = new AbortController()
  const refused = { code: 'RPC_CURSOR_INVALID' }
  t.throws(() => events.headers('x', signal), refused)
  t.throws(() => events.txStatus([], 'x', signal), refused)
  t.throws(() => events.audit(caller.account, caller, 'x', signal), refused)
  await t.rejects(audit.audit(caller.account, { atHeight: 9, after: 'x', limit: 1, order: 'newest' }, caller), refused)
})

t.test('a feed looks up again what has changed, and nothing else', async (t) => {
  const book = new TransactionBook()
  const asked: string[] = []
  let finalHeight = 0
  const status = async (id: string) => { asked.push(id); return { id, status: book.get(id)?.status ?? 'unknown', final: book.get(id) !== undefined && finalHeight > 0 } }
  const events = new NodeEvents({ parts: { book } } as unknown as SteleNode, { chain: {} as never, transactions: { status } as never, audit: {} as never })
  const gone = new AbortController()
  const feed = events.txStatus(['a', 'b', 'c'], null, gone.signal)
  const next = async (): Promise<unknown> => { const { value } = await feed.next(); return value && [value.value.id, value.value.status, value.value.final] }
  t.same([await next(), await next(), await next()], [['a', 'unknown', false], ['b', 'unknown', false], ['c', 'unknown', false]])
  asked.length = 0
  book.committed({ height: 1, transactions: [{ key: 'b' }], receipts: [{ code: 'OK' }] } as never)
  t.same(await next(), ['b', 'committed', false])
  finalHeight = 1
  book.final(1)
  t.same(await next(), ['b', 'committed', true])
  const last = next()
  book.final(2)
  gone.abort()
  t.equal(await last, undefined, 'who goes ends it')
  t.same(asked, ['b', 'b'])
})

t.test('a wait of somebody who has gone ends at once', async (t) => {
  const parts = { book: new TransactionBook(), throttle: { refusalOf: () => undefined }, mempool: new Set(), store: { locate: () => undefined } }
  const transactions = new NodeTransactions({ parts } as unknown as SteleNode, { asOf: {} } as never)
  t.match(await transactions.wait('00'.repeat(32), 'committed', 600_000, AbortSignal.abort()), { status: 'unknown' })
})

t.test('a block whose event came before it was flushed is told of once it is, though no other follows', async (t) => {
  const store = { height: 1, finalHeight: 1, floor: 1, block: () => ({ header: { timeMs: 1n } }), receiptBundle: async () => certifiedBundle(testGenesis(4), [{ tx: seed(1), position: 0, code: 'OK', cost: 1, events: [] }], 0) }
  const decision = encode(decisionEvent, { request: seed(1), requester: seed(2), subject: seed(3), record: seed(4), version: 1, sections: [1], action: 'read', purpose: 'TREAT', decision: 'permit', basis: seed(5), until: 1n, readerKey: seed(6), detailsHash: seed(7) })
  const rows = { range: async function* () { if (store.finalHeight === 2) yield { key: new Uint8Array(19), value: decision } } }
  const applier = {
    onFlushed: (listener: () => void) => {
      const flush = setImmediate(() => { store.height = 2; listener() })
      return () => clearImmediate(flush)
    },
  }
  const node = { parts: { store, applier, finality: { finalHeight: 2 }, world: { view: () => new Assembly(4).state, rows: () => rows } }, onFinal: () => () => undefined } as unknown as SteleNode
  const audit = new NodeAudit(node, {} as never, { asOf: {} } as never, silentLogger)
  const { signal } = new AbortController()
  const events = new NodeEvents(node, { chain: { block: async () => ({}) } as never, transactions: {} as never, audit })
  const headers = events.headers('1', signal)
  t.match(await headers.next(), { value: { cursor: '2' } })
  t.same((await events.headers(null, signal).next()).value, { cursor: '2' }, 'a feed from now on says first where that is')
  // The wait is longer than the test may take, so only the flush can end it.
  const permits = audit.permits({ after: { height: 1, position: 0 }, limit: 1, waitMs: 3_600_000 }, { kind: 'institution', member: 1, account: '' }, signal)
  setTimeout(() => { store.finalHeight = 2 }, 20)
  t.equal((await permits).items.length, 1)
})

t.test('a custodian that has read blocks which a recovery gave up goes on with the permits still in force', async (t) => {
  const database = memoryDatabase()
  const permit = (height: number, until: bigint) => indexOperation(orderedWrite('permitByCustodian', u32Bytes(1), { height, position: 0, ordinal: 0 }, encode(decisionEvent, {
    request: seed(1), requester: seed(2), subject: seed(3), record: seed(4), version: 1, sections: [1], action: 'read', purpose: 'TREAT', decision: 'permit', basis: seed(5), until, readerKey: seed(6), detailsHash: seed(7),
  })))
  await database.write([permit(910, 100n), permit(920, 300n), permit(930, 100n), permit(940, 300n)], { sync: false })
  let nowMs = 300
  const store = { floor: 1, finalHeight: 950, block: () => ({ header: { timeMs: 1n } }), receiptBundle: async () => certifiedBundle(testGenesis(4), [{ tx: seed(1), position: 0, code: 'OK', cost: 1, events: [] }], 0) }
  const node = { parts: { store, clock: { nowMs: () => nowMs }, world: { view: () => new Assembly(4).state, rows: () => database.view() } } } as unknown as SteleNode
  const audit = new NodeAudit(node, {} as never, { asOf: {} } as never, silentLogger)
  const after = { height: 1000, position: 0 }
  const feed = () => audit.permits({ after, limit: 10, waitMs: 0 }, { kind: 'institution', member: 1, account: '' }, new AbortController().signal)
  t.match(await feed(), { items: { length: 0 }, next: after }, 'none is: a node that replays the chain shows it nothing again')
  nowMs = 200
  const { items, next } = await feed()
  t.same([items.map(({ height }) => height), next.height], [[920, 930, 940], 950])
})

t.test('a feed goes on while something new is committed during every flush', async (t) => {
  const FLUSHES = 10
  const world = { height: 0, flush: async () => { if (++world.height < FLUSHES) applier.apply(world.height + 1, undefined) } }
  const applier = new Applier(world as never, { height: 0, hash: seed(0) }, (error) => t.error(error))
  const events = new NodeEvents({ parts: { store: world, applier } } as unknown as SteleNode, { chain: { block: async () => ({}) } as never, transactions: {} as never, audit: {} as never })
  applier.apply(1, undefined)
  t.match(await events.headers('0', new AbortController().signal).next(), { value: { cursor: '1' } })
  t.ok(world.height < FLUSHES, 'before the load has ended')
  await applier.settled()
})

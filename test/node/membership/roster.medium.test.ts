// Goal: a node that leaves is let go at the right moment, and one that comes back takes part under its new number only. Method: the production functions over states that the production contract made.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { genesisState } from '../../../contracts/index.ts'
import { activate } from '../../../contracts/membership/activation.ts'
import { governanceTable, nodes, rosterTable } from '../../../contracts/membership/tables.ts'
import { readerOf, writerOf } from '../../../contracts/runtime/table.ts'
import { ChainRules } from '../../../node/chain/chain-rules.ts'
import { NodeGround } from '../../../node/runtime/startup.ts'
import { lineHandlers } from '../../../node/replication/control-handlers.ts'
import { maySettle, memberOfNode, peersFileText } from '../../../node/membership/roster.ts'
import { OwnKeys } from '../../../node/membership/own-keys.ts'
import { RaftLines } from '../../../node/replication/raft-transport.ts'
import { RosterKeeper } from '../../../node/membership/roster-keeper.ts'
import { RosterServer, askMembers } from '../../../node/membership/roster-proof.ts'
import { RosterPursuit } from '../../../node/membership/roster-sync.ts'
import type { RosterPursuitPorts } from '../../../node/membership/roster-sync.ts'
import { Roster } from '../../../p2p/roster.ts'
import type { PeerRecord } from '../../../p2p/roster.ts'
import { blockHashOf, decodeHeader, encodeHeader } from '../../../primitives/block.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { attestationBytes } from '../../../primitives/certificate.ts'
import { array, bytes, decode, encode, struct } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { stateBundles } from '../../../primitives/state-bundle.ts'
import { SampleChain, attesterOf, bytes32, sampleStateProof, sampleStateRoot } from '../../../docs/reference/spec/sample-chain.ts'
import { keepingLogger } from '../../helpers/log-lines.ts'
import { until } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { SimMembers, changeTransaction } from '../../sim/sim-members.ts'

const SPARE_NODES = 10
const keys = (byte: number) => Object.fromEntries(['transport', 'attestation', 'governance', 'operator'].map((name, i) => [name, new Uint8Array(32).fill(byte + i)])) as unknown as ConstructorParameters<typeof OwnKeys>[1]

/** Takes all steps of one decision. */
function decide(members: SimMembers, transaction: number): SimMembers {
  let now = members.decided(transaction, 1, SPARE_NODES)
  for (let height = 2; now.step !== undefined; height++) now = now.activated(height).members
  return now
}

/** What a leader knows: the block that took the vote is at height 5 and index 7. */
function leader(more: { readonly final?: number; readonly committed?: number; readonly peer?: { readonly match: number; readonly recentlyActive: boolean } }): Parameters<typeof maySettle>[1] {
  const { final = 5, committed = 8, peer } = more
  return {
    driver: { status: { committedIndex: committed, peers: peer === undefined ? [] : [{ id: 3, state: 'replicate', ...peer }] } }, finality: { finalHeight: final }, ledger: { indexOfHeight: () => 7, entry: (index: number) => ({ data: Uint8Array.of(index) }) },
    clock: { nowMs: () => 6_000 }, rules: { changeHeights: [5] },
  } as unknown as Parameters<typeof maySettle>[1]
}

t.test('a node that leaves is let go only once the end of its vote is final and it has heard of it, or is down (CCF#5919)', async (t) => {
  const step = { stage: 'drop', node: 3, due: false } as const
  t.equal(maySettle(step, leader({ final: 4, peer: { match: 8, recentlyActive: true } }), () => 1_000n), false, 'not final')
  t.equal(maySettle(step, leader({ peer: { match: 7, recentlyActive: true } }), () => 1_000n), false, 'it has the block, but not its commit')
  t.equal(maySettle(step, leader({ peer: { match: 8, recentlyActive: true } }), () => 1_000n), true)
  t.equal(maySettle(step, leader({ peer: { match: 2, recentlyActive: false } }), () => 1_000n), true, 'nobody waits for who is down')
  const stubborn = leader({ committed: 200, peer: { match: 2, recentlyActive: true } })
  t.equal(maySettle(step, stubborn, ([index]) => (index === 7 ? 999n : 6_000n)), true, 'nor longer than five seconds for who acknowledges nothing, however new the newest block')
})

t.test('a newcomer votes once it has stored nearly all of the log, and never before it has stored anything', async (t) => {
  const step = { stage: 'promote', node: 3, due: false } as const
  const may = (match: number, committed: number): boolean => maySettle(step, leader({ committed, peer: { match, recentlyActive: true } }), () => 1_000n)
  t.same([may(0, 20), may(1, 20), may(100, 165), may(101, 165)], [false, true, false, true], 'a young chain is shorter than what may be lacking')
})

t.test('a member that is removed while its node is down and voted in again takes the next number; the old one is refused for good (Fabric#3992)', async (t) => {
  const before = SimMembers.genesis([1, 2, 3])
  const without = decide(before, changeTransaction('remove', 2))
  t.same(without.configuration.voters, [1, 2])
  const again = decide(without, changeTransaction('add', 0))
  t.same(again.configuration.voters, [1, 2, 4], 'no number is given twice')
  const old = new OwnKeys(3, keys(1))
  for (const state of [without, again]) t.throws(() => old.admit(state.reader, { joins: true, formerly: [] }), { code: 'NODE_REMOVED' }, 'whatever file of peers it is given')
  t.equal(new OwnKeys(4, keys(9)).admit(before.reader, { joins: true, formerly: [] }), 'absent', 'under its new number it goes on from the state it was left with')
  t.throws(() => new OwnKeys(4, keys(9)).admit(before.reader, { joins: false, formerly: [] }), { code: /^NODE_UNKNOWN$/ })
})

const sample = new SampleChain([1, 1, 1])

/** The state of genesis, and its rows. */
function genesisLayer() {
  const rows = new Map<string, Uint8Array>()
  const layer = { get: (key: Uint8Array) => rows.get(toHex(key)), put: (key: Uint8Array, value: Uint8Array) => void rows.set(toHex(key), value), delete: (key: Uint8Array) => void rows.delete(toHex(key)) } as Parameters<typeof writerOf>[0]
  genesisState(layer, sample.genesis)
  return { rows, layer }
}

t.test('a running node that is voted out says so once, as soon as its vote is taken: it may not hear of the end', async (t) => {
  const { layer } = genesisLayer()
  const writer = writerOf(layer)
  const told: [object, string][] = []
  const own = new OwnKeys(3, keys(1))
  const ports = { node: 3, keys: own, known: { height: 9, nodes: [] }, height: 9, logger: { ...silentLogger, error: (details: object, text: string) => { told.push([details, text]) } } }
  const keeper = new RosterKeeper(ports as unknown as ConstructorParameters<typeof RosterKeeper>[0])
  const follow = (height: number): unknown => keeper.follow({ height, layer } as unknown as Parameters<RosterKeeper['follow']>[0])
  follow(1)
  t.equal(own.standing, 'ahead')
  writer.put(governanceTable, [], { ...writer.get(governanceTable)!, change: { proposal: bytes32('remove'), change: { kind: 'remove', value: { member: 3 } }, stage: 'demote', node: 0, since: 1n } })
  for (const height of [2, 3]) {
    activate(writer, sample.chain, BigInt(height))
    follow(height)
    t.equal(own.standing, 'removed')
    t.match(told, [[{ code: 'NODE_REMOVED', height: 2 }, /removed by a vote/]])
    t.equal(told.length, 1)
  }
  t.same(memberOfNode(readerOf(layer), 3), { member: 0, name: 'removed' })
})

t.test('a former transport key is heard a moment longer, unless another node has it by now or this one was away', async (t) => {
  const { layer } = genesisLayer()
  const record = (node: number, key: string) => ({ node, member: node, transportKey: bytes32(key), addresses: [] })
  const now = [record(1, 'a'), record(2, 'new b'), record(3, 'new c'), record(4, 'c')]
  for (const { node, ...row } of now) writerOf(layer).put(nodes, [node], { ...row, attestationKey: bytes32(`attestation ${node}`) })
  const heard = (take: (keeper: RosterKeeper) => unknown): readonly Uint8Array[] => {
    const roster = new Roster(1, [record(2, 'b'), record(3, 'c')])
    const keeper = new RosterKeeper({ node: 1, keys: { follow: () => undefined }, known: { height: 10, nodes: [] }, height: 10, roster, routed: (known: readonly PeerRecord[]) => [...known], keep: () => undefined } as unknown as ConstructorParameters<typeof RosterKeeper>[0])
    t.teardown(() => keeper.stop())
    take(keeper)
    return roster.peers().map(({ transportKey }) => transportKey)
  }
  t.same(heard((keeper) => keeper.follow({ height: 900, layer } as unknown as Parameters<RosterKeeper['follow']>[0])), [bytes32('b'), bytes32('new c'), bytes32('c')])
  t.same(heard((keeper) => keeper.learn({ height: 900, nodes: now })), [bytes32('new b'), bytes32('new c'), bytes32('c')])
})

/** What a member of a chain with `count` nodes answers to somebody who was away, at `height`. */
async function answerAt(height: number, count: number): Promise<Uint8Array> {
  const { rows, layer: state } = genesisLayer()
  const writer = writerOf(state)
  for (let node = 5; node <= count; node++) writer.put(nodes, [node], { member: node, transportKey: bytes32(`transport ${node}`), attestationKey: bytes32(`attestation ${node}`), addresses: [] })
  writer.put(rosterTable, [], { ...writer.get(rosterTable)!, nodes: Array.from({ length: count }, (_, i) => i + 1) })
  const pairs = [...rows].map(([key, value]) => [fromHex(key), value] as const)
  const header = encodeHeader({ ...decodeHeader(sample.block(height).header), stateRoot: sampleStateRoot(pairs) })
  const { epoch, term, stateRoot, memberSet } = decodeHeader(header)
  const content = { v: 1, epoch, height: BigInt(height), term, block: blockHashOf(sample.chain, header), stateRoot, memberSet }
  const certificate = { content, signatures: [1, 2, 3].map((node) => ({ node, signature: attesterOf(node).sign(attestationBytes(sample.chain, content)) })) }
  let answer = (): Promise<Uint8Array> => Promise.reject(new Error('nothing is served'))
  new RosterServer({
    network: { sync: { handle: (_: string, handler: typeof answer) => { answer = handler } } }, rules: { chain: sample.chain }, maker: { keptLinks: () => Promise.resolve([]) },
    world: { view: () => ({ get: state.get, prove: (key: Uint8Array) => ({ value: state.get(key), proof: sampleStateProof(pairs, key) }) }) },
    store: { height, block: () => ({ envelope: { header } }), whenCertified: () => Promise.resolve({}), finality: () => ({ certificate, descendant: null }) },
  } as unknown as ConstructorParameters<typeof RosterServer>[0], silentLogger)
  return answer()
}

const believed = async (answers: readonly Uint8Array[]): Promise<readonly [height: number, nodes: number] | undefined> => {
  const sync = { request: (node: number) => Promise.resolve(answers[node]!) }
  const found = await askMembers({ sync, nodes: [...answers.keys()], chain: sample.chain, trusted: { from: 1n, set: sample.set }, signal: new AbortController().signal, logger: silentLogger } as unknown as Parameters<typeof askMembers>[0])
  return found?.roster === undefined ? undefined : [found.roster.height, found.roster.nodes.length]
}

t.test('who was away is told of every node, and believes nobody that leaves some out', async (t) => {
  const parts = struct({ links: array(bytes({ max: 0 }), { max: 0 }), state: array(bytes({ max: 8 * 1024 * 1024 }), { max: 8 }) })
  const honest = await answerAt(2, 4)
  const newer = decode(parts, await answerAt(3, 4))
  const bundle = decode(stateBundles, newer.state[0]!)
  const liar = encode(parts, { ...newer, state: [encode(stateBundles, { ...bundle, entries: bundle.entries.filter((_, i) => i === 0 || i === 4) })] })
  t.same(await believed([honest, liar]), [2, 4], 'the newer answer has the roster and the liar\'s own node')
  const [many, few] = [decode(parts, await answerAt(3, 70)), decode(parts, honest)]
  t.same(await believed([encode(parts, many)]), [3, 70], 'more than one proof holds')
  t.same(await believed([encode(parts, { ...many, state: many.state.slice(0, 1) })]), undefined)
  t.same(await believed([encode(parts, { ...few, state: [...few.state, ...many.state] })]), undefined, 'rows of two states')
})

t.test('who hears nobody is told once that the others may refuse it, which no file of peers mends', (t) => {
  const { logger, lines } = keepingLogger()
  const looks: (() => void)[] = []
  t.capture(globalThis, 'setInterval', (look: () => void) => {
    looks.push(look)
    return { unref: () => undefined }
  })
  new RosterPursuit({ self: 4, lacksLeader: () => true, term: () => 1, voters: () => [1, 2, 4], rules: { periods: [] }, peers: () => [], logger, height: () => 0, sync: {} } as unknown as RosterPursuitPorts).start()
  for (let i = 0; i < 40; i++) for (const look of looks) look()
  t.match(lines.filter(({ fields }) => 'code' in fields && fields.code === 'NODE_DESERTED'), [{ phrase: /removed it or given it other keys.*stele member list/ }])
  t.end()
})

t.test('a member that shows a node which joins how it was once cuts it off from nobody', async (t) => {
  const dataDir = testDirectory(t)
  const peers = join(dataDir, 'peers.json')
  const now = [1, 2, 3].map((node) => ({ node, member: node, transportKey: bytes32(`new transport ${node}`), addresses: [] }))
  writeFileSync(peers, peersFileText({ height: 5000, nodes: now }))
  const [old, stop] = [await answerAt(2, 4), new AbortController()]
  const roster = new Roster(5, now)
  const request = (_: number, method: string): Promise<Uint8Array> => {
    if (method === 'member-roster') return Promise.resolve(old)
    stop.abort()
    return Promise.reject(new SteleError({ code: 'P2P_NOT_CONNECTED', message: 'it has nothing else to say' }))
  }
  class Ground extends NodeGround {
    override network(): ReturnType<NodeGround['network']> {
      const network = { roster, start: () => Promise.resolve(), stop: () => Promise.resolve(), gossip: { subscribe: () => undefined }, sync: { request }, peers: { connectedNodes: () => [3], onConnection: () => () => undefined, report: () => undefined } }
      return Promise.resolve(network as unknown as Awaited<ReturnType<NodeGround['network']>>)
    }
  }
  const rules = new ChainRules(sample.chain, sample.set, sample.genesis.parameters)
  const ground = new Ground({
    settings: { config: { node: 5, dataDir, p2p: { peers, routes: [] }, prune: { keepBlocks: 0 }, snapshots: {}, ledger: {} }, genesis: sample.genesis }, collaborators: { logger: silentLogger, join: 'required' },
    rules, mode: { enterRepair: () => undefined }, signal: stop.signal,
  } as unknown as ConstructorParameters<typeof NodeGround>[0])
  await t.rejects(ground.join(), { code: 'NODE_STOPPING' })
  t.same(roster.peers().map(({ transportKey }) => transportKey), now.map(({ transportKey }) => transportKey))
})

/** Node 4 comes back with the state of genesis. `answers`: who is connected, and what it says. */
function returned(t: { teardown(end: () => unknown): void }, answers: Map<number, Uint8Array | undefined>) {
  const seen = { term: 1, asked: 0, heard: [] as number[], learned: [] as number[] }
  const request = (node: number): Promise<Uint8Array> => {
    seen.asked++
    const answer = answers.get(node)
    return answer === undefined ? Promise.reject(new SteleError({ code: 'P2P_REMOTE_FAILED', message: 'it cannot prove anything' })) : Promise.resolve(answer)
  }
  const pursuit = new RosterPursuit({
    self: 4, chain: sample.chain, trusted: { from: 1n, set: sample.set }, rules: { periods: [{ from: 1n, set: sample.set }] }, lacksLeader: () => false, term: () => seen.term, height: () => seen.learned.at(-1) ?? 0,
    voters: () => [1, 2, 3, 4], peers: () => [...answers.keys()], sync: { request }, learn: ({ height }) => { seen.learned.push(height) }, settle: () => undefined, logger: silentLogger,
  })
  let receive: Parameters<RaftLines['onMessage']>[0] = () => undefined
  const parts = { rosterPursuit: pursuit, presence: { refused: () => undefined }, log: { fitting: (frame: Uint8Array) => frame }, executor: {} }
  const lines = new RaftLines({ onMessage: (handler: typeof receive) => { receive = handler } } as unknown as ConstructorParameters<typeof RaftLines>[0], lineHandlers(() => parts as unknown as ReturnType<Parameters<typeof lineHandlers>[0]>, () => undefined, silentLogger))
  lines.onMessage((from) => { seen.heard.push(from) })
  pursuit.start()
  t.teardown(() => pursuit.stop())
  return { pursuit, seen, hear: (from: number) => receive(from, 'control', Uint8Array.of(1)) }
}

t.test('who was away follows nobody before more members than may lie have said who takes part: the only one there may have been removed', async (t) => {
  const answers = new Map([[3, await answerAt(2, 4)]])
  const { pursuit, seen, hear } = returned(t, answers)
  await new Promise((resolve) => setTimeout(resolve, 1_500))
  hear(3)
  t.same(seen.heard, [])
  answers.set(1, await answerAt(3, 5))
  await until(() => pursuit.knowsMembers)
  hear(1)
  t.same(seen, { ...seen, heard: [1], learned: [2, 3] })
  const { asked } = seen
  // Who was removed can still trouble the others where it was let in before, but for that it needs new terms.
  await until(() => { seen.term++; return seen.asked > asked })
})

t.test('who reaches a single member for half a minute goes by that one: it may be needed to elect a leader', async (t) => {
  const looks: (() => void)[] = []
  t.capture(globalThis, 'setInterval', (look: () => void) => {
    looks.push(look)
    return { unref: () => undefined }
  })
  const { pursuit } = returned(t, new Map([[2, undefined]]))
  const lookFor = async (times: number): Promise<void> => {
    for (let i = 0; i < times; i++) {
      for (const look of looks) look()
      await new Promise(setImmediate)
    }
  }
  await lookFor(100)
  t.notOk(pursuit.knowsMembers)
  await lookFor(60)
  t.ok(pursuit.knowsMembers)
})

t.test('members that all start at once hear one another though none can prove anything', async (t) => {
  t.capture(globalThis, 'setInterval', () => ({ unref: () => undefined })) // No timer fires: the answers alone must be enough.
  const { pursuit, seen, hear } = returned(t, new Map([1, 2, 3].map((node) => [node, undefined])))
  await until(() => pursuit.knowsMembers)
  hear(2)
  t.same(seen.heard, [2])
})

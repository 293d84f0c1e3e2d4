import t from 'tap'
import { DEFAULT_RAFT_OPTIONS } from '../../../consensus/core/config.ts'
import type { Entry } from '../../../consensus/core/message.ts'
import { Raft } from '../../../consensus/core/raft.ts'
import { configurationOf } from '../../../consensus/core/reconfiguration.ts'
import { decodeMessage, encodeMessage } from '../../../consensus/message-wire.ts'
import { Cluster } from '../../helpers/raft-cluster.ts'
import { MemoryLog } from '../../helpers/raft-disk.ts'
import { BareNode, block } from '../../helpers/raft-node.ts'

// Goal: bugs that have broken other implementations (research on Raft, §4.A) stay impossible here. Method: the shortest schedule of each, by hand.

t.test('a leader does not commit an entry of an earlier term by counting replicas (§5.4.2, Fig. 8; logcabin#44)', async (t) => {
  const node = new BareNode({ terms: [1, 2], hardState: { term: 3, vote: 0, commit: 1 }, voters: [1, 2, 3, 4, 5], applied: 1 })
  node.lead(2, 3)
  t.equal(node.status.term, 4)
  node.receive('appendAck', { from: 2, term: 4, index: 2 })
  node.receive('appendAck', { from: 3, term: 4, index: 2 })
  t.equal(node.status.committedIndex, 1, 'entry 2 of term 2 is at a majority and not committed')
  node.receive('appendAck', { from: 2, term: 4, index: 3 })
  node.receive('appendAck', { from: 3, term: 4, index: 3 })
  t.equal(node.status.committedIndex, 3, 'the no-op of term 4 commits all before it')
})

t.test('an append that does not match makes a candidate of the same term step down and keep its vote (CCF#5891, #8094)', async (t) => {
  const node = new BareNode({ terms: [1], preVote: false })
  node.step({ type: 'campaign' })
  t.match(node.status, { role: 'candidate', term: 2, vote: 1 })
  node.receive('append', { from: 2, term: 2, prevIndex: 7, prevTerm: 2, entries: [], commit: 0 })
  t.match(node.status, { role: 'follower', term: 2, vote: 1, leader: 2 })
  node.step({ type: 'forgetLeader' })
  node.take('voteAnswer')
  node.receive('voteRequest', { from: 3, term: 2, lastIndex: 9, lastTerm: 1, transfer: false })
  t.match(node.take('voteAnswer'), [{ to: 3, granted: false }], 'the delayed request gets no second vote')
})

t.test('a vote outlives every change of the leader within its term, and a restart (camunda#5356, nebula#3415)', async (t) => {
  const node = new BareNode({ terms: [1] })
  node.receive('voteRequest', { from: 2, term: 5, lastIndex: 1, lastTerm: 1, transfer: false })
  t.match(node.take('voteAnswer'), [{ to: 2, granted: true, term: 5 }])
  node.receive('heartbeat', { from: 2, term: 5, commit: 0, read: 0 })
  node.step({ type: 'forgetLeader' })
  node.receive('voteRequest', { from: 3, term: 5, lastIndex: 1, lastTerm: 1, transfer: false })
  t.match(node.take('voteAnswer'), [{ to: 3, granted: false }])
  const hardState = node.effects.findLast(({ persist }) => persist?.hardState !== undefined)?.persist?.hardState
  t.match(hardState, { term: 5, vote: 2 })
  const candidate = new BareNode({ terms: [1], preVote: false })
  candidate.step({ type: 'campaign' })
  t.match(candidate.effects[0]?.persist?.hardState, { term: 2, vote: 1 }, 'a candidate records its vote for itself')
})

t.test('a follower with a divergent tail commits only what a message has shown to match (CCF#8172, scylladb#9965, ra#508)', async (t) => {
  const node = new BareNode({ terms: [1, 1, 1, 1] })
  node.receive('append', { from: 2, term: 3, prevIndex: 1, prevTerm: 1, entries: [block(2, 1)], commit: 4 })
  t.equal(node.status.committedIndex, 2, 'entries 3 and 4 may be anything')
  t.equal(node.status.lastIndex, 4, 'and are not removed without a conflict')
})

t.test('an acknowledgement names what the message showed, not the own last entry (CCF#6001, RATIS-2605)', async (t) => {
  const node = new BareNode({ terms: [1, 1, 1, 1] })
  node.receive('append', { from: 2, term: 3, prevIndex: 1, prevTerm: 1, entries: [block(2, 1)], commit: 0 })
  t.match(node.take('appendAck'), [{ to: 2, index: 2 }])
})

t.test('a rejection never lowers what a follower has acknowledged (CCF#5324)', async (t) => {
  const node = new BareNode({ terms: [1, 1, 1] })
  node.lead(2)
  node.receive('appendAck', { from: 2, term: 2, index: 4 })
  t.equal(node.status.committedIndex, 4)
  node.receive('appendReject', { from: 2, term: 2, index: 3, hintIndex: 1, hintTerm: 1 })
  node.receive('appendReject', { from: 2, term: 2, index: 9, hintIndex: 0, hintTerm: 0 })
  t.match(node.status.peers.find(({ id }) => id === 2), { match: 4, next: 5 })
})

t.test('an append that arrives late takes no acknowledged entry away (CCF#5927, rollback_safety)', async (t) => {
  const node = new BareNode()
  node.receive('append', { from: 2, term: 1, prevIndex: 0, prevTerm: 0, entries: [block(1, 1), block(2, 1), block(3, 1)], commit: 0 })
  node.receive('append', { from: 2, term: 1, prevIndex: 0, prevTerm: 0, entries: [block(1, 1)], commit: 0 })
  t.same(node.terms, [1, 1, 1])
  t.match(node.take('appendAck').map(({ index }) => index), [3, 1])
})

t.test('each half of a joint configuration votes and commits on its own (CCF#3837, async-raft#62)', async (t) => {
  const configuration = { voters: [1, 2, 3], outgoing: [1, 4, 5], learners: [], learnersNext: [], autoLeave: false }
  const node = new BareNode({ terms: [1], configuration, preVote: false })
  node.lead(2, 3)
  t.equal(node.status.role, 'candidate', 'three of five, but one of the outgoing three')
  node.receive('voteAnswer', { from: 4, term: 2, granted: true })
  t.equal(node.status.role, 'leader')
  for (const from of [2, 3]) node.receive('appendAck', { from, term: 2, index: 2 })
  t.equal(node.status.committedIndex, 0, 'the outgoing half lacks it')
  node.receive('appendAck', { from: 5, term: 2, index: 2 })
  t.equal(node.status.committedIndex, 2)
})

t.test('two of five never commit, in whatever order acknowledgements arrive (openraft#1802)', async (t) => {
  for (const order of [[2, 3], [5, 4], [3, 5], [4, 2]]) {
    const node = new BareNode({ terms: [1], voters: [1, 2, 3, 4, 5] })
    node.lead(2, 3)
    const [first = 0, second = 0] = order
    node.step({ type: 'submit', term: 2, data: [new Uint8Array(1)] })
    node.receive('appendAck', { from: first, term: 2, index: 3 })
    t.equal(node.status.committedIndex, 0)
    node.receive('appendAck', { from: second, term: 2, index: 2 })
    t.equal(node.status.committedIndex, 2, 'the third smallest is at a majority')
    node.receive('appendAck', { from: second, term: 2, index: 3 })
    t.equal(node.status.committedIndex, 3)
  }
})

t.test('between a vote and its answer the log takes nothing of an earlier term (braft#882)', async (t) => {
  const node = new BareNode({ terms: [1] })
  node.holdDisk = true
  node.receive('voteRequest', { from: 2, term: 5, lastIndex: 1, lastTerm: 1, transfer: false })
  t.same(node.take('voteAnswer'), [], 'the answer waits for the disk')
  node.receive('append', { from: 3, term: 4, prevIndex: 1, prevTerm: 1, entries: [block(2, 4)], commit: 2 })
  t.match(node.status, { lastIndex: 1, committedIndex: 0 })
  node.sync()
  t.match(node.take('voteAnswer'), [{ to: 2, granted: true }])
  const longer = new BareNode({ terms: [1] })
  longer.receive('append', { from: 3, term: 4, prevIndex: 1, prevTerm: 1, entries: [block(2, 4)], commit: 2 })
  longer.step({ type: 'forgetLeader' })
  longer.receive('voteRequest', { from: 2, term: 5, lastIndex: 1, lastTerm: 1, transfer: false })
  t.match(longer.take('voteAnswer'), [{ to: 2, granted: false }], 'the other order refuses')
})

t.test('a leader changes the configuration only after it has committed and applied an entry of its term (raft-dev 2015)', async (t) => {
  const node = new BareNode({ terms: [1] })
  node.lead(2)
  const change = { transition: 'auto', changes: [{ kind: 'remove', node: 3 }] } as const
  t.match(node.step({ type: 'reconfigure', term: 2, change, data: new Uint8Array(1) }), { code: 'CONSENSUS_BUSY' })
  node.receive('appendAck', { from: 2, term: 2, index: 2 })
  t.equal(node.step({ type: 'reconfigure', term: 2, change, data: new Uint8Array(1) }), undefined)
  t.match(node.step({ type: 'reconfigure', term: 2, change, data: new Uint8Array(1) }), { code: 'CONSENSUS_BUSY' }, 'one at a time')
})

t.test('a read waits until the leader has committed an entry of its term (etcd#7331, tikv#6340)', async (t) => {
  const node = new BareNode({ terms: [1] })
  node.lead(2)
  node.step({ type: 'readIndex', request: 1 })
  for (const { read } of node.take('heartbeat')) node.receive('heartbeatAnswer', { from: 2, term: 2, read })
  t.same(node.effects.flatMap(({ reads }) => reads), [])
  node.receive('appendAck', { from: 2, term: 2, index: 2 })
  const read = node.take('heartbeat').at(-1)?.read ?? 0
  node.receive('heartbeatAnswer', { from: 2, term: 2, read })
  t.same(node.effects.flatMap(({ reads }) => reads), [{ request: 1, index: 2 }])
})

t.test('an answer of an earlier leadership confirms no new read (etcd#20418)', async (t) => {
  const node = new BareNode({ terms: [1] })
  node.lead(2)
  node.receive('appendAck', { from: 2, term: 2, index: 2 })
  node.step({ type: 'readIndex', request: 1 })
  t.match(node.take('heartbeat').at(-1), { read: 1 })
  node.receive('heartbeat', { from: 3, term: 3, commit: 0, read: 0 })
  t.same(node.effects.flatMap(({ droppedReads }) => droppedReads), [1])
  node.step({ type: 'forgetLeader' })
  node.lead(2)
  node.receive('appendAck', { from: 2, term: 4, index: 3 })
  t.match(node.step({ type: 'readIndex', request: 1 }), { code: 'READ_NOT_FRESH' })
  node.step({ type: 'readIndex', request: 2 })
  node.receive('heartbeatAnswer', { from: 2, term: 2, read: 1 })
  t.same(node.effects.flatMap(({ reads }) => reads), [], 'the late answer belongs to term 2')
  node.receive('heartbeatAnswer', { from: 2, term: 4, read: 1 })
  t.same(node.effects.flatMap(({ reads }) => reads), [{ request: 2, index: 3 }])
})

t.test('a leader that reaches only a bridge steps down and falls silent, so that the bridge can elect another (openraft#2080)', async (t) => {
  const cluster = new Cluster({ nodes: 5 })
  cluster.elect(1)
  t.equal(cluster.leader(), 1)
  // 1 reaches only 2; 2, 3, 4 and 5 reach each other.
  const passes = (from: number, to: number): boolean => from !== 1 && to !== 1 || from === 2 || to === 2
  for (let round = 0; round < 60; round++) {
    for (const { id } of cluster.nodes) cluster.tick(id)
    cluster.network = cluster.network.filter(({ from, to }) => passes(from, to))
    for (let moved = true; moved;) {
      moved = cluster.network.length > 0
      if (moved) cluster.deliver(0)
      cluster.network = cluster.network.filter(({ from, to }) => passes(from, to))
      for (const { id } of cluster.nodes) while (cluster.sync(id) || cluster.execute(id)) moved = true
    }
  }
  const leader = cluster.leader()
  t.ok(leader !== undefined && leader !== 1, `node ${leader} leads`)
  t.not(cluster.status(1).role, 'leader')
})

t.test('an append carries no more entries than its receiver takes, however small they are (found by the simulator, seed 300111)', async (t) => {
  const node = new BareNode({ terms: Array.from({ length: 5000 }, () => 1), applied: 1 })
  node.lead(2)
  const entriesSent = (): number => {
    const [message] = node.take('append').filter(({ to, entries }) => to === 2 && entries.length > 0)
    if (message === undefined) return 0
    t.same(decodeMessage(encodeMessage(message)).type, 'append', 'and it can be read')
    return message.entries.length
  }
  node.take('append')
  node.receive('appendReject', { from: 2, term: 2, index: 5000, hintIndex: 0, hintTerm: 0 })
  t.equal(entriesSent(), 4096)
  node.receive('appendAck', { from: 2, term: 2, index: 4096 })
  t.equal(entriesSent(), 5001 - 4096, 'the rest comes next')
})

t.test('a follower that rejects what it acknowledged is asked again with the next heartbeat, not at once and without end (found by the simulator, seed 1000195)', async (t) => {
  const node = new BareNode({ terms: [1, 1, 1, 1] })
  node.lead(3)
  node.receive('appendReject', { from: 2, term: 2, index: 4, hintIndex: 3, hintTerm: 1 })
  // It has committed another entry 4 than this leader, because a member lied to one of them; so it answers for 4 whatever it is asked below.
  node.receive('appendAck', { from: 2, term: 2, index: 4 })
  node.step({ type: 'unreachable', peer: 2 })
  node.receive('heartbeatAnswer', { from: 2, term: 2, read: 0 })
  t.match(node.take('append').filter(({ to }) => to === 2).at(-1), { prevIndex: 4 }, 'it is probed')
  for (let times = 0; times < 3; times++) node.receive('appendReject', { from: 2, term: 2, index: 4, hintIndex: 4, hintTerm: 1 })
  t.same(node.take('append').filter(({ to }) => to === 2), [])
  node.receive('heartbeatAnswer', { from: 2, term: 2, read: 0 })
  t.equal(node.take('append').filter(({ to }) => to === 2).length, 1)
})

t.test('nobody uses up the terms with a message: 32 bits at most, and a thousand between two ticks', async (t) => {
  const node = new BareNode({ terms: [1] })
  t.match(node.receive('heartbeatAnswer', { from: 2, term: 2 ** 32, read: 0 }), { code: /^MESSAGE_INVALID$/ })
  for (let i = 0; i < 3; i++) node.receive('heartbeatAnswer', { from: 2, term: 2 ** 32 - 1, read: 0 })
  t.equal(node.status.term, 1001)
  node.step({ type: 'tick' })
  node.receive('heartbeat', { from: 3, term: 1800, commit: 0, read: 0 })
  t.match(node.status, { term: 1800, leader: 3 }, 'an honest leader of an old chain is caught up with')
})

t.test('a linearizable read is answered by the leader alone', async (t) => {
  const node = new BareNode({ terms: [1] })
  node.receive('heartbeat', { from: 2, term: 1, commit: 0, read: 0 })
  node.step({ type: 'readIndex', request: 7 })
  node.receive('readAnswer', { from: 3, term: 1, request: 7, index: 0 })
  t.same(node.effects.flatMap(({ reads }) => reads), [])
  node.receive('readAnswer', { from: 2, term: 1, request: 7, index: 1 })
  t.same(node.effects.flatMap(({ reads }) => reads), [{ request: 7, index: 1 }])
})

t.test('who comes back with a later change of voters in its log knows that the one before is committed, though it had not written that down', async (t) => {
  const change = (index: number): Entry => ({ ...block(index, 1), kind: 'reconfiguration' })
  const log = new MemoryLog()
  for (const entry of [block(1, 1), change(2), block(3, 1), change(4)]) log.append(entry)
  const start = { ...DEFAULT_RAFT_OPTIONS, id: 1, configuration: configurationOf([1, 2, 3]), hardState: { term: 1, vote: 0, commit: 0 }, applied: 0, refusals: [], jitter: 0 }
  const raft = new Raft(start, log)
  for (let index = 1; index <= 4; index++) raft.step({ type: 'executed', index, term: 1 })
  t.equal(raft.status().committedIndex, 2)
  t.match(raft.step({ type: 'campaign' }), { code: 'NOT_PROMOTABLE' }, 'not before the change is in force')
})

t.test('a member that claims to lead beside the leader of the term is ignored: its entry would pass for the leader\'s own', async (t) => {
  const node = new BareNode({ terms: [1, 1], voters: [1, 2, 3, 4, 5], hardState: { term: 2, vote: 0, commit: 2 }, applied: 2 })
  node.receive('heartbeat', { from: 2, term: 2, commit: 2, read: 0 })
  t.match(node.receive('append', { from: 3, term: 2, prevIndex: 2, prevTerm: 1, entries: [{ index: 3, term: 2, kind: 'noop', data: new Uint8Array(0) }], commit: 3 }), { code: /^MESSAGE_INVALID$/, leader: 2 })
  t.match(node.status, { lastIndex: 2, committedIndex: 2, leader: 2 })
  node.receive('append', { from: 2, term: 2, prevIndex: 2, prevTerm: 1, entries: [block(3, 2)], commit: 3 })
  t.has(node.log.entries(3, 4, 1), [{ kind: 'block' }])
})

t.test('a member that claims a later term and contradicts what is committed does not end the process', async (t) => {
  const node = new BareNode({ terms: [1, 1, 1], hardState: { term: 1, vote: 2, commit: 0 }, applied: 1 })
  node.holdExecution = true
  node.receive('append', { from: 2, term: 1, prevIndex: 3, prevTerm: 1, entries: [block(4, 1), block(5, 1)], commit: 5 })
  t.match(node.status, { committedIndex: 3, lastIndex: 5 }, 'two committed entries wait for their execution')
  t.match(node.receive('append', { from: 3, term: 2, prevIndex: 3, prevTerm: 1, entries: [block(4, 2)], commit: 0 }), { code: /^MESSAGE_INVALID$/ })
  t.same(node.terms, [1, 1, 1, 1, 1])
})

t.test('whoever asks where logs part chooses how far back that lies, not how long it takes', async (t) => {
  const length = 20_000
  const node = new BareNode({ terms: Array.from({ length }, (_, i) => (i < 7 ? 1 : 2)), applied: length, hardState: { term: 2, vote: 0, commit: length } })
  let looks = 0
  const { term } = node.log
  node.log.term = (index) => {
    looks++
    return term.call(node.log, index)
  }
  node.receive('append', { from: 2, term: 3, prevIndex: length + 9, prevTerm: 1, entries: [], commit: 0 })
  t.match(node.take('appendReject'), [{ hintIndex: 7, hintTerm: 1 }])
  t.ok(looks < 50, `${looks} looks`)
})

// Goal: a follower's poll takes one round trip, and never gives an index below an earlier commit.
// Method: real Raft cores, with every message delivered by the test.
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { FollowerReads, pollMessage } from '../../consensus/follower-reads.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { Cluster } from '../helpers/raft-cluster.ts'
import { SeededRandom } from '../helpers/raft-random.ts'

/** Node 1 leads. `portsOf` replaces ports of a node. The core's own reads never end. */
function polling(size, portsOf = () => ({})) {
  const cluster = new Cluster({ nodes: size, raft: { preVote: false, checkQuorum: false } })
  cluster.elect(1)
  const ids = cluster.nodes.map(({ id }) => id)
  const sent = []
  const atCore = []
  const timers = new Set()
  const after = (callback) => {
    timers.add(callback)
    return () => timers.delete(callback)
  }
  const nodes = ids.map(
    (id) =>
      new FollowerReads(1n, {
        status: () => cluster.node(id).raft?.status(),
        log: { term: (index) => cluster.node(id).disk.log.term(index) },
        askCore: () => new Promise(() => atCore.push(id)),
        canPoll: () => true,
        trustedPeers: () => ids,
        send: (to, message) => sent.push({ from: id, to, bytes: encode(pollMessage, message) }),
        timers: { after },
        ...portsOf(id, cluster),
      }),
  )
  const deliver = ({ from, to, bytes }) => nodes[to - 1].receive(from, decode(pollMessage, bytes))
  /** `index` is set once the read is served. */
  const read = (id) => {
    const result = { floor: cluster.invariants.committedAnywhere }
    void nodes[id - 1].readIndex().then((index) => (result.index = index))
    return result
  }
  /** Delivers the questions to `among`, then their answers, which it returns. */
  const roundTrip = async (among = ids) => {
    for (const question of sent.splice(0)) if (among.includes(question.to)) deliver(question)
    const answers = sent.splice(0)
    await turn(answers.forEach(deliver))
    return answers
  }
  return { cluster, ids, sent, atCore, timers, deliver, read, roundTrip }
}

t.test('one round trip finds a commit that the follower has missed', async (t) => {
  const { cluster, read, roundTrip, atCore, timers } = polling(4)
  cluster.submit(1, 'revocation')
  cluster.settle([1, 3, 4])
  const result = read(2)
  await roundTrip([1, 3])
  t.same(result, { floor: 2, index: 2 })
  t.same([atCore, timers.size], [[], 0])
})

t.test('a deposed leader confirms nothing, even with repeated and old answers', async (t) => {
  const { cluster, read, roundTrip, deliver, atCore, timers } = polling(5)
  read(2)
  const old = await roundTrip()
  cluster.elect(3, [3, 4, 5])
  const cutOff = read(2)
  const fromLeader = await roundTrip([1])
  await turn([...fromLeader, ...old].forEach(deliver))
  t.same([cutOff, atCore], [{ floor: 2 }, []])
  for (const timeOut of timers) timeOut()
  t.same(atCore, [2], 'after a silence, the core is asked')
  const contradicted = read(2)
  await roundTrip()
  t.same([contradicted, atCore], [{ floor: 2 }, [2, 2]], 'and at once after a later term')
})

const configured = (node, change) => (id, cluster) => {
  const status = cluster.status(id)
  const configuration = { ...status.configuration, ...change }
  return id === node && { status: () => ({ ...status, configuration }) }
}

for (const [name, portsOf] of Object.entries({
  'the leader has not committed in its term': () => ({ log: { term: () => 0 } }),
  'the leader refuses the other voters': (id) => id === 1 && { trustedPeers: () => [2] },
  'the leader has stopped': (id) => id === 1 && { status: () => undefined },
  'the leader has other voters': configured(1, { voters: [1, 2, 3, 4, 5, 6] }),
  'the leader is in a joint configuration': configured(1, { outgoing: [1, 5, 6] }),
  'the follower is a learner': configured(2, { voters: [1, 3, 4] }),
  'the leader runs an earlier release': () => ({ canPoll: (node) => node !== 1 }),
  'half of the voters run an earlier release': () => ({ canPoll: (node) => node === 1 }),
}))
  t.test(`the core decides if ${name}`, async (t) => {
    const { read, roundTrip, atCore, timers } = polling(4, portsOf)
    const result = read(2)
    await roundTrip()
    for (const timeOut of timers) timeOut()
    t.same([result.index, atCore], [undefined, [2]])
  })

t.test('no read is stale under random elections, partitions, delays and repeats', async (t) => {
  const reads = []
  for (let seed = 1; seed <= 60; seed++) {
    const random = new SeededRandom(seed)
    const { cluster, ids, sent, deliver, read } = polling(3 + (seed % 3))
    for (let step = 0; step < 80; step++) {
      const id = random.pick(ids)
      if (random.chance(0.1)) cluster.step(id, { type: 'campaign' })
      else cluster.submit(id, `block ${step}`)
      if (random.chance(0.5)) cluster.settle(ids.filter(() => random.chance(0.7)))
      else cluster.deliver(random.below(cluster.network.length))
      reads.push(read(random.pick(ids)))
      while (sent.length > 0 && random.chance(0.9)) {
        const at = random.below(sent.length)
        deliver(random.chance(0.1) ? sent[at] : sent.splice(at, 1)[0])
      }
    }
  }
  await turn()
  const served = reads.filter(({ index }) => index !== undefined)
  t.ok(served.length > 500, `${served.length} reads were served`)
  t.same(
    served.filter(({ floor, index }) => index < floor),
    [],
  )
})

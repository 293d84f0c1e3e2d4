// Goal: a linearizable read at any node shows what was committed before it was asked for, and without a quorum it is refused instead of answered. Method: whole nodes in this process.
import t from 'tap'
import { toHex } from '../../../primitives/bytes.ts'
import { readAccount, readerOf } from '../../../contracts/index.ts'
import { NodeReads } from '../../../node/api/reads.ts'
import { p2pError } from '../../../p2p/errors.ts'
import { poll } from '../../../primitives/async/retry.ts'
import { createCluster, lead } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.test('read index through driver, applier and port', async (t) => {
  const cluster = await createCluster(testDirectory(t), 3, { consensus: { tickMs: 50, electionTicks: 20 } })
  t.teardown(() => cluster.stop())
  await Promise.all([0, 1, 2].map((i) => cluster.startNode(i)))
  const leader = await lead(cluster, 0)
  const { signal } = new AbortController()
  for (let round = 0; round < 5; round++) {
    const transaction = cluster.enrolment()
    const committed = new Promise<void>((resolve) => {
      const end = leader.onCommitted((block) => {
        if (!block.receipts.some(({ tx }) => toHex(tx) === toHex(transaction.id))) return
        end()
        resolve()
      })
    })
    await leader.parts.admission.admit(transaction.bytes)
    leader.parts.driver.kick()
    await committed
    await Promise.all(cluster.nodes.map(async (node) => {
      await new NodeReads(node!).linearizable(signal)
      t.ok(readAccount(readerOf(node!.parts.world.view()), transaction.id), `node ${node!.parts.config.node} shows the account`)
    }))
  }
  const follower = cluster.nodes.find((node) => node !== leader)!
  const { driver, network } = follower.parts
  const readsAtCore = t.capture(driver, 'readIndex', driver.readIndex)
  const isPolled = async (): Promise<boolean> => {
    await new NodeReads(follower).linearizable(signal)
    return readsAtCore().length === 0
  }
  t.ok(await poll(isPolled, { until: Boolean, pauseMs: 20 }), 'a follower reads by its own poll')

  const { lines, admission, world } = leader.parts
  const send = lines.send.bind(lines)
  lines.send = (to, channel, frame) => (to === follower.parts.config.node && channel === 'append') || send(to, channel, frame)
  const missed = cluster.enrolment()
  const next = world.height + 1
  await admission.admit(missed.bytes)
  leader.parts.driver.kick()
  await poll(async () => world.height >= next, { until: Boolean, pauseMs: 5 })
  const seen = new NodeReads(follower).linearizable(signal).then(() => readAccount(readerOf(follower.parts.world.view()), missed.id))
  t.ok(await follower.parts.polls.readIndex() > follower.parts.world.appliedIndex, 'the poll reveals a block that the follower has missed')
  lines.send = send
  t.ok(await seen, 'and the read waits for it')

  // The leader comes back as a release that knows no polls, and would punish their frames.
  leader.parts.network.sync.handle('polls', () => Promise.reject(p2pError('P2P_METHOD_UNKNOWN', 'no handler for this method', {})))
  const isBack = new Promise<void>((resolve) => follower.parts.lines.onConnected(() => resolve()))
  network.peers.disconnect(leader.parts.config.node, 'a downgrade')
  await isBack
  const pollsAtLeader = t.capture(leader.parts.polls, 'receive')
  for (let read = 0; read < 3; read++) await new NodeReads(follower).linearizable(signal)
  t.same(pollsAtLeader(), [], 'an earlier release gets no poll, and reads go on')

  const left = cluster.nodes.findIndex((node) => node === leader)
  await Promise.all([0, 1, 2].filter((i) => i !== left).map((i) => cluster.stopNode(i)))
  const { height } = leader.parts.world
  const refused = { code: 'NO_LEADER', retryable: true }
  await Promise.all([
    t.rejects(new NodeReads(leader).linearizable(signal), refused, 'alone it does not know what is committed'),
    t.rejects(new NodeReads(leader).linearizable(signal, height + 1), { code: 'NO_LEADER' }),
  ])
  await t.resolves(new NodeReads(leader).linearizable(signal, height), 'a height that it has needs no quorum')
})

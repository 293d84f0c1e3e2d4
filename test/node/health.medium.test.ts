// Probes and status of whole nodes, when one has a wrong clock or has lost its link to the leader.
import t from 'tap'
import { formatClusterStatus } from '../../cli/commands/status/status-text.ts'
import { until } from '../helpers/cluster.ts'
import { callRpc, eventually } from '../helpers/dev.ts'
import { testDirectory } from '../helpers/directory.ts'
import { startServingNodes } from '../helpers/networks/serving-nodes.ts'

const shifts = [0, 0, 0]
const clockOf = (i) => ({
  nowMs: () => Date.now() + shifts[i],
  monotonicMs: () => performance.now(),
})
const { nodes, stop } = await startServingNodes(testDirectory(t), 3, { clockOf })
t.teardown(stop)

async function get({ metrics }, path) {
  const response = await fetch(metrics + path)
  return `${response.status} ${await response.text()}`
}
const ready = (node) =>
  eventually(
    () => get(node, '/readyz?verbose'),
    (text) => text.startsWith('200'),
  )
const leader = () => nodes.find(({ parts }) => parts.driver.status.role === 'leader')
/** A follower proposes no block, which would carry its wrong time. */
async function follower() {
  await until(() => leader() !== undefined)
  return nodes.find((node) => node !== leader())
}

for (const [shift, direction] of [
  [120_000, 'ahead of'],
  [-120_000, 'behind'],
]) {
  t.test(
    `only the node whose clock is two minutes ${direction} the others is unready`,
    async (t) => {
      await Promise.all(nodes.map(ready))
      const wrong = await follower()
      shifts[wrong.id - 1] = shift
      t.teardown(() => void (shifts[wrong.id - 1] = 0))
      await until(() => Math.abs(wrong.parts.clocks.offsetMs) > 100_000)
      t.match(await get(wrong, '/readyz'), new RegExp(`^503 [^]*clock 1\\d\\d s ${direction} `))
      const offset = /^stele_clock_offset_seconds (\S+)$/m.exec(await get(wrong, '/metrics'))?.[1]
      t.equal(Math.round(Number(offset) / 60), shift / 60_000)
      // More reports than a node remembers, so the others judge with the wrong time alone.
      for (const other of nodes.filter((node) => node !== wrong)) {
        for (let i = 0; i < 10; i++) other.parts.clocks.heard(wrong.id, Date.now() + shift)
        t.notMatch(await get(other, '/readyz?verbose'), /\[-\]clock/)
        await ready(other)
      }
    },
  )
}

t.test(
  'a node that is cut off from the leader does not claim that writes have stopped',
  async (t) => {
    await Promise.all(nodes.map(ready))
    const lone = await follower()
    await lone.parts.network.stop()
    const status = await eventually(
      () => callRpc(lone.rpc, 'cluster_status'),
      ({ leader }) => leader === null,
    )
    const { parts } = await until(() => leader() !== undefined).then(leader)
    t.ok(await parts.driver.readIndex(), 'the other two still have a quorum')
    const text = formatClusterStatus(status)
    t.notMatch(text, /nothing is written/)
    t.match(text, /this node has no leader.* may still be writing/)

    const answering = (role) => ({
      ...status,
      nodes: status.nodes.map((each) => ({ ...each, reachable: true, role: role(each.node) })),
    })
    t.match(formatClusterStatus(answering(() => 'follower')), /no leader: nothing is written/)
    t.match(
      formatClusterStatus(answering((node) => (node === 2 ? 'leader' : 'follower'))),
      /this node has no leader, although node 2 reports that it leads/,
    )
  },
)

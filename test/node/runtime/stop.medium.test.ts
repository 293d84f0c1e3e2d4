// Stopping a node always ends, and releases its port and its data folder.
import t from 'tap'
import { mustBeFree } from '../../../cli/devnet/free-ports.ts'
import { stopInOrder } from '../../../host/shutdown.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { createCluster, until } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.setTimeout(290_000)
const LONG = { timeout: 200_000 }
const portOf = (node) => Number(node.parts.config.p2p.listen[0].split('/').at(-1))

t.test('a step that never ends is named, and the later steps still run', async (t) => {
  const ran = []
  const steps = [
    ['network', () => new Promise(() => undefined)],
    ['ledger', () => Promise.reject(new Error('the disk failed'))],
    ['state', () => ran.push('state')],
  ]
  await t.rejects(stopInOrder(steps, silentLogger, 1), {
    code: 'NODE_STOP_STUCK',
    details: { part: 'network' },
  })
  t.same(ran, ['state'])
})

t.test('a part that fails to stop leaves no port or lock behind', LONG, async (t) => {
  const cluster = await createCluster(testDirectory(t), 1)
  t.teardown(() => cluster.stop())
  const node = await cluster.startNode(0)
  const { presence } = node.parts
  const stop = presence.stop.bind(presence)
  presence.stop = () => stop().then(() => Promise.reject(new Error('the disk failed')))
  await t.rejects(node.stop(), { message: 'the disk failed' })
  await t.resolves(mustBeFree(portOf(node)))
  await t.resolves(cluster.startNode(0))
})

t.test('a second stop resolves only when the node has stopped', LONG, async (t) => {
  const cluster = await createCluster(testDirectory(t), 1)
  const node = await cluster.startNode(0)
  const first = node.stop()
  await node.stop()
  t.equal(node.parts.network.host.libp2p.status, 'stopped')
  await first
})

t.test('a cluster stops while a node waits for a snapshot that no peer serves', LONG, async (t) => {
  const cluster = await createCluster(testDirectory(t), 2)
  const node = await cluster.startNode(0)
  cluster.rejoin(0, 'required')
  await until(() => cluster.nodes[0] !== node && cluster.nodes[0]?.mode === 'repair')
  await cluster.stop()
  await t.resolves(mustBeFree(portOf(node)))
})

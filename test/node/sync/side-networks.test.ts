// Goal: members do not take a node that joins or repairs itself for one that lost its gossip, and hang up. Method: both over a real connection to one member, which says who takes part.
import t from 'tap'
import { joinWithNetwork } from '../../../node/sync/join-network.ts'
import type { JoinNetworkPorts } from '../../../node/sync/join-network.ts'
import { RepairRoom } from '../../../node/repair/session.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import type { Network } from '../../../p2p/network.ts'
import { createNode, membersOf, poll, recordOf, startCluster, stopAll } from '../../p2p/cluster.ts'

/** A member that takes part in gossip, and a network for node 2 that knows it. */
async function memberAnd(t: { teardown(end: () => unknown): void }): Promise<{ member: Network; createNetwork: () => Promise<Network> }> {
  const nodes = await startCluster(1)
  t.teardown(() => stopAll(nodes))
  const members = [...await membersOf(nodes), await recordOf(2, [])]
  const member = nodes[0]!.network
  member.roster.update(members)
  member.gossip.subscribe('tx', () => Promise.resolve('accept'))
  return { member, createNetwork: async () => (await createNode({ node: 2, members })).network }
}

t.test('a node that repairs itself takes part in gossip', async (t) => {
  const { member, createNetwork } = await memberAnd(t)
  const room = new RepairRoom({ createNetwork, learn: () => Promise.resolve(false), others: () => [], logger: silentLogger, onRepair: () => undefined }, new AbortController().signal)
  t.teardown(() => room.leave())
  await room.enter('a test')
  await poll(() => member.gossip.subscribers('tx').includes(2))
  t.ok(member.peers.isConnected(2))
})

t.test('a node that joins by a snapshot takes part in gossip', async (t) => {
  const { member, createNetwork } = await memberAnd(t)
  const stopping = new AbortController()
  const learn = async (): Promise<boolean> => {
    await poll(() => member.gossip.subscribers('tx').includes(2) || stopping.signal.aborted)
    stopping.abort()
    throw new Error('stopped')
  }
  const ports = { createNetwork, learn, required: true, onStep: () => undefined, logger: silentLogger, signal: stopping.signal } as unknown as JoinNetworkPorts
  await t.rejects(joinWithNetwork(ports), { code: 'NODE_STOPPING' })
})

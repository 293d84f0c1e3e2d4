import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import t from 'tap'
import type { Test } from 'tap'
import { multiaddr } from '@multiformats/multiaddr'
import { silentLogger } from '../../primitives/ports.ts'
import { PeerFault } from '../../p2p/errors.ts'
import { createHost } from '../../p2p/host.ts'
import { CHAIN, FAST, OTHER_CHAIN, allReachable, createNode, membersOf, poll, recordOf, secretOf, startCluster, stopAll, systemClock, until } from './cluster.ts'
import { closed, dial, startRogue } from './rogue.ts'

t.test('a stranger is refused in both directions, and counted', async (t) => {
  const [node] = await startCluster(1)
  const stranger = await startRogue(99)
  t.teardown(() => Promise.all([stopAll([node!]), stranger.stop()]))
  const { network, metrics } = node!
  // The dial may resolve before the other side hangs up: what counts is the close.
  const connection = await dial(stranger, network.host).catch(() => undefined)
  if (connection !== undefined) await closed(connection)
  await poll(() => metrics.count('gate_refused_total inbound foreign') === 1)
  t.same(network.peers.connectedNodes(), [])
  await t.rejects(network.host.libp2p.dial(multiaddr(stranger.addresses()[0]!)), 'outward')
  t.ok(metrics.count('gate_refused_total outbound foreign') >= 1)
  t.same(network.host.libp2p.getConnections(), [])
})

t.test('a node with the right id but another key is a stranger', async (t) => {
  const nodes = await startCluster(2)
  const impostor = await createNode({ node: 2, members: await membersOf(nodes), seed: 98 })
  t.teardown(() => stopAll([...nodes, impostor]))
  await allReachable(nodes)
  await impostor.network.start()
  await poll(() => nodes[0]!.metrics.count('gate_refused_total inbound foreign') >= 1)
  t.same(impostor.network.raft.reachable(), [])
  t.same(nodes[0]!.network.raft.reachable(), [2])
})

t.test('a node of another chain is hung up on, though its key is on the roster', async (t) => {
  const nodes = await startCluster(2)
  const members = await membersOf(nodes)
  t.teardown(() => stopAll([...nodes, wrong]))
  await nodes[1]!.network.stop()
  const wrong = await createNode({ node: 2, members, chain: OTHER_CHAIN })
  const [one] = nodes
  await wrong.network.start()
  await poll(() => one!.metrics.count('faults_total P2P_WRONG_CHAIN') >= 1 || wrong.metrics.count('faults_total P2P_WRONG_CHAIN') >= 1)
  await poll(() => !one!.network.peers.isConnected(2))
  t.ok(one!.metrics.count('bans_total') + wrong.metrics.count('bans_total') >= 1)
})

t.test('each pair keeps one connection, whoever dialled', async (t) => {
  const nodes = await startCluster(4, { p2p: { higherIdDelayMs: 0 } })
  t.teardown(() => stopAll(nodes))
  await allReachable(nodes)
  await poll(() => nodes.every(({ network }) => network.host.libp2p.getConnections().length === 3))
  for (const { node, network } of nodes) {
    const others = [1, 2, 3, 4].filter((other) => other !== node)
    t.same(network.peers.connectedNodes(), others)
    const status = network.peers.status()
    t.same(status.map((peer) => [peer.node, peer.connected, peer.faultPoints, peer.banLeftMs]), others.map((other) => [other, true, 0, 0]))
    t.ok(status.every(({ connectedMs, direction }) => connectedMs !== undefined && direction !== undefined))
  }
})

t.test('a node that restarts on its port is connected to again, and the loss was told at once', async (t) => {
  const nodes = await startCluster(3)
  await allReachable(nodes)
  const [one, two, three] = nodes
  const members = await membersOf(nodes)
  const port = two!.network.host.addresses()[0]!.replace(/\/p2p\/.*/, '')
  const changes: [number, boolean][] = []
  one!.network.raft.onPeerChange((node, connected) => changes.push([node, connected]))
  const lost = until((again) => one!.network.raft.onPeerChange(again), () => changes.length === 1)
  await two!.network.stop()
  await lost
  t.same(changes, [[2, false]])
  const revived = await createNode({ node: 2, members, p2p: { listen: [port] } })
  t.teardown(() => stopAll([one!, three!, revived]))
  await revived.network.start()
  await allReachable([one!, revived, three!])
  t.same(changes, [[2, false], [2, true]])
})

t.test('a node that appears, moves or disappears on the ledger is dialled, dialled anew, or hung up on', async (t) => {
  const nodes = await startCluster(2, { p2p: { higherIdDelayMs: 100 } })
  t.teardown(() => stopAll(nodes))
  const [one, two] = nodes
  await allReachable(nodes)
  const members = await membersOf(nodes)
  const gone = until((again) => two!.network.raft.onPeerChange(again), () => two!.network.raft.reachable().length === 0)
  one!.network.roster.update([members[0]!])
  await gone
  await poll(() => one!.metrics.count('gate_refused_total inbound foreign') >= 1)
  t.same(one!.network.raft.reachable(), [], 'node 2 dials on in vain')
  one!.network.roster.update([members[0]!, { ...members[1]!, addresses: ['/ip4/127.0.0.1/tcp/1', 'nonsense'] }])
  one!.network.roster.update(members)
  await allReachable(nodes)
  t.pass('back')
})

t.test('a node whose first address says nothing is reached at its second', async (t) => {
  const silent = createServer().listen(0, '127.0.0.1')
  await once(silent, 'listening')
  const [found] = await startCluster(1)
  const addresses = [`/ip4/127.0.0.1/tcp/${(silent.address() as AddressInfo).port}`, ...found!.network.host.addresses()]
  const dialler = await createNode({ node: 2, members: [await recordOf(1, addresses)], p2p: { dialTimeoutMs: 1_000 } })
  t.teardown(() => Promise.all([stopAll([dialler, found!]), silent.close()]))
  found!.network.roster.update([await recordOf(2, [])])
  await dialler.network.start()
  await poll(() => dialler.network.peers.isConnected(1))
  t.pass('connected')
})

t.test('a banned peer is kept out until its ban ends', async (t) => {
  // Several times what a dialler waits between two attempts.
  const nodes = await startCluster(2, { p2p: { banMs: 600, higherIdDelayMs: 100 } })
  t.teardown(() => stopAll(nodes))
  const [one] = nodes
  await allReachable(nodes)
  const lost = until((again) => one!.network.raft.onPeerChange(again), () => one!.network.raft.reachable().length === 0)
  for (let i = 0; i < 11; i++) one!.network.peers.report(2, new PeerFault('P2P_GOSSIP_REJECTED', 'reject', 'a test'))
  t.ok(one!.network.scores.banLeftMs(2) > 0)
  await lost
  const leftAtReturn: number[] = []
  one!.network.raft.onPeerChange((_, connected) => { if (connected) leftAtReturn.push(one!.network.scores.banLeftMs(2)) })
  await allReachable(nodes)
  t.same(leftAtReturn, [0])
  t.equal(one!.metrics.count('bans_total'), 1)
})

/** A node, the port that it listens on, and a member that has not dialled it yet. */
async function besideMember(t: Test) {
  const [node] = await startCluster(1)
  const member = await startRogue(9)
  t.teardown(() => Promise.all([stopAll([node!]), member.stop()]))
  node!.network.roster.update([await recordOf(9, [])])
  return { node: node!, member, port: Number(/tcp\/(\d+)/.exec(node!.network.host.addresses()[0]!)![1]) }
}

t.test('connections of one address that say nothing do not keep members out', async (t) => {
  const { node, member, port } = await besideMember(t)
  const silent: Socket[] = []
  // Three seconds' worth, so that what the address may open in a second adds up; all of it lasts shorter than a handshake may.
  for (let second = 0; second < 3; second++) {
    for (let i = 0; i < 50; i++) silent.push(connect({ port, host: '127.0.0.1', localAddress: '127.0.0.2' }).on('error', () => undefined))
    await new Promise((resolve) => setTimeout(resolve, 1_050))
  }
  t.teardown(() => { for (const socket of silent) socket.destroy() })
  t.equal((await dial(member, node!.network.host)).status, 'open')
  await poll(() => node!.network.peers.isConnected(9))
})

t.test('who says nothing gives way to newer connections, the oldest first, so that a member gets in', async (t) => {
  const { node, member, port } = await besideMember(t)
  const sockets: Socket[] = []
  t.teardown(() => { for (const socket of sockets) socket.destroy() })
  const open = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) sockets.push(connect({ port, host: '127.0.0.1', localAddress: `127.0.1.${sockets.length + 1}` }).on('error', () => undefined))
    for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setTimeout(resolve, 5))
  }
  await open(1)
  sockets[0]!.write(Uint8Array.of(19))
  for (let group = 0; group < 5; group++) await open(40)
  t.equal((await dial(member, node!.network.host)).status, 'open')
  await poll(() => sockets.filter(({ closed }) => closed).length >= 138)
  t.same(sockets.flatMap(({ closed }, i) => (closed ? [] : [i])), [0, ...Array.from({ length: 62 }, (_, i) => 139 + i)], 'all 64 places are taken, by who speaks and by the newest')
})

t.test('members behind one address find each other at once', async (t) => {
  const startMs = performance.now()
  const nodes = await startCluster(8, { p2p: { higherIdDelayMs: 100 } })
  t.teardown(() => stopAll(nodes))
  await allReachable(nodes)
  t.equal(nodes[7]!.network.peers.connectedNodes().length, 7, `after ${Math.round(performance.now() - startMs)} ms`)
})

t.test('a port in use is one clear error; a wrong secret or address another', async (t) => {
  const [node] = await startCluster(1)
  t.teardown(() => stopAll([node!]))
  const taken = node!.network.host.addresses()[0]!.replace(/\/p2p\/.*/, '')
  const second = await createNode({ node: 2, members: [await recordOf(1, [])], p2p: { listen: ['/ip4/127.0.0.1/tcp/0', taken] } })
  await t.rejects(second.network.start(), { code: 'P2P_LISTEN_FAILED', message: `cannot listen for peers on ${taken}: another process uses the port`, details: { address: taken, reason: 'EADDRINUSE' } })
  await second.network.stop()
  await t.rejects(createHost({ secret: new Uint8Array(31), chain: CHAIN, p2p: FAST }, { gate: {}, logger: silentLogger, clock: systemClock }), { code: 'P2P_KEY_INVALID' })
  await t.rejects(createHost({ secret: secretOf(1), chain: CHAIN, p2p: { ...FAST, listen: ['/ip4/127.0.0.1/udp/1'] } }, { gate: {}, logger: silentLogger, clock: systemClock }), { code: 'P2P_ADDRESS_INVALID' })
})

t.test('start and stop may be called twice and in any order', async (t) => {
  const [node] = await startCluster(1)
  const { network } = node!
  await network.start()
  await network.stop()
  await network.stop()
  await network.start()
  t.ok(network.host.addresses().length > 0, 'starts again')
  await network.stop()
  const unstarted = await createNode({ node: 3, members: [] })
  await unstarted.network.stop()
})

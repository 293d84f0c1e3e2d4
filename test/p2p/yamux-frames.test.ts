// Goal: below its streams, too, a member cannot fill another node's memory. Method: a rogue with a member's key writes yamux frames by hand.
import t from 'tap'
import type { Connection } from '@libp2p/interface'
import { createNode, recordOf } from './cluster.ts'
import type { TestNode } from './cluster.ts'
import { closed, dial, startRogue } from './rogue.ts'
import { yamux } from '@libp2p/yamux'

interface Secured { send(data: Uint8Array): boolean; writableNeedsDrain: boolean; readonly writeBuffer: { readonly byteLength: number } }
/** The encrypted stream under a connection's muxer. */
const securedOf = (connection: Connection): Secured => Reflect.get(Object(Reflect.get(connection, 'muxer')), 'maConn') as Secured

const [DATA, WINDOW, PING] = [0, 1, 2]
const [SYN, RST] = [1, 8]

function header(type: number, stream: number, length: number, flags = SYN): Uint8Array {
  const bytes = new Uint8Array(12)
  const view = new DataView(bytes.buffer)
  view.setUint8(1, type)
  view.setUint16(2, flags)
  view.setUint32(4, stream)
  view.setUint32(8, length)
  return bytes
}

async function attacked(t: { teardown(end: () => unknown): void }): Promise<{ victim: TestNode; theirs: Connection; own: Connection }> {
  // The clock stands still. On a busy machine the guard's allowance would otherwise refill as fast as the frames are read.
  const clock = { nowMs: () => Date.now(), monotonicMs: () => 0 }
  const victim = await createNode({ node: 1, members: [await recordOf(1, []), await recordOf(2, [])], clock })
  await victim.network.start()
  const rogue = await startRogue(2)
  t.teardown(() => Promise.all([victim.network.stop(), rogue.stop()]))
  const own = new Promise<Connection>((resolve) => victim.network.peers.onConnection((_, connection) => { if (connection !== undefined) resolve(connection) }))
  const theirs = await dial(rogue, victim.network.host)
  return { victim, theirs, own: await own }
}

t.test('who announces more data than a window holds is cut off before it is collected', async (t) => {
  const { victim, theirs, own } = await attacked(t)
  securedOf(theirs).send(header(DATA, 4001, 0xffffffff))
  await closed(own)
  t.equal(victim.metrics.count('faults_total P2P_FRAME_TOO_LARGE'), 1)
  t.equal(victim.metrics.count('bans_total'), 1)
})

t.test('who opens streams and resets them at once, or pings without end, is cut off', async (t) => {
  for (const frame of [(i: number) => header(WINDOW, 4001 + 2 * i, 0, SYN | RST), (i: number) => header(PING, 0, i)]) {
    const { victim, theirs, own } = await attacked(t)
    securedOf(theirs).send(Buffer.concat(Array.from({ length: 20_000 }, (_, i) => frame(i))))
    await closed(own)
    t.equal(victim.metrics.count('faults_total P2P_REQUEST_FLOOD'), 1)
    t.equal(victim.metrics.count('bans_total'), 1)
  }
})

t.test('no more than 8 MiB wait for a peer that does not read', async (t) => {
  const { victim, own } = await attacked(t)
  const secured = securedOf(own)
  let most = 0
  for (let sent = 0; sent < 200 && own.status === 'open'; sent++) {
    secured.writableNeedsDrain = true // As when the socket is full.
    secured.send(new Uint8Array(64 * 1024))
    most = Math.max(most, secured.writeBuffer.byteLength)
  }
  t.ok(most <= 8 * 1024 * 1024, `${most} bytes waited`)
  t.equal(own.status, 'aborted')
  t.equal(victim.metrics.count('faults_total P2P_REQUEST_FLOOD'), 1)
})

t.test('a node does not start with a yamux that the frame guard cannot patch', async (t) => {
  const factory = Object.getPrototypeOf(yamux()())
  const { createStreamMuxer } = factory
  t.teardown(() => { factory.createStreamMuxer = createStreamMuxer })
  for (const change of ['renamed', 'bypassed']) {
    factory.createStreamMuxer = function (connection: unknown) {
      const muxer = createStreamMuxer.call(this, connection)
      const { decoder } = muxer
      muxer.decoder = change === 'renamed' ? undefined : new decoder.constructor()
      muxer.onData = (data: Uint8Array) => { for (const frame of decoder.emitFrames(data)) muxer.handleFrame(frame) }
      return muxer
    }
    await t.rejects(async () => (await createNode({ node: 1, members: [await recordOf(1, [])] })).network.start(), { code: 'P2P_GUARD_MISSING' }, change)
  }
})

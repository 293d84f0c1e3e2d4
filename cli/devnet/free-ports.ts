import { randomInt } from 'node:crypto'
import { createServer } from 'node:net'
import type { Server } from 'node:net'
import { SteleError } from '../../primitives/error.ts'

/** Below the ports that systems give to outgoing connections, which would otherwise take one between the choice and its use. */
export const PORT_RANGE = { from: 10_000, to: 32_000 } as const
/** The test runner gives each of its lanes a part of the range, as `FROM-TO`. */
const LANE = /^(\d+)-(\d+)$/.exec(process.env['STELE_DEV_PORTS'] ?? '')
const RANGE = LANE === null ? PORT_RANGE : { from: Number(LANE[1]), to: Number(LANE[2]) }
const ATTEMPTS_MAX = 200
/** The only port of the range to which browsers and `fetch` refuse to connect. */
const BLOCKED_PORT = 10_080
/** Each choice continues after the last one, so that this process never gets a port that it chose but has not bound yet. */
let next: number | undefined

/** Loopback ports that nobody listens on now, not in the range of outgoing connections. `DEV_PORT_IN_USE` when none is found. */
export async function freePorts(count: number): Promise<number[]> {
  const servers: Server[] = []
  try {
    // Consecutive ports: two programs that choose at the same time then collide far less often.
    next ??= randomInt(RANGE.from, RANGE.to)
    for (let attempt = 0; servers.length < count; attempt++) {
      if (next >= RANGE.to) next = RANGE.from
      const port = next++
      const server = port === BLOCKED_PORT ? undefined : await maybeListen(port)
      if (server !== undefined) servers.push(server)
      else if (attempt >= ATTEMPTS_MAX) throw new SteleError({ code: 'DEV_PORT_IN_USE', message: 'no free ports are left', details: RANGE })
    }
    return servers.map((server) => (server.address() as { port: number }).port)
  } finally {
    await Promise.all(servers.map((server) => new Promise((done) => server.close(done))))
  }
}

/** Throws `DEV_PORT_IN_USE` when someone listens on the port. */
export async function mustBeFree(port: number, message = 'a port is in use; choose another --port-base'): Promise<void> {
  const server = await maybeListen(port)
  if (server === undefined) throw new SteleError({ code: 'DEV_PORT_IN_USE', message, details: { port } })
  await new Promise((done) => server.close(done))
}

function maybeListen(port: number): Promise<Server | undefined> {
  return new Promise((done) => {
    // A node may be dialling this port, and an open connection would keep `close` waiting.
    const server = createServer((socket) => socket.destroy()).once('error', () => done(undefined)).listen(port, '127.0.0.1', () => done(server))
  })
}

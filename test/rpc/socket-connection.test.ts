// The time limit for a slow WebSocket reader. The system's buffers can take megabytes at once, so
// these cases use a socket that takes a piece only when they say so.
import { EventEmitter } from 'node:events'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { silentLogger } from '../../primitives/ports.ts'
import { DEFAULT_RPC_OPTIONS } from '../../rpc/options.ts'
import { SocketConnection } from '../../rpc/socket-connection.ts'
import { manualTimers } from '../helpers/time/manual-timers.ts'

const LAG_MS = 400

/** Asks for two large answers, and takes one piece after each pause. */
async function readWithPauses(t, pauseMs) {
  const advance = manualTimers(t, (ms) => ms === LAG_MS)
  const pieces = []
  const outcome = { answers: 0, closed: undefined }
  const socket = Object.assign(new EventEmitter(), {
    send: (_piece, { fin }, taken) => pieces.push({ fin, taken }),
    resume() {},
    close(_code, reason) {
      outcome.closed = reason
      socket.emit('close')
    },
  })
  const connection = new SocketConnection(
    { ...DEFAULT_RPC_OPTIONS, socketQueueBytesMax: 1024, socketLagMs: LAG_MS },
    {
      socket,
      remote: '127.0.0.1',
      dispatcher: { handle: async () => 'a'.repeat(2 ** 20), released() {} },
      metrics: { lagged() {} },
      logger: silentLogger,
    },
  )
  t.teardown(() => connection.dispose())
  for (const text of ['first', 'second']) {
    socket.emit('message', text, false)
    await turn()
  }
  while (pieces.length > 0) {
    advance(pauseMs)
    const { fin, taken } = pieces.shift()
    if (fin) outcome.answers++
    taken()
    await turn()
  }
  return outcome
}

t.test('each piece that the reader takes starts the limit again', async (t) => {
  t.strictSame(await readWithPauses(t, LAG_MS - 1), { answers: 2, closed: undefined })
})

t.test('a reader that takes nothing for the whole limit is cut off', async (t) => {
  t.strictSame(await readWithPauses(t, LAG_MS), { answers: 1, closed: 'lagged' })
})

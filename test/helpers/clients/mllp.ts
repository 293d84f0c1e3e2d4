// An MLLP sender that shares no code with the listener.
import { once } from 'node:events'
import { connect } from 'node:net'

export const framed = (message) =>
  Buffer.concat([Buffer.of(0x0b), Buffer.from(message), Buffer.of(0x1c, 0x0d)])

/** Sends the bytes, closes its side, and returns the acknowledgements that came before the close. */
export async function exchange(port, bytes, socket = connect(port, '127.0.0.1')) {
  const chunks = []
  socket.on('data', (chunk) => chunks.push(chunk)).end(bytes)
  await once(socket, 'close')
  const frames = Buffer.concat(chunks).toString().split('\x1c\r').slice(0, -1)
  return frames.map((text) => {
    const [, code, controlId] = /\rMSA\|(\w+)\|([^|\r]*)/.exec(text)
    return { code, controlId, text }
  })
}

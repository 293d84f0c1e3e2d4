/** A request body that may take hours to arrive, as long as it keeps coming. */
import type { IncomingMessage } from 'node:http'

const SILENCE_MS_MAX = 600_000
const sockets = new WeakSet<object>()

/**
 * Whether the socket is exempt from Node's time limit, which applies to all requests of a server.
 */
export const hasLongBody = (socket: object): boolean => sockets.has(socket)

/** Lifts the limit until the returned function is called. */
export function allowLongBody({ socket }: IncomingMessage): () => void {
  sockets.add(socket)
  return () => {
    sockets.delete(socket)
  }
}

/**
 * Streams a request's body, and cuts off a sender who falls silent. Ending the iteration early
 * leaves the connection open for a refusal.
 */
export async function* longBody(request: IncomingMessage): AsyncGenerator<Uint8Array> {
  const end = allowLongBody(request)
  const silence = setTimeout(() => request.destroy(), SILENCE_MS_MAX)
  try {
    for await (const chunk of request.iterator({ destroyOnReturn: false })) {
      silence.refresh()
      yield chunk as Uint8Array
    }
  } finally {
    clearTimeout(silence)
    end()
  }
}

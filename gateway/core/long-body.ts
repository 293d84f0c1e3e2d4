/** A request body that may take hours to arrive, as long as it keeps coming. */
import type { IncomingMessage } from 'node:http'

const SILENCE_MS_MAX = 600_000
const sockets = new WeakSet<object>()

/** Node has one time limit for all requests of a server. Its handler must pass over these. */
export const hasLongBody = (socket: object): boolean => sockets.has(socket)

/** Lifts the limit until the returned function is called. */
export function allowLongBody({ socket }: IncomingMessage): () => void {
  sockets.add(socket)
  return () => void sockets.delete(socket)
}

/** Ending the iteration early leaves the connection open for a refusal. */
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

import type { MultiaddrConnection } from '@libp2p/interface'
import { closeReason } from './errors.ts'

/**
 * Places for connections whose other end has not proved its key yet. libp2p refuses newcomers while they are all taken, so strangers with many addresses would keep members out. Here
 * the oldest gives its place to the newest, one that has said nothing before any other: a member speaks first and at once.
 */
export class Handshakes {
  readonly #placesMax: number
  readonly #running = new Set<MultiaddrConnection>()

  constructor(placesMax: number) {
    this.#placesMax = placesMax
  }

  begin(connection: MultiaddrConnection): void {
    if (this.#running.size >= this.#placesMax) {
      const running = [...this.#running]
      const oldest = running.find(isSilent) ?? running[0]
      oldest?.abort(closeReason('a newer connection took its place'))
    }
    this.#running.add(connection)
    connection.addEventListener('close', () => this.end(connection), { once: true })
  }

  /** The other end has proved its key, or is gone. */
  end(connection: MultiaddrConnection): void {
    this.#running.delete(connection)
  }
}

/** libp2p does not tell, so its socket is asked; `test/p2p/peers.medium.test.ts` fails when a new version has none. */
function isSilent(connection: MultiaddrConnection): boolean {
  const { socket } = connection as unknown as { readonly socket?: { readonly bytesRead: number } }
  return socket?.bytesRead === 0
}

/** Runs updates in the custodian's process, because they read stored records. */
import type { Client } from '../../client/create-client.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { ReadParts } from '../../institution/charts/read-entries.ts'
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'

export interface UpdateParts extends Pick<ReadParts, 'packs'> {
  readonly client: Client
  readonly custodian: CustodianDoorClient
  readonly member: number
}

/** Callers take this code for a custodian that is not running, and try again. */
const stopping = (): SteleError =>
  new SteleError({ code: 'CUSTODIAN_CATCHING_UP', message: 'the custodian is stopping' })

export class Updates {
  readonly #parts: UpdateParts
  readonly #locks = new KeyedLock()
  /** The function that rejects each unfinished request. */
  readonly #running = new Set<(error: unknown) => void>()
  readonly #signal: AbortSignal

  constructor(parts: UpdateParts, signal: AbortSignal) {
    this.#parts = parts
    this.#signal = signal
    // A stop does not wait: an update may be waiting for a node, and is safe to repeat.
    signal.addEventListener('abort', () => this.#running.forEach((reject) => reject(stopping())))
  }

  /**
   * Serves an encoded request. Those of one account run one at a time, so a repeated one waits for
   * the first.
   */
  run(subject: Uint8Array, request: Uint8Array): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      this.requireRunning()
      this.#running.add(reject)
      void this.#locks
        .run(toHex(subject), async () => {
          const { serveUpdate } = await import('../../institution/updates/serve.ts')
          return serveUpdate(this.#parts, subject, request)
        })
        .then(resolve, reject)
        .finally(() => this.#running.delete(reject))
    })
  }

  requireRunning(): void {
    if (this.#signal.aborted) throw stopping()
  }
}

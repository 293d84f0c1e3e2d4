/** Bounds the writing requests that are at work, so that overload is refused and not queued. */
import { Refusal } from '../../core/refusal.ts'

export const LOAD_LIMITS = { requests: 1024, bodyBytes: 256 * 2 ** 20 } as const

export class WriteLoad {
  #requests = 0
  #bytes = 0

  requireRoom(bytes: number): void {
    if (this.#requests < LOAD_LIMITS.requests && this.#bytes + bytes <= LOAD_LIMITS.bodyBytes)
      return
    throw new Refusal(503, 'GATEWAY_UNAVAILABLE', 'too many writes are in progress; try again')
  }

  /** Counts until `task` ends, even if the sender has hung up. */
  async run<T>(bytes: number, task: () => T): Promise<Awaited<T>> {
    this.requireRoom(bytes)
    this.#requests++
    this.#bytes += bytes
    try {
      return await task()
    } finally {
      this.#requests--
      this.#bytes -= bytes
    }
  }
}

/**
 * Applies held messages in the background, a few at a time. Retries cannot crowd out first
 * attempts.
 */
import type { GatewayContext } from '../core/context.ts'

export const AT_ONCE = 8

export class WorkerPool<T extends { readonly failure?: unknown }> {
  readonly #context: Pick<GatewayContext, 'signal' | 'spawn'>
  readonly #work: (item: T) => Promise<void>
  readonly #fresh = new Set<T>()
  readonly #failed = new Set<T>()
  readonly #running = { all: 0, failed: 0 }

  constructor(context: Pick<GatewayContext, 'signal' | 'spawn'>, work: (item: T) => Promise<void>) {
    this.#context = context
    this.#work = work
  }

  /** Queues items for work. An item that already waits keeps its place. */
  add(items: readonly T[]): void {
    for (const item of items) {
      if (item.failure) this.#failed.add(item)
      else this.#fresh.add(item)
    }
    this.#startWaiting()
  }

  #startWaiting(): void {
    const running = this.#running
    while (running.all < AT_ONCE && !this.#context.signal.aborted) {
      // A failure can take minutes, so further tries get only half of the places.
      const isRetry = this.#failed.size > 0 && running.failed < AT_ONCE / 2
      const waiting = isRetry ? this.#failed : this.#fresh
      const [item] = waiting
      if (item === undefined) return
      waiting.delete(item)
      running.all++
      if (isRetry) running.failed++
      this.#context.spawn('applying a held message', () =>
        this.#work(item).finally(() => {
          running.all--
          if (isRetry) running.failed--
          this.#startWaiting()
        }),
      )
    }
  }
}

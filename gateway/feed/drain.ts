/** Works on a few items at a time, which take turns. */
import type { GatewayContext } from '../core/context.ts'

export const AT_ONCE = 8

export class Drain<T extends { readonly failure?: unknown }> {
  readonly #context: Pick<GatewayContext, 'signal' | 'spawn'>
  readonly #work: (item: T) => Promise<void>
  readonly #fresh = new Set<T>()
  readonly #failed = new Set<T>()
  readonly #running = { all: 0, failed: 0 }

  constructor(context: Pick<GatewayContext, 'signal' | 'spawn'>, work: (item: T) => Promise<void>) {
    this.#context = context
    this.#work = work
  }

  /** An item that already waits keeps its place. */
  add(items: readonly T[]): void {
    for (const item of items) (item.failure ? this.#failed : this.#fresh).add(item)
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
          this.add([])
        }),
      )
    }
  }
}

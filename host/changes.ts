/** Lets background work wait for a change instead of polling for it. */

/**
 * Counts the changes of something. A waiter reads `count` before it looks at the state, and passes
 * that number to `after`. A change that happens while it looks is therefore never missed.
 */
export class Changes {
  readonly #waiters = new Set<() => void>()
  #count = 0

  get count(): number {
    return this.#count
  }

  /** Call it once the change is visible. */
  notify(): void {
    this.#count++
    for (const wake of this.#waiters) wake()
  }

  /** Resolves when `count` differs from `seen`, after `timeoutMs`, or when `signal` aborts. */
  async after(seen: number, timeoutMs: number, signal: AbortSignal): Promise<void> {
    if (seen !== this.#count || signal.aborted) return
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        clearTimeout(timer)
        this.#waiters.delete(wake)
        signal.removeEventListener('abort', wake)
        resolve()
      }
      const timer = setTimeout(wake, timeoutMs)
      this.#waiters.add(wake)
      signal.addEventListener('abort', wake)
    })
  }
}

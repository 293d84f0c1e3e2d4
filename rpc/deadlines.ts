/** The shortest time between two looks at the deadlines, in ms: a call may take this much longer than allowed. */
const SWEEP_MS = 50

export interface Deadline {
  readonly dueMs: number
  readonly expire: () => void
}

/**
 * Deadlines of many short calls under one timer. A timer of its own for each call would cost more than the call: nearly all end long before.
 * The timer sleeps until the earliest one, and keeps the process alive only while deadlines are open.
 */
export class Deadlines {
  readonly #open = new Set<Deadline>()
  #timer: NodeJS.Timeout | undefined
  #wakeMs = Infinity

  /** Calls `expire` once, `afterMs` from now or up to 50 ms later, unless `remove` comes first. */
  add(afterMs: number, expire: () => void): Deadline {
    const deadline = { dueMs: performance.now() + afterMs, expire }
    this.#open.add(deadline)
    this.#wakeBy(deadline.dueMs)
    return deadline
  }

  /** Safe to call twice. */
  remove(deadline: Deadline): void {
    this.#open.delete(deadline)
    if (this.#open.size === 0) this.#timer?.unref()
  }

  #wakeBy(dueMs: number): void {
    if (dueMs + SWEEP_MS < this.#wakeMs) {
      clearTimeout(this.#timer)
      this.#wakeMs = dueMs + SWEEP_MS
      this.#timer = setTimeout(() => this.#sweep(), Math.max(1, this.#wakeMs - performance.now()))
    }
    this.#timer?.ref()
  }

  #sweep(): void {
    const nowMs = performance.now()
    this.#wakeMs = Infinity
    for (const deadline of this.#open) {
      if (deadline.dueMs > nowMs) this.#wakeBy(deadline.dueMs)
      else {
        this.#open.delete(deadline)
        deadline.expire()
      }
    }
  }
}

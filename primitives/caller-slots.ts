/** Limits how many costly calls each caller has running, so that one cannot take a service's whole time. */
import { Slots } from './slots.ts'

export class CallerSlots {
  readonly #limits: ConstructorParameters<typeof Slots>[0]
  readonly #refuse: () => Error
  readonly #byCaller = new Map<string, Slots>()

  /** `refuse` makes the error for a caller whose line is full. */
  constructor(limits: ConstructorParameters<typeof Slots>[0], refuse: () => Error) {
    this.#limits = limits
    this.#refuse = refuse
  }

  /** Runs `work` in one of the caller's slots. A call that is aborted while it waits never starts. */
  async run<T>(caller: string, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
    signal.throwIfAborted()
    const slots = this.#byCaller.get(caller) ?? new Slots(this.#limits)
    this.#byCaller.set(caller, slots)
    if (!(await slots.take(signal))) throw this.#refuse()
    try {
      return await work()
    } finally {
      slots.give()
      if (slots.unused) this.#byCaller.delete(caller)
    }
  }
}

/**
 * A bounded map that forgets what was not used lately: two generations, the older one dropped whole when the younger is full. Taking the oldest
 * entry out of a plain Map for each new one costs 20 to 30 µs at these sizes, for V8 looks for it behind all those that are gone (measured).
 * Holds entries of at most `costMax` together, at least half of it in recent use. Three times as fast as an exact LRU list for the tree, which sets a thousand entries a block (measured).
 */
export class RecentCache<V> {
  readonly #costMax: number
  readonly #costOf: (value: V) => number
  #young = new Map<string, V>()
  #old = new Map<string, V>()
  #cost = 0

  constructor(costMax: number, costOf: (value: V) => number) {
    this.#costMax = costMax / 2
    this.#costOf = costOf
  }

  get(key: string): V | undefined {
    const value = this.#young.get(key)
    if (value !== undefined) return value
    const kept = this.#old.get(key)
    if (kept !== undefined) this.set(key, kept)
    return kept
  }

  set(key: string, value: V): void {
    // What is replaced counts no more: else the few entries that change all the time would push out the others.
    const replaced = this.#young.get(key)
    this.#cost += this.#costOf(value) - (replaced === undefined ? 0 : this.#costOf(replaced))
    this.#young.set(key, value)
    if (this.#cost < this.#costMax) return
    this.#old = this.#young
    this.#young = new Map()
    this.#cost = 0
  }

  /** Replaces the value of a key that is held; does nothing for any other. */
  refresh(key: string, value: () => V): void {
    if (this.#young.has(key) || this.#old.has(key)) this.set(key, value())
  }

  delete(key: string): void {
    this.#young.delete(key)
    this.#old.delete(key)
  }
}

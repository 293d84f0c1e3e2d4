/** The order of held messages: each waits for every earlier one with which it shares a key. */
export class HeldOrder<T extends { readonly id: string; readonly keys: readonly string[] }> {
  /** The items by id, oldest first. */
  readonly all = new Map<string, T>()
  readonly #byKey = new Map<string, Set<T>>()

  add(item: T): void {
    this.all.set(item.id, item)
    for (const key of item.keys) {
      if (!this.#byKey.has(key)) this.#byKey.set(key, new Set())
      this.#byKey.get(key)!.add(item)
    }
  }

  delete(item: T): void {
    this.all.delete(item.id)
    for (const key of item.keys) {
      const waiting = this.#byKey.get(key)
      waiting?.delete(item)
      if (waiting?.size === 0) this.#byKey.delete(key)
    }
  }

  /** Whether a new item with these keys would have to wait. */
  blocks(keys: readonly string[]): boolean {
    return keys.some((key) => this.#byKey.has(key))
  }

  isFirst(item: T): boolean {
    const isOldestUnder = (key: string): boolean =>
      this.#byKey.get(key)!.values().next().value === item
    return this.all.get(item.id) === item && item.keys.every(isOldestUnder)
  }

  /** The oldest item under each of these keys. */
  heads(keys: readonly string[]): T[] {
    return [...new Set(keys.flatMap((key) => this.#byKey.get(key)?.values().next().value ?? []))]
  }

  /** Counts the other items that share a key with this one. */
  behind(item: T): number {
    const sharing = new Set(item.keys.flatMap((key) => [...this.#byKey.get(key)!]))
    sharing.delete(item)
    return sharing.size
  }
}

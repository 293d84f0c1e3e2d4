/** The order of held messages: each waits for every earlier one with which it shares a key. */
export class Lines<T extends { readonly id: string; readonly keys: readonly string[] }> {
  /** Oldest first. */
  readonly all = new Map<string, T>()
  readonly #byKey = new Map<string, Set<T>>()

  add(item: T): void {
    this.all.set(item.id, item)
    for (const key of item.keys)
      this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<T>()).add(item))
  }

  delete(item: T): void {
    this.all.delete(item.id)
    for (const key of item.keys) {
      const line = this.#byKey.get(key)
      if (line?.delete(item) && line.size === 0) this.#byKey.delete(key)
    }
  }

  blocks(keys: readonly string[]): boolean {
    return keys.some((key) => this.#byKey.has(key))
  }

  isFirst(item: T): boolean {
    const leads = (key: string): boolean => this.#byKey.get(key)!.values().next().value === item
    return this.all.get(item.id) === item && item.keys.every(leads)
  }

  /** The oldest item under each of these keys. */
  heads(keys: readonly string[]): T[] {
    return [...new Set(keys.flatMap((key) => this.#byKey.get(key)?.values().next().value ?? []))]
  }

  behind(item: T): number {
    return new Set([item, ...item.keys.flatMap((key) => [...this.#byKey.get(key)!])]).size - 1
  }
}

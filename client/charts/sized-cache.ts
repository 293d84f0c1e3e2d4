/** Keeps the values that were set last, up to a total size. `lru-cache` would add 18 kB to a page. */
export class SizedCache<K, V> {
  readonly #items = new Map<K, { readonly value: V; readonly size: number }>()
  readonly sizeMax: number
  #size = 0

  constructor(sizeMax: number) {
    this.sizeMax = sizeMax
  }

  get(key: K): V | undefined {
    return this.#items.get(key)?.value
  }

  set(key: K, value: V, size: number): V {
    this.#delete(key)
    this.#items.set(key, { value, size })
    this.#size += size
    while (this.#size > this.sizeMax) this.#delete(this.#items.keys().next().value!)
    return value
  }

  #delete(key: K): void {
    this.#size -= this.#items.get(key)?.size ?? 0
    this.#items.delete(key)
  }
}

/** Keeps the values that were set last, up to a total size. `lru-cache` would add 18 kB to a page. */
export class SizedCache<K, V> {
  readonly #items = new Map<K, { readonly value: V; readonly size: number }>()
  #freeSize: number

  constructor(sizeMax: number) {
    this.#freeSize = sizeMax
  }

  get(key: K): V | undefined {
    return this.#items.get(key)?.value
  }

  set(key: K, value: V, size: number): V {
    this.#delete(key)
    this.#items.set(key, { value, size })
    this.#freeSize -= size
    while (this.#freeSize < 0) this.#delete(this.#items.keys().next().value!)
    return value
  }

  #delete(key: K): void {
    this.#freeSize += this.#items.get(key)?.size ?? 0
    this.#items.delete(key)
  }
}

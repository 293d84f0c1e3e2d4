/** Answers repeated reads of a store from memory, also those that find nothing. */
import { LRUCache } from 'lru-cache'
import type { Store } from './store.ts'

const CACHE_BYTES = 16 * 1024 * 1024
const ENTRY_BYTES = 400

/**
 * A read cache in front of a store. Every change must go through this object, and callers must not
 * modify a value.
 */
export class CachedStore<T> {
  readonly #store: Pick<Store<T>, 'get' | 'put' | 'delete'>
  readonly #values = new LRUCache<string, Promise<T | undefined>>({ maxSize: CACHE_BYTES })

  constructor(store: Pick<Store<T>, 'get' | 'put' | 'delete'>) {
    this.#store = store
  }

  async get(key: string): Promise<T | undefined> {
    const known = this.#values.get(key)
    if (known !== undefined) return known
    const reading = this.#store.get(key)
    this.#values.set(key, reading, { size: ENTRY_BYTES })
    try {
      const value = await reading
      const size = ENTRY_BYTES + 2 * (JSON.stringify(value)?.length ?? 0)
      // Now that the size is known, cache it again, unless a write has dropped the entry meanwhile.
      if (this.#values.peek(key) === reading)
        this.#values.set(key, Promise.resolve(value), { size })
      return value
    } catch (error) {
      this.#values.delete(key)
      throw error
    }
  }

  // The store runs the operations on a key in order, so the next read sees the change.
  put(key: string, value: T): Promise<void> {
    this.#values.delete(key)
    return this.#store.put(key, value)
  }

  delete(key: string): Promise<void> {
    this.#values.delete(key)
    return this.#store.delete(key)
  }
}

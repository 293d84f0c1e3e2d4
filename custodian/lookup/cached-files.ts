/** Encrypted files with an LRU cache of small values, for the stores that every write reads. */
import { LRUCache } from 'lru-cache'
import { toHex } from '../../primitives/bytes.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'

const BYTES = { cache: 4 * 1024 * 1024, valueMax: 64 * 1024, overhead: 400 } as const

export class CachedFiles extends EncryptedFiles {
  readonly #locks = new KeyedLock()
  /** Undefined until `start`, because only the process that has started the store sees every change. */
  #cache: LRUCache<string, { readonly value: Uint8Array | undefined }> | undefined

  override async start(): Promise<void> {
    await super.start()
    this.#cache = new LRUCache({
      maxSize: BYTES.cache,
      maxEntrySize: BYTES.valueMax,
      sizeCalculation: ({ value }) => BYTES.overhead + (value?.length ?? 0),
    })
  }

  override get(id: Uint8Array): Promise<Uint8Array | undefined> {
    const name = toHex(id)
    return this.#locks.run(name, async () => {
      const found = this.#cache?.get(name) ?? { value: await super.get(id) }
      this.#cache?.set(name, found)
      return found.value?.slice()
    })
  }

  override put(id: Uint8Array, value: Uint8Array): Promise<void> {
    return this.#change(id, () => super.put(id, value))
  }

  override delete(id: Uint8Array): Promise<boolean> {
    return this.#change(id, () => super.delete(id))
  }

  #change<T>(id: Uint8Array, change: () => Promise<T>): Promise<T> {
    return this.#locks.run(toHex(id), () => {
      this.#cache?.delete(toHex(id))
      return change()
    })
  }
}

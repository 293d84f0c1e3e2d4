/**
 * Encrypted files that take over the values of folders under earlier keys, and serve meanwhile.
 *
 * A read falls back on the earlier folders, and a write goes only to the present one, where it hides
 * the earlier value. A deletion takes the earlier value first, so a crash cannot bring it back.
 */
import { toHex } from '../primitives/bytes.ts'
import { errorCode } from '../primitives/error.ts'
import { EncryptedFiles } from './encrypted-files.ts'
import { KeyedLock } from './keyed-lock.ts'

/** So many writes share a sync. */
const COPIES_AT_ONCE = 32

export interface EarlierFolder {
  readonly directory: string
  readonly key: Uint8Array
}

type Options = ConstructorParameters<typeof EncryptedFiles>[0]
type OnDamaged = (error: unknown) => void

export class RekeyedFiles {
  readonly #options: Options
  readonly #present: EncryptedFiles
  readonly #locks = new KeyedLock()
  #earlier: readonly EncryptedFiles[] = []

  constructor(options: Options, key: Uint8Array) {
    this.#options = options
    this.#present = new EncryptedFiles(options, key)
  }

  /** True until `detachEarlier`. Until then, `entries` may miss values. */
  get hasEarlier(): boolean {
    return this.#earlier.length > 0
  }

  /** Opens the folders. `earlier` has the newest first. */
  async start(earlier: readonly EarlierFolder[]): Promise<void> {
    this.#earlier = earlier.map(
      ({ directory, key }) => new EncryptedFiles({ ...this.#options, directory }, key),
    )
    for (const files of [this.#present, ...this.#earlier]) await files.start()
  }

  get(id: Uint8Array): Promise<Uint8Array | undefined> {
    return this.hasEarlier
      ? readFirst([this.#present, ...this.#earlier], id)
      : this.#present.get(id)
  }

  put(id: Uint8Array, value: Uint8Array): Promise<void> {
    return this.#apartFromCopying(id, () => this.#present.put(id, value))
  }

  delete(id: Uint8Array): Promise<void> {
    return this.#apartFromCopying(id, async () => {
      for (const files of [...this.#earlier.toReversed(), this.#present]) await files.delete(id)
    })
  }

  entries(onDamaged?: OnDamaged, bucket?: number): ReturnType<EncryptedFiles['entries']> {
    return this.#present.entries(onDamaged, bucket)
  }

  /** Copies what the present folder lacks. After each batch it yields the batch's size. */
  async *copyEarlier(onDamaged: OnDamaged): AsyncGenerator<number> {
    const copyAll = async (ids: readonly Uint8Array[]): Promise<number> => {
      const results = await Promise.allSettled(ids.map((id) => this.#copy(id)))
      for (const result of results) {
        if (result.status === 'fulfilled') continue
        if (errorCode(result.reason) !== 'KEY_STORE_DAMAGED') throw result.reason
        onDamaged(result.reason)
      }
      return ids.length
    }
    for (const files of this.#earlier) {
      const batch: Uint8Array[] = []
      for await (const { id } of files.entries(onDamaged)) {
        batch.push(id)
        if (batch.length === COPIES_AT_ONCE) yield await copyAll(batch.splice(0))
      }
      yield await copyAll(batch)
    }
  }

  /** Call it after `copyEarlier`, once no later start can open the earlier folders. */
  detachEarlier(): void {
    this.#earlier = []
  }

  #copy(id: Uint8Array): Promise<void> {
    return this.#locks.run(toHex(id), async () => {
      if ((await this.#present.get(id)) !== undefined) return
      // The value may have been deleted since it was listed.
      const value = await readFirst(this.#earlier, id)
      if (value !== undefined) await this.#present.put(id, value)
    })
  }

  #apartFromCopying(id: Uint8Array, change: () => Promise<void>): Promise<void> {
    return this.hasEarlier ? this.#locks.run(toHex(id), change) : change()
  }
}

async function readFirst(
  folders: readonly EncryptedFiles[],
  id: Uint8Array,
): Promise<Uint8Array | undefined> {
  for (const files of folders) {
    const value = await files.get(id)
    if (value !== undefined) return value
  }
  return undefined
}

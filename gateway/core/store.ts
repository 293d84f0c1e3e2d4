/** A durable table of JSON values, with keys and values encrypted on disk. */
import { utf8Bytes } from '../../primitives/bytes.ts'
import { sha256 } from '../../primitives/hash.ts'
import { EncryptedFiles } from '../../vault/disk/encrypted-files.ts'
import { KeyedLock } from '../../vault/disk/keyed-lock.ts'

/** Each value is one file, and each write syncs the disk. */
export class Store<T> {
  readonly #files: EncryptedFiles
  readonly #locks = new KeyedLock()

  private constructor(files: EncryptedFiles) {
    this.#files = files
  }

  static async open<T>(
    options: { readonly directory: string; readonly valueBytesMax?: number },
    key: Uint8Array,
  ): Promise<Store<T>> {
    const files = new EncryptedFiles(options, key)
    await files.start()
    return new Store(files)
  }

  async get(key: string): Promise<T | undefined> {
    const found = await this.#files.get(idOf(key))
    return found && parse<T>(found)[1]
  }

  put(key: string, value: T): Promise<void> {
    return this.#files.put(idOf(key), utf8Bytes(JSON.stringify([key, value])))
  }

  async delete(key: string): Promise<void> {
    await this.#files.delete(idOf(key))
  }

  /** Runs the tasks of one key one after the other, for a read followed by a write. */
  exclusive<R>(key: string, task: () => Promise<R>): Promise<R> {
    return this.#locks.run(key, task)
  }

  /** Reads every file. */
  async *entries(): AsyncGenerator<readonly [string, T]> {
    for await (const { value } of this.#files.entries()) yield parse<T>(value)
  }
}

const idOf = (key: string): Uint8Array => sha256(utf8Bytes(key))
const parse = <T>(bytes: Uint8Array): [string, T] =>
  JSON.parse(new TextDecoder().decode(bytes)) as [string, T]

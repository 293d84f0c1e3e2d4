/**
 * A durable table of JSON values, with keys and values encrypted on disk.
 *
 * A file holds the JSON `[key, value]`. From version 2 on, a line such as `v2` precedes it. Version 1
 * has no such line, so release 0.2.0 reads it, and fails on a later one instead of misreading it.
 */
import { isDeepStrictEqual } from 'node:util'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { isUnreadable } from '../../storage/disk.ts'
import { ENCRYPTED_VALUE_BYTES_MAX } from '../../storage/encrypted-files.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { folderStorage, type Storage, type Table } from '../database/storage.ts'

/** Turns a value of one version into a value of the next. */
export type Migration = (value: never) => unknown

export interface StoreOptions {
  /** The store's name in `storage`, or else the path of its folder. */
  readonly directory: string
  readonly storage?: Storage
  readonly watchTable?: ((name: string, table: Table) => Table) | undefined
  /** The size limit for the JSON of a key and its value. */
  readonly valueBytesMax?: number | undefined
  /** The first leads from version 1 to 2, and so on. Only ever append to this list. */
  readonly migrations?: readonly Migration[] | undefined
}

const VERSION_LINE = /^v(\d{1,9})\n/
const VERSION_LINE_BYTES_MAX = 11

/**
 * Each value is one file or row, and writes are durable. An older value is migrated when it is read,
 * and its file changes with the next `put`. A newer value throws `GATEWAY_STORE_TOO_NEW`, also in
 * `put` and `delete`.
 */
export class Store<T> {
  /** Hears of each change once it is on disk. A deletion has no value. */
  onChange?(key: string, value: T | undefined): void
  readonly #files: Table
  readonly #options: StoreOptions
  readonly #version: number
  readonly #taskLocks = new KeyedLock()
  /** Keeps the operations on one key in the order of the calls, although a write reads first. */
  readonly #fileLocks = new KeyedLock()

  private constructor(files: Table, options: StoreOptions) {
    this.#files = files
    this.#options = options
    this.#version = 1 + (options.migrations?.length ?? 0)
  }

  static async open<T>(options: StoreOptions, key: Uint8Array): Promise<Store<T>> {
    const { directory, storage = folderStorage('') } = options
    const table = await storage.open(directory, key)
    return new Store(options.watchTable?.(directory, table) ?? table, options)
  }

  async get(key: string): Promise<T | undefined> {
    const storedBytes = await this.#fileLocks.run(key, () => this.#files.get(idOf(key)))
    return storedBytes && this.#parse(storedBytes)[1]
  }

  put(key: string, value: T): Promise<void> {
    return this.#change(key, value)
  }

  delete(key: string): Promise<void> {
    return this.#change(key, undefined)
  }

  /** Writes `after` only if the value is still `before`. An undefined `after` deletes the value. */
  swap(key: string, before: T, after: T | undefined): Promise<void> {
    return this.#change(key, after, before)
  }

  /** Runs the tasks of one key one after the other, for a read followed by a write. */
  exclusive<R>(key: string, task: () => Promise<R>): Promise<R> {
    return this.#taskLocks.run(key, task)
  }

  /**
   * Reads every file. A newer value throws only after all others were yielded, so a sweep still
   * erases what it can, and no caller takes a partial list for the whole. With `onDamaged`, a
   * damaged file is reported and skipped.
   */
  async *entries(onDamaged?: () => void): AsyncGenerator<readonly [string, T]> {
    let newestVersion = this.#version
    for await (const { value } of this.#files.entries(onDamaged)) {
      const version = versionOf(value)
      if (version <= this.#version) yield this.#parse(value)
      else newestVersion = Math.max(newestVersion, version)
    }
    this.#requireKnownVersion(newestVersion)
  }

  /**
   * Writes or deletes a value. It reads the file first, so that it never overwrites a newer
   * release's value, and with `onlyIf` does nothing unless that is the present value.
   */
  async #change(key: string, value: T | undefined, onlyIf?: T): Promise<void> {
    const id = idOf(key)
    const bytes = value === undefined ? undefined : this.#serialize(key, value)
    return this.#fileLocks.run(key, async () => {
      const storedBytes = await this.#files.get(id).catch((error: unknown) => {
        // No release can read a damaged file, and an erasure must be able to remove it, so it
        // counts as absent.
        const isBadSector = error instanceof Error && isUnreadable(error.cause)
        if (!isBadSector && errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      })
      if (storedBytes) this.#requireKnownVersion(versionOf(storedBytes))
      if (onlyIf !== undefined) {
        const current = storedBytes && this.#parse(storedBytes)[1]
        if (!isDeepStrictEqual(current, onlyIf)) return
      }
      await (bytes ? this.#files.put(id, bytes) : this.#files.delete(id))
      this.onChange?.(key, value)
    })
  }

  #serialize(key: string, value: T): Uint8Array {
    const json = JSON.stringify([key, value])
    const bytesMax = this.#options.valueBytesMax ?? ENCRYPTED_VALUE_BYTES_MAX
    if (Buffer.byteLength(json) > bytesMax) {
      const message = 'the value is too large for its store'
      throw new SteleError({ code: 'CODEC_VALUE_INVALID', message, details: { bytesMax } })
    }
    return utf8Bytes(this.#version === 1 ? json : `v${this.#version}\n${json}`)
  }

  #parse(bytes: Uint8Array): [string, T] {
    const version = versionOf(bytes)
    this.#requireKnownVersion(version)
    const json = new TextDecoder().decode(bytes).replace(VERSION_LINE, '')
    const [key, stored] = JSON.parse(json) as [string, unknown]
    const dueMigrations = this.#options.migrations?.slice(version - 1) ?? []
    return [key, dueMigrations.reduce((value, migrate) => migrate(value as never), stored) as T]
  }

  #requireKnownVersion(version: number): void {
    if (version <= this.#version) return
    throw new SteleError({
      code: 'GATEWAY_STORE_TOO_NEW',
      message: 'a newer release of the gateway wrote this value; run that release again',
      details: { directory: this.#options.directory, version, known: this.#version },
    })
  }
}

const idOf = (key: string): Uint8Array => sha256(utf8Bytes(key))

function versionOf(bytes: Uint8Array): number {
  const start = new TextDecoder().decode(bytes.subarray(0, VERSION_LINE_BYTES_MAX))
  return Number(VERSION_LINE.exec(start)?.[1] ?? 1)
}

/** Small objects in appended files. See docs/reference/spec/object-log.md. */
import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { syncDirectory } from '../host/durable-file.ts'
import { equalBytes, toHex } from '../primitives/bytes.ts'
import { SteleError } from '../primitives/error.ts'
import { KeyedLock } from './keyed-lock.ts'
import { ObjectCatalog } from './object-catalog.ts'
import { ObjectWriter } from './object-writer.ts'
import { prefixOf } from './prefix-index.ts'
import { KEY_BYTES_MAX, readHeader, readValue } from './segment-format.ts'
import type { Header } from './segment-format.ts'
import { systemDisk } from './segment.ts'
import type { SegmentDisk } from './segment.ts'

const SEGMENT_BYTES = 8 * 1024 * 1024
/** Reads are synchronous, so a listing lets other work run after this many objects. */
const LISTED_PER_TURN = 16

export interface ObjectLogOptions {
  readonly directory: string
  /** A file takes no more objects once its records have this many bytes. */
  readonly segmentBytes?: number
}

/** `offset` is that of the object's record in the file `path`. */
export type ObjectStat = Pick<Header, 'offset' | 'length' | 'timeMs'> & { readonly path: string }

/**
 * Concurrent puts share one sync. Keys must start with six bytes of a hash.
 *
 * One process owns the folder and calls `start`. Any other can read without it, and changes no
 * object. An idle log needs no stopping. A change that rejects may still take effect.
 */
export class ObjectLog {
  readonly #options: ObjectLogOptions
  readonly #disk: SegmentDisk
  readonly #locks = new KeyedLock()
  #opened: ObjectCatalog | undefined
  #writer: ObjectWriter | undefined
  #starting: Promise<void> | undefined

  constructor(options: ObjectLogOptions, disk = systemDisk) {
    this.#options = options
    this.#disk = disk
  }

  start(): Promise<void> {
    return (this.#starting ??= this.#open().catch((error: unknown) => {
      this.#starting = undefined
      throw error
    }))
  }

  /** When this resolves, the value is on disk and an older one is overwritten. */
  async put(key: Uint8Array, value: Uint8Array, timeMs = 0): Promise<void> {
    if (key.length > KEY_BYTES_MAX)
      throw new SteleError({ code: 'VAULT_INPUT_INVALID', message: 'the key is too long' })
    const object = { key, value, timeMs, checksum: crc32(value) }
    await this.#locks.run(toHex(key), () => this.#owner.submit(key, object))
  }

  /** When this resolves, key and value are overwritten on disk. False if there was no object. */
  delete(key: Uint8Array): Promise<boolean> {
    return this.#locks.run(toHex(key), () => this.#owner.submit(key, undefined))
  }

  /** Sets an object's time, without a sync. False if there is no such object. */
  touch(key: Uint8Array, timeMs: number): boolean {
    const found = this.#catalog.find(key)
    if (found !== undefined) this.#owner.touch(found, timeMs)
    return found !== undefined
  }

  /** A damaged value is returned as it is. Callers check their own hash or authentication tag. */
  get(key: Uint8Array): Uint8Array | undefined {
    return this.#read(prefixOf(key), () => {
      const found = this.#catalog.find(key)
      if (found === undefined) return undefined
      const path = this.#catalog.pathOf(found.segment)
      const value = readValue(path, found.header)
      // The owner changes the header before it overwrites the value.
      return this.#writer || readHeader(path, found.header.slot)?.state === 'live'
        ? value
        : undefined
    })
  }

  stat(key: Uint8Array): ObjectStat | undefined {
    const found = this.#read(prefixOf(key), () => this.#catalog.find(key))
    return found && { ...found.header, path: this.#catalog.pathOf(found.segment) }
  }

  /** The keys that begin with `start`, which has at least six bytes, in byte order. */
  keysWith(start: Uint8Array): Uint8Array[] {
    const keys = this.#keysAt(prefixOf(start))
    return keys.filter((key) => equalBytes(key.subarray(0, start.length), start))
  }

  /** In byte order, starting at `from`. A key that exists throughout comes exactly once. */
  async *keys(from: Uint8Array = new Uint8Array(0)): AsyncGenerator<Uint8Array> {
    // Starting over drops the hints to objects that the owner has erased or moved.
    if (this.#writer === undefined) this.#use(undefined)
    let prefix = this.#nextPrefix(prefixOf(from))
    for (let count = 1; prefix !== undefined; count++) {
      yield* this.#keysAt(prefix).filter((key) => Buffer.compare(key, from) >= 0)
      if (count % LISTED_PER_TURN === 0) await nextTurn()
      prefix = this.#nextPrefix(prefix + 1)
    }
  }

  async #open(): Promise<void> {
    const { directory, segmentBytes = SEGMENT_BYTES } = this.#options
    await mkdir(directory, { recursive: true, mode: 0o700 })
    // An earlier owner may have died between creating a name and syncing it.
    await Promise.all([directory, dirname(directory)].map(syncDirectory))
    for (;;) {
      const catalog = new ObjectCatalog(directory, true)
      const writer = new ObjectWriter(segmentBytes, catalog, this.#disk)
      const found = catalog.stored
      try {
        await writer.recover()
        this.#writer = writer
        return this.#use(catalog)
      } catch (error) {
        catalog.stored?.close()
        // The next attempt builds a new index.
        if (!found?.isDamaged) throw error
      }
    }
  }

  #use(catalog: ObjectCatalog | undefined): void {
    this.#opened?.stored?.close()
    this.#opened = catalog
  }

  get #catalog(): ObjectCatalog {
    return (this.#opened ??= new ObjectCatalog(this.#options.directory, false))
  }

  get #owner(): ObjectWriter {
    if (this.#writer !== undefined) return this.#writer
    throw new SteleError({ code: 'VAULT_STOPPED', message: 'the store is open only for reading' })
  }

  /** The owner appends a moved object before it drops the old hint, so a reader looks there last. */
  #nextPrefix(from: number): number | undefined {
    const known = this.#catalog.nextPrefix(from)
    if (this.#writer !== undefined) return known
    this.#catalog.follow()
    const next = Math.min(known ?? Infinity, this.#catalog.nextPrefix(from) ?? Infinity)
    return next === Infinity ? undefined : next
  }

  #keysAt(prefix: number): Uint8Array[] {
    return this.#read(prefix, () => this.#catalog.withPrefix(prefix))
      .map(({ header }) => header.key.slice())
      .sort(Buffer.compare)
      .filter((key, i, keys) => i === 0 || !equalBytes(key, keys[i - 1]!))
  }

  #read<T>(prefix: number, read: () => T): T {
    if (this.#writer === undefined) return this.#catalog.settled(prefix, read)
    this.#writer.requireErased(prefix)
    return read()
  }
}

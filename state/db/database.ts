import { ClassicLevel } from 'classic-level'
import { crc32 } from 'node:zlib'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { worldError } from './errors.ts'

/** One change of a batch; `value` undefined removes the key. `space`: a byte that stands before `key`, for whoever has the rest already. */
export interface WriteOperation { readonly space?: number; readonly key: Uint8Array; readonly value: Uint8Array | undefined }
export interface Row { readonly key: Uint8Array; readonly value: Uint8Array }

/** Keys in [from, to) in byte order, or the reverse; `limit` bounds the number of rows. `readAheadBytes`: rows fetched at a time; on a busy event loop each time costs a turn of it, so long scans take more (LevelDB's binding: 64 KiB). */
export interface RangeOptions { readonly from: Uint8Array; readonly to: Uint8Array; readonly reverse?: boolean; readonly limit?: number; readonly readAheadBytes?: number }

/** Reads that all see one version. */
export interface RowReader {
  /** Synchronous point read, about 5 µs; the bytes must not be changed. `STATE_DAMAGED` when the row's checksum does not hold. */
  get(key: Uint8Array): Uint8Array | undefined
  /** The same for many keys, in their order, on another thread: for work that can wait. */
  getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]>
  /** Ascending rows of [from, to) in runs of some hundred: for long scans, where waiting for each row costs more than reading it. */
  pages(options: Pick<RangeOptions, 'from' | 'to' | 'readAheadBytes'>): AsyncIterable<readonly Row[]>
}

/**
 * The database as it stood when the view was taken; later batches do not show in it. `close` lets ranges under way end, then frees what the view holds back; reads begun after it are `STATE_VIEW_CLOSED`.
 * For moments only while others write: see frozen-view.ts for what takes longer.
 */
export interface DatabaseView extends RowReader {
  range(options: RangeOptions): AsyncIterable<Row>
  pages(options: RangeOptions): AsyncIterable<readonly Row[]>
  close(): Promise<void>
}

export async function* rowsOf(pages: AsyncIterable<readonly Row[]>): AsyncGenerator<Row> {
  for await (const page of pages) yield* page
}

/** An ordered byte store with atomic batches. Compliance suite: test/compliance/database.ts. */
export interface Database {
  view(): DatabaseView
  /** All operations or none, also across a crash; `sync` returns only once they survive a power failure. Later operations on one key win. */
  write(operations: readonly WriteOperation[], options: { readonly sync: boolean }): Promise<void>
  /** Gives the room of deleted rows in [from, to) back to the disk; reads and writes go on. */
  compact(range: { readonly from: Uint8Array; readonly to: Uint8Array }): Promise<void>
  /** Approximate bytes on disk (0 in memory). */
  sizeBytes(): Promise<number>
  /** Waits for running work. Idempotent. */
  close(): Promise<void>
}

export interface DatabaseOptions {
  /** LevelDB's cache of decompressed blocks, in bytes. Too small: every cold read decompresses 4 KiB. Too large: memory. */
  readonly blockCacheBytes: number
  /** LevelDB's memtable, in bytes; up to two live at once. Too small: many small table files and more compaction. Too large: memory, slower reopening. */
  readonly writeBufferBytes: number
  /** Size of LevelDB's table files, 1 MiB to 1 GiB. Too small: more work for compaction, and more places where two versions of a row can part (see frozen-view.ts). Too large: compaction in long pieces. */
  readonly tableBytes: number
}
export const DATABASE_DEFAULTS: DatabaseOptions = { blockCacheBytes: 16 * 1024 * 1024, writeBufferBytes: 64 * 1024 * 1024, tableBytes: 32 * 1024 * 1024 }

const CHECKSUM_BYTES = 4
/** Rows of a page: a few milliseconds of work for whoever reads it. */
const PAGE_ROWS = 500

/** Puts `operations` into `batch`, which copies them. A chained batch, and rows out of one allocation: 0.4 µs a row where a list of small arrays takes 1.7 to 3.5 (measured). */
// LevelDB can be told to check its block checksums, but this binding does not pass that option on; so every row carries its own, over key and value.
function fill(batch: ReturnType<Level['batch']>, operations: readonly WriteOperation[]): void {
  let length = 0
  for (const { key, value } of operations) length += 1 + key.length + (value === undefined ? 0 : CHECKSUM_BYTES + value.length)
  const slab = Buffer.allocUnsafe(length)
  let at = 0
  for (const { space, key, value } of operations) {
    const from = at
    if (space !== undefined) slab[at++] = space
    slab.set(key, at)
    const name = slab.subarray(from, (at += key.length))
    if (value === undefined) {
      batch.del(name)
      continue
    }
    slab.writeUInt32BE(crc32(value, crc32(name)), at)
    slab.set(value, at + CHECKSUM_BYTES)
    batch.put(name, slab.subarray(at, (at += CHECKSUM_BYTES + value.length)))
  }
}

function openRow(key: Uint8Array, row: Uint8Array): Uint8Array {
  const value = new Uint8Array(row.buffer, row.byteOffset + CHECKSUM_BYTES, Math.max(0, row.length - CHECKSUM_BYTES))
  const stored = row.length < CHECKSUM_BYTES ? undefined : new DataView(row.buffer, row.byteOffset, CHECKSUM_BYTES).getUint32(0)
  if (stored !== crc32(value, crc32(key))) throw worldError('STATE_DAMAGED', { row: toHex(key) })
  return value
}

function toRow([key, row]: [Uint8Array, Uint8Array]): Row {
  const plainKey = new Uint8Array(key.buffer, key.byteOffset, key.length)
  return { key: plainKey, value: openRow(plainKey, row) }
}

function translate(cause: unknown, otherwise: 'STATE_READ_FAILED' | 'STATE_WRITE_FAILED', details: Readonly<Record<string, unknown>> = {}): SteleError {
  if (cause instanceof SteleError) return cause
  switch (errorCode(cause)) {
    case 'LEVEL_CORRUPTION': return worldError('STATE_DAMAGED', details, cause)
    case 'LEVEL_DATABASE_NOT_OPEN': return worldError('STATE_CLOSED', details, cause)
    default: return worldError(otherwise, details, cause)
  }
}

function translateOpen(cause: unknown, path: string): SteleError {
  const inner = cause instanceof Error ? cause.cause : undefined
  switch (errorCode(inner)) {
    case 'LEVEL_LOCKED': return worldError('STATE_LOCKED', { path }, cause)
    case 'LEVEL_CORRUPTION': return worldError('STATE_DAMAGED', { path }, cause)
    default: return worldError('STATE_OPEN_FAILED', { path }, cause)
  }
}

type Level = ClassicLevel<Uint8Array, Uint8Array>

class LevelView implements DatabaseView {
  readonly #level: Level
  readonly #snapshot: ReturnType<Level['snapshot']>
  readonly #options: { readonly snapshot: ReturnType<Level['snapshot']> }
  #open = true
  #ranges = 0
  #lastRangeEnded = (): void => {}

  constructor(level: Level) {
    this.#level = level
    this.#snapshot = level.snapshot()
    this.#options = { snapshot: this.#snapshot }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    if (!this.#open) throw worldError('STATE_VIEW_CLOSED')
    let row: Uint8Array | undefined
    try {
      row = this.#level.getSync(key, this.#options)
    } catch (cause) {
      throw translate(cause, 'STATE_READ_FAILED', { row: toHex(key) })
    }
    return row === undefined ? undefined : openRow(key, row)
  }

  async getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    if (!this.#open) throw worldError('STATE_VIEW_CLOSED')
    try {
      const rows = await this.#level.getMany([...keys], this.#options)
      return rows.map((row, i) => (row === undefined ? undefined : openRow(keys[i]!, row)))
    } catch (cause) {
      throw translate(cause, 'STATE_READ_FAILED')
    }
  }

  range(options: RangeOptions): AsyncGenerator<Row> { return rowsOf(this.pages(options)) }

  async *pages({ from, to, reverse = false, limit = -1, readAheadBytes }: RangeOptions): AsyncGenerator<readonly Row[]> {
    if (!this.#open) throw worldError('STATE_VIEW_CLOSED')
    this.#ranges++
    try {
      const iterator = this.#level.iterator({ gte: from, lt: to, reverse, limit, snapshot: this.#snapshot, ...(readAheadBytes === undefined ? {} : { highWaterMarkBytes: readAheadBytes }) })
      try {
        for (let page = await iterator.nextv(PAGE_ROWS); page.length > 0; page = await iterator.nextv(PAGE_ROWS)) yield page.map(toRow)
      } finally {
        await iterator.close()
      }
    } catch (cause) {
      throw translate(cause, 'STATE_READ_FAILED')
    } finally {
      if (--this.#ranges === 0) this.#lastRangeEnded()
    }
  }

  async close(): Promise<void> {
    this.#open = false
    // Closing the snapshot would cut off the iterators that read through it.
    if (this.#ranges > 0) await new Promise<void>((resolve) => { this.#lastRangeEnded = resolve })
    await this.#snapshot.close()
  }
}

class LevelDatabase implements Database {
  readonly #level: Level

  constructor(level: Level) {
    this.#level = level
  }

  view(): DatabaseView {
    try {
      return new LevelView(this.#level)
    } catch (cause) {
      throw translate(cause, 'STATE_READ_FAILED')
    }
  }

  async write(operations: readonly WriteOperation[], { sync }: { readonly sync: boolean }): Promise<void> {
    try {
      const batch = this.#level.batch()
      fill(batch, operations)
      await batch.write({ sync })
    } catch (cause) {
      throw translate(cause, 'STATE_WRITE_FAILED', { operations: operations.length })
    }
  }

  async compact({ from, to }: { readonly from: Uint8Array; readonly to: Uint8Array }): Promise<void> {
    try {
      await this.#level.compactRange(from, to)
    } catch (cause) {
      throw translate(cause, 'STATE_WRITE_FAILED')
    }
  }

  async sizeBytes(): Promise<number> {
    try {
      return await this.#level.approximateSize(Uint8Array.of(0), Uint8Array.of(0xff))
    } catch (cause) {
      throw translate(cause, 'STATE_READ_FAILED')
    }
  }

  close(): Promise<void> {
    return this.#level.close()
  }
}

/** Opens the database under `path`, creating it when absent. `STATE_LOCKED` when another process has it, `STATE_OPEN_FAILED` or `STATE_DAMAGED` otherwise. */
export async function openDatabase(path: string, options: Partial<DatabaseOptions> = {}): Promise<Database> {
  const { blockCacheBytes, writeBufferBytes, tableBytes } = { ...DATABASE_DEFAULTS, ...options }
  // Hashes do not compress and most rows are hashes: compression would only cost time.
  const level: Level = new ClassicLevel(path, { keyEncoding: 'view', valueEncoding: 'view', compression: false, cacheSize: blockCacheBytes, writeBufferSize: writeBufferBytes, maxFileSize: tableBytes })
  try {
    await level.open()
  } catch (cause) {
    throw translateOpen(cause, path)
  }
  return new LevelDatabase(level)
}

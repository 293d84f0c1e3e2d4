import { bytesToText, compareBytes, concatBytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Database, DatabaseView, RangeOptions, Row, RowReader, WriteOperation } from '../db/database.ts'
import { KEYSPACE, SNAPSHOT_INDEXES } from '../db/keyspace.ts'

/** Rows read at a time; each time is one short view of the database. */
const PAGE_ROWS = 4_000
const SPACES: ReadonlySet<number> = new Set([KEYSPACE.value, KEYSPACE.node, ...SNAPSHOT_INDEXES.map((space) => KEYSPACE[space])])
/** A remembered row is `PRESENT` followed by its value, or `ABSENT` if there was no such row. */
const PRESENT = Uint8Array.of(1)
const ABSENT = Uint8Array.of(0)

/** Opens an empty database for the rows that writes replace. It is called at the first write, if there is one. */
export type OpenScratch = () => Promise<Database>

/**
 * The rows that a snapshot is made of, as they stood at one moment, for as long as that takes: what later writes replace is remembered in a scratch database, so memory does not grow with time. Rows of other
 * kinds are written once and read as they are now. If the scratch database fails, the view's reader gets `SNAPSHOT_ABANDONED`, and writes go on.
 *
 * LevelDB's own snapshots are only for moments. While one lives, compaction keeps two versions of a row and may put them into two files, and once the newer one moves down a level LevelDB 1.20, which the
 * binding has, answers everybody with the older one (google/leveldb#320, mended in 1.21): seen once in a million rows with snapshots of 20 s.
 */
export class FrozenView implements RowReader {
  readonly #current: () => DatabaseView
  readonly #openScratch: OpenScratch
  #scratch: Database | undefined
  /** The scratch database after its last write. Read it after the current rows: a row is remembered before it is replaced. */
  #before: DatabaseView | undefined
  #keeping: Promise<void> = Promise.resolve()
  #failure: SteleError | undefined

  /** `current`: the database as it stands before the write under way, if there is one. */
  constructor(current: () => DatabaseView, openScratch: OpenScratch) {
    this.#current = current
    this.#openScratch = openScratch
  }

  /** To be awaited before these operations are written. */
  async keep(operations: readonly WriteOperation[]): Promise<void> {
    if (this.#failure !== undefined) return
    this.#keeping = this.#remember(operations).catch((error: unknown) => { this.#abandon(error) })
    await this.#keeping
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#mustBeWhole()
    let before
    try {
      before = this.#before?.get(key)
    } catch (error) {
      throw this.#abandon(error)
    }
    return before === undefined ? this.#current().get(key) : valueBefore(before)
  }

  async getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    const values = await this.#current().getMany(keys)
    const before = await this.#readBefore((view) => view.getMany(keys))
    return values.map((value, i) => (before[i] === undefined ? value : valueBefore(before[i])))
  }

  async *pages({ from, to, readAheadBytes }: Pick<RangeOptions, 'from' | 'to' | 'readAheadBytes'>): AsyncGenerator<readonly Row[]> {
    const options = { limit: PAGE_ROWS, ...(readAheadBytes === undefined ? {} : { readAheadBytes }) }
    for (let at = from; compareBytes(at, to) < 0;) {
      const now = await readRows(this.#current(), { ...options, from: at, to })
      const nowEnd = endOfPage(now, to)
      const before = await this.#readBefore((view) => readRows(view, { ...options, from: at, to: nowEnd }))
      // Where many rows were removed, the remembered ones fill a page first.
      const end = endOfPage(before, nowEnd)
      yield before.length === 0 ? now : restoreRows(now.filter(({ key }) => compareBytes(key, end) < 0), before)
      at = end
    }
  }

  /** Closes the scratch database. Its files are the caller's to delete. */
  async close(): Promise<void> {
    await this.#keeping
    await this.#before?.close()
    await this.#scratch?.close()
  }

  async #remember(operations: readonly WriteOperation[]): Promise<void> {
    const written = operations.filter(({ space, key }) => SPACES.has(space ?? key[0]!)).map(({ space, key }) => (space === undefined ? key : concatBytes(Uint8Array.of(space), key)))
    const known = await this.#readBefore((view) => view.getMany(written))
    const keys = written.filter((_, i) => known[i] === undefined)
    if (keys.length === 0) return
    const values = await this.#current().getMany(keys)
    this.#scratch ??= await this.#openScratch()
    // A crash ends the snapshot too, so nothing here needs to survive one.
    await this.#scratch.write(keys.map((key, i) => ({ key, value: values[i] === undefined ? ABSENT : concatBytes(PRESENT, values[i]) })), { sync: false })
    const outdated = this.#before
    this.#before = this.#scratch.view()
    await outdated?.close()
  }

  async #readBefore<T>(read: (view: DatabaseView) => Promise<T[]>): Promise<T[]> {
    this.#mustBeWhole()
    if (this.#before === undefined) return []
    try {
      return await read(this.#before)
    } catch (error) {
      throw this.#abandon(error)
    }
  }

  #abandon(cause: unknown): SteleError {
    this.#failure ??= new SteleError({ code: 'SNAPSHOT_ABANDONED', message: 'the rows that changed while a snapshot was written could not be kept; look at the disk', cause })
    return this.#failure
  }

  #mustBeWhole(): void {
    if (this.#failure !== undefined) throw this.#failure
  }
}

const valueBefore = (remembered: Uint8Array): Uint8Array | undefined => (remembered[0] === PRESENT[0] ? remembered.subarray(1) : undefined)

async function readRows(view: DatabaseView, range: RangeOptions): Promise<Row[]> {
  const rows: Row[] = []
  for await (const page of view.pages(range)) rows.push(...page)
  return rows
}

/** The key below which `rows` are complete, if they were read up to `to`. */
function endOfPage(rows: readonly Row[], to: Uint8Array): Uint8Array {
  return rows.length === PAGE_ROWS ? concatBytes(rows.at(-1)!.key, Uint8Array.of(0)) : to
}

/** Puts the remembered rows back among the current ones, in the order of their keys. */
function restoreRows(now: readonly Row[], before: readonly Row[]): Row[] {
  const replaced = new Set(before.map(({ key }) => bytesToText(key)))
  const rows = now.filter(({ key }) => !replaced.has(bytesToText(key)))
  for (const { key, value: remembered } of before) {
    const value = valueBefore(remembered)
    if (value !== undefined) rows.push({ key, value })
  }
  return rows.sort((a, b) => compareBytes(a.key, b.key))
}

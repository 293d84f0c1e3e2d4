/**
 * Stores the search facts (`facts.ts`) of large charts in SQLite, in encrypted blocks. Each block
 * has a summary, by which a search can skip it. All of this can be derived from the charts again.
 */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { recordIdOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcSubjectPlace } from '../../primitives/rpc-types.ts'
import { fileExists } from '../../storage/disk.ts'
import { fileCipher } from '../../storage/file-cipher.ts'
import { IndexDb } from '../../storage/index-db.ts'
import { fromRows, toRows, type FactRows } from './fact-rows.ts'
import { summarizeFacts, type Facts } from './facts.ts'

export const LAYOUT = {
  version: 4,
  schema: `
    CREATE TABLE blocks (patient BLOB, start INT, summary BLOB, facts BLOB, places BLOB, PRIMARY KEY (patient, start));
    CREATE TABLE checkpoints (patient BLOB PRIMARY KEY, value BLOB);
    CREATE TABLE notes (name BLOB PRIMARY KEY, value BLOB)`,
}
export const BLOCK_ENTRIES = 256
const BLOCK_BYTES_MAX = 256 * 1024 * 1024

/** Entries that follow each other in a chart, from its entry `start` on. */
export interface Block {
  readonly subject: Uint8Array
  readonly start: number
  readonly entries: readonly ChartEntry[]
}

interface Stamped {
  /** The `hashEntries` of the entries that this is about. */
  readonly stamp: string
}

type StoredFacts = Stamped & FactRows

interface StoredPlaces extends Stamped {
  /** Parallel to the facts: each entry's record id, version and position in the chart's log. */
  readonly places: (readonly [record: string, version: number, position: number])[]
}

interface Summary extends Stamped {
  readonly start: number
  readonly count: number
  readonly facts: readonly Facts[]
}

/** Says that the blocks held all of a chart at one revision. */
export interface Checkpoint {
  readonly revision: number
  /**
   * Identifies the log's last row. After a recovery of the chain, the same revision may end in
   * another row.
   */
  readonly lastRow: string
  readonly entries: number
  /** The numbers of the entries that were no candidates. */
  readonly closed: readonly number[]
}

/** How far `backfill.ts` has come: the account at which its next page starts, or null at the end. */
export interface Backfill {
  readonly from: RpcSubjectPlace | null
}

const BACKFILL_NAME = utf8Bytes('backfill')

const selectBlockSql = (column: 'summary' | 'facts' | 'places'): string =>
  `SELECT ${column} AS value FROM blocks WHERE patient = ? AND start = ?`

/**
 * Hashes the packs and slots of a block's entries, to tell whether a stored block is theirs. After
 * a recovery of the chain, the same places in a chart may hold other entries.
 */
function hashEntries(entries: readonly ChartEntry[]): string {
  const hash = createHash('sha256')
  for (const { pack } of new Set(entries.map((entry) => entry.pack))) hash.update(pack)
  return hash.update(String(entries.map(({ slot }) => slot))).digest('hex')
}

export class FactStore {
  readonly #path: string
  readonly #cipher: ReturnType<typeof fileCipher>
  #db: IndexDb | undefined

  constructor(directory: string, masterKey: Uint8Array) {
    this.#path = join(directory, 'search', 'candidates.db')
    this.#cipher = fileCipher(masterKey, BLOCK_BYTES_MAX)
  }

  /**
   * Reads the facts of the block's first entries. Empty if the row is missing, damaged or about
   * other entries.
   */
  get({ subject, start, entries }: Block): (Facts | null)[] {
    const stored = this.#read<StoredFacts>(selectBlockSql('facts'), subject, start)
    if (stored === undefined) return []
    const { stamp, rows } = stored
    return rows && stamp === hashEntries(entries.slice(0, rows.length)) ? fromRows(stored) : []
  }

  /**
   * Reads a block of `count` entries for a search. The result is empty if the block's summary rules
   * them all out, and undefined if the block is not stored.
   */
  search(
    { subject, start, count }: Omit<Block, 'entries'> & { readonly count: number },
    mayFit: (summary: Facts) => boolean,
  ): { facts: (Facts | null)[]; places: StoredPlaces['places'] } | undefined {
    const summary = this.#read<Summary>(selectBlockSql('summary'), subject, start)
    if (summary?.start !== start || summary.count !== count) return undefined
    if (!summary.facts.some(mayFit)) return { facts: [], places: [] }
    const stored = this.#read<StoredFacts>(selectBlockSql('facts'), subject, start)
    const placed = this.#read<StoredPlaces>(selectBlockSql('places'), subject, start)
    if (stored?.stamp !== summary.stamp || placed?.stamp !== summary.stamp) return undefined
    return stored.rows && placed.places && { facts: fromRows(stored), places: placed.places }
  }

  /** Stores a block, and deletes the chart's checkpoint, which no longer holds. */
  put({ subject, start, entries }: Block, facts: (Facts | null)[]): void {
    const describedEntries = entries.slice(0, facts.length)
    const stamp = hashEntries(describedEntries)
    const places = describedEntries.map(
      (entry) => [toHex(recordIdOf({ subject }, entry)), entry.version, entry.position] as const,
    )
    const summary = this.#seal(subject, {
      stamp,
      start,
      count: facts.length,
      facts: summarizeFacts(facts),
    })
    const rows = this.#seal(subject, { stamp, ...toRows(facts) })
    const placed = this.#seal(subject, { stamp, places })
    const patient = this.#cipher.mac('name', subject)
    const db = this.#open()
    db.run('DELETE FROM checkpoints WHERE patient = ?', patient)
    db.run('REPLACE INTO blocks VALUES (?, ?, ?, ?, ?)', patient, start, summary, rows, placed)
  }

  checkpoint(subject: Uint8Array): Checkpoint | undefined {
    return this.#read('SELECT value FROM checkpoints WHERE patient = ?', subject)
  }

  putCheckpoint(subject: Uint8Array, checkpoint: Checkpoint): void {
    const patient = this.#cipher.mac('name', subject)
    this.#open().run(
      'REPLACE INTO checkpoints VALUES (?, ?)',
      patient,
      this.#seal(subject, checkpoint),
    )
  }

  backfill(): Backfill | undefined {
    return this.#read('SELECT value FROM notes WHERE name = ?', BACKFILL_NAME)
  }

  /** Notes nothing while the institution has no large chart, and so no file. */
  putBackfill(backfill: Backfill): void {
    const name = this.#cipher.mac('name', BACKFILL_NAME)
    this.#openIfExists()?.run(
      'REPLACE INTO notes VALUES (?, ?)',
      name,
      this.#seal(BACKFILL_NAME, backfill),
    )
  }

  /** Deletes the charts' rows. They are overwritten on disk when this returns. */
  destroy(subjects: readonly Uint8Array[]): void {
    if (subjects.length === 0) return
    const db = this.#openIfExists()
    if (db === undefined) return
    for (const subject of subjects) {
      const patient = this.#cipher.mac('name', subject)
      db.run('DELETE FROM checkpoints WHERE patient = ?', patient)
      db.run('DELETE FROM blocks WHERE patient = ?', patient)
    }
    db.sync()
  }

  close(): void {
    this.#db?.close()
  }

  #seal(
    subject: Uint8Array,
    value: StoredFacts | StoredPlaces | Summary | Checkpoint | Backfill,
  ): Uint8Array {
    return this.#cipher.encrypt(subject, utf8Bytes(JSON.stringify(value)))
  }

  /** Reads and decrypts one value. Undefined if the row is missing or damaged. */
  #read<T>(sql: string, subject: Uint8Array, ...parameters: number[]): T | undefined {
    const patient = this.#cipher.mac('name', subject)
    const row = this.#openIfExists()?.get<{ value: Uint8Array }>(sql, patient, ...parameters)
    if (row === undefined) return undefined
    try {
      const { value } = this.#cipher.decrypt(toHex(patient), row.value)
      return JSON.parse(new TextDecoder().decode(value)) as T
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return undefined
    }
  }

  #open(): IndexDb {
    // Opening a damaged file empties it.
    if (this.#db?.isDamaged === true) {
      this.#db.close()
      this.#db = undefined
    }
    this.#db ??= IndexDb.open(this.#path, LAYOUT)
    return this.#db
  }

  /** Opens the database without creating it. An institution without a large chart has no file. */
  #openIfExists(): IndexDb | undefined {
    const exists = this.#db !== undefined || fileExists(this.#path)
    return exists ? this.#open() : undefined
  }
}

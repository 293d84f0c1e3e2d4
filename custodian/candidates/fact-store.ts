/** The facts of large charts on disk, in encrypted blocks. They can all be derived again. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { recordIdOf, type ChartEntry } from '../../primitives/calls/chart-log.ts'
import { errorCode } from '../../primitives/error.ts'
import { fileExists } from '../../storage/disk.ts'
import { fileCipher } from '../../storage/file-cipher.ts'
import { IndexDb } from '../../storage/index-db.ts'
import { summaryOf, type Facts } from './facts.ts'

const LAYOUT = {
  version: 2,
  schema: `
    CREATE TABLE blocks (patient BLOB, start INT, summary BLOB, facts BLOB, PRIMARY KEY (patient, start));
    CREATE TABLE checkpoints (patient BLOB PRIMARY KEY, value BLOB)`,
}
export const BLOCK_ENTRIES = 256
const BLOCK_BYTES_MAX = 256 * 1024 * 1024

/** Entries that follow each other in a chart, from its entry `start` on. */
export interface Block {
  readonly subject: Uint8Array
  readonly start: number
  readonly entries: readonly ChartEntry[]
}

interface Stored {
  readonly stamp: string
  readonly facts: (Facts | null)[]
  readonly places: (readonly [record: string, version: number, position: number])[]
}

interface Summary extends Pick<Stored, 'stamp'> {
  readonly start: number
  readonly count: number
  readonly facts: readonly Facts[]
}

/** Says that the blocks held all of a chart at one revision. */
export interface Checkpoint {
  readonly revision: number
  /** After a recovery of the chain, the same revision may end in another row. */
  readonly lastRow: string
  readonly entries: number
  /** The numbers of the entries that were no candidates. */
  readonly closed: readonly number[]
}

const selecting = (column: 'summary' | 'facts'): string =>
  `SELECT ${column} AS value FROM blocks WHERE patient = ? AND start = ?`

/** After a recovery of the chain, the same places in a chart may hold other entries. */
function stampOf(entries: readonly ChartEntry[]): string {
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

  /** The facts of the block's first entries. Empty if the row is missing, damaged or of others. */
  get({ subject, start, entries }: Block): (Facts | null)[] {
    const { stamp, facts = [] } = this.#read<Stored>(selecting('facts'), subject, start) ?? {}
    return stamp === stampOf(entries.slice(0, facts.length)) ? facts : []
  }

  /** A block of `count` entries, or none of them if its summary rules them out. Undefined if it is not there. */
  search(
    { subject, start, count }: Omit<Block, 'entries'> & { readonly count: number },
    mayFit: (summary: Facts) => boolean,
  ): Omit<Stored, 'stamp'> | undefined {
    const summary = this.#read<Summary>(selecting('summary'), subject, start)
    if (summary?.start !== start || summary.count !== count) return undefined
    if (!summary.facts.some(mayFit)) return { facts: [], places: [] }
    const stored = this.#read<Stored>(selecting('facts'), subject, start)
    return stored?.stamp === summary.stamp ? stored : undefined
  }

  /** It ends the chart's checkpoint. */
  put({ subject, start, entries }: Block, facts: (Facts | null)[]): void {
    const known = entries.slice(0, facts.length)
    const stamp = stampOf(known)
    const places = known.map(
      (entry) => [toHex(recordIdOf({ subject }, entry)), entry.version, entry.position] as const,
    )
    const summary = this.#seal(subject, {
      stamp,
      start,
      count: facts.length,
      facts: summaryOf(facts),
    })
    const value = this.#seal(subject, { stamp, facts, places })
    const patient = this.#cipher.mac('name', subject)
    const db = this.#open()
    db.run('DELETE FROM checkpoints WHERE patient = ?', patient)
    db.run('REPLACE INTO blocks VALUES (?, ?, ?, ?)', patient, start, summary, value)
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

  /** When this returns, the charts' rows are overwritten on disk. */
  destroy(subjects: readonly Uint8Array[]): void {
    const db = subjects.length === 0 ? undefined : this.#existing()
    for (const subject of subjects)
      for (const table of ['checkpoints', 'blocks'])
        db?.run(`DELETE FROM ${table} WHERE patient = ?`, this.#cipher.mac('name', subject))
    db?.sync()
  }

  close(): void {
    this.#db?.close()
  }

  #seal(subject: Uint8Array, value: Stored | Summary | Checkpoint): Uint8Array {
    return this.#cipher.encrypt(subject, utf8Bytes(JSON.stringify(value)))
  }

  /** Undefined if the row is missing or damaged. */
  #read<T>(sql: string, subject: Uint8Array, ...rest: number[]): T | undefined {
    const patient = this.#cipher.mac('name', subject)
    const row = this.#existing()?.get<{ value: Uint8Array }>(sql, patient, ...rest)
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
    return (this.#db ??= IndexDb.open(this.#path, LAYOUT))
  }

  /** An institution without a large chart has no file. */
  #existing(): IndexDb | undefined {
    return this.#db || fileExists(this.#path) ? this.#open() : undefined
  }
}

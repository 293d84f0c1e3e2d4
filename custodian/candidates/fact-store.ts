/** The facts of large charts on disk, in encrypted blocks. They can all be derived again. */
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import type { ChartEntry } from '../../primitives/calls/chart-log.ts'
import { errorCode } from '../../primitives/error.ts'
import { fileExists } from '../../storage/disk.ts'
import { fileCipher } from '../../storage/file-cipher.ts'
import { IndexDb } from '../../storage/index-db.ts'
import type { Facts } from './facts.ts'

const LAYOUT = {
  version: 1,
  schema: 'CREATE TABLE blocks (patient BLOB, start INT, facts BLOB, PRIMARY KEY (patient, start))',
}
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
}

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
    const patient = this.#cipher.mac('name', subject)
    const sql = 'SELECT facts FROM blocks WHERE patient = ? AND start = ?'
    const row = this.#existing()?.get<{ facts: Uint8Array }>(sql, patient, start)
    if (row === undefined) return []
    try {
      const { value } = this.#cipher.decrypt(toHex(patient), row.facts)
      const { stamp, facts } = JSON.parse(new TextDecoder().decode(value)) as Stored
      return stamp === stampOf(entries.slice(0, facts.length)) ? facts : []
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return []
    }
  }

  put({ subject, start, entries }: Block, facts: (Facts | null)[]): void {
    const { mac, encrypt } = this.#cipher
    const stored: Stored = { stamp: stampOf(entries.slice(0, facts.length)), facts }
    const value = encrypt(subject, utf8Bytes(JSON.stringify(stored)))
    this.#open().run('REPLACE INTO blocks VALUES (?, ?, ?)', mac('name', subject), start, value)
  }

  /** When this returns, the charts' rows are overwritten on disk. */
  destroy(subjects: readonly Uint8Array[]): void {
    const db = subjects.length === 0 ? undefined : this.#existing()
    for (const subject of subjects)
      db?.run('DELETE FROM blocks WHERE patient = ?', this.#cipher.mac('name', subject))
    db?.sync()
  }

  close(): void {
    this.#db?.close()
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

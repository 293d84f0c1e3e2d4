/**
 * A SQLite catalog that says which files of `term-store.ts` hold which patient, so that no file is
 * opened in vain. It is derived from those files, and is encrypted too.
 *
 * Each of those files belongs to one segment of the search index, and has one block of search terms
 * for each of its patients. The table `files` has a row for each file. The table `held` has a row
 * for each block that a file holds, with the patient as a keyed hash.
 */
import { setImmediate } from 'node:timers/promises'
import { toHex } from '../../primitives/bytes.ts'
import { fileCipher } from '../../storage/file-cipher.ts'
import { IndexDb } from '../../storage/index-db.ts'
import { countRecords, TERMS_FILE_BYTES_MAX } from './patient-block.ts'
import type { PatientBlock } from './patient-block.ts'

const LAYOUT = {
  version: 1,
  schema: `
    CREATE TABLE files (name TEXT PRIMARY KEY, id BLOB, stamp TEXT, weight INT, records INT, stale INT);
    CREATE TABLE held (patient BLOB, file BLOB, identity BLOB, versions BLOB);
    CREATE INDEX held_by_patient ON held (patient);
    CREATE INDEX held_by_file ON held (file)`,
}
const ROWS_AT_ONCE = 500

export interface FileRow {
  readonly name: string
  readonly id: Uint8Array
  /**
   * The file's random salt, which changes with every write. Null while the file's rows are not to
   * be trusted, so that the store reads the file again.
   */
  readonly stamp: string | null
  /** The file's size in the search index: about the number of terms of all its items. */
  readonly weight: number
  /** How many record versions the file has terms of. */
  readonly records: number
  /**
   * 1 if the published segment still has terms of erased records, and must be rewritten. Else 0.
   */
  readonly stale: number
}

/** One field of a patient's block in a file. */
export interface BlockField {
  readonly file: Uint8Array
  readonly value: Uint8Array
}

export class TermCatalog {
  readonly db: IndexDb
  readonly #cipher: ReturnType<typeof fileCipher>

  constructor(path: string, masterKey: Uint8Array) {
    this.db = IndexDb.open(path, LAYOUT)
    this.#cipher = fileCipher(masterKey, TERMS_FILE_BYTES_MAX)
  }

  files(): FileRow[] {
    return this.db.all('SELECT * FROM files')
  }

  /**
   * Reads one field of the patient's block in each file that has her: the digest of her identity,
   * or the list of her record versions. If a row does not decrypt, this clears its file's stamp, so
   * that the file is read again, and throws `KEY_STORE_DAMAGED`.
   */
  readBlockFields(subject: Uint8Array, field: 'identity' | 'versions'): BlockField[] {
    const patient = this.#cipher.mac('name', subject)
    const sql = `SELECT file, ${field} AS value FROM held WHERE patient = ? AND ${field} NOT NULL`
    return this.db.all<BlockField>(sql, patient).map(({ file, value }) => {
      try {
        return { file, value: this.#cipher.decrypt(toHex(patient), value).value }
      } catch (error) {
        this.db.run('UPDATE files SET stamp = NULL WHERE id = ?', file)
        throw error
      }
    })
  }

  /**
   * Replaces a file's rows. The stamp is set last, so after an interruption the file is read again.
   */
  async put(
    { name, id, stamp }: Pick<FileRow, 'name' | 'id' | 'stamp'>,
    { stale, blocks }: { readonly stale: boolean; readonly blocks: readonly PatientBlock[] },
  ): Promise<FileRow> {
    const { db } = this
    const { mac, encrypt } = this.#cipher
    const weight = blocks.reduce((sum, block) => sum + block.weight, 0)
    const records = blocks.reduce((sum, block) => sum + countRecords(block), 0)
    db.run(
      'REPLACE INTO files VALUES (?, ?, NULL, ?, ?, ?)',
      name,
      id,
      weight,
      records,
      Number(stale),
    )
    db.run('DELETE FROM held WHERE file = ?', id)
    for (let at = 0; at < blocks.length; at += ROWS_AT_ONCE) {
      db.transaction(() => {
        for (const { subject, identity, versions } of blocks.slice(at, at + ROWS_AT_ONCE)) {
          const values = [identity && encrypt(subject, identity), encrypt(subject, versions)]
          db.run('INSERT INTO held VALUES (?, ?, ?, ?)', mac('name', subject), id, ...values)
        }
      })
      await setImmediate()
    }
    db.run('UPDATE files SET stamp = ? WHERE name = ?', stamp, name)
    return { name, id, stamp, weight, records, stale: Number(stale) }
  }

  delete({ name, id }: Pick<FileRow, 'name' | 'id'>): void {
    this.db.transaction(() => {
      this.db.run('DELETE FROM held WHERE file = ?', id)
      this.db.run('DELETE FROM files WHERE name = ?', name)
    })
  }
}

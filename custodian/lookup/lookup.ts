/**
 * An encrypted index on disk, from terms to the values of one store. Without the master key it shows
 * how long its lists are, but neither their terms nor their rows (docs/reference/spec/lookups.md).
 *
 * Each value has a numbered row with its id, its terms and a note, sealed under a key of its own.
 * Each term has a list of rows: `token` is the term's keyed hash, and `entry` an encrypted row
 * number. `changing` has the values that are being written, `flags` those that wait for the store's
 * user, and `deleted` the rows whose keys `purge` must destroy. `indexed-files.ts` uses `state` and
 * `unread`.
 */
import { createCipheriv, createDecipheriv, createSecretKey } from 'node:crypto'
import type { Cipheriv, Decipheriv } from 'node:crypto'
import { closeSync, fdatasync, openSync } from 'node:fs'
import { promisify } from 'node:util'
import { drawRandomBytes } from '../../host/random-bytes.ts'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { hkdfSha256, hmacSha256 } from '../../primitives/hmac.ts'
import { IndexDb } from '../../storage/index-db.ts'
import { RowKeys } from './row-keys.ts'

/** The database's schema. Raise the version when a store's terms or notes change. */
const LAYOUT = {
  version: 1,
  schema: `
    CREATE TABLE state (stamp TEXT, swept INTEGER);
    CREATE TABLE unread (bucket INTEGER PRIMARY KEY, damaged INTEGER);
    CREATE TABLE changing (name BLOB PRIMARY KEY, sealed BLOB) WITHOUT ROWID;
    CREATE TABLE rows (row INTEGER PRIMARY KEY AUTOINCREMENT, name BLOB UNIQUE, sealed BLOB);
    CREATE TABLE lists (token BLOB, entry BLOB, PRIMARY KEY (token, entry)) WITHOUT ROWID;
    CREATE TABLE flags (row INTEGER PRIMARY KEY, count INTEGER);
    CREATE TABLE deleted (row INTEGER PRIMARY KEY)`,
}
const BYTES = { token: 10, row: 6, name: 16, nonce: 12, tag: 16 } as const
export const PAGE = 256

/** The terms that find a value, and what a search needs of it, as JSON. */
export interface Description<Note> {
  readonly terms: readonly string[]
  readonly note: Note
}
export interface Row<Note> extends Description<Note> {
  readonly row: number
  readonly id: Uint8Array
}

export class Lookup<Note> {
  readonly db: IndexDb
  readonly #path: string
  readonly #keys: Record<'terms' | 'names' | 'changing', Uint8Array>
  readonly #rowKeys: RowKeys
  readonly #entryCipher: Cipheriv
  readonly #entryDecipher: Decipheriv

  constructor(path: string, masterKey: Uint8Array, store: string) {
    const key = (purpose: string) =>
      hkdfSha256(masterKey, utf8Bytes(store), `stele/lookup/${purpose}/v1`)
    this.#path = path
    this.db = IndexDb.open(path, LAYOUT)
    this.#keys = { terms: key('terms'), names: key('names'), changing: key('changing') }
    const rowsEverUsed = this.db.get<{ seq: number }>('SELECT seq FROM sqlite_sequence')?.seq ?? 0
    this.#rowKeys = new RowKeys(`${path}-salts`, key('rows'), rowsEverUsed)
    // An entry is a single block, and no two are equal, so it needs no mode.
    this.#entryCipher = createCipheriv('aes-256-ecb', key('entries'), null).setAutoPadding(false)
    this.#entryDecipher = createDecipheriv('aes-256-ecb', key('entries'), null).setAutoPadding(
      false,
    )
  }

  close(): void {
    this.db.close()
    this.#rowKeys.close()
  }

  /** Makes the transactions so far durable, without blocking the event loop. */
  async flush(): Promise<void> {
    const file = openSync(`${this.#path}-wal`, 'r+')
    await promisify(fdatasync)(file).finally(() => closeSync(file))
  }

  /** Notes that a value is about to change. Its id is among `changing()` until the next `set`. */
  announce(id: Uint8Array): void {
    const sealed = seal(this.#keys.changing, id)
    this.db.run('INSERT OR IGNORE INTO changing VALUES (?, ?)', this.#hashId(id), sealed)
  }

  /** Lists the ids whose change was announced, and has not been entered yet. */
  changing(): Uint8Array[] {
    return this.db
      .all<{ sealed: Uint8Array }>('SELECT sealed FROM changing')
      .map(({ sealed }) => new Uint8Array(this.#unseal(this.#keys.changing, sealed)))
  }

  /** Replaces the row of an id, and flags it. Without a description, it deletes the row. */
  set(id: Uint8Array, description: Description<Note> | undefined): void {
    const { db } = this
    const name = this.#hashId(id)
    db.transaction(() => {
      db.run('DELETE FROM changing WHERE name = ?', name)
      const existingRow = this.#rowNamed(name)
      if (existingRow === undefined && description === undefined) return
      const oldTerms = new Set(existingRow === undefined ? [] : this.read(existingRow)!.terms)
      const newTerms = new Set(description?.terms)
      if (existingRow === undefined) db.run('INSERT INTO rows (name) VALUES (?)', name)
      const row = existingRow ?? this.#rowNamed(name)!
      for (const term of [...oldTerms].filter((each) => !newTerms.has(each)))
        db.run(
          'DELETE FROM lists WHERE token = ? AND entry = ?',
          ...this.#listParameters(term, row),
        )
      for (const term of [...newTerms].filter((each) => !oldTerms.has(each)))
        db.run('INSERT INTO lists VALUES (?, ?)', ...this.#listParameters(term, row))
      if (description === undefined) {
        db.run('DELETE FROM rows WHERE row = ?', row)
        db.run('DELETE FROM flags WHERE row = ?', row)
        db.run('INSERT INTO deleted VALUES (?)', row)
      } else {
        const plain = utf8Bytes(JSON.stringify([toHex(id), [...newTerms], description.note]))
        db.run('UPDATE rows SET sealed = ? WHERE row = ?', seal(this.#rowKeys.of(row), plain), row)
        this.flag(row)
      }
    })
  }

  /** Flags a row. Returns how often the row has been flagged since its flag was cleared. */
  flag(row: number): number {
    const sql = 'INSERT INTO flags VALUES (?, 1) ON CONFLICT DO UPDATE SET count = count + 1'
    return this.db.all<{ count: number }>(`${sql} RETURNING count`, row)[0]!.count
  }

  /** Destroys what the files still hold of deleted rows. */
  purge(): void {
    const deleted = this.db.all<{ row: number }>('SELECT row FROM deleted')
    if (deleted.length === 0) return
    this.db.sync()
    this.#rowKeys.destroy(deleted.map(({ row }) => row))
    this.db.run('DELETE FROM deleted')
  }

  rowOf(id: Uint8Array): number | undefined {
    return this.#rowNamed(this.#hashId(id))
  }

  #rowNamed(name: Uint8Array): number | undefined {
    return this.db.get<{ row: number }>('SELECT row FROM rows WHERE name = ?', name)?.row
  }

  /** Decrypts a row. Undefined if it was deleted. */
  read(row: number): Row<Note> | undefined {
    const found = this.db.get<{ sealed: Uint8Array }>('SELECT sealed FROM rows WHERE row = ?', row)
    if (found === undefined) return undefined
    const plain = this.#unseal(this.#rowKeys.of(row), found.sealed).toString()
    const [id, terms, note] = JSON.parse(plain) as [string, string[], Note]
    return { row, id: fromHex(id), terms, note }
  }

  /** Counts the rows with a term, up to `max`. */
  count(term: string, max: number): number {
    const sql = 'SELECT count(*) AS count FROM (SELECT 1 FROM lists WHERE token = ? LIMIT ?)'
    return this.db.get<{ count: number }>(sql, this.#hashTerm(term), max)!.count
  }

  /** Yields the numbers of the rows with a term. */
  *listed(term: string): Generator<number> {
    const sql = 'SELECT entry FROM lists WHERE token = ? AND entry > ? ORDER BY entry LIMIT ?'
    const token = this.#hashTerm(term)
    for (let after: Uint8Array | undefined = Uint8Array.of(0); after !== undefined;) {
      const page: { entry: Uint8Array }[] = this.db.all(sql, token, after, PAGE)
      for (const { entry } of page) {
        const block = this.#entryDecipher.update(entry)
        if (!block.subarray(0, BYTES.token).equals(token)) throw this.db.damaged()
        yield block.readUIntBE(BYTES.token, BYTES.row)
      }
      // A page that is not full is the last, so this ends the loop.
      after = page[PAGE - 1]?.entry
    }
  }

  /** Yields the numbers of all rows, or of the flagged ones, in order. */
  *numbers(table: 'rows' | 'flags'): Generator<number> {
    const sql = `SELECT row FROM ${table} WHERE row > ? ORDER BY row LIMIT ?`
    for (let after: number | undefined = 0; after !== undefined;) {
      const page: { row: number }[] = this.db.all(sql, after, PAGE)
      for (const { row } of page) yield row
      after = page[PAGE - 1]?.row
    }
  }

  #hashId(id: Uint8Array): Uint8Array {
    return hmacSha256(this.#keys.names, id).subarray(0, BYTES.name)
  }

  #hashTerm(term: string): Uint8Array {
    return hmacSha256(this.#keys.terms, Buffer.from(term, 'utf16le')).subarray(0, BYTES.token)
  }

  /**
   * Returns the SQL parameters that list a row under a term: the term's token, and the encrypted
   * row number.
   */
  #listParameters(term: string, row: number): [Uint8Array, Uint8Array] {
    const token = this.#hashTerm(term)
    const block = Buffer.concat([token], BYTES.token + BYTES.row)
    block.writeUIntBE(row, BYTES.token, BYTES.row)
    return [token, this.#entryCipher.update(block)]
  }

  #unseal(key: Uint8Array, sealed: Uint8Array): Buffer {
    try {
      const nonce = sealed.subarray(0, BYTES.nonce)
      const options = { authTagLength: BYTES.tag }
      const cipher = createDecipheriv('aes-256-gcm', createSecretKey(key), nonce, options)
      cipher.setAuthTag(sealed.subarray(-BYTES.tag))
      return Buffer.concat([
        cipher.update(sealed.subarray(BYTES.nonce, -BYTES.tag)),
        cipher.final(),
      ])
    } catch (cause) {
      throw this.db.damaged(cause)
    }
  }
}

function seal(key: Uint8Array, plain: Uint8Array): Uint8Array {
  const nonce = drawRandomBytes(BYTES.nonce)
  const cipher = createCipheriv('aes-256-gcm', createSecretKey(key), nonce)
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()])
}

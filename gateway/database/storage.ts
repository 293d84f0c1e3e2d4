/**
 * The two backends of the gateway's stores: a folder and PostgreSQL. Both keep the same bytes.
 *
 * A term is one gateway's unbroken time with the lease (see lease.ts).
 */
import { existsSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Pool } from 'pg'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { fileCipher } from '../../storage/file-cipher.ts'
import { query } from './connection.ts'
import { readRow, scan, UPSERT } from './database-rows.ts'
import type { Term } from './lease.ts'

/** Reading has no limit of its own, because a newer release may allow larger values. */
const valueBytesMax = 0xffff_ffff

export interface Table extends Pick<EncryptedFiles, 'get' | 'put'> {
  delete(id: Uint8Array): Promise<unknown>
  entries(onDamaged?: () => void): AsyncGenerator<{ readonly value: Uint8Array }>
}

export interface Storage {
  /** Opens or creates a table. Throws `KEY_STORE_WRONG_KEY` if it was made under another key. */
  open(name: string, key: Uint8Array): Promise<Table>
  /** Whether the table was ever opened. */
  has(name: string): Promise<boolean>
}

export const folderStorage = (folder: string): Storage => ({
  has: async (name) => existsSync(join(folder, name)),
  async open(name, key) {
    const files = new EncryptedFiles({ directory: join(folder, name), valueBytesMax }, key)
    await files.start()
    return files
  },
})

/**
 * Keeps tables in PostgreSQL, where a write succeeds only while `term` has the lease. Leave `term`
 * out only for a table that no gateway writes.
 */
export function databaseStorage(pool: Pool, term?: Term): Storage {
  /**
   * Ends the term after any failure, and throws the error again. A failed write may still arrive.
   * Only a new term shuts it out and reads everything anew.
   */
  const endTermAndThrow = (error: unknown): never => {
    term?.end(error)
    throw error
  }
  async function read(path: string): Promise<Uint8Array | undefined> {
    term?.require()
    return readRow(pool, path).catch(endTermAndThrow)
  }
  /**
   * Runs a write together with a lock on the lease's row, which is found only while the term is
   * this gateway's. `statement` must join `lease`, so that it changes nothing otherwise.
   */
  async function writeUnderLease(statement: string, ...values: unknown[]): Promise<void> {
    term?.require()
    const text = `WITH lease AS (SELECT FROM stele_lease WHERE term = coalesce($1, term) FOR KEY SHARE),
      changed AS (${statement}) SELECT FROM lease`
    const leases = await query(pool, text, [term?.id, ...values]).catch(endTermAndThrow)
    if (leases.length === 0) term?.end()
    term?.require()
  }
  const write = (path: string, bytes: Uint8Array) =>
    writeUnderLease(`INSERT INTO stele_rows SELECT $2, $3 FROM lease ${UPSERT}`, path, bytes)

  async function open(name: string, key: Uint8Array): Promise<Table> {
    const { mac, encrypt, decrypt } = fileCipher(key, valueBytesMax)
    // The row `check` holds a MAC of nothing, which shows under which key the table was made.
    const keyCheck = mac('check', new Uint8Array(0))
    const storedCheck = await read(`${name}/check`)
    if (storedCheck === undefined) await write(`${name}/check`, keyCheck)
    else if (!equalBytes(storedCheck, keyCheck)) {
      const message = "a store in the database was made under another gateway's key"
      throw new SteleError({ code: 'KEY_STORE_WRONG_KEY', message, details: { store: name } })
    }
    const pathOf = (id: Uint8Array): string => {
      const hex = toHex(mac('name', id))
      return `${name}/files/${hex.slice(0, 2)}/${hex}`
    }
    return {
      put: (id, value) => write(pathOf(id), encrypt(id, value)),
      delete: (id) =>
        writeUnderLease('DELETE FROM stele_rows USING lease WHERE path = $2', pathOf(id)),
      async get(id) {
        const path = pathOf(id)
        const raw = await read(path)
        return raw && decrypt(basename(path), raw).value
      },
      async *entries(onDamaged) {
        // A sweep acts on each value, so each is read in its turn, and not with its page.
        for await (const { path } of scan(pool, `${name}/files/`, 0)) {
          const raw = await read(path)
          try {
            if (raw !== undefined) yield decrypt(basename(path), raw)
          } catch (error) {
            if (!onDamaged || errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
            onDamaged()
          }
        }
      },
    }
  }
  return { open, has: async (name) => (await read(`${name}/check`)) !== undefined }
}

/** An index on disk, in SQLite. Its owner must be able to build it again from other data. */
import { closeSync, mkdirSync, openSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import type { DatabaseSync, SQLInputValue, StatementSync } from 'node:sqlite'
import { SteleError } from '../primitives/error.ts'
import { diskError, fileExists } from './disk.ts'

const SQLITE = { corrupt: 11, full: 13, notADatabase: 26, noSharedMemory: 4874 } as const
/** How long to wait for another process that has the file locked; ms. */
const BUSY_MS = 5_000

export interface IndexLayout {
  /** From 1. A file of another version is emptied. */
  readonly version: number
  /** The statements that create the tables. */
  readonly schema: string
}

/**
 * All calls are synchronous, so keep each short. A power cut may lose the last transactions, but
 * only whole ones: store a cursor in the transaction that it describes. A file that proves damaged
 * fails that call, and is emptied when it is next opened.
 */
export class IndexDb {
  readonly #path: string
  readonly #database: DatabaseSync
  readonly #statements = new Map<string, StatementSync>()

  private constructor(path: string, readOnly = false) {
    this.#path = path
    if (!readOnly && ![':memory:', ''].includes(path) && !fileExists(path)) {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
      closeSync(openSync(path, 'a', 0o600))
    }
    // With a static import, an older Node would fail before the SDK tells it what to install.
    const sqlite = process.getBuiltinModule('node:sqlite')
    this.#database = new sqlite.DatabaseSync(path, { timeout: BUSY_MS, readOnly })
  }

  /** `path` may be `:memory:`, or empty for a temporary file that goes with the process. */
  static open(path: string, layout: IndexLayout): IndexDb {
    for (let isSecondTry = false; ; isSecondTry = true) {
      let index: IndexDb | undefined
      try {
        if (isSecondTry || fileExists(damageMark(path))) IndexDb.remove(path)
        index = new IndexDb(path)
        if (index.#prepare(layout)) return index
      } catch (error) {
        if (isSecondTry || !isDamage(error)) {
          index?.close()
          throw failure(error)
        }
      }
      index?.close()
    }
  }

  /** Opens the index of another process. Undefined if it is damaged, or has another version. */
  static read(path: string, { version }: IndexLayout): IndexDb | undefined {
    if (fileExists(damageMark(path))) return undefined
    let index: IndexDb | undefined
    try {
      index = new IndexDb(path, true)
      if (index.get<{ user_version: number }>('PRAGMA user_version')!.user_version === version)
        return index
    } catch (error) {
      index?.close()
      throw failure(error)
    }
    index.close()
    return undefined
  }

  /** Deletes an index that is not open. */
  static remove(path: string): void {
    for (const file of [`${path}-wal`, `${path}-shm`, path, damageMark(path)])
      rmSync(file, { force: true })
  }

  /** False if the file has another version. */
  #prepare({ version, schema }: IndexLayout): boolean {
    this.#database.exec(
      'PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA secure_delete = ON',
    )
    const found = this.#database.prepare('PRAGMA user_version').get()!['user_version']
    if (found !== 0) return found === version
    this.#database.exec(`BEGIN; ${schema}; PRAGMA user_version = ${version}; COMMIT`)
    return true
  }

  get<Row>(sql: string, ...values: SQLInputValue[]): Row | undefined {
    return this.#with(sql, (statement) => statement.get(...values) as Row | undefined)
  }

  all<Row>(sql: string, ...values: SQLInputValue[]): Row[] {
    return this.#with(sql, (statement) => statement.all(...values) as Row[])
  }

  /** Returns the number of rows changed. */
  run(sql: string, ...values: SQLInputValue[]): number {
    return this.#with(sql, (statement) => Number(statement.run(...values).changes))
  }

  /** `work` must not await. Inside another transaction, it becomes part of that one. */
  transaction<T>(work: () => T): T {
    if (this.#database.isTransaction) return work()
    this.run('BEGIN IMMEDIATE')
    try {
      const result = work()
      this.run('COMMIT')
      return result
    } finally {
      if (this.#database.isTransaction) this.run('ROLLBACK')
    }
  }

  /** Makes all transactions durable, and drops deleted rows from the write-ahead log. */
  sync(): void {
    if (this.get<{ busy: number }>('PRAGMA wal_checkpoint(TRUNCATE)')!.busy !== 0)
      throw failure({ code: 'EBUSY' })
  }

  get isDamaged(): boolean {
    return fileExists(damageMark(this.#path))
  }

  /** For damage that the caller has found. Marks the file, and returns the error to throw. */
  damaged(cause?: unknown): SteleError {
    closeSync(openSync(damageMark(this.#path), 'w', 0o600))
    return damageError(cause)
  }

  close(): void {
    if (this.#database.isOpen) this.#database.close()
  }

  #with<T>(sql: string, use: (statement: StatementSync) => T): T {
    try {
      if (!this.#statements.has(sql)) this.#statements.set(sql, this.#database.prepare(sql))
      return use(this.#statements.get(sql)!)
    } catch (error) {
      throw isDamage(error) ? this.damaged(error) : failure(error)
    }
  }
}

function damageMark(path: string): string {
  return `${path}-damaged`
}

function resultCode(error: unknown): number {
  return error instanceof Error && 'errcode' in error ? Number(error.errcode) & 0xff : 0
}

function isDamage(error: unknown): boolean {
  return resultCode(error) === SQLITE.corrupt || resultCode(error) === SQLITE.notADatabase
}

function damageError(cause: unknown): SteleError {
  const message = 'an index is damaged; restart the process to build it again'
  return new SteleError({ code: 'VAULT_IO', message, cause })
}

function failure(cause: unknown): SteleError {
  if (isDamage(cause)) return damageError(cause)
  const isFull =
    resultCode(cause) === SQLITE.full ||
    (cause as { errcode?: number }).errcode === SQLITE.noSharedMemory
  return diskError(isFull ? { code: 'ENOSPC', cause } : cause, 'index')
}

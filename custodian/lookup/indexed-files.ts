/**
 * A store of encrypted files with a lookup, which is an index from terms to the files' values
 * (`lookup.ts`). A change is announced in the lookup before it is made, so after a crash only the
 * announced files are read again.
 *
 * A new lookup is filled by a build, which reads the files in 256 buckets. Every search waits until
 * the lookup covers all files. Writes and reads by id never wait for that. A flag is a to-do note
 * on a value, which the store's user clears once it has dealt with that value.
 */
import { renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setImmediate as pause } from 'node:timers/promises'
import { Rounds, type RoundLimits } from '../../client/packs/rounds.ts'
import { syncDirectory } from '../../host/durable-file.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { invariant } from '../../primitives/assert.ts'
import { diskError, fileExists } from '../../storage/disk.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { IndexDb } from '../../storage/index-db.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { CachedFiles } from './cached-files.ts'
import { Lookup, PAGE, type Description, type Row } from './lookup.ts'

/** A build resumes at one of these parts of the store. */
const BUCKETS = 256
const COUNT_LIMIT_GROWTH = 8
/** Below the number of every row of the lookup. */
const NO_ROW = 0
const FILES_PER_TRANSACTION = 32
const EDIT_BATCH_LIMITS: RoundLimits = {
  itemsMax: 256,
  bytesMax: Infinity,
  patienceMs: 1_000,
  runningMax: 1,
  waitingMax: Infinity,
}

export interface Folder {
  readonly directory: string
  /** Interrupts builds and long answers. */
  readonly signal?: AbortSignal
}

export interface StoreLayout<Note> {
  readonly name: string
  readonly valueBytesMax?: number
  readonly appended?: boolean
  readonly cached?: boolean
  /**
   * Returns the terms that find a value, and the note to keep with them. `isTaken` tells whether
   * another value has a term.
   */
  describe(value: Uint8Array, id: Uint8Array, isTaken: (term: string) => boolean): Description<Note>
}

export type Flags<Note = unknown> = Pick<
  IndexedFiles<Note>,
  'flag' | 'flagged' | 'flagNext' | 'unflagIf'
>
/** A change of the lookup. It returns `sync` if it must be on disk before its caller goes on. */
type Edit = () => 'sync' | void
type OnDamaged = (error: unknown) => void

/** Describes a value that is only ever found by these accounts or other ids. */
export const foundBy = (ids: readonly Uint8Array[]): Description<null> => ({
  terms: ids.map(toHex),
  note: null,
})

export class IndexedFiles<Note = null> {
  readonly #folder: Folder
  readonly #layout: StoreLayout<Note>
  readonly #masterKey: Uint8Array
  readonly #files: EncryptedFiles
  readonly #locks = new KeyedLock()
  /** Concurrent changes of the lookup share a transaction, and a sync if one of them needs it. */
  readonly #edits = new Rounds<Edit, boolean>(EDIT_BATCH_LIMITS, async (edits) => {
    const needsSync = this.#lookup.db.transaction(() => edits.map((edit) => edit() === 'sync'))
    if (needsSync.includes(true)) await this.#lookup.flush()
    return needsSync
  })
  #openLookup: Lookup<Note> | undefined
  /** The ids that were changed while a build reads a bucket. What it read of them may be old. */
  #changedDuringBuild: Set<string> | undefined

  constructor(folder: Folder, layout: StoreLayout<Note>, masterKey: Uint8Array) {
    this.#folder = folder
    this.#layout = layout
    this.#masterKey = masterKey
    const options = { ...layout, directory: join(folder.directory, layout.name) }
    this.#files = layout.cached
      ? new CachedFiles(options, masterKey)
      : new EncryptedFiles(options, masterKey)
  }

  get #lookup(): Lookup<Note> {
    invariant(this.#openLookup !== undefined, 'the store is started')
    return this.#openLookup
  }

  /**
   * Opens the files and their lookup. A lookup is trusted only beside the very marker file that it
   * was made with, and is otherwise built again. A copied folder has another marker. A release
   * without lookups deletes the marker, because every start empties `temporary`, so this one moves
   * it aside meanwhile.
   */
  async start(): Promise<void> {
    if (this.#openLookup !== undefined) return
    const store = join(this.#folder.directory, this.#layout.name)
    const marker = join(store, 'temporary', 'indexed')
    const aside = join(store, 'indexed')
    try {
      if (fileExists(marker)) renameSync(marker, aside)
      await this.#files.start()
      if (fileExists(aside)) renameSync(aside, marker)
      else writeFileSync(marker, '', { mode: 0o600 })
      const { ino, birthtimeNs, mtimeNs } = statSync(marker, { bigint: true })
      await this.#open(`${ino} ${birthtimeNs} ${mtimeNs}`)
    } catch (error) {
      this.stop()
      throw diskError(error, 'open a lookup')
    }
  }

  /** Opens the lookup, and replaces it by an empty one if it was made with another marker file. */
  async #open(markerId: string): Promise<void> {
    const { name } = this.#layout
    const path = join(this.#folder.directory, 'lookups', `${name}.db`)
    this.#openLookup = new Lookup(path, this.#masterKey, name)
    const found = this.#lookup.db.get<{ stamp: string }>('SELECT stamp FROM state')
    if (found !== undefined && found.stamp !== markerId) {
      this.stop()
      IndexDb.remove(path)
      rmSync(`${path}-salts`)
      return this.#open(markerId)
    }
    // A lookup without a `state` row is new. Unless the store is empty, a build must read it all.
    if (found === undefined) {
      const isEmpty = await this.#hasNoFiles()
      const { db } = this.#lookup
      db.transaction(() => {
        db.run('INSERT INTO state VALUES (?, 0)', markerId)
        if (isEmpty) return
        for (let bucket = 0; bucket < BUCKETS; bucket++)
          db.run('INSERT INTO unread VALUES (?, 0)', bucket)
      })
    }
    await syncDirectory(dirname(path))
  }

  /** Whether the store is empty. A damaged file counts as a file. */
  async #hasNoFiles(): Promise<boolean> {
    let hasDamagedFile = false
    const entries = this.#files.entries(() => {
      hasDamagedFile = true
    })
    const first = await entries.next()
    return first.done === true && !hasDamagedFile
  }

  stop(): void {
    this.#openLookup?.close()
    this.#openLookup = undefined
  }

  get(id: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#files.get(id)
  }

  entries(onDamaged?: OnDamaged): ReturnType<EncryptedFiles['entries']> {
    return this.#files.entries(onDamaged)
  }

  put(id: Uint8Array, value: Uint8Array): Promise<void> {
    return this.#change(id, value, () => this.#files.put(id, value))
  }

  /** Deletes a value. An erasure must call `purge` afterwards. */
  delete(id: Uint8Array): Promise<boolean> {
    return this.#change(id, undefined, () => this.#files.delete(id))
  }

  /** Destroys what the lookup still holds of deleted values. */
  async purge(): Promise<void> {
    await this.#reindexChanging()
    this.#lookup.purge()
  }

  /** Announces a change in the lookup, makes it with `write`, and then indexes the new value. */
  #change<T>(id: Uint8Array, value: Uint8Array | undefined, write: () => Promise<T>): Promise<T> {
    return this.#locks.run(toHex(id), async () => {
      try {
        await this.#edits.join(() => {
          this.#changedDuringBuild?.add(toHex(id))
          this.#lookup.announce(id)
          return 'sync'
        }, 0)
        const result = await write()
        await this.#edits.join(() => this.#index(id, value), 0)
        return result
      } catch (error) {
        throw diskError(error, 'write a lookup')
      }
    })
  }

  /** Enters a value in the lookup, or removes the id if it has no value. */
  #index(id: Uint8Array, value: Uint8Array | undefined): void {
    const lookup = this.#lookup
    const isTaken = (term: string): boolean => {
      for (const row of lookup.listed(term)) if (row !== lookup.rowOf(id)) return true
      return false
    }
    const description = value === undefined ? undefined : this.#layout.describe(value, id, isTaken)
    lookup.set(id, description)
  }

  /** The part of the store that a build has yet to read, from 0 to 1. */
  get unread(): number {
    if (this.#openLookup === undefined) return 0
    return this.#openLookup.db.all('SELECT 1 FROM unread WHERE damaged = 0').length / BUCKETS
  }

  /**
   * Indexes all files that the lookup does not cover yet. Without `onDamaged`, it fails for as long
   * as a file that was never indexed does not open.
   */
  async complete(onDamaged?: OnDamaged): Promise<void> {
    await this.#locks.run('build', async () => {
      // A bucket with a damaged file is read again only for a caller that cannot do without it.
      const retriesDamaged = onDamaged === undefined
      const sql = 'SELECT bucket FROM unread WHERE damaged <= ?'
      for (const { bucket } of this.#lookup.db.all<{ bucket: number }>(sql, Number(retriesDamaged)))
        await this.#readBucket(bucket, onDamaged).finally(() => {
          this.#changedDuringBuild = undefined
        })
    })
    await this.#reindexChanging()
  }

  /** Reads the files whose change has failed, or is under way. A damaged one keeps its row. */
  async #reindexChanging(): Promise<void> {
    for (const id of this.#lookup.changing()) {
      await this.#locks
        .run(toHex(id), async () => this.#index(id, await this.get(id)))
        .catch((error: unknown) => {
          if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
        })
    }
  }

  /** Indexes one bucket's files, except those that change meanwhile, which their change indexes. */
  async #readBucket(bucket: number, onDamaged: OnDamaged | undefined): Promise<void> {
    const { db } = this.#lookup
    const changedIds = new Set(this.#lookup.changing().map(toHex))
    this.#changedDuringBuild = changedIds
    const batch: { id: Uint8Array; value: Uint8Array }[] = []
    const commit = (): void => {
      for (const { id, value } of batch.splice(0))
        if (!changedIds.has(toHex(id))) this.#index(id, value)
    }
    const damageErrors: unknown[] = []
    for await (const entry of this.#files.entries((error) => damageErrors.push(error), bucket)) {
      batch.push(entry)
      if (batch.length < FILES_PER_TRANSACTION) continue
      db.transaction(commit)
      await this.#yieldOrAbort()
    }
    db.transaction(() => {
      commit()
      if (damageErrors.length === 0) db.run('DELETE FROM unread WHERE bucket = ?', bucket)
      else db.run('UPDATE unread SET damaged = 1 WHERE bucket = ?', bucket)
    })
    for (const error of damageErrors) {
      if (onDamaged === undefined) throw error
      onDamaged(error)
    }
    await this.#yieldOrAbort()
  }

  /** The values with one of the terms, once for each. Without terms, all values. */
  async *find(terms?: readonly string[], onDamaged?: OnDamaged): AsyncGenerator<Row<Note>> {
    await this.complete(onDamaged)
    if (terms === undefined) yield* this.#read(this.#lookup.numbers('rows'))
    for (const term of new Set(terms)) yield* this.#read(this.#lookup.listed(term))
  }

  /** The ids of the first `count` values with a term. */
  async first(term: string, count: number, onDamaged?: OnDamaged): Promise<Uint8Array[]> {
    const found: Uint8Array[] = []
    for await (const { id } of this.find([term], onDamaged)) {
      found.push(id)
      if (found.length === count) break
    }
    return found
  }

  /** The choice of terms that finds the fewest values. Long lists are not counted to their end. */
  async rarest(choices: readonly string[][]): Promise<string[] | undefined> {
    if (choices.length < 2) return choices[0]
    await this.complete()
    // Each round counts up to a higher limit, until some choice stays below it.
    for (let max = PAGE; ; max *= COUNT_LIMIT_GROWTH) {
      const sizes: number[] = []
      for (const terms of choices) {
        sizes.push(terms.reduce((sum, term) => sum + this.#lookup.count(term, max - sum), 0))
        if (max > PAGE) await this.#yieldOrAbort()
      }
      const smallestSize = sizes.reduce((a, b) => Math.min(a, b))
      if (smallestSize < max) return choices[sizes.indexOf(smallestSize)]
    }
  }

  /**
   * Yields the flagged values. A value is flagged when it is written or first indexed, until its
   * owner has dealt with it.
   */
  async *flagged(onDamaged?: OnDamaged): AsyncGenerator<Row<Note>> {
    await this.complete(onDamaged)
    yield* this.#read(this.#lookup.numbers('flags'))
  }

  /** Flags a value. The flag is on disk when this returns. */
  async flag(id: Uint8Array): Promise<void> {
    await this.#edits.join(() => {
      const row = this.#lookup.rowOf(id)
      if (row === undefined) return undefined
      const timesFlagged = this.#lookup.flag(row)
      // Only a new flag needs a sync.
      return timesFlagged === 1 ? 'sync' : undefined
    }, 0)
  }

  /** Clears the flag if `isDone` says so, unless the value is flagged again meanwhile. */
  unflagIf(id: Uint8Array, isDone: () => Promise<boolean>): Promise<boolean> {
    return this.#locks.run(`flag ${toHex(id)}`, async () => {
      const { db } = this.#lookup
      const row = this.#lookup.rowOf(id) ?? NO_ROW
      const flag = db.get<{ count: number }>('SELECT count FROM flags WHERE row = ?', row)
      if (!(await isDone())) return false
      if (flag) db.run('DELETE FROM flags WHERE row = ? AND count = ?', row, flag.count)
      return true
    })
  }

  /**
   * Flags the next `count` values, and starts over after the last. The position survives a restart.
   */
  flagNext(count: number): void {
    const { db } = this.#lookup
    const sql = 'SELECT row FROM rows WHERE row > (SELECT swept FROM state) ORDER BY row LIMIT ?'
    db.transaction(() => {
      const next = db.all<{ row: number }>(sql, count)
      for (const { row } of next) this.#lookup.flag(row)
      // Fewer rows than were asked for mean that the end is reached.
      const lastOfFullPage = next[count - 1]
      db.run('UPDATE state SET swept = ?', lastOfFullPage ? lastOfFullPage.row : NO_ROW)
    })
  }

  async *#read(rows: Iterable<number>): AsyncGenerator<Row<Note>> {
    let count = 0
    for (const row of rows) {
      const found = this.#lookup.read(row)
      if (found !== undefined) yield found
      count++
      if (count % PAGE === 0) await this.#yieldOrAbort()
    }
  }

  /** Lets other work run. Throws `CUSTODIAN_CATCHING_UP` if the custodian is stopping. */
  async #yieldOrAbort(): Promise<void> {
    await pause()
    if (!this.#folder.signal?.aborted) return
    const message = 'the custodian is stopping'
    throw new SteleError({ code: 'CUSTODIAN_CATCHING_UP', message, retryable: true })
  }
}

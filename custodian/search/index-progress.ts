/**
 * A SQLite file that says how far each chart is in the search index, and queues those that are due.
 * If it is lost, a scan finds all that again.
 *
 * `charts` has the revision up to which each chart is indexed, and `due` is the queue: to mark a
 * chart is to queue it. `gaps` counts what the index lacks of a chart for another reason than
 * delay. `notes` holds single values, which `Notes` lists.
 */
import { join } from 'node:path'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcCustodySubjects } from '../../primitives/rpc-types.ts'
import { fileCipher } from '../../storage/file-cipher.ts'
import { IndexDb } from '../../storage/index-db.ts'

/** The schema. `patient` is a keyed hash of the account, and `account` its encryption. */
const LAYOUT = {
  version: 1,
  schema: `
    CREATE TABLE notes (name TEXT PRIMARY KEY, value TEXT);
    CREATE TABLE charts (patient BLOB PRIMARY KEY, revision INT) WITHOUT ROWID;
    CREATE TABLE gaps (patient BLOB, kind TEXT, account BLOB, count INT, UNIQUE (patient, kind));
    CREATE TABLE due (turn INTEGER PRIMARY KEY AUTOINCREMENT, patient BLOB UNIQUE, account BLOB,
      urgent INT, sinceMs INT, marks INT);
    CREATE INDEX due_by_urgency ON due (urgent, turn)`,
}

/** The two queues, as the argument `isUrgent`. */
export const QUEUE = { urgent: true, background: false } as const

export interface Scan {
  /**
   * While a `needed` scan runs, nobody knows what the index lacks. An `asked` scan was only
   * requested. A `sweep` is the slow routine comparison that follows either.
   */
  readonly kind: 'needed' | 'asked' | 'sweep'
  /** The next page of charts. Undefined before the first, and null after the last. */
  readonly from?: RpcCustodySubjects['next']
  readonly sinceMs: number
}

export interface DealingNote {
  readonly number: number
  /** The digest of the nodes to which the shares were sent (`digestRecipients`). */
  readonly recipients: string
}

interface Notes {
  readonly scan: Scan
  /** Every chart that changed up to this height has been marked. */
  readonly feed: { readonly height: number; readonly inherited: number }
  /** The index's revision on the ledger. */
  readonly revision: number
  /** The last dealing of the search keys. The ledger names only the nodes that signed for it. */
  readonly dealt: DealingNote
  /** What patients are indexed by. A change starts a scan. */
  readonly patients: 'numbers' | 'names'
}

/** Why records of a chart are not in the index. With `identity`, her identifiers are not. */
type GapKind = 'unreadable' | 'formatOne' | 'identity'
type SealedAccount = Readonly<Record<'patient' | 'account', Uint8Array>>

export interface Due {
  /** The account, in hex. */
  readonly name: string
  /** Its position in the queue. */
  readonly turn: number
  /** How often it was queued again while it waited. */
  readonly marks: number
}

/**
 * Makes the custodian compare every chart with the index when it starts. Call it before changing
 * the keys or patient files of a stopped custodian.
 */
export function scanAtNextStart(dataDir: string, masterKey: Uint8Array): void {
  const progress = new IndexProgress(dataDir, masterKey)
  try {
    progress.startScan('needed')
  } finally {
    progress.close()
  }
}

/** In all methods, `name` is an account's id in hex. */
export class IndexProgress {
  readonly #path: string
  readonly #cipher: ReturnType<typeof fileCipher>
  /** Those marked as urgent since the queue was last read. To mark them again changes nothing. */
  readonly #markedUrgent = new Set<string>()
  #openDb: IndexDb | undefined

  constructor(dataDir: string, masterKey: Uint8Array) {
    this.#path = join(dataDir, 'search', 'progress.db')
    this.#cipher = fileCipher(masterKey, 1)
  }

  get #db(): IndexDb {
    this.#openDb ??= IndexDb.open(this.#path, LAYOUT)
    return this.#openDb
  }

  close(): void {
    this.#openDb?.close()
  }

  /** Reads one of the `Notes`, which `note` writes. */
  noted<K extends keyof Notes>(name: K): Notes[K] | undefined {
    const row = this.#db.get<{ value: string }>('SELECT value FROM notes WHERE name = ?', name)
    return row === undefined ? undefined : (JSON.parse(row.value) as Notes[K])
  }

  note<K extends keyof Notes>(name: K, value: Notes[K]): void {
    const text = JSON.stringify(value)
    if (text !== JSON.stringify(this.noted(name)))
      this.#db.run('REPLACE INTO notes VALUES (?, ?)', name, text)
  }

  /** Starts from the first chart. A scan that was needed stays so. */
  startScan(kind: 'needed' | 'asked'): void {
    const isNeeded = this.noted('scan')?.kind === 'needed'
    this.note('scan', { kind: isNeeded ? 'needed' : kind, sinceMs: Date.now() })
  }

  /** Forgets what is indexed. On disk when this returns. */
  reset(): void {
    this.#db.transaction(() => {
      this.#db.run('DELETE FROM charts')
      this.startScan('needed')
    })
    this.#db.sync()
  }

  /** A revision at which the whole chart was indexed. */
  revisionOf(name: string): number | undefined {
    const sql = 'SELECT revision FROM charts WHERE patient = ?'
    return this.#db.get<{ revision: number }>(sql, this.#hashAccount(name))?.revision
  }

  /** Notes the revision up to which the chart is indexed. With undefined, it is indexed anew. */
  setRevision(name: string, revision: number | undefined): void {
    if (revision === undefined)
      this.#db.run('DELETE FROM charts WHERE patient = ?', this.#hashAccount(name))
    else this.#db.run('REPLACE INTO charts VALUES (?, ?)', this.#hashAccount(name), revision)
  }

  /** Notes how many items of the account the index lacks for this reason. 0 removes the gap. */
  setGap(name: string, kind: GapKind, count: number): void {
    const patient = this.#hashAccount(name)
    if (count === 0) this.#db.run('DELETE FROM gaps WHERE patient = ? AND kind = ?', patient, kind)
    else
      this.#db.run(
        'REPLACE INTO gaps VALUES (?, ?, ?, ?)',
        patient,
        kind,
        this.#encryptAccount(name),
        count,
      )
  }

  hasGap(name: string, kind: GapKind): boolean {
    const sql = 'SELECT 1 FROM gaps WHERE patient = ? AND kind = ?'
    return this.#db.get(sql, this.#hashAccount(name), kind) !== undefined
  }

  get hasGaps(): boolean {
    return this.#db.get('SELECT 1 FROM gaps') !== undefined
  }

  get lacksIdentities(): boolean {
    return this.#db.get("SELECT 1 FROM gaps WHERE kind = 'identity'") !== undefined
  }

  /** Counts the records of all accounts that the index lacks for this reason. */
  recordsMissing(kind: GapKind): number {
    return this.#db.get<{ n: number }>('SELECT total(count) AS n FROM gaps WHERE kind = ?', kind)!.n
  }

  /** Lists accounts with records or an identity that did not open, those tried longest ago first. */
  unreadable(limit: number): string[] {
    const sql = "SELECT * FROM gaps WHERE kind <> 'formatOne' ORDER BY rowid LIMIT ?"
    return this.#db.all<SealedAccount>(sql, limit).flatMap((row) => this.#decryptAccount(row) ?? [])
  }

  /** Queues accounts for indexing. Flushes and searches wait for the urgent ones. */
  mark(names: readonly string[], isUrgent: boolean): void {
    const sql = `INSERT INTO due VALUES (NULL, ?, ?, ?, ?, 0)
      ON CONFLICT DO UPDATE SET marks = marks + 1, urgent = max(urgent, excluded.urgent)`
    this.#db.transaction(() => {
      for (const name of names)
        this.#db.run(
          sql,
          this.#hashAccount(name),
          this.#encryptAccount(name),
          Number(isUrgent),
          Date.now(),
        )
    })
  }

  /** As an urgent `mark`, but a chart that takes many writes costs one transaction for all. */
  markWritten(name: string): void {
    if (!this.#markedUrgent.has(name)) this.mark([name], QUEUE.urgent)
    this.#markedUrgent.add(name)
  }

  /** Returns the last position in the urgent or the ordinary queue, or 0 if it is empty. */
  lastTurn(isUrgent: boolean): number {
    const sql = 'SELECT max(turn) AS n FROM due WHERE urgent = ?'
    return this.#db.get<{ n: number | null }>(sql, Number(isUrgent))!.n ?? 0
  }

  /** Lists the first queued accounts, up to position `lastTurn`. */
  due(isUrgent: boolean, lastTurn: number, limit: number): Due[] {
    this.#markedUrgent.clear()
    const sql = 'SELECT * FROM due WHERE urgent = ? AND turn <= ? ORDER BY turn LIMIT ?'
    return this.#db
      .all<SealedAccount & Due>(sql, Number(isUrgent), lastTurn, limit)
      .flatMap((row) => {
        const name = this.#decryptAccount(row)
        return name === undefined ? [] : [{ name, turn: row.turn, marks: row.marks }]
      })
  }

  /**
   * Takes indexed accounts off the queue. An account that was marked again meanwhile goes to the
   * end of the queue.
   */
  finish(done: readonly Due[]): void {
    const sql = 'DELETE FROM due WHERE turn = ? RETURNING marks, urgent'
    this.#db.transaction(() => {
      for (const { name, turn, marks } of done) {
        const row = this.#db.get<{ marks: number; urgent: number }>(sql, turn)
        if (row !== undefined && row.marks !== marks) this.mark([name], row.urgent === 1)
      }
    })
  }

  /** How many accounts are in the two queues. */
  get waiting(): number {
    return this.#db.get<{ n: number }>('SELECT count(*) AS n FROM due')!.n
  }

  /** When the longest waiting account was queued. Undefined if both queues are empty. */
  get waitingSinceMs(): number | undefined {
    return this.#db.get<{ sinceMs: number }>('SELECT sinceMs FROM due ORDER BY turn')?.sinceMs
  }

  #hashAccount(name: string): Uint8Array {
    return this.#cipher.mac('name', fromHex(name))
  }

  #encryptAccount(name: string): Uint8Array {
    return this.#cipher.encrypt(fromHex(name), new Uint8Array(0))
  }

  /** Decrypts a row's account. A damaged row is deleted, and a scan is started to find its account. */
  #decryptAccount({ patient, account }: SealedAccount): string | undefined {
    try {
      return toHex(this.#cipher.decrypt(toHex(patient), account).id)
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      this.startScan('needed')
      for (const table of ['due', 'gaps'])
        this.#db.run(`DELETE FROM ${table} WHERE account = ?`, account)
      return undefined
    }
  }
}

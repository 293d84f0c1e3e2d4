/** How far each chart is indexed, and which are due. If it is lost, a scan finds all that again. */
import { join } from 'node:path'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcCustodySubjects } from '../../primitives/rpc-types.ts'
import { fileCipher } from '../../storage/file-cipher.ts'
import { IndexDb } from '../../storage/index-db.ts'

/** `patient` is a keyed hash of the account, and `account` its encryption. */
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

export interface Scan {
  /** `needed`: until it ends, nobody knows what the index lacks. A `sweep` takes its time. */
  readonly kind: 'needed' | 'asked' | 'sweep'
  /** The next page of charts. Null after the last. */
  readonly from?: RpcCustodySubjects['next']
  readonly sinceMs: number
}

export interface DealingNote {
  readonly number: number
  /** As `digestRecipients` gives it. */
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
type Sealed = Readonly<Record<'patient' | 'account', Uint8Array>>

export interface Due {
  readonly name: string
  readonly turn: number
  readonly marks: number
}

/** Call it before changing the keys or patient files of a stopped custodian. */
export function scanAtNextStart(dataDir: string, masterKey: Uint8Array): void {
  const progress = new IndexProgress(dataDir, masterKey)
  try {
    progress.startScan('needed')
  } finally {
    progress.close()
  }
}

/** Accounts are named in hex. */
export class IndexProgress {
  readonly #path: string
  readonly #cipher: ReturnType<typeof fileCipher>
  /** Those marked as urgent since the queue was last read. To mark them again changes nothing. */
  readonly #marked = new Set<string>()
  #opened: IndexDb | undefined

  constructor(dataDir: string, masterKey: Uint8Array) {
    this.#path = join(dataDir, 'search', 'progress.db')
    this.#cipher = fileCipher(masterKey, 1)
  }

  get #db(): IndexDb {
    return (this.#opened ??= IndexDb.open(this.#path, LAYOUT))
  }

  close(): void {
    this.#opened?.close()
  }

  noted<K extends keyof Notes>(name: K): Notes[K] | undefined {
    const row = this.#db.get<{ value: string }>('SELECT value FROM notes WHERE name = ?', name)
    return row && (JSON.parse(row.value) as Notes[K])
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
    return this.#db.get<{ revision: number }>(sql, this.#patient(name))?.revision
  }

  setRevision(name: string, revision: number | undefined): void {
    if (revision === undefined)
      this.#db.run('DELETE FROM charts WHERE patient = ?', this.#patient(name))
    else this.#db.run('REPLACE INTO charts VALUES (?, ?)', this.#patient(name), revision)
  }

  setGap(name: string, kind: GapKind, count: number): void {
    const patient = this.#patient(name)
    if (count === 0) this.#db.run('DELETE FROM gaps WHERE patient = ? AND kind = ?', patient, kind)
    else
      this.#db.run('REPLACE INTO gaps VALUES (?, ?, ?, ?)', patient, kind, this.#seal(name), count)
  }

  hasGap(name: string, kind: GapKind): boolean {
    const sql = 'SELECT 1 FROM gaps WHERE patient = ? AND kind = ?'
    return this.#db.get(sql, this.#patient(name), kind) !== undefined
  }

  get hasGaps(): boolean {
    return this.#db.get('SELECT 1 FROM gaps') !== undefined
  }

  get lacksIdentities(): boolean {
    return this.#db.get("SELECT 1 FROM gaps WHERE kind = 'identity'") !== undefined
  }

  recordsMissing(kind: GapKind): number {
    return this.#db.get<{ n: number }>('SELECT total(count) AS n FROM gaps WHERE kind = ?', kind)!.n
  }

  /** Those that were tried longest ago. */
  unreadable(limit: number): string[] {
    const sql = "SELECT * FROM gaps WHERE kind <> 'formatOne' ORDER BY rowid LIMIT ?"
    return this.#db.all<Sealed>(sql, limit).flatMap((row) => this.#open(row) ?? [])
  }

  /** Flushes and searches wait for the urgent ones. */
  mark(names: readonly string[], isUrgent: boolean): void {
    const sql = `INSERT INTO due VALUES (NULL, ?, ?, ?, ?, 0)
      ON CONFLICT DO UPDATE SET marks = marks + 1, urgent = max(urgent, excluded.urgent)`
    this.#db.transaction(() => {
      for (const name of names)
        this.#db.run(sql, this.#patient(name), this.#seal(name), +isUrgent, Date.now())
    })
  }

  /** As an urgent `mark`, but a chart that takes many writes costs one transaction for all. */
  markWritten(name: string): void {
    if (!this.#marked.has(name)) this.mark([name], true)
    this.#marked.add(name)
  }

  /** 0 if none is due. */
  lastTurn(isUrgent: boolean): number {
    const sql = 'SELECT max(turn) AS n FROM due WHERE urgent = ?'
    return this.#db.get<{ n: number | null }>(sql, +isUrgent)!.n ?? 0
  }

  due(isUrgent: boolean, lastTurn: number, limit: number): Due[] {
    this.#marked.clear()
    const sql = 'SELECT * FROM due WHERE urgent = ? AND turn <= ? ORDER BY turn LIMIT ?'
    return this.#db.all<Sealed & Due>(sql, +isUrgent, lastTurn, limit).flatMap((row) => {
      const name = this.#open(row)
      return name === undefined ? [] : [{ name, turn: row.turn, marks: row.marks }]
    })
  }

  /** An account that was marked again meanwhile goes to the end of the queue. */
  finish(done: readonly Due[]): void {
    const sql = 'DELETE FROM due WHERE turn = ? RETURNING marks, urgent'
    this.#db.transaction(() => {
      for (const { name, turn, marks } of done) {
        const row = this.#db.get<{ marks: number; urgent: number }>(sql, turn)
        if (row !== undefined && row.marks !== marks) this.mark([name], row.urgent === 1)
      }
    })
  }

  get waiting(): number {
    return this.#db.get<{ n: number }>('SELECT count(*) AS n FROM due')!.n
  }

  get waitingSinceMs(): number | undefined {
    return this.#db.get<{ sinceMs: number }>('SELECT sinceMs FROM due ORDER BY turn')?.sinceMs
  }

  #patient(name: string): Uint8Array {
    return this.#cipher.mac('name', fromHex(name))
  }

  #seal(name: string): Uint8Array {
    return this.#cipher.encrypt(fromHex(name), new Uint8Array(0))
  }

  /** A scan finds the account of a damaged row. */
  #open({ patient, account }: Sealed): string | undefined {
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

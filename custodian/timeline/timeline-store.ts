/**
 * Stores the timeline (`timeline.ts`) in SQLite: an inverted index from terms to record versions,
 * in order of time. All of it can be derived again from the ledger and the packs.
 *
 * A posting says that one version has one term. A question has clauses, each a list of terms of
 * which a version must have one. An entry that did not open has the type `ANY`, so every question
 * finds it. `due` queues the charts to index, and `feed` says how far the ledger's changes have
 * been read.
 */
import { join } from 'node:path'
import { LRUCache } from 'lru-cache'
import { TIMELINE_LIMITS } from '../../custodian-api/messages/timeline.ts'
import type {
  ProposedVersion,
  TimelinePage,
  TimelineQuestion,
} from '../../custodian-api/messages/timeline.ts'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { fileCipher } from '../../storage/file-cipher.ts'
import { IndexDb } from '../../storage/index-db.ts'
import { ANY, type VersionFacts } from './version-facts.ts'

/**
 * The schema. `patient` and `term` are keyed hashes. A `key` is a version's time, its `patient`,
 * and its place in the chart's log. `replacedMs` is the time of the record's next version.
 */
const LAYOUT = {
  version: 2,
  schema: `
    CREATE TABLE feed (one INT PRIMARY KEY, height INT, origin TEXT);
    CREATE TABLE due (key BLOB PRIMARY KEY, atMs INT, sealed BLOB) WITHOUT ROWID;
    CREATE INDEX due_by_time ON due (atMs);
    CREATE TABLE charts (patient BLOB PRIMARY KEY, revision INT, lastRow TEXT) WITHOUT ROWID;
    CREATE TABLE versions (key BLOB PRIMARY KEY, sealed BLOB);
    CREATE TABLE postings (term BLOB, key BLOB, patient BLOB, replacedMs INT,
      PRIMARY KEY (term, key)) WITHOUT ROWID;
    CREATE INDEX by_patient ON postings (patient, term, key, replacedMs);
    CREATE INDEX by_replacement ON postings (replacedMs) WHERE replacedMs IS NOT NULL`,
}
const BYTES = { time: 6, patient: 12, place: 6, term: 8, sealedMax: 1024 * 1024 } as const
const KEY_BYTES = BYTES.time + BYTES.patient + BYTES.place
/** Every version has the terms `EVER` and `NEWEST`. Only `EVER` stays once it is replaced. */
const EVER = 'ever'
const NEWEST = 'newest'
/** To choose the rarest clause, so many are counted. */
const COUNTED_MAX = { clauses: 8, postings: 20_000 } as const
/** With more pairs of a patient and a term, the terms' postings are scanned instead. */
const SEEKS_MAX = 100_000
/** An answer ends after so many newer Patient records or KiB of outlines, so that other work runs. */
const PAGE_WEIGHT_MAX = 256
const PRUNED_AT_ONCE = 2_000
const IN_LIST = 'IN (SELECT unhex(value) FROM json_each(?))'

export interface Feed {
  /** Every chart that changed up to this height is indexed or due. */
  readonly height: number
  /** The chain's epoch and the state of successions. If it changes, all charts must be compared. */
  readonly origin: string
}

export interface IndexedChart {
  readonly revision: number
  /**
   * Identifies the log's last row. After a recovery of the chain, the same revision may end in
   * another row.
   */
  readonly lastRow: string
}

/** Where a version stands in the timeline. */
export interface TimelinePosition {
  readonly timeMs: number
  /** Numbers its entry within the chart's log (`placeNumberOf`). */
  readonly number: number
}

export interface NewVersion {
  readonly record: Uint8Array
  readonly version: number
  readonly facts: VersionFacts
  readonly place: TimelinePosition
  /** The places of the same record's previous and next versions. */
  readonly previous: TimelinePosition | undefined
  readonly next: TimelinePosition | undefined
}

interface StoredVersion extends VersionFacts {
  readonly subject: string
  readonly record: string
  readonly version: number
}

type Keyed = { readonly key: Uint8Array }
type Sealed = Keyed & { readonly sealed: Uint8Array }

function versionKey(patient: Uint8Array, { timeMs, number }: TimelinePosition): Uint8Array {
  const key = Buffer.alloc(KEY_BYTES)
  key.writeUIntBE(timeMs, 0, BYTES.time)
  key.set(patient, BYTES.time)
  key.writeUIntBE(number, KEY_BYTES - BYTES.place, BYTES.place)
  return key
}

/** Returns a bound that sorts after the keys of earlier times, and before those of this time. */
const boundAt = (timeMs: bigint): Uint8Array =>
  fromHex(timeMs.toString(16).padStart(2 * BYTES.time, '0'))
const timeIn = (key: Uint8Array): number => Buffer.from(key).readUIntBE(0, BYTES.time)
const toSqlList = (values: readonly Uint8Array[]): string =>
  JSON.stringify(values.map((each) => toHex(each)))

/** Begins a WHERE clause that takes a list of patients, and chooses the index for so many seeks. */
function wherePatientIsListed(seeks: number): string {
  if (seeks <= SEEKS_MAX) return `INDEXED BY by_patient WHERE patient ${IN_LIST} AND`
  // With too many seeks, a unary plus keeps SQLite from using the index by patient.
  return `WHERE +patient ${IN_LIST} AND`
}

export class TimelineStore {
  readonly #db: IndexDb
  readonly #cipher: ReturnType<typeof fileCipher>
  readonly #hashes = new LRUCache<string, Uint8Array>({
    max: 1_000,
    memoMethod: (name) => this.#cipher.mac('name', utf8Bytes(`term ${name}`)).slice(0, BYTES.term),
  })

  /** Opens the database, and empties it if it has proved damaged. */
  constructor(directory: string, masterKey: Uint8Array) {
    this.#db = IndexDb.open(join(directory, 'search', 'timeline.db'), LAYOUT)
    this.#cipher = fileCipher(masterKey, BYTES.sealedMax)
  }

  get isDamaged(): boolean {
    return this.#db.isDamaged
  }

  close(): void {
    this.#db.close()
  }

  /** How far the ledger's changes have been read. Undefined in a new database. */
  feed(): Feed | undefined {
    return this.#db.get('SELECT height, origin FROM feed')
  }

  putFeed({ height, origin }: Feed): void {
    this.#db.run('REPLACE INTO feed VALUES (1, ?, ?)', height, origin)
  }

  /** Queues charts for indexing at `atMs`. Answers wait for the charts that are due at time 0. */
  markDue(subjects: readonly string[], atMs = 0): void {
    this.#db.transaction(() => {
      for (const subject of subjects) {
        const key = this.#hashSubject(subject)
        this.#db.run('REPLACE INTO due VALUES (?, ?, ?)', key, atMs, this.#seal(key, subject))
      }
    })
  }

  /** Lists the queued charts that are due by `atMs`, the earliest first. */
  due(atMs: number, limit: number): string[] {
    const sql = 'SELECT key, sealed FROM due WHERE atMs <= ? ORDER BY atMs LIMIT ?'
    return this.#db.all<Sealed>(sql, atMs, limit).map((row) => this.#unseal<string>(row))
  }

  /** How far a chart is indexed. Undefined if it is not. */
  chart(subject: string): IndexedChart | undefined {
    const sql = 'SELECT revision, lastRow FROM charts WHERE patient = ?'
    return this.#db.get(sql, this.#hashSubject(subject))
  }

  /** Notes how far a chart is indexed, and takes it off the queue or postpones it to `retryAtMs`. */
  finish(subject: string, chart?: IndexedChart, retryAtMs?: number): void {
    const patient = this.#hashSubject(subject)
    this.#db.transaction(() => {
      if (chart)
        this.#db.run('REPLACE INTO charts VALUES (?, ?, ?)', patient, chart.revision, chart.lastRow)
      if (retryAtMs === undefined) this.#db.run('DELETE FROM due WHERE key = ?', patient)
      else this.markDue([subject], retryAtMs)
    })
  }

  /** The place numbers of the chart's entries that did not open. */
  unopened(subject: string): Set<number> {
    const sql = 'SELECT key FROM postings INDEXED BY by_patient WHERE patient = ? AND term = ?'
    const rows = this.#db.all<Keyed>(sql, this.#hashSubject(subject), this.#hashTerm(ANY, EVER))
    return new Set(
      rows.map(({ key }) => Buffer.from(key).readUIntBE(KEY_BYTES - BYTES.place, BYTES.place)),
    )
  }

  /** Stores versions, and marks the postings of their predecessors as replaced. */
  put(subject: string, versions: readonly NewVersion[]): void {
    const db = this.#db
    const patient = this.#hashSubject(subject)
    const insertPosting = 'REPLACE INTO postings VALUES (?, ?, ?, ?)'
    const markReplaced = 'UPDATE postings SET replacedMs = ? WHERE term = ? AND key = ?'
    db.transaction(() => {
      for (const { record, version, facts, place, previous, next } of versions) {
        const key = versionKey(patient, place)
        const stored: StoredVersion = { ...facts, subject, record: toHex(record), version }
        // The version may be here already, as one that did not open, so its old postings go first.
        for (const term of this.#hashTerms(this.#readVersion(key), [EVER]))
          db.run('DELETE FROM postings WHERE term = ? AND key = ?', term, key)
        db.run('REPLACE INTO versions VALUES (?, ?)', key, this.#seal(key, stored))
        for (const type of facts.types)
          db.run(insertPosting, this.#hashTerm(type, EVER), key, patient, null)
        for (const term of this.#hashTerms(facts))
          db.run(insertPosting, term, key, patient, next?.timeMs ?? null)
        if (previous === undefined) continue
        const previousKey = versionKey(patient, previous)
        for (const term of this.#hashTerms(this.#readVersion(previousKey)))
          db.run(markReplaced, place.timeMs, term, previousKey)
      }
    })
  }

  /** Deletes the chart's versions. */
  drop(subject: string): void {
    const db = this.#db
    const patient = this.#hashSubject(subject)
    db.transaction(() => {
      db.run(
        'DELETE FROM versions WHERE key IN (SELECT key FROM postings WHERE patient = ?)',
        patient,
      )
      db.run('DELETE FROM postings WHERE patient = ?', patient)
      db.run('DELETE FROM charts WHERE patient = ?', patient)
    })
  }

  /** Overwrites the charts' versions on disk, and queues the charts. */
  destroy(subjects: readonly string[]): void {
    this.markDue(subjects)
    for (const subject of subjects) this.drop(subject)
    this.#hashes.clear()
    this.#db.sync()
  }

  /**
   * Deletes postings of long replaced versions, which worklists would scan. Returns whether more
   * may be left.
   */
  prune(beforeMs: number): boolean {
    const sql = `DELETE FROM postings WHERE (term, key) IN
      (SELECT term, key FROM postings INDEXED BY by_replacement WHERE replacedMs < ? LIMIT ?)`
    return this.#db.run(sql, beforeMs, PRUNED_AT_ONCE) === PRUNED_AT_ONCE
  }

  /**
   * Finds the next page of versions that may fit. It opens at most `limit` versions: those next in
   * the rarest clause.
   */
  page(question: TimelineQuestion): TimelinePage {
    const { type, isHistory, clauses } = question
    const limit = Math.max(1, Math.min(question.limit, TIMELINE_LIMITS.versions))
    const keys = this.#findKeys({ ...question, limit }, this.#rarest(this.#termChoices(question)))
    const clauseTerms = clauses.map((names) => new Set([...names, ANY]))
    const wantsCurrentPatients = type === 'Patient' && !isHistory
    const versions: ProposedVersion[] = []
    let weight = 0
    for (const name of new Set(keys.map((key) => toHex(key)))) {
      const key = fromHex(name)
      const stored = this.#requireVersion(key)
      const { types, terms, version, bytes, outline } = stored
      const isUnopened = types.includes(ANY)
      const fitsEveryClause = clauseTerms.every((names) => terms.some((term) => names.has(term)))
      if (!isUnopened && !fitsEveryClause) continue
      const ids = { subject: fromHex(stored.subject), record: fromHex(stored.record) }
      const newer = wantsCurrentPatients ? this.#findNewerPatients(question, key, stored) : []
      versions.push({
        key,
        ...ids,
        version,
        timeMs: BigInt(timeIn(key)),
        bytes,
        outline,
        isUnopened,
        newer,
      })
      const outlineKib = (outline?.length ?? 0) / 1024
      weight += newer.length + outlineKib
      if (weight >= PAGE_WEIGHT_MAX) return { versions, next: key }
    }
    return { versions, next: keys.length === limit ? keys.at(-1)! : null }
  }

  /** Lists sets of terms, each of which finds every version that may fit. */
  #termChoices({ type, isHistory, clauses }: TimelineQuestion): Uint8Array[][] {
    const universalTerm = isHistory ? EVER : NEWEST
    const countedClauses = clauses.slice(0, COUNTED_MAX.clauses).map((names) => [...names, ANY])
    const choices = countedClauses.length > 0 ? countedClauses : [[universalTerm]]
    const unopened = this.#hashTerm(ANY, universalTerm)
    return choices.map((names) => [unopened, ...names.map((name) => this.#hashTerm(type, name))])
  }

  /** Picks the set of terms that has the fewest postings. */
  #rarest(choices: readonly Uint8Array[][]): Uint8Array[] {
    if (choices.length === 1) return choices[0]!
    const sql = `SELECT count(*) AS n FROM (SELECT 1 FROM postings WHERE term ${IN_LIST} LIMIT ?)`
    const counts = choices.map(
      (terms) => this.#db.get<{ n: number }>(sql, toSqlList(terms), COUNTED_MAX.postings)!.n,
    )
    return choices[counts.indexOf(Math.min(...counts))]!
  }

  /**
   * Finds the keys of the versions with one of the terms. A version comes once for each of the
   * terms that it has.
   */
  #findKeys(question: TimelineQuestion, terms: readonly Uint8Array[]): Uint8Array[] {
    const { subjects, asOfMs, fromMs, toMs, isDescending, after, limit } = question
    // The cursor `after` replaces the bound at which the list begins.
    const lower = after !== null && !isDescending ? after : boundAt(fromMs)
    const upper = after !== null && isDescending ? after : boundAt(toMs + 1n)
    const patients = subjects
      ? [toSqlList(subjects.map((each) => this.#hashSubject(toHex(each))))]
      : []
    const where = subjects ? wherePatientIsListed(subjects.length * terms.length) : 'WHERE'
    // A version counts if it was never replaced, or only after `asOfMs`.
    const sql = `SELECT key FROM postings ${where}
      term ${IN_LIST} AND key > ? AND key < ? AND ifnull(replacedMs > ?, 1)
      ORDER BY key ${isDescending ? 'DESC' : 'ASC'} LIMIT ?`
    return this.#db
      .all<Keyed>(sql, ...patients, toSqlList(terms), lower, upper, asOfMs, limit)
      .map(({ key }) => key)
  }

  /**
   * Lists the chart's Patient records that take precedence over this one. Of a chart's Patient
   * records, the gateway serves the latest, and then the lowest id.
   */
  #findNewerPatients(
    question: TimelineQuestion,
    key: Uint8Array,
    patientRecord: StoredVersion,
  ): ProposedVersion['newer'] {
    const since = { fromMs: BigInt(timeIn(key)), toMs: question.asOfMs, after: null }
    const inChart = { subjects: [fromHex(patientRecord.subject)], limit: TIMELINE_LIMITS.versions }
    return this.#findKeys({ ...question, ...since, ...inChart }, [
      this.#hashTerm('Patient', NEWEST),
    ])
      .filter((other) => Buffer.compare(other, key) !== 0)
      .flatMap((other) => {
        const { record, version } = this.#requireVersion(other)
        const isNewer = timeIn(other) > timeIn(key) || record < patientRecord.record
        return isNewer ? [{ record: fromHex(record), version }] : []
      })
  }

  /** Hashes each term of a version for each of its types. Without a version, there are none. */
  #hashTerms(facts: VersionFacts | undefined, extraTerms: readonly string[] = []): Uint8Array[] {
    const { types = [], terms = [] } = facts ?? {}
    return types.flatMap((type) =>
      [NEWEST, ...terms, ...extraTerms].map((name) => this.#hashTerm(type, name)),
    )
  }

  #hashTerm(type: string, name: string): Uint8Array {
    return this.#hashes.memo(`${type} ${name}`)
  }

  #hashSubject(subject: string): Uint8Array {
    return this.#cipher.mac('name', fromHex(subject)).slice(0, BYTES.patient)
  }

  #readVersion(key: Uint8Array): StoredVersion | undefined {
    const row = this.#db.get<Sealed>('SELECT key, sealed FROM versions WHERE key = ?', key)
    return row === undefined ? undefined : this.#unseal(row)
  }

  #requireVersion(key: Uint8Array): StoredVersion {
    const stored = this.#readVersion(key)
    if (stored === undefined) throw this.#db.damaged()
    return stored
  }

  #seal(key: Uint8Array, value: StoredVersion | string): Uint8Array {
    return this.#cipher.encrypt(key, utf8Bytes(JSON.stringify(value)))
  }

  #unseal<T>({ key, sealed }: Sealed): T {
    try {
      const { value } = this.#cipher.decrypt(toHex(this.#cipher.mac('name', key)), sealed)
      return JSON.parse(new TextDecoder().decode(value)) as T
    } catch (error) {
      throw errorCode(error) === 'KEY_STORE_DAMAGED' ? this.#db.damaged(error) : error
    }
  }
}

/**
 * The index that divides an export into parts. It is a temporary database, which SQLite unlinks at
 * once, and holds names only as keyed hashes. Building it blocks for minutes, hence the thread.
 *
 * A line is one resource, and a part is what is stored together, usually one patient's lines. The
 * tables are:
 *
 * - `line`: where each line is stored, and whose chart it is in;
 * - `offer` and `need`: the names by which a line can be cited, and those that it cites;
 * - `person`: which of the names for patients lead to one chart;
 * - `nickname`: further names of a patient, which count only if a line uses them;
 * - `content`: the contents seen so far, to drop repeats;
 * - `witness`: the neighbours that decided the chart of a line without a patient;
 * - `part`: the result.
 */
import { hash, randomBytes } from 'node:crypto'
import { DatabaseSync, type StatementSync } from 'node:sqlite'
import { noScratchSpace } from '../../host/scratch-store.ts'
import { serveThread } from '../../host/thread.ts'
import type { Ties } from '../../interop/fhir/import/export-ties.ts'

export interface Location {
  readonly position: number
  readonly length: number
}

/**
 * Why a line is in a part. `shared` is about nobody. `foreign` belongs to another part, and only
 * passes on its labels.
 */
export type Role = 'own' | 'shared' | 'foreign'

export interface IndexedPart {
  readonly stage: (typeof STAGES)[number]
  readonly lines: readonly (Location & { readonly role: Role })[]
  /** It has too many lines, or cites too many of other patients, so `lines` lacks some. */
  readonly isCutShort: boolean
}

/**
 * The kinds of part, in the order of storing. `referred` is for patients without a Patient
 * resource.
 */
const STAGES = ['directory', 'patient', 'referred', 'rest'] as const
/** The kinds of line. Those from `shared` on are about no patient. */
const KIND = { patient: 0, clinical: 1, shared: 2, directory: 3 } as const
/** A number that joins more patients than this is a placeholder. */
const HOLDERS_MAX = 32
/** The most providers in one part for the institution chart. */
const PROVIDER_LINES = 5000
/** Each link of a chain of lines that name no patient may cost one pass over all such lines. */
const ORPHAN_CHAIN_MAX = 8
/** The most neighbours that are noted for a line without a patient. */
const WITNESSES_MAX = 8
/** The most lines of other patients that one part may cite. */
const FOREIGN_MAX = 10_000
/** SQLITE_IOERR, SQLITE_FULL and SQLITE_CANTOPEN. */
const SQLITE_DISK_ERRORS = [10, 13, 14]

type Row = Record<'id' | 'kind' | 'chart' | 'name' | 'holders' | 'position' | 'length', bigint>

const key = randomBytes(16).toString('base64')
const hashName = (name: string): bigint => hash('sha256', key + name, 'buffer').readBigInt64LE()

const database = new DatabaseSync('', { readBigInts: true })
database.exec(`
  PRAGMA journal_mode = OFF; PRAGMA temp_store = FILE; PRAGMA cache_size = -65536;
  CREATE TABLE line (id INTEGER PRIMARY KEY, kind, chart INTEGER, position, length);
  CREATE TABLE offer (line INTEGER, name INTEGER, PRIMARY KEY (line, name)) WITHOUT ROWID;
  CREATE TABLE need (line INTEGER, name INTEGER, PRIMARY KEY (line, name)) WITHOUT ROWID;
  CREATE TABLE person (name INTEGER PRIMARY KEY, chart INTEGER, holders);
  CREATE INDEX person_chart ON person (chart);
  CREATE TABLE nickname (name INTEGER, chart INTEGER);
  CREATE TABLE content (name INTEGER PRIMARY KEY);
  CREATE TABLE witness (line INTEGER, other INTEGER, PRIMARY KEY (line, other)) WITHOUT ROWID;
  CREATE TABLE part (id INTEGER PRIMARY KEY, kind, chart INTEGER, position, length);
  BEGIN`)

const statements = new Map<string, StatementSync>()
function sql(text: string): StatementSync {
  if (!statements.has(text)) statements.set(text, database.prepare(text))
  return statements.get(text)!
}
const rows = (text: string, ...values: (bigint | number)[]): IteratorObject<Row> =>
  sql(text).iterate(...values) as IteratorObject<Row>
const firstRow = (text: string, ...values: (bigint | number)[]): Row | undefined =>
  sql(text).get(...values) as Row | undefined

/** Puts two names of a patient into one part. Whether they are one person is decided there. */
function join(ownName: bigint, other: bigint): void {
  const findOrAdd = (name: bigint, chart: bigint): Row => {
    sql('INSERT OR IGNORE INTO person VALUES (?, ?, 0)').run(name, chart)
    return firstRow('SELECT chart, holders FROM person WHERE name = ?', name)!
  }
  const { chart } = findOrAdd(ownName, ownName)
  const otherPerson = findOrAdd(other, chart)
  const isPlaceholder = otherPerson.holders >= HOLDERS_MAX
  if (otherPerson.chart === chart || isPlaceholder) return
  sql('UPDATE person SET chart = ? WHERE chart = ?').run(otherPerson.chart, chart)
  sql('UPDATE person SET holders = holders + 1 WHERE name = ?').run(other)
}

const CITED = `need CROSS JOIN offer USING (name) CROSS JOIN line ON id = offer.line`
const CITING = `offer CROSS JOIN need USING (name) CROSS JOIN line ON id = need.line`

/**
 * Gives each line without a patient the chart of a line that it cites or is cited by. A Binary goes
 * with its document. If other patients cite it too, its part must see that. Returns whether a line
 * has found a chart, which its own neighbours may then follow.
 */
function adoptOrphans(): boolean {
  let hasAdopted = false
  const next = `SELECT id FROM line WHERE chart IS NULL AND kind = ${KIND.clinical} AND id > ?`
  const neighbours = `SELECT id, chart FROM (
    SELECT id, chart FROM ${CITING} WHERE offer.line = ? UNION
    SELECT id, chart FROM ${CITED} WHERE need.line = ?
  ) WHERE chart IS NOT NULL ORDER BY row_number() OVER (PARTITION BY chart ORDER BY id), id
  LIMIT ${WITNESSES_MAX}`
  for (let orphan = firstRow(next, 0); orphan !== undefined; orphan = firstRow(next, orphan.id)) {
    const found = [...rows(neighbours, orphan.id, orphan.id)]
    if (found[0]) sql('UPDATE line SET chart = ? WHERE id = ?').run(found[0].chart, orphan.id)
    for (const { id } of found) sql('INSERT INTO witness VALUES (?, ?)').run(orphan.id, id)
    hasAdopted ||= found.length > 0
  }
  return hasAdopted
}

/**
 * Fills the table `part`. The order follows the input and not the hashes, so that a resumed load
 * finds the same parts. The three statements add:
 *
 * 1. the providers, in pages;
 * 2. each chart, as `patient` if it has a Patient line and else as `referred`;
 * 3. each remaining line that no chart cites, as a part of its own.
 *
 * In this table, `kind` is an index into `STAGES`, `position` is the id of the part's first line,
 * and `length` is the number of its lines.
 */
const LIST_PARTS = `
  INSERT INTO part SELECT NULL, 0, NULL, min(id), count(*) FROM (
    SELECT id, (row_number() OVER (ORDER BY id) - 1) / ${PROVIDER_LINES} AS page
    FROM line WHERE chart IS NULL AND kind = ${KIND.directory}) GROUP BY page ORDER BY page;
  INSERT INTO part SELECT NULL, 1 + min(kind), chart, min(id), count(*)
    FROM line WHERE chart IS NOT NULL GROUP BY chart ORDER BY 2, 4;
  WITH RECURSIVE placed (line) AS (
    SELECT id FROM line AS shared WHERE chart IS NULL AND kind = ${KIND.shared}
      AND EXISTS (SELECT 1 FROM ${CITING} WHERE offer.line = shared.id AND line.chart IS NOT NULL)
    UNION SELECT id FROM placed CROSS JOIN ${CITED}
      WHERE need.line = placed.line AND kind = ${KIND.shared})
  INSERT INTO part SELECT NULL, 3, NULL, id, 1 FROM line
    WHERE chart IS NULL AND kind != ${KIND.directory} AND id NOT IN placed ORDER BY id`

/**
 * Lists the lines that a row of `part` stands for: a chart, a single line, or a page of providers.
 */
function ownLines({ kind, chart, position, length }: Row): Iterable<Row> {
  if (chart !== null) return rows('SELECT * FROM line WHERE chart = ?', chart)
  if (STAGES[Number(kind)] !== 'directory') return rows('SELECT * FROM line WHERE id = ?', position)
  const page = `chart IS NULL AND kind = ${KIND.directory} AND id >= ? ORDER BY id LIMIT ?`
  return rows(`SELECT * FROM line WHERE ${page}`, position, length)
}

/** Collects the lines of one part, until it has too many, or too many of other patients. */
class PartLines {
  readonly #byId = new Map<bigint, Row & { role: Role }>()
  readonly #linesMax: number
  #foreignCount = 0

  constructor(linesMax: number) {
    this.#linesMax = linesMax
  }

  get isCutShort(): boolean {
    return this.#foreignCount > FOREIGN_MAX || this.#byId.size > this.#linesMax
  }

  addOwn(lines: Iterable<Row>): void {
    for (const row of lines) {
      this.#byId.set(row.id, { ...row, role: 'own' })
      if (this.isCutShort) return
    }
  }

  addCited(lines: Iterable<Row>): void {
    for (const row of lines) {
      if (this.#byId.has(row.id)) continue
      const role = row.kind >= KIND.shared ? 'shared' : 'foreign'
      if (role === 'foreign') this.#foreignCount++
      if (this.isCutShort) return
      this.#byId.set(row.id, { ...row, role })
    }
  }

  /** Adds what the lines cite, and their witnesses. The iteration also visits what it adds. */
  followCitations(): void {
    const witnesses = 'SELECT line.* FROM witness JOIN line ON id = other WHERE witness.line = ?'
    const patientLines = `SELECT * FROM line WHERE chart = ? AND kind = ${KIND.patient}`
    for (const { id, chart, role } of this.#byId.values()) {
      this.addCited(rows(`SELECT line.* FROM ${CITED} WHERE need.line = ?`, id))
      this.addCited(rows(witnesses, id))
      // The label of a Patient holds for all her resources, so a foreign line brings its Patient.
      if (role === 'foreign') this.addCited(rows(patientLines, chart))
      if (this.isCutShort) return
    }
  }

  inInputOrder(): IndexedPart['lines'] {
    return [...this.#byId.values()]
      .sort((a, b) => Number(a.id - b.id))
      .map(({ position, length, role }) => ({
        position: Number(position),
        length: Number(length),
        role,
      }))
  }
}

let droppedRepeats = 0

const index = {
  countDropped: (): number => droppedRepeats,

  /** Enters the lines with their names and citations. A repeated content is dropped and counted. */
  add(lines: readonly (Ties & Location)[]): void {
    for (const { kind, people, nicknames = [], content, offers, needs, ...at } of lines) {
      if (content !== undefined) {
        const { changes } = sql('INSERT OR IGNORE INTO content VALUES (?)').run(hashName(content))
        if (Number(changes) === 0) {
          droppedRepeats++
          continue
        }
      }
      const [chart = null, ...others] = people.map(hashName)
      const insert = sql('INSERT INTO line VALUES (NULL, ?, ?, ?, ?)')
      const id = insert.run(BigInt(KIND[kind]), chart, at.position, at.length).lastInsertRowid
      for (const other of others) join(chart!, other)
      for (const name of nicknames)
        sql('INSERT INTO nickname VALUES (?, ?)').run(hashName(name), chart)
      for (const name of offers)
        sql('INSERT OR IGNORE INTO offer VALUES (?, ?)').run(id, hashName(name))
      for (const name of needs)
        sql('INSERT OR IGNORE INTO need VALUES (?, ?)').run(id, hashName(name))
    }
  },

  /** Divides the lines into parts. Returns the number of parts, and of their own lines. */
  finish(): { parts: number; lines: number } {
    const usedNicknames = 'SELECT * FROM nickname WHERE name IN (SELECT chart FROM line)'
    for (const { chart, name } of rows(usedNicknames)) join(chart, name)
    database.exec(`
      UPDATE line SET chart = (SELECT chart FROM person WHERE name = line.chart)
        WHERE chart IN (SELECT name FROM person WHERE name != chart);
      CREATE INDEX line_chart ON line (chart, kind);
      CREATE INDEX offer_name ON offer (name);
      CREATE INDEX need_name ON need (name)`)
    for (let pass = 0; pass < ORPHAN_CHAIN_MAX; pass++) {
      const hasAdopted = adoptOrphans()
      if (!hasAdopted) break
    }
    database.exec(LIST_PARTS)
    const { id, length } = firstRow('SELECT count(*) AS id, total(length) AS length FROM part')!
    return { parts: Number(id), lines: Number(length) }
  },

  /** Lists a part's own lines and all that they cite, through any chain, in the order of the input. */
  part(number: number, linesMax: number): IndexedPart {
    const part = firstRow('SELECT * FROM part WHERE id = ?', number + 1)!
    const stage = STAGES[Number(part.kind)]!
    const lines = new PartLines(linesMax)
    lines.addOwn(ownLines(part))
    // A part of the stage `rest` follows no chain, or its lines could pass for one patient's
    // resources. One cited line is enough to show that it says something about a patient.
    if (stage === 'rest') {
      const oneCited = `SELECT line.* FROM ${CITED} WHERE need.line = ? AND chart NOT NULL LIMIT 1`
      lines.addCited(rows(oneCited, part.position))
    } else lines.followCitations()
    return { stage, lines: lines.inInputOrder(), isCutShort: lines.isCutShort }
  },
}

export type SortIndex = typeof index

serveThread(index, {
  explain(error) {
    const code = Number((error as { errcode?: number }).errcode) & 0xff
    return SQLITE_DISK_ERRORS.includes(code) ? noScratchSpace(error) : error
  },
})

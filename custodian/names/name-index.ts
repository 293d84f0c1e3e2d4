/** Patients in memory, listed by the first letters of their names, birth date and identifier system. */
import { setImmediate as pause } from 'node:timers/promises'
import type { PatientIdentity } from '../patient-identity.ts'
import { fitsQuery, overlaps, searchable } from './query.ts'
import type { NameQuery, NameTerm, Searchable } from './query.ts'

const KEY_LETTERS = 3
export const ROWS_PER_PAUSE = 4096

interface Row extends Searchable {
  /** The account in hex. */
  readonly id: string
  readonly names: readonly string[]
  /** In lower case. */
  readonly numbers: readonly string[]
  readonly lists: readonly RowList[]
}

interface RowList {
  readonly table: Table
  readonly key: string
  readonly rows: Set<Row>
}
type Table = Map<string, RowList>
type Rows = Set<Row> | Map<string, Row>

function listIn(table: Table, key: string): RowList {
  if (!table.has(key)) table.set(key, { table, key, rows: new Set() })
  return table.get(key)!
}

const listsWhere = (table: Table, isWanted: (key: string) => boolean): Rows[] =>
  [...table.values()].filter(({ key }) => isWanted(key)).map(({ rows }) => rows)

const sizeOf = (lists: readonly Rows[]): number => lists.reduce((sum, { size }) => sum + size, 0)

export class NameIndex {
  readonly rows = new Map<string, Row>()
  readonly #byLetters: Table = new Map()
  readonly #byBirthDate: Table = new Map()
  readonly #bySystem: Table = new Map()

  set(id: string, { names, birthDates, identifiers }: PatientIdentity): void {
    this.delete(id)
    const { words } = searchable(names, birthDates)
    const keys = (words.match(/\S+/g) ?? []).map((word) => word.slice(0, KEY_LETTERS))
    const lists = keys
      .map((key) => listIn(this.#byLetters, key))
      .concat(birthDates.map((date) => listIn(this.#byBirthDate, date)))
      .concat(identifiers.map(({ system }) => listIn(this.#bySystem, system)))
    const numbers = identifiers.map(({ value }) => value.toLowerCase())
    // A decoded array has room to grow, which its copy does not.
    const row = { id, names: names.slice(), birthDates: birthDates.slice(), words, numbers, lists }
    for (const { rows } of lists) rows.add(row)
    this.rows.set(id, row)
  }

  delete(id: string): void {
    const row = this.rows.get(id)
    if (row === undefined) return
    for (const { table, key, rows } of row.lists)
      if (rows.delete(row) && rows.size === 0) table.delete(key)
    this.rows.delete(id)
  }

  /** Looks only at the patients who are listed under the query's rarest condition. */
  async find(query: NameQuery): Promise<Set<string>> {
    const [rarest] = [
      [this.rows],
      ...query.names.map((terms) => terms.flatMap((term) => this.#listsFor(term))),
      ...query.born.map((spans) =>
        listsWhere(this.#byBirthDate, (date) => spans.some((span) => overlaps(date, span))),
      ),
    ].sort((a, b) => sizeOf(a) - sizeOf(b))
    const found = new Set<string>()
    let seen = 0
    for (const list of rarest!) {
      for (const row of list.values()) {
        if (fitsQuery(row, query)) found.add(row.id)
        if (++seen % ROWS_PER_PAUSE === 0) await pause()
      }
    }
    return found
  }

  /** The first `count` patients with an identifier of this system. */
  inSystem(system: string, count: number): string[] {
    const found: string[] = []
    for (const { id } of this.#bySystem.get(system)?.rows ?? []) if (found.push(id) === count) break
    return found
  }

  #listsFor({ words, isInside }: NameTerm): Rows[] {
    const [longest] = words.toSorted((a, b) => b.length - a.length)
    if (isInside || longest === undefined) return [this.rows]
    const letters = longest.slice(0, KEY_LETTERS)
    return listsWhere(this.#byLetters, (key) => key.startsWith(letters))
  }
}

/** Decides which rows of a table are one person's, so that k can count people. */
import { columnOf, countPeople, NOBODY } from '../../../contracts/anonymization/kernel/index.ts'
import type { Column, Table } from '../../../contracts/anonymization/kernel/index.ts'
import { isOwnBirthMember, isPersonNumber } from '../../../interop/deidentify/member-names.ts'
import { isRowNumberHeading } from '../../../interop/deidentify/row-owner.ts'
import type { Warning } from '../protections.ts'
import type { ReleaseSpec } from '../spec.ts'
import { hasRepeats, mayNameSite, PersonColumns } from './person-columns.ts'
import type { PersonColumn } from './person-columns.ts'
import { combinationsOf, groupsLookLikePeople, rowsRepeatBeyondChance } from './repeats.ts'
import type { Grouping } from './repeats.ts'

/** What a report says about the people of a table. */
export interface PersonSummary {
  /** The column that names the person. Null if each row counted as one. */
  readonly column: string | null
  readonly people: number
}

export interface FoundPeople {
  /** For `Table.persons`. Undefined if no column names the person. */
  readonly persons: Int32Array | undefined
  /** Whether there are fewer people than rows. */
  readonly repeats: boolean
  readonly summary: PersonSummary
  readonly warnings: readonly Warning[]
}

/** So many cells of the first rows are kept, to look for a person's column under another name. */
const SAMPLE_CELLS = 200_000
/** A column with fewer values, or with more rows for each, holds categories and not people. */
const SUSPECT = { valuesMin: 10, rowsPerValueMax: 50 } as const
/** A column that was found is doubted if this share of its people are repeats, or so many are alike. */
const DOUBT = { shareMin: 1 / 3, alikeMin: 3 } as const

export const describePeople = ({ column, people }: PersonSummary): string =>
  column === null
    ? 'k counts rows: no column is taken to name the person.'
    : `k counts people: the column ${column} names ${people} of them.`

/** Give it the header and every row while the table is read, and then call `find`. */
export class PersonFinder {
  readonly #spec: ReleaseSpec
  readonly #named: readonly string[]
  readonly #columns: PersonColumns
  readonly #sample: (readonly string[])[] = []
  #header: readonly string[] = []

  constructor(spec: ReleaseSpec) {
    this.#spec = spec
    this.#named = spec.attributes.filter(({ person }) => person === true).map(({ name }) => name)
    const missingMarkers = spec.reading?.missingMarkers
    this.#columns = new PersonColumns({ named: this.#named, missingMarkers })
  }

  setHeader(names: readonly string[]): void {
    this.#header = names
    this.#columns.setHeader(names)
  }

  addRow(cells: readonly string[]): void {
    if (this.#spec.rowsArePeople === true) return
    this.#columns.addRow(cells)
    if (this.#sample.length * cells.length < SAMPLE_CELLS) this.#sample.push([...cells])
  }

  find(table: Table): FoundPeople {
    const { rowCount } = table
    const byRows = {
      persons: undefined,
      repeats: false,
      summary: { column: null, people: rowCount },
    }
    if (this.#spec.rowsArePeople === true) return { ...byRows, warnings: [] }
    const quasi = this.#spec.attributes
      .filter(({ role }) => role === 'quasi-identifier')
      .map(({ name }) => columnOf(table, name)!)
    const chosen = this.#choose(quasi)
    if (chosen.length === 0) {
      const everyRow = Int32Array.from({ length: rowCount }, (_, row) => row)
      return { ...byRows, warnings: this.#repeatWarnings(quasi, everyRow) }
    }

    const column = chosen.map(({ name }) => name).join(', ')
    const named = joinColumns(chosen)
    const blanks = named.reduce((sum, person) => sum + Number(person === NOBODY), 0)
    // A sheet may give the number only in a person's first row.
    const isOneRowEach =
      countPeople(named) + blanks === rowCount &&
      (blanks === 0 || !groupsLookLikePeople(filledDown(named), quasi))
    const persons = isOneRowEach ? named.map((_, row) => row) : named
    // The column may number visits, with one row or several for each.
    const doubts =
      this.#named.length === 0 ? this.#repeatWarnings(quasi, firstRowsOf(persons), column) : []
    return {
      persons,
      repeats: !isOneRowEach,
      summary: { column, people: countPeople(persons) },
      warnings: [...(blanks > 0 ? [personMissing(column, blanks, isOneRowEach)] : []), ...doubts],
    }
  }

  #choose(quasi: readonly Column[]): PersonColumn[] {
    const columns = this.#columns.columns()
    if (this.#named.length > 0) return columns
    const isExcluded = (name: string): boolean =>
      this.#spec.attributes.some((each) => each.name === name && each.person === false)
    const namesSites = (column: PersonColumn): boolean => {
      if (!mayNameSite(column.name) || !hasRepeats(column)) return false
      const isQuasi = quasi.some(({ name }) => name === column.name)
      return isQuasi || !groupsLookLikePeople(column.persons, quasi)
    }
    const candidates = columns.filter((each) => !isExcluded(each.name) && !namesSites(each))
    // A hospital may issue one number for each stay, and another for the patient, which repeats more.
    const [repeating] = candidates
      .filter(
        (each) =>
          hasRepeats(each) && (isSurelyPersonal(each) || groupsLookLikePeople(each.persons, quasi)),
      )
      .sort((a, b) => a.people + a.blanks - (b.people + b.blanks))
    return repeating === undefined ? candidates.slice(0, 1) : [repeating]
  }

  /**
   * Warns if `rows`, which counted as different people, seem to repeat people. `countedBy` is the
   * column that told them apart, if there is one.
   */
  #repeatWarnings(allQuasi: readonly Column[], rows: Int32Array, countedBy?: string): Warning[] {
    const rowCount = rows.length
    const quasi = allQuasi.map((column) => ({
      ...column,
      codes: rows.map((row) => column.codes[row]!),
    }))
    const sample = Array.from(
      rows.filter((row) => row < this.#sample.length),
      (row) => this.#sample[row]!,
    )
    const hasEnough = (grouping: Grouping): boolean =>
      countedBy === undefined || repeatsOften(grouping)
    const suspects = this.#header.flatMap((name, position) => {
      const others = quasi.filter((column) => column.name !== name)
      if (others.length < quasi.length && !isOwnBirthMember(name)) return []
      const grouping = groupBy(sample.map((cells) => cells[position] ?? ''))
      const { groups, count } = grouping
      const isSuspect =
        !isCategory(count, groups.length) &&
        hasEnough(grouping) &&
        groupsLookLikePeople(groups, others)
      return isSuspect ? [{ name, count }] : []
    })
    const [suspect] = suspects.sort((a, b) => b.count - a.count)
    const isFound =
      suspect !== undefined ||
      (rowsRepeatBeyondChance(quasi, rowCount) && hasEnough(combinationsOf(quasi, rowCount)))
    if (!isFound) return []
    const sign =
      suspect === undefined
        ? 'Far more rows have equal quasi-identifiers than chance explains'
        : `Rows with the same ${suspect.name} agree in their quasi-identifiers`
    const counted =
      countedBy === undefined
        ? 'Each row counted as a person'
        : `The column ${countedBy} may number visits. Each of its values counted as a person`
    const message =
      `${sign}, so a person may have several rows. ${counted}, and one ` +
      "person's rows can fill a class. Name the person's column with --person, or pass " +
      '--no-person if each row is a different person.'
    return [{ code: 'rows-repeat', column: suspect?.name ?? quasi[0]!.name, message }]
  }
}

const isCategory = (values: number, rows: number): boolean =>
  values < SUSPECT.valuesMin || rows > values * SUSPECT.rowsPerValueMax

/** Whether a column such as `mrn` names people, even if their quasi-identifiers change. */
const isSurelyPersonal = ({ name, people, persons }: PersonColumn): boolean =>
  isPersonNumber(name) && !isRowNumberHeading(name) && !isCategory(people, persons.length)

function repeatsOften({ groups, count }: Grouping): boolean {
  const sizes = new Int32Array(count)
  for (const group of groups) if (group !== NOBODY) sizes[group]!++
  const repeats = sizes.reduce((sum, size) => sum + size - 1, 0)
  return repeats >= groups.length * DOUBT.shareMin || sizes.some((size) => size >= DOUBT.alikeMin)
}

/** Lists the first row of each person. */
function firstRowsOf(persons: Int32Array): Int32Array {
  const isSeen = new Uint8Array(persons.length)
  const rows: number[] = []
  for (const [row, person] of persons.entries()) {
    if (person === NOBODY || isSeen[person] === 1) continue
    isSeen[person] = 1
    rows.push(row)
  }
  return Int32Array.from(rows)
}

function personMissing(column: string, rows: number, isOneRowEach: boolean): Warning {
  const outcome = isOneRowEach
    ? 'Nobody else has two rows, so each of them counted as another person.'
    : "They could be anybody's, so they do not count towards k."
  const message = `${column} is blank or unknown in ${rows} of the rows. ${outcome}`
  return { code: 'person-missing', column, message, rows }
}

/** Numbers the distinct cells. An empty cell is in no group. */
function groupBy(cells: readonly string[]): Grouping {
  const numberOf = new Map<string, number>()
  for (const cell of cells)
    if (cell !== '' && !numberOf.has(cell)) numberOf.set(cell, numberOf.size)
  const groups = Int32Array.from(cells, (cell) => numberOf.get(cell) ?? NOBODY)
  return { groups, count: numberOf.size }
}

/** Gives each blank row the person of the row above. */
function filledDown(persons: Int32Array): Int32Array {
  let above = NOBODY
  return persons.map((person) => (person === NOBODY ? above : (above = person)))
}

/** Joins the rows that agree in any of the columns into one person, by union-find. */
function joinColumns(columns: readonly PersonColumn[]): Int32Array {
  const { persons: first } = columns[0]!
  if (columns.length === 1) return first
  const parent = first.map((_, row) => row)
  const rootOf = (row: number): number => {
    let at = row
    while (parent[at] !== at) {
      parent[at] = parent[parent[at]!]!
      at = parent[at]!
    }
    return at
  }
  for (const { persons, people } of columns) {
    const firstRow = new Int32Array(people).fill(-1)
    for (const [row, person] of persons.entries()) {
      if (person === NOBODY) continue
      if (firstRow[person] === -1) firstRow[person] = row
      parent[rootOf(row)] = rootOf(firstRow[person]!)
    }
  }
  const isNamed = (row: number): boolean => columns.some(({ persons }) => persons[row] !== NOBODY)
  return first.map((_, row) => (isNamed(row) ? rootOf(row) : NOBODY))
}

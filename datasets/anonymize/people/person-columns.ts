/** Collects the columns of a table that may name the person of each row, while the table is read. */
import { NOBODY } from '../../../contracts/anonymization/kernel/index.ts'
import {
  isRowNumberHeading,
  mayNameOwner,
  ownerRank,
} from '../../../interop/deidentify/row-owner.ts'
import { isMissingMarker, isMissingWord } from '../../../interop/table/text.ts'
import { meansUnknown, personKey } from '../spellings.ts'

export interface PersonColumn {
  readonly name: string
  /** A number from 0 for the person of each row, or `NOBODY` for a blank or unknown cell. */
  readonly persons: Int32Array
  readonly people: number
  readonly blanks: number
}

interface Collected {
  readonly name: string
  readonly position: number
  /** A number for each distinct cell, in the order of their first rows. */
  readonly codeOf: Map<string, number>
  readonly codes: number[]
}

export interface PersonColumnOptions {
  /** The columns that the user says name the person. Without any, the headings decide. */
  readonly named?: readonly string[]
  readonly missingMarkers?: readonly string[] | undefined
}

/** Under a heading such as `patient`, these say whether somebody is one, and not who. */
const FLAG = /^[01yn]$/i

/** Whether the heading is one such as `hospital_no`, which may number a patient or a hospital. */
export const mayNameSite = (heading: string): boolean => /^hospital/i.test(heading)

export const hasRepeats = ({ persons, people, blanks }: PersonColumn): boolean =>
  people + blanks < persons.length

export class PersonColumns {
  readonly #named: readonly string[]
  readonly #markers: ReadonlySet<string>
  #collected: readonly Collected[] = []

  constructor({ named = [], missingMarkers }: PersonColumnOptions) {
    this.#named = named
    this.#markers = new Set(missingMarkers)
  }

  setHeader(names: readonly string[]): void {
    const isWanted = (name: string): boolean =>
      this.#named.length > 0 ? this.#named.includes(name) : mayNameOwner(name)
    this.#collected = names.flatMap((name, position) =>
      isWanted(name) ? [{ name, position, codeOf: new Map(), codes: [] }] : [],
    )
  }

  addRow(cells: readonly string[]): void {
    for (const { position, codeOf, codes } of this.#collected) {
      const cell = cells[position] ?? ''
      if (!codeOf.has(cell)) codeOf.set(cell, codeOf.size)
      codes.push(codeOf.get(cell)!)
    }
  }

  /**
   * Returns the named columns, or else those that seem to name the person, the best first. An `id`
   * comes last, since it may number the rows. Otherwise fewer blanks decide, and then the heading.
   */
  columns(): PersonColumn[] {
    if (this.#named.length > 0) return this.#collected.map((each) => this.#numberPeople(each))
    const isRowNumber = ({ name }: PersonColumn): number => Number(isRowNumberHeading(name))
    return this.#collected
      .flatMap((collected) => {
        const rank = this.#rankOf(collected)
        return rank === undefined ? [] : [{ rank, column: this.#numberPeople(collected) }]
      })
      .sort(
        (a, b) =>
          isRowNumber(a.column) - isRowNumber(b.column) ||
          a.column.blanks - b.column.blanks ||
          a.rank - b.rank,
      )
      .map(({ column }) => column)
  }

  #isBlank(cell: string): boolean {
    return (
      this.#markers.has(cell) || isMissingMarker(cell) || isMissingWord(cell) || meansUnknown(cell)
    )
  }

  /** How surely the column names the person. Undefined unless most of its values name somebody. */
  #rankOf({ name, codeOf }: Collected): number | undefined {
    const cells = [...codeOf.keys()].filter((cell) => !this.#isBlank(cell))
    if (cells.every((cell) => FLAG.test(cell))) return undefined
    const ranks = cells.flatMap((cell) => ownerRank(name, cell) ?? [])
    return ranks.length * 2 > cells.length ? ranks[0] : undefined
  }

  /** Numbers the people. All spellings of one identifier get the same number. */
  #numberPeople({ name, codeOf, codes }: Collected): PersonColumn {
    const numberOf = new Map<string, number>()
    const personOf = Int32Array.from(codeOf.keys(), (cell) => {
      if (this.#isBlank(cell)) return NOBODY
      const key = personKey(cell)
      if (!numberOf.has(key)) numberOf.set(key, numberOf.size)
      return numberOf.get(key)!
    })
    const persons = Int32Array.from(codes, (code) => personOf[code]!)
    const blanks = persons.reduce((sum, person) => sum + Number(person === NOBODY), 0)
    return { name, persons, people: numberOf.size, blanks }
  }
}

/**
 * Reads the table of a section. It is what the author saw and signed, and many systems put an
 * entry's real status or its instructions nowhere else.
 */
import { wordsOf } from '../../clinical/names.ts'
import type { Spend } from '../conversion.ts'
import { all, children, descendants, textOf, type Element } from './xml.ts'

export interface Row {
  /** In lower case, such as `active` or `discontinued`. */
  readonly status: string | undefined
  /** Undefined if the table has no such column. */
  readonly instructions: string | undefined
  readonly hasEnd: boolean
  /** Folded, with a space around each. */
  readonly words: string
}

const STATUS_COLUMN = /^(?:(?:problem|allergy|medication|condition|clinical) )?status$/i
const INSTRUCTION_COLUMN = /^(?:sig|instructions?|directions?)$/i
const END_COLUMN = /^(?:stop|end) ?(?:date)?$/i
const LABELLED_STATUS = /\bstatus ?[:-] ?(no longer active|on hold|\w+)/i
const BARE_STATUS = /^(?:active|inactive|discontinued|not.taking)$/i
/** The search by name reads every row for every entry. */
const SEARCHED_ROWS_MAX = 300

const spaced = (text: string): string => ` ${wordsOf(text).join(' ')} `

export const beginsWith = ({ words }: Row, text: string): boolean => words.startsWith(spaced(text))

function readRow(cells: readonly string[], headings: readonly string[]): Row {
  const under = (heading: RegExp): string | undefined =>
    cells.length === headings.length
      ? cells[headings.findIndex((each) => heading.test(each))]
      : undefined
  const whole = cells.join(' ')
  const status =
    under(STATUS_COLUMN) ||
    LABELLED_STATUS.exec(whole)?.[1] ||
    cells.find((cell) => BARE_STATUS.test(cell))
  return {
    status: status?.toLowerCase(),
    instructions: under(INSTRUCTION_COLUMN),
    hasEnd: /\d/.test(under(END_COLUMN) ?? ''),
    words: spaced(whole),
  }
}

export class Table {
  readonly #rows: Row[] = []
  readonly #byId = new Map<string, Row>()
  readonly #spend: Spend
  #unread: Element | undefined

  /** `text` is the section's narrative, which is read on first use. */
  constructor(text: Element | undefined, spend: Spend) {
    this.#unread = text
    this.#spend = spend
  }

  /**
   * The one row that the entry refers to, or else the one row with its name. References are often
   * wrong, so such a row must have the name's first word too.
   */
  rowOf(entry: Element, name = ''): Row | undefined {
    this.#read()
    const [firstWord] = wordsOf(name)
    if (firstWord === undefined) return undefined
    const cited = descendants(entry)
      .filter((each) => each.name === 'reference')
      .flatMap(({ attributes: { value = '' } }) => this.#byId.get(value.replace(/^#/, '')) ?? [])
    const isSearched = cited.length === 0 && this.#rows.length <= SEARCHED_ROWS_MAX
    const wanted = isSearched ? spaced(name) : ` ${firstWord} `
    const rows = [...new Set(isSearched ? this.#rows : cited)]
    const found = rows.filter(({ words }) => words.includes(wanted))
    return found.length === 1 ? found[0] : undefined
  }

  #read(): void {
    const text = this.#unread
    this.#unread = undefined
    for (const item of all(text, 'list/item')) this.#add(item, [item], [])
    for (const table of all(text, 'table')) {
      let headings: string[] = []
      for (const row of [...all(table, 'tr'), ...all(table, '*/tr')]) {
        const cells = children(row)
        if (cells.every(({ name }) => name === 'th')) headings = this.#texts(cells)
        else this.#add(row, cells, headings)
      }
    }
  }

  #texts(cells: readonly Element[]): string[] {
    return cells.map((cell) => textOf(cell, this.#spend) ?? '')
  }

  #add(element: Element, cells: readonly Element[], headings: readonly string[]): void {
    const row = readRow(this.#texts(cells), headings)
    this.#rows.push(row)
    for (const { attributes } of [element, ...descendants(element)])
      if (attributes['ID'] !== undefined) this.#byId.set(attributes['ID'], row)
  }
}

/**
 * Reads the table of a section. It is what the author saw and signed, and many systems put an
 * entry's real status or its instructions nowhere else.
 */
import { distinct } from '../../clinical/json.ts'
import { wordsOf } from '../../clinical/names.ts'
import type { Spend } from '../conversion.ts'
import { matchRows, type RowMatch } from './crossed-rows.ts'
import { all, attribute, children, descendants, textOf, type Element } from './xml.ts'

export interface Row {
  readonly cells: readonly string[]
  readonly headings: readonly string[]
  /** The cells that say what the row is about. */
  readonly name: string
  /** In lower case, such as `active` or `discontinued`. */
  readonly status: string | undefined
  /** The dose, route, frequency and directions. Undefined if the table has no such column. */
  readonly instructions: string | undefined
  readonly hasEnd: boolean
  /** All words of the row, without case and accents, and with a space around each. */
  readonly words: string
}

const STATUS_COLUMN = /^(?:(?:problem|allergy|medication|condition|clinical) )?status$/i
const NAME_COLUMN =
  /^(?:medications?|medicine|drug|product|material|vaccine|generic|brand)? ?(?:name|strength)?$/i
const SIG_COLUMN = /^(?:sig|instructions?|directions?)$/i
const INSTRUCTION_COLUMN =
  /^(?:sig|(?:patient )?instructions?|directions?|dos(?:e|age|ing)|units?|route|freq(?:uency)?|schedule|timing|how|when|duration)\b(?!.*(?:date|form|start))/i
const EMPTY_CELL = /^(?:not (?:available|indicated|specified)|unknown|none|n\/?a|-+)$/i
const END_COLUMN = /^(?:stop|end) ?(?:date)?$/i
const LABELLED_STATUS = /\bstatus ?[:-] ?(no longer active|on hold|\w+)/i
const BARE_STATUS = /^(?:active|inactive|discontinued|not.taking)$/i
/** The largest table that is searched by name, since that reads every row for every entry. */
const SEARCHED_ROWS_MAX = 300

/** A text's words with a space around each, so that a search in it finds only whole words. */
const spaced = (text: string): string => ` ${wordsOf(text).join(' ')} `

/**
 * Chooses an entry's instructions. Its `text` stays, unless that is only the drug's name or the start
 * of its row. The instructions are then in the row's columns.
 */
export function instructionsIn(row: Row, text: string, drug: string): string {
  const { words, name, headings, instructions } = row
  if (instructions === undefined) return text
  if (spaced(text) === spaced(drug)) return instructions
  const isRowName = spaced(name).startsWith(spaced(text))
  const isRowStart = words.startsWith(spaced(text))
  if (!isRowName && !isRowStart) return text
  const hasDirectionsColumn = headings.some((each) => SIG_COLUMN.test(each))
  if (hasDirectionsColumn) return instructions
  // Without one, the text may have a part of the dosage that the known columns lack, so it is kept.
  return isRowName ? distinct([text, instructions]).join(', ') : text
}

const idIn = (reference = ''): string => reference.replace(/^#/, '')

/** The names that a medicine or a vaccine has in its own entry. */
export function codedNames(activity: Element): string[] {
  const drugs = all(activity, 'consumable/manufacturedProduct/*').filter(({ name }) =>
    /^manufactured(?:Material|LabeledDrug)$/.test(name),
  )
  const at = (...paths: string[]): Element[] =>
    drugs.flatMap((drug) => paths.flatMap((path) => all(drug, path)))
  const names = [
    ...at('code', 'code/translation').map(({ attributes }) => attributes['displayName'] ?? ''),
    ...at('name').map((each) => textOf(each) ?? ''),
  ]
  return distinct(names).filter((name) => /\p{L}/u.test(name) && !EMPTY_CELL.test(name))
}

/** Reads a row by its headings. If those give no status or name, it is sought in all the cells. */
function readRow(cells: readonly string[], headings: readonly string[]): Row {
  function cellsUnder(heading: RegExp): string[] {
    if (cells.length !== headings.length) return []
    return cells.filter((_, at) => headings[at] && heading.test(headings[at]))
  }
  const firstCellUnder = (heading: RegExp): string | undefined => cellsUnder(heading)[0]
  const rowText = cells.join(' ')
  const status =
    firstCellUnder(STATUS_COLUMN) ||
    LABELLED_STATUS.exec(rowText)?.[1] ||
    cells.find((cell) => BARE_STATUS.test(cell))
  const instructions = cellsUnder(INSTRUCTION_COLUMN)
  const filledInstructions = distinct(instructions).filter((cell) => !EMPTY_CELL.test(cell))
  const isWorded = (cell: string): boolean =>
    /\p{L}{4}|^\p{L}+$/u.test(cell) && !BARE_STATUS.test(cell)
  const nameByColumn = cellsUnder(NAME_COLUMN).join(' ')
  const firstWordedCell = cells.find(isWorded) ?? ''
  return {
    cells,
    headings,
    name: nameByColumn || firstWordedCell,
    status: status?.toLowerCase(),
    instructions: instructions.length > 0 ? filledInstructions.join(', ') : undefined,
    hasEnd: /\d/.test(firstCellUnder(END_COLUMN) ?? ''),
    words: spaced(rowText),
  }
}

export class Table {
  readonly #rows: Row[] = []
  readonly #byId = new Map<string, Row>()
  readonly #columnById = new Map<string, number>()
  readonly #section: Element
  readonly #spend: Spend
  #matches: Map<Element, RowMatch<Row> | undefined> | undefined
  #unread: Element | undefined

  /** The section's narrative is read on first use. */
  constructor(section: Element, spend: Spend) {
    this.#section = section
    this.#unread = all(section, 'text')[0]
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
    const cited = this.#citedBy(entry)
    const searchesAll = cited.length === 0 && this.#rows.length <= SEARCHED_ROWS_MAX
    const containing = (rows: readonly Row[], wanted: string): Row[] =>
      rows.filter(({ words }) => words.includes(wanted))
    const found = searchesAll
      ? containing(this.#rows, spaced(name))
      : containing(cited, ` ${firstWord} `)
    return found.length === 1 ? found[0] : undefined
  }

  /** The row of a medicine or a vaccine, and the rows of other drugs that its entry refers to. */
  matchOf(activity: Element): RowMatch<Row> | undefined {
    this.#read()
    if (this.#matches === undefined) {
      const activities = all(this.#section, 'entry')
        .flatMap((entry) => descendants(entry))
        .filter(({ name }) => name === 'substanceAdministration')
      const entries = activities.map((each) => ({
        names: codedNames(each),
        cited: this.#citedBy(each),
      }))
      const matches = matchRows(entries, this.#rows)
      this.#matches = new Map(activities.map((each, at) => [each, matches[at]]))
    }
    return this.#matches.get(activity)
  }

  /** The cell that an element refers to. A whole row has no column. */
  cellOf(element: Element | undefined): { row: Row; column: number | undefined } | undefined {
    const id = idIn(attribute(element, 'reference', 'value'))
    const row = this.#byId.get(id)
    return row && { row, column: this.#columnById.get(id) }
  }

  #citedBy(entry: Element): Row[] {
    const references = descendants(entry).filter(({ name }) => name === 'reference')
    return [
      ...new Set(
        references.flatMap(({ attributes }) => this.#byId.get(idIn(attributes['value'])) ?? []),
      ),
    ]
  }

  /** Reads the rows once: list items and table rows, or paragraphs if there are neither. */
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
    if (this.#rows.length > 0) return
    for (const paragraph of all(text, 'paragraph')) this.#add(paragraph, [paragraph], [])
  }

  #texts(cells: readonly Element[]): string[] {
    return cells.map((cell) => textOf(cell, this.#spend) ?? '')
  }

  #add(element: Element, cells: readonly Element[], headings: readonly string[]): void {
    const row = readRow(this.#texts(cells), headings)
    this.#rows.push(row)
    for (const { attributes } of [element, ...descendants(element)])
      if (attributes['ID'] !== undefined) this.#byId.set(attributes['ID'], row)
    for (const [column, cell] of cells.entries())
      for (const { attributes } of [cell, ...descendants(cell)])
        if (attributes['ID'] !== undefined) this.#columnById.set(attributes['ID'], column)
  }
}

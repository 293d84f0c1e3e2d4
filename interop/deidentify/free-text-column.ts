/**
 * Removes free text from one output column, in two passes.
 *
 * `admit` judges each value as it is read. A column in which many values prove to be free text was
 * typed by people, so its other values are suspect too. So is a column in which little shows that
 * the values are labels. That is known only after the last row, and no row may be written before
 * `finish` has seen its cell.
 */
import { crc32 } from 'node:zlib'
import { hasOnlyKnownWords, isFreeText } from '../free-text/recognise.ts'
import { wordingOf, type Wording } from '../free-text/wording.ts'
import type { ColumnMapping } from './mapping.ts'
import type { ReportDraft } from './report.ts'

/**
 * A column is free text as a whole from either number and share of its different values. The shares
 * lie above the share of labels that are taken for free text by mistake.
 */
const NOTES_MIN = [
  { count: 2, share: 1 / 4 },
  { count: 4, share: 1 / 7 },
] as const
/** In such a column, a value must occur this often to count as a category, such as "none". */
const CATEGORY_REPEATS_MIN = 10
/** A phrase that this many people share is taken for a label. */
const SHARED_PEOPLE_MIN = 3
/** A code has few spellings of its label. With more texts, it stands for "other, please specify". */
const TEXTS_OF_CODE_MAX = 3
/** Fewer doubtful values than this say too little about their column. */
const DOUBTFUL_MIN = 4

interface Origin {
  readonly person: string
  /** The code that the value is the label of. */
  readonly code: string | undefined
}

interface Seen {
  readonly wording: Wording
  /** The first few people who have the value. */
  readonly people: string[]
  repeats: number
  code?: string
}

export class FreeTextColumn {
  readonly #column: ColumnMapping
  readonly #report: ReportDraft
  readonly #counts: ReportDraft['columns'][number]
  /** The values with letters that were not recognised as free text. */
  readonly #values = new Map<string, Seen>()
  readonly #textsByCode = new Map<string, number>()
  /** Checksums count the different notes without holding them in memory. */
  readonly #notes = new Set<number>()
  #isTyped: boolean | undefined

  constructor(column: ColumnMapping, at: number, report: ReportDraft) {
    this.#column = column
    this.#report = report
    this.#counts = report.columns[at]!
  }

  /** Counts the value towards the verdict on the column, and tells whether it is free text. */
  observe(value: string, { person, code }: Origin): boolean {
    if (!/\p{L}/u.test(value)) return false
    if (!this.#values.has(value)) {
      if (isFreeText(value)) {
        this.#notes.add(crc32(value))
        return true
      }
      this.#values.set(value, { wording: wordingOf(value), repeats: 0, people: [] })
    }
    const seen = this.#values.get(value)!
    seen.repeats++
    if (seen.people.length < SHARED_PEOPLE_MIN && !seen.people.includes(person))
      seen.people.push(person)
    if (code && seen.code === undefined) {
      seen.code = code
      this.#textsByCode.set(code, (this.#textsByCode.get(code) ?? 0) + 1)
    }
    return false
  }

  /** The value, or an empty cell in place of free text. */
  admit(value: string, origin: Origin): string {
    return this.observe(value, origin) ? this.#handleNote(value) : value
  }

  /** The cell as it may be written. Call it only after every value of the column was admitted. */
  finish(cell: string): string {
    if (cell === '') return cell
    this.#isTyped ??=
      this.#column.freeText === 'remove' && (this.#hasManyNotes() || this.#lacksLabels())
    const isList = this.#column.pick === 'all' && !this.#values.has(cell)
    const values = (isList ? cell.split('|') : [cell])
      .map((value) => (this.#isTyped && !this.#isCategory(value) ? this.#handleNote(value) : value))
      .filter((value) => value !== '')
    const kept = values.join('|')
    if (kept === '') this.#counts.missing++
    if (/\s\p{L}|\p{Lo}{2}|\p{L}[;_-]\p{L}/u.test(kept)) this.#counts.phrases++
    if (values.some((value) => this.#isDoubtful(this.#seenOf(value)))) this.#counts.doubtful++
    return kept
  }

  /** A number was not observed, and neither was a part of a value that holds the mark of a list. */
  #seenOf(value: string): Seen {
    return this.#values.get(value) ?? { wording: wordingOf(value), repeats: 0, people: [] }
  }

  #isDoubtful({ wording, people, code }: Seen): boolean {
    if (wording === 'token' || wording === 'term') return false
    if (code !== undefined && this.#textsByCode.get(code)! <= TEXTS_OF_CODE_MAX) return false
    // Where people type, a phrase may be a note however often it occurs.
    return wording !== 'phrase' || people.length < SHARED_PEOPLE_MIN || this.#isTyped === true
  }

  #hasManyNotes(): boolean {
    const notes = this.#notes.size
    const all = notes + this.#values.size
    return NOTES_MIN.some(({ count, share }) => notes >= Math.max(count, all * share))
  }

  /** Most cells of several words are doubtful and one person's own, or most values may be names. */
  #lacksLabels(): boolean {
    const all = [...this.#values.values()]
    const worded = all.filter(({ wording }) => wording !== 'token')
    const doubtful = worded.filter((seen) => this.#isDoubtful(seen))
    const oneOff = doubtful.filter(({ people }) => people.length === 1)
    const names = doubtful.filter(({ wording }) => wording === 'name')
    const cellsOf = (some: readonly Seen[]): number =>
      some.reduce((sum, { repeats }) => sum + repeats, 0)
    // A few remarks among many different codes do not make the codes free text.
    const isFew = oneOff.length < Math.max(DOUBTFUL_MIN, all.length * NOTES_MIN[1].share)
    return (
      (!isFew && cellsOf(oneOff) * 2 > cellsOf(worded)) ||
      (names.length >= DOUBTFUL_MIN && names.length * 2 > all.length)
    )
  }

  #isCategory(value: string): boolean {
    // A result such as `7.5` or `<0.01` is too short to be the number of a chart.
    if (/^[<>=-]{0,2}\d{1,3}(?:\.\d+)?$/.test(value)) return true
    return this.#seenOf(value).repeats >= CATEGORY_REPEATS_MIN && hasOnlyKnownWords(value)
  }

  #handleNote(value: string): string {
    this.#counts.freeText++
    if (this.#column.freeText === 'keep') return value
    this.#report.found.text++
    this.#report.screened.text++
    this.#counts.screened++
    return ''
  }
}

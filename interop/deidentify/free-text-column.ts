/**
 * Removes free text from one output column, in two passes.
 *
 * `admit` judges each value as it is read. A column in which many values prove to be free text was
 * typed by people, so its other values are suspect too. That is known only after the last row, and
 * no row may be written before `finish` has seen its cell.
 */
import { crc32 } from 'node:zlib'
import { hasOnlyKnownWords, isFreeText } from '../free-text/recognise.ts'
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

export class FreeTextColumn {
  readonly #column: ColumnMapping
  readonly #report: ReportDraft
  readonly #counts: ReportDraft['columns'][number]
  /** How often each value with letters occurred that was not recognised as free text. */
  readonly #labels = new Map<string, number>()
  /** Checksums count the different notes without holding them in memory. */
  readonly #notes = new Set<number>()

  constructor(column: ColumnMapping, at: number, report: ReportDraft) {
    this.#column = column
    this.#report = report
    this.#counts = report.columns[at]!
  }

  /** Counts the value towards the verdict on the column, and tells whether it is free text. */
  observe(value: string): boolean {
    if (!/\p{L}/u.test(value)) return false
    const repeats = this.#labels.get(value) ?? 0
    const isNote = repeats === 0 && isFreeText(value)
    if (isNote) this.#notes.add(crc32(value))
    else this.#labels.set(value, repeats + 1)
    return isNote
  }

  /** The value, or an empty cell in place of free text. */
  admit(value: string): string {
    return this.observe(value) ? this.#handleNote(value) : value
  }

  /** The cell as it may be written. Call it only after every value of the column was admitted. */
  finish(cell: string): string {
    if (cell === '') return cell
    const kept = this.#isTyped() ? this.#categoriesIn(cell) : cell
    if (kept === '') this.#counts.missing++
    if (/\s\p{L}|\p{Lo}{2}/u.test(kept)) this.#counts.phrases++
    return kept
  }

  #isTyped(): boolean {
    const notes = this.#notes.size
    const all = notes + this.#labels.size
    const isMany = NOTES_MIN.some(({ count, share }) => notes >= Math.max(count, all * share))
    return isMany && this.#column.freeText === 'remove'
  }

  #categoriesIn(cell: string): string {
    const isCategory = (value: string): boolean =>
      (this.#labels.get(value) ?? 0) >= CATEGORY_REPEATS_MIN && hasOnlyKnownWords(value)
    // A result such as `7.5` or `<0.01` is too short to be the number of a chart.
    const isResult = (value: string): boolean => /^[<>=-]{0,2}\d{1,3}(?:\.\d+)?$/.test(value)
    return (this.#column.pick === 'all' ? cell.split('|') : [cell])
      .map((value) => (isCategory(value) || isResult(value) ? value : this.#handleNote(value)))
      .filter((value) => value !== '')
      .join('|')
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

/**
 * Decides which values of a text or number column are written.
 *
 * - A value that the mapping declares, and a known clinical code, is written under Safe Harbor.
 * - Another value that enough people share is written, and the column needs review. So are both
 *   answers of a column of yes and no, and a number or a code in a column whose range or system is
 *   still to be declared.
 * - Every other value is removed.
 *
 * Sharing is known only after the last row, so `observe` must see every value before `finish` runs.
 */
import { foldText } from '../table/text.ts'
import { isDeclaredAge } from './age-columns.ts'
import { isCodeIn } from './clinical-codes.ts'
import { ANY_UNIT, type Declaration, type Range } from './declaration.ts'
import { findAnswers, impliedAnswers } from './flags.ts'
import type { ColumnMapping } from './mapping.ts'
import { proposeDeclaration } from './proposal.ts'
import { findConcern, type Concern } from './proposal-concerns.ts'
import type { ReportDraft } from './report.ts'
import { OLDEST_AGE } from './safe-harbor.ts'
import { isShared, parseNumber, ValueTally } from './value-tally.ts'

const YEARS = /^(?:a|y|yrs?|years?)$/i
/** Words apart by a blank or a mark, or two letters of a script without case, such as Chinese. */
const SEVERAL_WORDS = /\s\p{L}|\p{Lo}{2}|\p{L}[;_-]\p{L}/u

/** What a steward must read about a column before Safe Harbor can cover it. */
export interface ColumnReview {
  readonly name: string
  /** What to add to the mapping. It holds no rare value and no exact extreme. */
  readonly proposed: Declaration
  readonly concern: Concern | undefined
}

interface ValueOrigin {
  readonly person: string
  readonly isKnownCode: boolean
  readonly unit: string | undefined
}

/** What the filter finds a value to be. */
type Verdict =
  /** The mapping allows it, or it is a known code. It is written. */
  | 'declared'
  /** It is shared, or fits the proposed declaration. It is written, and needs review. */
  | 'unreviewed'
  /** The mapping lists it under `omit`. It is removed. */
  | 'omitted'
  /** A number or an age that nothing allows. It is removed. */
  | 'outOfRange'
  /** Any other value. It is removed, unless the column keeps free text. */
  | 'rare'

function isInRange(range: Range | undefined, text: string): boolean {
  if (range === undefined) return false
  const number = parseNumber(text)
  return number !== undefined && number >= range.min && number <= range.max
}

/** Whether a FHIR Quantity gives over 89 years, which no declared range can allow. */
export const isHighAge = (value: unknown, unit: string | undefined): boolean =>
  YEARS.test(unit ?? '') && Number(value) >= OLDEST_AGE

export class ColumnFilter {
  readonly #column: ColumnMapping
  readonly #report: ReportDraft
  readonly #counts: ReportDraft['columns'][number]
  readonly #declaredTexts: ReadonlySet<string>
  readonly #omittedTexts: ReadonlySet<string>
  readonly #knownCodes = new Set<string>()
  readonly #tally = new ValueTally()
  readonly #units = new ValueTally()
  /** The declared range. It no longer holds once a number comes in another unit. */
  #declaredRange: Range | undefined
  #cachedProposal: Declaration | undefined
  #cachedAnswers: ReadonlySet<string> | undefined

  constructor(column: ColumnMapping, at: number, report: ReportDraft) {
    this.#column = column
    this.#report = report
    this.#counts = report.columns[at]!
    const { values = [] } = column
    this.#declaredTexts = new Set([...values.map(foldText), ...impliedAnswers(values)])
    this.#omittedTexts = new Set(column.omit?.map(foldText))
    this.#declaredRange = column.range
  }

  /** Whether the mapping allows the text by its list of values or by its code system. */
  lists(text: string): boolean {
    return this.#declaredTexts.has(foldText(text)) || isCodeIn(this.#column.system, text)
  }

  /**
   * Records who has each value of a cell, and in which unit. Another unit voids the declared range.
   */
  observe(cell: string, { person, isKnownCode, unit }: ValueOrigin): void {
    for (const text of this.#split(cell)) {
      if (isKnownCode) this.#knownCodes.add(text)
      else this.#tally.add(text, person)
    }
    if (unit === undefined) return
    this.#units.add(unit, person)
    const isDeclaredUnit = this.#column.unit === ANY_UNIT || this.#column.unit === unit
    if (!isDeclaredUnit) this.#declaredRange = undefined
  }

  /** Returns the cell as it may be written, and counts in the report what became of it. */
  finish(cell: string): string {
    if (cell === '') return cell
    const allowedTexts: string[] = []
    let needsReview = false
    for (const text of this.#split(cell)) {
      const verdict = this.#judge(text)
      const isKeptOnRequest = verdict === 'rare' && this.#column.freeText === 'keep'
      if (verdict === 'rare') this.#counts.freeText++
      if (verdict === 'unreviewed') needsReview = true
      if (verdict === 'declared' || verdict === 'unreviewed' || isKeptOnRequest)
        allowedTexts.push(text)
      else this.#countRemoval(verdict)
    }
    const outputCell = allowedTexts.join('|')
    if (needsReview) this.#counts.doubtful++
    if (outputCell === '') this.#counts.missing++
    if (SEVERAL_WORDS.test(outputCell)) this.#counts.phrases++
    return outputCell
  }

  /** Builds the column's review. Undefined if Safe Harbor covers all that `finish` has returned. */
  review(thisYear: number): ColumnReview | undefined {
    if (this.#counts.doubtful === 0) return undefined
    const proposed = this.#proposal()
    const concern = findConcern({
      column: this.#column,
      proposed,
      values: this.#tally.values().filter(({ text }) => !this.#omittedTexts.has(foldText(text))),
      runsPerValue: this.#tally.runs / this.#tally.values().length,
      isOneRowEach: this.#report.rows === this.#report.persons,
      thisYear,
    })
    // The values of a column that may hold identifiers are neither printed nor proposed.
    const isWithheld = concern !== undefined && concern.action !== 'check'
    return { name: this.#column.name, proposed: isWithheld ? {} : proposed, concern }
  }

  /** What the mapping must add to cover all that `finish` has returned, whatever the concerns. */
  missingDeclaration(): Declaration {
    return this.#counts.doubtful === 0 ? {} : this.#proposal()
  }

  /** Whether the value may stay without being declared: it is shared, or says yes or no. */
  #isCategory(text: string): boolean {
    this.#cachedAnswers ??= findAnswers(this.#tally.values())
    return this.#tally.isShared(text) || this.#cachedAnswers.has(foldText(text))
  }

  #split(cell: string): string[] {
    return this.#column.pick === 'all' ? cell.split('|').filter((text) => text !== '') : [cell]
  }

  #isDeclared(text: string): boolean {
    return this.#knownCodes.has(text) || isInRange(this.#declaredRange, text) || this.lists(text)
  }

  /** Applies the rules in this file's header to one value. */
  #judge(text: string): Verdict {
    if (this.#omittedTexts.has(foldText(text))) return 'omitted'
    if (this.#isDeclared(text)) return 'declared'
    // An age beyond the declaration may be over 89, however many people share it.
    if (isDeclaredAge(this.#column)) return 'outOfRange'
    const { range, system } = this.#proposal()
    if (this.#isCategory(text) || isInRange(range, text) || isCodeIn(system, text))
      return 'unreviewed'
    if (this.#column.take === 'number') return 'outOfRange'
    const missesDeclaredRange = this.#declaredRange !== undefined && parseNumber(text) !== undefined
    return missesDeclaredRange ? 'outOfRange' : 'rare'
  }

  /**
   * The declaration that would cover the undeclared values. It is made once, after the last row.
   */
  #proposal(): Declaration {
    if (this.#cachedProposal !== undefined) return this.#cachedProposal
    const undeclared = this.#tally
      .values()
      .filter(({ text }) => !this.#isDeclared(text) && !this.#omittedTexts.has(foldText(text)))
    const [unit, otherUnit] = this.#units.values()
    const hasOneUnit = unit !== undefined && otherUnit === undefined && isShared(unit)
    this.#cachedProposal = proposeDeclaration({
      column: this.#column,
      undeclared,
      isListable: ({ text }) => this.#isCategory(text),
      hasRange: this.#declaredRange !== undefined,
      screened: this.#counts.screened,
      sourceUnit: hasOneUnit ? unit.text : undefined,
    })
    return this.#cachedProposal
  }

  #countRemoval(verdict: Verdict): void {
    this.#counts.screened++
    if (verdict === 'outOfRange') {
      this.#counts.outOfRange++
      return
    }
    this.#report.found.text++
    this.#report.screened.text++
  }
}

/** Proposes the values, range or code system that would bring a column under Safe Harbor. */
import { isUnit } from '../table/units.ts'
import { isCodeIn, suggestSystem } from './clinical-codes.ts'
import { ANY_UNIT, type Declaration, type Range } from './declaration.ts'
import type { ColumnMapping } from './mapping.ts'
import { isCodeMember } from './member-names.ts'
import { countOccurrences, isShared, type TalliedValue } from './value-tally.ts'

/** A whole number this large, and this many times the usual ones, may be a misplaced identifier. */
const STRAY_NUMBER = { min: 100_000, factor: 1_000 } as const
/** In a text column, nine digits are an identifier or a code, and not a measurement. */
const TEXT_NUMBER_MAX = 1e8
/** So many distinct numbers, and this share of all distinct values, make a column of results. */
const MANY_NUMBERS = { count: 10, share: 0.8 } as const
/** The usual size of a column's numbers is the one at this quantile. */
const USUAL_QUANTILE = 0.9

interface ObservedColumn {
  readonly column: ColumnMapping
  /** The distinct values that the mapping does not cover yet. */
  readonly undeclared: readonly TalliedValue[]
  /** Whether a value may be listed: enough people share it, or it says yes or no. */
  readonly isListable: (value: TalliedValue) => boolean
  /** Whether a declared range holds. It does not if a number came in another unit. */
  readonly hasRange: boolean
  /** How many values were already removed for the shape of an identifier. */
  readonly screened: number
  /** The unit of all its FHIR quantities, if they have the same one. */
  readonly sourceUnit: string | undefined
}

/**
 * Proposes what the mapping should add for a column. One that already has a declaration only gets
 * more values, unless its numbers came in another unit than that of its range.
 */
export function proposeDeclaration(observed: ObservedColumn): Declaration {
  const { column, undeclared, isListable, hasRange, sourceUnit } = observed
  const isDescribed = column.system !== undefined || (column.values ?? []).length > 0
  const isUnitWrong = column.range !== undefined && !hasRange
  if (hasRange || (isDescribed && !isUnitWrong)) return list(undeclared.filter(isListable))

  const heading = column.path.at(-1)?.name ?? ''
  const textProposal = column.take === 'text' ? proposeForText(observed, heading) : undefined
  if (textProposal !== undefined) return textProposal
  return {
    unit: sourceUnit ?? findUnit(heading) ?? ANY_UNIT,
    range: proposeRange(undeclared),
    ...list(undeclared.filter((value) => value.number === undefined && isListable(value))),
  }
}

/** Proposes a code system or a list of values. Undefined if the column needs a range instead. */
function proposeForText(
  { undeclared, isListable, screened }: ObservedColumn,
  heading: string,
): Declaration | undefined {
  const listable = undeclared.filter(isListable)
  // If most values were identifiers, the others only happen to look like numbers or codes.
  const isMostlyScreened = screened > countOccurrences(undeclared)
  if (isMostlyScreened) return list(listable)
  const texts = undeclared.map(({ text }) => text)
  const system = suggestSystem(heading, texts)
  if (system !== undefined)
    return { system, ...list(listable.filter(({ text }) => !isCodeIn(system, text))) }
  const areCategories = undeclared.every(isListable) || isCodeMember(heading)
  if (areCategories || !isMostlyNumbers(undeclared)) return list(listable)
  return undefined
}

/**
 * Finds the unit of a heading such as `Glucose (mg/dL)`. The brackets of `Chart (old)` hold none.
 */
function findUnit(heading: string): string | undefined {
  const bracketed = /[([]([^()[\]]+)[)\]]$/.exec(heading)?.[1] ?? ''
  return isUnit(bracketed) ? bracketed : undefined
}

/** Lists the values in sorted order, which tells nothing about the first rows. */
function list(values: readonly TalliedValue[]): Declaration {
  const texts = values.map(({ text }) => text)
  return texts.length === 0 ? {} : { values: texts.sort() }
}

/** Whether numbers fill most cells, or are the many results beside a word such as "negative". */
function isMostlyNumbers(values: readonly TalliedValue[]): boolean {
  const numericValues = values.filter(
    ({ number }) => number !== undefined && number < TEXT_NUMBER_MAX,
  )
  if (countOccurrences(numericValues) * 2 > countOccurrences(values)) return true
  return (
    numericValues.length >= MANY_NUMBERS.count &&
    numericValues.length >= values.length * MANY_NUMBERS.share
  )
}

/** Returns a range from or around zero. Each end is a round number or a value that people share. */
function proposeRange(values: readonly TalliedValue[]): Range {
  const strayMin = Math.max(STRAY_NUMBER.min, usualSizeOf(values) * STRAY_NUMBER.factor)
  let min = 0
  let max = 0
  for (const value of values) {
    const { number = 0 } = value
    const isStray = !isShared(value) && Number.isInteger(number) && number >= strayMin
    if (number === 0 || isStray) continue
    const end = isShared(value) ? number : Math.sign(number) * nextRoundNumber(Math.abs(number))
    min = Math.min(min, end)
    max = Math.max(max, end)
  }
  return { min, max }
}

/** The absolute value that nine in ten distinct numbers stay within, or 0 if there is no number. */
function usualSizeOf(values: readonly TalliedValue[]): number {
  const sizes = values.flatMap(({ number }) => (number === undefined ? [] : Math.abs(number)))
  if (sizes.length === 0) return 0
  sizes.sort((a, b) => a - b)
  return sizes[Math.floor((sizes.length - 1) * USUAL_QUANTILE)]!
}

/** Returns the first of 1, 2, 5, 10, 20, 50 and so on that is greater than `size`. */
function nextRoundNumber(size: number): number {
  const exponent = Math.max(0, Math.floor(Math.log10(size)))
  return [1, 2, 5, 10, 20].map((step) => Number(`${step}e${exponent}`)).find((end) => end > size)!
}

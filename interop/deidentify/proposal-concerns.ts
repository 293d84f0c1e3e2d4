/**
 * Finds reasons not to propose a column's values or range.
 *
 * These checks point a steward to what she could overlook when she confirms a column. They can only
 * withhold a proposal: no claim of Safe Harbor follows from the fact that they found nothing.
 */
import { wordsOfName } from '../table/text.ts'
import { HUMAN_AGE_MAX } from './age-columns.ts'
import { areCalendarParts, areDates, isClearDate } from './date-columns.ts'
import { ANY_UNIT, type Declaration, type Range } from './declaration.ts'
import type { ColumnMapping } from './mapping.ts'
import { isStudyNumberHeading } from './row-owner.ts'
import { OLDEST_AGE } from './safe-harbor.ts'
import { countOccurrences, isShared, type TalliedValue } from './value-tally.ts'

export interface Concern {
  /**
   * What the proposed mapping does with the column:
   *
   * - `leave-out` turns it into a comment.
   * - `leave-undeclared` keeps its categories, so it needs review again.
   * - `take-age` and `take-year` convert it, which pools the oldest people.
   * - `check` declares it, with a warning.
   */
  readonly action: 'leave-out' | 'leave-undeclared' | 'take-age' | 'take-year' | 'check'
  readonly reason: string
}

interface Evidence {
  readonly column: ColumnMapping
  readonly proposed: Declaration
  readonly values: readonly TalliedValue[]
  /** In how many stretches of rows a value stands, on average. It is 1 in a sorted column. */
  readonly runsPerValue: number
  /** Whether every row counted as another person. */
  readonly isOneRowEach: boolean
  readonly thisYear: number
}

/** A doubtful column is not left out if this many rows share a value, which may be a category. */
const CATEGORY_ROWS_MIN = 20
/**
 * Clusters outnumber a trial's arms or stages. On average, each has more than one person, and
 * little more than one stretch of rows.
 */
const CLUSTER = { countMin: 10, peopleMin: 1.5, runsMax: 1.25 } as const
/** The share of a column that counts as nearly all of it, and as most of it. */
const NEARLY_ALL = 0.9
const MOST = 0.8
/** How many distinct values a column needs before it is taken for each of these. */
const DISTINCT_MIN = {
  countedDates: 5,
  ambiguousNumbers: 5,
  personNumbers: 5,
  personCodes: 10,
  serialLabels: 10,
  /** Grades and study arms use only a few letters. */
  singleInitials: 15,
  daysOfMonth: 25,
  ascendingNumbers: 30,
  rareNames: 50,
  evenSequence: 100,
} as const
/** More abbreviations than this are not those of states or countries, so they may be initials. */
const ABBREVIATIONS_MAX = 250
const EARLIEST_YEAR = 1850
const ADULT_AGE = 18
const MONTHS_IN_YEAR = 12
const POSTAL_CODE_DIGITS = 5
const TIMESTAMP_DIGITS_MIN = 10
/** A count of days up to this may be a duration. Dates lie further from their day zero. */
const DURATION_DAYS_MAX = 3_000
const DAYS_IN_CENTURY = 36_525
/** Identifiers that many people share, so that no count can tell them from a category. */
const SHARED_IDENTIFIER =
  /\b(?:initials|district|[xy] (?:loc|coord)|employer|workplace|village|municipality|parish|precinct|neighbou?rhood|census ?(?:tract|block))\b|^tract$/
/** The headings of ages that `checkColumns` does not refuse. */
const AGE_HEADING =
  /\b(?:pat|patient|pt|dx|diag|entry|exit|death)?age(?!n)|\b(?:alter|edad|idade|leeftijd|years|yrs|old)\b|âge|età/
const FLAG = /^(?:[01yn]|yes|no|true|false)$/i
const HIGH_AGE_IN_WORDS = /\b(?:9[1-9]|1[01]\d)[ -]?(?:y|yo|yrs?|years?)\b/i

/** Digits after a few letters or a zero, as in `P017` and `017`. */
const SERIAL_LABEL = /^(?:\p{L}{1,4}[-_]?|0)\d+$/u
/** Five digits or more, which a few letters may precede. */
const LONG_NUMBER = /^\p{L}{0,4}-?(\d{5,})$/u
const ONE_INITIAL = /^\p{L}\.?$/u
const SEVERAL_INITIALS = /^(?:\p{Lu}\.? ?){2,3}$/u

const headingWords = ({ path }: ColumnMapping): string => wordsOfName(path.at(-1)?.name ?? '')
const numbersIn = (values: readonly TalliedValue[]): number[] =>
  values.flatMap(({ number }) => number ?? [])
const isWhole = (number: number): boolean => Number.isInteger(number) && number >= 0
const isYear = (number: number, thisYear: number): boolean =>
  isWhole(number) && number >= EARLIEST_YEAR && number <= thisYear
const isCategory = (value: TalliedValue): boolean =>
  isShared(value) && value.occurrences >= CATEGORY_ROWS_MIN

/** Keeps a column out of Safe Harbor. One that may hold categories stays in the table. */
function withhold({ values }: Evidence, reason: string): Concern {
  return { action: values.some(isCategory) ? 'leave-undeclared' : 'leave-out', reason }
}

/**
 * Returns the first concern about a column. The checks that withhold it come before those that only
 * ask. A column of yes and no raises none.
 */
export function findConcern(evidence: Evidence): Concern | undefined {
  const { column, proposed, values } = evidence
  if (values.every(({ text }) => FLAG.test(text))) return undefined
  if (SHARED_IDENTIFIER.test(headingWords(column)))
    return { action: 'leave-out', reason: 'its heading suggests initials, a place or an employer' }
  if (column.from === 'Row' && isStudyNumberHeading(column.path[0]!.name))
    return withhold(evidence, 'its heading suggests that it names the person')
  if (proposed.system !== undefined) return findDates(evidence) ?? findPersonCodes(evidence)
  return (
    findDates(evidence) ??
    findHighAges(evidence) ??
    findPersonNumbers(evidence) ??
    findLongNumbers(evidence) ??
    findNames(evidence) ??
    findClusters(evidence) ??
    findCountedDates(evidence) ??
    findPossibleAges(evidence) ??
    findAmbiguousNumbers(evidence)
  )
}

/** Finds a column of dates, and dates or high ages among the values that would be proposed. */
function findDates({ column, proposed, values }: Evidence): Concern | undefined {
  const texts = values.map(({ text }) => text)
  if (areDates(texts) || areCalendarParts(headingWords(column), numbersIn(values)))
    return { action: 'leave-out', reason: 'its values look like dates or parts of dates' }
  if (proposed.values?.some((text) => isClearDate(text) || HIGH_AGE_IN_WORDS.test(text)))
    return { action: 'leave-undeclared', reason: 'some values look like dates or ages over 89' }
  return undefined
}

/** Finds years and ages that can show an age over 89, and proposes to convert their column. */
function findHighAges({ column, values, thisYear }: Evidence): Concern | undefined {
  const numbers = numbersIn(values)
  const areYears = numbers.every((year) => isYear(year, thisYear))
  // A conversion would stop at a cell that is no number.
  const isConvertible = numbers.length === values.length
  if (areYears && numbers.some((year) => year <= thisYear - OLDEST_AGE)) {
    const action = isConvertible ? 'take-year' : 'leave-undeclared'
    return { action, reason: 'its values look like years that can show an age over 89' }
  }
  if (AGE_HEADING.test(headingWords(column)) && mayBeHighAges(numbers)) {
    const action = isConvertible ? 'take-age' : 'leave-undeclared'
    return { action, reason: 'its values look like ages, some of them over 89' }
  }
  return undefined
}

/**
 * Whether the numbers can be ages in years, one of them over 89. One number may lie outside a human
 * life, as a code for "unknown" does.
 */
function mayBeHighAges(numbers: readonly number[]): boolean {
  const ages = numbers.filter((number) => number >= 0 && number <= HUMAN_AGE_MAX)
  return ages.length >= numbers.length - 1 && ages.some((age) => age >= OLDEST_AGE)
}

/** Whether the numbers can be adults' ages in months, one of them over 89 years. */
function mayBeHighAgesInMonths(numbers: readonly number[]): boolean {
  const { min, max } = extremes(numbers)
  const areAdultAges = min >= ADULT_AGE * MONTHS_IN_YEAR && max <= HUMAN_AGE_MAX * MONTHS_IN_YEAR
  return areAdultAges && max >= OLDEST_AGE * MONTHS_IN_YEAR
}

/** Finds a column that numbers people, whether each has one row or several. */
function findPersonNumbers(evidence: Evidence): Concern | undefined {
  const { column, proposed, values, runsPerValue, isOneRowEach } = evidence
  const areBareNumbers = proposed.range !== undefined && !hasKnownUnit(evidence)
  if (areBareNumbers && areOnePerPerson(values) && !mayBeDurations(numbersIn(values)))
    return { action: 'leave-out', reason: 'nearly every person has a different whole number' }
  const isGrouped = runsPerValue === 1
  const areRepeatedLabels = (isGrouped && areSerialLabels(values)) || isEvenSequence(values)
  if (column.from === 'Row' && isOneRowEach && areRepeatedLabels) {
    const reason = 'it seems to number people who have several rows; if so, call it patient_id'
    return { action: 'leave-out', reason }
  }
  return undefined
}

/**
 * Finds chart numbers that pass for codes. People share diagnoses, but each has a number of her
 * own.
 */
function findPersonCodes({ values }: Evidence): Concern | undefined {
  const onePersonValues = values.filter(({ people }) => people.length === 1).map(({ text }) => text)
  const countMin = Math.max(DISTINCT_MIN.personCodes, values.length * NEARLY_ALL)
  if (onePersonValues.length < countMin || !haveOneWidth(onePersonValues)) return undefined
  return { action: 'leave-out', reason: 'nearly every person has a different code of one length' }
}

/**
 * Whether numbers may be durations, which span orders of magnitude. Numbers of people are dense,
 * sorted or of one width.
 */
function mayBeDurations(numbers: readonly number[]): boolean {
  const { min, max } = extremes(numbers)
  const isDense = numbers.length * 2 > max - min
  if (isDense || areAscending(numbers) || haveOneWidth(numbers.map(String))) return false
  return max >= min * 10 && max <= DAYS_IN_CENTURY
}

/** Whether nine in ten texts have the same length. */
function haveOneWidth(texts: readonly string[]): boolean {
  const widths = texts.map(({ length }) => length).sort((a, b) => a - b)
  const median = widths[Math.floor(widths.length / 2)]
  return widths.filter((width) => width === median).length >= widths.length * NEARLY_ALL
}

/** Whether nine in ten numbers are greater than the one before. */
function areAscending(numbers: readonly number[]): boolean {
  const rises = numbers.slice(1).filter((number, at) => number > numbers[at]!)
  return rises.length >= (numbers.length - 1) * NEARLY_ALL
}

const extremes = (numbers: readonly number[]): Range => ({
  min: numbers.reduce((a, b) => Math.min(a, b), Infinity),
  max: numbers.reduce((a, b) => Math.max(a, b), -Infinity),
})

/** Whether the source says that the numbers are measured, as the heading `Weight (kg)` does. */
const hasKnownUnit = ({ proposed }: Evidence): boolean =>
  proposed.unit !== undefined && proposed.unit !== ANY_UNIT

/** Whether nine in ten numbers are whole, and belong to one person alone. */
function areOnePerPerson(values: readonly TalliedValue[]): boolean {
  const numbers = values.filter(({ number }) => number !== undefined)
  const onePersonValues = numbers.filter(
    ({ number, people }) => people.length === 1 && isWhole(number!),
  )
  if (onePersonValues.length < DISTINCT_MIN.personNumbers) return false
  return countOccurrences(onePersonValues) >= countOccurrences(numbers) * NEARLY_ALL
}

/** Whether many rare whole numbers follow each other without a gap. Measurements thin out. */
function isEvenSequence(values: readonly TalliedValue[]): boolean {
  const numbers = numbersIn(values).sort((a, b) => a - b)
  if (numbers.length < DISTINCT_MIN.evenSequence || values.some(isShared)) return false
  return numbers.every((number, at) => number === numbers[0]! + at)
}

/** Whether the values count from 1, or are labels such as `P017`. */
function areSerialLabels(values: readonly TalliedValue[]): boolean {
  if (values.length < DISTINCT_MIN.serialLabels) return false
  const countsFromOne = values.every(
    ({ number }) => number !== undefined && isWhole(number - 1) && number <= values.length,
  )
  return countsFromOne || values.every(({ text }) => SERIAL_LABEL.test(text))
}

/**
 * Finds a column of long numbers of which few are round. Postal codes and a spreadsheet's days have
 * five digits, and record numbers more.
 */
function findLongNumbers(evidence: Evidence): Concern | undefined {
  const { column, proposed, values } = evidence
  const isCoding = column.from !== 'Row' && column.path.at(-1)?.name === 'code'
  if (isCoding || hasKnownUnit(evidence)) return undefined
  const longNumbers = values.flatMap(({ text }) => LONG_NUMBER.exec(text)?.[1] ?? [])
  const fiveDigits = longNumbers.filter(({ length }) => length === POSTAL_CODE_DIGITS)
  const moreDigits = longNumbers.filter(({ length }) => length > POSTAL_CODE_DIGITS)
  const commonerKind = fiveDigits.length > moreDigits.length ? fiveDigits : moreDigits
  // Round numbers pass for amounts, unless they are long enough to be timestamps in seconds.
  const roundAmounts = commonerKind.filter(
    (digits) => digits.endsWith('00') && digits.length < TIMESTAMP_DIGITS_MIN,
  )
  const areMostAlike = commonerKind.length >= values.length * MOST
  const areMostRound = roundAmounts.length * 2 > commonerKind.length
  if (!areMostAlike || areMostRound) return undefined
  const hasCategories = proposed.range === undefined || values.some(isCategory)
  return {
    action: hasCategories ? 'leave-undeclared' : 'leave-out',
    reason: 'its long numbers may be record numbers, postal codes or dates',
  }
}

/**
 * Finds names and initials. In a column of names most people have a rare value, and a common name
 * would pass for a category.
 */
function findNames({ column, proposed, values, isOneRowEach }: Evidence): Concern | undefined {
  if (values.filter(({ text }) => ONE_INITIAL.test(text)).length >= DISTINCT_MIN.singleInitials)
    return { action: 'leave-out', reason: 'its values look like initials' }
  if (proposed.range !== undefined || !isOneRowEach || column.pick === 'all') return undefined
  const rareValues = values.filter((value) => !isShared(value))
  const areMostRare = countOccurrences(rareValues) * 2 > countOccurrences(values)
  if (rareValues.length >= DISTINCT_MIN.rareNames && areMostRare) {
    const reason = 'most people have a rare value, as in a column of names or places'
    return { action: 'leave-undeclared', reason }
  }
  if (values.filter(({ text }) => SEVERAL_INITIALS.test(text)).length > ABBREVIATIONS_MAX)
    return { action: 'leave-undeclared', reason: 'its values look like initials' }
  return undefined
}

/**
 * Finds a column by which the rows are grouped. An export lists the rows of one person, family or
 * site together, while measurements come mixed.
 */
function findClusters(evidence: Evidence): Concern | undefined {
  const { column, values, runsPerValue, thisYear } = evidence
  if (column.from !== 'Row' || runsPerValue > CLUSTER.runsMax || hasKnownUnit(evidence))
    return undefined
  const peopleCount = values.reduce((sum, { people }) => sum + people.length, 0)
  if (values.length < CLUSTER.countMin || peopleCount < values.length * CLUSTER.peopleMin)
    return undefined
  const numbers = numbersIn(values)
  const areYears = numbers.length > 0 && numbers.every((year) => isYear(year, thisYear))
  if (areYears || !numbers.every(isWhole)) return undefined
  return withhold(evidence, 'the rows are grouped by it, as by people, families or places')
}

/** Finds the dates and high ages that statistics programs store as counts of days or months. */
function findCountedDates(evidence: Evidence): Concern | undefined {
  const { column, values } = evidence
  const numbers = numbersIn(values)
  if (column.from !== 'Row' || numbers.length < DISTINCT_MIN.countedDates) return undefined
  if (mayBeHighAgesInMonths(numbers) && AGE_HEADING.test(headingWords(column)))
    return withhold(evidence, 'its values look like ages in months, some over 89 years')
  if (hasKnownUnit(evidence) || !numbers.every(Number.isInteger)) return undefined
  // Numbers near zero pass for durations, and mostly round ones for cell counts.
  const areFarFromZero = numbers.every(
    (days) => Math.abs(days) > DURATION_DAYS_MAX && Math.abs(days) < DAYS_IN_CENTURY,
  )
  const roundNumbers = numbers.filter((days) => days % 10 === 0)
  if (!areFarFromZero || roundNumbers.length * 2 > numbers.length) return undefined
  return { action: 'leave-out', reason: 'its values look like dates, in days since 1960 or 1970' }
}

/** Asks about numbers that may be ages over 89. Nothing tells those from a pulse or a weight. */
function findPossibleAges({ column, values }: Evidence): Concern | undefined {
  if (column.from !== 'Row' || !mayBeHighAges(numbersIn(values))) return undefined
  return { action: 'check', reason: 'if these numbers are ages, they need take: age' }
}

/**
 * Asks about numbers that may be ages in months, days of the month or identifiers. It withholds
 * nothing, since measurements can have each of these distributions too.
 */
function findAmbiguousNumbers(evidence: Evidence): Concern | undefined {
  const { column, values } = evidence
  const numbers = numbersIn(values)
  if (column.from !== 'Row' || numbers.length < DISTINCT_MIN.ambiguousNumbers) return undefined
  const ask = (kind: string): Concern => ({
    action: 'check',
    reason: `if these numbers are ${kind}, delete the column`,
  })
  const { min, max } = extremes(numbers)
  if (mayBeHighAgesInMonths(numbers)) return ask('ages in months, some over 89 years')
  if (hasKnownUnit(evidence) || !numbers.every(Number.isInteger)) return undefined
  const spansMonth = min === 1 && max === 31
  if (spansMonth && numbers.length >= DISTINCT_MIN.daysOfMonth) return ask('days of the month')
  const isLongAscent = numbers.length >= DISTINCT_MIN.ascendingNumbers && areAscending(numbers)
  if (areOnePerPerson(values) || isLongAscent)
    return ask('identifiers of people, families or places')
  return undefined
}

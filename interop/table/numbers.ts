/**
 * Reads a column of numbers: decimal marks, thousands separators, exponents, units and open ends.
 */
import { ambiguous, invalid } from './cells.ts'
import type { ParsedCells, Problem } from './cells.ts'
import type { DecimalMark } from './options.ts'
import { isUnit } from './units.ts'

export interface NumberRules {
  /** The user's choice, which excludes the other mark. */
  readonly decimal?: DecimalMark | undefined
  /** The mark to assume for a cell such as 1.234 if its column does not settle it. */
  readonly assumed?: ((text: string) => DecimalMark | undefined) | undefined
  /** Drop a common unit, leading zeros, and `.0` from a column of whole numbers. */
  readonly simplify?: boolean
  readonly wholeOnly?: boolean
  /** Accept top-coded and bottom-coded whole numbers. */
  readonly openEnds?: boolean
  /** The cells come from a workbook, which stores 96.0 as 96. */
  readonly typed?: boolean
}

/** The anonymization kernel computes exactly with this many digits. */
const DIGITS_MAX = 15
/** A longer text is no number: it could round to Infinity, and trimming its zeros is quadratic. */
const LENGTH_MAX = 128
/** The significant digits that survive the noise of a 32-bit and of a 64-bit float. */
const FLOAT_DIGITS = { single: 7, double: 12 } as const
/** More decimal places than this are taken for floating-point noise. */
const MEASURED_PLACES_MAX = 9
/** Neighbours with more decimal places than this give no pattern for a whole number to follow. */
const PADDED_PLACES_MAX = 2
const PLAIN = /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/

/**
 * Matches a number. Its groups are the sign, the whole part, its thousands separator, the places
 * and the exponent.
 */
const grammar = (mark: string, group: string): RegExp =>
  new RegExp(
    `^([-+]?)(\\d*|[1-9]\\d{0,2}([${group} '’])\\d{3}(?:\\3\\d{3})*)(?:[${mark}](\\d+))?(?:e([-+]?\\d{1,2}))?$`,
    'i',
  )
/** What may separate thousands beside each decimal mark. */
const THOUSANDS_SEPARATORS = { point: /[, '’]/, comma: /[. '’]/ }
const GRAMMARS = { point: grammar('.', ','), comma: grammar(',', '.') }

/** The number without exponent or grouping and with a decimal point, if the text is one. */
export function parseNumber(text: string, mark: DecimalMark): string | undefined {
  if (text.length > LENGTH_MAX) return undefined
  if (mark === 'point' && PLAIN.test(text)) return text
  const match = GRAMMARS[mark].exec(text.normalize('NFKC').replace(/^[−–]/, '-'))
  if (match === null) return undefined
  const [, sign, grouped = '', , places = '', exponent] = match
  const whole = grouped.replaceAll(/\D/g, '')
  if (whole + places === '') return undefined
  // The exponent moves the point, and zeros fill the gap on either side.
  const point = whole.length + Number(exponent ?? 0)
  const digits = '0'.repeat(Math.max(0, -point)) + (whole + places).padEnd(point, '0')
  const cut = Math.max(0, point)
  const wholePart = digits.slice(0, cut).replace(/^0+/, '') || '0'
  const fraction = exponent === undefined ? digits.slice(cut) : digits.slice(cut).replace(/0+$/, '')
  const magnitude = fraction === '' ? wholePart : `${wholePart}.${fraction}`
  return sign === '-' ? `-${magnitude}` : magnitude
}

export const isNumber = (text: string): boolean =>
  (parseNumber(text, 'point') ?? parseNumber(text, 'comma')) !== undefined

/** The decimal marks that some text proves, by being a number only with that mark. */
export function provenMarks(texts: readonly string[]): DecimalMark[] {
  const proves = (mark: DecimalMark, other: DecimalMark): boolean =>
    texts.some(
      (text) =>
        /[.,．]/.test(text) &&
        parseNumber(text, mark) !== undefined &&
        parseNumber(text, other) === undefined,
    )
  const marks: DecimalMark[] = []
  if (proves('point', 'comma')) marks.push('point')
  if (proves('comma', 'point')) marks.push('comma')
  return marks
}

/** A number and its unit or currency, if the text has one. */
export function splitUnit(text: string): readonly [number: string, unit: string] | undefined {
  const currency = /^([$€£]) ?(.+)$/.exec(text)
  if (currency !== null) return isNumber(currency[2]!) ? [currency[2]!, currency[1]!] : undefined
  const match = /^([-+]?[\d.,' ]{0,24}\d) ?(\D.{0,15})$/.exec(text)
  // 2d, 3m and 4S are more often codes than amounts.
  if (match === null || /\d[a-z]$/i.test(text) || !isUnit(match[2]!)) return undefined
  return isNumber(match[1]!) ? [match[1]!, match[2]!.toLowerCase()] : undefined
}

const OPEN_ENDS: readonly (readonly [RegExp, (bound: number) => string])[] = [
  [/^(?:>|over|above|older than) ?(\d{1,6})$/, (bound) => `${bound + 1}+`],
  [/^(?:>=|=>|≥) ?(\d{1,6})$/, (bound) => `${bound}+`],
  [/^(\d{1,6}) ?(?:\+|plus|(?:or|and|&) (?:older|over|above|more|up))$/, (bound) => `${bound}+`],
  [/^(?:<|under|below|less than) ?([1-9]\d{0,5})$/, (bound) => `<=${bound - 1}`],
  [/^(?:<=|≤) ?(\d{1,6})$/, (bound) => `<=${bound}`],
]

/** `90+` for `> 89` or `90 and over`, and `<=17` for `under 18`. */
export function parseOpenEnd(text: string): string | undefined {
  const bare = text.toLowerCase().replace(/ ?(?:years?|yrs?)\b/, '')
  for (const [pattern, spell] of OPEN_ENDS) {
    const match = pattern.exec(bare)
    if (match !== null) return spell(Number(match[1]))
  }
  return undefined
}

const decimalPlacesOf = (number: string): number =>
  number.includes('.') ? number.length - number.indexOf('.') - 1 : 0
const wholeDigitsOf = (number: string): number => /\d+/.exec(number)![0].length

type Cell = string | Problem

/** A cell's number and the decimal mark with which it was read, or why it has none. */
type CellReading =
  | { readonly cell: string; readonly mark: DecimalMark }
  | { readonly cell: Problem; readonly mark?: undefined }

const MARK_IN_DOUBT = ambiguous(
  'a number may have a decimal mark or a thousands separator',
  'name the decimal mark with --decimal point or --decimal comma',
)

const isFraction = (cell: Cell): boolean => typeof cell === 'string' && /\.\d*[1-9]/.test(cell)

/** Reads a column's numbers. The decimal mark of a doubtful cell is settled by the other cells. */
export function readNumbers(sourceTexts: readonly string[], rules: NumberRules): ParsedCells {
  const { simplify = false, wholeOnly = false, openEnds = false } = rules
  const notes = new Set<string>()
  const { texts, unit } = simplify ? withoutUnit(sourceTexts) : { texts: sourceTexts }
  if (unit !== undefined) notes.add(`unit ${unit} removed`)

  const columnMarks = rules.decimal === undefined ? provenMarks(texts) : [rules.decimal]
  const notNumber = invalid(wholeOnly ? 'a whole number' : 'a number')
  const readCells: Cell[] = []
  for (const text of texts) {
    const reading = readCell(text, columnMarks, rules)
    readCells.push(reading === undefined ? notNumber : reading.cell)
    if (reading?.mark === undefined) continue
    if (reading.cell.includes('.')) notes.add(`decimal ${reading.mark}`)
    if (THOUSANDS_SEPARATORS[reading.mark].test(text)) notes.add('thousands separators')
  }
  const evened = evenPlaces(readCells, texts, rules)
  if (evened.wasRounded) notes.add('long fractions rounded')
  let { cells } = evened

  // Refuse fractions where they are not allowed. If none is left, a final `.0` may go.
  if (wholeOnly) cells = cells.map((cell) => (isFraction(cell) ? notNumber : cell))
  if ((simplify || wholeOnly) && !cells.some(isFraction)) {
    cells = cells.map((cell) => (typeof cell === 'string' ? cell.replace(/\.0+$/, '') : cell))
    for (const mark of ['point', 'comma']) notes.delete(`decimal ${mark}`)
  }
  const isDecimal = cells.some((cell) => typeof cell === 'string' && cell.includes('.'))

  // A cell that is no number may still be an open end, such as "> 89".
  if (openEnds) {
    for (const [at, cell] of cells.entries()) {
      const openEnd = cell === notNumber ? parseOpenEnd(sourceTexts[at]!) : undefined
      if (openEnd === undefined) continue
      cells[at] = openEnd
      notes.add(openEnd.endsWith('+') ? 'top-coded' : 'bottom-coded')
    }
  }
  return { type: isDecimal ? 'decimal' : 'integer', cells, notes: [...notes] }
}

/** Reads one cell with each decimal mark that the user allows. Undefined if it is no number. */
function readCell(
  text: string,
  columnMarks: readonly DecimalMark[],
  rules: NumberRules,
): CellReading | undefined {
  const withPoint = rules.decimal === 'comma' ? undefined : parseNumber(text, 'point')
  const withComma = rules.decimal === 'point' ? undefined : parseNumber(text, 'comma')
  if (withPoint === undefined)
    return withComma === undefined ? undefined : { cell: withComma, mark: 'comma' }
  if (withComma === undefined || withComma === withPoint) return { cell: withPoint, mark: 'point' }
  const mark = settleMark(text, columnMarks, rules)
  if (mark === undefined) return { cell: MARK_IN_DOUBT }
  return { cell: mark === 'point' ? withPoint : withComma, mark }
}

/** The mark for a cell such as 1.234. Undefined if the column proves both, or nothing tells. */
function settleMark(
  text: string,
  columnMarks: readonly DecimalMark[],
  rules: NumberRules,
): DecimalMark | undefined {
  if (columnMarks.length === 0) return rules.assumed?.(text)
  return columnMarks.length === 1 ? columnMarks[0] : undefined
}

/** Takes off the first unit that occurs, unless some number has none. Other units do not fit. */
function withoutUnit(texts: readonly string[]): {
  texts: readonly string[]
  unit?: string | undefined
} {
  if (texts.some(isNumber)) return { texts }
  const singular = (unit: string): string => unit.replace(/(?<=..)s$/, '')
  let common: string | undefined
  const bare = texts.map((text) => {
    const amount = splitUnit(text)
    if (amount === undefined) return text
    const [number, unit] = amount
    common ??= unit
    return singular(unit) === singular(common) ? number : text
  })
  return { texts: bare, unit: common }
}

/**
 * Rounds to 7 digits if the number is a 32-bit float of those, and else to 12. Drops final zeros.
 */
function withoutFloatNoise(number: string, placesMax: number): string {
  const exact = Number(number)
  const single = Number(exact.toPrecision(FLOAT_DIGITS.single))
  const short =
    Math.fround(single) === exact ? single : Number(exact.toPrecision(FLOAT_DIGITS.double))
  return short
    .toFixed(Math.min(placesMax, Math.max(0, FLOAT_DIGITS.double - wholeDigitsOf(number))))
    .replace(/(\.\d*?)0+$/, '$1')
    .replace(/\.$/, '')
    .replace(/^-0$/, '0')
}

/**
 * Rounds floating-point noise away if the column has too many digits. A whole number that has lost
 * its written form (rounded, with an exponent, or in a workbook) gets the places of its neighbours.
 */
function evenPlaces(
  cells: readonly Cell[],
  texts: readonly string[],
  { typed }: NumberRules,
): { cells: Cell[]; wasRounded: boolean } {
  const largestOf = (measure: (number: string) => number): number =>
    cells.reduce((max, cell) => (typeof cell === 'string' ? Math.max(max, measure(cell)) : max), 0)
  const placesMax = Math.max(0, DIGITS_MAX - largestOf(wholeDigitsOf))
  const isTooLong = largestOf(decimalPlacesOf) > placesMax
  const hasNoise = (cell: Cell): cell is string =>
    isTooLong &&
    typeof cell === 'string' &&
    decimalPlacesOf(cell) > Math.min(placesMax, MEASURED_PLACES_MAX)
  const rounded = cells.map((cell) => (hasNoise(cell) ? withoutFloatNoise(cell, placesMax) : cell))
  const fewestPlaces = rounded
    .flatMap((cell) => (typeof cell === 'string' ? decimalPlacesOf(cell) : []))
    .filter((places) => places > 0)
    .reduce((min, places) => Math.min(min, places), Infinity)
  // If no neighbour has decimal places, `fewestPlaces` is infinite, and nothing is padded.
  const padded = rounded.map((cell, at) => {
    if (typeof cell !== 'string' || cell.includes('.') || fewestPlaces > PADDED_PLACES_MAX)
      return cell
    const isRespelled = typed === true || cell !== cells[at] || /e/i.test(texts[at]!)
    return isRespelled ? `${cell}.${'0'.repeat(fewestPlaces)}` : cell
  })
  return { cells: padded, wasRounded: cells.some(hasNoise) }
}

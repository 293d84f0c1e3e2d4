/** GS1 application identifiers (AIs): their lengths, and the rules of the values that we use. */
import { refuseElement } from './errors.ts'

/** The first two digits of an AI decide its length, so a reader can skip one that it does not use. */
const AI =
  /^(?:0[0-3]|1[0-35-7]|2[0-2]|3[07]|9\d|(?:2[3-5]|4[0-2]|71)\d|(?:3[1-69]|43|7[02]|8[0-2])\d\d)/

/** Values of these lengths need no separator after them. */
const PREDEFINED: readonly (readonly [RegExp, number])[] = [
  [/^00/, 18],
  [/^0[1-3]/, 14],
  [/^1[1-7]|^3[1-6]/, 6],
  [/^20/, 2],
  [/^41/, 13],
]

export const leadingAi = (text: string): string | undefined => AI.exec(text)?.[0]

export const predefinedLength = (ai: string): number | undefined =>
  PREDEFINED.find(([pattern]) => pattern.test(ai))?.[1]

/** The check digit that follows these digits in a GTIN, SSCC or GLN. */
export function checkDigit(digits: string): string {
  const sum = [...digits].reduce((sum, d, at) => sum + +d * ((digits.length - at) % 2 ? 3 : 1), 0)
  return String((10 - (sum % 10)) % 10)
}

/** Whether the text is a lot or serial number: 1 to 20 characters of GS1's set 82. */
export const isLotOrSerial = (text: string): boolean => /^[!"%-?A-Z_a-z]{1,20}$/.test(text)

/** Throws `GS1_CODE_INVALID` or `GS1_CHECK_DIGIT`. */
export function checkElement(ai: string, value: string): void {
  if (leadingAi(ai) !== ai) refuseElement(ai, 'is not one that GS1 defines')
  if (value === '') refuseElement(ai, 'has no value')
  const length = predefinedLength(ai)
  if (length !== undefined && (value.length !== length || /\D/.test(value)))
    refuseElement(ai, `must have ${length} digits`)
  if (/^(0|41)/.test(ai) && checkDigit(value.slice(0, -1)) !== value.at(-1))
    refuseElement(ai, 'has a wrong check digit', 'GS1_CHECK_DIGIT')
  if (ai !== '10' && ai !== '21') return
  if (value.length > 20)
    refuseElement(ai, 'has more than 20 characters; the scanner may have dropped a separator')
  if (!isLotOrSerial(value)) refuseElement(ai, 'has a character that GS1 does not allow')
}

/** YYMMDD as YYYY-MM-DD, from 49 years ago to 50 years ahead. Day 00 is the last of the month. */
export function expiryDate(value: string, nowMs: number): string {
  const first = new Date(nowMs).getUTCFullYear() - 49
  const year = first + ((((Number(value.slice(0, 2)) - first) % 100) + 100) % 100)
  const month = Number(value.slice(2, 4))
  const day = Number(value.slice(4))
  const last = new Date(Date.UTC(year, month, 0)).getUTCDate()
  if (month < 1 || month > 12 || day > last) refuseElement('17', 'is not a date as YYMMDD')
  return `${year}-${value.slice(2, 4)}-${String(day || last).padStart(2, '0')}`
}

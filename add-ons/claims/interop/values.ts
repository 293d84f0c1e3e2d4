/** Exact amounts, quantities and dates, and the limits that both formats share. */
import { invalid, refusal, type ClaimPosition } from './errors.ts'
import type { Cents, Claim, Days } from './model.ts'

/** Fifteen digits pass through a JSON number unchanged. */
const DIGITS_MAX = 15
const DECIMAL = /^([+-]?)(?=\.?\d)(\d{0,30})(?:\.(\d{0,30}))?(?:e([+-]?\d{1,2}))?$/i
const LIST_LIMITS = { lines: 999, diagnoses: 100, records: 100 } as const

/** Decimal text as a whole number of `10 ** -decimals`. */
function scaled(text: string, decimals: number, place: ClaimPosition): number {
  const refuse = (rule: string): Error => refusal('CLAIM_FILE_AMOUNT', place, rule)
  const match = DECIMAL.exec(text)
  if (match === null) throw refuse(text === '' ? 'is missing' : 'is not a number like 1234.50')
  const [, sign, whole, fraction = '', exponent = '0'] = match
  const shift = decimals + Number(exponent) - fraction.length
  const digits = BigInt(whole + fraction)
  const power = 10n ** BigInt(Math.abs(shift))
  if (shift < 0 && digits % power !== 0n) throw refuse(`has more than ${decimals} decimals`)
  const value = shift < 0 ? digits / power : digits * power
  if (String(value).length > DIGITS_MAX) throw refuse('is too large')
  return Number(sign === '-' ? -value : value)
}

export const parseCents = (text: string, place: ClaimPosition): Cents => scaled(text, 2, place)

export function parseCharge(text: string, place: ClaimPosition): Cents {
  const cents = parseCents(text, place)
  if (cents < 0) throw refusal('CLAIM_FILE_AMOUNT', place, 'must not be negative')
  return cents
}

export function parseUnits(text: string, place: ClaimPosition): number {
  const thousandths = scaled(text, 3, place)
  if (thousandths <= 0) throw refusal('CLAIM_FILE_AMOUNT', place, 'must be above zero')
  return thousandths / 1000
}

export const thousandthsOf = (units: number): bigint => BigInt(Math.round(units * 1000))

/** `cents * numerator / denominator`, rounded half up. */
export const share = (cents: Cents, numerator: bigint, denominator: bigint): bigint =>
  (BigInt(cents) * numerator * 2n + denominator) / (denominator * 2n)

export function formatCents(cents: Cents): string {
  const digits = String(Math.abs(cents)).padStart(3, '0')
  return `${cents < 0 ? '-' : ''}${digits.slice(0, -2)}.${digits.slice(-2)}`
}

/** `place` is blamed for an overflow. */
export function sum(amounts: readonly Cents[], place: ClaimPosition): Cents {
  const total = amounts.reduce((all, each) => all + BigInt(each), 0n)
  if (String(total < 0n ? -total : total).length <= DIGITS_MAX) return Number(total)
  throw refusal('CLAIM_FILE_AMOUNT', place, 'has parts whose sum is too large')
}

/** Refuses a total that is not the sum of `parts`, which `what` names. */
export function balance(
  total: Cents,
  parts: readonly Cents[],
  place: ClaimPosition,
  what: string,
): void {
  const found = sum(parts, place)
  if (found === total) return
  const rule = `is ${formatCents(total)}, but ${what} is ${formatCents(found)}`
  throw refusal('CLAIM_FILE_UNBALANCED', place, rule)
}

/** The day of `CCYYMMDD`, `YYYY-MM-DD` or a FHIR dateTime, in the time zone that it is written in. */
export function dayOf(text: string): string | undefined {
  const day = /^(\d{4})-?(\d\d)-?(\d\d)(?:$|T)/.exec(text)?.slice(1).join('-')
  return day !== undefined && new Date(day).toJSON()?.startsWith(day) ? day : undefined
}

export function serviceDays(first: string, last: string, place: ClaimPosition): Days {
  const date = dayOf(first)
  const endDate = dayOf(last)
  if (date === undefined || endDate === undefined)
    throw invalid(place, 'must give the date of service, as a valid year, month and day')
  if (endDate < date) throw invalid(place, 'ends before it starts')
  return { date, endDate }
}

/** Billing systems often drop the leading zero. */
export function revenueCodeOf(text: string, place: ClaimPosition): string {
  if (!/^\d{3,4}$/.test(text)) throw invalid(place, 'must be a revenue code of four digits')
  return text.padStart(4, '0')
}

export const unique = <T>(items: readonly T[]): T[] => [...new Set(items)]

export function limited<T>(items: T[], kind: keyof typeof LIST_LIMITS, place: ClaimPosition): T[] {
  if (items.length <= LIST_LIMITS[kind]) return items
  throw refusal('CLAIM_FILE_TOO_LARGE', place, `has more than ${LIST_LIMITS[kind]} ${kind}`)
}

/** The rules of a claim in either format. */
export function checked(claim: Claim, place: ClaimPosition): Claim {
  const { lines, records, currency } = claim
  if (lines.length === 0) throw invalid(place, 'has no service line')
  if (unique(lines.map(({ number }) => number)).length < lines.length)
    throw invalid(place, 'has two lines with the same number')
  if (!/^[A-Z]{3}$/.test(currency)) throw invalid(place, 'needs a currency code like USD')
  limited([...records], 'records', place)
  return claim
}

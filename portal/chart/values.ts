/** Puts FHIR's data types into words. Each function gives '' for what it cannot read. */
import { text } from '../text/chart.ts'
import { LOCALE } from '../text/common.ts'
import { isObject, joined, listOf, lookUp, objectOf, textOf, textsAt } from './json.ts'
import type { Json } from './json.ts'

/** 0.004 must not become 0. */
const NUMBER = new Intl.NumberFormat(LOCALE, {
  maximumFractionDigits: 2,
  maximumSignificantDigits: 4,
  roundingPriority: 'morePrecision',
})
const DAY = new Intl.DateTimeFormat(LOCALE, { dateStyle: 'medium', timeZone: 'UTC' })
const MONTH = new Intl.DateTimeFormat(LOCALE, { month: 'short', year: 'numeric', timeZone: 'UTC' })
const DATE = /^(\d{4})(-\d\d)?(-\d\d)?(?:T(\d\d:\d\d)(:\d\d)?[\d.:Z+-]*)?$/

/** `entered-in-error` or `birthPlace` as words. */
export function humanize(name: string): string {
  const words = name.replaceAll(/(?<=[a-z])(?=[A-Z])|[-_]/g, ' ').toLowerCase()
  return words.charAt(0).toUpperCase() + words.slice(1)
}

export const numberWords = (value: unknown): string =>
  typeof value === 'number' ? NUMBER.format(value) : textOf(value)

/** The clock time as written, taken as UTC, so that no reader's time zone moves the day. */
export function writtenMs(date: string): number {
  const [, year, month = '-01', day = '-01', time = '00:00', seconds = ''] = DATE.exec(date) ?? []
  return year === undefined ? NaN : Date.parse(`${year}${month}${day}T${time}${seconds}Z`)
}

export const dayWords = (ms: number): string => DAY.format(ms)

/** In the precision in which it was written. Anything else stays as it is. */
export function dateWords(date: string, { withTime = false } = {}): string {
  const [, , month, day, time] = DATE.exec(date) ?? []
  const ms = writtenMs(date)
  // A day such as 30 February would be shown as another one.
  if (month === undefined || Number.isNaN(ms)) return date
  if (day === undefined) return MONTH.format(ms)
  if (new Date(ms).getUTCDate() !== -Number(day)) return date
  return joined([DAY.format(ms), withTime ? (time ?? '') : ''], ', ')
}

/** A CodeableConcept or a Coding. SNOMED's tags, such as "(disorder)", mean nothing to a patient. */
export function conceptWords(value: unknown): string {
  const [first] = listOf(value)
  const [words = textOf(first)] = ['text', 'coding.display', 'display'].flatMap((path) =>
    textsAt(first, path),
  )
  return words.replace(/ \((?:disorder|finding|procedure|situation|regime\/therapy)\)$/, '')
}

export const codesOf = (value: unknown): string[] =>
  typeof value === 'string'
    ? [value]
    : [...textsAt(value, 'coding.code'), ...textsAt(value, 'code')]

/** As `conceptWords`, but a code is better than nothing. */
export function conceptOrCode(value: unknown): string {
  const [code = ''] = codesOf(value)
  return conceptWords(value) || (/^[a-z-]+$/.test(code) ? humanize(code) : code)
}

export function unitWords(quantity: unknown): string {
  const { unit, code } = objectOf(quantity)
  const written = textOf(unit) || textOf(code)
  if (written === '1') return ''
  return lookUp(text.units, written) ?? written.replaceAll(/[{}]/g, '')
}

export function quantityWords(quantity: unknown): string {
  const { value, comparator, currency } = objectOf(quantity)
  const number = numberWords(value)
  return number && joined([textOf(comparator), number, unitWords(quantity), textOf(currency)])
}

export function rangeWords(range: unknown): string {
  const [low, high] = ['low', 'high'].map((end) => quantityWords(objectOf(range)[end]))
  if (low && high) return text.between(low, high)
  return low ? text.atLeast(low) : high ? text.atMost(high) : ''
}

function periodWords({ start, end }: Json): string {
  const [from, to] = [start, end].map((each) => dateWords(textOf(each), { withTime: true }))
  if (from && to) return from === to ? from : text.between(from, to)
  return from ? text.from(from) : to ? text.upTo(to) : ''
}

export function nameWords(name: unknown): string {
  const parts = ['prefix', 'given', 'family', 'suffix'].flatMap((part) => textsAt(name, part))
  return joined(parts) || textOf(objectOf(name)['text']) || textOf(name)
}

/** The name in use, before earlier ones. */
export function personName(json: Json): string {
  const names = listOf(json['name'])
  const isPast = (name: unknown): boolean => /^(?:old|maiden)$/.test(textOf(objectOf(name)['use']))
  return nameWords(names.find((name) => !isPast(name)) ?? names[0])
}

function addressWords(address: Json): string {
  const parts = ['line', 'city', 'district', 'state', 'postalCode', 'country']
  const lines = parts.flatMap((part) => textsAt(address, part))
  return joined(lines, ', ') || textOf(address['text'])
}

function ratioWords({ numerator, denominator }: Json): string {
  const [a, b] = [quantityWords(numerator), quantityWords(denominator)]
  return a && b ? (unitWords(denominator) ? text.per(a, b) : `${a}:${b}`) : ''
}

/** The elements of each type that fits on a line. An object with any other is shown in full. */
const SHAPES: readonly (readonly [string, (json: Json) => string])[] = [
  ['coding text', conceptOrCode],
  ['system version code display userSelected', conceptOrCode],
  ['value comparator unit system code currency', quantityWords],
  ['low high', rangeWords],
  ['start end', periodWords],
  ['numerator denominator', ratioWords],
  ['text prefix given family suffix', nameWords],
  ['text line city district state postalCode country', addressWords],
]
const KEYED = SHAPES.map(([keys, words]) => ({ keys: new Set(keys.split(' ')), words }))

/** One line for a primitive or a simple data type, which is recognised by its elements. */
export function valueWords(value: unknown): string {
  if (typeof value === 'boolean') return value ? text.yes : text.no
  if (typeof value === 'string') return dateWords(value.trim(), { withTime: true })
  if (!isObject(value)) return numberWords(value)
  const own = Object.keys(value).filter((key) => !/^(?:id|extension|_.*)$/.test(key))
  return KEYED.find(({ keys }) => own.every((key) => keys.has(key)))?.words(value) ?? ''
}

/** The `value[x]` of an Observation or of one of its components. */
export function resultWords(json: Json): string {
  const key = Object.keys(json).find((each) => /^value[A-Z]/.test(each))
  if (key !== undefined) return valueWords(json[key])
  const reason = conceptOrCode(json['dataAbsentReason'])
  return reason && text.noResult(reason)
}

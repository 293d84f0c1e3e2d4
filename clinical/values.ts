/** Puts FHIR's data types into words. Each function gives '' for what it cannot read. */
import { text } from './words/words.ts'
import { codeSystemUri } from '../primitives/terminology/code-systems.ts'
import { codeName } from './code-names.ts'
import { isObject, joined, listOf, lookUp, objectOf, textAt, textOf, textsAt } from './json.ts'
import { valuesAt, type Json } from './json.ts'

/**
 * The format of numbers. 0.004 must not become 0, and 1125 must not look like 1.125 to a reader of
 * decimal commas.
 */
const NUMBER = {
  useGrouping: false,
  maximumFractionDigits: 2,
  maximumSignificantDigits: 4,
  roundingPriority: 'morePrecision',
} as const
/** Made on first use, because the first format of a process loads the locale data. */
let numberFormat: Intl.NumberFormat | undefined
/** Captures the year, the month and the day with their hyphens, `hh:mm`, the seconds and the zone. */
const DATE = /^(\d{4})(-\d\d)?(-\d\d)?(?:[T ](\d\d:\d\d)(:\d\d(?:\.\d+)?)?(Z|[+-]\d\d:?\d\d)?)?$/
export const DAY_MS = 86_400_000

/** The words of a text, without case and accents. */
export const foldedWords = (written: string): string[] =>
  written
    .normalize('NFKD')
    .replaceAll(/[\u0300-\u036f'’]/g, '')
    .toLowerCase()
    .match(/[\p{L}\p{M}\p{N}]+/gu) ?? []

export const folded = (written: string): string => foldedWords(written).join(' ')

/** `entered-in-error` or `birthPlace` as words. */
export function humanize(name: string): string {
  const words = name.replaceAll(/(?<=[a-z])(?=[A-Z])|[-_]/g, ' ').toLowerCase()
  return lookUp(text.names, name) ?? words.charAt(0).toUpperCase() + words.slice(1)
}

export function numberWords(value: unknown): string {
  if (typeof value !== 'number') return textOf(value)
  numberFormat ??= new Intl.NumberFormat('en', NUMBER)
  return numberFormat.format(value).replace('.', text.decimalSign)
}

/** The clock time as written, taken as UTC, so that no reader's time zone moves the day. */
export function writtenMs(date: string): number {
  const [, year, month = '-01', day = '-01', time = '00:00', seconds = ''] = DATE.exec(date) ?? []
  return year === undefined ? NaN : Date.parse(`${year}${month}${day}T${time}${seconds}Z`)
}

/** Converts a date to ms for sorting. A time without a zone is UTC, and a non-date is -Infinity. */
export function instantOf(date: string): number {
  const zone = DATE.exec(date)?.[6]
  const ms = zone ? Date.parse(date) : writtenMs(date)
  return Number.isNaN(ms) ? -Infinity : ms
}

/**
 * Whether a date is in the past. A year, month or day has passed only when it is over in every time
 * zone.
 */
export function hasPassed(date: string, nowMs: number): boolean {
  if (instantOf(date) === -Infinity) return false
  const hasTime = date.length > 10
  if (hasTime) return instantOf(date) < nowMs
  const nowInLastZone = new Date(nowMs - DAY_MS / 2).toISOString()
  return date < nowInLastZone.slice(0, date.length)
}

export function dayWords(ms: number): string {
  const day = new Date(ms)
  return `${day.getUTCDate()} ${text.months[day.getUTCMonth()]} ${day.getUTCFullYear()}`
}

let isLocalTime = false

/** Makes all later readings in this page or process write times by this device's clock, or stops that. */
export function setLocalTime(isOn: boolean): void {
  isLocalTime = isOn
}

/**
 * Converts a time to this device's zone. Senders write midnight where they know only the day, which
 * must not become the day before.
 */
function localDate(date: string): string {
  const [, , , , time, , zone] = DATE.exec(date) ?? []
  const ms = instantOf(date)
  if (zone === undefined || ms === -Infinity) return date
  if (time === '00:00') return date.slice(0, 10)
  return new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 16)
}

/** As `writtenMs`, for the clock time that `dateWords` shows. */
export const shownMs = (date: string): number => writtenMs(isLocalTime ? localDate(date) : date)

/** Formats a date in its written precision, and by default in its own zone. Other text is unchanged. */
export function dateWords(
  written: string,
  { withTime = false, isLocal = isLocalTime } = {},
): string {
  const date = isLocal ? localDate(written) : written
  const [, year, month, day, time, , zone] = DATE.exec(date) ?? []
  const ms = writtenMs(date)
  if (month === undefined || Number.isNaN(ms)) return date
  if (day === undefined) return `${text.months[Number(month.slice(1)) - 1]} ${year}`
  // A day such as 30 February would be shown as another one, so it stays as written.
  if (new Date(ms).getUTCDate() !== Number(day.slice(1))) return date
  if (!withTime || time === undefined) return dayWords(ms)
  const zoneWords = zone ? ` UTC${zone.replace(/^(?:Z|.00:?00)$/, '')}` : ''
  return `${dayWords(ms)}, ${time}${zoneWords}`
}

/** The text of a CodeableConcept or Coding, without SNOMED's tags, such as "(disorder)". */
export function conceptWords(value: unknown): string {
  const [first] = listOf(value)
  const words = textAt(first, 'text', 'coding.display', 'display') || textOf(first)
  return words.replace(
    / \((?:disorder|finding|procedure|situation|substance|product|regime\/therapy)\)$/,
    '',
  )
}

export const codesOf = (value: unknown): string[] =>
  typeof value === 'string'
    ? [value]
    : [...textsAt(value, 'coding.code'), ...textsAt(value, 'code')]

/** As `conceptWords`, but a code is better than nothing. */
export function conceptOrCode(value: unknown): string {
  const [code = ''] = codesOf(value)
  const words = conceptWords(value)
  if (words !== '') return words
  const readsAsWords = /^[a-z-]+$/.test(code)
  return readsAsWords ? humanize(code) : code
}

/** Names a code system: in words if it is well known, or else by its abbreviation or its URI. */
function systemWords(uri: string): string {
  const knownName = lookUp(text.systems, uri)
  if (knownName !== undefined) return knownName
  const abbreviation = /\/(icd-[\w-]+|ndc|cvx|cpt)$/.exec(uri)?.[1]
  return abbreviation === undefined ? uri : abbreviation.toUpperCase()
}

/** A code with the name of its system, without which it cannot be looked up. */
export function codeWords(concept: unknown): string {
  const all = valuesAt(concept, 'coding').map((coding) => {
    const written = textAt(coding, 'system')
    const code = textAt(coding, 'code')
    const uri = codeSystemUri(written) ?? written
    return { uri, code, name: codeName(uri, code) }
  })
  // A code whose name is known is preferred to the first one.
  const chosenCoding = all.find((each) => each.name) ?? all.find((each) => each.code)
  if (chosenCoding === undefined) return ''
  const { uri, code, name } = chosenCoding
  const readsAsWords = /^[a-z-]*$/.test(code)
  if (readsAsWords) return humanize(code)
  // C-CDA's placeholder for an observation whose value says it all.
  if (code === 'ASSERTION') return text.results.finding
  const words = text.code(systemWords(uri), code)
  return name ? `${name} (${words})` : words
}

/** A quantity's unit as a reader expects it, such as "× 10^9/L" for UCUM's `10*9/L`. */
export function unitWords(quantity: unknown): string {
  const { unit, code } = objectOf(quantity)
  const written = textOf(unit) || textOf(code)
  if (written === '1') return ''
  if (/^10[*^+]\d/.test(written)) return `× 10^${written.slice(3)}`
  return (
    lookUp(text.units, written.replace('[in_us]', '[in_i]')) ??
    written.replaceAll(/[{}]| \(unit of presentation\)/g, '').replace(/\[IU\]/i, 'IU')
  )
}

export function quantityWords(quantity: unknown): string {
  const { value, comparator, currency } = objectOf(quantity)
  const number = numberWords(value)
  if (number === '') return ''
  return joined([textOf(comparator), number, unitWords(quantity), textOf(currency)])
}

export function rangeWords(range: unknown): string {
  const [low, high] = ['low', 'high'].map((end) => quantityWords(objectOf(range)[end]))
  const unit = ` ${unitWords(objectOf(range)['high'])}`
  if (low && high) {
    // A unit that both ends share is written once.
    const from = low.endsWith(unit) ? low.slice(0, -unit.length) : low
    return text.between(from, high)
  }
  if (low) return text.atLeast(low)
  return high ? text.atMost(high) : ''
}

function periodWords({ start, end }: Json): string {
  const [from, to] = [start, end].map((each) => dateWords(textOf(each), { withTime: true }))
  if (from && to) return from === to ? from : text.between(from, to)
  if (from) return text.from(from)
  return to ? text.upTo(to) : ''
}

export function nameWords(name: unknown): string {
  const parts = ['prefix', 'given', 'family', 'suffix'].flatMap((part) => textsAt(name, part))
  return joined(parts) || textOf(objectOf(name)['text']) || textOf(name)
}

/** 0 for a name in use, 1 for a nickname or a placeholder, and 2 for a former name. */
export function rankName(name: unknown, nowMs: number): number {
  const use = textAt(name, 'use')
  if (/^(?:old|maiden)$/.test(use) || hasPassed(textAt(name, 'period.end'), nowMs)) return 2
  return /^(?:nickname|anonymous|temp)$/.test(use) ? 1 : 0
}

/** The name in use, before earlier ones. */
export function personName(json: unknown, nowMs = Date.now()): string {
  const names = valuesAt(json, 'name').filter(nameWords)
  return nameWords(names.sort((a, b) => rankName(a, nowMs) - rankName(b, nowMs))[0])
}

function addressWords(address: Json): string {
  const parts = ['line', 'city', 'district', 'state', 'postalCode', 'country']
  const lines = parts.flatMap((part) => textsAt(address, part))
  return joined(lines, ', ') || textOf(address['text'])
}

function ratioWords({ numerator, denominator }: Json): string {
  const a = quantityWords(numerator)
  const b = quantityWords(denominator)
  if (!a || !b) return ''
  return unitWords(denominator) ? text.per(a, b) : `${a}:${b}`
}

/** The elements of each type that fits on a line. An object with any other is shown in full. */
const SHAPES: Readonly<Record<string, (json: Json) => string>> = {
  'coding text': conceptOrCode,
  'system version code display userSelected': conceptOrCode,
  'value comparator unit system code currency': quantityWords,
  'low high': rangeWords,
  'start end': periodWords,
  'numerator denominator': ratioWords,
  'text prefix given family suffix': nameWords,
  'text line city district state postalCode country': addressWords,
}
const WRITERS_BY_ELEMENTS = Object.entries(SHAPES).map(([keys, words]) => ({
  keys: new Set(keys.split(' ')),
  words,
}))

/** One line for a primitive or a simple data type, which is recognised by its elements. */
export function valueWords(value: unknown): string {
  if (typeof value === 'boolean') return value ? text.yes : text.no
  if (typeof value === 'string') return dateWords(value.trim(), { withTime: true })
  if (!isObject(value)) return numberWords(value)
  const elements = Object.keys(value).filter((key) => !/^(?:id|extension|_.*)$/.test(key))
  const shape = WRITERS_BY_ELEMENTS.find(({ keys }) => elements.every((key) => keys.has(key)))
  return shape ? shape.words(value) : ''
}

/** A code such as "masked" or "unknown" in the place of a value. */
const isNullFlavor = (concept: unknown): boolean =>
  /^\S*NullFlavor$/.test(textsAt(concept, 'coding.system').join(' ')) &&
  /^(?:MSK|UNK|NI|NA|NAV|ASKU|NASK)$/.test(textAt(concept, 'text', 'coding.code'))

/** The `value[x]` of an Observation or of one of its components. */
export function resultWords(json: Json): string {
  const key = Object.keys(json).find((each) => /^value[A-Z]/.test(each))
  if (key === 'valueCodeableConcept' && isNullFlavor(json[key]))
    return text.noResult(conceptOrCode(json[key]))
  if (key === 'valueQuantity') return quantityWords(json[key])
  if (key !== undefined) return valueWords(json[key])
  const reason = conceptOrCode(json['dataAbsentReason'])
  return reason === '' ? '' : text.noResult(reason)
}

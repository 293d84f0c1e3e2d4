/** Compares the values of a resource with one value of a search, by the parameter's type. */
import { asObject, asText, valuesAt } from '../../../interop/fhir/json.ts'
import { badRequest } from '../../core/refusal.ts'
import { DATE_PREFIXES, dateTest, matchesToken, parseToken } from './matching.ts'
import { splitAt, unescaped, type Token } from './matching.ts'
import type { SearchParameter } from './parameters.ts'

type Test = (value: unknown) => boolean

/** Parses the values of a token parameter, and refuses a malformed one. */
export function tokensIn(name: string, values: readonly string[]): Token[] {
  return values.map((value) => {
    const token = parseToken(value)
    if (token === undefined) throw badRequest(`${name} must be code, system|code, |code or system|`)
    return token
  })
}

/** Letters that Unicode does not decompose. */
const PLAIN_LETTERS: Record<string, string> = { Ø: 'O', Ł: 'L', Đ: 'D', Æ: 'AE', Œ: 'OE', '’': "'" }

/** Normalizes a text for comparison, by removing case, accents and repeated spaces. */
export const folded = (text: string): string =>
  text
    .normalize('NFKD')
    .toUpperCase()
    .replaceAll(/[\u0300-\u036f]|[ØŁĐÆŒ’]/g, (letter) => PLAIN_LETTERS[letter] ?? '')
    .replaceAll(/\s+/g, ' ')
    .trim()

const NAME_PARTS = ['family', 'given', 'prefix', 'suffix']
const ADDRESS_PARTS = ['line', 'city', 'district', 'state', 'postalCode', 'country']

const textsAt = (value: unknown, paths: readonly string[]): string[] =>
  paths.flatMap((path) => valuesAt(value, path)).flatMap((each) => asText(each) ?? [])

/** Lists the searchable texts of a string, a HumanName or an Address. */
export const stringsOf = (value: unknown): string[] =>
  typeof value === 'string' ? [value] : textsAt(value, [...NAME_PARTS, ...ADDRESS_PARTS, 'text'])

/**
 * Folds a text, and puts a space before each word, so that `includes` finds the start of a word.
 */
const asWords = (text: string): string => ` ${folded(text.replaceAll(/[-/,()[\]]/g, ' '))}`

/**
 * Compiles a string search. Without a modifier, a text or a whole name must start with the value.
 * With `:text`, any word of a concept's text may start it.
 */
function stringTest(name: string, modifier: string | undefined, text: string): Test {
  if (modifier === 'exact')
    return (value) => stringsOf(value).some((each) => each.normalize() === text.normalize())
  const wanted = folded(text)
  const words = asWords(text)
  if (wanted === '') throw badRequest(`${name} has an empty value`)
  if (modifier === 'contains')
    return (value) => stringsOf(value).some((each) => folded(each).includes(wanted))
  const startsWord = (each: string): boolean => words !== ' ' && asWords(each).includes(words)
  if (modifier === 'text')
    return (value) =>
      textsAt(value, ['text', 'display', 'coding.display', 'type.text']).some(startsWord)
  const fullNamesOf = (value: unknown): string[] => {
    const given = textsAt(value, ['given'])
    const family = textsAt(value, ['family'])
    const orders = [given.concat(family), given.slice(0, 1).concat(family), family.concat(given)]
    return orders.map((parts) => parts.join(' '))
  }
  return (value) =>
    [...stringsOf(value), ...fullNamesOf(value)].some((each) => folded(each).startsWith(wanted))
}

/** Reads a JSON number, which may be kept as `rawJSON` to preserve its digits. */
function numberOf(value: unknown): number | undefined {
  const number = typeof value === 'number' ? value : Number(asText(asObject(value)?.['rawJSON']))
  return Number.isFinite(number) ? number : undefined
}

/** The least and the greatest value of a number, a Quantity or a Range. */
export function boundsOf(
  element: unknown,
): { readonly low: number; readonly high: number } | undefined {
  const { value = element, comparator, low, high } = asObject(element) ?? {}
  const number = numberOf(value)
  if (number === undefined) {
    const [least, most] = [low, high].map((each) => numberOf(asObject(each)?.['value']))
    if (least === undefined && most === undefined) return undefined
    return { low: least ?? -Infinity, high: most ?? Infinity }
  }
  // The comparator is `<`, `<=`, `>` or `>=`. Without the `=`, the number itself is excluded.
  const [side, orEqual] = asText(comparator) ?? ''
  const smallestStep = Math.abs(number) * Number.EPSILON || Number.MIN_VALUE
  const exclusion = orEqual ? 0 : smallestStep
  if (side === '<') return { low: -Infinity, high: number - exclusion }
  if (side === '>') return { low: number + exclusion, high: Infinity }
  return { low: number, high: number }
}

/**
 * A prefix such as `ge`, the whole part, the fraction and the exponent. A URL turns `+` into a
 * space.
 */
const NUMBER = /^([a-z]{2})?(-?\d{1,40})(?:\.(\d{1,40}))?(?:[eE]([ +-]?\d{1,2}))?$/

/**
 * Compiles a number with an optional prefix. Equality is at the precision of the search: `5.4` is
 * from 5.35 up to 5.45.
 */
function numberTest(text: string): Test | undefined {
  const [, prefix = 'eq', whole, fraction = '', power = '0'] = NUMBER.exec(text) ?? []
  if (whole === undefined) return undefined
  /** The number, plus `by` units in the place after its last digit. */
  const shifted = (by: bigint): number =>
    Number(`${BigInt(whole + fraction) * 10n + by}e${Number(power) - fraction.length - 1}`)
  const from = shifted(-5n)
  const wanted = shifted(0n)
  const to = shifted(5n)
  // `ap` allows a tenth of the number, and at least its precision.
  const margin = Math.max(Math.abs(wanted) / 10, to - wanted)
  const comparisons: Record<string, (low: number, high: number) => boolean> = {
    eq: (low, high) => low >= from && high < to,
    ne: (low, high) => low < from || high >= to,
    gt: (_, high) => high > wanted,
    ge: (_, high) => high >= wanted,
    lt: (low) => low < wanted,
    le: (low) => low <= wanted,
    sa: (low) => low > wanted,
    eb: (_, high) => high < wanted,
    ap: (low, high) => low <= wanted + margin && high >= wanted - margin,
  }
  const compare = comparisons[prefix]
  if (compare === undefined) return undefined
  return (value) => {
    const bounds = boundsOf(value)
    return bounds !== undefined && compare(bounds.low, bounds.high)
  }
}

/** Finds what states a value's unit. Money has it in `currency`, and a Range in its bounds. */
function unitHolderOf(value: unknown): unknown {
  const { low, high, currency } = asObject(value) ?? {}
  if (currency) return { system: 'urn:iso:std:iso:4217', code: currency }
  return low ?? high ?? value
}

/**
 * Compiles `number` or `number|system|code`. Without a system, the code may also be the unit's
 * text.
 */
function quantityTest(text: string): Test | undefined {
  const [number, ...unit] = splitAt(text, '|').map(unescaped)
  const test = numberTest(number!)
  const [system, code] = unit
  const isWellFormed = unit.length === 0 || unit.length === 2
  if (test === undefined || !isWellFormed) return undefined
  return (value) => {
    const withUnit = unitHolderOf(value)
    if (system && asObject(withUnit)?.['system'] !== system) return false
    if (!test(value)) return false
    const unitPaths = system ? ['code'] : ['code', 'unit']
    return !code || textsAt(withUnit, unitPaths).includes(code)
  }
}

const ORDERED_TYPES = {
  date: { parse: dateTest, example: 'ge2024-03-09' },
  number: { parse: numberTest, example: 'gt0.8' },
  quantity: { parse: quantityTest, example: 'gt5.4, 5.4||mg or 5.4|system|mg' },
}

/**
 * Compiles one search value, and refuses a malformed one. A reference is compared by identifier.
 */
function valueTest(
  { name, type }: SearchParameter,
  modifier: string | undefined,
  text: string,
): Test {
  const plain = unescaped(text)
  if (type === 'string' || modifier === 'text') return stringTest(name, modifier, plain)
  if (type === 'uri' && modifier === 'below')
    return (value) => asText(value)?.startsWith(plain) === true
  if (type === 'uri') return (value) => isCanonical(plain, value)
  if (type === 'token' || type === 'reference') {
    const [token] = tokensIn(name, [text])
    return (value) =>
      matchesToken(token!, type === 'token' ? value : asObject(value)?.['identifier'])
  }
  const { parse, example } = ORDERED_TYPES[type]
  const test = parse(text)
  if (test !== undefined) return test
  const prefixes = Object.keys(DATE_PREFIXES).join(', ')
  throw badRequest(`${name} must be a ${type} such as ${example}. The prefixes are ${prefixes}`)
}

/** Compares canonical URLs. A URL without a version finds every version. */
export const isCanonical = (wanted: string, value: unknown): boolean =>
  value === wanted || asText(value)?.split('|', 1)[0] === wanted

const NON_VALUE_KEY = /^(?:id$|extension$|_)/

/** An element with only an extension, such as the reason for its absence, has no value. */
const isPresent = (value: unknown): boolean =>
  typeof value !== 'object' || Object.keys(value ?? {}).some((key) => !NON_VALUE_KEY.test(key))

/** Judges all values that a resource has for the parameter. Any of `texts` may match. */
export function valuesTest(
  parameter: SearchParameter,
  modifier: string | undefined,
  texts: readonly string[],
): (values: readonly unknown[]) => boolean {
  if (modifier === 'missing') {
    if (!texts.every((text) => text === 'true' || text === 'false'))
      throw badRequest(`${parameter.name}:missing must be true or false`)
    return (values) => texts.includes(values.some(isPresent) ? 'false' : 'true')
  }
  const tests = texts.map((text) => valueTest(parameter, modifier, text))
  return (values) => {
    const hasMatch = values.some((value) => tests.some((test) => test(value)))
    return modifier === 'not' ? !hasMatch : hasMatch
  }
}

/** Compares quantities with each other and with their reference ranges. */
import { codeSystemUri } from '../../primitives/terminology/code-systems.ts'
import { listOf, objectOf, textAt, textOf, valuesAt, type Json } from '../json.ts'
import { conceptOrCode, conceptWords } from '../values.ts'
import { ucumCode } from './spellings.ts'

/**
 * Converts between two units. Undefined if they do not measure the same thing. `terms` say what
 * was measured, each as `system|code` or as a name: mass, moles and equivalents need that.
 */
export type Convert = (
  value: number,
  from: string,
  to: string,
  terms?: readonly string[],
) => number | undefined

const NUMBER = String.raw`(-?\d+(?:\.\d+)?)`
const WRITTEN_VALUE = new RegExp(String.raw`^([<>]=?)? ?${NUMBER} ?([%°\p{L}].*)?$`, 'u')
const WRITTEN_RANGE = new RegExp(
  String.raw`^(?:${NUMBER} ?(?:-|–|to) ?${NUMBER}|[>≥]=? ?${NUMBER}|[<≤]=? ?${NUMBER}) ?([^\d\s.,]\S*)?$`,
)

/** Turns decimal commas into points. "3,5" is a decimal, but "150,000" may not be. */
const withPoints = (written: unknown): string =>
  textOf(written).replaceAll(/(?<=\d),(?=\d\d?(?!\d))/g, '.')

/** The cache of `unitKey`. A chart has few units, and many results. */
const unitKeys = new Map<string, string>()
const UNIT_KEYS_MAX = 1000

function normalizeUnit(written: string): string {
  // UCUM's unity, "1", is the same as no unit.
  if (written === '1') return ''
  return ucumCode(written) ?? written.replaceAll(' ', '')
}

/** The UCUM code of a unit, in whichever way a laboratory spelled it, or else its own spelling. */
export function unitKey(quantity: unknown): string {
  const written = textAt(quantity, 'code', 'unit')
  if (unitKeys.size > UNIT_KEYS_MAX) unitKeys.clear()
  if (!unitKeys.has(written)) unitKeys.set(written, normalizeUnit(written))
  return unitKeys.get(written)!
}

/** Each code of a concept as `system|code`. */
export const codeTokens = (concept: unknown): string[] =>
  valuesAt(concept, 'coding').flatMap((coding) => {
    const system = textAt(coding, 'system')
    const code = textAt(coding, 'code')
    return code ? [`${codeSystemUri(system) ?? system}|${code}`] : []
  })

/** Reads a quantity's number, or returns NaN if it has none. */
export function numberIn(quantity: unknown): number {
  const { value } = objectOf(quantity)
  return typeof value === 'number' ? value : Number(textOf(value) || NaN)
}

/** The quantity's number in another unit, or NaN. `concept` is the code of its test. */
export function numberAs(
  quantity: unknown,
  unit: string,
  concept: unknown,
  convert?: Convert,
): number {
  const value = numberIn(quantity)
  const own = unitKey(quantity)
  if (own === unit || Number.isNaN(value)) return value
  return convert?.(value, own, unit, [...codeTokens(concept), conceptWords(concept)]) ?? NaN
}

/** A result as a Quantity, also if it came as an integer or as a text such as "<20" or "7.0 %". */
export function quantityOf({ valueQuantity, valueInteger, valueString }: Json): Json {
  if (valueQuantity) return objectOf(valueQuantity)
  const match = WRITTEN_VALUE.exec(withPoints(valueString))
  if (match === null) return { value: valueInteger, comparator: undefined, unit: undefined }
  const [, comparator, value, unit] = match
  // "2 colonies seen" is a sentence, and no quantity.
  const isSentence = unit !== undefined && /\s/.test(unit) && !ucumCode(unit)
  return isSentence ? {} : { value, comparator, unit }
}

/** Gives a range that is only a text, such as "3.5-5.1" or "< 20", its `low` and `high`. */
function withEnds(range: Json): Json {
  if (range['low'] || range['high']) return range
  const [, from, to, atLeast, atMost, unit] = WRITTEN_RANGE.exec(withPoints(range['text'])) ?? []
  const end = (value?: string): Json | undefined =>
    value === undefined ? undefined : { value: Number(value), unit }
  return { ...range, low: end(atLeast ?? from), high: end(atMost ?? to) }
}

/** Lists a result's normal ranges, or else its therapeutic ones. A range without a type is normal. */
export function usualRanges(part: Json): Json[] {
  const all = listOf(part['referenceRange']).map(objectOf)
  const ofType = (pattern: RegExp): Json[] =>
    all.filter(({ type }) => pattern.test(type === undefined ? 'normal' : conceptOrCode(type)))
  const normal = ofType(/\bnormal|reference/i)
  const ranges = normal.length > 0 ? normal : ofType(/^(?:therap|treatment|recommend)/i)
  return ranges.map(withEnds)
}

/**
 * Says whether a result is certainly outside its reference range. "< 20" is not above 10, and a
 * result with several ranges must be outside all of them.
 */
export function compareWithRange(part: Json, convert?: Convert): 'above' | 'below' | undefined {
  if (part['referenceRange'] === undefined) return undefined
  const quantity = quantityOf(part)
  const value = numberIn(quantity)
  const unit = unitKey(quantity)
  const comparator = textAt(quantity, 'comparator')
  /** Reads one end of a range in the result's unit. A missing end is NaN, which nothing passes. */
  const readLimit = (end: unknown): number => {
    const haveBothUnits = unit !== '' && textAt(end, 'code', 'unit') !== ''
    return haveBothUnits ? numberAs(end, unit, part['code'], convert) : numberIn(end)
  }
  const isAbove = (limit: number): boolean => {
    if (comparator.startsWith('<')) return false
    return comparator === '>' ? value >= limit : value > limit
  }
  const isBelow = (limit: number): boolean => {
    if (comparator.startsWith('>')) return false
    return comparator === '<' ? value <= limit : value < limit
  }
  const sides = usualRanges(part).map((range) => {
    if (isAbove(readLimit(range['high']))) return 'above'
    return isBelow(readLimit(range['low'])) ? 'below' : undefined
  })
  return sides.every((side) => side === sides[0]) ? sides[0] : undefined
}

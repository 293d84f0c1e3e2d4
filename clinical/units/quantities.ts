/** Compares quantities with each other and with their reference ranges. */
import { listOf, lookUp, objectOf, textAt, textOf, type Json } from '../json.ts'
import { conceptOrCode } from '../values.ts'

/** Converts between two UCUM units. Undefined if they do not measure the same thing. */
export type Convert = (value: number, from: string, to: string) => number | undefined

const SPELLINGS = {
  ...{ mmhg: 'mm[Hg]', '°c': 'Cel', '°f': '[degF]', degf: '[degF]', bpm: '/min' },
  ...{ lb: '[lb_av]', lbs: '[lb_av]', in: '[in_i]', 'k/ul': '10*3/uL', '1': '' },
}
const NUMBER = String.raw`(-?\d+(?:\.\d+)?)`
const WRITTEN_VALUE = new RegExp(String.raw`^([<>]=?)? ?${NUMBER}$`)
const WRITTEN_RANGE = new RegExp(
  String.raw`^(?:${NUMBER} ?(?:-|–|to) ?${NUMBER}|[>≥]=? ?${NUMBER}|[<≤]=? ?${NUMBER}) ?([^\d\s.,]\S*)?$`,
)

/** "3,5" is a decimal, but "150,000" may not be. */
const withPoints = (written: unknown): string =>
  textOf(written).replaceAll(/(?<=\d),(?=\d\d?(?!\d))/g, '.')

/** A result, its range and the results before it mostly share one unit. */
let lastUnit = { written: '', code: '' }

/** The UCUM code of a unit, in whichever way a laboratory spelled it. */
export function unitKey(quantity: unknown): string {
  const written = textAt(quantity, 'code', 'unit')
  if (written !== lastUnit.written)
    lastUnit = { written, code: ucumOf(written.replaceAll(' ', '')) }
  return lastUnit.code
}

function ucumOf(written: string): string {
  return (
    lookUp(SPELLINGS, written.toLowerCase()) ??
    written
      .replace(/[µμ]|mc(?=[gl])/gi, 'u')
      .replace(/^(?:[munpk]g|[munp]?(?:mol|eq))\b/i, (unit) => unit.toLowerCase())
      .replace(/\b([dmuf]?)l\b/gi, (_, prefix: string) => `${prefix.toLowerCase()}L`)
      .replace(/\[?IU\]?/i, '[IU]')
      .replace(/^x?10[\^E]/i, '10*')
  )
}

/** NaN unless the quantity has a number. */
export function numberIn(quantity: unknown): number {
  const { value } = objectOf(quantity)
  return typeof value === 'number' ? value : Number(textOf(value) || NaN)
}

/** The quantity's number in another unit, or NaN. */
export function numberAs(quantity: unknown, unit: string, convert: Convert | undefined): number {
  const value = numberIn(quantity)
  const own = unitKey(quantity)
  return own === unit || Number.isNaN(value) ? value : (convert?.(value, own, unit) ?? NaN)
}

/** A result as a Quantity, also if it came as an integer or as a text such as "<20". */
export function quantityOf({ valueQuantity, valueInteger, valueString }: Json): Json {
  const [, comparator, value = valueInteger] = WRITTEN_VALUE.exec(withPoints(valueString)) ?? []
  return objectOf(valueQuantity ?? { value, comparator })
}

/** The normal ranges, or else the therapeutic ones. One that is only text, such as "3.5-5.1", gets its ends. */
export function usualRanges(part: Json): Json[] {
  const all = listOf(part['referenceRange']).map(objectOf)
  const ofType = (pattern: RegExp): Json[] =>
    all.filter(({ type }) => pattern.test(type === undefined ? 'normal' : conceptOrCode(type)))
  const normal = ofType(/\bnormal|reference/i)
  return (normal.length > 0 ? normal : ofType(/^(?:therap|treatment|recommend)/i)).map((range) => {
    if (range['low'] || range['high']) return range
    const [, from, to, low = from, high = to, unit] =
      WRITTEN_RANGE.exec(withPoints(range['text'])) ?? []
    const end = (value?: string): unknown => value && { value: Number(value), unit }
    return { ...range, low: end(low), high: end(high) }
  })
}

/** Only what is certain: "< 20" is not above 10, and of several ranges any may apply. */
export function positionOf(part: Json, convert?: Convert): 'above' | 'below' | undefined {
  if (part['referenceRange'] === undefined) return undefined
  const quantity = quantityOf(part)
  const value = numberIn(quantity)
  const unit = unitKey(quantity)
  const sign = textAt(quantity, 'comparator')
  const limit = (end: unknown): number =>
    unit && textAt(end, 'code', 'unit') ? numberAs(end, unit, convert) : numberIn(end)
  const sides = usualRanges(part).map((range) => {
    const low = limit(range['low'])
    const high = limit(range['high'])
    if (sign[0] !== '<' && (value > high || (value === high && sign === '>'))) return 'above'
    return sign[0] !== '>' && (value < low || (value === low && sign === '<')) ? 'below' : undefined
  })
  return sides.every((side) => side === sides[0]) ? sides[0] : undefined
}

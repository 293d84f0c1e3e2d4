/** Turns OBX-5 into a FHIR value, and OBX-7 into a reference range. */
import type { Chart } from './chart.ts'
import { concept } from './codes.ts'
import { quantity, type Unit } from './datatypes.ts'
import type { Element } from './json.ts'
import { requireWithinLimit, isFilled, type Segment, type Value } from './message.ts'

export const TEXT_TYPES: ReadonlySet<string> = new Set(['ST', 'TX', 'FT', ''])
const CODED_TYPES: ReadonlySet<string> = new Set(['CE', 'CWE', 'CNE', 'CF', 'ID', 'IS'])
const NUMBER = String.raw`([+-]?[\d.]{1,40})`
const RANGE = new RegExp(`^${NUMBER} ?(?:-|to) ?${NUMBER}$`)
const BOUND = new RegExp(`^([<>]=?) ?${NUMBER}$`)

export function valueType(obx: Segment): string {
  return obx.get(2).toUpperCase()
}

/** Reads a text field, whose repetitions are its lines. */
export function textOf(segment: Segment, field: number): string {
  return Array.from(segment.lines(field), (line) => line.text()).join('\n')
}

/**
 * Maps each repetition of OBX-5 to a `value[x]`. A value that does not fit its type is kept as
 * text.
 */
export function mapValues(chart: Chart, obx: Segment, unit: Unit): Element[] {
  const type = valueType(obx)
  if (!isFilled(obx.first(5))) return []
  if (TEXT_TYPES.has(type)) return [mapText(textOf(obx, 5).trim(), unit)]
  return repetitionsOf(obx).map((value) => {
    const typed = typedValue(chart, type, value, unit)
    const fitsType = typed !== undefined && Object.values(typed)[0] !== undefined
    if (fitsType) return typed
    chart.warnings.add('an OBX-5 has no FHIR value of its type and was kept as text')
    return { valueString: `${toText(type, value)} ${unit.name}`.trim() }
  })
}

/** Maps a text. Many laboratories send their numbers as text, so one with a unit is a Quantity. */
function mapText(text: string, unit: Unit): Element {
  const endsInDigit = /\d$/.test(text)
  if (!unit.name || !endsInDigit) return { valueString: text }
  const [, comparator, number = text] = BOUND.exec(text) ?? []
  const valueQuantity = quantity(number, unit, comparator)
  return valueQuantity ? { valueQuantity } : { valueString: `${text} ${unit.name}` }
}

/** Writes a value as text. The components of an SN are joined, as in `2+` for `^2^+`. */
function toText(type: string, value: Value): string {
  // In `>^10^5`, the third component is no separator but an exponent, so that `^` must stay.
  const isStructured = type === 'SN' && !/\d/.test(value(1) + value(3))
  if (isStructured) return [1, 2, 3, 4].map((at) => value.whole(at)).join('')
  // Only the `^` after a comparator is dropped.
  return value.text().replace(/^([<>=]*)\^/, '$1')
}

/** Lists the repetitions of OBX-5 that are not empty. Throws if there are too many. */
export function repetitionsOf(obx: Segment): Value[] {
  const values: Value[] = []
  for (const value of obx.lines(5)) {
    if (!isFilled(value)) continue
    values.push(value)
    requireWithinLimit('repetitionCountMax', values.length)
  }
  return values
}

/**
 * Maps one repetition by its type in OBX-2. If the value does not fit, the result or its only
 * member is undefined.
 */
function typedValue(chart: Chart, type: string, value: Value, unit: Unit): Element | undefined {
  const time = (at: number): string | undefined => chart.times.convert(value(at), 'OBX-5')
  if (CODED_TYPES.has(type)) return { valueCodeableConcept: concept(value) }
  if (['DT', 'DTM', 'TS'].includes(type)) return { valueDateTime: time(1) }
  if (type === 'DR' && (time(1) ?? time(2))) {
    return { valuePeriod: chart.times.period(time(1), time(2), 'OBX-5') }
  }
  if (type === 'TM') {
    const [, hour, minute, second] = /^([01]\d|2[0-3])([0-5]\d)([0-5]\d)?$/.exec(value()) ?? []
    return { valueTime: hour && `${hour}:${minute}:${second ?? '00'}` }
  }
  if (type === 'NM') {
    const [, comparator, number = value.text()] = BOUND.exec(value.text().trim()) ?? []
    return { valueQuantity: quantity(number, unit, comparator) }
  }
  if (type === 'NR') return range(value(1), value(2), unit)
  return type === 'SN' ? structuredNumber(value, unit) : undefined
}

/** Maps an SN to a Quantity (`>^5`), a Range (`^1^-^5`) or a Ratio (`^1^:^128`). */
function structuredNumber(sn: Value, unit: Unit): Element | undefined {
  const comparator = sn(1).replace(/^=$/, '')
  const first = sn(2)
  const separator = sn(3)
  const second = sn(4)
  if (!/^(?:[<>]=?)?$/.test(comparator)) return undefined
  if (separator + second === '') return { valueQuantity: quantity(first, unit, comparator) }
  if (separator === '-' && comparator === '') return range(first, second, unit)
  const numerator = quantity(first, unit, comparator)
  const denominator = quantity(second, unit)
  if (!/^[:/]$/.test(separator) || !numerator || !denominator) return undefined
  return { valueRatio: { numerator, denominator } }
}

function range(from: string, to: string, unit: Unit): Element | undefined {
  const low = quantity(from, unit)
  const high = quantity(to, unit)
  return low && high && Number(from) <= Number(to) ? { valueRange: { low, high } } : undefined
}

/** Maps OBX-7. FHIR's bounds are inclusive, so `<5` stays text alone. */
export function referenceRange(obx: Segment, unit: Unit): Element {
  const text = textOf(obx, 7).trim()
  const [, low = '', high = ''] = RANGE.exec(text) ?? []
  const [, comparator, bound = ''] = BOUND.exec(text) ?? []
  return {
    low: quantity(comparator === '>=' ? bound : low, unit),
    high: quantity(comparator === '<=' ? bound : high, unit),
    text,
  }
}

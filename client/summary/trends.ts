/** Finds the results that can be drawn over time: those with one test and one unit. */
import { listOf, objectOf, textAt, type Json } from '../../clinical/json.ts'
import { LOINC_PREFIX } from '../../clinical/terminology/tests.ts'
import type { Row } from '../../clinical/summary/rows.ts'
import {
  numberAs,
  numberIn,
  quantityOf,
  codeTokens,
  unitKey,
  usualRanges,
  type Convert,
} from '../../clinical/units/quantities.ts'
import { codesOf, codeWords, conceptWords, shownMs, unitWords } from '../../clinical/values.ts'
import type { Item } from './items.ts'
import { seriesOf } from './panels.ts'

/** Time, value, and the comparator if the value is only a bound. */
type Point = [number, number, string?]

export interface Trend {
  readonly key: string
  /** The `key` of its row in `panelsOf`. */
  readonly row?: string
  readonly name: string
  readonly unit: string
  /** Newest first. */
  readonly items: readonly Item[]
  /** The newest result of this code, also if it is not drawn. */
  readonly latest: Item
  readonly series: readonly { name: string; points: Point[] }[]
  /** Some results of this test are not drawn. */
  readonly isPartial: boolean
  /** Only if all results that give a usual range give this one. */
  readonly range: readonly [number, number] | undefined
}

interface Reading {
  readonly item: Item
  readonly ms: number
  readonly value: number
  readonly comparator: string
  /** A Quantity with the unit of `value`. */
  readonly quantity: Json
  /** The Observation, or its component. */
  readonly part: Json
}

const SERIES_MAX = 3

/** A component's local code may cover several names. */
function partKey({ part, item }: Reading): string {
  if (part === item.json) return ''
  const terms = codeTokens(part['code']).sort()
  return (
    terms.find((term) => term.startsWith(LOINC_PREFIX)) ?? `${terms} ${conceptWords(part['code'])}`
  )
}

function readingsOf(item: Item): Reading[] {
  const { json = {}, date, ms } = item
  if (date.length < 10 || ms === -Infinity) return []
  const parts = Number.isFinite(numberIn(quantityOf(json)))
    ? [json]
    : listOf(json['component']).map(objectOf)
  return parts.flatMap((part) => {
    const quantity = quantityOf(part)
    const value = numberIn(quantity)
    const comparator = textAt(quantity, 'comparator')
    // No axis could be drawn for an extreme number.
    if (!Number.isFinite(value) || !/^(?:[<>]=?)?$/.test(comparator)) return []
    if (value !== 0 && Math.abs(Math.log10(Math.abs(value))) > 15) return []
    return codesOf(part['code']).length > 0 ? [{ item, ms, value, comparator, quantity, part }] : []
  })
}

function rangeOf(readings: readonly Reading[]): Trend['range'] {
  const ranges = readings.flatMap(({ part, quantity }) =>
    usualRanges(part).map(({ low, high }) => {
      const own = unitKey(quantityOf(part))
      const ends = [low, high].filter((end) => (unitKey(end) || own) === unitKey(quantity))
      return ends.map((end) => objectOf(end)['value']).filter((end) => Number.isFinite(end))
    }),
  ) as number[][]
  const [low, high] = ranges[0] ?? []
  if (low === undefined || high === undefined || low > high) return undefined
  return ranges.every(([a, b]) => a === low && b === high) ? [low, high] : undefined
}

function trendOf(key: string, readings: readonly Reading[], row: Row<Item>): Trend[] {
  const { all, labels } = row
  const items = [...new Set(readings.map(({ item }) => item))]
  const [{ item, quantity }] = readings as [Reading]
  const lines = [...Map.groupBy(readings, partKey).values()]
  // The many parts of a panel each get a chart.
  if (lines.length > SERIES_MAX) {
    return lines.flatMap((line, at) =>
      trendOf(`${key} ${at}`, line, row).map((each) => ({
        ...each,
        name: each.series[0]!.name,
      })),
    )
  }
  if (items.length < 2) return []
  // All points are placed by the clock of the newest.
  const offset = shownMs(item.date) - item.ms
  const series = lines.map((line) => ({
    name: conceptWords(line[0]!.part['code']) || codeWords(line[0]!.part['code']),
    points: line
      .map(({ ms, value, comparator }): Point =>
        comparator ? [ms + offset, value, comparator] : [ms + offset, value],
      )
      .reverse(),
  }))
  const range = lines.length === 1 ? rangeOf(readings) : undefined
  const name = lines.length === 1 && partKey(readings[0]!) ? series[0]!.name : labels.name
  const latest = all[0]!
  const isPartial = items.length < all.length
  return [
    { key, row: row.key, name, unit: unitWords(quantity), items, latest, series, isPartial, range },
  ]
}

/** In the unit of the newest result of each part, where that is possible. */
function converted(readings: readonly Reading[], convert: Convert | undefined): Reading[] {
  const byPart = Map.groupBy(readings, partKey)
  return readings.map((each) => {
    const { quantity } = byPart.get(partKey(each))![0]!
    const value = numberAs(each.quantity, unitKey(quantity), each.part['code'], convert)
    return Number.isFinite(value) ? { ...each, value, quantity } : each
  })
}

/** Those with the most results come first. */
export function trendsOf(items: readonly Item[], convert?: Convert): Trend[] {
  return seriesOf(items)
    .flatMap((row) => {
      const readings = converted(row.all.flatMap(readingsOf), convert)
      const byUnit = Map.groupBy(readings, ({ quantity }) => unitKey(quantity))
      return [...byUnit].flatMap(([unit, group]) => trendOf(`${row.key} ${unit}`, group, row))
    })
    .sort((a, b) => b.items.length - a.items.length || a.name.localeCompare(b.name))
}

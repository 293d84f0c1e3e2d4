/** Finds the results that can be drawn over time: those with one code and one unit. */
import { groupBy } from '../../primitives/group-by.ts'
import { hasFlag, type Item } from './items.ts'
import { compare, listOf, objectOf, type Json } from './json.ts'
import { codeKeys, sameThings } from './lines.ts'
import { unitKey, usualRanges } from './quantities.ts'
import { holds } from './results.ts'
import { codesOf, conceptOrCode, unitWords, writtenMs } from './values.ts'

export interface Trend {
  readonly key: string
  readonly name: string
  readonly unit: string
  /** Newest first. */
  readonly items: readonly Item[]
  /** The newest result of this code, also if it is a bound or in another unit, and so not drawn. */
  readonly latest: Item
  readonly series: readonly { name: string; points: [number, number][] }[]
  /** Only if all results that give a usual range give this one. */
  readonly range: readonly [number, number] | undefined
}

interface Reading {
  readonly item: Item
  readonly ms: number
  readonly value: number
  /** The Observation, or its component. */
  readonly part: Json
}

const SERIES_MAX = 3

const partKey = ({ part, item }: Reading): string =>
  part === item.json ? '' : (codeKeys({ ...item, concept: part['code'] }).sort()[0] ?? '')

function readingsOf(item: Item): Reading[] {
  const { json = {}, date, ms } = item
  if (date.length < 10 || ms === -Infinity) return []
  const parts = 'valueQuantity' in json ? [json] : listOf(json['component']).map(objectOf)
  return parts.flatMap((part) => {
    const { value, comparator } = objectOf(part['valueQuantity'])
    // "< 5" is not a point. Nor is a number so extreme that no axis could be drawn for it.
    if (typeof value !== 'number' || comparator !== undefined) return []
    if (value !== 0 && Math.abs(Math.log10(Math.abs(value))) > 15) return []
    return codesOf(part['code']).length > 0 ? [{ item, ms, value, part }] : []
  })
}

function rangeOf(readings: readonly Reading[]): Trend['range'] {
  const ranges = readings.flatMap(({ part }) =>
    usualRanges(part).map(({ low, high }) => {
      const units = ['', unitKey(part['valueQuantity'])]
      const ends = [low, high].filter((end) => units.includes(unitKey(end)))
      return ends.map((end) => objectOf(end)['value']).filter((end) => Number.isFinite(end))
    }),
  ) as number[][]
  const [low, high] = ranges[0] ?? []
  if (low === undefined || high === undefined || low > high) return undefined
  return ranges.every(([a, b]) => a === low && b === high) ? [low, high] : undefined
}

function trendOf(key: string, readings: readonly Reading[], latest: Item): Trend[] {
  const items = [...new Set(readings.map(({ item }) => item))]
  const [{ item, part }] = readings as [Reading]
  const lines = [...groupBy(readings, partKey).values()]
  // The many parts of a panel each get a chart.
  if (lines.length > SERIES_MAX) {
    return lines.flatMap((line, at) =>
      trendOf(`${key} ${at}`, line, latest).map((each) => ({
        ...each,
        name: each.series[0]!.name,
      })),
    )
  }
  if (items.length < 2) return []
  // All points are placed by the clock of the newest.
  const offset = writtenMs(item.date) - item.ms
  const series = lines.map((line) => ({
    name: conceptOrCode(line[0]!.part['code']),
    points: line.map(({ ms, value }): [number, number] => [ms + offset, value]).reverse(),
  }))
  const range = lines.length === 1 ? rangeOf(readings) : undefined
  const name = lines.length === 1 ? series[0]!.name : item.title
  return [{ key, name, unit: unitWords(part['valueQuantity']), items, latest, series, range }]
}

/** Those with the most results come first. */
export function trendsOf(items: readonly Item[]): Trend[] {
  const own = items.filter((each) => holds(each) && !hasFlag(each, 'other-subject', 'modified'))
  const results = own.filter(({ json }) => json?.['resourceType'] === 'Observation')
  results.sort((a, b) => compare(b.ms, a.ms))
  return sameThings(results, true)
    .flatMap((all) => {
      const code = codeKeys(all[0]!).join() || all[0]!.key
      const byUnit = groupBy(all.flatMap(readingsOf), ({ part }) => unitKey(part['valueQuantity']))
      return [...byUnit].flatMap(([unit, group]) => trendOf(`${code} ${unit}`, group, all[0]!))
    })
    .sort((a, b) => b.items.length - a.items.length || a.name.localeCompare(b.name))
}

/** Finds the results that can be drawn over time: those with one code and one unit. */
import type { Item } from './items.ts'
import { listOf, objectOf, textOf, valuesAt, type Json } from './json.ts'
import { conceptOrCode, unitWords, writtenMs } from './values.ts'

export interface Trend {
  readonly key: string
  readonly name: string
  readonly unit: string
  /** Newest first. */
  readonly items: readonly Item[]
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

/** LOINC if it has one, because hospitals list their own codes in any order. */
function codeKey(concept: unknown, account: string): string {
  const codings = valuesAt(concept, 'coding').map(objectOf)
  const { system, code } =
    codings.find((each) => each['system'] === 'http://loinc.org') ?? objectOf(codings[0])
  if (textOf(code) === '') return ''
  // A code without a system means something only at its own hospital.
  return `${textOf(system) || account}|${textOf(code)}`
}

function unitKey(quantity: unknown): string {
  const { code, unit } = objectOf(quantity)
  return textOf(code) || textOf(unit)
}

function readingsOf(item: Item): Reading[] {
  const { json, date, flags } = item
  const ms = writtenMs(date)
  if (json?.['resourceType'] !== 'Observation' || date.length < 10 || Number.isNaN(ms)) return []
  if (flags.some(({ negates }) => negates)) return []
  const parts = 'valueQuantity' in json ? [json] : listOf(json['component']).map(objectOf)
  return parts.flatMap((part) => {
    const { value, comparator } = objectOf(part['valueQuantity'])
    // "< 5" is not a point. Nor is a number so extreme that no axis could be drawn for it.
    if (typeof value !== 'number' || comparator !== undefined) return []
    if (value !== 0 && Math.abs(Math.log10(Math.abs(value))) > 15) return []
    return codeKey(part['code'], item.account) ? [{ item, ms, value, part }] : []
  })
}

function rangeOf(readings: readonly Reading[]): Trend['range'] {
  const ranges = readings.flatMap(({ part }) =>
    listOf(part['referenceRange']).map((range) => {
      const { low, high, type } = objectOf(range)
      const isUsual = type === undefined || /normal/i.test(conceptOrCode(type))
      const units = ['', unitKey(part['valueQuantity'])]
      const ends = [low, high].filter((end) => isUsual && units.includes(unitKey(end)))
      return ends.map((end) => objectOf(end)['value']).filter((end) => Number.isFinite(end))
    }),
  ) as number[][]
  const [low, high] = ranges[0] ?? []
  if (low === undefined || high === undefined || low > high) return undefined
  return ranges.every(([a, b]) => a === low && b === high) ? [low, high] : undefined
}

function trendOf(key: string, readings: readonly Reading[]): Trend[] {
  const items = [...new Set(readings.map(({ item }) => item))]
  const [{ item, part }] = readings as [Reading]
  const lines = [
    ...Map.groupBy(readings, (each) => codeKey(each.part['code'], each.item.account)).values(),
  ]
  // The many parts of a panel each get a chart.
  if (lines.length > SERIES_MAX) {
    return lines.flatMap((line, at) =>
      trendOf(`${key} ${at}`, line).map((each) => ({ ...each, name: each.series[0]!.name })),
    )
  }
  if (items.length < 2) return []
  const series = lines.map((line) => ({
    name: conceptOrCode(line[0]!.part['code']),
    points: line.map(({ ms, value }): [number, number] => [ms, value]).reverse(),
  }))
  const range = lines.length === 1 ? rangeOf(readings) : undefined
  const name = lines.length === 1 ? series[0]!.name : item.title
  return [{ key, name, unit: unitWords(part['valueQuantity']), items, series, range }]
}

/** Those with the most results come first. */
export function trendsOf(items: readonly Item[]): Trend[] {
  const readings = items.flatMap(readingsOf).sort((a, b) => b.ms - a.ms)
  const groups = Map.groupBy(readings, ({ item, part }) => {
    const code = codeKey(item.json!['code'], item.account) || item.key
    return `${code} ${unitKey(part['valueQuantity'])}`
  })
  return [...groups]
    .flatMap(([key, group]) => trendOf(key, group))
    .sort((a, b) => b.items.length - a.items.length || a.name.localeCompare(b.name))
}

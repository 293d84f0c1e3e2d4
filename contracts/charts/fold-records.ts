/**
 * Reads some records of a chart under protocol 2, which meters the reading of the whole log.
 */
import { bytesToText } from '../../primitives/bytes.ts'
import { foldChart } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import type { PackLabels } from '../../primitives/calls/charts/pack-labels.ts'
import type { Reader } from '../runtime/table.ts'
import { readRows } from './read.ts'
import { heads } from './tables.ts'

const rowsInForce = (reader: Reader, subject: Uint8Array): ChartRow[] =>
  readRows(reader, subject, 0, reader.get(heads, subject)?.revision ?? 0)

/** The records with these entry keys. */
export function foldRecords(
  reader: Reader,
  subject: Uint8Array,
  keys: readonly Uint8Array[],
): Chart {
  return foldChart(subject, narrowed(rowsInForce(reader, subject), keys))
}

/** A number is much cheaper to look up than a text, and rules out nearly every other key. */
const endOf = (key: Uint8Array): number => (key[13]! << 16) | (key[14]! << 8) | key[15]!

/** Every row keeps its position, and only the entries with these keys. */
function narrowed(rows: readonly ChartRow[], keys: readonly Uint8Array[]): ChartRow[] {
  const ends = new Set(keys.map(endOf))
  const names = new Set(keys.map(bytesToText))
  const placesIn = (labels: PackLabels): number[] => {
    const places: number[] = []
    labels.keys.forEach((key, at) => {
      if (ends.has(endOf(key)) && names.has(bytesToText(key))) places.push(at)
    })
    return places
  }
  return rows.map((row): ChartRow => {
    const { change } = row
    if (change.kind === 'relabel') {
      const value = labelsAt(change.value, placesIn(change.value))
      return { ...row, change: { kind: 'relabel', value } }
    }
    if (change.kind !== 'pack') return row
    const { labels, slots } = change.value
    const places = placesIn(labels)
    const value = { ...change.value, slots: pick(slots, places), labels: labelsAt(labels, places) }
    return { ...row, change: { kind: 'pack', value } }
  })
}

const pick = <T>(list: readonly T[], places: readonly number[]): T[] =>
  places.map((at) => list[at]!)

const labelsAt = (labels: PackLabels, places: readonly number[]): PackLabels => ({
  ...labels,
  keys: pick(labels.keys, places),
  flags: pick(labels.flags, places),
  indexes: pick(labels.indexes, places),
})

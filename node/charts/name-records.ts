/**
 * Names the records of a chart that the holder of a permit may open, with the labels by which a
 * reader can put them in order (ADR 0182). Nothing in the result depends on a withheld record.
 */
import { authorityFor, type ChartUse, type UseSources } from '../../contracts/access/authority.ts'
import { entryFilter, partOf } from '../../contracts/access/chart-decision.ts'
import { placeFinder } from '../../contracts/charts/placement.ts'
import { ChartIndex } from '../../contracts/charts/volumes/chart-index.ts'
import { IndexedEntries } from '../../contracts/charts/volumes/entries.ts'
import { isDivided, Volumes } from '../../contracts/charts/volumes/volumes.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { flagsOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { WHOLE_CHART } from '../../primitives/calls/charts/chart-requests.ts'
import { marksOf } from '../../primitives/calls/charts/link-tags.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import type { NamedRecords, RecordGroup } from '../../rpc/methods/volume.ts'
import { worthSearching } from './find-volume.ts'
import type { EntryPermit } from './permits.ts'

const EVERYTHING = { classes: [], keys: [], changedAfter: 0n }

/**
 * Whether the permit is for a reading of the chart's bodies. A search hit's is not, and its holder may
 * be an anonymous account that the ledger would not let list the chart.
 */
export const mayName = ({ decision, opened }: EntryPermit): boolean =>
  equalBytes(decision.record, WHOLE_CHART) &&
  partOf(decision) === 'body' &&
  opened.capacity !== 'recovery'

function describe(entry: ChartEntry): RecordGroup {
  const { class: coarse, summary } = decodeFlags(flagsOf(entry))
  const marks = marksOf(entry)
  const document = marks !== undefined && (marks.needsCiter || marks.madeCount > 0)
  return { class: coarse, summary, document, keys: toHex(entry.key) }
}

/** Groups the entries of one pack. Sorting hides the order of their slots. */
function groupByLabels(entries: readonly ChartEntry[]): RecordGroup[] {
  const described = entries.map(describe).sort((a, b) => (a.keys < b.keys ? -1 : 1))
  const groups = Map.groupBy(described, (each) => [each.class, each.summary, each.document].join())
  return [...groups.values()].map((alike) => ({
    ...alike[0]!,
    keys: alike.map(({ keys }) => keys).join(''),
  }))
}

/**
 * Names the permitted records of one volume: the first after `after` that may have any. An undivided
 * chart counts as one volume. Returns undefined if the reader has no ground any more.
 */
export function nameVolume(
  sources: UseSources,
  use: ChartUse,
  after: string | undefined,
): Pick<NamedRecords, 'packs' | 'next'> | undefined {
  const authority = authorityFor(sources, use)
  if (typeof authority === 'string') return undefined
  const chart = new IndexedEntries(new ChartIndex(sources.reader, use.subject))
  const nameRows = (from: number, to: number): RecordGroup[][] => {
    const isPermitted = entryFilter(authority, use, EVERYTHING, null)
    const permitted = [...chart.inRows(from, to)].filter(isPermitted)
    const placeOf = placeFinder(sources.reader)
    const byPack = Map.groupBy(permitted, (entry) => toHex(placeOf(entry).pack))
    return [...byPack.values()].map(groupByLabels)
  }
  if (!isDivided(sources.reader, use.subject))
    return { packs: nameRows(0, chart.index.revision), next: null }

  const volumes = new Volumes(chart.index)
  const isWorthIt = worthSearching(sources, { ...use, selection: EVERYTHING }, chart, volumes)
  let number = after === undefined ? 0 : (volumes.numberOf(fromHex(after)) ?? -1) + 1
  while (number < volumes.count && !isWorthIt(number)) number++
  if (number >= volumes.count) return { packs: [], next: null }
  // The last volume still grows, so the naming must never go on after it.
  const next = number === volumes.count - 1 ? null : toHex(volumes.at(number).id)
  return { packs: nameRows(...volumes.rangeOf(number)), next }
}

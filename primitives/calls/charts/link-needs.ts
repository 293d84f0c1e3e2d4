/**
 * Lists the records on which an original, a file or a drug depends. It is for limits that the ledger
 * does not know, such as a token's scopes, which must follow the links as its decisions do.
 */
import { toHex } from '../../bytes.ts'
import { newestOf, recordIdOf, type ChartEntry } from './chart-log.ts'
import { marksOf } from './link-tags.ts'
import { citersOf, madeFrom } from './record-links.ts'
import type { Linked, LinkedChart, MergedCharts } from './record-links.ts'

/** One version of a record. The ids are in hex. */
export interface VersionName {
  readonly subject: string
  readonly record: string
  readonly version: number
}

export interface Needs<Version = VersionName> {
  /** The reader must be allowed all of these. */
  readonly made: Version[]
  /** And one of these, which are the live ones. Null if nothing has ever cited it. */
  readonly citers: Version[] | null
}

/** A document may list a letter that cites a file. Nothing real is nested deeper. */
export const LINK_DEPTH_MAX = 6

/** An older version also has the links of the newest. Null if some of its records are not found. */
export function needsOf({ chart, entry }: Linked, merged: MergedCharts): Needs<Linked> | null {
  const made: Linked[] = []
  let citers: Linked[] | null = null
  for (const version of new Set([entry, newestOf(entry)])) {
    const records = [...madeFrom({ chart, entry: version }, merged)]
    if (records.length < (marksOf(version)?.madeCount ?? 0)) return null
    made.push(...records)
    const citing = [...citersOf({ chart, entry: version }, merged)]
    if (citing.length > 0) citers ??= citing.filter((each) => each.entry.state === 'live')
  }
  return { made, citers }
}

const versionNameOf = ({ chart, entry }: Linked): VersionName => ({
  subject: toHex(chart.subject),
  record: toHex(recordIdOf(chart, entry)),
  version: entry.version,
})

/** As `needsOf`, in the form that a node tells its gateway. */
export function namedNeedsOf(linked: Linked, merged: MergedCharts): Needs | null {
  const needs = needsOf(linked, merged)
  if (needs === null) return null
  return { made: needs.made.map(versionNameOf), citers: needs.citers?.map(versionNameOf) ?? null }
}

/** Whether a live version passes a test of labels, together with the records that it depends on. */
export function passesWithLinks(
  linked: Linked,
  merged: MergedCharts,
  passes: (entry: ChartEntry, chart: LinkedChart) => boolean,
  depth = 0,
): boolean {
  const { chart, entry } = linked
  if (entry.state !== 'live') return false
  if (!passes(entry, chart) || !passes(newestOf(entry), chart)) return false
  const needs = depth > LINK_DEPTH_MAX ? null : needsOf(linked, merged)
  const isOpen = (each: Linked): boolean => passesWithLinks(each, merged, passes, depth + 1)
  if (needs === null || !needs.made.every(isOpen)) return false
  return needs.citers?.some(isOpen) ?? marksOf(entry)?.needsCiter !== true
}

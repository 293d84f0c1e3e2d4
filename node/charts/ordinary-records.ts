/**
 * Tells which of some named records are ordinary for one reader (ADR 0224). Only records that the
 * reader may open count, so no answer depends on the level of a withheld one. The work grows with
 * the named records and their links, and not with the chart.
 */
import { authorityFor, type UseSources } from '../../contracts/access/authority.ts'
import { isUpTo } from '../../contracts/access/consent-judge.ts'
import { decideRecord, recordUse } from '../../contracts/access/record-decision.ts'
import { readEntries } from '../../contracts/charts/excerpt.ts'
import { linkedIndex } from '../../contracts/charts/volumes/citations.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { passesWithLinks } from '../../primitives/calls/charts/link-needs.ts'
import type { LinkedChart, MergedCharts } from '../../primitives/calls/charts/record-links.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import type { OrdinaryQuery } from '../../rpc/methods/chart-ordinary.ts'
import { mergedCharts } from './version-links.ts'

const isOrdinary = isUpTo('N')

/** Answers in the order of the query's records. */
export function ordinaryAmong(
  sources: UseSources,
  requester: Uint8Array,
  { purpose, records, ...query }: OrdinaryQuery,
): boolean[] {
  const subject = fromHex(query.subject)
  const entries = readEntries(sources.reader, subject)
  const chart = linkedIndex(entries)
  const others = mergedCharts(sources.reader, subject)
  // A link may lead into a merged chart, and from there back into this one.
  const merged: MergedCharts = (own) => [chart, ...others(chart)].filter((each) => each !== own)
  return records.map(({ version, section, ...named }) => {
    const record = fromHex(named.record)
    const sections = [section]
    const asked = { subject, record, version, sections, action: 'read', purpose } as const
    const { permitted } = decideRecord(sources, requester, asked)
    if (permitted === undefined || !permitted.items.every(isOrdinary)) return false
    // Format 1 has no links.
    if (permitted.entry === undefined) return true
    const authorityIn = memoize((other: LinkedChart) =>
      other === chart
        ? permitted.authority
        : authorityFor(
            sources,
            recordUse(sources, requester, { ...asked, subject: other.subject }),
          ),
    )
    const entry = entries.byId(record)?.version(version)
    if (entry === undefined) return false
    return passesWithLinks({ chart, entry }, merged, (each, home) => {
      const authority = authorityIn(home)
      if (typeof authority === 'string') return false
      return isOrdinary(each) && authority.groundFor(each) !== undefined
    })
  })
}

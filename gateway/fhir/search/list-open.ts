/** Opens the candidates of a search across patients by audited reads, and filters them. */
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { RECORD_LOST } from '../../../primitives/custody/pack-fault.ts'
import { wantedOf } from '../read/listing.ts'
import { withMergeLinks } from '../read/merged.ts'
import { CHARTS_AT_ONCE, type RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { versionKey } from '../readable.ts'
import { keepMatches } from './filter.ts'
import type { Listed } from './list-permitted.ts'
import type { List } from './list-sources.ts'

/** Both maps are by `versionKeyOf`. */
export interface OpenedVersions {
  /** The versions that the caller may see. Those outside the token's scopes are absent. */
  readonly opened: ReadonlyMap<string, Served>
  readonly matches: ReadonlyMap<string, Served>
}

export const versionKeyOf = ({ record, version }: Pick<Listed, 'record' | 'version'>): string =>
  versionKey(record, version)

/** Adds to a Patient what her merges add in an ordinary read. Other resources are unchanged. */
async function asServed(reading: RequestReading, served: Served): Promise<Served> {
  if (served.type !== 'Patient') return served
  const charts = await reading.chartsOf(served.subject)
  if (charts.length === 1) return served
  // A token for one patient sees all her accounts under the id of the first.
  if (reading.confined) return { ...served, id: charts[0]!.hex }
  const merged = await reading.patient(served.subject)
  // Her current version gets all that merges add. Any other gets only the links between accounts.
  return merged && versionKeyOf(merged) === versionKeyOf(served)
    ? merged
    : withMergeLinks(served, charts)
}

/**
 * Opens and filters the versions. A chart's newest versions share one access decision of the
 * ledger, and each older one takes its own. An older version that is lost is noted in
 * `chart.missing`.
 */
export async function openListed(
  { reading, query, parameters }: Pick<List, 'reading' | 'query' | 'parameters'>,
  versions: readonly Listed[],
): Promise<OpenedVersions> {
  const opened = new Map<string, Served>()
  const olderVersions = versions.filter(({ isNewest }) => !isNewest)
  const byChart = Map.groupBy(
    versions.filter(({ isNewest }) => isNewest),
    ({ subject }) => reading.chart(subject),
  )
  await forEachBounded([...byChart], CHARTS_AT_ONCE, async ([chart, chartVersions]) => {
    const byId = new Map(chartVersions.map((each) => [toHex(each.record), each]))
    for await (const batch of chart.open([...byId.keys()].map(wantedOf))) {
      for (const served of batch) {
        const wanted = byId.get(toHex(served.record))!
        // If the record was corrected since the node was asked, the wanted version is now an older
        // one.
        if (served.version !== wanted.version) olderVersions.push(wanted)
        else opened.set(versionKeyOf(served), await asServed(reading, served))
      }
    }
  })
  await forEachBounded(olderVersions, CHARTS_AT_ONCE, async ({ subject, record, version }) => {
    const chart = reading.chart(subject)
    const served = await chart.version(record, version).catch((error: unknown) => {
      if (errorCode(error) !== RECORD_LOST) throw error
      chart.missing.set(versionKey(record, version), RECORD_LOST)
    })
    if (served) opened.set(versionKeyOf(served), await asServed(reading, served))
  })
  const matches = await keepMatches(reading, [...opened.values()], query, parameters)
  return { opened, matches: new Map(matches.map((each) => [versionKeyOf(each), each])) }
}

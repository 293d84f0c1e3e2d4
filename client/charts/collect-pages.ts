/** Joins the pages of a reading, so that each record counts once, in its last version. */
import { toHex } from '../../primitives/bytes.ts'
import { fillNames, hasPlaceholders, type FindName } from './record-names.ts'
import type { ChartContents, ChartResource, WholeChartOptions } from './types.ts'
import { earliestByKeeper } from './unapplied.ts'

/** What a reading tells beside its resources. */
export type Report = Omit<ChartContents, 'resources'>

export function joined(reports: readonly Report[]): Report {
  const faults = reports.flatMap((each) => each.faults)
  const unapplied = earliestByKeeper(reports.flatMap((each) => each.unapplied ?? []))
  return {
    missing: reports.flatMap((each) => each.missing),
    ...(unapplied.length > 0 && { unapplied }),
    faults: [...new Map(faults.map((each) => [`${each.node} ${each.code}`, each])).values()],
    requests: reports.flatMap((each) => each.requests),
  }
}

/**
 * Fills in the names at each use, because the named record may be on a later page, and the content may
 * have been moved to a disk. The result keeps `findName` alive, so that must hold nothing but names.
 */
const withNames = (kept: ChartResource, findName: FindName): ChartResource => ({
  ...kept,
  get bytes() {
    const { bytes } = kept
    return (bytes && fillNames(bytes, findName))!
  },
})

/** Returns what `keep` makes of each resource, in no order, with other records' names filled in. */
export async function collectPages(
  pages: AsyncIterable<ChartContents>,
  keep: WholeChartOptions['keep'] = (resource) => resource,
  findName: FindName,
): Promise<ChartContents> {
  const keepWithNames = (resource: ChartResource): ChartResource =>
    hasPlaceholders(resource.bytes) ? withNames(keep(resource), findName) : keep(resource)
  const found = new Map<string, ChartResource>()
  const reports: Report[] = []
  for await (const { resources, ...report } of pages) {
    // An earlier page may have had an older version of a record that is missing now.
    for (const { record } of report.missing)
      for (const section of [0, 1]) found.delete(`${toHex(record)} ${section}`)
    for (const each of resources)
      found.set(`${toHex(each.record)} ${each.section}`, keepWithNames(each))
    reports.push(report)
  }
  return { resources: [...found.values()], ...joined(reports) }
}

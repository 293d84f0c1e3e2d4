/** Finds visits by their dates in one patient's chart. Only record ids leave the custodian. */
import { followChartLog } from '../../../client/charts/log-cache.ts'
import { pickVisits, type Visit } from '../interop/visits.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { flagsOf, recordIdOf, tagsOf } from '../../../primitives/calls/charts/chart-log.ts'
import { CONFIDENTIALITIES } from '../../../primitives/calls/labels.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { readEntries, type ReadParts } from '../../../institution/charts/read-entries.ts'
import { resourceIn } from '../../../custodian/search/item-terms.ts'
import { currentEntries } from '../../../custodian/search/read-items.ts'
import type { VisitsAnswer, VisitsRequest } from '../../../custodian-api/messages/claims.ts'

const CHART_TIMEOUT_MS = 60_000

export async function findVisits(
  parts: Omit<ReadParts, 'signal'>,
  { subject, tag, timeZone, cited, lines }: VisitsRequest,
): Promise<VisitsAnswer> {
  const signal = AbortSignal.timeout(CHART_TIMEOUT_MS)
  const { chart } = await followChartLog(parts.client, subject, { signal })
  const entries = currentEntries(chart).filter((entry) =>
    tagsOf(entry).some((each) => equalBytes(each, tag)),
  )
  const visits: (Visit & { readonly record: Uint8Array; readonly level: number })[] = []
  for await (const { entry, bytes } of readEntries({ ...parts, signal }, entries)) {
    const json = resourceIn(bytes, 'Encounter')
    if (json === undefined) continue
    const record = recordIdOf(chart, entry)
    const level = CONFIDENTIALITIES.indexOf(decodeFlags(flagsOf(entry)).confidentiality)
    const isCited = cited.some((each) => equalBytes(each, record))
    const isRestricted = level > CONFIDENTIALITIES.indexOf('N')
    visits.push({ json, record, level, isCited, isRestricted })
  }
  // Of two visits that fit equally, the payer gets to read the less confidential one.
  visits.sort((a, b) => a.level - b.level)
  const calendar = { nowMs: parts.client.nowMs(), timeZone: timeZone ?? undefined }
  return pickVisits(visits, lines, calendar, cited.length > 0).map((visit) => visit?.record ?? null)
}

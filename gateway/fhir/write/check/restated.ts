/** Marks the writes that change only a record's labels, so that their versions are no news. */
import { isBookkeeping, shownDigest } from '../../../../institution/charts/news-rule.ts'
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import { jsonOf } from '../../../../institution/charts/tagged-chart.ts'
import { inCustodian } from '../../../../institution/updates/in-custodian.ts'
import type { Replacement } from '../../../../institution/updates/restated.ts'
import { ImportRun } from '../../../../institution/writes/import-run.ts'
import { recognise } from '../../../../interop/fhir/record.ts'
import { referencesIn, typeOfReference } from '../../../../interop/fhir/record-references.ts'
import type { GatewayContext } from '../../../core/context.ts'
import type { OpenChart } from '../shared/chart.ts'
import type { LabelledWrite } from './labelled-writes.ts'

const WRITES_PER_REQUEST = 512

/**
 * Has the custodian compare one chart's writes with the versions that they replace. Returns the
 * writes in their order. One that cannot be compared stays news.
 */
export async function markRestated(
  { logger }: GatewayContext,
  { institution, scope: { subject, source } }: OpenChart,
  writes: readonly LabelledWrite[],
): Promise<LabelledWrite[]> {
  const toCompare: LabelledWrite[] = []
  for (const write of writes) if (await mayRestate(write)) toCompare.push(write)
  const restated = new Set<LabelledWrite>()
  while (toCompare.length > 0) {
    const page = toCompare.splice(0, WRITES_PER_REQUEST)
    const asked = page.map(replacementOf)
    const run = new ImportRun(institution, { source, indexSoon: false })
    try {
      const isRestated = await inCustodian({ run, subject }, 'findRestated', asked)
      for (const [at, write] of page.entries()) if (isRestated[at]) restated.add(write)
    } catch (error) {
      logger.warn({ error }, 'updates could not be compared with their records, and count as news')
      break
    }
  }
  return writes.map((write) =>
    restated.has(write) ? { ...write, resource: { ...write.resource, isRestated: true } } : write,
  )
}

function replacementOf({ target: { chartRecord }, resource }: LabelledWrite): Replacement {
  const json = jsonOf(resource)
  const types = referencesIn(json).flatMap(({ reference }) => typeOfReference(reference) ?? [])
  return {
    record: chartRecord.record,
    version: latestVersion(chartRecord),
    digest: shownDigest(json),
    citedTypes: [...new Set(types)],
  }
}

/** Whether a write changes a live record, and would be news. A PATCH has been compared already. */
async function mayRestate({ target, resource }: LabelledWrite): Promise<boolean> {
  const { chart, chartRecord, placed } = target
  if (placed.write.patches || chartRecord.packed.at(-1)?.state !== 'live') return false
  if (isBookkeeping(resource)) return false
  const isCurrent = true
  const { live } = chart.stored.compare(
    chart.scope,
    chartRecord,
    recognise([resource])[0]!,
    isCurrent,
  )
  return (await live.at(-1)?.isSame()) === false
}

/** Reads the version that a person's write replaces, with her own rights, for the check of orders. */
import { writtenBy } from '../../../../institution/charts/resource-entry.ts'
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import { flagsOf } from '../../../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../../../primitives/calls/charts/pack-labels.ts'
import { hasTag } from '../../../../primitives/calls/charts/record-links.ts'
import type { Caller } from '../../../auth/caller.ts'
import { Refusal } from '../../../core/refusal.ts'
import { readAsStored } from '../../interactions/instance.ts'
import { dropResolved } from '../../read/logical-references.ts'
import { referencesIn } from '../../../../interop/fhir/record-references.ts'
import { authorshipOf } from '../shared/authorship.ts'
import type { Lookups } from '../shared/lookups.ts'
import type { WriteTarget } from '../shared/targets.ts'
import type { Replaced } from './orders.ts'

/** Ignores the refusal of a read, since a person may write what she may not read. */
function ignoreUnreadable(error: unknown): undefined {
  if (!(error instanceof Refusal) || ![403, 404, 410].includes(error.status)) throw error
}

/**
 * Reads the newest version of a write's record. Returns undefined if the write replaces nothing, or
 * a version of the writer's own that she cannot read.
 */
export async function readReplaced(
  caller: Caller,
  lookups: Lookups,
  { placed: { write }, chart, chartRecord, id, keepsStored, isErased }: WriteTarget,
): Promise<Replaced | undefined> {
  if (keepsStored || isErased || latestVersion(chartRecord) === 0) return undefined
  const entry = chartRecord.packed.at(-1)
  const isInSummary = entry === undefined || decodeFlags(flagsOf(entry)).summary
  const reading = await lookups.reading('r')
  const mayRead = reading.caller.scopes.allows(write.type, 'r') && !chart.stored.isLost(entry)
  const served = mayRead
    ? await readAsStored(reading, write.type, id, 0).catch(ignoreUnreadable)
    : undefined
  if (served?.version !== latestVersion(chartRecord)) {
    const account = authorshipOf(caller).writerAccount
    const isHers = entry && account && hasTag(entry, chart.scope.tags.tagOf(writtenBy(account)))
    return isHers ? undefined : { json: undefined, isInSummary }
  }
  const stored = referencesIn(served.json).map((holder) => ({ holder, text: holder.reference }))
  await reading.link([served])
  dropResolved(served.json)
  const links = reading.linksOf(served)
  const servedAs = new Map<unknown, string>()
  for (const { holder, text } of stored) {
    for (const form of [text, links.get(holder)]) {
      if (write.patches?.kept.has(form)) servedAs.set(form, holder.reference)
    }
  }
  return { json: served.json, isInSummary, servedAs }
}

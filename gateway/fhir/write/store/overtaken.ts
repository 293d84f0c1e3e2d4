/** Brings checked resources up to date with a chart that another program has changed since. */
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import { jsonOf } from '../../../../institution/charts/tagged-chart.ts'
import { findOutdatedResults } from '../../../../institution/ingest/store-fhir.ts'
import { findBlockedByTombstones } from '../../../../institution/tombstones/consult.ts'
import { isStored, type WrittenResource } from '../../../../institution/writes/pack-import.ts'
import type { PlannedResource } from '../../../../interop/fhir/import/plan.ts'
import { recognise } from '../../../../interop/fhir/record.ts'
import type { OpenChart } from '../shared/chart.ts'
import { stateOfRecord } from '../shared/targets.ts'

export type CheckedResource = PlannedResource & WrittenResource

/**
 * Returns the resources that are still to be stored, for a transaction that can no longer be
 * refused because a part may be stored.
 *
 * Where a record has changed, the resource goes on top of that change if `mayFollow` and the update
 * rules allow it. Otherwise it counts as replaced and is left out, as is one that a tombstone now
 * bars.
 */
export async function rebase(
  { institution, stored, scope }: OpenChart,
  resources: readonly CheckedResource[],
  mayFollow: (resource: CheckedResource) => boolean,
): Promise<CheckedResource[]> {
  const kept: CheckedResource[] = []
  const overtaken = []
  const known = recognise(resources)
  const barred = await findBlockedByTombstones(stored, scope, known)
  for (const each of resources.filter((_, at) => !barred.has(known[at]!))) {
    const place = stored.find(scope, each)
    const { onlyAfter = latestVersion(place), ...unguarded } = each
    const state = stateOfRecord(place)
    // The importer decides whether a closed record takes another version.
    if (state !== 'live') kept.push(unguarded)
    else if (onlyAfter === latestVersion(place)) kept.push(each)
    else if (await isStored(stored, scope, each, onlyAfter + 1)) kept.push(each)
    else if (mayFollow(each)) overtaken.push({ each, place, resource: jsonOf(each) })
  }
  const late = new Set(await findOutdatedResults(institution, scope, overtaken))
  const changedMs = institution.client.nowMs()
  for (const { each, place } of overtaken.filter((one) => !late.has(one)))
    kept.push({ ...each, changedMs, onlyAfter: latestVersion(place) })
  return kept
}

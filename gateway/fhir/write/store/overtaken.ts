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
  const recognised = recognise(resources)
  const barred = await findBlockedByTombstones(stored, scope, recognised)
  for (const each of resources.filter((_, at) => !barred.has(recognised[at]!))) {
    const chartRecord = stored.find(scope, each)
    // `onlyAfter` is the version that was checked. A resource without one takes any version.
    const { onlyAfter = latestVersion(chartRecord), ...unguarded } = each
    const state = stateOfRecord(chartRecord)
    // The importer decides whether a withdrawn or erased record takes another version.
    if (state !== 'live') kept.push({ ...unguarded, isRestated: false })
    // Nobody has changed the record.
    else if (onlyAfter === latestVersion(chartRecord)) kept.push(each)
    // The change was an earlier attempt's, so the importer will find this resource stored.
    else if (await isStored(stored, scope, each, onlyAfter + 1)) kept.push(each)
    // Another writer changed the record. A resource that may not follow that change is dropped.
    else if (mayFollow(each)) overtaken.push({ each, place: chartRecord, resource: jsonOf(each) })
  }
  const outdated = new Set(await findOutdatedResults(institution, scope, overtaken))
  const changedMs = institution.client.nowMs()
  // A resource was compared with an earlier version than the one that it now replaces, so it is news.
  for (const { each, place } of overtaken.filter((one) => !outdated.has(one)))
    kept.push({ ...each, changedMs, onlyAfter: latestVersion(place), isRestated: false })
  return kept
}

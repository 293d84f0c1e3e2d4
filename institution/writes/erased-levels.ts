/**
 * Brings the levels that tombstones hold into a write, so that `EarlierLabels` passes them on.
 *
 * A tombstone is what an erased record leaves behind. A verdict is a confidentiality level under a
 * name, and passes to whatever cites that name. A resource lists its verdicts in `leaves`.
 */
import { hashName } from '../../custodian-api/labels/names.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { unpackLevel } from '../../interop/fhir/import/spread.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import type { StoredChart } from '../charts/stored-chart.ts'
import { findErasedLevels } from '../tombstones/consult.ts'

const citedBy = ({ cites, alsoCites = [] }: PlannedResource): string[] => [...cites, ...alsoCites]

/**
 * Returns the resources in the same order. Each that cites an erased record gains a verdict with
 * that record's level, under the cited name.
 */
export async function withErasedLevels(
  chart: StoredChart,
  scope: RecordScope,
  resources: readonly PlannedResource[],
): Promise<readonly PlannedResource[]> {
  if (resources.length === 0) return resources
  const levels = await findErasedLevels(chart, scope, () => resources.flatMap(citedBy))
  if (levels.size === 0) return resources
  return resources.map((resource) => {
    const leaves = citedBy(resource)
      .filter((name) => levels.has(name))
      .map((name) => ({ name: hashName(name), ...unpackLevel(levels.get(name)!) }))
    return leaves.length === 0 ? resource : { ...resource, leaves: [...resource.leaves, ...leaves] }
  })
}

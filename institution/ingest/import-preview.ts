/** Works out what storing resources in one chart would do, and changes nothing. */
import { divideEntries } from '../../client/packs/plan-packs.ts'
import { resolverOf } from '../../interop/fhir/facets.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { recognise } from '../../interop/fhir/record.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { LABEL_KINDS } from '../../primitives/calls/charts/pack-labels.ts'
import type { SharedAnswers } from '../core/answers.ts'
import { requireRoom, estimateOverheadBytes, surelyFit } from '../charts/chart-room.ts'
import { collectable } from '../writes/collection.ts'
import { EarlierLabels } from '../writes/earlier-labels.ts'
import type { Institution } from '../core/institution.ts'
import { otherAccounts } from '../charts/merged-charts.ts'
import { entryMakerOf, planOnce, type VersionPlan } from '../writes/pack-import.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { latestVersion, type StoredChart } from '../charts/stored-chart.ts'
import { withErasedLevels } from '../writes/erased-levels.ts'

/** Ledger bytes of the custodian's backup. */
const BACKUP_BYTES = 2048
/** Stands in for an entry's note when sizes are estimated. */
const PLACEHOLDER_NOTE = new Uint8Array(128)

export interface ChartPreview extends VersionPlan {
  /** What the patient has forbidden to collect. */
  readonly refused: readonly PlannedResource[]
  /** It may take several imports, which become visible one by one. */
  readonly mayBeSplit: boolean
}

type Parts = Pick<Institution, 'client' | 'custodian' | 'member'> & SharedAnswers

/** Gives the resources the labels that they would inherit from stored and erased records. */
async function withInheritedLabels(
  parts: Parts,
  chart: StoredChart,
  scope: RecordScope,
  given: readonly PlannedResource[],
): Promise<readonly PlannedResource[]> {
  const others = await otherAccounts(parts, scope.subject)
  const labels = new EarlierLabels(scope, parts, others)
  return labels.preview(await withErasedLevels(chart, scope, given))
}

/**
 * Plans the versions that storing would make, and checks that they fit. The resources must refer to
 * each other by `Type/id`. Throws `IMPORT_CHART_FULL` and `…_TOO_LARGE`.
 */
export async function previewChart(
  parts: Parts,
  chart: StoredChart,
  scope: RecordScope,
  given: readonly PlannedResource[],
): Promise<ChartPreview> {
  const { client } = parts
  const resolve = resolverOf(given)
  // Inherited labels can make a new version of an unchanged record. A new record is new anyway, so
  // the custodian is asked for those labels only if some record exists.
  const areNew = given.every((each) => latestVersion(chart.find(scope, each)) === 0)
  const isInstitutionChart = equalBytes(scope.subject, client.signer().id)
  // The institution's own chart has no patient, so nothing in it is refused or inherits a level.
  const [allowed, resources] = isInstitutionChart
    ? [given, given]
    : await Promise.all([
        collectable(parts, scope, given, { format: 2, resolve }),
        areNew ? given : withInheritedLabels(parts, chart, scope, given),
      ])
  const plan = await planOnce(chart, scope, recognise(resources))
  const { entryOf } = entryMakerOf(parts, scope)
  const entries = plan.versions.map((version) => ({
    ...entryOf(version.known.resource, resolve),
    ...version,
    note: PLACEHOLDER_NOTE,
  }))
  const packs = divideEntries(entries)
  const overheadBytes = packs.reduce((sum, pack) => sum + estimateOverheadBytes(pack), BACKUP_BYTES)
  await requireRoom(client, chart.log, packs, LABEL_KINDS, overheadBytes)
  const allowedSet = new Set(allowed)
  return {
    ...plan,
    mayBeSplit: !surelyFit(packs.length),
    refused: given.filter((resource) => !allowedSet.has(resource)),
  }
}

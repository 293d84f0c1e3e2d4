/**
 * Asks of each chart whether it takes its drafts, and prepares the changes to commit. This is where
 * the patient's limits on collection, her erasures and withdrawn records refuse a write.
 *
 * A draft is the version that a write would store. A level is a confidentiality. A memo is an
 * encrypted copy of the id that the caller chose, which is stored with its record.
 */
import { recordIdIn } from '../../../../institution/charts/record-names.ts'
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import type { StoredVersion } from '../../../../institution/charts/version-rules.ts'
import { previewChart } from '../../../../institution/ingest/import-preview.ts'
import { isForInstitutionChart } from '../../../../institution/writes/institution-chart.ts'
import type { FhirResource } from '../../../../interop/fhir/fhir-resource.ts'
import { recognise } from '../../../../interop/fhir/record.ts'
import { forEachBounded } from '../../../../primitives/bounded.ts'
import { forbidden, Refusal } from '../../../core/refusal.ts'
import type { AdmittedRequest } from '../rules/admit.ts'
import type { OpenChart } from '../shared/chart.ts'
import type { Lookups } from '../shared/lookups.ts'
import {
  catchRefusal,
  mergeRefusals,
  refuseAll,
  RefusedStep,
  type RefusalsByWrite,
} from '../shared/outcome.ts'
import { noPatient, notCollected, recordWithdrawnOrErased } from '../shared/refusals.ts'
import { allTargets, type WriteTarget } from '../shared/targets.ts'
import type { Write } from '../shared/write.ts'
import { ChosenIds } from '../store/chosen-ids.ts'
import type { Change } from '../store/commit.ts'
import { CHECKS_AT_ONCE, keepStored } from './drafts.ts'
import { checkDoubled } from './doubled.ts'
import type { CheckParts, DraftedWrites } from './draft-types.ts'
import { labelWrites, type LabelledWrite } from './labelled-writes.ts'
import { keepLevels } from './left-out.ts'
import { markRestated } from './restated.ts'

const SENSITIVE_PROVIDER = 'it refers to sensitive data, so it cannot go into the directory'

export interface PreparedWrites extends DraftedWrites {
  /** One change for each chart. */
  readonly changes: readonly Change[]
  /** The writes that become new versions. */
  readonly changed: readonly LabelledWrite[]
  /** Records the ids that the caller chose. Call it before the commit. */
  readonly rememberIds: () => Promise<void>
}

interface CheckedChart {
  readonly change: Change
  readonly changed: readonly LabelledWrite[]
}

/**
 * Labels the drafts, and checks them against their charts, or only against those of `onlyAccounts`.
 * It stores nothing but the levels of refused writes.
 */
export async function prepareChanges(
  drafted: DraftedWrites,
  parts: CheckParts,
  onlyAccounts?: ReadonlySet<string>,
): Promise<PreparedWrites | RefusedStep> {
  const { request, patients } = parts
  const targets = allTargets(drafted.targets).filter((target) => drafted.drafts.has(target))
  const labelled = labelWrites(request, drafted, targets)
  if (labelled instanceof RefusedStep) return labelled

  const ids = new ChosenIds(request, patients)
  const withMemos: LabelledWrite[] = []
  for (const { target, resource } of labelled) {
    const aliasMemo = await ids.sealMemo(target, drafted.targets.get(target.placed.write)!)
    withMemos.push({ target, resource: aliasMemo ? { ...resource, aliasMemo } : resource })
  }

  const warning = 'it was stored before and has been updated since; the update stays'
  const remaining = keepStored(drafted, await findResentCreates(withMemos), warning)
  const writes = withMemos.filter(({ target }) => remaining.drafts.has(target))

  const toCheck = writes.filter(
    ({ target }) => onlyAccounts === undefined || onlyAccounts.has(target.chart.account),
  )
  const charts = await checkCharts(toCheck, request)
  if (charts instanceof RefusedStep) {
    await keepLevels(writes, charts.refusals, parts)
    return charts
  }
  const changed = charts.flatMap((each) => each.changed)
  const doubled = checkDoubled(request, changed)
  if (doubled instanceof RefusedStep) return doubled
  const changedTargets = new Set(changed.map(({ target }) => target))
  return {
    ...remaining,
    warnings: [...remaining.warnings, ...doubled],
    changes: charts.map(({ change }) => change),
    changed,
    rememberIds: () => ids.remember(remaining.targets.values(), changedTargets),
  }
}

async function checkCharts(
  writes: readonly LabelledWrite[],
  { context, lookups }: AdmittedRequest,
): Promise<CheckedChart[] | RefusedStep> {
  const passed: CheckedChart[] = []
  const refusals: RefusalsByWrite[] = []
  const byChart = [...Map.groupBy(writes, ({ target }) => target.chart)]
  await forEachBounded(byChart, CHECKS_AT_ONCE, async ([chart, list]) => {
    const checked = await checkChart(chart, await markRestated(context, chart, list), lookups)
    if (checked instanceof RefusedStep) refusals.push(checked.refusals)
    else passed.push(checked)
  })
  return RefusedStep.ifAny(mergeRefusals(refusals)) ?? passed
}

/** Previews the import into one chart, and refuses the writes that it would leave out. */
async function checkChart(
  chart: OpenChart,
  writes: readonly LabelledWrite[],
  lookups: Lookups,
): Promise<CheckedChart | RefusedStep> {
  const resources = writes.map(({ resource }) => resource)
  const byEntry = new Map(
    writes.map(({ resource, target }) => [resource.entry, target.placed.write]),
  )
  const preview = await catchRefusal(() =>
    previewChart(chart.institution, chart.stored, chart.scope, resources),
  )
  if (preview instanceof Refusal) return new RefusedStep(refuseAll([...byEntry.values()], preview))
  const changedEntries = new Set(preview.versions.map(({ known }) => known.resource.entry))
  const changed = writes.filter(({ resource }) => changedEntries.has(resource.entry))

  const refusals = new Map<Write, Refusal>()
  const refuse = ({ entry }: FhirResource, refusal: Refusal): void => {
    const write = byEntry.get(entry)!
    if (!refusals.has(write)) refusals.set(write, refusal)
  }
  for (const each of resources) {
    if (chart.isInstitutionChart && !isForInstitutionChart(each))
      refuse(each, noPatient(SENSITIVE_PROVIDER))
  }
  for (const each of preview.refused) refuse(each, notCollected())
  for (const { resource, state } of preview.closed) refuse(resource, recordWithdrawnOrErased(state))
  for (const { target, resource } of changed) {
    const isReplacing = latestVersion(target.chartRecord) > 0 && !target.placed.write.isCopy
    if (isReplacing && !lookups.mayUpdate(resource.resourceType))
      refuse(resource, forbidden(`the token lacks the scope ${resource.resourceType}.u`))
  }
  if (refusals.size > 0) return new RefusedStep(refusals)

  const change: Change = {
    chart,
    resources,
    changed: changed.map(({ resource }) => resource),
    mayBeSplit: preview.mayBeSplit,
    mayFollow({ entry, joins }) {
      if (!changedEntries.has(entry)) return false
      const { ifMatch, ifNoneMatch, isUpdate } = byEntry.get(entry)!
      const hasPrecondition = ifMatch !== undefined || ifNoneMatch !== undefined
      return !hasPrecondition && (isUpdate || joins !== undefined)
    },
  }
  return { change, changed }
}

/** Finds the creates that are sent again after their record was updated. They must not undo that. */
async function findResentCreates(writes: readonly LabelledWrite[]): Promise<WriteTarget[]> {
  const resent: WriteTarget[] = []
  for (const { target, resource } of writes) {
    const { chart, chartRecord, placed } = target
    const wasUpdated = latestVersion(chartRecord) > 1
    if (placed.write.isUpdate || !wasUpdated) continue
    const { live: liveVersions } = chart.stored.compare(
      chart.scope,
      chartRecord,
      recognise([resource])[0]!,
    )
    if (await isSuperseded(liveVersions)) resent.push(target)
  }
  return resent
}

/** Whether an earlier version has the same content, and the newest has not. */
async function isSuperseded(versions: readonly StoredVersion[]): Promise<boolean> {
  const newest = versions.at(-1)
  if (newest === undefined || (await newest.isSame()) !== false) return false
  for (const each of versions) if (await each.isSame()) return true
  return false
}

/** Throws a 503 if the importer has left out a version that was checked. */
export function requireStored(
  { changes }: PreparedWrites,
  versions: ReadonlyMap<string, number>,
): void {
  const expected = changes.flatMap(({ changed }) => changed)
  if (expected.some(({ name }) => !versions.has(recordIdIn(name)!))) {
    const message = 'another program changed the chart or its consent meanwhile; try again'
    throw new Refusal(503, 'GATEWAY_UNAVAILABLE', message)
  }
}

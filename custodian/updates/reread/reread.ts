/**
 * Corrects one patient's records from her stored originals (ADR 0121). It remembers nothing, and
 * stores only against the revision that it has read, so it can be repeated and can run beside a feed.
 *
 * An original is a stored message or document. The originals are replayed under today's rules, and
 * each record that comes out differently gets a draft of a new version. A record is held, and
 * reported as left, if it must stay as it is (`LEFT_REASONS`). A draft is left out if it may not be
 * stored.
 */
import { hasLinks } from '../../../client/links/has-links.ts'
import { everTagged } from '../../../institution/charts/log-index.ts'
import { otherAccounts } from '../../../institution/charts/merged-charts.ts'
import { latestVersion } from '../../../institution/charts/stored-chart.ts'
import { findBlockedByTombstones } from '../../../institution/tombstones/consult.ts'
import { isOriginal } from '../../../institution/tombstones/fingerprints.ts'
import { withoutForeignParentName } from '../../../institution/updates/plan-resources.ts'
import { collectable } from '../../../institution/writes/collection.ts'
import { isForInstitutionChart } from '../../../institution/writes/institution-chart.ts'
import { resolverOf } from '../../../interop/fhir/facets.ts'
import type { PlannedResource } from '../../../interop/fhir/import/plan.ts'
import { recognise } from '../../../interop/fhir/record.ts'
import { idOf, typeOf } from '../../../interop/updates/elements.ts'
import type { Resource } from '../../../interop/updates/view.ts'
import { toHex } from '../../../primitives/bytes.ts'
import {
  applyUpdates,
  openChart,
  type UpdateContext,
} from '../../../institution/updates/apply-updates.ts'
import type { Drafted } from '../../../institution/updates/drafts.ts'
import type { RecordInChart } from '../../../institution/updates/visit-records.ts'
import { WorkingView } from '../../../institution/updates/working-view.ts'
import { draftCorrections } from './correction-drafts.ts'
import { differences, findCorrections, statusOf, type HeldRecords } from './corrections.ts'
import { listedRecordIds, replay, type Replay } from './replay.ts'
import {
  byArrival,
  readPatient,
  REREAD,
  type ArrivedOriginal,
  type RereadParts,
} from './stored-patient.ts'

export interface Rereading extends UpdateContext {
  readonly parts: RereadParts
  readonly isPreview: boolean
  /** Only a patient who has an original of this sender is corrected. */
  readonly sender?: string | undefined
}

export type Reread = Awaited<ReturnType<typeof draftPatient>>

/**
 * Drafts the corrections, and stores them unless it is a preview. Returns what changes and what is
 * left.
 */
export async function rereadPatient(job: Rereading): Promise<Reread> {
  const { run, subject } = job
  const charts = []
  for (const account of [subject, ...(await otherAccounts(run.parts, subject))])
    charts.push((await openChart(run, account)).chart)
  let result = await draftPatient(job, new WorkingView(charts))
  if (!job.isPreview) await keepLevels(job, result.leftOut)
  // An earlier run may have died before it raised the levels of what cites its versions. So a chart
  // that was reread before goes through the storing step even without changes.
  const wasReread = charts.some(
    ({ stored, scope }) => everTagged(stored.log, scope.tags.tagOf(REREAD)).length > 0,
  )
  const needsStoring = result.changes.length > 0 || wasReread
  if (job.isPreview || !needsStoring) return result
  const providers = result.drafted.fresh.filter(isForInstitutionChart)
  if (providers.length > 0) await run.storeProviders(providers)
  // Each attempt drafts again, against the revision that it will store on.
  await applyUpdates(job, [job], async (_, view) => {
    result = await draftPatient(job, view)
    return result.drafted
  })
  return result
}

/**
 * Records the levels of the sensitive records that stay out, since they still restrict what
 * cites them.
 */
async function keepLevels({ run }: UpdateContext, leftOut: Drafted['changed']): Promise<void> {
  const sensitive = leftOut.filter(({ draft }) => draft.leaves.length > 0)
  for (const [{ scope }, changesInChart] of Map.groupBy(sensitive, ({ chart }) => chart)) {
    const { route } = await openChart(run, scope.subject)
    await run.leaveOut(
      route,
      changesInChart.map(({ draft }) => draft),
    )
  }
}

/** Reads the patient, replays her originals, and drafts the differences. */
async function draftPatient(job: Rereading, view: WorkingView) {
  const {
    records,
    originals: allOriginals,
    held: unexplained,
  } = await readPatient(job.parts, view.charts)
  const isChosen =
    job.sender === undefined || allOriginals.some((each) => isFrom(each, job.sender!))
  const originals = isChosen ? allOriginals : []
  const stored = new Map([...records].map(([id, { resource }]) => [id, resource]))
  const replayed = await replay(originals, stored)
  const orderDependentIds = await findOrderDependent(originals, replayed, stored)
  for (const id of orderDependentIds) unexplained.set(id, 'unclear')
  const made = withoutForeignNames(replayed, records)
  const { corrections, held, drafted, leftOut } = await draftStorable(job, view, {
    records,
    stored,
    replayed: { ...replayed, made },
    unexplained,
  })

  const describe = (id: string) => ({
    type: typeOf(stored.get(id) ?? made.get(id)!.resource),
    record: records.has(id) ? toHex(records.get(id)!.record) : null,
  })
  const changes = [...corrections].map(([id, { action, resource }]) => ({
    ...describe(id),
    action,
    elements: action === 'update' ? differences(stored.get(id), resource) : [],
    status: { from: statusOf(stored.get(id)), to: statusOf(resource) },
  }))
  const left = [...held]
    .filter(([id]) => isChosen && differences(stored.get(id), made.get(id)?.resource).length > 0)
    .map(([id, reason]) => ({ ...describe(id), reason }))
  return { changes, left, leftOut, drafted, originals, records }
}

/**
 * Finds the records that come out differently if originals of the same time are replayed in
 * reverse.
 */
async function findOrderDependent(
  originals: readonly ArrivedOriginal[],
  replayed: Replay,
  stored: ReadonlyMap<string, Resource>,
): Promise<string[]> {
  const { made } = replayed
  const reversed = originals.toReversed().sort(byArrival)
  if (reversed.every((each, at) => each === originals[at])) return []
  const reversedReplay = await replay(reversed, stored)
  return [...made.keys(), ...reversedReplay.made.keys()].filter(
    (id) => differences(made.get(id)?.resource, reversedReplay.made.get(id)?.resource).length > 0,
  )
}

/** Removes the name of a record's parent where that parent is in another account's chart. */
function withoutForeignNames(
  { made }: Replay,
  records: ReadonlyMap<string, RecordInChart>,
): Replay['made'] {
  const chartOf = (name: string) => {
    const id = name.split('/')[1]!
    const storedRecord = records.get(id)
    if (storedRecord !== undefined) return storedRecord.chart
    // A new record goes into the chart of the original that began it.
    const firstOriginal = made.get(id)?.first as ArrivedOriginal | undefined
    return firstOriginal?.chart
  }
  const result: Replay['made'] = new Map()
  for (const [id, each] of made)
    result.set(id, { ...each, resource: withoutForeignParentName(each.resource, chartOf) })
  return result
}

interface Comparison {
  readonly records: ReadonlyMap<string, RecordInChart>
  readonly stored: ReadonlyMap<string, Resource>
  readonly replayed: Replay
  readonly unexplained: HeldRecords
}

/**
 * Drafts the corrections that can be stored. A stored record must not be changed in favour of one
 * that then cannot be stored, so this holds each such record back and starts again.
 */
async function draftStorable(
  job: Rereading,
  view: WorkingView,
  { records, stored, replayed, unexplained }: Comparison,
) {
  const excluded = new Map(unexplained)
  let leftOut: Drafted['changed'] = []
  for (;;) {
    const { corrections, held } = findCorrections(replayed, stored, excluded)
    const drafted = draftCorrections(job, view, { records, made: replayed.made, corrections })
    const unstorableIds = await findUnstorable(job, drafted)
    for (const id of unstorableIds) excluded.set(id, 'closed')
    leftOut = leftOut.concat(
      drafted.changed.filter(({ resource }) => unstorableIds.includes(idOf(resource))),
    )
    const hasNewExclusion = unstorableIds.some((id) => !held.has(id))
    if (hasNewExclusion) continue
    // Without its link, a superseded record would stay readable when its successor is erased. So
    // records are superseded only once the network has links.
    const superseded = [...corrections].filter(([, { action }]) => action === 'supersede')
    if (superseded.length === 0 || (await hasLinks(job.parts.client)))
      return { corrections, held, drafted, leftOut }
    for (const [id] of superseded) excluded.set(id, 'protocol')
  }
}

/**
 * Whether an original is from a sender, given by its name on the feed page or by its application.
 */
const isFrom = ({ conversion: { sender } }: ArrivedOriginal, name: string): boolean =>
  [sender.name, sender.name.split(' at ')[0], sender.application].some(
    (each) => each?.toUpperCase() === name.toUpperCase(),
  )

/**
 * Lists the ids of the drafts that are erased or withdrawn, repeat such data, or may not be
 * collected.
 */
async function findUnstorable(
  { parts }: Rereading,
  { changed, planned }: Drafted,
): Promise<string[]> {
  const ids: string[] = []
  for (const [{ stored, scope }, changesInChart] of Map.groupBy(changed, ({ chart }) => chart)) {
    const drafts = changesInChart.map(({ draft }) => draft)
    const allowed = new Set(
      await collectable(parts, scope, drafts, { format: 2, resolve: resolverOf(planned) }),
    )
    for (const { resource } of (
      await findBlockedByTombstones(stored, scope, recognise(drafts))
    ).keys())
      allowed.delete(resource as PlannedResource)
    for (const { draft, resource, record } of changesInChart) {
      // A new record must not take the name of one that the chart has had.
      const isTaken = !record && latestVersion(stored.byName(scope, draft.name)) > 0
      const isStorable = allowed.has(draft) && !isTaken
      if (draft.owner === 'nobody' || isStorable) continue
      // An original that cannot be stored holds back all the records that it lists.
      for (const id of isOriginal(resource) ? listedRecordIds(resource) : [idOf(resource)])
        ids.push(id)
    }
  }
  return ids
}

/**
 * Corrects one patient's records from her stored originals (ADR 0121). It remembers nothing, and
 * stores only against the revision that it has read, so it can be repeated and can run beside a feed.
 */
import { hasLinks } from '../../../client/links/has-links.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { everTagged } from '../../../institution/charts/log-index.ts'
import { otherAccounts } from '../../../institution/charts/merged-charts.ts'
import { writtenBy } from '../../../institution/charts/resource-entry.ts'
import { latestVersion } from '../../../institution/charts/stored-chart.ts'
import { atLeast, keyTagsOf } from '../../../institution/charts/tagged-chart.ts'
import { resourcesOf } from '../../../institution/enrolment/claim.ts'
import { findBarred } from '../../../institution/tombstones/consult.ts'
import { isOriginal } from '../../../institution/tombstones/fingerprints.ts'
import { collectable } from '../../../institution/writes/collection.ts'
import { isForInstitutionChart } from '../../../institution/writes/institution-chart.ts'
import { resolverOf } from '../../../interop/fhir/facets.ts'
import type { PlannedResource } from '../../../interop/fhir/plan.ts'
import { recognise } from '../../../interop/fhir/record.ts'
import { idOf, typeOf } from '../../../interop/updates/elements.ts'
import { isFixed } from '../../../interop/updates/keys.ts'
import type { Resource } from '../../../interop/updates/view.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import { applyUpdates, openChart, type Update } from '../../../institution/updates/apply-updates.ts'
import { plan, withoutForeignName, type Drafted } from '../../../institution/updates/drafts.ts'
import { linkDrafts } from '../../../institution/updates/link-drafts.ts'
import type { Stored } from '../../../institution/updates/visit-records.ts'
import { nameOf, WorkingView } from '../../../institution/updates/working-view.ts'
import { differences, findCorrections, statusOf, type Correction } from './corrections.ts'
import { listOf, replay, type Replay } from './replay.ts'
import { byArrival, readPatient, REREAD, type Arrived, type RereadParts } from './stored-patient.ts'

export interface Rereading extends Update {
  readonly parts: RereadParts
  readonly isPreview: boolean
  /** Only a patient who has an original of this sender is corrected. */
  readonly sender?: string | undefined
}

export type Reread = Awaited<ReturnType<typeof draftPatient>>

export async function rereadPatient(job: Rereading): Promise<Reread> {
  const { run, subject } = job
  const charts = []
  for (const account of [subject, ...(await otherAccounts(run.parts, subject))])
    charts.push((await openChart(run, account)).chart)
  let result = await draftPatient(job, new WorkingView(charts))
  if (!job.isPreview) await keepLevels(job, result.leftOut)
  // An earlier run may have died before it raised the levels of what cites its versions.
  const wasReread = charts.some(
    ({ stored, scope }) => everTagged(stored.log, scope.tags.tagOf(REREAD)).length > 0,
  )
  if (job.isPreview || (result.changes.length === 0 && !wasReread)) return result
  const providers = result.drafted.fresh.filter(isForInstitutionChart)
  if (providers.length > 0) await run.storeProviders(providers)
  await applyUpdates(
    job,
    [job],
    async (_, view) => (result = await draftPatient(job, view)).drafted,
  )
  return result
}

/** A sensitive record that stays out still closes the records that cite it. */
async function keepLevels({ run }: Update, leftOut: Drafted['changed']): Promise<void> {
  const sensitive = leftOut.filter(({ draft }) => draft.leaves.length > 0)
  for (const [{ scope }, own] of groupBy(sensitive, ({ chart }) => chart)) {
    const { route } = await openChart(run, scope.subject)
    await run.leaveOut(
      route,
      own.map(({ draft }) => draft),
    )
  }
}

async function draftPatient(job: Rereading, view: WorkingView) {
  const { records, originals: all, held: unexplained } = await readPatient(job.parts, view.charts)
  const isChosen = job.sender === undefined || all.some((each) => isFrom(each, job.sender!))
  const originals = isChosen ? all : []
  const stored = new Map([...records].map(([id, { resource }]) => [id, resource]))
  const replayed = await replay(originals, stored)
  const { made } = replayed
  const reversed = originals.toReversed().sort(byArrival)
  const other = reversed.every((each, at) => each === originals[at])
    ? replayed
    : await replay(reversed, stored)
  for (const id of [...made.keys(), ...other.made.keys()])
    if (differences(made.get(id)?.resource, other.made.get(id)?.resource).length > 0)
      unexplained.set(id, 'unclear')
  const chartOf = (name: string) => {
    const id = name.split('/')[1]!
    return (records.get(id) ?? (made.get(id)?.first as Arrived | undefined))?.chart
  }
  for (const [id, each] of made)
    made.set(id, { ...each, resource: withoutForeignName(each.resource, chartOf) })

  let leftOut: Drafted['changed'] = []
  // Nothing may give way to a record that will then not be stored.
  for (;;) {
    const held = new Map(unexplained)
    const corrections = findCorrections(replayed, stored, held)
    const drafted = draftCorrections(job, view, { records, made, corrections })
    const barred = await findUnstorable(job, drafted)
    for (const id of barred) unexplained.set(id, 'closed')
    leftOut = leftOut.concat(
      drafted.changed.filter(({ resource }) => barred.includes(idOf(resource))),
    )
    if (barred.some((id) => !held.has(id))) continue
    // Without its link, a superseded part would stay open when the whole is erased.
    const parts = [...corrections].filter(([, { action }]) => action === 'supersede')
    if (parts.length > 0 && !(await hasLinks(job.parts.client))) {
      for (const [id] of parts) unexplained.set(id, 'protocol')
      continue
    }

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
}

/** By the name on the feed page, or by the application with which that begins. */
const isFrom = ({ conversion: { sender } }: Arrived, name: string): boolean =>
  [sender.name, sender.name.split(' at ')[0], sender.application].some(
    (each) => each?.toUpperCase() === name.toUpperCase(),
  )

interface Found extends Pick<Replay, 'made'> {
  readonly records: ReadonlyMap<string, Stored>
  readonly corrections: ReadonlyMap<string, Correction>
}

function draftCorrections(
  { labeller }: Update,
  view: WorkingView,
  { records, made, corrections }: Found,
): Drafted {
  const due = [...corrections.values()]
  // What they cite lends its codes, authors and labels. A doctor or a device may be new too.
  const context = new Set<Resource>()
  for (const { resource, originals } of corrections.values()) {
    for (const [id] of JSON.stringify(resource).matchAll(/(?<="urn:uuid:)[^"]+/g)) {
      const cited = (records.get(id) ?? made.get(id))?.resource
      if (!cited || corrections.has(id) || context.has(cited) || typeOf(cited) === 'Patient')
        continue
      context.add(cited)
      if (isFixed(cited) && !records.has(id))
        due.push({ action: 'add', resource: cited, originals, kin: [] })
    }
  }
  const patient = { resourceType: 'Patient', id: toHex(view.home.scope.subject) }
  const referenceOf = (each: Resource): string =>
    records.get(idOf(each))?.fullUrl ?? `urn:uuid:${idOf(each)}`
  const resources = new Set([...due.map(({ resource }) => resource), ...context, patient])
  const planned = plan([...resources], referenceOf, referenceOf(patient), labeller)

  const changed = due.map(({ action, resource, originals, kin }, at) => {
    const known = records.get(idOf(resource))
    const sources = originals as readonly Arrived[]
    const { former: _former, ...own } = planned[at]!
    // Content keeps the level of the records that have held it, or else of its originals.
    const holders = [idOf(resource), ...kin].flatMap((id) => records.get(id) ?? [])
    const floor = (holders.length > 0 ? holders : sources).reduce(
      (bits, { chart, entry }) => bits | chart.levelOf(entry),
      0,
    )
    // A patient's rule may name the source, and a loss is traced to the sender.
    const { writer = IMPORTER.value, writerAccount } = sources.at(-1)!.by
    const source = writerAccount
      ? writtenBy(writerAccount)
      : ({ kind: 'source', ...IMPORTER, value: writer } as const)
    const heirs = kin.filter((id) => action === 'supersede' && made.has(id))
    const draft = {
      ...atLeast(own, floor),
      name: known ? `${own.resourceType}/${toHex(known.record)}` : firstName(resource, sources[0]!),
      moreTags: [...keyTagsOf(resource), REREAD, source],
      ...(heirs.length > 0 && { madeInto: heirs.map((id) => nameOf(made.get(id)!.resource)) }),
      isCurrent: true,
      isChange: known !== undefined,
    }
    return {
      chart: sources[0]!.chart,
      ...known,
      resource,
      draft: own.owner === 'nobody' ? own : draft,
    }
  })
  view.known.clear()
  for (const each of [...records.values(), ...changed]) view.known.set(nameOf(each.resource), each)
  linkDrafts(changed, planned, view)
  return { changed, planned, fresh: planned.slice(corrections.size, due.length), warnings: [] }
}

/** The name that the feed would give it, by which an erasure also keeps it out. */
const firstName = (resource: Resource, { conversion }: Arrived): string =>
  `${nameOf(resourcesOf(conversion).find((each) => typeOf(each) === 'Patient')!)} ${nameOf(resource)}`

/** The ids of the records that are closed, that repeat what is, or that may not be collected. */
async function findUnstorable(
  { parts }: Rereading,
  { changed, planned }: Drafted,
): Promise<string[]> {
  const ids: string[] = []
  for (const [{ stored, scope }, own] of groupBy(changed, ({ chart }) => chart)) {
    const drafts = own.map(({ draft }) => draft)
    const allowed = new Set(
      await collectable(parts, scope, drafts, { format: 2, resolve: resolverOf(planned) }),
    )
    for (const { resource } of (await findBarred(stored, scope, recognise(drafts))).keys())
      allowed.delete(resource as PlannedResource)
    for (const { draft, resource, record } of own) {
      const isTaken = !record && latestVersion(stored.byName(scope, draft.name)) > 0
      if (draft.owner === 'nobody' || (allowed.has(draft) && !isTaken)) continue
      for (const id of isOriginal(resource) ? listOf(resource) : [idOf(resource)]) ids.push(id)
    }
  }
  return ids
}

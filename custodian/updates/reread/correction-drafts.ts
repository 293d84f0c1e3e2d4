/**
 * Turns the corrections of a rereading into labelled record versions that are ready to store.
 *
 * A rereading converts a patient's stored messages and documents, her originals, again. A
 * correction is a record that now comes out differently, and a draft is its next version. `made`
 * has the records as they come out today, and `records` those that are stored, both by id.
 */
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { writtenBy } from '../../../institution/charts/resource-entry.ts'
import { atLeast, keyTagsOf } from '../../../institution/charts/tagged-chart.ts'
import { resourcesOf } from '../../../institution/enrolment/claim.ts'
import type { UpdateContext } from '../../../institution/updates/apply-updates.ts'
import type { Drafted } from '../../../institution/updates/drafts.ts'
import type { ChangedRecord } from '../../../institution/updates/changed-record.ts'
import { linkDrafts } from '../../../institution/updates/link-drafts.ts'
import { planResources } from '../../../institution/updates/plan-resources.ts'
import type { RecordInChart } from '../../../institution/updates/visit-records.ts'
import { nameOf, WorkingView } from '../../../institution/updates/working-view.ts'
import type { PlannedResource } from '../../../interop/fhir/import/plan.ts'
import { idOf, typeOf } from '../../../interop/updates/elements.ts'
import { isNeverMerged } from '../../../interop/updates/keys.ts'
import type { Resource } from '../../../interop/updates/view.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Correction } from './corrections.ts'
import type { Replay } from './replay.ts'
import { REREAD, type ArrivedOriginal } from './stored-patient.ts'

interface Comparison extends Pick<Replay, 'made'> {
  readonly records: ReadonlyMap<string, RecordInChart>
  readonly corrections: ReadonlyMap<string, Correction>
}

/** Drafts the corrections. Afterwards the view knows the patient's records with these versions. */
export function draftCorrections(
  { labeller }: UpdateContext,
  view: WorkingView,
  comparison: Comparison,
): Drafted {
  const { records, corrections } = comparison
  const { context, newParties } = findCited(comparison)
  const allCorrections = [...corrections.values(), ...newParties]
  const patient = { resourceType: 'Patient', id: toHex(view.receivingChart.scope.subject) }
  const referenceOf = (each: Resource): string =>
    records.get(idOf(each))?.fullUrl ?? `urn:uuid:${idOf(each)}`
  const resources = new Set([
    ...allCorrections.map(({ resource }) => resource),
    ...context,
    patient,
  ])
  const planned = planResources([...resources], referenceOf, referenceOf(patient), labeller)

  const drafts = allCorrections.map((correction, at) =>
    draftCorrection(correction, planned[at]!, comparison),
  )
  view.known.clear()
  for (const each of [...records.values(), ...drafts]) view.known.set(nameOf(each.resource), each)
  const changed = linkDrafts(drafts, planned, view)
  return {
    changed,
    planned,
    fresh: planned.slice(corrections.size, allCorrections.length),
    warnings: [],
  }
}

/**
 * Finds the resources that the corrections cite, which lend them codes, authors and labels. A cited
 * doctor or device that is not stored yet must be added too.
 */
function findCited({ records, made, corrections }: Comparison): {
  context: Set<Resource>
  newParties: Correction[]
} {
  const newParties: Correction[] = []
  const context = new Set<Resource>()
  for (const { resource, originals } of corrections.values()) {
    // This finds the id in each `urn:uuid:` reference.
    for (const [id] of JSON.stringify(resource).matchAll(/(?<="urn:uuid:)[^"]+/g)) {
      const storedOrReplayed = records.get(id) ?? made.get(id)
      if (storedOrReplayed === undefined) continue
      const cited = storedOrReplayed.resource
      const isListed = corrections.has(id) || context.has(cited)
      if (isListed || typeOf(cited) === 'Patient') continue
      context.add(cited)
      if (isNeverMerged(cited) && !records.has(id))
        newParties.push({ action: 'add', resource: cited, originals, relatedIds: [] })
    }
  }
  return { context, newParties }
}

/** Drafts one version, with at least its content's earlier level and with its sender's tag. */
function draftCorrection(
  { action, resource, originals, relatedIds }: Correction,
  { former: _former, ...plannedResource }: PlannedResource,
  { records, made }: Comparison,
): ChangedRecord {
  const storedRecord = records.get(idOf(resource))
  const sources = originals as readonly ArrivedOriginal[]
  // Content keeps the level of the records that have held it, or else of its originals.
  const earlierHolders = [idOf(resource), ...relatedIds].flatMap((id) => records.get(id) ?? [])
  const minimumLevel = (earlierHolders.length > 0 ? earlierHolders : sources).reduce(
    (bits, { chart, entry }) => bits | chart.levelOf(entry),
    0,
  )
  // A patient's rule may name the source, and a loss is traced to the sender, so the version keeps
  // the tag of its last original's writer.
  const { writer = IMPORTER.value, writerAccount } = sources.at(-1)!.by
  const source = writerAccount
    ? writtenBy(writerAccount)
    : ({ kind: 'source', ...IMPORTER, value: writer } as const)
  const successors = action === 'supersede' ? relatedIds.filter((id) => made.has(id)) : []
  const draft = {
    ...atLeast(plannedResource, minimumLevel),
    name: storedRecord
      ? `${plannedResource.resourceType}/${toHex(storedRecord.record)}`
      : stableName(resource, sources[0]!),
    moreTags: [...keyTagsOf(resource), REREAD, source],
    ...(successors.length > 0 && {
      madeInto: successors.map((id) => nameOf(made.get(id)!.resource)),
    }),
    isCurrent: true,
    isRestated: true,
    isChange: storedRecord !== undefined,
  }
  return {
    chart: sources[0]!.chart,
    ...storedRecord,
    resource,
    draft: plannedResource.owner === 'nobody' ? plannedResource : draft,
  }
}

/** The name that the feed would give a new record, by which an erasure also keeps it out. */
function stableName(resource: Resource, { conversion }: ArrivedOriginal): string {
  const patient = resourcesOf(conversion).find((each) => typeOf(each) === 'Patient')!
  return `${nameOf(patient)} ${nameOf(resource)}`
}

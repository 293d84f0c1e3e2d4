/** Applies the rules to one conversion, and labels and names the versions that they give. */
import { asObject, valuesAt } from '../../interop/fhir/json.ts'
import { ImportPlan, type PlannedResource } from '../../interop/fhir/plan.ts'
import { Planner } from '../../interop/fhir/planner.ts'
import { memorySpool } from '../../interop/fhir/resource-store.ts'
import { packLevel } from '../../interop/fhir/spread.ts'
import { WarningList } from '../../interop/fhir/warnings.ts'
import { forSentText, type Labeller } from '../../interop/labels/labeller.ts'
import { applyUpdate } from '../../interop/updates/apply.ts'
import { isMarked } from '../../interop/updates/draft.ts'
import { canonical, citedIds, codeOf } from '../../interop/updates/elements.ts'
import { halvesOf, PANEL } from '../../interop/updates/halves.ts'
import { digestOf, stateOf } from '../../interop/updates/state.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { latestVersion } from '../charts/stored-chart.ts'
import { type CurrentChart } from './current-chart.ts'
import { atLeast, keyTagsOf } from '../charts/tagged-chart.ts'
import { linkDrafts } from './link-drafts.ts'
import type { SentConversion } from './messages.ts'
import { nameOf, type Known, type WorkingView } from './working-view.ts'
import { type ResourceDraft } from '../writes/pack-import.ts'
import { levelOfClosed, withPredecessors } from './predecessors.ts'

export interface Drafted {
  readonly changed: readonly (Known & { readonly draft: ResourceDraft })[]
  /** These too, and the resources of the input that change nothing. */
  readonly planned: readonly PlannedResource[]
  /**
   * Those of `planned` that continue no stored record, and so may go into the institution chart.
   */
  readonly fresh: readonly PlannedResource[]
  readonly warnings: readonly string[]
}

export interface DraftedMessage extends Drafted {
  /** The DocumentReference that holds the message or document as it came. */
  readonly original: Resource
}

export const isPatient = ({ resourceType }: Resource): boolean => resourceType === 'Patient'
const isReport = ({ resourceType }: Resource): boolean => resourceType === 'DiagnosticReport'
export const urnOf = ({ id }: Resource): string => `urn:uuid:${id}`

/** Adds the changes to the view. Undefined for a resend, whose original a chart has already. */
export async function draftUpdate(
  conversion: SentConversion,
  view: WorkingView,
  labeller: Labeller,
): Promise<DraftedMessage | undefined> {
  const bundle: unknown = JSON.parse(Buffer.from(conversion.bundle).toString())
  const sent = valuesAt(bundle, 'entry.resource') as Resource[]
  const sentPatient = sent.find(isPatient)!
  const original = nameOf(sent.at(-1)!)
  // The name that every release gives it, by which an erasure also keeps it out.
  const stableName = (name: string): string => `${nameOf(sentPatient)} ${name}`
  if (view.known.has(original)) return undefined
  const restores = view.charts.map((chart) => chart.rewindFor(original)).includes(true)
  for (const chart of restores ? [] : view.charts) {
    const inFormatOne = chart.stored.byName(chart.scope, stableName(original)).original
    if (inFormatOne !== undefined || (await chart.isResend(sent.at(-1)!))) return undefined
    const same = await chart.sameDocument(sent.at(-1)!)
    if (same && nameOf(same) !== original && !chart.rewindFor(nameOf(same))) return undefined
  }
  await view.prefetch(sent.filter((each) => !isPatient(each)).map(nameOf))
  const [patient = sentPatient] = await view.all('Patient')
  const update = await applyUpdate(conversion, view)

  const referenceOf = (each: Resource): string => {
    const known = view.known.get(nameOf(each))
    return known?.entry === undefined ? urnOf(each) : (known.fullUrl ?? nameOf(each))
  }
  const chartOf = (each: Resource): CurrentChart => {
    const named = view.charts[0]!
    // A closed record keeps its versions out only in its own account.
    const stays = (): boolean =>
      named === view.home ||
      isPatient(each) ||
      latestVersion(named.stored.byName(named.scope, stableName(nameOf(each)))) > 0
    return originOf(each, view)?.chart ?? (stays() ? named : view.home)
  }
  const charts = new Map(update.resources.map((each) => [nameOf(each), chartOf(each)]))
  const resources = update.resources.flatMap((each) => {
    const known = view.known.get(nameOf(each))
    const own = withSubject(
      withoutForeignName(each, (name) => charts.get(name) ?? view.known.get(name)?.chart),
      subjectOf(originOf(each, view)?.resource ?? {}) ?? referenceOf(patient),
    )
    return known && canonical(known.resource) === canonical(own) ? [] : [own]
  })
  // What is not stored still lends its codes, authors and labels to what cites it.
  const context = [
    patient,
    ...update.resources,
    ...update.unchanged,
    ...sent.filter((each) => !isPatient(each)),
  ]
  const all = [...groupBy([...resources, ...context], nameOf).values()].map(([first]) => first!)
  const judged = plan(all, referenceOf, referenceOf(patient), forSentText(labeller, sent))
  const planned = withPredecessors(judged, all)
  // The original holds all that was sent, also what the rules set aside.
  const sentLevel = sent
    .filter((each) => !isPatient(each) && view.known.has(nameOf(each)))
    .map((each) => labeller.judge(String(each['resourceType']), each))
    .concat(planned.filter(({ resourceType }) => resourceType !== 'Patient'))
    .reduce((bits, each) => bits | packLevel(each), packLevel(labeller.judgeLabels(sentPatient)))

  const retired = resources
    .filter(({ status }) => status === 'entered-in-error')
    .flatMap((each) => view.known.get(nameOf(each)) ?? [])
  const marked = [...update.resources, ...update.unchanged]
    .filter(isMarked)
    .flatMap((each) => view.known.get(nameOf(each)) ?? [])
  const changed = resources.map((resource, at) => {
    const name = nameOf(resource)
    const known = view.known.get(nameOf(resource))
    const { draft: before, record } = known ?? {}
    const chart = charts.get(name)!
    const { draft: last, entry } = originOf(resource, view) ?? {}
    const { former: _former, ...own } = planned[at]!
    const stable = own.owner === 'nobody' ? own.name : stableName(name)
    const fits = !record || equalBytes(chart.stored.byName(chart.scope, stable).record, record)
    const taken = last ? packLevel(last) : entry ? chart.levelOf(entry) : chart.levelUnder(stable)
    const parts = !known && isMarked(resource) ? [...retired, ...marked] : retired
    const floor =
      taken |
      (known ? 0 : levelOfClosed(own, resource, view.charts)) |
      levelOfParts(resource, parts) |
      (conversion.floors?.get(own.resourceType) ?? 0)
    // The importer puts the versions of a record in the order of this time.
    const changedMs = Math.max(own.changedMs ?? 0, before?.changedMs ?? 0)
    const draft: ResourceDraft = {
      ...atLeast(own, name === original ? sentLevel | floor : floor),
      name: before?.name ?? (fits ? stable : `${own.resourceType}/${toHex(record)}`),
      ...(changedMs > 0 && { changedMs }),
      ...(own.owner !== 'nobody' && { moreTags: keyTagsOf(resource) }),
      ...(conversion.movedFrom && { isMoved: true, movedFrom: conversion.movedFrom }),
      isCurrent: true,
      isChange: known !== undefined,
    }
    return { ...known, chart, resource, draft }
  })
  for (const each of changed) view.put(each)
  linkDrafts(changed, planned, view)
  const fresh = planned.filter((_, at) => originOf(all[at]!, view)?.entry === undefined)
  return { changed, planned, fresh, warnings: update.warnings, original: sent.at(-1)! }
}

/**
 * A whole text or a blood pressure is as closed as the lines or halves that give way to it, and as
 * the records of which it may be a version.
 */
function levelOfParts(whole: Resource, parts: readonly Known[]): number {
  if (parts.length === 0) return 0
  if (stateOf(whole)?.text !== 'whole' && codeOf(whole) !== PANEL) return 0
  const codes = [whole, ...halvesOf(whole)].map(codeOf)
  return parts
    .filter(({ resource }) => codes.includes(codeOf(resource)))
    .map(({ draft, chart, entry }) => (draft ? packLevel(draft) : chart.levelOf(entry!)))
    .reduce((bits, each) => bits | each, 0)
}

/**
 * The record whose content a version carries on, and whose account and level it therefore keeps.
 * That is its own, or for the part that is split off a long report, the report's.
 */
function originOf(resource: Resource, { known }: WorkingView): Known | undefined {
  const own = known.get(nameOf(resource))
  if (own !== undefined || !isReport(resource)) return own
  const group = stateOf(resource)?.group
  if (group === undefined) return undefined
  return [...known.values()].find(
    (each) => isReport(each.resource) && digestOf(String(each.resource['id'])) === group,
  )
}

/** The rules quote a parent of the same `subject`, which may yet lie in another account. */
export function withoutForeignName(
  resource: Resource,
  chartOf: (name: string) => CurrentChart | undefined,
): Resource {
  const [id, second] = citedIds(resource, 'derivedFrom')
  const parent = id && !second && chartOf(`Observation/${id}`)
  if (!parent || parent === chartOf(nameOf(resource))) return resource
  const { display: _display, ...link } = asObject(valuesAt(resource, 'derivedFrom')[0])!
  return { ...resource, derivedFrom: [link] }
}

/** The patient of a converted Appointment is its first participant. */
const actorOf = (resource: Resource): unknown =>
  resource['resourceType'] === 'Appointment' && valuesAt(resource, 'participant.actor')[0]
export const subjectOf = (resource: Resource): unknown =>
  asObject(resource['subject'] ?? resource['patient'] ?? actorOf(resource))?.['reference']

/** Each sender has its own id for the patient, and the chart has one Patient. */
export function withSubject(resource: Resource, reference: unknown): Resource {
  if (subjectOf(resource) === undefined) return resource
  if (actorOf(resource)) {
    const [patient, ...others] = valuesAt(resource, 'participant')
    return { ...resource, participant: [{ ...asObject(patient), actor: { reference } }, ...others] }
  }
  const field = 'subject' in resource ? 'subject' : 'patient'
  return { ...resource, [field]: { ...asObject(resource[field]), reference } }
}

/** In the order given. To the planner all are one patient's, so that labels cross merged accounts. */
export function plan(
  resources: readonly Resource[],
  referenceOf: (resource: Resource) => string,
  patient: string,
  labeller: Labeller,
): PlannedResource[] {
  const planner = new Planner({ labeller, spool: memorySpool(), warn: () => {}, isCohort: true })
  const bundle = { type: 'collection', security: [] }
  planner.add(
    resources.map((resource, entry) => {
      const text = JSON.stringify(resource)
      const resourceType = String(resource['resourceType'])
      const json = withSubject(JSON.parse(text) as Resource, patient)
      const bytes = Buffer.from(text)
      const fullUrl = referenceOf(resource)
      return { resourceType, json, bytes, fullUrl, entry, bundle }
    }),
  )
  const made = new ImportPlan(planner.finish(), labeller, new WarningList())
  const own = made.patients.flatMap((each) => made.resourcesOf(each))
  return [...own, ...made.shared(), ...made.unassigned()].sort((a, b) => a.entry - b.entry)
}

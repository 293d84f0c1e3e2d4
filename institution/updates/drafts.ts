/**
 * Turns one converted message or document into drafts, which are record versions that are ready to
 * store. The update rules give their content. This file adds each one's account, record name and
 * confidentiality level.
 *
 * The view holds the current records of the patient's merged accounts and the earlier drafts, which
 * are the `known` records. The original is the DocumentReference that holds the message itself. A
 * level is a set of bits, so `|` joins two, and 0 adds nothing. A floor is the least level that a
 * draft gets. ingest/store-update.ts lists the whole path of a message.
 */
import { subIdOf } from '../../clinical/sub-id.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { packLevel } from '../../interop/fhir/import/spread.ts'
import { forSentText, type Labeller } from '../../interop/labels/labeller.ts'
import { applyUpdate } from '../../interop/updates/apply.ts'
import { isPossibleDuplicate } from '../../interop/updates/draft.ts'
import { canonical, codeOf } from '../../interop/updates/elements.ts'
import { halvesOf, PANEL } from '../../interop/updates/halves.ts'
import { digestOf, stateOf } from '../../interop/updates/state.ts'
import type { Resource, Update } from '../../interop/updates/view.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { saysTheSame } from '../charts/news-rule.ts'
import { latestVersion } from '../charts/stored-chart.ts'
import type { CurrentChart } from './current-chart.ts'
import { atLeast, keyTagsOf } from '../charts/tagged-chart.ts'
import { linkDrafts } from './link-drafts.ts'
import type { SentConversion } from './messages.ts'
import {
  planResources,
  subjectOf,
  withoutForeignParentName,
  withSubject,
} from './plan-resources.ts'
import { nameOf, type KnownRecord, type WorkingView } from './working-view.ts'
import type { ResourceDraft } from '../writes/pack-import.ts'
import { levelOfRemovedPredecessors, withPredecessors } from './predecessors.ts'
import type { ChangedRecord } from './changed-record.ts'

export interface Drafted {
  readonly changed: readonly ChangedRecord[]
  /** One resource for each of `changed`, followed by those of the input that change nothing. */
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

/** The resources of a conversion. */
interface Sent {
  readonly resources: readonly Resource[]
  readonly patient: Resource
  readonly original: Resource
}

/** A version that the rules made, and the chart that takes it. */
interface ChartVersion {
  readonly resource: Resource
  readonly chart: CurrentChart
}

/**
 * Drafts a conversion, and adds the drafts to the view for the next one. Undefined for a resend.
 */
export async function draftUpdate(
  conversion: SentConversion,
  view: WorkingView,
  labeller: Labeller,
): Promise<DraftedMessage | undefined> {
  const sent = parseSent(conversion)
  if (await detectResendOrRewind(sent, view)) return undefined

  const clinical = sent.resources.filter((each) => !isPatient(each))
  await view.prefetch(clinical.map(nameOf))
  const [patient = sent.patient] = await view.all('Patient')
  const update = await applyUpdate(conversion, view)

  // A stored record is cited as it was stored, and any other resource by its URN.
  const referenceOf = (each: Resource): string => {
    const known = view.known.get(nameOf(each))
    if (known?.entry === undefined) return urnOf(each)
    return known.fullUrl ?? nameOf(each)
  }
  const versions = assignCharts(update.resources, sent, referenceOf(patient), view)
  const resources = versions.map(({ resource }) => resource)

  // What is not stored still lends its codes, authors and labels to what cites it, so it is planned
  // too. The new versions come first, and so keep their positions in `planned`.
  const context = [patient, ...update.resources, ...update.unchanged, ...clinical]
  const allResources = [...Map.groupBy([...resources, ...context], nameOf).values()].map(
    ([first]) => first!,
  )
  const judged = planResources(
    allResources,
    referenceOf,
    referenceOf(patient),
    forSentText(labeller, sent.resources),
  )
  const planned = withPredecessors(judged, allResources)

  const replaced = findReplaced(resources, update, view)
  const originalLevel = levelOfOriginal(sent, planned, view, labeller)
  const drafts = versions.map((version, at) => {
    const ownPlan = planned[at]!
    const hasNoPatient = ownPlan.owner === 'nobody'
    const name = hasNoPatient ? ownPlan.name : stableName(sent, version.resource)
    let floor = inheritedLevel(version, ownPlan, name, replaced, view)
    floor |= conversion.floors?.get(ownPlan.resourceType) ?? 0
    if (nameOf(version.resource) === nameOf(sent.original)) floor |= originalLevel
    return draftVersion(version, ownPlan, { name, floor, movedFrom: conversion.movedFrom }, view)
  })

  for (const each of drafts) view.put(each)
  const changed = linkDrafts(drafts, planned, view)
  const fresh = planned.filter(
    (_, at) => findSourceRecord(allResources[at]!, view)?.entry === undefined,
  )
  return { changed, planned, fresh, warnings: update.warnings, original: sent.original }
}

/** Parses a conversion's bundle, whose last entry is the original. */
function parseSent(conversion: SentConversion): Sent {
  const bundle: unknown = JSON.parse(Buffer.from(conversion.bundle).toString())
  const resources = valuesAt(bundle, 'entry.resource') as Resource[]
  return { resources, patient: resources.find(isPatient)!, original: resources.at(-1)! }
}

/** The name that every release gives a converted record, by which an erasure also keeps it out. */
const stableName = ({ patient }: Sent, resource: Resource): string =>
  `${nameOf(patient)} ${nameOf(resource)}`

/**
 * Whether a chart has the original already. If some of its records were lost since, it counts as
 * new, and that chart is rewound so that the input restores them.
 */
async function detectResendOrRewind(sent: Sent, view: WorkingView): Promise<boolean> {
  const { original } = sent
  const name = nameOf(original)
  if (view.known.has(name)) return true
  const rewound = view.charts.map((chart) => chart.rewindFor(name))
  if (rewound.includes(true)) return false
  for (const chart of view.charts) {
    const inFormatOne = chart.stored.byName(chart.scope, stableName(sent, original)).original
    if (inFormatOne !== undefined || (await chart.isResend(original))) return true
    const sameDocument = await chart.sameDocument(original)
    if (!sameDocument || nameOf(sameDocument) === name) continue
    const hasLostRecords = chart.rewindFor(nameOf(sameDocument))
    if (!hasLostRecords) return true
  }
  return false
}

/**
 * Gives each version its chart and its subject. Leaves out those that then equal the known version.
 */
function assignCharts(
  versions: readonly Resource[],
  sent: Sent,
  patientReference: string,
  view: WorkingView,
): ChartVersion[] {
  const charts = new Map(versions.map((each) => [nameOf(each), chooseChart(each, sent, view)]))
  const chartOf = (name: string): CurrentChart | undefined =>
    charts.get(name) ?? view.known.get(name)?.chart
  return versions.flatMap((each) => {
    // A version keeps the subject of its record, and a new record gets the patient.
    const source = findSourceRecord(each, view)
    const storedSubject = source === undefined ? undefined : subjectOf(source.resource)
    const subject = storedSubject ?? patientReference
    const resource = withSubject(withoutForeignParentName(each, chartOf), subject)
    const known = view.known.get(nameOf(each))
    if (known && canonical(known.resource) === canonical(resource)) return []
    return [{ resource, chart: charts.get(nameOf(each))! }]
  })
}

/** Chooses among merged accounts. A version stays in the account of its record. */
function chooseChart(resource: Resource, sent: Sent, view: WorkingView): CurrentChart {
  const source = findSourceRecord(resource, view)
  if (source) return source.chart
  const namedChart = view.charts[0]!
  if (namedChart === view.receivingChart || isPatient(resource)) return namedChart
  // A withdrawn or erased record keeps its versions out only in its own account, so a version goes
  // there if that account ever had its record.
  const earlier = namedChart.stored.byName(namedChart.scope, stableName(sent, resource))
  return latestVersion(earlier) > 0 ? namedChart : view.receivingChart
}

/**
 * Makes the draft of a version. It is named so that storing adds it to its record, if it has one.
 */
function draftVersion(
  { resource, chart }: ChartVersion,
  { former: _former, ...ownPlan }: PlannedResource,
  { name, floor, movedFrom }: { name: string; floor: number; movedFrom: Uint8Array | undefined },
  view: WorkingView,
): ChangedRecord {
  const known = view.known.get(nameOf(resource))
  const { draft: earlierDraft, record } = known ?? {}
  const nameFindsRecord =
    !record || equalBytes(chart.stored.byName(chart.scope, name).record, record)
  const recordName = nameFindsRecord ? name : `${ownPlan.resourceType}/${toHex(record)}`
  // The importer orders a record's versions by this time, so it must not be before that of the
  // earlier draft. It is 0 if neither has a time.
  const changedMs = Math.max(ownPlan.changedMs ?? 0, earlierDraft?.changedMs ?? 0)
  const draft: ResourceDraft = {
    ...atLeast(ownPlan, floor),
    name: earlierDraft?.name ?? recordName,
    ...(changedMs > 0 && { changedMs }),
    ...(ownPlan.owner !== 'nobody' && { moreTags: keyTagsOf(resource) }),
    ...(movedFrom && { isMoved: true, movedFrom }),
    isCurrent: true,
    isChange: known !== undefined,
    isRestated: known !== undefined && saysTheSame(known.resource, resource),
  }
  return { ...known, chart, resource, draft }
}

/**
 * The known records that an update withdraws, and those that it leaves marked as possible
 * duplicates.
 */
interface Replaced {
  readonly retired: readonly KnownRecord[]
  readonly marked: readonly KnownRecord[]
}

function findReplaced(resources: readonly Resource[], update: Update, view: WorkingView): Replaced {
  const retired = resources
    .filter(({ status }) => status === 'entered-in-error')
    .flatMap((each) => view.known.get(nameOf(each)) ?? [])
  const marked = [...update.resources, ...update.unchanged]
    .filter(isPossibleDuplicate)
    .flatMap((each) => view.known.get(nameOf(each)) ?? [])
  return { retired, marked }
}

/**
 * Combines the levels of all that was sent, since the original also holds what the rules set aside.
 */
function levelOfOriginal(
  sent: Sent,
  planned: readonly PlannedResource[],
  view: WorkingView,
  labeller: Labeller,
): number {
  return sent.resources
    .filter((each) => !isPatient(each) && view.known.has(nameOf(each)))
    .map((each) => labeller.judge(String(each['resourceType']), each))
    .concat(planned.filter(({ resourceType }) => resourceType !== 'Patient'))
    .reduce((bits, each) => bits | packLevel(each), packLevel(labeller.judgeLabels(sent.patient)))
}

/**
 * Combines the levels of the records that a version follows, so that an update never lowers a
 * record's level.
 */
function inheritedLevel(
  { resource, chart }: ChartVersion,
  planned: PlannedResource,
  name: string,
  { retired, marked }: Replaced,
  view: WorkingView,
): number {
  const source = findSourceRecord(resource, view)
  const level = source ? currentLevel(source) : chart.levelUnder(name)
  if (view.known.has(nameOf(resource))) return level | levelOfParts(resource, retired)
  const replacedParts = isPossibleDuplicate(resource) ? [...retired, ...marked] : retired
  return (
    level |
    levelOfRemovedPredecessors(planned, resource, view.charts) |
    levelOfParts(resource, replacedParts) |
    levelOfJoinedText(resource, view)
  )
}

/** The level of a stored text that joins the OBX-4 groups, one of which now gets this record. */
function levelOfJoinedText(part: Resource, { known }: WorkingView): number {
  const { group, isGrouped } = stateOf(part) ?? {}
  if (!isGrouped) return 0
  const joinsGroups = ({ resource }: KnownRecord): boolean =>
    stateOf(resource)?.group === group && codeOf(resource) === codeOf(part) && !subIdOf(resource)
  return [...known.values()]
    .filter(joinsGroups)
    .map(currentLevel)
    .reduce((bits, each) => bits | each, 0)
}

const currentLevel = ({ draft, chart, entry }: KnownRecord): number =>
  draft ? packLevel(draft) : chart.levelOf(entry!)

/**
 * Combines the levels of the lines or single pressures that a whole text or a blood pressure panel
 * replaces, or of which it may be a version.
 */
function levelOfParts(whole: Resource, replacedParts: readonly KnownRecord[]): number {
  if (replacedParts.length === 0) return 0
  if (stateOf(whole)?.text !== 'whole' && codeOf(whole) !== PANEL) return 0
  const codes = [whole, ...halvesOf(whole)].map(codeOf)
  return replacedParts
    .filter(({ resource }) => codes.includes(codeOf(resource)))
    .map(currentLevel)
    .reduce((bits, each) => bits | each, 0)
}

/**
 * The record whose content a version carries on, and whose account and level it therefore keeps.
 * That is its own, or for the part that is split off a long report, the report's.
 */
function findSourceRecord(resource: Resource, { known }: WorkingView): KnownRecord | undefined {
  const ownRecord = known.get(nameOf(resource))
  if (ownRecord !== undefined) return ownRecord
  if (!isReport(resource)) return undefined
  const group = stateOf(resource)?.group
  if (group === undefined) return undefined
  return [...known.values()].find(
    (each) => isReport(each.resource) && digestOf(String(each.resource['id'])) === group,
  )
}

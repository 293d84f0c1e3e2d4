/** What a resource that was written in FHIR means for the other records of its chart. */
import { textAt } from '../../clinical/json.ts'
import { ChartDraft } from './draft.ts'
import { citedIds, idOf, msOf, typeOf } from './elements.ts'
import { endDenials, isActive } from './lists.ts'
import { mergeVersion } from './merge.ts'
import { findByOrder, findMembers } from './orders.ts'
import { stampAfter } from './after-fhir-write.ts'
import { stateOf } from './state.ts'
import { isVoid } from './versions.ts'
import type { ChartView, Resource, Update } from './view.ts'

export const AFFECTING_TYPES: ReadonlySet<string> = new Set([
  'AllergyIntolerance',
  'DiagnosticReport',
  'ServiceRequest',
])

/** A record that may have to be withdrawn, and the written order or report that is the cause. */
interface Dependent {
  readonly record: Resource
  readonly cause: Resource
}

const isReport = ({ record }: Dependent): boolean => typeOf(record) === 'DiagnosticReport'
const nameOf = (resource: Resource): string => `${typeOf(resource)}/${idOf(resource)}`

/** Whether the resource is an active allergy, a withdrawn report, or an order made in error. */
export function mayAffectOthers(resource: Resource): boolean {
  // A revoked order may only be discontinued, which leaves its results valid.
  if (typeOf(resource) === 'ServiceRequest') return resource['status'] === 'entered-in-error'
  if (typeOf(resource) === 'DiagnosticReport') return isVoid(resource)
  return typeOf(resource) === 'AllergyIntolerance' && isActive(resource)
}

/**
 * Returns the versions that follow from FHIR writes: an allergy ends a "no known allergy", and a
 * cancelled order or report takes its results along. `fhirWrites` are current versions in the view.
 * A second call changes nothing.
 */
export async function settleWritten(
  fhirWrites: readonly Resource[],
  view: ChartView,
): Promise<Update> {
  const draft = new ChartDraft(view, [])
  const causes = Map.groupBy(fhirWrites.filter(mayAffectOthers), typeOf)
  if (causes.get('AllergyIntolerance')) await endDenials(draft, [])
  const { resources, warnings } = draft.finish()
  const withdrawnVersions = await cancelDependents(
    draft,
    causes.get('ServiceRequest'),
    causes.get('DiagnosticReport'),
  )
  return { resources: [...resources, ...withdrawnVersions], unchanged: [], warnings }
}

/**
 * Returns the withdrawn versions of what depends on these orders and reports: the orders' reports,
 * the members of all those reports, and the results that they list.
 */
async function cancelDependents(
  draft: ChartDraft,
  orders: readonly Resource[] = [],
  reports: readonly Resource[] = [],
): Promise<Resource[]> {
  if (orders.length + reports.length === 0) return []
  const allReports = await draft.view.all('DiagnosticReport')
  const reportsOfOrders = selectWithdrawable(
    await findReportsOfOrders(draft, orders, allReports),
    [],
  )
  const cancelledReports = [
    ...reports.map((report) => ({ record: report, cause: report })),
    ...reportsOfOrders,
  ]
  const { members, listedResults } = await findContents(draft, cancelledReports, reportsOfOrders)
  const withdrawn = [...reportsOfOrders, ...members]

  // A report that replaces a wrong one may list the same results, so those are spared.
  const withdrawnNames = new Set(withdrawn.map(({ record }) => nameOf(record)))
  const sparedIds = allReports
    .filter((report) => !isVoid(report) && !withdrawnNames.has(nameOf(report)))
    .flatMap((report) => citedIds(report, 'result'))
  const results = selectWithdrawable(await expandPanels(draft, listedResults, sparedIds), withdrawn)
  return [...withdrawn, ...results].map(withdrawnVersion)
}

/**
 * Picks each record once, unless it is withdrawn, is among `alreadyPicked`, or is newer than its
 * cause.
 */
function selectWithdrawable(
  dependents: readonly Dependent[],
  alreadyPicked: readonly Dependent[],
): Dependent[] {
  const pickedNames = new Set(alreadyPicked.map(({ record }) => nameOf(record)))
  const picked: Dependent[] = []
  for (const { record, cause } of dependents) {
    if (pickedNames.has(nameOf(record)) || isVoid(record) || isIssuedAfter(record, cause)) continue
    pickedNames.add(nameOf(record))
    picked.push({ record, cause })
  }
  return picked
}

/** Finds the reports that have an order's number, or that are based on that order alone. */
async function findReportsOfOrders(
  draft: ChartDraft,
  orders: readonly Resource[],
  allReports: readonly Resource[],
): Promise<Dependent[]> {
  const found: Dependent[] = []
  for (const order of orders) {
    for (const report of await findByOrder(draft, 'DiagnosticReport', order))
      found.push({ record: report, cause: order })
    for (const report of allReports) {
      const basedOn = await draft.get('ServiceRequest', citedIds(report, 'basedOn'))
      if (basedOn.length === 1 && idOf(basedOn[0]!) === idOf(order))
        found.push({ record: report, cause: order })
    }
  }
  return found
}

/**
 * Finds the withdrawable `members` of cancelled reports, which are the records that messages stored
 * under them, and the results that they list. A member that is a report was split off a
 * long one, so its contents are added too.
 */
async function findContents(
  draft: ChartDraft,
  reports: readonly Dependent[],
  alreadyPicked: readonly Dependent[],
): Promise<{ members: Dependent[]; listedResults: Dependent[] }> {
  if (reports.length === 0) return { members: [], listedResults: [] }
  const allMembers: Dependent[] = []
  const listedResults: Dependent[] = []
  for (const { record: report, cause } of reports) {
    for (const record of await findMembers(draft, report)) allMembers.push({ record, cause })
    for (const record of await findListedResults(draft, report))
      listedResults.push({ record, cause })
  }
  const members = selectWithdrawable(allMembers, alreadyPicked)
  const nested = await findContents(draft, members.filter(isReport), [...alreadyPicked, ...members])
  return {
    members: [...members, ...nested.members],
    listedResults: [...listedResults, ...nested.listedResults],
  }
}

/**
 * Gets a report's results. A cancellation often omits the list, so the last version's then counts.
 */
async function findListedResults(draft: ChartDraft, report: Resource): Promise<Resource[]> {
  const listing = report['result'] ? report : await draft.view.previous?.(nameOf(report))
  return draft.get('Observation', citedIds(listing ?? {}, 'result'))
}

/**
 * Lists each result once, with those under its `hasMember` at any depth. It enters no spared one.
 */
async function expandPanels(
  draft: ChartDraft,
  results: readonly Dependent[],
  sparedIds: readonly string[],
): Promise<Dependent[]> {
  const skippedIds = new Set(sparedIds)
  const found: Dependent[] = []
  let level = results
  while (level.length > 0) {
    const nextLevel: Dependent[] = []
    for (const { record, cause } of level) {
      if (skippedIds.has(idOf(record))) continue
      skippedIds.add(idOf(record))
      found.push({ record, cause })
      for (const member of await draft.get('Observation', citedIds(record, 'hasMember')))
        nextLevel.push({ record: member, cause })
    }
    level = nextLevel
  }
  return found
}

/**
 * Whether a record is known to be newer than the cancellation, which then spares it. The `issued`
 * of a cancelled report is often still that of its first version, so it can only rule that out.
 */
function isIssuedAfter(dependent: Resource, cause: Resource): boolean {
  const isLaterBy = (...paths: string[]): boolean | 'unknown' => {
    const dependentMs = msOf(textAt(dependent, ...paths))
    const causeMs = msOf(textAt(cause, ...paths))
    if (dependentMs === undefined || causeMs === undefined) return 'unknown'
    return dependentMs > causeMs
  }
  if (typeOf(cause) === 'DiagnosticReport' && isLaterBy('issued') === false) return false
  return isLaterBy('meta.lastUpdated', 'issued') === true
}

/**
 * Gives a record the status of its cause. A document has no status `cancelled`. A record that
 * messages have written also notes the change, so that an older message does not undo it.
 */
function withdrawnVersion({ record, cause }: Dependent): Resource {
  const status = typeOf(record) === 'DocumentReference' ? 'entered-in-error' : cause['status']
  const next = { ...record, status }
  if (!stateOf(record)?.written) return next
  return mergeVersion(record, { resource: { status }, stamp: stampAfter(record, next) })
}

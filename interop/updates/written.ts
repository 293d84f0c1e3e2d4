/** What a resource that was written in FHIR means for the other records of its chart. */
import { textAt } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'
import { ChartDraft } from './draft.ts'
import { citedIds, idOf, msOf, typeOf } from './elements.ts'
import { endDenials, isActive } from './lists.ts'
import { mergeVersion } from './merge.ts'
import { findByOrder, findMembers } from './orders.ts'
import { stampAfter } from './after-fhir-write.ts'
import { stateOf } from './state.ts'
import { RANK, rankOf } from './versions.ts'
import type { ChartView, Resource, Update } from './view.ts'

export const AFFECTING_TYPES: ReadonlySet<string> = new Set([
  'AllergyIntolerance',
  'DiagnosticReport',
  'ServiceRequest',
])

const isVoid = (resource: Resource): boolean => rankOf(resource) === RANK.void
const nameOf = (resource: Resource): string => `${typeOf(resource)}/${idOf(resource)}`

export function mayAffectOthers(resource: Resource): boolean {
  // A revoked order may only be discontinued, which leaves its results valid.
  if (typeOf(resource) === 'ServiceRequest') return resource['status'] === 'entered-in-error'
  if (typeOf(resource) === 'DiagnosticReport') return isVoid(resource)
  return typeOf(resource) === 'AllergyIntolerance' && isActive(resource)
}

/**
 * Returns the versions that follow from FHIR writes: an allergy ends a "no known allergy", and a
 * cancelled order or report takes its results along. `written` are current versions in the view. A
 * second call changes nothing.
 */
export async function settleWritten(
  written: readonly Resource[],
  view: ChartView,
): Promise<Update> {
  const draft = new ChartDraft(view, [])
  const causes = groupBy(written.filter(mayAffectOthers), typeOf)
  if (causes.get('AllergyIntolerance')) await endDenials(draft, [])
  const { resources, warnings } = draft.finish()
  const cancelled = await cancelDependents(
    draft,
    causes.get('ServiceRequest'),
    causes.get('DiagnosticReport'),
  )
  return { resources: [...resources, ...cancelled], unchanged: [], warnings }
}

/** Returns the withdrawn versions of the reports and results under these orders and reports. */
async function cancelDependents(
  draft: ChartDraft,
  orders: readonly Resource[] = [],
  reports: readonly Resource[] = [],
): Promise<Resource[]> {
  if (orders.length + reports.length === 0) return []
  const all = await draft.view.all('DiagnosticReport')
  const changed = new Map<string, Resource>()
  // Each withdrawn report, with the written resource that caused it. The loops below extend it.
  const causes = new Map(reports.map((each) => [each, each]))
  const withdraw = (each: Resource, cause: Resource): void => {
    if (changed.has(nameOf(each)) || isVoid(each) || isIssuedAfter(each, cause)) return
    if (typeOf(each) === 'DiagnosticReport') causes.set(each, cause)
    const isError = typeOf(each) === 'DocumentReference'
    changed.set(nameOf(each), withStatus(each, isError ? 'entered-in-error' : cause['status']))
  }
  for (const order of orders) {
    for (const each of await findByOrder(draft, 'DiagnosticReport', order)) withdraw(each, order)
    for (const each of all) {
      const [only, other] = await draft.get('ServiceRequest', citedIds(each, 'basedOn'))
      if (only && !other && idOf(only) === idOf(order)) withdraw(each, order)
    }
  }
  const listed: { result: Resource; cause: Resource }[] = []
  for (const [report, cause] of causes) {
    for (const each of await findMembers(draft, report)) withdraw(each, cause)
    // A cancellation often leaves the list out.
    const listing = report['result'] ? report : await draft.view.previous?.(nameOf(report))
    for (const each of await draft.get('Observation', citedIds(listing ?? {}, 'result')))
      listed.push({ result: each, cause })
  }
  // A report that replaces a wrong one may list the same results.
  const valid = all.filter((each) => !isVoid(each) && !changed.has(nameOf(each)))
  const settled = new Set(valid.flatMap((each) => citedIds(each, 'result')))
  for (const { result, cause } of listed) {
    if (settled.has(idOf(result))) continue
    settled.add(idOf(result))
    withdraw(result, cause)
    for (const each of await draft.get('Observation', citedIds(result, 'hasMember')))
      listed.push({ result: each, cause })
  }
  return [...changed.values()]
}

/**
 * Whether a record is newer than the cancellation, which then spares it. The `issued` of a
 * cancelled report is often still that of its first version.
 */
function isIssuedAfter(dependent: Resource, cause: Resource): boolean {
  const timeOf = (each: Resource): number => msOf(textAt(each, 'meta.lastUpdated', 'issued')) ?? NaN
  const issued = (each: Resource): number => msOf(textAt(each, 'issued')) ?? NaN
  if (typeOf(cause) === 'DiagnosticReport' && issued(dependent) <= issued(cause)) return false
  return timeOf(dependent) > timeOf(cause)
}

function withStatus(record: Resource, status: unknown): Resource {
  const next = { ...record, status }
  if (!stateOf(record)?.written) return next
  return mergeVersion(record, { resource: { status }, stamp: stampAfter(record, next) })
}

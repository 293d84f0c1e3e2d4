/** Carries a change from an order to its reports, and from a report to its results. */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { about, stampIn } from './claims.ts'
import { CANDIDATES_MAX, distinct, type ChartDraft, type Item } from './draft.ts'
import {
  citedIds,
  codeOf,
  hasFillerNumber,
  idOf,
  isEqual,
  isVitalSign,
  timeOf,
  typeOf,
} from './elements.ts'
import { isSameOrder } from './identity.ts'
import { numberKeys } from './keys.ts'
import { ALL_FIELDS, inferState, stampOf } from './merge.ts'
import { isStanding } from './order-status.ts'
import { claimsOf } from './owners.ts'
import { dropPreliminaries } from './preliminaries.ts'
import { inheritedResults } from './results.ts'
import { digestOf, stateOf, withState, type Stamp } from './state.ts'
import { dropOlderTexts } from './texts.ts'
import { compareStamps, isFinal, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

const RESULTS_MAX = 200
/** Of the reports that came before their order. */
const EARLY_REPORTS_MAX = 16

const isBare = (request: Resource): boolean =>
  typeOf(request) === 'ServiceRequest' && !codeOf(request)

export async function findOfOrder(
  draft: ChartDraft,
  type: string,
  order: Resource,
  limit?: number,
): Promise<Resource[]> {
  return (await draft.find(type, numberKeys(order), limit)).filter((each) =>
    isSameOrder(order, each),
  )
}

/** The stored requests that an ORC without a service or a drug is about. */
export async function targetsOf(draft: ChartDraft, { resource }: Item): Promise<Resource[]> {
  if (!isBare(resource)) return []
  const types = ['ServiceRequest', 'MedicationRequest']
  return (
    await Promise.all(types.map((type) => findOfOrder(draft, type, resource, CANDIDATES_MAX)))
  ).flat()
}

/** Gives a request the status, numbers and labels of a bare ORC. */
export function amendRequest(
  draft: ChartDraft,
  request: Resource,
  { resource, stamp, hints }: Omit<Item, 'state'>,
): void {
  const { identifier, meta } = resource
  draft.amend(request, { meta, identifier }, stamp, hints)
}

export async function settleRequest(draft: ChartDraft, request: Resource): Promise<void> {
  for (const resource of await findOfOrder(draft, 'ServiceRequest', request, CANDIDATES_MAX)) {
    if (!isBare(resource) || idOf(resource) === idOf(request)) continue
    for (const claim of claimsOf(resource, inferState(resource))) {
      const hints = { claims: { [claim.fact]: [claim.value] } }
      amendRequest(draft, request, { resource, stamp: claim, hints })
    }
  }
  const order = draft.current(request)
  if (typeOf(order) !== 'ServiceRequest') return
  for (const claim of about(stateOf(order)?.claims ?? [], 'abandoned'))
    await cancelReports(draft, order, stampIn(claim), claim.value)
  if (isBare(order)) return
  for (const report of await findOfOrder(draft, 'DiagnosticReport', order, EARLY_REPORTS_MAX))
    fulfil(draft, draft.current(order), draft.current(report))
}

/** A report cites its order, which learns that it has been carried out. */
function fulfil(draft: ChartDraft, order: Resource, report: Resource): void {
  if (rankOf(report) === RANK.void && !hasFillerNumber(report) && !timeOf(report)) return
  const issued = stampOf(report, 'status') ?? {}
  if (!report['basedOn'] && stateOf(report))
    draft.amend(report, { basedOn: [{ reference: `urn:uuid:${idOf(order)}` }] }, issued)
  if (!isStanding(order) && (stateOf(report)?.wasFinal || isFinal(rankOf(report))))
    draft.amend(order, {}, { ...issued, role: 'notice' }, { claims: { reported: [] } })
}

async function cancelReports(
  draft: ChartDraft,
  order: Resource,
  stamp: Stamp,
  upTo: string,
): Promise<void> {
  const key = JSON.stringify([numberKeys(order), codeOf(order), stamp, upTo])
  if (draft.cancelled.has(key)) return
  draft.cancelled.add(key)
  for (const report of await findOfOrder(draft, 'DiagnosticReport', order))
    cancel(draft, [report, ...(await membersOf(draft, report))], stamp, upTo)
}

/**
 * Cancels a report and its members, as far as they have got no further than the status in `reach`.
 * A time after that status names a specimen, and spares the finished ones that were taken before it.
 */
function cancel(draft: ChartDraft, records: readonly Resource[], at: Stamp, reach: string): void {
  const [upTo, since = ''] = reach.split(' ')
  const isEarlier = Date.parse(timeOf(records[0]!)) < Date.parse(since)
  if (upTo === 'final' && !isEarlier) {
    withdraw(draft, records, 'cancelled', at)
    return draft.amend(records[0]!, {}, at, { cancels: true })
  }
  const rankMax = upTo === 'preliminary' ? RANK.preliminary : RANK.registered
  for (const record of records.filter((each) => typeOf(each) !== 'DocumentReference')) {
    const own = stampOf(draft.current(record), 'status')
    // It keeps its stamp, so that a final version still wins, however late.
    if (
      own?.rank !== undefined &&
      own.rank <= rankMax &&
      compareStamps({ ...own, rank: undefined }, at) <= 0
    )
      draft.amend(record, { status: 'cancelled' }, own)
  }
}

export async function membersOf(draft: ChartDraft, parent: Resource): Promise<Resource[]> {
  const keys = [digestOf(idOf(parent))]
  const lists = ['Observation', 'DocumentReference', 'DiagnosticReport'].map((type) =>
    draft.find(type, keys),
  )
  return (await Promise.all([...lists, inheritedResults(draft, parent)])).flat()
}

export function withdraw(
  draft: ChartDraft,
  members: readonly Resource[],
  status: string,
  at: Stamp,
): void {
  const stamp: Stamp = { ...at, rank: RANK.void, role: at.role && 'statement' }
  for (const member of members.filter((each) => typeOf(each) !== 'Specimen')) {
    const isError =
      typeOf(member) === 'DocumentReference' ||
      draft.current(member)['status'] === 'entered-in-error'
    draft.amend(member, { status: isError ? 'entered-in-error' : status }, stamp)
  }
}

/** For a report or an immunization, once it and its incoming `members` are merged. */
export async function settleMembers(
  draft: ChartDraft,
  item: Item,
  members: readonly Item[],
): Promise<void> {
  const { resource, stored, stamp, hints } = item
  const isReport = typeOf(resource) === 'DiagnosticReport'
  const incoming = members.map((each) => each.resource)
  if (isReport) {
    const orders = await findOfOrder(
      draft,
      'ServiceRequest',
      draft.current(resource),
      CANDIDATES_MAX,
    )
    for (const claim of orders.flatMap((each) => about(stateOf(each)?.claims ?? [], 'abandoned')))
      cancel(draft, [resource, ...incoming], stampIn(claim), claim.value)
    // The placer's number alone names the order, and none of the specimens that were measured.
    const upTo = hasFillerNumber(resource) ? 'final' : 'preliminary'
    if (hints.cancels && !timeOf(resource)) await cancelReports(draft, resource, stamp, upTo)
    const [order, other] = orders.filter((each) => !isBare(each))
    if (order && !other) fulfil(draft, draft.current(order), draft.current(resource))
  }
  const cancelled = stateOf(draft.current(resource))?.cancelled
  if (cancelled) {
    const isNews = stored && (hints.cancels || !isEqual(cancelled, inferState(stored).cancelled))
    const all = distinct([...(isNews ? await membersOf(draft, stored) : []), ...incoming])
    withdraw(draft, all, isReport ? 'cancelled' : 'entered-in-error', cancelled)
    // A forwarded cancellation has overtaken this one.
    for (const each of all.filter((one) => stateOf(one)?.rival && rankOf(one) === RANK.void))
      if (stampOf(each, 'status')?.by !== cancelled.by) draft.retire(each)
  }
  if (!isReport || !stored) return
  await listResults(draft, item, stored, members)
  await dropOlderTexts(draft, members, await inheritedResults(draft, stored))
  await dropPreliminaries(draft, item, members)
  unlistRetired(draft, draft.current(stored), members)
}

function unlistRetired(draft: ChartDraft, report: Resource, members: readonly Item[]): void {
  const ids = citedIds(report, 'result')
  const result = valuesAt(report, 'result').filter((_, at) => !draft.retired.has(ids[at]!))
  if (result.length === ids.length) return
  draft.put({ ...report, result })
  const stays = (each: Resource): boolean => !draft.retired.has(idOf(each))
  for (const item of members)
    item.doubts = stays(item.resource) ? (item.doubts ?? []).filter(stays) : []
}

async function listResults(
  draft: ChartDraft,
  item: Item,
  stored: Resource,
  members: readonly Item[],
): Promise<void> {
  const before = citedIds(stored, 'result')
  const given = citedIds(item.resource, 'result')
  // A FHIR write may have added results, which it cites in its own way.
  const cited = new Map(
    ['result', 'specimen'].flatMap((path) => {
      const references = valuesAt(stored, path)
      return citedIds(stored, path).map((id, at) => [id, references[at]] as const)
    }),
  )
  const cite = (ids: readonly string[]): unknown =>
    ids.length > 0 ? ids.map((id) => cited.get(id) ?? { reference: `urn:uuid:${id}` }) : undefined
  const group = digestOf(idOf(stored))
  const hasParts = (await draft.find('DiagnosticReport', [group], 1)).length > 0
  const fresh = new Set(members.flatMap((each) => (each.stored ? [] : idOf(each.resource))))
  let ids = [...new Set([...before, ...given.filter((id) => !hasParts || fresh.has(id))])]
  if (item.isSnapshot) {
    const last = stampOf(stored, ALL_FIELDS)
    const isLate = last !== undefined && compareStamps(item.stamp, last) < 0
    const own = await draft.get('Observation', before)
    const incoming = members.map((each) => each.resource)
    const [newer, older] = isLate ? [own, incoming] : [incoming, own]
    const [kept, times, codes] = [idOf, timeOf, codeOf].map((read) => new Set(newer.map(read)))
    // A reading of another time belongs to a series, which no message repeats.
    const isCovered = (each: Resource): boolean =>
      times!.has(timeOf(each)) || !(codes!.has(codeOf(each)) || isVitalSign(each))
    const gone = older.filter(
      (each) => typeOf(each) === 'Observation' && !kept!.has(idOf(each)) && isCovered(each),
    )
    withdraw(draft, gone, 'entered-in-error', isLate ? last : item.stamp)
    const goneIds = new Set(
      gone.filter((each) => rankOf(draft.current(each)) === RANK.void).map(idOf),
    )
    ids = ids.filter((id) => !goneIds.has(id))
  }
  const report = draft.current(stored)
  const specimen = cite([
    ...new Set([stored, item.resource].flatMap((each) => citedIds(each, 'specimen'))),
  ])
  if (
    before.length >= RESULTS_MAX &&
    given.length < RESULTS_MAX &&
    ids.some((id) => fresh.has(id))
  ) {
    const part = { ...report, result: cite(ids.filter((id) => !fresh.has(id))) }
    // Once unlisted, they can be found only by their keys.
    for (const each of await inheritedResults(draft, stored)) draft.put(draft.current(each))
    draft.put(
      withState({ ...part, id: await draft.freeId(part, []) }, { ...stateOf(report), group }),
    )
    ids = ids.filter((id) => fresh.has(id))
  }
  const forms = groupBy(valuesAt([stored, item.resource], 'presentedForm'), (each) =>
    textAt(each, 'url'),
  )
  const presentedForm = forms.size > 0 ? [...forms.values()].map(([first]) => first) : undefined
  draft.put({ ...report, specimen, presentedForm, result: cite(ids) })
}

/**
 * Carries a change from an order to its reports, and from a report to its results.
 *
 * A bare order is an ORC that names an order only by its numbers. A report's members are its
 * results and attachments. A claim is what one sender has said about an order, and a stamp has the
 * status, times and sender of a version.
 */
import { claimsAbout, sourceStamp } from './claims.ts'
import { CANDIDATES_MAX, distinctById, type ChartDraft } from './draft.ts'
import {
  codeOf,
  hasFillerNumber,
  haveOtherNumbers,
  idOf,
  isEqual,
  timeOf,
  typeOf,
} from './elements.ts'
import { isSameOrder } from './identity.ts'
import type { Item } from './item.ts'
import { numberKeys } from './keys.ts'
import { inferState, lastWriterStamp } from './merge.ts'
import {
  claimsOn,
  findByNumber,
  findOwnOrders,
  placementIn,
  shareSender,
} from './order-identity.ts'
import { haveSameName } from './ordered.ts'
import { isStandingOrder } from './order-status.ts'
import { dropPreliminaries } from './preliminaries.ts'
import { unlistRetired, updateResultList } from './result-list.ts'
import { findLegacyResults } from './results.ts'
import { digestOf, stateOf, type Claim, type Stamp } from './state.ts'
import { dropOfFormerSubjects } from './subjects.ts'
import { dropOlderTexts } from './texts.ts'
import { compareStamps, isFinal, isVoid, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/** The most reports that an order looks for among those that arrived before it. */
const EARLY_REPORTS_MAX = 16

/**
 * Whether a request comes from an ORC that names an order, but neither its service nor its drug.
 */
const isBareOrder = (request: Resource): boolean =>
  typeOf(request) === 'ServiceRequest' && !codeOf(request)

/**
 * Finds the stored records of a type that belong to the same order. If none has its code, a record
 * with its filler's number and its name counts, since a filler may have codes of its own.
 */
export async function findByOrder(
  draft: ChartDraft,
  type: string,
  order: Resource,
  limit?: number,
): Promise<Resource[]> {
  const found = await draft.find(type, numberKeys(order), limit)
  const withCode = found.filter((each) => isSameOrder(order, each))
  if (withCode.length > 0 || !hasFillerNumber(order) || type === typeOf(order)) return withCode
  return found.filter(
    (each) =>
      hasFillerNumber(each) && !haveOtherNumbers(order, each, 'FILL') && haveSameName(order, each),
  )
}

/** Applies each bare ORC to the stored requests that it names. Returns all other items. */
export async function applyBareOrders(draft: ChartDraft, items: readonly Item[]): Promise<Item[]> {
  const remaining: Item[] = []
  for (const item of items) {
    const requests = isBareOrder(item.resource) ? await findRequests(draft, item) : []
    if (requests.length === 0) remaining.push(item)
    for (const request of requests) {
      draft.assignRecordId(item.resource, idOf(request))
      amendRequest(draft, request, item)
      await propagateFromRequest(draft, request)
    }
  }
  return remaining
}

/**
 * Finds the requests that a bare ORC names. Another spelling of the number counts only for an order
 * of the same sender. A sender that has placed an order with this number does not mean another's.
 */
async function findRequests(draft: ChartDraft, item: Item): Promise<Resource[]> {
  const types = ['ServiceRequest', 'MedicationRequest']
  const lookups = types.map((type) => findByOrder(draft, type, item.resource, CANDIDATES_MAX))
  let requests = (await Promise.all(lookups)).flat()
  if (requests.length === 0)
    requests = (await Promise.all(types.map((type) => findOwnOrders(draft, type, item)))).flat()
  const isSender = (claim: Claim | undefined): boolean => claim?.by === item.stamp.by
  const isPlacer = requests.some((each) => isSender(placementIn(claimsOn(each))))
  return isPlacer ? requests.filter((each) => claimsOn(each).some(isSender)) : requests
}

/** Finds the bare ORCs that name a request, and arrived before it. */
async function findEarlyBareOrders(draft: ChartDraft, request: Resource): Promise<Resource[]> {
  const claims = claimsOn(draft.current(request))
  const exact = await findByOrder(draft, 'ServiceRequest', request, CANDIDATES_MAX)
  const respelled = (await findByNumber(draft, 'ServiceRequest', request, false)).filter(
    (each) => isBareOrder(each) && shareSender(claims, claimsOn(each)),
  )
  return distinctById([...exact, ...respelled]).filter(
    (each) => isBareOrder(each) && idOf(each) !== idOf(request),
  )
}

/** Gives a request the status, numbers and labels of a bare ORC. */
function amendRequest(
  draft: ChartDraft,
  request: Resource,
  { resource, stamp, hints }: Omit<Item, 'state'>,
): void {
  const { identifier, meta } = resource
  draft.amend(request, { meta, identifier }, stamp, hints)
}

/**
 * Applies to a request the bare ORCs that arrived before it, and then cancels or links its reports.
 */
export async function propagateFromRequest(draft: ChartDraft, request: Resource): Promise<void> {
  for (const resource of await findEarlyBareOrders(draft, request)) {
    for (const claim of claimsOn(resource)) {
      const hints = { claims: { [claim.fact]: [claim.value] } }
      amendRequest(draft, request, { resource, stamp: claim, hints })
    }
  }
  const order = draft.current(request)
  if (typeOf(order) !== 'ServiceRequest') return
  for (const claim of abandonmentsOf(order))
    await cancelReports(draft, order, sourceStamp(claim), claim.value)
  if (isBareOrder(order)) return
  for (const report of await findByOrder(draft, 'DiagnosticReport', order, EARLY_REPORTS_MAX))
    linkReportToOrder(draft, draft.current(order), draft.current(report))
}

/** Whether a cancelled report names no specimen, and so only calls off the rest of its order. */
const onlyCancelsRestOfOrder = (report: Resource): boolean =>
  isVoid(report) && !hasFillerNumber(report) && !timeOf(report)

/** Makes a report cite its order. A final report also counts towards completing the order. */
function linkReportToOrder(draft: ChartDraft, order: Resource, report: Resource): void {
  if (onlyCancelsRestOfOrder(report)) return
  const issueStamp = lastWriterStamp(report, 'status') ?? {}
  if (!report['basedOn'] && stateOf(report))
    draft.amend(report, { basedOn: [{ reference: `urn:uuid:${idOf(order)}` }] }, issueStamp)
  const hasBeenFinal = stateOf(report)?.wasFinal || isFinal(rankOf(report))
  if (hasBeenFinal && !isStandingOrder(order))
    draft.amend(order, {}, { ...issueStamp, role: 'notice' }, { claims: { reported: [] } })
}

/** Cancels the stored reports of an order, once for each distinct cancellation in the message. */
async function cancelReports(
  draft: ChartDraft,
  order: Resource,
  stamp: Stamp,
  upTo: string,
): Promise<void> {
  const key = JSON.stringify([numberKeys(order), codeOf(order), stamp, upTo])
  if (draft.appliedCancellations.has(key)) return
  draft.appliedCancellations.add(key)
  for (const report of await findByOrder(draft, 'DiagnosticReport', order))
    cancelUpTo(draft, [report, ...(await findMembers(draft, report))], stamp, upTo)
}

/**
 * Cancels a report, which is the first of `records`, and its members. `statusLimit` is the highest
 * status that is cancelled: `registered`, `preliminary` or `final`. After `final` it may have a
 * specimen's time, and of a report on an earlier specimen only what is still registered is then
 * cancelled.
 */
function cancelUpTo(
  draft: ChartDraft,
  records: readonly Resource[],
  at: Stamp,
  statusLimit: string,
): void {
  const report = records[0]!
  const [upTo, specimenTime] = statusLimit.split(' ')
  const isEarlierSpecimen =
    specimenTime !== undefined && Date.parse(timeOf(report)) < Date.parse(specimenTime)
  if (upTo === 'final' && !isEarlierSpecimen) {
    draft.withdraw(records, 'cancelled', at)
    draft.amend(report, {}, at, { cancels: true })
    return
  }
  const rankMax = upTo === 'preliminary' ? RANK.preliminary : RANK.registered
  for (const record of records.filter((each) => typeOf(each) !== 'DocumentReference')) {
    const statusStamp = lastWriterStamp(draft.current(record), 'status')
    const isWithinLimit = statusStamp?.rank !== undefined && statusStamp.rank <= rankMax
    if (!isWithinLimit) continue
    const precedesCancellation = compareStamps({ ...statusStamp, rank: undefined }, at) <= 0
    // The record keeps its stamp, so that a final version still wins, however late.
    if (precedesCancellation) draft.amend(record, { status: 'cancelled' }, statusStamp)
  }
}

/**
 * Lists the claims in which the filler has given up an order's results. Each value is a
 * `statusLimit`.
 */
const abandonmentsOf = (order: Resource): Claim[] =>
  claimsAbout(stateOf(order)?.claims ?? [], 'abandoned')

/** Finds a report's stored results and attachments, and the parts that were split off it. */
export async function findMembers(draft: ChartDraft, parent: Resource): Promise<Resource[]> {
  const keys = [digestOf(idOf(parent))]
  const lists = ['Observation', 'DocumentReference', 'DiagnosticReport'].map((type) =>
    draft.find(type, keys),
  )
  return (await Promise.all([...lists, findLegacyResults(draft, parent)])).flat()
}

/**
 * Applies what a merged report or immunization means for its order and its results. `members` are
 * the results that came with it. Returns them with the doubts that remain.
 */
export async function propagateToMembers(
  draft: ChartDraft,
  item: Item,
  members: readonly Item[],
): Promise<readonly Item[]> {
  const { resource, stored } = item
  const isReport = typeOf(resource) === 'DiagnosticReport'
  const incoming = members.map((each) => each.resource)
  if (isReport) await reconcileWithOrder(draft, item, incoming)
  await withdrawIfCancelled(draft, item, incoming)
  if (!isReport || !stored) return members
  await updateResultList(draft, item, stored, members)
  await dropOlderTexts(draft, members, await findLegacyResults(draft, stored))
  await dropPreliminaries(draft, item, members)
  await dropOfFormerSubjects(draft, stored, members)
  return unlistRetired(draft, draft.current(stored), members)
}

/** Passes cancellations between a report and its order, and links the two. */
async function reconcileWithOrder(
  draft: ChartDraft,
  { resource, stamp, hints }: Item,
  incoming: readonly Resource[],
): Promise<void> {
  const orders = await findByOrder(draft, 'ServiceRequest', draft.current(resource), CANDIDATES_MAX)
  for (const claim of orders.flatMap(abandonmentsOf))
    cancelUpTo(draft, [resource, ...incoming], sourceStamp(claim), claim.value)
  // A cancellation without a time is for all reports of the order. The placer's number alone names
  // none of the specimens that were measured, so it spares the final ones.
  const upTo = hasFillerNumber(resource) ? 'final' : 'preliminary'
  if (hints.cancels && !timeOf(resource)) await cancelReports(draft, resource, stamp, upTo)
  // The report is linked only if exactly one order fits.
  const fullOrders = orders.filter((each) => !isBareOrder(each))
  if (fullOrders.length === 1)
    linkReportToOrder(draft, draft.current(fullOrders[0]!), draft.current(resource))
}

/**
 * Withdraws the members of a cancelled report or immunization, including those that arrive late.
 */
async function withdrawIfCancelled(
  draft: ChartDraft,
  { resource, stored, hints }: Item,
  incoming: readonly Resource[],
): Promise<void> {
  const cancellation = stateOf(draft.current(resource))?.cancelled
  if (!cancellation) return
  const isReport = typeOf(resource) === 'DiagnosticReport'
  // An earlier cancellation has already withdrawn the stored members, so only a new one reads them.
  const isNewCancellation =
    stored && (hints.cancels || !isEqual(cancellation, inferState(stored).cancelled))
  const storedMembers = isNewCancellation ? await findMembers(draft, stored) : []
  const members = distinctById([...storedMembers, ...incoming])
  draft.withdraw(members, isReport ? 'cancelled' : 'entered-in-error', cancellation)
  // Another sender's copy of this cancellation may have arrived first, and been kept beside a
  // result as its rival. That copy is now retired.
  for (const each of members.filter((one) => stateOf(one)?.rival && isVoid(one)))
    if (lastWriterStamp(each, 'status')?.by !== cancellation.by) draft.retire(each)
}

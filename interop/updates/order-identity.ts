/**
 * Finds the record of an order, a report or a dose whose number another department has spelled
 * differently, and keeps apart the orders of two senders that happen to use one number.
 *
 * A claim is what one sender has said about an order, such as that it `placed` it.
 */
import { DAY_MS } from '../../clinical/values.ts'
import { claimsAbout, originalClaim, withClaims } from './claims.ts'
import { CANDIDATES_MAX, distinctById, type ChartDraft } from './draft.ts'
import { codeOf, haveOtherNumbers, isSameTime, numbersOf, typeOf } from './elements.ts'
import type { Item } from './item.ts'
import { numberKeys, orderKeys, originOf } from './keys.ts'
import { inferState } from './merge.ts'
import { differsByName } from './names.ts'
import { compareNumbers } from './order-numbers.ts'
import { compareOrdered } from './ordered.ts'
import { inferClaims } from './owners.ts'
import type { Claim } from './state.ts'
import { RANK } from './versions.ts'
import type { Resource } from './view.ts'

/** A department's copy of a new order follows it within this time. */
const COPY_DELAY_MS = 7 * DAY_MS
/** The statuses with which a sender takes an order out of force. */
export const HALTED = /^(?:cancelled|stopped|revoked|on-hold)$/

export const claimsOn = (order: Resource): Claim[] => inferClaims(order, inferState(order))
const claimsIn = ({ stamp, hints }: Item): Claim[] => withClaims([], stamp, hints.claims ?? {})

/** Finds the claim of the sender that placed an order, or else of the first that copied it. */
export const placementIn = (claims: readonly Claim[]): Claim | undefined =>
  originalClaim(claimsAbout(claims, 'placed'))

/** Whether a claim stops, cancels, holds or changes an order. */
export const isUpdate = ({ fact, value }: Claim): boolean =>
  fact === 'changed' || (fact === 'status' && HALTED.test(value))

export const shareSender = (a: readonly Claim[], b: readonly Claim[]): boolean =>
  a.some(({ by }) => by !== undefined && b.some((other) => other.by === by))

/** Whether two resources have an identifier in common, with its system. */
export const shareIdentifier = (a: Resource, b: Resource): boolean =>
  numbersOf(a).length > 0 && numbersOf(b).length > 0 && !haveOtherNumbers(a, b)

/**
 * Finds the records of a type that have the resource's order number in any spelling. If it is an
 * update and none has the key, this searches the newest records, since those of release 0.5.0 and
 * earlier have no such key.
 */
export async function findByNumber(
  draft: ChartDraft,
  type: string,
  resource: Resource,
  isSentUpdate: boolean,
  limit = CANDIDATES_MAX,
): Promise<Resource[]> {
  const keys = orderKeys(resource)
  const keyed = await draft.find(type, keys, limit)
  const searchesNewest = isSentUpdate && keys.length > 0 && keyed.length === 0
  const found = searchesNewest ? await draft.findNewest(type) : keyed
  return found.filter(
    (each) => originOf(each) === 'message' && compareNumbers(resource, each) === 'same',
  )
}

/**
 * Whether the item and the record are two senders' own prescriptions of different drugs. A filler
 * that accepts an order may substitute the drug.
 */
export function isOtherSendersDrug(item: Item, record: Resource): boolean {
  const sent = claimsIn(item)
  const stored = claimsOn(record)
  const isOwnOrder = (claims: readonly Claim[]): boolean =>
    claimsAbout(claims, 'accepted').length === 0 &&
    claims.some(
      (each) =>
        each.by !== undefined &&
        (each.fact === 'placed' || isUpdate(each)) &&
        !(each.fact === 'changed' && each.role === 'notice'),
    )
  if (shareSender(sent, stored) || !isOwnOrder(sent) || !isOwnOrder(stored)) return false
  return compareOrdered(item.resource, record) === 'other'
}

/** Whether two senders have each placed an order, so that neither is a copy of the other. */
function arePlacedApart(a: readonly Claim[], b: readonly Claim[]): boolean {
  const one = placementIn(a)
  const other = placementIn(b)
  if (!one || !other || shareSender(a, b)) return false
  const areOriginals = one.role === 'statement' && other.role === 'statement'
  return areOriginals || Math.abs(one.firstMs - other.firstMs) > COPY_DELAY_MS
}

/** Whether the item continues an order that has its number, though no identifier has matched. */
function continuesOrder(item: Item, order: Resource): boolean {
  const { resource } = item
  const sent = claimsIn(item)
  const stored = claimsOn(order)
  if (arePlacedApart(sent, stored)) return false
  const likeness = compareOrdered(resource, order)
  const isKnownSender = stored.some(({ by }) => by === item.stamp.by)
  if (!isKnownSender) return likeness === 'same'
  if (codeOf(resource) === '' || codeOf(order) === '') return true
  const isNewToItsPlacer = placementIn(sent) && placementIn(stored)?.by === item.stamp.by
  if (typeOf(order) === 'MedicationRequest') {
    const mayChangeDrug = claimsAbout([...sent, ...stored], 'changed').length > 0
    return likeness === 'same' || (!isNewToItsPlacer && (likeness === 'unclear' || mayChangeDrug))
  }
  // A placer's own codes tell its tests apart, even if they have one name.
  const isOnlySender = stored.every(({ by }) => by === item.stamp.by)
  if (isOnlySender || placementIn(stored)?.by === item.stamp.by)
    return codeOf(resource) === codeOf(order) && !differsByName(resource, order)
  return likeness === 'same'
}

/** Finds the only order that the item continues under another spelling of its number or code. */
export async function findRespelledOrder(
  draft: ChartDraft,
  item: Item,
  candidates: readonly Resource[],
): Promise<Resource | undefined> {
  const { resource } = item
  // What was withdrawn or erased under this spelling must not return through another record.
  if (numberKeys(resource).some((key) => draft.view.hasClosed?.(typeOf(resource), key)))
    return undefined
  const found = await findByNumber(draft, typeOf(resource), resource, claimsIn(item).some(isUpdate))
  const withNumber = candidates.filter((each) => compareNumbers(resource, each) === 'same')
  const fitting = distinctById([...withNumber, ...found]).filter(
    (each) => draft.isMatchable(each) && continuesOrder(item, each),
  )
  const preferences = [
    (each: Resource): boolean => shareSender(claimsIn(item), claimsOn(each)),
    (each: Resource): boolean => compareOrdered(resource, each) === 'same',
    (each: Resource): boolean => codeOf(each) === codeOf(resource),
  ]
  const [order, second] = preferences.reduce(
    (remaining, isPreferred) =>
      remaining.some(isPreferred) ? remaining.filter(isPreferred) : remaining,
    fitting,
  )
  return second ? undefined : order
}

/** Finds the orders of a type that the item's sender has named with another spelling. */
export async function findOwnOrders(
  draft: ChartDraft,
  type: string,
  item: Item,
): Promise<Resource[]> {
  const sent = claimsIn(item)
  const found = await findByNumber(draft, type, item.resource, sent.some(isUpdate))
  return found.filter((each) => shareSender(sent, claimsOn(each)))
}

/** Finds the reports of the item's test whose number is spelled differently. */
export async function findRespelledReports(
  draft: ChartDraft,
  { resource, stamp }: Item,
  limit: number,
): Promise<Resource[]> {
  const isCorrection = stamp.rank !== undefined && stamp.rank >= RANK.corrected
  const found = await findByNumber(draft, 'DiagnosticReport', resource, isCorrection, limit)
  return found.filter((each) => {
    if (!draft.isMatchable(each) || compareOrdered(resource, each) !== 'same') return false
    // One sender's own codes tell its tests apart, even if they have one name.
    const { written = [] } = inferState(each)
    const hasOtherSender = written.some(([{ by }]) => by !== undefined && by !== stamp.by)
    return hasOtherSender || (codeOf(each) === codeOf(resource) && !differsByName(resource, each))
  })
}

/** Finds the dose of the same drug and time that cites the order with another spelling. */
export async function findRespelledDose(
  draft: ChartDraft,
  { resource, state }: Item,
): Promise<Resource | undefined> {
  const isRetraction = resource['status'] !== 'completed'
  const found = await findByNumber(draft, 'MedicationAdministration', resource, isRetraction)
  return found.find((each) => {
    if (!draft.isMatchable(each) || !isSameTime(resource, each)) return false
    // One sender's two products, such as tablets of two strengths, are two doses.
    const isOwn = inferState(each).sender === state.sender
    return (
      compareOrdered(resource, each) === 'same' && (!isOwn || codeOf(each) === codeOf(resource))
    )
  })
}

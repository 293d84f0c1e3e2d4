/**
 * Marks an open order, and a stop, hold or change that may be meant for it, as possible duplicates.
 *
 * An update is stray if it found no order, and so became a record of its own. The marks follow from
 * the two records alone, so the order of arrival does not matter, and they go when the doubt does.
 */
import { claimsAbout, isSecondHand } from './claims.ts'
import { CANDIDATES_MAX, distinctById, isPossibleDuplicate, type ChartDraft } from './draft.ts'
import { codeOf, idOf, typeOf } from './elements.ts'
import { orderKeys, originOf, STRAY_STOPS_KEY } from './keys.ts'
import {
  claimsOn,
  HALTED,
  isUpdate,
  placementIn,
  shareIdentifier,
  shareSender,
} from './order-identity.ts'
import { compareNumbers } from './order-numbers.ts'
import { compareOrdered } from './ordered.ts'
import { stateOf, type Claim } from './state.ts'
import { hasStopTime } from './stop-time.ts'
import type { Resource } from './view.ts'

const TYPES = ['MedicationRequest', 'ServiceRequest']

const isDrug = (order: Resource): boolean => typeOf(order) === 'MedicationRequest'
const isHalted = (order: Resource): boolean =>
  HALTED.test(String(order['status'])) || hasStopTime(order)
const lastMs = (claims: readonly Claim[]): number =>
  Math.max(0, ...claims.map(({ recorded, sent }) => recorded ?? sent ?? 0))

/** Whether a record began with an update, before anybody placed its order. */
function isStray(claims: readonly Claim[]): boolean {
  const placedMs = Math.min(...claimsAbout(claims, 'placed').map(({ firstMs }) => firstMs))
  return claims.some((each) => isUpdate(each) && each.firstMs < placedMs)
}

/** Whether a record has an update, and nobody has placed its order. */
function isUnplaced(order: Resource): boolean {
  const claims = claimsOn(order)
  return claims.some(isUpdate) && placementIn(claims) === undefined
}

/** Whether `order` is still in force, although `update` may have been meant to end or change it. */
function mayHaveMissed(update: Resource, order: Resource): boolean {
  const isHeldButStopped = order['status'] === 'on-hold' && update['status'] !== 'on-hold'
  const isInForce = /^(?:active|unknown)$/.test(String(order['status'])) || isHeldButStopped
  if (!isInForce || hasStopTime(order) || codeOf(order) === '' || idOf(update) === idOf(order))
    return false
  const updateClaims = claimsOn(update)
  const orderClaims = claimsOn(order)
  const updates = isHalted(update)
    ? updateClaims.filter(isUpdate)
    : claimsAbout(updateClaims, 'changed')
  if (updates.length === 0 || update['status'] === 'entered-in-error') return false

  // An order that its placer has given or changed since then stands.
  const requests = claimsAbout(orderClaims, 'status').filter((each) => !isSecondHand(each))
  const orderedMs = Math.max(lastMs(requests), placementIn(orderClaims)?.firstMs ?? 0)
  const updatedMs = lastMs(updates)
  if (updatedMs < orderedMs) return false
  if (!isHalted(update) && updatedMs <= lastMs(claimsAbout(orderClaims, 'changed'))) return false

  const likeness = compareOrdered(update, order)
  const haveOneSender = shareSender(updateClaims, orderClaims)
  if (compareNumbers(update, order) === 'other') {
    // A stop and a new order of one time are a renewal.
    const isLaterStop = isHalted(update) && updatedMs > orderedMs
    return isDrug(order) && likeness === 'same' && isLaterStop && isStray(updateClaims)
  }
  const mayBeSame = likeness !== 'other' || haveOneSender || shareIdentifier(update, order)
  if (isStray(updateClaims)) return mayBeSame
  // Both were placed. They may be two departments' records of one order.
  const haveOnePlacer = placementIn(updateClaims)?.by === placementIn(orderClaims)?.by
  if (haveOnePlacer || !isHalted(update)) return false
  const isCopy = (claims: readonly Claim[]): boolean => isSecondHand(placementIn(claims) ?? {})
  return likeness === 'same' || (mayBeSame && isCopy(updateClaims) !== isCopy(orderClaims))
}

const areInDoubt = (a: Resource, b: Resource): boolean => mayHaveMissed(a, b) || mayHaveMissed(b, a)

/** Finds the current versions of the orders that may be in doubt beside this one. */
async function findNeighbours(draft: ChartDraft, order: Resource): Promise<Resource[]> {
  const claims = claimsOn(order)
  const lookups = TYPES.map((type) => draft.find(type, orderKeys(order), CANDIDATES_MAX))
  if (isDrug(order))
    lookups.push(draft.find('MedicationRequest', [STRAY_STOPS_KEY], CANDIDATES_MAX))
  // No key leads to an order under another number, or to one that release 0.5.0 stored.
  const isStoppedCopy = isDrug(order) && isHalted(order) && isSecondHand(placementIn(claims) ?? {})
  if (isStray(claims) || isStoppedCopy) {
    const types = codeOf(order) === '' ? TYPES : [typeOf(order)]
    lookups.push(...types.map((type) => draft.findNewest(type)))
  }
  return distinctById((await Promise.all(lookups)).flat())
    .filter((each) => originOf(each) === 'message' && !stateOf(each)?.isSuperseded)
    .filter((each) => idOf(each) !== idOf(order))
    .map((each) => draft.current(each))
}

/** Whether two records have one identifier and one drug or test, which is marked on matching. */
const areDoubles = (a: Resource, b: Resource): boolean =>
  shareIdentifier(a, b) && compareNumbers(a, b) === 'same' && compareOrdered(a, b) === 'same'

/**
 * Sets and lifts the marks of the orders that a message has changed, and of those beside them.
 * The sender is also warned of an update that has found no order at all.
 */
export async function markMissedUpdates(draft: ChartDraft): Promise<void> {
  for (const { before, after } of draft.changesOf(TYPES)) {
    const neighbours = await findNeighbours(draft, after)
    const doubts = neighbours.filter((each) => areInDoubt(after, each))
    if (doubts.length > 0) {
      draft.warnings.add(
        'a stop, hold or change may be meant for an order whose number, drug or test it does not repeat; both are kept and marked',
      )
      for (const each of [after, ...doubts]) draft.markPossibleDuplicate(each)
    } else if ((!before || codeOf(after) === '') && isUnplaced(after)) {
      draft.warnings.add(
        'a stop, hold or change names an order that the chart does not have, so no other order was changed',
      )
    }
    if (!before || !isPossibleDuplicate(before)) continue

    const formerDoubts = distinctById([
      ...neighbours,
      ...(await findNeighbours(draft, before)),
    ]).filter((each) => areInDoubt(before, each) && !areInDoubt(after, each))
    if (formerDoubts.length === 0) continue
    for (const order of [after, ...formerDoubts]) {
      const others = await findNeighbours(draft, order)
      if (!others.some((each) => areInDoubt(order, each) || areDoubles(order, each)))
        draft.unmarkPossibleDuplicate(order)
    }
  }
}

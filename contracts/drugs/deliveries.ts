/**
 * Remembers which units count towards an open order, from version 2 on, so that a return can take
 * them off again. As with excursions, only the outermost item is marked, and an item learns its
 * share when it is unpacked.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { DRUG_LIMITS } from '../../primitives/calls/drugs.ts'
import { isHeld } from '../coin/move-coins.ts'
import type { StateDraft } from './draft.ts'
import { deliveries, lots, orders, type Delivery, type ItemRow } from './tables.ts'

/** The coins of a fulfilled order move only after the call's last step, so the counts decide too. */
function isOpen(draft: StateDraft, id: Uint8Array): boolean {
  const { received, quantity } = draft.get(orders, id)!
  return received < quantity && isHeld(draft, id)
}

export const deliveriesOf = (draft: StateDraft, id: Uint8Array): Delivery[] =>
  (draft.getList(deliveries, id) ?? []).filter(({ order }) => isOpen(draft, order))

const isSame = (a: Delivery, b: Delivery): boolean =>
  equalBytes(a.order, b.order) && equalBytes(a.lot, b.lot)

/** Replaces the item's entries for the same order and lot. Returns false if there are too many. */
export function putDeliveries(
  draft: StateDraft,
  id: Uint8Array,
  changed: readonly Delivery[],
): boolean {
  const open = changed.filter(({ order }) => isOpen(draft, order))
  if (open.length === 0) return true
  const kept = deliveriesOf(draft, id).filter((each) => !open.some((other) => isSame(each, other)))
  draft.putList(deliveries, id, [...kept, ...open])
  return kept.length + open.length <= DRUG_LIMITS.deliveriesMax
}

/** The entry after a step at which all the item's units of its lot stopped counting. */
export function voided(delivery: Delivery, { steps }: ItemRow): Delivery {
  return { ...delivery, count: 0, setAt: steps + 1, voidAt: steps + 1 }
}

/** The item's entries that a shipment to `to` returns: to the seller, or to the manufacturer. */
export function returnedTo(draft: StateDraft, id: Uint8Array, to: number): Delivery[] {
  return deliveriesOf(draft, id).filter(({ order, lot, count }) => {
    const { buyer, seller } = draft.get(orders, order)!
    const isBack = to === seller || (to !== buyer && to === draft.get(lots, lot)!.manufacturer)
    return count > 0 && isBack
  })
}

/** Returns false if the container would have too many entries. */
export function packDeliveries(
  draft: StateDraft,
  container: Uint8Array,
  child: Uint8Array,
): boolean {
  const added = deliveriesOf(draft, child).filter(({ count }) => count > 0)
  const sums = added.map((delivery) => {
    const before = draft.getList(deliveries, container)?.find((each) => isSame(each, delivery))
    return {
      ...delivery,
      setAt: 0,
      voidAt: 0,
      ...before,
      count: (before?.count ?? 0) + delivery.count,
    }
  })
  return putDeliveries(draft, container, sums)
}

/** `child` is the stored row, which has not changed since its packing. */
export function unpackDeliveries(draft: StateDraft, id: Uint8Array, child: ItemRow): boolean {
  const { container, position } = child.parent!
  const shares: Delivery[] = []
  const rests: Delivery[] = []
  for (const outer of deliveriesOf(draft, container)) {
    const content = child.contents.find(({ lot }) => equalBytes(lot, outer.lot))
    let share = draft.getList(deliveries, id)?.find((each) => isSame(each, outer))
    // A case that counted as a unit, and was filled later, was no part of the next delivery.
    const isLeftOut = content === undefined && outer.setAt > position
    if (outer.voidAt > position || isLeftOut) share &&= voided(share, child)
    else if (content !== undefined && outer.setAt > position) {
      const count = content.count - content.flagged
      share = { ...outer, count, setAt: child.steps + 1, voidAt: content.flaggedAt }
    }
    if (share === undefined) continue
    shares.push(share)
    rests.push({ ...outer, count: outer.count - share.count })
  }
  return putDeliveries(draft, id, shares) && putDeliveries(draft, container, rests)
}

/** Keeps the units for each lot, member and site in step with the outermost items. */
import { DRUG_LIMITS } from '../../primitives/calls/drugs.ts'
import type { StateDraft } from './draft.ts'
import { holdings, lots, stock, stockCounts, stockLists } from './tables.ts'
import type { Content, ItemRow } from './tables.ts'

const NONE = { held: 0, outgoing: 0, incoming: 0 }

type Units = Pick<Content, 'lot' | 'count'>

/**
 * Adds `counts` to the holdings of the members that have `item`, or takes them away. Returns false
 * if a lot would have too many holders.
 */
export function countHolders(
  draft: StateDraft,
  item: ItemRow,
  counts: readonly Units[],
  sign: 1 | -1,
): boolean {
  let fits = true
  const { state, holder, shipment } = item
  for (const { lot, count: units } of counts) {
    const add = (member: number, field: keyof typeof NONE): void => {
      const before = draft.get(holdings, lot, member)
      if (before === undefined) {
        const row = draft.get(lots, lot)!
        fits &&= row.holders.length < DRUG_LIMITS.holdersMax
        draft.put(lots, [lot], { ...row, holders: [...row.holders, member] })
      }
      const value = (before ?? NONE)[field] + sign * units
      draft.put(holdings, [lot, member], { ...(before ?? NONE), [field]: value })
    }
    if (state === 'shipped') {
      add(holder, 'outgoing')
      add(shipment!.to, 'incoming')
    }
    if (state === 'held') add(holder, 'held')
  }
  return fits
}

/** As `countHolders` for the item's contents, which are also the stock of its site. */
export function count(draft: StateDraft, item: ItemRow, sign: 1 | -1): boolean {
  const { state, holder, site, contents } = item
  const fits = countHolders(draft, item, contents, sign)
  if (state !== 'held') return fits
  for (const { lot, count: units } of contents) {
    const before = draft.get(stock, holder, site, lot)
    draft.put(stock, [holder, site, lot], (before ?? 0) + sign * units)
    if (before !== undefined) continue
    const number = (draft.get(stockCounts, holder) ?? 0) + 1
    draft.put(stockCounts, [holder], number)
    draft.put(stockLists, [holder, number], { site, lot })
  }
  return fits
}

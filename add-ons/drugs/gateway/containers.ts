/** Looks into containers, and up from a packed item. */
import { within } from '../../../contracts/drugs/contents.ts'
import { history, items, lots, type ItemRow, type LotRow } from '../../../contracts/drugs/tables.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { oneTo } from '../../../gateway/core/contract-calls.ts'

/** The item with the state, place and excursions that it has through its containers. */
export function currentItem(reader: Reader, id: Uint8Array): ItemRow | undefined {
  const item = reader.get(items, id)
  return item?.parent ? within(item, currentItem(reader, item.parent.container)!) : item
}

export function childrenOf(reader: Reader, container: Uint8Array): Uint8Array[] {
  const ever = oneTo(reader.get(items, container)?.steps ?? 0).flatMap(
    (position) => reader.get(history, container, position)?.children ?? [],
  )
  return [...new Map(ever.map((id) => [toHex(id), id])).values()].filter((id) => {
    const parent = reader.get(items, id)?.parent
    return parent && equalBytes(parent.container, container)
  })
}

/**
 * The lots of the item and of everything in it. The cases are found through the history, because
 * the contract has no list of those that were packed under protocol 2.
 */
export function lotsIn(reader: Reader, id: Uint8Array): LotRow[] {
  function ownLots(each: Uint8Array): Uint8Array[] {
    const { lot = null, level = 0 } = reader.get(items, each) ?? {}
    // A container of level 1 holds only units.
    const inner = level > 1 ? childrenOf(reader, each).flatMap(ownLots) : []
    return lot === null ? inner : [lot, ...inner]
  }
  const all = [...ownLots(id), ...(reader.get(items, id)?.contents ?? []).map(({ lot }) => lot)]
  const distinct = new Map(all.map((lot) => [toHex(lot), lot]))
  return [...distinct.values()].flatMap((lot) => reader.get(lots, lot) ?? [])
}

/** What an item contains: units for each lot, and how many had a temperature excursion. */
import { equalBytes } from '../../primitives/bytes.ts'
import type { Content, ItemRow } from './tables.ts'

/** Adds `other` to `contents`, or takes it away. */
export function merged(
  contents: readonly Content[],
  other: readonly Content[],
  sign: 1 | -1,
): Content[] {
  const sum = [...contents]
  for (const { lot, count, flagged } of other) {
    const at = sum.findIndex((each) => equalBytes(each.lot, lot))
    const before = sum[at] ?? { lot, count: 0, flagged: 0, flaggedAt: 0 }
    sum[at < 0 ? sum.length : at] = {
      ...before,
      count: before.count + sign * count,
      flagged: before.flagged + sign * flagged,
    }
  }
  return sum.filter(({ count }) => count > 0)
}

/** Flags every unit that is in the item now. What is packed into it later stays clean. */
export const flaggedNow = (item: ItemRow, content: Content): Content => ({
  ...content,
  flagged: content.count,
  flaggedAt: item.steps + 1,
})

/** A packed item as it is now: in its container's place, with the excursions since its packing. */
export function within(item: ItemRow, container: ItemRow): ItemRow {
  const { state, holder, site, shipment } = container
  const contents = item.contents.map((content) => {
    const outer = container.contents.find(({ lot }) => equalBytes(lot, content.lot))
    return outer && outer.flaggedAt > item.parent!.position ? flaggedNow(item, content) : content
  })
  return { ...item, state, holder, site, shipment, contents }
}

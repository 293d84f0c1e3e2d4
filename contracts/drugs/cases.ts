/**
 * Follows the lots of cases, from version 2 on. A case has a serialised GTIN, and so a lot and an
 * expiry of its own. It is no unit, so it is in neither an item's `contents` nor the stock.
 * A function that returns false has passed a limit, and the caller must drop the draft.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { DRUG_LIMITS } from '../../primitives/calls/drugs.ts'
import { countHolders } from './counts.ts'
import type { StateDraft } from './draft.ts'
import { cases, type CaseCount, type ItemRow } from './tables.ts'

/** The item, if it is a case, and the cases in it at any depth. */
export const casesIn = (draft: StateDraft, id: Uint8Array, item: ItemRow): readonly CaseCount[] =>
  (item.level > 0 ? draft.getList(cases, id) : undefined) ?? []

/** Adds the item's cases to the holdings of their lots, or takes them away. */
export function countCases(
  draft: StateDraft,
  id: Uint8Array,
  item: ItemRow,
  sign: 1 | -1,
): boolean {
  const counts = casesIn(draft, id, item).map(({ lot, listed }) => ({ lot, count: listed }))
  return countHolders(
    draft,
    item,
    counts.filter(({ count }) => count > 0),
    sign,
  )
}

/** Starts to follow a case that has just been filled, or that version 1 stored. */
export function followCase(draft: StateDraft, id: Uint8Array, item: ItemRow): boolean {
  const { lot, level, contents } = item
  if (lot === null || level === 0 || draft.getList(cases, id) !== undefined) return true
  const listed = contents.some((content) => equalBytes(content.lot, lot)) ? 0 : 1
  draft.putList(cases, id, [{ lot, count: 1, listed }])
  return countCases(draft, id, item, 1)
}

/** Adds `moved` to the cases in a container, or takes them away. */
export function moveCases(
  draft: StateDraft,
  container: Uint8Array,
  moved: readonly CaseCount[],
  sign: 1 | -1,
): boolean {
  if (moved.length === 0) return true
  const sum = [...(draft.getList(cases, container) ?? [])]
  for (const { lot, count, listed } of moved) {
    const at = sum.findIndex((each) => equalBytes(each.lot, lot))
    const before = sum[at] ?? { count: 0, listed: 0 }
    sum[at < 0 ? sum.length : at] = {
      lot,
      count: before.count + sign * count,
      listed: before.listed + sign * listed,
    }
    if (sum.length > DRUG_LIMITS.caseLotsMax) return false
  }
  draft.putList(
    cases,
    container,
    sum.filter(({ count }) => count > 0),
  )
  return true
}

/**
 * Matches the resources of one input with the records that they update, and gives each a record id.
 *
 * An independent resource, such as a report, an order or a visit, is found by its own identifiers.
 * A member, such as a result or a specimen, is found within its group, which is usually its report.
 * An item is one incoming resource, and its `stored` is the record that it was matched with.
 */
import { ChartDraft } from './draft.ts'
import { reconcileWithQuotes } from './quotes.ts'
import { idOf } from './elements.ts'
import { identityForm } from './identity-form.ts'
import { findRecord } from './identity.ts'
import { replaceItems, type Item } from './item.ts'
import { identityKeys, numberKeys } from './keys.ts'
import { matchResults } from './results.ts'
import { seriesKeys } from './series.ts'
import { digestOf } from './state.ts'
import { withoutPartlyWithdrawn } from './texts.ts'
import type { Resource } from './view.ts'

/**
 * Returns the items that are to be merged, in their order, each with its match. It leaves out a
 * result that only repeats a charted one, or that would bring back withdrawn or erased content.
 */
export async function matchToRecords(draft: ChartDraft, items: readonly Item[]): Promise<Item[]> {
  // A converter lists results before their report, but they can be matched only after it.
  const independent = await matchIndependent(draft, items)
  const members = await matchMembers(draft, items, independent)
  return replaceItems(items, [...independent.values()]).flatMap((item) => {
    if (!item.state.group) return [item]
    // A member without an entry is one of the results that are left out.
    return members.get(item.resource) ?? []
  })
}

/** Matches the items that are in no group. Returns them by the converter's id. */
async function matchIndependent(
  draft: ChartDraft,
  items: readonly Item[],
): Promise<Map<string, Item>> {
  const keys = items.flatMap(({ resource }) => [
    ...new Set([...numberKeys(resource), ...identityKeys(resource)]),
  ])
  const uses = Map.groupBy(keys, (key) => key)
  const isReused = (key: string): boolean => (uses.get(key)?.length ?? 0) > 1
  const independent = items.filter(({ state }) => !state.group)
  const byId = new Map(independent.map((item) => [idOf(item.resource), item]))

  const matched = new Map<string, Item>()
  for (const [id, sent] of byId) {
    draft.relinkInPlace(sent.resource)
    const named = withContentName(sent)
    const match = await findRecord(draft, named, isReused)
    const isCreator =
      match.stored !== undefined && draft.possibleIds(named).includes(idOf(match.stored))
    const item = { ...named, ...match, isCreator }
    await reserveRecord(draft, item)
    matched.set(id, item)
  }
  return matched
}

/** Names an entry that has no identifier by a digest of what it says. */
function withContentName(item: Item): Item {
  const { resource, state } = item
  if (resource['identifier'] || state.name !== undefined) return item
  // The id, `meta` and the patient differ between copies of one entry, so they are blanked.
  const content = { ...identityForm(resource), id: 0, meta: 0, subject: 0, patient: 0 }
  return { ...item, state: { ...state, name: digestOf(JSON.stringify(content)) } }
}

/**
 * Matches the members, group by group. Returns those to merge, by their resource as it was sent.
 */
async function matchMembers(
  draft: ChartDraft,
  items: readonly Item[],
  parents: ReadonlyMap<string, Item>,
): Promise<Map<Resource, Item>> {
  const members = items.filter(({ state }) => state.group)
  const matched = new Map<Resource, Item>()
  for (const [key, group] of Map.groupBy(
    members,
    ({ hints, state }) => hints.parent ?? state.group!,
  )) {
    const parent = parents.get(key)
    const parentId = parent && draft.recordIdFor(parent.resource)
    const grouped = parentId ? group.map((item) => withParentRecord(item, parentId)) : group
    const storable = await withoutPartlyWithdrawn(draft, grouped)
    for (const result of await matchResults(draft, storable, parent)) {
      const item = await reconcileWithQuotes(draft, result, members)
      if (item === undefined) continue
      await reserveRecord(draft, item)
      matched.set(result.resource, item)
    }
  }
  return matched
}

function withParentRecord(item: Item, parentId: string): Item {
  const state = { ...item.state, group: digestOf(parentId) }
  // A result that follows from another remembers its report, which may be withdrawn along with it.
  if (item.hints.source) state.report = parentId
  return { ...item, state }
}

/** Reserves the matched record for the item, or else the id of a new record. */
async function reserveRecord(draft: ChartDraft, item: Item): Promise<void> {
  const { resource, stored } = item
  if (stored) draft.reserve(stored)
  const id = stored ? idOf(stored) : await draft.reserveNewId(resource, seriesKeys(item))
  draft.assignRecordId(resource, id)
}

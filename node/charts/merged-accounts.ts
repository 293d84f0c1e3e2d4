/** Tells a caller which accounts are one patient. A reader learns only of those that it may open. */
import { authorityFor, type ChartUse, type UseSources } from '../../contracts/access/authority.ts'
import { capacityOf } from '../../contracts/access/capacities.ts'
import { closedCharts, heads } from '../../contracts/charts/tables.ts'
import { groupOf, isClaimed } from '../../contracts/identity/merges/groups.ts'
import type { Reader } from '../../contracts/index.ts'
import { refusesBreakGlass } from '../../contracts/search/hits.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { OPENING_ACTIONS } from '../../primitives/calls/labels.ts'
import { isClosedToReaders } from '../../contracts/identity/merges/erasures.ts'

const ANY_PART = { part: 'descriptor', readerKey: new Uint8Array(32) } as const

/** The survivor first. An account that is erased, or waits for agreement, is alone. */
export function mergedWith(reader: Reader, subject: Uint8Array): Uint8Array[] {
  const group = groupOf(reader, subject)
  if (group.length === 1) return [subject]
  const ids = group
    .filter(({ account, waiting }) => !waiting && reader.get(heads, account)?.erased !== true)
    .map(({ account }) => account)
  return ids.some((id) => equalBytes(id, subject)) ? ids : [subject]
}

/**
 * The claimed account among `merged` that takes the new records which are sent for `subject`.
 * The operator key could claim any other, and read them.
 */
export function homeOf(
  reader: Reader,
  subject: Uint8Array,
  merged: readonly Uint8Array[],
): Uint8Array | undefined {
  if (merged.length === 1) return undefined
  if (isClaimed(reader, subject)) return subject
  return merged.find((id) => isClaimed(reader, id) && reader.get(closedCharts, id) === undefined)
}

export function mergedForReader(
  sources: UseSources,
  use: Pick<ChartUse, 'subject' | 'requester' | 'purpose' | 'localPurpose'>,
): Uint8Array[] {
  const all = mergedWith(sources.reader, use.subject)
  if (all.length === 1) return all
  const open = all
    .map((subject) => ({ ...use, ...ANY_PART, subject }))
    .map((each) => ({ ...each, capacity: capacityOf(sources, each) }))
    .filter((each) =>
      OPENING_ACTIONS.some(
        (action) => typeof authorityFor(sources, { ...each, action }) !== 'string',
      ),
    )
  if (open.length === 0) return [use.subject]
  if (open.every(({ capacity }) => capacity !== 'emergency')) return open.map((e) => e.subject)
  // The clinician must declare for each account, and so learns what an emergency lookup would find.
  return all.filter(
    (id) =>
      !isClosedToReaders(sources.reader, sources.protocol, id) &&
      !refusesBreakGlass(sources, use.requester, id),
  )
}

/** The field `merged` of an answer, which is absent for an account that is alone. */
export const mergedField = (subject: Uint8Array, ids: Uint8Array[]): { merged?: string[] } =>
  ids.every((id) => equalBytes(id, subject)) ? {} : { merged: ids.map(toHex) }

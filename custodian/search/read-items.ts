/** Reads a chart's entries, and derives their terms. */
import { FULL_SPEED, gently } from '../../host/gently.ts'
import { flagsOf, newestOf } from '../../primitives/calls/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/chart-log.ts'
import { isInternal } from '../../primitives/calls/pack-labels.ts'
import type { IndexedItem } from '../../privacy/search/segment.ts'
import { readEntries, type ReadParts } from '../keys/read-entries.ts'
import type { FreshEntries } from './fresh-entries.ts'
import { recordTerms, type ItemTerms } from './item-terms.ts'
import { isPatientItem } from './patient-block.ts'

/** Whether a search may find this version. */
export const isCurrent = (entry: ChartEntry): boolean =>
  entry.state === 'live' &&
  newestOf(entry) === entry &&
  !isInternal(flagsOf(entry)) &&
  !isPatientItem(entry)

export const currentEntries = ({ entries }: Chart): ChartEntry[] => entries.filter(isCurrent)

/** Stops after `limit` items. Leaves out the entries whose key or blob is missing or damaged. */
export async function readItems(
  parts: ReadParts & { readonly fresh: FreshEntries },
  subject: Uint8Array,
  entries: readonly ChartEntry[],
  limit: number,
): Promise<IndexedItem[]> {
  const items: IndexedItem[] = []
  const add = ({ key, version }: ChartEntry, terms: ItemTerms): number =>
    items.push({ subject, key, version, ...terms })
  const unread: ChartEntry[] = []
  const pause = gently(parts.signal, FULL_SPEED)
  for (const entry of entries) {
    const terms = parts.fresh.take(entry)
    if (terms === undefined) unread.push(entry)
    else if (add(entry, terms) === limit) return items
    await pause()
  }
  for await (const { entry, descriptor, bytes } of readEntries(parts, unread))
    if (add(entry, recordTerms(descriptor, bytes)) === limit) break
  return items
}

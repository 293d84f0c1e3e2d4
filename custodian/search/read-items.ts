/** Reads a chart's entries, and derives their terms. */
import { flagsOf, newestOf } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import type { IndexedItem } from '../../privacy/search/segment.ts'
import type { ReadEntry, ReadParts } from '../../institution/charts/read-entries.ts'
import type { FreshEntries } from './fresh-entries.ts'
import { recordTerms } from './item-terms.ts'
import { isPatientItem } from './patient-block.ts'

/** Whether a search may find this version. */
export const isCurrent = (entry: ChartEntry): boolean =>
  entry.state === 'live' &&
  newestOf(entry) === entry &&
  !isInternal(flagsOf(entry)) &&
  !isPatientItem(entry)

export const currentEntries = ({ entries }: Chart): ChartEntry[] => entries.filter(isCurrent)

interface ItemParts extends ReadParts {
  readonly fresh: FreshEntries
  readonly onRead?: ((read: ReadEntry) => void) | undefined
}

/**
 * Turns entries into items of the search index. Stops after `limit` items. Leaves out the entries
 * whose key or blob is missing or damaged.
 */
export async function readItems(
  parts: ItemParts,
  subject: Uint8Array,
  entries: readonly ChartEntry[],
  limit: number,
): Promise<IndexedItem[]> {
  const items: IndexedItem[] = []
  for await (const read of parts.fresh.read(parts, entries)) {
    const { entry, descriptor, bytes } = read
    const { key, version } = entry
    parts.onRead?.(read)
    parts.fresh.take(entry)
    items.push({ subject, key, version, ...recordTerms(descriptor, bytes) })
    if (items.length === limit) break
  }
  return items
}

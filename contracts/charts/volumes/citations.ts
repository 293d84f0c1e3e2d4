/** Finds the entries that cite a file or a drug in a chart of any size. From protocol 4 on. */
import { bytesToText } from '../../../primitives/bytes.ts'
import type { ChartEntry } from '../../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../../primitives/calls/charts/chart-row.ts'
import { CITATIONS_PER_ROW_MAX, isLinkTag } from '../../../primitives/calls/charts/link-tags.ts'
import type { PackLabels } from '../../../primitives/calls/charts/pack-labels.ts'
import {
  costOfLabels,
  hasTag,
  metered,
  STEP_COST,
  storedLabels,
} from '../../../primitives/calls/charts/record-links.ts'
import type { Charge, LinkedChart } from '../../../primitives/calls/charts/record-links.ts'
import { array, struct, u32 } from '../../../primitives/codec.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import { COST } from '../../runtime/cost.ts'
import { idPart, u32Part, type Writer } from '../../runtime/table.ts'
import { halfIdPart, table } from '../tables.ts'
import { labelsIn } from './backlog.ts'
import type { ChartIndex } from './chart-index.ts'
import type { IndexedEntries } from './entries.ts'
import { sizeOf } from './volumes.ts'

const PAGE_LENGTH = 32
/** What looking up one record or one page in the index costs, at most. */
const LOOKUP_COST = COST.read + 160

const positions = array(u32, { max: PAGE_LENGTH })

/** (subject, citation tag) → the last indexed rows that have it, and the number of earlier pages. */
export const citations = table(
  'citations',
  59,
  [idPart, halfIdPart],
  struct({ pages: u32, positions }),
)
/** (subject, citation tag, page from 0) → earlier rows. */
export const olderCitations = table('olderCitations', 60, [idPart, halfIdPart, u32Part], positions)

export const citationTagsOf = (labels: PackLabels | undefined): Uint8Array[] =>
  labels?.tags.filter((tag) => isLinkTag(tag, 'citation')) ?? []

/** Protocol 4 refuses a row with more, but an earlier protocol may have left one in the backlog. */
export const indexedCitations = (row: ChartRow): Uint8Array[] =>
  citationTagsOf(labelsIn(row)).slice(0, CITATIONS_PER_ROW_MAX)

/** The rows of the backlog that have each citation tag, by `bytesToText`. */
function inBacklog(index: ChartIndex): Map<string, { tag: Uint8Array; rows: number[] }> {
  const found = new Map<string, { tag: Uint8Array; rows: number[] }>()
  for (let position = index.progress.position; position < index.revision; position++) {
    for (const tag of indexedCitations(index.row(position))) {
      const known = found.get(bytesToText(tag)) ?? { tag, rows: [] }
      known.rows.push(position)
      found.set(bytesToText(tag), known)
    }
  }
  return found
}

/** Adds the backlog of `index` to the tables. */
export function putCitations(writer: Writer, index: ChartIndex): void {
  const { subject } = index
  for (const { tag, rows } of inBacklog(index).values()) {
    const known = writer.get(citations, subject, tag)
    const all = [...(known?.positions ?? []), ...rows]
    let pages = known?.pages ?? 0
    while (all.length > PAGE_LENGTH)
      writer.put(olderCitations, [subject, tag, pages++], all.splice(0, PAGE_LENGTH))
    writer.put(citations, [subject, tag], { pages, positions: all })
  }
}

/** The keys of the entries that have each citation tag, by `bytesToText`. */
function citingKeys({ tags, keys, indexes }: PackLabels): Map<string, Uint8Array[]> {
  const lists = tags.map((tag): Uint8Array[] | undefined =>
    isLinkTag(tag, 'citation') ? [] : undefined,
  )
  keys.forEach((key, at) => {
    for (const index of indexes[at]!) lists[index]?.push(key)
  })
  return new Map(lists.flatMap((list, at) => (list ? [[bytesToText(tags[at]!), list]] : [])))
}

export interface LinkMeter {
  /** Gets an estimate of each read of the index. The reader itself charges for those. */
  readonly onRead?: Charge
  readonly charge?: Charge
}

export function linkedIndex(
  entries: IndexedEntries,
  { onRead, charge = () => {} }: LinkMeter = {},
): LinkedChart {
  const { index } = entries
  const { reader, subject, progress } = index
  const found = new Set<string>()
  const backlogOf = memoize(inBacklog)
  const payForRow = memoize((position: number): void => {
    if (position < progress.position) onRead?.(sizeOf(index.row(position).change))
  })
  const citersIn = memoize((position: number) => citingKeys(labelsIn(index.row(position))!))

  function* rowsWith(tag: Uint8Array): Generator<number> {
    yield* backlogOf(index).get(bytesToText(tag))?.rows.toReversed() ?? []
    if (progress.position === 0) return
    onRead?.(LOOKUP_COST)
    const last = reader.get(citations, subject, tag)
    yield* last?.positions.toReversed() ?? []
    for (let page = (last?.pages ?? 0) - 1; page >= 0; page--) {
      onRead?.(LOOKUP_COST)
      yield* reader.get(olderCitations, subject, tag, page)!.toReversed()
    }
  }

  const versionAt = (key: Uint8Array, position: number): ChartEntry | undefined => {
    const name = bytesToText(key)
    if (progress.position > 0 && !found.has(name)) onRead?.(LOOKUP_COST)
    const record = entries.byKey(key, name)
    if (record === undefined) return undefined
    found.add(name)
    const { newest } = record
    payForRow(newest.position)
    if (newest.position <= position) return newest
    // A binary search reads one version for each bit of their number.
    if (progress.position > 0) onRead?.(LOOKUP_COST * newest.version.toString(2).length)
    const entry = record.version(record.numberAt(position))!
    payForRow(entry.position)
    return entry
  }

  function* citing(tag: Uint8Array): Generator<ChartEntry> {
    for (const position of rowsWith(tag)) {
      charge(STEP_COST)
      payForRow(position)
      for (const key of citersIn(position).get(bytesToText(tag))!) {
        const entry = versionAt(key, position)
        const labels = entry === undefined ? [] : [entry, storedLabels(entry)]
        charge(labels.reduce((sum, each) => sum + costOfLabels(each), STEP_COST))
        if (labels.some((each) => hasTag(each, tag))) yield entry!
      }
    }
  }
  return metered({ subject, versionAt, citing }, charge)
}

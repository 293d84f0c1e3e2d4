/** Moves the first rows of a chart's backlog into its index. Each call does a bounded part. */
import { bytesToText, equalBytes } from '../../../primitives/bytes.ts'
import { visibleHeights } from '../../../primitives/calls/charts/chart-log.ts'
import { chartRow } from '../../../primitives/calls/charts/chart-row.ts'
import type { ChartRow } from '../../../primitives/calls/charts/chart-row.ts'
import { CHART_LIMITS } from '../../../primitives/calls/charts/charts.ts'
import { decodeFlags, firstHalf } from '../../../primitives/calls/charts/pack-labels.ts'
import { VOLUME_LIMITS } from '../../../primitives/calls/charts/volumes.ts'
import { encode } from '../../../primitives/codec.ts'
import { LINKS_PROTOCOL } from '../../../primitives/protocol.ts'
import type { ApplyContext, CheckContext } from '../../runtime/contract.ts'
import { COST } from '../../runtime/cost.ts'
import type { Reader, Writer } from '../../runtime/table.ts'
import { heads, rows, subjectAlarmCounts } from '../tables.ts'
import { ChartIndex, NO_PROGRESS, type Slice } from './chart-index.ts'
import { indexedCitations, putCitations } from './citations.ts'
import { lastPassing } from './entries.ts'
import { closingRows, closings, HAS_CLOSINGS, newestVersions, newLabels } from './tables.ts'
import { olderVersions, progress, RELABELLED, undoHeights } from './tables.ts'
import { CLOSINGS_MAX, olderClosings, volumeNumbers, volumes } from './tables.ts'
import { isDivided, sizeOf, tagCountOf, Volumes } from './volumes.ts'

/** In cost units, at most. `call` is enough for any one row. */
const WORK = { call: 2_700_000, row: 3_000, entry: 2_400, closed: 6_000, tag: 18 } as const
/** For each citation tag of a row: one read, and two writes if a page is full. */
const CITATION_WORK = 2_600
/** The part of a block that is left for the call itself. */
export const OWN_WORK = 800_000
/** What a call that looks up records spends on them, besides reading the backlog. */
const LOOKUP_WORK = 800_000
/** Enough for the largest erasure, and so little that no backlog can make its completion fail. */
const SETTLEMENT_WORK = 1_600_000

function workOf({ change }: ChartRow): number {
  const base = WORK.row + sizeOf(change)
  if (change.kind === 'pack') return base + WORK.entry * change.value.slots.length
  if (change.kind !== 'relabel') return base + WORK.closed * change.value.records.length
  return base + WORK.entry * change.value.keys.length + WORK.tag * tagCountOf(change.value)
}

export const bytesOf = (row: ChartRow): number => COST.read + encode(chartRow, row).length
const bytesIn = (some: readonly ChartRow[]): number =>
  some.reduce((sum, row) => sum + bytesOf(row), 0)

export const backlogBytes = (reader: Reader, subject: Uint8Array): number =>
  (reader.get(heads, subject)?.bytes ?? 0) - (reader.get(progress, subject)?.bytes ?? 0)

/** The kind of row that the call appends, or the end of an erasure's wait. `advanceIndex` has none. */
type Kind = ChartRow['change']['kind'] | 'settlement' | undefined

/** The rows that a call has room to index. One that has read the backlog has less room. */
function nextRows(reader: CheckContext, subject: Uint8Array, kind: Kind): ChartRow[] {
  const hasLookedUp =
    kind === 'pack'
      ? (reader.get(subjectAlarmCounts, subject) ?? 0) > 0
      : kind === 'withdrawal' || kind === 'erasure'
  const most = kind === 'settlement' ? SETTLEMENT_WORK : WORK.call
  const room = Math.min(most, reader.block.parameters.blockCostMax - OWN_WORK)
  let left = room - (hasLookedUp ? LOOKUP_WORK + backlogBytes(reader, subject) : 0)
  const end = reader.get(heads, subject)?.revision ?? 0
  const taken: ChartRow[] = []
  for (let at = reader.get(progress, subject)?.position ?? 0; at < end && left > 0; at++) {
    const row = reader.get(rows, subject, at)!
    left -= workOf(row)
    if (reader.block.protocol >= LINKS_PROTOCOL)
      left -= CITATION_WORK * indexedCitations(row).length
    if (left >= 0 || (kind === undefined && taken.length === 0)) taken.push(row)
  }
  return taken
}

/** At most what `advance` costs after this row, for a chart that is small or has no backlog. */
export function workToIndex(
  reader: Reader,
  { subject, row, bytes }: { subject: Uint8Array; row: ChartRow; bytes: number },
): number {
  if (isDivided(reader, subject)) return workOf(row) + CITATION_WORK * indexedCitations(row).length
  return backlogBytes(reader, subject) + bytes > VOLUME_LIMITS.undividedBytes ? WORK.call : 0
}

/** By how many bytes such a call will shorten the backlog. */
export const bytesToIndex = (reader: CheckContext, subject: Uint8Array, kind: Kind): number =>
  bytesIn(nextRows(reader, subject, kind))

/** The last of the rows may be part of an import that ends after them. */
function sliceOf(reader: Reader, subject: Uint8Array, taken: ChartRow[]): Slice {
  const at = (reader.get(progress, subject) ?? NO_PROGRESS).position + taken.length - 1
  const { change } = taken.at(-1)!
  const isSameImport = (position: number): boolean => {
    const other = reader.get(rows, subject, position)!.change
    if (change.kind !== 'pack' || other.kind !== 'pack') return false
    return equalBytes(change.value.import, other.value.import)
  }
  const last = Math.min(reader.get(heads, subject)!.revision, at + CHART_LIMITS.importPacksMax) - 1
  if (at === last || !isSameImport(at + 1)) return { rows: taken, heights: visibleHeights(taken) }
  const end = reader.get(rows, subject, lastPassing(at + 1, last, isSameImport))!
  return { rows: taken, heights: visibleHeights([...taken, end]) }
}

/** Returns the positions of the versions in the emergency summary. */
function putVersions(writer: Writer, index: ChartIndex): Set<number> {
  const { subject, backlog } = index
  const keys = new Map<string, { key: Uint8Array; mark: number }>()
  for (const [name, [first]] of backlog.mentions)
    keys.set(name, { key: first!.labels.keys[first!.at]!, mark: 0 })
  for (const { record } of backlog.closed.values())
    keys.set(bytesToText(firstHalf(record)), { key: firstHalf(record), mark: HAS_CLOSINGS })

  const inSummary = new Set<number>()
  for (const [name, { key, mark }] of keys) {
    index.recentVersions(key, name).forEach(({ row, labelled }, i, { length }) => {
      if (labelled !== undefined && (row.flags & RELABELLED) !== 0) {
        const { kinds, tags, indexes } = labelled.labels
        const own = indexes[labelled.at]!.map((at) => tags[at]!)
        writer.put(newLabels, [subject, key, row.version], { kinds, tags: own })
      }
      if (i < length - 1) return writer.put(olderVersions, [subject, key, row.version], row)
      writer.put(newestVersions, [subject, key], { ...row, flags: row.flags | mark })
      if (labelled !== undefined && decodeFlags(row.flags).summary) inSummary.add(row.position)
    })
  }
  return inSummary
}

function putClosings(writer: Writer, index: ChartIndex): void {
  const { subject, backlog } = index
  for (const { record } of backlog.closed.values()) {
    const all = index.closingsOf(record)
    let { olderCount } = all
    for (const older of all.list.slice(0, -CLOSINGS_MAX))
      writer.put(olderClosings, [subject, record, olderCount++], older)
    writer.put(closings, [subject, record], {
      ...all,
      olderCount,
      list: all.list.slice(-CLOSINGS_MAX),
    })
  }
  for (const { id } of backlog.closingRows.values())
    writer.put(closingRows, [subject, id], index.positionOf(id)!)
  for (const { id, height } of backlog.undone.values())
    writer.put(undoHeights, [subject, id], height)
}

function putVolumes(writer: Writer, index: ChartIndex, inSummary: ReadonlySet<number>): Volumes {
  const { subject } = index
  const all = new Volumes(index)
  all.added.forEach((volume, i) => {
    writer.put(volumes, [subject, index.progress.volumes + i], volume)
    writer.put(volumeNumbers, [subject, volume.id], index.progress.volumes + i)
  })
  for (const number of new Set([...inSummary].map((position) => all.numberAt(position)))) {
    const volume = all.at(number)
    if (!volume.hasSummary) writer.put(volumes, [subject, number], { ...volume, hasSummary: true })
  }
  return all
}

/** Does nothing for a small chart. */
export function advance(writer: ApplyContext, subject: Uint8Array, kind: Kind): void {
  const taken = isDivided(writer, subject) ? nextRows(writer, subject, kind) : []
  if (taken.length === 0) return
  const index = new ChartIndex(writer, subject, sliceOf(writer, subject, taken))
  // This reads rows of the index as they are before the writes below.
  const { lastErasure } = index
  const { count, room } = putVolumes(writer, index, putVersions(writer, index))
  putClosings(writer, index)
  if (writer.block.protocol >= LINKS_PROTOCOL) putCitations(writer, index)
  const { lastCopy, closedBy, reopenedAt } = index.backlog
  writer.put(progress, [subject], {
    position: index.revision,
    bytes: index.progress.bytes + bytesIn(taken),
    volumeBytes: index.progress.volumeBytes,
    volumes: count,
    room,
    lastErasure: lastErasure < 0 ? null : lastErasure,
    lastCopy,
    closedBy,
    reopenedAt,
  })
}

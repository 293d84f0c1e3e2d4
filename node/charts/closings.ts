/** Finds the rows of charts' logs that close records or open them again, for a gateway's deletion notices. */
import { readRecords } from '../../contracts/charts/excerpt.ts'
import { heads, marks, subjectCounts, subjects } from '../../contracts/charts/tables.ts'
import { closedBy } from '../../contracts/charts/volumes/backlog.ts'
import type { Reader } from '../../contracts/index.ts'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { undoneBy } from '../../primitives/calls/charts/announcements.ts'
import { historyOf } from '../../primitives/calls/charts/chart-log.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import type { ClosingsQuery } from '../../rpc/methods/closings.ts'
import type { ChartClosings, SubjectPlace } from '../../rpc/shapes/custody.ts'
import { allMembers } from '../records/pack-inventory.ts'
import { firstRowAbove, revisionOf, rowAt } from './chart-walk.ts'
import { BLOCKS_MAX, changedCharts } from './readable-charts.ts'

type Closing = ChartClosings['items'][number]

interface Sources {
  readonly store: Parameters<typeof changedCharts>[0]
  readonly reader: Reader
  /** Lets the node do other work. */
  readonly pause: () => Promise<void>
}

/** A caller that is further behind is served from the charts, and not from the blocks. */
const WALKED_BLOCKS_MAX = 16 * BLOCKS_MAX
const PAGE = { charts: 1_000, records: 20_000 } as const
/** Custodians and gateways erase their own entries routinely, and no caller is served those. */
const INTERNAL_PREFIXES = ['copy', 'held', 'seen', 'mark'].map((each) => toHex(utf8Bytes(each)))

const countRecords = (items: readonly Closing[]): number =>
  items.reduce((sum, { records }) => sum + (records?.length ?? 1), 0)

export async function listClosings(
  sources: Sources,
  { after, from }: ClosingsQuery,
): Promise<ChartClosings> {
  const { height } = sources.store
  const recent = from === undefined ? await closingsInBlocks(sources, after, height) : undefined
  if (recent !== undefined) return { items: recent, height, next: null }
  return { ...(await pageOfAllCharts(sources, after, from)), height }
}

/** Returns undefined if the blocks are too many or pruned, or if their closings need several pages. */
async function closingsInBlocks(
  sources: Sources,
  after: number,
  height: number,
): Promise<Closing[] | undefined> {
  if (height - after > WALKED_BLOCKS_MAX) return undefined
  const changed = new Set<string>()
  for (let at = after; at < height; at += BLOCKS_MAX) {
    await sources.pause()
    const found = await changedCharts(sources.store, at, Math.min(height, at + BLOCKS_MAX))
    if (found.subjects === null) return undefined
    for (const subject of found.subjects) changed.add(subject)
  }
  const items: Closing[] = []
  for (const subject of changed) {
    if (countRecords(items) >= PAGE.records) return undefined
    items.push(...(await closingsInChart(sources, fromHex(subject), after)))
  }
  return items
}

async function pageOfAllCharts(
  sources: Sources,
  after: number,
  from: SubjectPlace = { member: 0, position: 0 },
): Promise<Omit<ChartClosings, 'height'>> {
  const { reader } = sources
  const items: Closing[] = []
  let charts = 0
  for (const member of allMembers(reader).filter((each) => each >= from.member)) {
    const count = reader.get(subjectCounts, member) ?? 0
    for (let position = member === from.member ? from.position : 0; position < count; position++) {
      if (charts === PAGE.charts || countRecords(items) >= PAGE.records)
        return { items, next: { member, position } }
      charts++
      await sources.pause()
      items.push(
        ...(await closingsInChart(sources, reader.get(subjects, member, position)!, after)),
      )
    }
  }
  return { items, next: null }
}

async function closingsInChart(
  sources: Sources,
  subject: Uint8Array,
  after: number,
): Promise<Closing[]> {
  const { reader } = sources
  const found: Closing[] = []
  const end = revisionOf(reader, subject)
  for (let position = firstRowAbove(reader, subject, BigInt(after)); position < end; position++) {
    await sources.pause()
    const row = rowAt(reader, subject, position)
    const undone = undoneBy(row)
    const ids = undone
      ? await closedByTransactions(sources, subject, undone, position)
      : closedBy(row)
    if (ids === undefined) continue
    const records = ids
      .map((id) => toHex(id))
      .filter((id) => !INTERNAL_PREFIXES.includes(id.slice(0, 8)))
    if (ids.length > 0 && records.length === 0) continue
    found.push({
      subject: toHex(subject),
      transaction: toHex(row.transaction),
      height: Number(row.height),
      timeMs: Number(row.timeMs),
      records: ids.length === 0 ? null : records,
      isUndo: undone !== undefined,
    })
  }
  return found
}

/** Lists the records that these transactions closed in the rows before `end`. Empty means all. */
async function closedByTransactions(
  { reader, pause }: Sources,
  subject: Uint8Array,
  transactions: readonly Uint8Array[],
  end: number,
): Promise<Uint8Array[]> {
  const wanted = new Set(transactions.map((id) => toHex(id)))
  const unseen = new Set(wanted)
  const records: Uint8Array[] = []
  for (let position = end - 1; position >= 0; position--) {
    await pause()
    const row = rowAt(reader, subject, position)
    const id = toHex(row.transaction)
    // The rows of one transaction are adjacent.
    if (wanted.has(id)) records.push(...(closedBy(row) ?? []))
    else if (unseen.size === 0) break
    unseen.delete(id)
  }
  return records
}

/** Returns the records whose newest version, in either format, is withdrawn or erased. */
export function closedAmong(
  reader: Reader,
  subject: Uint8Array,
  records: readonly string[],
): string[] {
  const head = reader.get(heads, subject)
  if (head === undefined) return []
  const chart = readRecords(
    reader,
    subject,
    records.map((id) => firstHalf(fromHex(id))),
  )
  if (head.erased || chart.isClosed) return [...records]
  return records.filter((hex) => {
    const id = fromHex(hex)
    const newest = historyOf(chart, id).at(-1) ?? reader.get(marks, id)
    return newest !== undefined && newest.state !== 'live'
  })
}

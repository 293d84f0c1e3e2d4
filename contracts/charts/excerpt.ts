/**
 * Reads parts of a chart of any size, outside a block. Entries read the state when they are used, so
 * use them before it changes.
 */
import { bytesToText } from '../../primitives/bytes.ts'
import { undoneBy } from '../../primitives/calls/charts/announcements.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import type { Reader } from '../runtime/table.ts'
import { closedBy, labelsIn } from './volumes/backlog.ts'
import { ChartIndex } from './volumes/chart-index.ts'
import { inChartOrder, IndexedEntries } from './volumes/entries.ts'

/** For several questions about one chart at one state. */
export const readEntries = (reader: Reader, subject: Uint8Array): IndexedEntries =>
  new IndexedEntries(new ChartIndex(reader, subject), { hasWholeHistories: true })

/** The packed records with these entry keys, each with all its versions. */
export function readRecords(
  reader: Reader,
  subject: Uint8Array,
  keys: readonly Uint8Array[],
): Chart {
  const chart = readEntries(reader, subject)
  const { index } = chart
  const records = chart.named(keys)
  const waiting = records.filter(({ closings }) => closings.list.some((each) => each.isErasure))
  let entries: ChartEntry[] | undefined
  return {
    subject,
    get entries() {
      return (entries ??= [...inChartOrder(records.flatMap(({ history }) => history))])
    },
    histories: new Map(records.map(({ key, history }) => [bytesToText(key), history])),
    waiting: new Map(waiting.map(({ id }) => [bytesToText(id), id])),
    isClosed: index.backlog.closedBy !== null,
    lastErasure: index.lastErasure,
  }
}

/** The keys that an undo opens. An announcement may take two rows. */
function reopenedBy(index: ChartIndex, row: ChartRow): Uint8Array[] {
  return (undoneBy(row) ?? []).flatMap((id) => {
    const first = index.positionOf(id)!
    return [first, first + 1].flatMap((at) => closedBy(index.row(at)) ?? []).map(firstHalf)
  })
}

/** The keys of all records that may have changed above a height. Undefined if they are over `max`. */
export function changedKeys(
  index: ChartIndex,
  height: bigint,
  max: number,
): Uint8Array[] | undefined {
  if (index.backlog.reopenedAt > height) return undefined
  const keys: Uint8Array[] = []
  let later: string | undefined
  for (let position = index.revision - 1; position >= 0; position--) {
    const row = index.row(position)
    const own = row.change.kind === 'pack' ? bytesToText(row.change.value.import) : undefined
    // The packs of an import become visible with its last.
    if (row.height <= height && (own === undefined || own !== later)) break
    later = own
    for (const key of labelsIn(row)?.keys ?? reopenedBy(index, row)) keys.push(key)
    if (keys.length > max) return undefined
  }
  return keys
}

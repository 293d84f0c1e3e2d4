/**
 * Finds a chart's entries by tag, and the times at which its records were withdrawn or erased.
 * Each index is built on first use, and then reads only the log's new rows.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { hasTagAt, visitTags } from '../../client/charts/outlined-rows.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import { tagsOf, type Chart, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { PackLabels } from '../../primitives/calls/charts/pack-labels.ts'
import { TagTable } from './tag-table.ts'

/** A list with this many entries is kept, and later only gets the new ones. */
const KEPT_LIST_MIN = 8

const isRelabelled = ({ labels, pack }: ChartEntry): boolean => labels !== pack.labels

/** Which item of its pack's labels the entry was stored with. */
const storedAt = (entry: ChartEntry): number =>
  isRelabelled(entry) ? entry.pack.slots.indexOf(entry.slot) : entry.at

class LogIndex {
  /** For each tag, the places in `#entries` of those that have or had it. */
  readonly #table = new TagTable()
  /** An entry is listed again for each relabelling. */
  readonly #entries: ChartEntry[] = []
  /** The long lists that were asked for, each with the table's size at that time. */
  readonly #keptLists = new Map<string, { readonly entries: ChartEntry[]; tableSize: number }>()
  readonly #removalTimesMs = new Map<string, number>()
  /** How many entries, or rows, each index has read. */
  readonly #readCounts = { entries: 0, relabellings: 0, closings: 0 }

  /** Indexes the new entries and relabellings, and lists the entries that have or had the tag. */
  everTagged({ chart, rows, head }: ChartLog, tag: Uint8Array): readonly ChartEntry[] {
    const readCounts = this.#readCounts
    for (; readCounts.entries < chart.entries.length; readCounts.entries++) {
      const entry = chart.entries[readCounts.entries]!
      const place = this.#entries.push(entry) - 1
      visitTags(entry.pack.labels, storedAt(entry), (bytes, offset) =>
        this.#table.add(bytes, offset, place),
      )
    }
    for (; readCounts.relabellings < head.revision; readCounts.relabellings++) {
      const { change } = rows[readCounts.relabellings]!
      if (change.kind === 'relabel') this.#addRelabelled(chart, change.value)
    }
    return this.#listOf(tag)
  }

  /** Reads the new rows, and maps each record to the time of its last withdrawal or erasure. */
  removalTimes({ rows, head }: ChartLog): ReadonlyMap<string, number> {
    for (; this.#readCounts.closings < head.revision; this.#readCounts.closings++) {
      const { change, timeMs } = rows[this.#readCounts.closings]!
      if (change.kind !== 'withdrawal' && change.kind !== 'erasure') continue
      for (const each of change.value.records)
        this.#removalTimesMs.set(bytesToText(each), Number(timeMs))
    }
    return this.#removalTimesMs
  }

  #addRelabelled({ histories }: Chart, labels: PackLabels): void {
    for (const key of labels.keys) {
      const entry = histories.get(bytesToText(key))?.findLast((each) => each.labels === labels)
      if (entry === undefined) continue
      const place = this.#entries.push(entry) - 1
      for (const tag of tagsOf(entry))
        if (!hasTagAt(entry.pack.labels, storedAt(entry), tag)) this.#table.add(tag, 0, place)
    }
  }

  #listOf(tag: Uint8Array): readonly ChartEntry[] {
    const name = bytesToText(tag)
    const list = this.#keptLists.get(name) ?? { entries: [], tableSize: 0 }
    for (const place of this.#table.valuesOf(tag, list.tableSize))
      list.entries.push(this.#entries[place]!)
    list.tableSize = this.#table.size
    if (list.entries.length >= KEPT_LIST_MIN) this.#keptLists.set(name, list)
    return list.entries
  }
}

const indexes = new WeakMap<Chart, LogIndex>()

function getOrCreateIndex({ chart }: ChartLog): LogIndex {
  if (!indexes.has(chart)) indexes.set(chart, new LogIndex())
  return indexes.get(chart)!
}

/** The entries, in any state, that have or had a tag. The list only grows at its end. */
export const everTagged = (log: ChartLog, tag: Uint8Array): readonly ChartEntry[] =>
  getOrCreateIndex(log).everTagged(log, tag)

/** Of the live entries with a tag, the one that got it last. */
export const newestTagged = (log: ChartLog, tag: Uint8Array): ChartEntry | undefined =>
  everTagged(log, tag).findLast(
    (entry) =>
      entry.state === 'live' && (!isRelabelled(entry) || hasTagAt(entry.labels, entry.at, tag)),
  )

/** The time of a record's last withdrawal or erasure. Undefined if it has had neither. */
export const findRemovalTimeMs = (log: ChartLog, record: Uint8Array): number | undefined =>
  getOrCreateIndex(log).removalTimes(log).get(bytesToText(record))

/**
 * Whether a record may be withdrawn or erased. This cheap test spares most charts the index of
 * tags.
 */
export const mayHaveRemovedRecords = (log: ChartLog): boolean =>
  log.head.erased || log.chart.isClosed || getOrCreateIndex(log).removalTimes(log).size > 0

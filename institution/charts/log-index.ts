/**
 * Finds a chart's entries by tag, and the times at which its records were withdrawn or erased.
 * Each index is built on first use, and then reads only the log's new rows.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import { tagsOf, type Chart, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { PackLabels } from '../../primitives/calls/charts/pack-labels.ts'

const includes = (tags: readonly Uint8Array[], tag: Uint8Array): boolean =>
  tags.some((each) => equalBytes(each, tag))

const isRelabelled = ({ labels, pack }: ChartEntry): boolean => labels !== pack.labels

/** The tags with which the entry was stored. */
function firstTagsOf(entry: ChartEntry): Uint8Array[] {
  const { tags, indexes } = entry.pack.labels
  const at = isRelabelled(entry) ? entry.pack.slots.indexOf(entry.slot) : entry.at
  return indexes[at]!.map((index) => tags[index]!)
}

class LogIndex {
  /** The entries that have or had a tag. Most tags have only one. */
  readonly #byTag = new Map<string, ChartEntry | ChartEntry[]>()
  readonly #removalTimesMs = new Map<string, number>()
  /** How many entries, or rows, each index has read. */
  readonly #readCounts = { entries: 0, relabellings: 0, closings: 0 }

  /** Indexes the new entries and relabellings, and lists the entries that have or had the tag. */
  everTagged({ chart, rows, head }: ChartLog, tag: Uint8Array): readonly ChartEntry[] {
    const readCounts = this.#readCounts
    for (; readCounts.entries < chart.entries.length; readCounts.entries++) {
      const entry = chart.entries[readCounts.entries]!
      for (const each of firstTagsOf(entry)) this.#add(each, entry)
    }
    for (; readCounts.relabellings < head.revision; readCounts.relabellings++) {
      const { change } = rows[readCounts.relabellings]!
      if (change.kind === 'relabel') this.#addRelabelled(chart, change.value)
    }
    const found = this.#byTag.get(bytesToText(tag)) ?? []
    return Array.isArray(found) ? found : [found]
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
      const firstTags = firstTagsOf(entry)
      for (const tag of tagsOf(entry)) if (!includes(firstTags, tag)) this.#add(tag, entry)
    }
  }

  #add(tag: Uint8Array, entry: ChartEntry): void {
    const name = bytesToText(tag)
    const earlierEntries = this.#byTag.get(name)
    if (Array.isArray(earlierEntries)) earlierEntries.push(entry)
    else this.#byTag.set(name, earlierEntries === undefined ? entry : [earlierEntries, entry])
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
    (entry) => entry.state === 'live' && (!isRelabelled(entry) || includes(tagsOf(entry), tag)),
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

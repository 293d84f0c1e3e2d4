/** The entries of a chart, found through its index. Each reads a row only when it is asked for it. */
import { bytesToText, equalBytes } from '../../../primitives/bytes.ts'
import type { ChartEntry, PackChange } from '../../../primitives/calls/charts/chart-log.ts'
import type { WithdrawalReason } from '../../../primitives/calls/charts/charts.ts'
import type { Labelled } from '../../../primitives/calls/directives/condition-bits.ts'
import {
  firstHalf,
  idInChart,
  type PackLabels,
} from '../../../primitives/calls/charts/pack-labels.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import { NO_CLOSINGS, type ChartIndex, type Version } from './chart-index.ts'
import { HAS_CLOSINGS, newLabels, olderVersions, RELABELLED } from './tables.ts'
import type { Closing, Closings } from './tables.ts'

/** The highest number from `low` to `high` that passes. `low` is taken to pass. */
export function lastPassing(low: number, high: number, passes: (n: number) => boolean): number {
  while (low < high) {
    const middle = high - ((high - low) >> 1)
    if (passes(middle)) low = middle
    else high = middle - 1
  }
  return low
}

export class IndexedEntries {
  readonly index: ChartIndex
  /** Otherwise `history` has only the entry and the newest version, which is all that a decision needs. */
  readonly hasWholeHistories: boolean
  readonly placesIn = memoize(
    ({ labels }: PackChange) => new Map(labels.keys.map((key, at) => [bytesToText(key), at])),
  )
  readonly #records = new Map<string, IndexedRecord>()

  constructor(index: ChartIndex, { hasWholeHistories = false } = {}) {
    this.index = index
    this.hasWholeHistories = hasWholeHistories
  }

  byKey(key: Uint8Array, name = bytesToText(key)): IndexedRecord | undefined {
    let record = this.#records.get(name)
    if (record !== undefined) return record
    const recent = this.index.recentVersions(key, name)
    if (recent.length === 0) return undefined
    this.#records.set(name, (record = new IndexedRecord(this, key, recent)))
    return record
  }

  byId(id: Uint8Array): IndexedRecord | undefined {
    const record = this.byKey(firstHalf(id))
    return record !== undefined && equalBytes(record.id, id) ? record : undefined
  }

  /** Those of the keys that exist, each once. */
  named(keys: readonly Uint8Array[]): IndexedRecord[] {
    return [...new Set(keys.flatMap((key) => this.byKey(key) ?? []))]
  }

  inSlot(position: number, slot: number): ChartEntry | undefined {
    const change = position < this.index.revision ? this.index.row(position).change : undefined
    if (change?.kind !== 'pack') return undefined
    const { slots, labels } = change.value
    const at = slots.indexOf(slot)
    return at < 0 ? undefined : this.byKey(labels.keys[at]!)!.storedAt(position, at)
  }

  /** Every version in the rows `from` to before `to`, in the order of the chart. */
  *inRows(from: number, to: number): Generator<ChartEntry> {
    for (let position = from; position < Math.min(to, this.index.revision); position++) {
      const { change } = this.index.row(position)
      if (change.kind !== 'pack') continue
      const { keys } = change.value.labels
      for (let at = 0; at < keys.length; at++) yield this.byKey(keys[at]!)!.storedAt(position, at)
    }
  }
}

export type Filter = (entry: ChartEntry) => boolean

/** Sorts by position and slot. It reads a row only when its turn has come and an entry passes. */
export function* inChartOrder(
  entries: readonly ChartEntry[],
  passes: Filter = () => true,
): Generator<ChartEntry> {
  const sorted = entries.toSorted((a, b) => a.position - b.position)
  for (let from = 0, to = 0; from < sorted.length; from = to) {
    while (sorted[to]?.position === sorted[from]!.position) to++
    yield* sorted
      .slice(from, to)
      .filter(passes)
      .sort((a, b) => a.slot - b.slot)
  }
}

export class IndexedRecord {
  readonly chart: IndexedEntries
  readonly key: Uint8Array
  readonly original: Uint8Array | undefined
  readonly newest: IndexedEntry
  readonly #recent: readonly Version[]
  readonly #first: number
  #older: Map<number, Version> | undefined
  #closings: Closings | undefined
  #history: IndexedEntry[] | undefined

  constructor(chart: IndexedEntries, key: Uint8Array, recent: readonly Version[]) {
    const { origin, version, position } = recent.at(-1)!.row
    this.chart = chart
    this.key = key
    this.original = origin?.record
    this.#recent = recent
    this.#first = (origin?.latest ?? 0) + 1
    this.newest = new IndexedEntry(this, version, position)
  }

  get id(): Uint8Array {
    return this.original ?? idInChart(this.chart.index.subject, this.key)
  }

  get closings(): Closings {
    const { index } = this.chart
    const isIndexed = (this.#recent[0]!.row.flags & HAS_CLOSINGS) !== 0
    if (!isIndexed && index.backlog.closed.size === 0) return NO_CLOSINGS
    return (this.#closings ??= index.closingsOf(this.id, isIndexed))
  }

  /** All packed versions, oldest first. */
  get history(): IndexedEntry[] {
    const length = this.newest.version - this.#first + 1
    return (this.#history ??= Array.from({ length }, (_, i) => this.version(this.#first + i)!))
  }

  version(number: number): IndexedEntry | undefined {
    if (number < this.#first || number > this.newest.version) return undefined
    return number === this.newest.version ? this.newest : new IndexedEntry(this, number, undefined)
  }

  /** The version that is item `at` of the pack at `position`. */
  storedAt(position: number, at: number): ChartEntry {
    if (position === this.newest.position) return this.newest.foundAt(at)
    if (this.chart.hasWholeHistories)
      return this.history[this.numberAt(position) - this.#first]!.foundAt(at)
    return new IndexedEntry(this, undefined, position).foundAt(at)
  }

  numberAt(position: number): number {
    const isNotLater = (number: number): boolean => this.read(number).row.position <= position
    return lastPassing(this.#first, this.newest.version, isNotLater)
  }

  read(number: number): Version {
    const at = number - this.#recent[0]!.row.version
    if (at >= 0) return this.#recent[at]!
    const { reader, subject } = this.chart.index
    this.#older ??= new Map()
    if (!this.#older.has(number))
      this.#older.set(number, { row: reader.get(olderVersions, subject, this.key, number)! })
    return this.#older.get(number)!
  }
}

/** Cheaper than `state` for a record that was withdrawn many times. */
export const isErased = (entry: ChartEntry): boolean =>
  entry instanceof IndexedEntry ? entry.isErased : entry.state === 'erased'

/** The index in which an entry was found. Undefined for an entry of a fold. */
export const indexOfEntry = (entry: ChartEntry): IndexedEntries | undefined =>
  entry instanceof IndexedEntry ? entry.chart : undefined

const later = (a: bigint, b: bigint): bigint => (a > b ? a : b)

/** It is made from its version or its position, and looks up the other. */
class IndexedEntry implements ChartEntry {
  readonly key: Uint8Array
  readonly original: Uint8Array | undefined
  readonly #record: IndexedRecord
  #version: number | undefined
  #position: number | undefined
  #inPack: number | undefined
  #labelled: Labelled | undefined

  constructor(record: IndexedRecord, version: number | undefined, position: number | undefined) {
    this.key = record.key
    this.original = record.original
    this.#record = record
    this.#version = version
    this.#position = position
  }

  /** Saves the search for the entry in its pack. */
  foundAt(at: number): this {
    this.#inPack = at
    return this
  }

  get chart(): IndexedEntries {
    return this.#record.chart
  }

  get version(): number {
    return (this.#version ??= this.#record.numberAt(this.#position!))
  }

  get position(): number {
    return (this.#position ??= this.#record.read(this.version).row.position)
  }

  get pack(): PackChange {
    return this.#record.chart.index.row(this.position).change.value as PackChange
  }

  get slot(): number {
    return this.pack.slots[this.#place]!
  }

  get labels(): PackLabels {
    return (this.#labelled ??= this.#readLabels()).labels
  }

  get at(): number {
    return (this.#labelled ??= this.#readLabels()).at
  }

  get changedAt(): bigint {
    const record = this.#record
    const { height } = record.read(this.version).row
    if (this !== record.newest) return height
    return later(height, later(record.closings.reopenedAt, record.chart.index.backlog.reopenedAt))
  }

  get isErased(): boolean {
    const { chart, closings } = this.#record
    return chart.index.isErased || this.position < closings.erasedBelow
  }

  get state(): ChartEntry['state'] {
    if (this.isErased) return 'erased'
    const [closing] = this.#closings
    return closing === undefined && !this.#isChartClosed ? 'live' : 'withdrawn'
  }

  get reason(): WithdrawalReason | undefined {
    const own = [...this.#closings].at(-1)?.reason
    return own ?? (this.#isChartClosed ? 'deleted-at-source' : undefined)
  }

  get history(): ChartEntry[] {
    const { chart, newest } = this.#record
    if (chart.hasWholeHistories) return this.#record.history
    return this === newest ? [this] : [this, newest]
  }

  get #isChartClosed(): boolean {
    return this.#record.chart.index.backlog.closedBy !== null
  }

  get #closings(): Iterable<Closing> {
    const { chart, closings } = this.#record
    if (closings === NO_CLOSINGS) return []
    return chart.index.closingsAbove(this.#record.id, closings, this.position)
  }

  get #place(): number {
    return (this.#inPack ??= this.#record.chart.placesIn(this.pack).get(bytesToText(this.key))!)
  }

  #readLabels(): Labelled {
    const { row, labelled } = this.#record.read(this.version)
    if (labelled !== undefined) return labelled
    if ((row.flags & RELABELLED) === 0) return { labels: this.pack.labels, at: this.#place }
    const { reader, subject } = this.#record.chart.index
    const { kinds, tags } = reader.get(newLabels, subject, this.key, row.version)!
    const flags = [row.flags & ~(RELABELLED | HAS_CLOSINGS)]
    return { labels: { kinds, tags, keys: [this.key], flags, indexes: [[...tags.keys()]] }, at: 0 }
  }
}

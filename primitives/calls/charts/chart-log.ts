/**
 * A chart on the ledger is an append-only log of changes. This file has its rows, and the function
 * that turns them into records and versions. Contracts, nodes, custodians and patients all use it.
 */
import { bytesToText, equalBytes, utf8Bytes } from '../../bytes.ts'
import { array, boolean, fixedBytes, optional, struct, u32 } from '../../codec.ts'
import type { Infer } from '../../codec.ts'
import { announcedBy, undoneBy, undoneIn } from './announcements.ts'
import { CHART_LIMITS } from './charts.ts'
import type { WithdrawalReason } from './charts.ts'
import { firstHalf, idInChart, isInternal, PACK_LIMITS } from './pack-labels.ts'
import type { PackLabels } from './pack-labels.ts'
import type { ChartRow, packChange } from './chart-row.ts'

export const chartHead = struct({
  /** Rows of the log that are in force. */
  revision: u32,
  /** What reading those rows costs. */
  bytes: u32,
  /** An import whose last pack is missing. Its rows follow those in force. */
  pending: optional(
    struct({
      import: fixedBytes(16),
      packs: array(fixedBytes(32), { max: CHART_LIMITS.importPacksMax }),
      bytes: u32,
    }),
  ),
  /** Everything of the subject was erased, in both formats. */
  erased: boolean,
})
export type ChartHead = Infer<typeof chartHead>

export type PackChange = Infer<typeof packChange>

/** One version of a packed record. */
export interface ChartEntry {
  readonly key: Uint8Array
  /** The record id, if the record began in format 1. Use `recordIdOf`. */
  readonly original: Uint8Array | undefined
  readonly version: number
  readonly pack: PackChange
  /** The position of the pack in the log. */
  readonly position: number
  readonly slot: number
  /** The entry's labels are item `at` of these. */
  labels: PackLabels
  at: number
  /** The height at which the entry became visible or was last relabelled. */
  changedAt: bigint
  state: 'live' | 'withdrawn' | 'erased'
  reason?: WithdrawalReason | undefined
  /** All versions of the record, oldest first. */
  readonly history: ChartEntry[]
}

export interface Chart {
  readonly subject: Uint8Array
  /** Every version of every record, by position and then by slot. */
  readonly entries: readonly ChartEntry[]
  /** The versions of each record, by `bytesToText` of its key. */
  readonly histories: ReadonlyMap<string, readonly ChartEntry[]>
  /** The records of either format whose erasure is announced and waits, by `bytesToText`. */
  readonly waiting: ReadonlyMap<string, Uint8Array>
  /** An erasure of everything is announced and waits. */
  readonly isClosed: boolean
  /** The position of the last erasure of single records other than backup copies, or -1. */
  readonly lastErasure: number
}

export const flagsOf = ({ labels, at }: ChartEntry): number => labels.flags[at]!

export const tagsOf = ({ labels, at }: ChartEntry): Uint8Array[] =>
  labels.indexes[at]!.map((index) => labels.tags[index]!)

export const newestOf = ({ history }: ChartEntry): ChartEntry => history[history.length - 1]!

export const recordIdOf = ({ subject }: Pick<Chart, 'subject'>, entry: ChartEntry): Uint8Array =>
  entry.original ?? idInChart(subject, entry.key)

/** The packed versions of a record, oldest first. Empty if it has none. */
export function historyOf(chart: Chart, record: Uint8Array): readonly ChartEntry[] {
  const history = chart.histories.get(bytesToText(firstHalf(record))) ?? []
  const [first] = history
  return first !== undefined && equalBytes(recordIdOf(chart, first), record) ? history : []
}

/** The entry key of a custodian's backup copy starts with this. */
export const COPY_KEY_PREFIX = utf8Bytes('copy')

/** Whether the entry was stored as the custodian's own data. Later labels do not count. */
export const isStoredAsInternal = (entry: ChartEntry): boolean =>
  entry.labels === entry.pack.labels && isInternal(flagsOf(entry))

export const isBackupCopy = (entry: ChartEntry): boolean =>
  isStoredAsInternal(entry) &&
  equalBytes(entry.key.subarray(0, COPY_KEY_PREFIX.length), COPY_KEY_PREFIX)

/** How the entry keys of a held message, of the decision on it, and of a gateway's mark start. */
export type QueuePrefix = 'held' | 'seen' | 'mark'

const hasPrefix = (key: Uint8Array, prefix: QueuePrefix): boolean =>
  equalBytes(key.subarray(0, prefix.length), utf8Bytes(prefix))

export const isInternalOf = (prefix: QueuePrefix, entry: ChartEntry): boolean =>
  isStoredAsInternal(entry) && hasPrefix(entry.key, prefix)

export const hasHeldMessage = ({ keys, flags }: PackLabels): boolean =>
  keys.some((key, at) => isInternal(flags[at]!) && hasPrefix(key, 'held'))

/** Whether a record is a backup copy and nothing else. Each copy is a record with one version. */
export function isCopyRecord(chart: Chart, record: Uint8Array): boolean {
  const history = historyOf(chart, record)
  return history.length === 1 && history[0]!.original === undefined && isBackupCopy(history[0]!)
}

/** Applies the rows of a chart's log in order. */
export function foldChart(subject: Uint8Array, rows: readonly ChartRow[]): Chart {
  const fold = startFold(subject)
  fold.add(rows)
  return fold.chart
}

export interface ChartFold {
  readonly chart: Chart
  /**
   * Applies further rows to `chart` in place. Returns false and changes nothing if they alter the
   * meaning of rows from an earlier call, as an undo does. The log then needs a new fold.
   */
  add(rows: readonly ChartRow[]): boolean
}

/** `keep` may give each new entry another form in memory. `name` is `bytesToText` of its key. */
export function startFold(
  subject: Uint8Array,
  keep: (entry: ChartEntry, name: string) => ChartEntry = (entry) => entry,
): ChartFold {
  const entries: ChartEntry[] = []
  const histories = new Map<string, ChartEntry[]>()
  const waiting = new Map<string, Uint8Array>()
  const chart = { subject, entries, histories, waiting, isClosed: false, lastErasure: -1 }

  const addPack = (pack: PackChange, position: number, changedAt: bigint): void => {
    const originals = new Map(
      pack.originals.map((each) => [bytesToText(firstHalf(each.record)), each]),
    )
    const { labels, slots } = pack
    labels.keys.forEach((key, at) => {
      const name = bytesToText(key)
      const earlier = histories.get(name)
      const previous = earlier?.at(-1)
      // Most records have one version, and `push` would reserve room for 17.
      const history = earlier ?? Array<ChartEntry>(1)
      const origin = previous === undefined ? originals.get(name) : undefined
      const entry: ChartEntry = {
        key,
        original: previous?.original ?? origin?.record,
        version: (previous?.version ?? origin?.latest ?? 0) + 1,
        pack,
        position,
        slot: slots[at]!,
        labels,
        at,
        changedAt,
        state: 'live',
        history,
      }
      const kept = keep(entry, name)
      history[earlier?.length ?? 0] = kept
      histories.set(name, history)
      entries.push(kept)
    })
  }

  const undone = new Set<string>()
  const final = new Set<string>()
  let announcements: { readonly id: string; readonly ids: readonly Uint8Array[] }[] = []
  /** Erasure or withdrawal → the versions that it closed until it was undone. */
  const reopened = new Map<string, (readonly ChartEntry[])[]>()
  const named = (ids: readonly Uint8Array[]): (readonly ChartEntry[])[] =>
    ids.length === 0 ? [...histories.values()] : ids.map((id) => historyOf(chart, id))

  const addWithdrawal = (
    row: ChartRow,
    ids: readonly Uint8Array[],
    why: WithdrawalReason,
  ): void => {
    const undoes = undoneBy(row)
    if (undoes !== undefined) {
      for (const history of undoes.flatMap((each) => reopened.get(bytesToText(each)) ?? [])) {
        if (history.length > 0) history.at(-1)!.changedAt = row.height
      }
      return
    }
    const announced = announcedBy(row)
    const id = bytesToText(row.transaction)
    if (undone.has(id)) {
      reopened.set(id, [...(reopened.get(id) ?? []), ...named(announced ?? ids)])
      return
    }
    if (announced !== undefined) announcements.push({ id, ids: announced })
    for (const history of named(announced ?? ids)) withdraw(history, why)
  }

  const addRow = (row: ChartRow, position: number, visibleAt: bigint): void => {
    const { change, height } = row
    switch (change.kind) {
      case 'pack':
        return addPack(change.value, position, visibleAt)
      case 'relabel':
        return relabel(chart, change.value, height)
      case 'withdrawal':
        return addWithdrawal(row, change.value.records, change.value.reason)
      case 'erasure': {
        const { records: ids } = change.value
        final.add(bytesToText(row.transaction))
        for (const history of named(ids)) erase(history)
        if (ids.some((id) => !isCopyRecord(chart, id))) chart.lastErasure = position
      }
    }
  }

  const listWaiting = (): void => {
    announcements = announcements.filter(({ id }) => !final.has(id))
    chart.isClosed = announcements.some(({ ids }) => ids.length === 0)
    waiting.clear()
    for (const record of announcements.flatMap(({ ids }) => ids)) {
      waiting.set(bytesToText(record), record)
    }
  }

  let count = 0
  let last: ChartRow | undefined
  const add = (rows: readonly ChartRow[]): boolean => {
    if (rows.length === 0) return true
    const undoes = undoneIn(rows)
    if (last !== undefined && (undoes.size > 0 || isSameImport(last, rows[0]!))) return false
    for (const id of undoes) undone.add(id)
    const heights = visibleHeights(rows)
    rows.forEach((row, i) => addRow(row, count + i, heights[i]!))
    if (rows.some(({ change }) => change.kind !== 'pack')) listWaiting()
    count += rows.length
    last = rows.at(-1)
    return true
  }
  return { chart, add }
}

// Closed versions are the oldest of their history. So both loops stop at the first that they meet,
// and a record that the log names many times is walked once.
function withdraw(history: readonly ChartEntry[], reason: WithdrawalReason): void {
  for (let i = history.length - 1; history[i]?.state === 'live'; i--) {
    history[i]!.state = 'withdrawn'
    history[i]!.reason = reason
  }
}

function erase(history: readonly ChartEntry[]): void {
  for (let i = history.length - 1; i >= 0 && history[i]!.state !== 'erased'; i--) {
    history[i]!.state = 'erased'
  }
}

const isSameImport = ({ change: own }: ChartRow, { change: next }: ChartRow): boolean =>
  own.kind === 'pack' && next.kind === 'pack' && equalBytes(own.value.import, next.value.import)

/** A pack becomes visible with the last pack of its import, which may be blocks later. */
export function visibleHeights(rows: readonly ChartRow[]): bigint[] {
  const heights = rows.map(({ height }) => height)
  for (let i = rows.length - 2; i >= 0; i--) {
    if (isSameImport(rows[i]!, rows[i + 1]!)) heights[i] = heights[i + 1]!
  }
  return heights
}

function relabel({ histories }: Chart, labels: PackLabels, height: bigint): void {
  labels.keys.forEach((key, at) => {
    const entry = histories.get(bytesToText(key))?.at(-1)
    // New labels never turn the custodian's own data into a record that a consent could open.
    if (entry === undefined || isInternal(flagsOf(entry))) return
    entry.labels = labels
    entry.at = at
    entry.changedAt = height
  })
}

/** One number for an entry's place in the log. A compaction does not change it. */
export const placeNumberOf = ({ position, slot }: Pick<ChartEntry, 'position' | 'slot'>): number =>
  position * PACK_LIMITS.slots + slot

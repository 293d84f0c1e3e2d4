/**
 * A chart on the ledger is an append-only log of changes. This file has its rows, and the function
 * that turns them into records and versions. Contracts, nodes, custodians and patients all use it.
 */
import { bytesToText, equalBytes, utf8Bytes } from '../bytes.ts'
import { array, boolean, fixedBytes, optional, struct, u32, u64, variant } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { hash32, transactionId } from '../ids.ts'
import { announcedBy, undoneBy, undoneIn } from './announcements.ts'
import { CHART_LIMITS, withdrawalReason } from './charts.ts'
import type { WithdrawalReason } from './charts.ts'
import { firstHalf, idInChart, isInternal, PACK_LIMITS, packLabels } from './pack-labels.ts'
import type { PackLabels } from './pack-labels.ts'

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

const records = array(fixedBytes(32), { max: CHART_LIMITS.recordsPerCallMax })

const packChange = struct({
  pack: fixedBytes(32),
  root: hash32,
  import: fixedBytes(16),
  slots: array(u32, { min: 1, max: PACK_LIMITS.slots }),
  labels: packLabels,
  /** Format 1 records that entries continue, each with its highest version in that format. */
  originals: array(struct({ record: fixedBytes(32), latest: u32 }), { max: PACK_LIMITS.slots }),
})
export type PackChange = Infer<typeof packChange>

export const chartRow = struct({
  transaction: transactionId,
  height: u64,
  timeMs: u64,
  change: variant({
    pack: packChange,
    relabel: packLabels,
    withdrawal: struct({ records, reason: withdrawalReason }),
    /** No records: all of them. */
    erasure: struct({ records }),
  }),
})
export type ChartRow = Infer<typeof chartRow>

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
  reason?: WithdrawalReason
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

/** Whether a record is a backup copy and nothing else. Each copy is a record with one version. */
export function isCopyRecord(chart: Chart, record: Uint8Array): boolean {
  const history = historyOf(chart, record)
  return history.length === 1 && history[0]!.original === undefined && isBackupCopy(history[0]!)
}

/** Applies the rows of a chart's log in order. */
export function foldChart(subject: Uint8Array, rows: readonly ChartRow[]): Chart {
  const entries: ChartEntry[] = []
  const histories = new Map<string, ChartEntry[]>()
  const waiting = new Map<string, Uint8Array>()
  const chart = { subject, entries, histories, waiting, isClosed: false, lastErasure: -1 }
  const heights = visibleHeights(rows)

  const addPack = (pack: PackChange, position: number): void => {
    const originals = new Map(
      pack.originals.map((each) => [bytesToText(firstHalf(each.record)), each]),
    )
    const { labels, slots } = pack
    labels.keys.forEach((key, at) => {
      const name = bytesToText(key)
      const history = histories.get(name) ?? []
      const previous = history.at(-1)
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
        changedAt: heights[position]!,
        state: 'live',
        history,
      }
      history.push(entry)
      histories.set(name, history)
      entries.push(entry)
    })
  }

  const undone = undoneIn(rows)
  const final = new Set(
    rows
      .filter(({ change }) => change.kind === 'erasure')
      .map((row) => bytesToText(row.transaction)),
  )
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
    if (announced !== undefined && !final.has(id)) {
      chart.isClosed ||= announced.length === 0
      for (const record of announced) waiting.set(bytesToText(record), record)
    }
    for (const history of named(announced ?? ids)) withdraw(history, why)
  }

  rows.forEach((row, position) => {
    const { change, height } = row
    switch (change.kind) {
      case 'pack':
        return addPack(change.value, position)
      case 'relabel':
        return relabel(chart, change.value, height)
      case 'withdrawal':
        return addWithdrawal(row, change.value.records, change.value.reason)
      case 'erasure': {
        const { records: ids } = change.value
        for (const history of named(ids)) erase(history)
        if (ids.some((id) => !isCopyRecord(chart, id))) chart.lastErasure = position
      }
    }
  })
  return chart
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

/** A pack becomes visible with the last pack of its import, which may be blocks later. */
export function visibleHeights(rows: readonly ChartRow[]): bigint[] {
  const heights = rows.map(({ height }) => height)
  for (let i = rows.length - 2; i >= 0; i--) {
    const [own, next] = [rows[i]!.change, rows[i + 1]!.change]
    const isSameImport =
      own.kind === 'pack' && next.kind === 'pack' && equalBytes(own.value.import, next.value.import)
    if (isSameImport) heights[i] = heights[i + 1]!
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

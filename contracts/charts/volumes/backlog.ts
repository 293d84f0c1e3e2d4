/** The rows of a chart's log that its index does not cover yet, sorted by what they name. */
import { bytesToText, equalBytes } from '../../../primitives/bytes.ts'
import { announcedBy, undoneBy } from '../../../primitives/calls/charts/announcements.ts'
import { COPY_KEY_PREFIX } from '../../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../../primitives/calls/charts/chart-row.ts'
import { isInternal, type PackLabels } from '../../../primitives/calls/charts/pack-labels.ts'
import type { Progress } from './tables.ts'

/** Item `at` of the labels of a pack or a relabelling. */
export interface Mention {
  readonly position: number
  readonly labels: PackLabels
  readonly at: number
}

export const isCopy = (key: Uint8Array, flags: number): boolean =>
  isInternal(flags) && equalBytes(key.subarray(0, COPY_KEY_PREFIX.length), COPY_KEY_PREFIX)

export function labelsIn({ change }: ChartRow): PackLabels | undefined {
  if (change.kind === 'pack') return change.value.labels
  return change.kind === 'relabel' ? change.value : undefined
}

/** The records that a row closes; empty for all. Undefined if it closes none. */
export function closedBy(row: ChartRow): readonly Uint8Array[] | undefined {
  const { change } = row
  if (change.kind === 'erasure') return change.value.records
  if (change.kind !== 'withdrawal' || undoneBy(row) !== undefined) return undefined
  return announcedBy(row) ?? change.value.records
}

/** The keys of all maps are `bytesToText` of an entry key, a record or a transaction. */
export class Backlog {
  readonly mentions = new Map<string, Mention[]>()
  readonly closed = new Map<string, { record: Uint8Array; positions: number[] }>()
  readonly closingRows = new Map<string, { id: Uint8Array; position: number }>()
  readonly undone = new Map<string, { id: Uint8Array; height: bigint }>()
  readonly erasures: number[] = []
  /** These go on from the values in the index. */
  lastCopy: Uint8Array | null
  closedBy: Uint8Array | null
  reopenedAt: bigint

  constructor(progress: Progress, rows: readonly ChartRow[]) {
    this.lastCopy = progress.lastCopy
    this.closedBy = progress.closedBy
    this.reopenedAt = progress.reopenedAt
    rows.forEach((row, i) => {
      const labels = labelsIn(row)
      if (labels === undefined) this.#addClosing(row, progress.position + i)
      else this.#addLabels(labels, progress.position + i, row.change.kind === 'pack')
    })
  }

  #addLabels(labels: PackLabels, position: number, isPack: boolean): void {
    labels.keys.forEach((key, at) => {
      const name = bytesToText(key)
      const known = this.mentions.get(name)
      if (known === undefined) this.mentions.set(name, [{ position, labels, at }])
      else known.push({ position, labels, at })
      if (isPack && isCopy(key, labels.flags[at]!)) this.lastCopy = key
    })
  }

  #addClosing(row: ChartRow, position: number): void {
    const { transaction, height, change } = row
    const closesAll = (id: Uint8Array): boolean =>
      this.closedBy !== null && equalBytes(this.closedBy, id)
    for (const id of undoneBy(row) ?? []) {
      this.undone.set(bytesToText(id), { id, height })
      if (closesAll(id)) [this.closedBy, this.reopenedAt] = [null, height]
    }
    const records = closedBy(row)
    if (records === undefined) return
    if (change.kind === 'erasure') {
      this.erasures.push(position)
      if (closesAll(transaction)) this.closedBy = null
    } else if (!this.closingRows.has(bytesToText(transaction))) {
      this.closingRows.set(bytesToText(transaction), { id: transaction, position })
      if (records.length === 0) this.closedBy = transaction
    }
    for (const record of records) {
      const known = this.closed.get(bytesToText(record)) ?? { record, positions: [] }
      known.positions.push(position)
      this.closed.set(bytesToText(record), known)
    }
  }
}

/**
 * How a chart's log shows an erasure that waits (docs/reference/spec/packs.md). The log uses
 * withdrawal rows for it, because a withdrawal closes records and every reader keeps their keys.
 * Such a row names its own transaction first. No call can do that: the id hashes the arguments.
 */
import { equalBytes } from '../bytes.ts'
import type { ChartRow } from './chart-log.ts'
import { CHART_LIMITS } from './charts.ts'

type Change = ChartRow['change']

/** The rows that announce an erasure. No records: all of them. */
export function announcingChanges(erasure: Uint8Array, records: readonly Uint8Array[]): Change[] {
  const perRow = CHART_LIMITS.recordsPerCallMax - 1
  const changes: Change[] = []
  for (let at = 0; at === 0 || at < records.length; at += perRow) {
    const named = [erasure, ...records.slice(at, at + perRow)]
    changes.push({ kind: 'withdrawal', value: { records: named, reason: 'deleted-at-source' } })
  }
  return changes
}

/** The row with which `transaction` undoes an announced erasure. */
export const undoingChange = (transaction: Uint8Array, erasure: Uint8Array): Change => ({
  kind: 'withdrawal',
  value: { records: [transaction, erasure], reason: 'entered-in-error' },
})

function markedIds({ transaction, change }: ChartRow, reason: string): Uint8Array[] | undefined {
  if (change.kind !== 'withdrawal' || change.value.reason !== reason) return undefined
  const { records } = change.value
  return records.length > 0 && equalBytes(records[0]!, transaction) ? records.slice(1) : undefined
}

/** The records whose erasure a row announces; empty for all. Undefined for any other row. */
export const announcedBy = (row: ChartRow): Uint8Array[] | undefined =>
  markedIds(row, 'deleted-at-source')

/** The erasure that a row undoes. Undefined for any other row. */
export const undoneBy = (row: ChartRow): Uint8Array | undefined =>
  markedIds(row, 'entered-in-error')?.[0]

/**
 * How a chart's log shows an erasure that waits, and an undo (docs/reference/spec/packs.md). It uses
 * withdrawal rows for both, because a withdrawal closes records and every reader keeps their keys.
 * Such a row names its own transaction first. No call can do that: the id hashes the arguments.
 */
import { bytesToText, equalBytes } from '../../bytes.ts'
import type { ChartRow } from './chart-row.ts'
import { CHART_LIMITS } from './charts.ts'
import type { WithdrawalReason } from './charts.ts'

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

/** The row with which `transaction` undoes an announced erasure, or withdrawals. */
export const undoingChange = (transaction: Uint8Array, undone: readonly Uint8Array[]): Change => ({
  kind: 'withdrawal',
  value: { records: [transaction, ...undone], reason: 'entered-in-error' },
})

function markedIds({ transaction, change }: ChartRow, reason: string): Uint8Array[] | undefined {
  if (change.kind !== 'withdrawal' || change.value.reason !== reason) return undefined
  const { records } = change.value
  return records.length > 0 && equalBytes(records[0]!, transaction) ? records.slice(1) : undefined
}

/** The records whose erasure a row announces; empty for all. Undefined for any other row. */
export const announcedBy = (row: ChartRow): Uint8Array[] | undefined =>
  markedIds(row, 'deleted-at-source')

/** The erasure or the withdrawals that a row undoes. Undefined for any other row. */
export const undoneBy = (row: ChartRow): Uint8Array[] | undefined =>
  markedIds(row, 'entered-in-error')

/** The transactions that these rows undo, by `bytesToText`. */
export const undoneIn = (rows: readonly ChartRow[]): Set<string> =>
  new Set(rows.flatMap((row) => undoneBy(row) ?? []).map(bytesToText))

export interface LoggedWithdrawal {
  /** The id of its transaction. */
  readonly id: Uint8Array
  readonly position: number
  readonly records: readonly Uint8Array[]
  readonly reason: WithdrawalReason
}

/** What `withdraw` calls wrote to a log and no later row undid, oldest first. */
export function withdrawalsInForce(rows: readonly ChartRow[]): LoggedWithdrawal[] {
  const undone = undoneIn(rows)
  return rows.flatMap((row, position) => {
    const { transaction: id, change } = row
    if (change.kind !== 'withdrawal' || undone.has(bytesToText(id))) return []
    const isMarked = markedIds(row, change.value.reason) !== undefined
    return isMarked ? [] : [{ id, position, ...change.value }]
  })
}

/** Undoes withdrawals, with the governance key. What is erased, or waits for that, stays closed. */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import {
  announcedBy,
  undoingChange,
  withdrawalsInForce,
} from '../../primitives/calls/announcements.ts'
import type { ChartRow } from '../../primitives/calls/chart-log.ts'
import { chartsCalls, reopeningBytes } from '../../primitives/calls/charts.ts'
import { records } from '../records/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { ApplyContext, CheckContext } from '../runtime/contract.ts'
import { hasDuplicates } from './closing.ts'
import { refuse } from './codes.ts'
import { byGovernance } from './custody.ts'
import { appendChange } from './log.ts'
import { isCustodianOf, readRows } from './read.ts'
import { announced, announcedQueue, heads, marks } from './tables.ts'

/** Record ids, by `bytesToText`. */
type Records = Map<string, Uint8Array>

/** Those of the records whose versions in format 1 are the subject's, and are marked as withdrawn. */
function markedAmong(context: CheckContext, subject: Uint8Array, named: Records): Records {
  return new Map(
    [...named].filter(
      ([, record]) =>
        context.get(marks, record)?.state === 'withdrawn' &&
        equalBytes(context.get(records, record)!.subject, subject),
    ),
  )
}

/**
 * Opens format 1 records. One whose erasure waits stays closed: it joins the records that an undo
 * of that erasure opens.
 */
function openFormatOne(context: ApplyContext, log: readonly ChartRow[], marked: Records): void {
  const left = new Map(marked)
  for (const row of log) {
    const named = announcedBy(row)?.filter((record) => left.has(bytesToText(record))) ?? []
    if (named.length === 0) continue
    const erasure = context.get(announced, row.transaction)!
    if (erasure.state !== 'waiting') continue
    for (const record of named) left.delete(bytesToText(record))
    const listed = new Set(erasure.formatOne.map(bytesToText))
    const added = named.filter((record) => !listed.has(bytesToText(record)))
    const formatOne = [...erasure.formatOne, ...added]
    context.put(announced, [row.transaction], { ...erasure, formatOne })
  }
  for (const record of left.values()) {
    context.put(marks, [record], { ...context.get(marks, record)!, state: 'live' })
  }
}

/** A withdrawal is undone only once, so the signature cannot be replayed and the row needs no room. */
export const reopen = call({
  args: chartsCalls.reopen,
  proofs: (reader, { chainId, member }, { subject, withdrawals, signature }) => [
    byGovernance(reader, member, reopeningBytes(chainId, subject, withdrawals), signature),
  ],
  check(context, { subject, withdrawals, signature }) {
    const { caller, block } = context
    if (!isCustodianOf(context, subject, caller)) return refuse('NOT_CUSTODIAN')
    const message = reopeningBytes(block.chainId, subject, withdrawals)
    if (!context.verified(byGovernance(context, caller.member, message, signature))) {
      return refuse('GOVERNANCE_SIGNATURE_INVALID')
    }
    if (hasDuplicates(withdrawals)) return refuse('DUPLICATE_ID')
    const head = context.get(heads, subject)
    if (head?.erased === true) return refuse('CHART_ERASED')

    const log = readRows(context, subject, 0, head?.revision ?? 0)
    const chosen = new Set(withdrawals.map(bytesToText))
    const inForce = withdrawalsInForce(log)
    const undone = inForce.filter(({ id }) => chosen.has(bytesToText(id)))
    if (undone.length < chosen.size) return refuse('WITHDRAWAL_UNKNOWN')
    const named: Records = new Map(
      undone.flatMap((each) => each.records.map((record) => [bytesToText(record), record])),
    )
    for (const other of inForce) {
      if (chosen.has(bytesToText(other.id))) continue
      for (const record of other.records) named.delete(bytesToText(record))
    }
    return pass({ log, marked: markedAmong(context, subject, named) })
  },
  apply(context, { subject, withdrawals }, { log, marked }) {
    openFormatOne(context, log, marked)
    appendChange(context, subject, undoingChange(context.transactionId, withdrawals))
    // Custodians watch this number, and then index and back up what is open again.
    const queue = context.get(announcedQueue) ?? { first: 0, count: 0, undone: 0 }
    context.put(announcedQueue, [], { ...queue, undone: queue.undone + 1 })
  },
})

/** Ends the wait of an announced erasure: after its delay, or by the governance key. */
import { undoingChange } from '../../primitives/calls/charts/announcements.ts'
import {
  chartsCalls,
  chartsEvents,
  erasureDecisionBytes,
} from '../../primitives/calls/charts/charts.ts'
import type { AnnouncedRow } from '../../primitives/calls/erasures.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { records } from '../records/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { ApplyContext } from '../runtime/contract.ts'
import { countAlarm } from './announce-erasure.ts'
import { refuse } from './codes.ts'
import { listErasure } from './corrections.ts'
import { byGovernance } from './custody.ts'
import { appendChange } from './log.ts'
import { isCustodianOf } from './read.ts'
import { announced, announcedList, announcedQueue, closedCharts, heads, marks } from './tables.ts'

/** How many settled erasures one call moves the start of the queue past. */
const QUEUE_STEPS_MAX = 16

function settle(
  context: ApplyContext,
  erasure: Uint8Array,
  row: AnnouncedRow,
  state: 'undone' | 'final',
): void {
  const { subject } = row
  context.put(announced, [erasure], { ...row, state, records: [], formatOne: [] })
  if (row.records.length === 0) context.delete(closedCharts, subject)
  countAlarm(context, row, -1)

  const queue = context.get(announcedQueue)!
  const end = Math.min(queue.count, queue.first + QUEUE_STEPS_MAX)
  const isSettled = (position: number): boolean =>
    context.get(announced, context.get(announcedList, position)!)!.state !== 'waiting'
  let { first } = queue
  while (first < end && isSettled(first)) first++
  const undone = state === 'undone'
  context.put(announcedQueue, [], { ...queue, first, undone: queue.undone + Number(undone) })
  if (row.quiet) return
  context.emit('erasureSettled', chartsEvents.erasureSettled, { erasure, subject, undone })
}

/** Writes the erasure as a patient's own would be, under the id of its announcement. */
function complete(context: ApplyContext, erasure: Uint8Array, row: AnnouncedRow): void {
  const { subject, by } = row
  const head = context.get(heads, subject)!
  if (head.erased) {
    // The patient has erased everything meanwhile. The last row of the log covers this erasure.
    listErasure(context, { subject, head: { revision: head.revision - 1 } }, erasure, by)
  } else {
    for (const record of row.records) {
      const owner = context.get(records, record)?.subject
      if (owner === undefined || !equalBytes(owner, subject)) continue
      const continued = context.get(marks, record)?.continued ?? false
      context.put(marks, [record], { continued, state: 'erased' })
    }
    appendChange(context, subject, { kind: 'erasure', value: { records: row.records } }, erasure)
    listErasure(context, { subject, head }, erasure, by)
  }
  settle(context, erasure, row, 'final')
}

function undo(context: ApplyContext, erasure: Uint8Array, row: AnnouncedRow): void {
  for (const record of row.formatOne) {
    const mark = context.get(marks, record)!
    if (mark.state === 'withdrawn') context.put(marks, [record], { ...mark, state: 'live' })
  }
  appendChange(context, row.subject, undoingChange(context.transactionId, [erasure]))
  settle(context, erasure, row, 'undone')
}

/** Any member may send it, so the institution that announced an erasure cannot hold it up. */
export const completeErasure = call({
  args: chartsCalls.completeErasure,
  check(context, { erasure }) {
    if (context.caller.kind !== 'institution') return refuse('INSTITUTION_ONLY')
    const row = context.get(announced, erasure)
    if (row?.state !== 'waiting') return refuse('ERASURE_NOT_WAITING')
    return context.block.timeMs < row.dueMs ? refuse('ERASURE_NOT_DUE') : pass(row)
  },
  apply: (context, { erasure }, row) => complete(context, erasure, row),
})

/** Undoes an erasure that waits, or skips the rest of its delay. */
export const decideErasure = call({
  args: chartsCalls.decideErasure,
  proofs: (reader, { chainId, member }, { erasure, decision, signature }) => [
    byGovernance(reader, member, erasureDecisionBytes(chainId, erasure, decision), signature),
  ],
  check(context, { erasure, decision, signature }) {
    const { caller, block } = context
    if (caller.kind !== 'institution') return refuse('INSTITUTION_ONLY')
    const row = context.get(announced, erasure)
    if (row?.state !== 'waiting') return refuse('ERASURE_NOT_WAITING')
    if (!isCustodianOf(context, row.subject, caller)) return refuse('NOT_CUSTODIAN')
    const message = erasureDecisionBytes(block.chainId, erasure, decision)
    if (!context.verified(byGovernance(context, caller.member, message, signature))) {
      return refuse('GOVERNANCE_SIGNATURE_INVALID')
    }
    const isTooLate = decision === 'undo' && context.get(heads, row.subject)!.erased
    return isTooLate ? refuse('CHART_ERASED') : pass(row)
  },
  apply: (context, { erasure, decision }, row) =>
    (decision === 'undo' ? undo : complete)(context, erasure, row),
})

/** Undoes withdrawals, with the governance key. What is erased, or waits for that, stays closed. */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import { announcedBy, undoingChange } from '../../primitives/calls/charts/announcements.ts'
import { chartsCalls, reopeningBytes } from '../../primitives/calls/charts/charts.ts'
import { records } from '../records/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { ApplyContext, CheckContext } from '../runtime/contract.ts'
import { hasDuplicates } from './closing.ts'
import { refuse } from './codes.ts'
import { byGovernance } from './custody.ts'
import { appendChange } from './log.ts'
import { isCustodianOf } from './read.ts'
import { announced, announcedQueue, heads, marks } from './tables.ts'
import { closedBy } from './volumes/backlog.ts'
import { ChartIndex } from './volumes/chart-index.ts'

/** A record whose versions in format 1 are to open, with the erasure that waits for it. */
interface Marked {
  readonly record: Uint8Array
  readonly erasure: Uint8Array | undefined
}

/** The records of a withdrawal that is in force. */
function withdrawnBy(index: ChartIndex, id: Uint8Array): readonly Uint8Array[] | undefined {
  const position = index.positionOf(id)
  if (position === undefined || index.undoHeightOf(id) !== undefined) return undefined
  const row = index.row(position)
  return announcedBy(row) === undefined ? closedBy(row) : undefined
}

/** Those of the records whose versions in format 1 are the subject's, and closed only by `undone`. */
function markedAmong(
  context: CheckContext,
  index: ChartIndex,
  named: readonly Uint8Array[],
  undone: ReadonlySet<string>,
): Marked[] {
  const distinct = new Map(named.map((record) => [bytesToText(record), record]))
  return [...distinct.values()].flatMap((record) => {
    if (context.get(marks, record)?.state !== 'withdrawn') return []
    if (!equalBytes(context.get(records, record)!.subject, index.subject)) return []
    let erasure: Uint8Array | undefined
    for (const { id, isErasure } of index.closingsAbove(record, index.closingsOf(record), -1)) {
      if (isErasure) erasure = id
      else if (!undone.has(bytesToText(id))) return []
    }
    return [{ record, erasure }]
  })
}

/**
 * Opens format 1 records. One whose erasure waits stays closed: it joins the records that an undo
 * of that erasure opens.
 */
function openFormatOne(context: ApplyContext, marked: readonly Marked[]): void {
  for (const group of Map.groupBy(
    marked,
    ({ erasure }) => erasure && bytesToText(erasure),
  ).values()) {
    const id = group[0]!.erasure
    const named = group.map(({ record }) => record)
    if (id === undefined) {
      for (const record of named)
        context.put(marks, [record], { ...context.get(marks, record)!, state: 'live' })
      continue
    }
    const erasure = context.get(announced, id)!
    const listed = new Set(erasure.formatOne.map(bytesToText))
    const added = named.filter((record) => !listed.has(bytesToText(record)))
    context.put(announced, [id], { ...erasure, formatOne: [...erasure.formatOne, ...added] })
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

    const index = new ChartIndex(context, subject)
    const named = withdrawals.map((id) => withdrawnBy(index, id))
    if (!named.every((each) => each !== undefined)) return refuse('WITHDRAWAL_UNKNOWN')
    return pass(markedAmong(context, index, named.flat(), new Set(withdrawals.map(bytesToText))))
  },
  apply(context, { subject, withdrawals }, marked) {
    openFormatOne(context, marked)
    appendChange(context, subject, undoingChange(context.transactionId, withdrawals))
    // Custodians watch this number, and then index and back up what is open again.
    const queue = context.get(announcedQueue) ?? { first: 0, count: 0, undone: 0 }
    context.put(announcedQueue, [], { ...queue, undone: queue.undone + 1 })
  },
})

/** Relabels, withdraws and erases records. Withdrawal and erasure work on both formats. */
import { equalBytes } from '../../primitives/bytes.ts'
import { historyOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartHead } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { CHART_LIMITS, chartsCalls } from '../../primitives/calls/charts/charts.ts'
import type { ErasureRow } from '../../primitives/calls/erasures.ts'
import { areLabelsValid } from '../../primitives/calls/charts/pack-labels.ts'
import { accounts } from '../identity/accounts.ts'
import { records } from '../records/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { ApplyContext, CheckContext, Checked } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { append, prepare } from './log.ts'
import type { Appendix } from './log.ts'
import { isCustodianOf, readChart } from './read.ts'
import { erasureCount, erasureList, erasures, marks } from './tables.ts'

type Closed = 'withdrawn' | 'erased'

export interface Closing {
  readonly appendix: Appendix
  /** Those of the records that have versions in format 1. */
  readonly formatOne: readonly Uint8Array[]
}

export const fits = ({ used, bytes }: Appendix, reserve: number): boolean =>
  used + bytes <= CHART_LIMITS.bytesMax + reserve

export const relabel = call({
  args: chartsCalls.relabel,
  check(context, { subject, revision, labels }) {
    if (!isCustodianOf(context, subject, context.caller)) return refuse('NOT_CUSTODIAN')
    if (!areLabelsValid(labels)) return refuse('PACK_INVALID')
    const appendix = prepare(context, subject, { kind: 'relabel', value: labels })
    if (typeof appendix === 'string') return refuse(appendix)
    if (revision !== appendix.head.revision) return refuse('CHART_CHANGED')
    return fits(appendix, 0) ? pass(appendix) : refuse('CHART_FULL')
  },
  apply: (context, _args, appendix) => append(context, appendix),
})

/** Checks that every record is the subject's, and that the call changes at least one. */
function checkClosing(
  context: CheckContext,
  {
    subject,
    records: ids,
  }: { readonly subject: Uint8Array; readonly records: readonly Uint8Array[] },
  closed: Closed,
  change: ChartRow['change'],
): Checked<Closing> {
  const appendix = prepare(context, subject, change)
  if (typeof appendix === 'string') return refuse(appendix)
  const chart = readChart(context, subject)
  const formatOne: Uint8Array[] = []
  let changes = false
  for (const record of ids) {
    const states = historyOf(chart, record).map(({ state }) => state)
    const owner = context.get(records, record)?.subject
    if (owner !== undefined && equalBytes(owner, subject)) {
      formatOne.push(record)
      states.push(context.get(marks, record)?.state ?? 'live')
    }
    if (states.length === 0) return refuse('RECORD_UNKNOWN')
    changes ||= states.some((state) => state !== closed && state !== 'erased')
  }
  if (!changes) return refuse('ALREADY_DONE')
  return fits(appendix, CHART_LIMITS.reserveBytes)
    ? pass({ appendix, formatOne })
    : refuse('CHART_FULL')
}

export function applyClosing(
  context: ApplyContext,
  { appendix, formatOne }: Closing,
  state: Closed,
): void {
  for (const record of formatOne) {
    const mark = context.get(marks, record)
    if (mark?.state === 'erased') continue
    context.put(marks, [record], { continued: mark?.continued ?? false, state })
  }
  append(context, appendix)
}

/** Closes misfiled records to everyone, the patient included. Their keys are kept. */
export const withdraw = call({
  args: chartsCalls.withdraw,
  check(context, args) {
    if (!isCustodianOf(context, args.subject, context.caller)) return refuse('NOT_CUSTODIAN')
    const value = { records: args.records, reason: args.reason }
    return checkClosing(context, args, 'withdrawn', { kind: 'withdrawal', value })
  },
  apply: (context, _args, closing) => applyClosing(context, closing, 'withdrawn'),
})

export function mayErase(context: CheckContext, subject: Uint8Array): boolean {
  const { caller } = context
  const isPatient = caller.kind === 'patient' && equalBytes(caller.account, subject)
  return isPatient || isCustodianOf(context, subject, caller)
}

/** Adds the erasure to the list that nodes and custodians work through. */
export function listErasure(
  context: ApplyContext,
  { subject, head }: { readonly subject: Uint8Array; readonly head: Pick<ChartHead, 'revision'> },
  id: Uint8Array = context.transactionId,
  by: ErasureRow['by'] = context.caller.kind === 'patient' ? 'patient' : 'custodian',
): void {
  const count = context.get(erasureCount) ?? 0
  context.put(erasures, [id], { subject, position: head.revision, by, nodes: [], custodians: [] })
  context.put(erasureList, [count], id)
  context.put(erasureCount, [], count + 1)
}

export const erase = call({
  args: chartsCalls.erase,
  check(context, args) {
    if (!mayErase(context, args.subject)) return refuse('ERASE_NOT_PERMITTED')
    const value = { records: args.records }
    return checkClosing(context, args, 'erased', { kind: 'erasure', value })
  },
  apply(context, _args, closing) {
    applyClosing(context, closing, 'erased')
    listErasure(context, closing.appendix)
  },
})

/** Erases every record of a patient and closes the chart. It works on a full chart too. */
export const eraseAll = call({
  args: chartsCalls.eraseAll,
  check(context, { subject }) {
    if (!mayErase(context, subject) || context.get(accounts, subject)!.kind !== 'patient') {
      return refuse('ERASE_NOT_PERMITTED')
    }
    const appendix = prepare(context, subject, { kind: 'erasure', value: { records: [] } })
    return typeof appendix === 'string' ? refuse(appendix) : pass(appendix)
  },
  apply(context, _args, appendix) {
    append(context, appendix, true)
    listErasure(context, appendix)
  },
})

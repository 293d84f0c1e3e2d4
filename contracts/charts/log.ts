/** Appends to a chart's log. */
import { invariant } from '../../primitives/assert.ts'
import type { ChartHead } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { CHART_LIMITS, chartsEvents } from '../../primitives/calls/charts/charts.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { VOLUME_LIMITS } from '../../primitives/calls/charts/volumes.ts'
import { VOLUMES_PROTOCOL } from '../../primitives/protocol.ts'
import { accounts } from '../identity/accounts.ts'
import type { ApplyContext, CheckContext } from '../runtime/contract.ts'
import type { ChartsCode } from './codes.ts'
import { dealings, heads, packs, prefixes, rows, subjectCounts, subjects } from './tables.ts'
import { backlogBytes, bytesOf, bytesToIndex } from './volumes/advance.ts'

const EMPTY: ChartHead = { revision: 0, bytes: 0, pending: null, erased: false }

/** A change that has been checked and is not written yet. */
export interface Appendix {
  readonly subject: Uint8Array
  readonly head: ChartHead
  readonly row: ChartRow
  /** What the row adds to the cost of every later decision. */
  readonly bytes: number
  /** What counts against the chart's limit before the row. */
  readonly used: number
}

/**
 * From protocol 3 on only the backlog counts. A call that indexes at least as much as it adds is
 * never refused, so a chart that protocol 2 filled takes writes at once.
 */
function usedBytes(
  context: CheckContext,
  { subject, head, row, bytes }: Omit<Appendix, 'used'>,
): number {
  if (context.block.protocol < VOLUMES_PROTOCOL) return head.bytes
  const { kind } = row.change
  const backlog = backlogBytes(context, subject)
  if (kind === 'withdrawal' || kind === 'erasure') return backlog
  if (head.bytes > VOLUME_LIMITS.chartBytes) return head.bytes
  if (backlog + (head.pending?.bytes ?? 0) + bytes <= CHART_LIMITS.bytesMax) return backlog
  return Math.min(backlog, CHART_LIMITS.bytesMax) - bytesToIndex(context, subject, kind)
}

/** Prepares a row for the end of a chart, or says why the chart takes none. */
export function prepare(
  context: CheckContext,
  subject: Uint8Array,
  change: ChartRow['change'],
): Appendix | ChartsCode {
  const head = context.get(heads, subject)
  if (head?.erased === true) return 'CHART_ERASED'
  if (head === undefined && context.get(prefixes, firstHalf(subject)) !== undefined) {
    return 'CHART_PREFIX_TAKEN'
  }
  const { height, timeMs } = context.block
  const row = { transaction: context.transactionId, height, timeMs, change }
  const appendix = { subject, head: head ?? EMPTY, row, bytes: bytesOf(row) }
  return { ...appendix, used: usedBytes(context, appendix) }
}

/** Writes a head, and lists the chart if it is new. */
export function putHead(context: ApplyContext, subject: Uint8Array, head: ChartHead): void {
  if (context.get(heads, subject) === undefined) {
    const { member } = context.get(accounts, subject)!
    const count = context.get(subjectCounts, member) ?? 0
    context.put(subjects, [member, count], subject)
    context.put(subjectCounts, [member], count + 1)
    context.put(prefixes, [firstHalf(subject)], subject)
  }
  context.put(heads, [subject], head)
}

/** Removes the packs of an incomplete import. Nodes later delete their blobs and shares. */
export function dropPending(context: ApplyContext, { subject, head }: Appendix): void {
  head.pending?.packs.forEach((pack, i) => {
    context.delete(rows, subject, head.revision + i)
    context.delete(packs, pack)
    context.delete(dealings, pack)
  })
}

/** Appends one row that is in force at once. An incomplete import has to start again. */
export function append(context: ApplyContext, appendix: Appendix, erased = false): void {
  const { subject, head, row, bytes } = appendix
  const revision = head.revision + 1
  dropPending(context, appendix)
  context.put(rows, [subject, head.revision], row)
  putHead(context, subject, { revision, bytes: head.bytes + bytes, pending: null, erased })
  context.emit('changed', chartsEvents.changed, { subject, revision, kind: row.change.kind })
}

/** Appends a row for which the caller knows that the chart is not erased. It needs no room. */
export function appendChange(
  context: ApplyContext,
  subject: Uint8Array,
  change: ChartRow['change'],
  transaction: Uint8Array = context.transactionId,
): void {
  const appendix = prepare(context, subject, change)
  invariant(typeof appendix !== 'string', 'the chart takes a row')
  const erasesAll = change.kind === 'erasure' && change.value.records.length === 0
  append(context, { ...appendix, row: { ...appendix.row, transaction } }, erasesAll)
}

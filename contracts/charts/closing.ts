/** What the calls that close records check under protocol 3. */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { CHART_LIMITS, chartsCalls } from '../../primitives/calls/charts/charts.ts'
import { areLabelsValid, isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import type { PackLabels } from '../../primitives/calls/charts/pack-labels.ts'
import { records } from '../records/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { CheckContext } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import type { ChartsCode } from './codes.ts'
import { applyClosing, fits } from './corrections.ts'
import { append, prepare } from './log.ts'
import { isCustodianOf } from './read.ts'
import { marks } from './tables.ts'
import { ChartIndex } from './volumes/chart-index.ts'
import { IndexedEntries } from './volumes/entries.ts'

/** A record that a call names. */
export interface Named {
  readonly record: Uint8Array
  /** Its newest packed version. */
  readonly newest: ChartEntry | undefined
  /** An announced erasure covers it. */
  readonly isWaiting: boolean
  /** The state of its versions in format 1, if it has any. */
  readonly formatOne: ChartEntry['state'] | undefined
}

export const hasDuplicates = (ids: readonly Uint8Array[]): boolean =>
  new Set(ids.map(bytesToText)).size < ids.length

export const hasDuplicateKinds = ({ kinds }: PackLabels): boolean =>
  new Set(kinds).size < kinds.length

/** The comparisons that sorting one record of the backlog takes as long as. */
const BACKLOG_COMPARISONS = 4

export function openChart(context: CheckContext, subject: Uint8Array): IndexedEntries {
  const index = new ChartIndex(context, subject)
  context.compared(BACKLOG_COMPARISONS * index.backlog.mentions.size)
  return new IndexedEntries(index)
}

export function findNamed(
  context: CheckContext,
  subject: Uint8Array,
  ids: readonly Uint8Array[],
): { readonly chart: IndexedEntries; readonly named: Named[] } | ChartsCode {
  if (hasDuplicates(ids)) return 'DUPLICATE_ID'
  const chart = openChart(context, subject)
  const { index } = chart
  const named: Named[] = []
  for (const record of ids) {
    const newest = chart.byId(record)?.newest
    const owner = context.get(records, record)?.subject
    const isOlder = owner !== undefined && equalBytes(owner, subject)
    if (newest === undefined && !isOlder) return 'RECORD_UNKNOWN'
    const formatOne = isOlder ? (context.get(marks, record)?.state ?? 'live') : undefined
    const isWaiting =
      index.backlog.closedBy !== null || index.waitingErasureOf(record) !== undefined
    named.push({ record, newest, isWaiting, formatOne })
  }
  return { chart, named }
}

/** A closing takes every earlier version with it, so the newest packed version decides. */
export const hasVersion = ({ newest, formatOne }: Named, state: ChartEntry['state']): boolean =>
  newest?.state === state || formatOne === state

export const idsOf = (named: readonly Named[]): Uint8Array[] => named.map(({ record }) => record)

export const formatOneOf = (named: readonly Named[]): Uint8Array[] =>
  idsOf(named.filter(({ formatOne }) => formatOne !== undefined))

/** The row names only the records that it closes, so a record uses the reserve once. */
export const withdraw = call({
  args: chartsCalls.withdraw,
  check(context, { subject, records: ids, reason }) {
    if (!isCustodianOf(context, subject, context.caller)) return refuse('NOT_CUSTODIAN')
    const found = findNamed(context, subject, ids)
    if (typeof found === 'string') return refuse(found)
    // Such a record only looks withdrawn. An undo would open it, although this call had succeeded.
    if (found.named.some(({ isWaiting }) => isWaiting)) return refuse('ERASURE_WAITING')
    const open = found.named.filter((each) => hasVersion(each, 'live'))
    const value = { records: idsOf(open), reason }
    const appendix = prepare(context, subject, { kind: 'withdrawal', value })
    if (typeof appendix === 'string') return refuse(appendix)
    if (open.length === 0) return refuse('ALREADY_DONE')
    return fits(appendix, CHART_LIMITS.closingReserveBytes)
      ? pass({ appendix, formatOne: formatOneOf(open) })
      : refuse('CHART_FULL')
  },
  apply: (context, _args, closing) => applyClosing(context, closing, 'withdrawn'),
})

export const relabel = call({
  args: chartsCalls.relabel,
  check(context, { subject, revision, labels }) {
    if (!isCustodianOf(context, subject, context.caller)) return refuse('NOT_CUSTODIAN')
    // Nothing reopens an internal entry, so that flag would take a record away for good.
    if (!areLabelsValid(labels) || labels.flags.some(isInternal)) return refuse('PACK_INVALID')
    if (hasDuplicateKinds(labels)) return refuse('DUPLICATE_ID')
    const appendix = prepare(context, subject, { kind: 'relabel', value: labels })
    if (typeof appendix === 'string') return refuse(appendix)
    if (revision !== appendix.head.revision) return refuse('CHART_CHANGED')
    return fits(appendix, 0) ? pass(appendix) : refuse('CHART_FULL')
  },
  apply: (context, _args, appendix) => append(context, appendix),
})

/** What the calls that close records check under protocol 3, and the room that they may use. */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import { flagsOf, historyOf } from '../../primitives/calls/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/chart-log.ts'
import { CHART_LIMITS, chartsCalls } from '../../primitives/calls/charts.ts'
import { CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import { areLabelsValid, decodeFlags, isInternal } from '../../primitives/calls/pack-labels.ts'
import type { PackLabels } from '../../primitives/calls/pack-labels.ts'
import { records } from '../records/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { CheckContext } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import type { ChartsCode } from './codes.ts'
import { applyClosing, fits } from './corrections.ts'
import { append, prepare } from './log.ts'
import { isCustodianOf, readChart } from './read.ts'
import { marks } from './tables.ts'

/** A record that a call names. */
export interface Named {
  readonly record: Uint8Array
  readonly history: readonly ChartEntry[]
  /** The state of its versions in format 1, if it has any. */
  readonly formatOne: ChartEntry['state'] | undefined
}

export const hasDuplicates = (ids: readonly Uint8Array[]): boolean =>
  new Set(ids.map(bytesToText)).size < ids.length

export const hasDuplicateKinds = ({ kinds }: PackLabels): boolean =>
  new Set(kinds).size < kinds.length

/** The comparisons that folding one entry takes as long as. */
const FOLD_COMPARISONS = 8

export function readChartMetered(context: CheckContext, subject: Uint8Array): Chart {
  const chart = readChart(context, subject)
  context.compared(FOLD_COMPARISONS * chart.entries.length)
  return chart
}

export function findNamed(
  context: CheckContext,
  subject: Uint8Array,
  ids: readonly Uint8Array[],
): { readonly chart: Chart; readonly named: Named[] } | ChartsCode {
  if (hasDuplicates(ids)) return 'DUPLICATE_ID'
  const chart = readChartMetered(context, subject)
  const named: Named[] = []
  for (const record of ids) {
    const history = historyOf(chart, record)
    const owner = context.get(records, record)?.subject
    const isOlder = owner !== undefined && equalBytes(owner, subject)
    if (history.length === 0 && !isOlder) return 'RECORD_UNKNOWN'
    const formatOne = isOlder ? (context.get(marks, record)?.state ?? 'live') : undefined
    named.push({ record, history, formatOne })
  }
  return { chart, named }
}

/** A closing takes every earlier version with it, so the newest packed version decides. */
export const hasVersion = ({ history, formatOne }: Named, state: ChartEntry['state']): boolean =>
  history.at(-1)?.state === state || formatOne === state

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
    const waits = ({ record }: Named): boolean => found.chart.waiting.has(bytesToText(record))
    if (found.chart.isClosed || found.named.some(waits)) return refuse('ERASURE_WAITING')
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

const levelOf = (flags: number): number =>
  CONFIDENTIALITIES.indexOf(decodeFlags(flags).confidentiality)

/**
 * The reserve that new labels may use on a full chart, or 0. They must lower no level, and each
 * must close its record further. A level can rise only a few times but tags can be added without
 * end, so labels that raise no level get the smaller reserve.
 */
function reserveFor(chart: Chart, labels: PackLabels): number {
  let reserve: number = CHART_LIMITS.raisingReserveBytes
  for (const [at, key] of labels.keys.entries()) {
    const entry = chart.histories.get(bytesToText(key))?.at(-1)
    if (entry === undefined || isInternal(flagsOf(entry))) return 0
    const [before, after] = [flagsOf(entry), labels.flags[at]!]
    const rise = levelOf(after) - levelOf(before)
    const summaryRise = Number(decodeFlags(after).summary) - Number(decodeFlags(before).summary)
    if (rise < 0 || summaryRise > 0) return 0
    if (rise > 0 || summaryRise < 0) continue
    if (labels.indexes[at]!.length <= entry.labels.indexes[entry.at]!.length) return 0
    reserve = CHART_LIMITS.reserveBytes
  }
  return reserve
}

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
    const hasRoom =
      fits(appendix, 0) || fits(appendix, reserveFor(readChartMetered(context, subject), labels))
    return hasRoom ? pass(appendix) : refuse('CHART_FULL')
  },
  apply: (context, _args, appendix) => append(context, appendix),
})

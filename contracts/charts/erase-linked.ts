/**
 * Erases the originals, files and drugs that go with records which are erased already (ADR 0107).
 *
 * The erasure of those records was the patient's own, or has waited with an alarm. So what was
 * stored with a link to them is destroyed at once, and quietly. A link that was added later may be
 * the work of a stolen operator key, so such an erasure is announced like any other.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { CHART_LIMITS, chartsCalls } from '../../primitives/calls/charts/charts.ts'
import { leftoverOf } from '../../primitives/calls/charts/record-links.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import { mergeRowOf } from '../identity/merges/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import { announce } from './announce-erasure.ts'
import { findNamed, idsOf, openChart } from './closing.ts'
import { refuse } from './codes.ts'
import { fits, listErasure } from './corrections.ts'
import { append, prepare } from './log.ts'
import { isCustodianOf } from './read.ts'
import { linkedIndex } from './volumes/citations.ts'
import { isErased } from './volumes/entries.ts'

/** The comparisons that checking one linked entry takes as long as. */
const ENTRY_COMPARISONS = 40

export const eraseLinked = call({
  args: chartsCalls.eraseLinked,
  check(context, { subject, records }) {
    if (!isCustodianOf(context, subject, context.caller)) return refuse('NOT_CUSTODIAN')
    const found = findNamed(context, subject, records)
    if (typeof found === 'string') return refuse(found)
    const meter = { charge: (units: number): void => context.compared(units) }
    const chart = linkedIndex(found.chart, meter)
    const merged = memoize(() =>
      mergeRowOf(context, subject)
        .group.filter(({ account }) => !equalBytes(account, subject))
        .map(({ account }) => linkedIndex(openChart(context, account), meter)),
    )
    const reasons = records.map((record) =>
      leftoverOf(chart, found.chart.byId(record)?.history ?? [], merged, (entry) => {
        context.compared(ENTRY_COMPARISONS)
        return isErased(entry)
      }),
    )
    if (reasons.includes(undefined)) return refuse('RECORD_NOT_LEFT_OVER')
    const isAtOnce = found.named.every((each, at) => reasons[at] === 'stored' && !each.formatOne)
    const named = found.named.filter(({ isWaiting }) => isAtOnce || !isWaiting)
    if (named.length === 0) return refuse('ALREADY_DONE')
    const appendix = prepare(context, subject, {
      kind: 'erasure',
      value: { records: idsOf(named) },
    })
    if (typeof appendix === 'string') return refuse(appendix)
    if (!fits(appendix, CHART_LIMITS.closingReserveBytes)) return refuse('CHART_FULL')
    return pass({ appendix, named, isAtOnce })
  },
  apply(context, { subject }, { appendix, named, isAtOnce }) {
    if (!isAtOnce) return announce(context, subject, named, false)
    append(context, appendix)
    listErasure(context, appendix)
  },
})

/**
 * Tells whether a link's summary may hold a record that has been erased or withdrawn. The gateway
 * cannot open the summary, so every record that was open when the link was made counts.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { foldChart, isStoredAsInternal } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { passesWithLinks } from '../../primitives/calls/charts/link-needs.ts'
import { linkedFold, type MergedCharts } from '../../primitives/calls/charts/record-links.ts'

type Log = Pick<ChartLog, 'head' | 'rows' | 'chart'>

const rowsInForce = ({ head, rows }: Log): ChartRow[] => rows.slice(0, head.revision)

/** The height of the last change to any of these charts. */
export const heightOf = (logs: readonly Log[]): number =>
  Math.max(0, ...logs.map(({ head, rows }) => Number(rows[head.revision - 1]?.height ?? 0)))

/**
 * Whether a record that was readable at `height` has since been erased or withdrawn. `logs` are
 * those of one patient's merged accounts.
 */
export function hasClosedSince(logs: readonly Log[], height: number): boolean {
  const isEarlier = (row: ChartRow): boolean => row.height <= height
  const mayClose = (row: ChartRow): boolean =>
    !isEarlier(row) && (row.change.kind === 'erasure' || row.change.kind === 'withdrawal')
  if (!logs.some(({ rows }) => rows.some(mayClose))) return false

  const earlier = logs.map((log) =>
    foldChart(log.chart.subject, rowsInForce(log).filter(isEarlier)),
  )
  const linked = earlier.map(linkedFold)
  const others: MergedCharts = (own) => linked.filter((each) => each !== own)
  // A log only grows, so an entry has the same index then and now.
  return earlier.some(({ entries }, at) =>
    entries.some(
      (entry, index) =>
        logs[at]!.chart.entries[index]!.state !== 'live' &&
        !isStoredAsInternal(entry) &&
        // The original of a record that was erased before the link may be destroyed after it.
        passesWithLinks({ chart: linked[at]!, entry }, others, () => true),
    ),
  )
}

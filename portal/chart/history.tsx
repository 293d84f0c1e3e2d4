/** The records behind a line or a visit, and the graphs of their tests. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import type { ChartPart, Item, Trend } from 'stele/summary'
import { text as chartText } from '../text/chart/chart.ts'
import { text } from '../text/chart/summary.ts'
import type { Choice } from './choice.ts'
import type { ShownChart } from './gaps.tsx'
import { RecordList } from './groups.tsx'
import { OverTime } from './over-time.tsx'
import { completeSinceMs, historyPart, isSince, TAB_PARTS, trendSince } from './parts.ts'
import type { ScreenReading } from './reading.ts'
import { Earlier } from './rest.tsx'

interface Props {
  readonly chart: ShownChart
  readonly reading: ScreenReading
  readonly items: readonly Item[]
  readonly onOpen: (item: Item) => void
}

/** A page may bring another spelling, which must not make it a new part and start the pages again. */
const useHistoryPart = ({ rest }: ShownChart, items: readonly Item[]): ChartPart =>
  useMemo(() => historyPart(items), [rest])

function trendsAmong({ reading, items }: Props, sinceMs: number): Trend[] {
  const chosen = new Set(items)
  const own = reading.trends().filter((trend) => trend.items.some((item) => chosen.has(item)))
  return own.flatMap((trend) => trendSince(trend, sinceMs) ?? [])
}

/** A line's or a visit's records. In a long chart, they load a page at a time. */
export function History(props: Props & { readonly choice: Choice }): JSX.Element {
  const { chart, items, choice, onOpen } = props
  const history = useHistoryPart(chart, items)
  const part = choice.visit ?? history
  const sinceMs = choice.line || choice.visit ? completeSinceMs(chart, part) : -Infinity
  // A graph also has the results of other visits.
  const graphSinceMs = completeSinceMs(chart, TAB_PARTS.results, ...(choice.visit ? [] : [history]))
  const isPartial = sinceMs > -Infinity
  const complete = items.filter((item) => isSince(sinceMs, item))
  const older = items.filter((item) => !isSince(sinceMs, item))
  return (
    <>
      <OverTime trends={trendsAmong(props, graphSinceMs)} sinceMs={graphSinceMs} />
      <RecordList items={complete} {...{ isPartial, onOpen }} />
      <Earlier isWanted name={text.sources} {...{ chart, part, sinceMs }} />
      {older.length > 0 && <p class="muted">{text.someOlder}</p>}
      <RecordList items={older} {...{ isPartial, onOpen }} />
    </>
  )
}

/** The graphs of one test, as far back as its results are complete. */
export function TestTrend(props: {
  readonly chart: ShownChart
  readonly trends: readonly Trend[]
  /** The test's results that have loaded, newest first. */
  readonly items: readonly Item[]
  readonly title?: string
  readonly isWanted: boolean
}): JSX.Element {
  const { chart, trends, items, title, isWanted } = props
  const part = useHistoryPart(chart, items)
  const sinceMs = completeSinceMs(chart, part, TAB_PARTS.results)
  const complete = trends.flatMap((trend) => trendSince(trend, sinceMs) ?? [])
  return (
    <OverTime trends={complete} {...(title !== undefined && { title })}>
      {(sinceMs > -Infinity || complete.length > 0) && (
        <Earlier name={title ?? chartText.overTime} {...{ chart, part, sinceMs, isWanted }} />
      )}
    </OverTime>
  )
}

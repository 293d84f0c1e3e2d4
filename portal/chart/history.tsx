/** The records behind a line or a visit, and the graphs of their tests. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import type { ChartPart, Item, Trend } from 'stele/summary'
import { text as chartText } from '../text/chart/chart.ts'
import { text } from '../text/chart/summary.ts'
import type { ShownChart } from './gaps.tsx'
import { RecordList } from './groups.tsx'
import { OverTime } from './over-time.tsx'
import { completeSinceMs, isSince, partLike, TAB_PARTS, trendSince } from './parts.ts'
import type { ScreenReading } from './reading.ts'
import { Earlier, NeedsWhole } from './rest.tsx'

interface Props {
  readonly chart: ShownChart
  readonly reading: ScreenReading
  readonly items: readonly Item[]
  readonly onOpen: (item: Item) => void
}

/** A page may bring another spelling, which must not make it a new part and start the pages again. */
const usePartLike = ({ rest }: ShownChart, items: readonly Item[]): ChartPart =>
  useMemo(() => partLike(items), [rest])

function trendsAmong({ reading, items }: Props, sinceMs: number): Trend[] {
  const chosen = new Set(items)
  const own = reading.trends().filter((trend) => trend.items.some((item) => chosen.has(item)))
  return own.flatMap((trend) => trendSince(trend, sinceMs) ?? [])
}

/** A line's records. In a long chart, those of a test or a drug load a page at a time. */
export function LineHistory(props: Props & { readonly isPaged: boolean }): JSX.Element {
  const { chart, items, isPaged, onOpen } = props
  const part = usePartLike(chart, items)
  const testSinceMs = completeSinceMs(chart, part)
  const sinceMs = isPaged ? testSinceMs : -Infinity
  const isPartial = sinceMs > -Infinity
  const older = items.filter((item) => !isSince(sinceMs, item))
  return (
    <>
      <OverTime trends={trendsAmong(props, testSinceMs)} sinceMs={testSinceMs} />
      <RecordList
        items={items.filter((item) => isSince(sinceMs, item))}
        {...{ isPartial, onOpen }}
      />
      <Earlier isWanted name={text.sources} {...{ chart, part, sinceMs }} />
      {older.length > 0 && <p class="muted">{text.someOlder}</p>}
      <RecordList items={older} {...{ isPartial, onOpen }} />
    </>
  )
}

/** A record of any date may cite a visit, so only the whole chart tells what belongs to it. */
export function VisitContents(props: Props): JSX.Element {
  const { chart, items, onOpen } = props
  const isPartial = chart.rest !== undefined
  return (
    <>
      <NeedsWhole isWanted chart={chart} words={text.visitNeedsWhole} />
      {!isPartial && <OverTime trends={trendsAmong(props, -Infinity)} />}
      <RecordList {...{ items, isPartial, onOpen }} />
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
  const part = usePartLike(chart, items)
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

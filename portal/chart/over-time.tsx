/** A chart of one result over time, with a choice of the result. */
import type { ComponentChildren, JSX } from 'preact'
import { useState } from 'preact/hooks'
import { chartWords, dateWords, dayWords, joined, numberWords, type Trend } from 'stele/summary'
import { text } from '../text/chart/chart.ts'
import { text as summaryText } from '../text/chart/summary.ts'
import { Select } from '../ui/form.tsx'
import { LineChart } from '../ui/line-chart.tsx'
import { Card } from '../ui/page.tsx'
import { momentWords } from './printing.ts'

const nameOf = ({ name, unit }: Trend): string => joined([name, unit && `(${unit})`])

export function OverTime(props: {
  readonly trends: readonly Trend[]
  readonly title?: string
  /** The time before which results have not loaded. */
  readonly sinceMs?: number
  /** Stands below the graph, and also where there is none yet. */
  readonly children?: ComponentChildren
}): JSX.Element | null {
  const { trends, title, sinceMs = -Infinity, children } = props
  const [chosen, choose] = useState<string>()
  const trend = trends.find(({ key }) => key === chosen) ?? trends[0]
  if (trend === undefined && !children) return null
  return (
    <Card
      title={title ?? text.overTime}
      lead={trends.length === 1 && (title ? trend!.unit : nameOf(trend!))}
    >
      {trends.length > 1 && (
        <Select
          label={text.whichResult}
          options={trends.map((each) => ({ value: each.key, label: nameOf(each) }))}
          value={trend!.key}
          onChange={choose}
        />
      )}
      {trend && <Graph key={trend.key} trend={trend} />}
      {Number.isFinite(sinceMs) && <p class="muted">{summaryText.since(momentWords(sinceMs))}</p>}
      {children}
    </Card>
  )
}

function Graph({ trend }: { readonly trend: Trend }): JSX.Element {
  const { unit, series, range, latest } = trend
  const hasBound = series.some(({ points }) => points.some(([, , sign]) => sign))
  const band =
    range && joined([chartWords.between(numberWords(range[0]), numberWords(range[1])), unit])
  return (
    <>
      <p class="muted">
        {joined([
          text.latest(latest.value, dateWords(latest.date, { withTime: true })),
          band ? text.band(band) : '',
        ])}
      </p>
      <LineChart
        label={text.chartOf(nameOf(trend))}
        {...{ series, unit, range }}
        formatWhen={dayWords}
        formatValue={numberWords}
      />
      {hasBound && <p class="muted">{summaryText.bounds}</p>}
      {trend.isPartial && <p class="muted">{summaryText.otherUnits}</p>}
    </>
  )
}

/** A chart of one result over time, with a choice of the result. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { chartWords, dateWords, dayWords, joined, numberWords, type Trend } from 'stele/summary'
import { text } from '../text/chart/chart.ts'
import { text as summaryText } from '../text/chart/summary.ts'
import { Select } from '../ui/form.tsx'
import { LineChart } from '../ui/line-chart.tsx'
import { Card } from '../ui/page.tsx'

const nameOf = ({ name, unit }: Trend): string => joined([name, unit && `(${unit})`])

export function OverTime(props: {
  readonly trends: readonly Trend[]
  readonly title?: string
}): JSX.Element | null {
  const { trends, title } = props
  const [chosen, choose] = useState<string>()
  const trend = trends.find(({ key }) => key === chosen) ?? trends[0]
  if (trend === undefined) return null
  const { key, unit, series, range, latest } = trend
  const hasBound = series.some(({ points }) => points.some(([, , sign]) => sign))
  const band =
    range && joined([chartWords.between(numberWords(range[0]), numberWords(range[1])), unit])
  return (
    <Card
      title={title ?? text.overTime}
      lead={trends.length === 1 && (title ? unit : nameOf(trend))}
    >
      {trends.length > 1 && (
        <Select
          label={text.whichResult}
          options={trends.map((each) => ({ value: each.key, label: nameOf(each) }))}
          value={key}
          onChange={choose}
        />
      )}
      <p class="muted">
        {joined([
          text.latest(latest.value, dateWords(latest.date, { withTime: true })),
          band ? text.band(band) : '',
        ])}
      </p>
      <LineChart
        key={key}
        label={text.chartOf(nameOf(trend))}
        {...{ series, unit, range }}
        formatWhen={dayWords}
        formatValue={numberWords}
      />
      {hasBound && <p class="muted">{summaryText.bounds}</p>}
      {trend.isPartial && <p class="muted">{summaryText.otherUnits}</p>}
    </Card>
  )
}

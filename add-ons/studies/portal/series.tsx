/** The weekly counts of a series, each line with its error band. */
import type { JSX } from 'preact'
import type { Study, StudySeries } from 'stele/portal'
import { text } from '../../../portal/text/staff/studies.ts'
import { formatDate } from '../../../portal/ui/format.ts'
import { LineChart } from '../../../portal/ui/line-chart.tsx'
import { Table } from '../../../portal/ui/list.tsx'

const words = text.status
const CHARTS_MAX = 24

export function Series({
  study,
  series,
}: {
  readonly study: Study
  readonly series: StudySeries
}): JSX.Element {
  const { weeks, margin } = series
  const { k } = study.privacy
  // A time without a zone is local, so every browser shows the same day.
  const times = weeks.map(({ start }) => Date.parse(`${start}T00:00`))
  const lines = series.lines.map((values, at) => ({
    name: values.join(', ') || words.allCases,
    counts: weeks.map(({ counts }) => counts[at] ?? null),
  }))
  const shown = lines
    .filter(({ counts }) => counts.some((count) => count !== null))
    .slice(0, CHARTS_MAX)
  return (
    <>
      <p class="muted">
        {words.band(margin, k)} {words.budget(series.epsilonSpent, study.series!.budget)}
      </p>
      {shown.map(({ name, counts }) => {
        const points = counts.flatMap((count, at) =>
          count === null ? [] : [[times[at]!, count] as const],
        )
        return (
          <div key={name} class="stack tight">
            <h3>{name}</h3>
            <LineChart
              label={words.chartOf(name)}
              series={[{ name, points }]}
              margin={margin}
              fromZero
            />
          </div>
        )
      })}
      <Table
        label={words.series}
        columns={[words.week, ...(shown[0] ? shown.map(({ name }) => name) : [words.allCases])]}
        rows={times.map((ms, at) => [
          formatDate(ms),
          ...(shown[0] ? shown : [lines[0]!]).map(({ counts }) => counts[at] ?? words.hidden(k)),
        ])}
      />
    </>
  )
}

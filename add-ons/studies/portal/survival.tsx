/** Kaplan-Meier curves of a released table, with the number at risk and the same values as a table. */
import type { JSX } from 'preact'
import { useMemo, useState } from 'preact/hooks'
import type { ReleasedTable, StudyColumn } from 'stele/portal'
import { text as common } from '../../../portal/text/common.ts'
import { text } from '../../../portal/text/staff/studies.ts'
import { Select } from '../../../portal/ui/form.tsx'
import { Table } from '../../../portal/ui/list.tsx'
import { Card } from '../../../portal/ui/page.tsx'
import { atRiskOn, axisDays, kaplanMeier, type SurvivalStep } from './kaplan-meier.ts'
import { Disclosure } from './terms.tsx'
import '../../../portal/ui/line-chart.css'

const words = text.survival
/** The style sheet tells this many lines apart. */
const CURVES_MAX = 6
const PERCENTS = [100, 75, 50, 25, 0]

export type DaysColumn = Extract<StudyColumn, { kind: 'days' }>

interface Curve {
  readonly name: string
  readonly steps: readonly SurvivalStep[]
}

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`

export function Survival(props: {
  readonly table: ReleasedTable
  readonly outcomes: readonly DaysColumn[]
}): JSX.Element {
  const { table, outcomes } = props
  const [{ name: outcome, step }, setOutcome] = useState(outcomes[0]!)
  const [split, setSplit] = useState('')
  const cellsOf = (name: string): string[] => {
    const at = table.columns.indexOf(name)
    return table.rows.map((row) => row[at]!)
  }
  const splits = useMemo(
    () =>
      table.columns.filter((name) => {
        const { size } = new Set(cellsOf(name))
        return size > 1 && size <= CURVES_MAX && !outcomes.some((each) => each.name === name)
      }),
    [table],
  )
  const days = cellsOf(outcome)
  const groups = split === '' ? days.map(() => words.everyone) : cellsOf(split)
  const curves = [...new Set(groups)]
    .toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .map((name) => ({
      name: name || words.empty,
      steps: kaplanMeier(days.filter((_, row) => groups[row] === name)),
    }))
    .filter(({ steps }) => steps.length > 0)
  const unknown = days.filter((cell) => cell === '').length
  return (
    <Card title={words.title} lead={words.lead}>
      <div class="study-fields">
        <Select
          label={words.event}
          options={outcomes.map((each) => ({ value: each.name, label: each.name }))}
          value={outcome}
          onChange={(name) => setOutcome(outcomes.find((each) => each.name === name)!)}
        />
        <Select
          label={words.split}
          options={['', ...splits].map((value) => ({ value, label: value || words.unsplit }))}
          value={split}
          onChange={setSplit}
        />
      </div>
      {curves.length > 0 && <Curves curves={curves} outcome={outcome} step={step} />}
      <p class="muted">
        {words.steps(step)} {unknown > 0 && words.unknown(unknown)}
      </p>
    </Card>
  )
}

function Curves(props: {
  readonly curves: readonly Curve[]
  readonly outcome: string
  readonly step: number
}): JSX.Element {
  const { curves, outcome, step } = props
  const ticks = axisDays(Math.max(...curves.map(({ steps }) => steps.at(-1)!.day)), step)
  const place = (day: number, survival: number): string =>
    `${(100 * day) / ticks.at(-1)!} ${100 * (1 - survival)}`
  const ends = curves.map(({ name, steps }) => `${name} ${percent(steps.at(-1)!.survival)}`)
  const rows = (): (string | number)[][] =>
    curves.flatMap(({ name, steps }) =>
      steps.map((each) => [
        name,
        each.day,
        each.atRisk,
        each.events,
        each.censored,
        percent(each.survival),
      ]),
    )
  return (
    <figure class="chart survival">
      <div class="chart-area" role="img" aria-label={words.chart(outcome, ends.join(', '))}>
        <div class="chart-ticks">
          {PERCENTS.map((tick) => (
            <span key={tick}>{tick} %</span>
          ))}
        </div>
        <div class="chart-plot">
          <svg viewBox="0 0 100 100" preserveAspectRatio="none">
            <path class="chart-grid" d={PERCENTS.map((tick) => `M0 ${tick}h100`).join('')} />
            {curves.map(({ name, steps }, at) => {
              const corners = steps.flatMap(({ day, survival }, index) => [
                place(day, steps[index - 1]?.survival ?? 1),
                place(day, survival),
              ])
              const marks = steps
                .filter(({ censored }) => censored > 0)
                .map(({ day, survival }) => `M${place(day, survival)}m0 -1.5v3`)
              return (
                <g key={name} class={`chart-series-${at}`}>
                  <polyline points={[place(0, 1), ...corners].join(' ')} />
                  <path d={marks.join('')} />
                </g>
              )
            })}
          </svg>
        </div>
        <div class="chart-times">
          {ticks.map((day) => (
            <span key={day}>{day}</span>
          ))}
        </div>
      </div>
      <p class="muted survival-axis">{words.days}</p>
      <p class="actions muted">
        {curves.map(({ name }, at) => (
          <span key={name} class={`chart-key chart-series-${at}`}>
            {name}
          </span>
        ))}
      </p>
      <Table
        label={words.atRisk}
        columns={[words.atRisk, ...ticks.map(words.day)]}
        rows={curves.map(({ name, steps }) => [name, ...ticks.map((day) => atRiskOn(steps, day))])}
      />
      <Disclosure summary={common.asTable}>
        {() => <Table label={words.title} columns={words.columns} rows={rows()} />}
      </Disclosure>
    </figure>
  )
}

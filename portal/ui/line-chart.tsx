/** A chart of values over time, with the same values as a table. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { text } from '../text/common.ts'
import { formatDate, formatNumber } from './format.ts'
import { Table } from './list.tsx'
import './line-chart.css'

type Point = readonly [number, number, string?]

export interface Series {
  readonly name: string
  /** Time in ms and value, oldest first. A bound also has its comparator, such as `<`. */
  readonly points: readonly Point[]
}

interface Props {
  readonly label: string
  /** At most three. */
  readonly series: readonly Series[]
  readonly unit?: string
  /** The usual range, drawn as a band. */
  readonly range?: readonly [number, number] | undefined
  /** An error band of plus or minus this around each value, which never goes below zero. */
  readonly margin?: number
  readonly fromZero?: boolean
  readonly formatWhen?: (ms: number) => string
  readonly formatValue?: (value: number) => string
}

const DOTS_MAX = 40
const TABLE_ROWS_MAX = 500

const extentOf = (values: readonly number[]): [number, number] => [
  values.reduce((a, b) => Math.min(a, b)),
  values.reduce((a, b) => Math.max(a, b)),
]

const bandOf = (value: number, margin: number): [number, number] => [
  Math.max(0, value - margin),
  value + margin,
]

/** Round values that enclose the extent. */
function ticksOf([low, high]: readonly [number, number]): number[] {
  const span = high - low || Math.abs(high) || 1
  const power = 10 ** Math.floor(Math.log10(span / 3))
  const step = [1, 2, 5, 10].find((each) => each * power >= span / 3)! * power
  const first = Math.floor(low / step)
  const length = Math.max(Math.ceil(high / step) - first, 1) + 1
  return Array.from({ length }, (_, at) => (first + at) * step)
}

export function LineChart(props: Props): JSX.Element | null {
  const { label, series, unit = '', range, margin, formatWhen = formatDate } = props
  const { formatValue = formatNumber } = props
  const [hasTable, setTable] = useState(false)
  const all = series.flatMap(({ points }) => points)
  if (all.length === 0) return null
  const [start, end] = extentOf(all.map(([ms]) => ms))
  const values = [
    ...all.flatMap(([, value]) => (margin === undefined ? [value] : bandOf(value, margin))),
    ...(range ?? []),
    ...(props.fromZero ? [0] : []),
  ]
  const ticks = ticksOf(extentOf(values))
  const low = ticks[0]!
  const high = ticks.at(-1)!
  const x = (ms: number): number => (end === start ? 50 : (100 * (ms - start)) / (end - start))
  const y = (value: number): number => (100 * (high - value)) / (high - low)
  return (
    <figure class="chart">
      <div class="chart-area" role="img" aria-label={label}>
        <div class="chart-ticks">
          {ticks.toReversed().map((tick) => (
            <span key={tick}>{formatValue(tick)}</span>
          ))}
        </div>
        <div class="chart-plot">
          <svg viewBox="0 0 100 100" preserveAspectRatio="none">
            {range && (
              <rect
                class="chart-band"
                width={100}
                y={y(range[1])}
                height={y(range[0]) - y(range[1])}
              />
            )}
            <path class="chart-grid" d={ticks.map((tick) => `M0 ${y(tick)}h100`).join('')} />
            {series.map(({ name, points }, at) => {
              const places = points.map(([ms, value]) => `${x(ms)} ${y(value)}`)
              const dots = places.length > DOTS_MAX ? [] : places.filter((_, i) => !points[i]![2])
              return (
                <g key={name} class={`chart-series-${at}`}>
                  {margin !== undefined && (
                    <polygon
                      class="chart-margin"
                      points={[
                        ...points.map(([ms, value]) => `${x(ms)} ${y(bandOf(value, margin)[1])}`),
                        ...points
                          .toReversed()
                          .map(([ms, value]) => `${x(ms)} ${y(bandOf(value, margin)[0])}`),
                      ].join(' ')}
                    />
                  )}
                  <polyline points={places.join(' ')} />
                  <path class="chart-dots" d={dots.map((place) => `M${place}h0`).join('')} />
                </g>
              )
            })}
          </svg>
          {all.map(
            ([ms, value, sign], at) =>
              sign && (
                <span
                  key={at}
                  class="chart-bound"
                  style={{ left: `${x(ms)}%`, top: `${y(value)}%` }}
                >
                  {sign.startsWith('<') ? '▼' : '▲'}
                </span>
              ),
          )}
        </div>
        <div class="chart-times">
          <span>{formatWhen(start)}</span>
          <span>{end > start && formatWhen(end)}</span>
        </div>
      </div>
      {series.length > 1 && (
        <p class="actions muted">
          {series.map(({ name }, at) => (
            <span key={name} class={`chart-key chart-series-${at}`}>
              {name}
            </span>
          ))}
        </p>
      )}
      <details onToggle={(event) => setTable(event.currentTarget.open)}>
        <summary>{text.asTable}</summary>
        {hasTable && <ChartTable {...{ label, series, unit, formatWhen, formatValue }} />}
      </details>
    </figure>
  )
}

function ChartTable(
  props: Required<Pick<Props, 'label' | 'series' | 'unit' | 'formatWhen' | 'formatValue'>>,
): JSX.Element {
  const { label, series, unit, formatWhen, formatValue } = props
  const byTime = series.map(({ points }) => new Map(points.map((point) => [point[0], point])))
  const times = [...new Set(byTime.flatMap((each) => [...each.keys()]))].sort((a, b) => b - a)
  const cell = (point?: Point): string =>
    point ? `${point[2] ?? ''} ${formatValue(point[1])} ${unit}`.trim() : ''
  return (
    <Table
      label={label}
      columns={[text.when, ...series.map(({ name }) => name)]}
      rows={times
        .slice(0, TABLE_ROWS_MAX)
        .map((ms) => [formatWhen(ms), ...byTime.map((each) => cell(each.get(ms)))])}
    />
  )
}

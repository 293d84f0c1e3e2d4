/** Turns readings into the report's rows, and those into the performance page's table. */
import { formatNumber, withSpread, type Row, type Unit } from '../report.ts'
import { JOB_TITLES } from './jobs.ts'
import type { Costs } from './meter.ts'
import { CONDITIONS, JOBS, type Condition, type JobName } from './options.ts'

export const ROUND_TRIP_MS = 40

export interface Reading extends Costs {
  readonly job: JobName
  readonly chart: string
  readonly condition: Condition
  /** The peer's time, or why it has none. */
  readonly peer?: number | string | undefined
}

const MEASURES = {
  time: ['ms', ({ ms }) => [ms]],
  received: ['MB', ({ megabytes }) => [megabytes]],
  decisions: ['decisions', ({ decisions }) => [decisions]],
  "each node's main thread": ['ms', ({ mainThreadsMs }) => mainThreadsMs],
  "the keeper's custodian": ['ms', ({ keeperMs }) => [keeperMs]],
  "the reader's processor": ['ms', ({ readerMs }) => [readerMs]],
  elections: ['elections', ({ elections }) => [elections]],
} satisfies Record<string, [Unit, (costs: Costs) => readonly number[]]>

const nameOf = ({ job, chart, condition }: Pick<Reading, 'job' | 'chart' | 'condition'>): string =>
  `${JOB_TITLES[job]} / ${chart} / ${condition}`

export function progressLine(reading: Reading): string {
  const parts = Object.entries(MEASURES).map(([name, [unit, pick]]) => {
    const numbers = pick(reading).map(formatNumber).join(', ')
    return name === unit ? `${pick(reading)} ${unit}` : `${name} ${numbers} ${unit}`
  })
  const { peer } = reading
  if (peer !== undefined)
    parts.push(typeof peer === 'string' ? peer : `peer ${formatNumber(peer)} ms`)
  return `${nameOf(reading)}: ${parts.join('; ')}`
}

export function rowsOf(readings: readonly Reading[]): Row[] {
  return [...Map.groupBy(readings, nameOf)].flatMap(([name, runs]) =>
    Object.entries(MEASURES).map(([measure, [unit, pick]]) => ({
      figure: `${name} / ${measure}`,
      unit,
      values: runs.flatMap(pick),
      ...(measure === 'time' && peerOf(runs)),
    })),
  )
}

function peerOf(runs: readonly Reading[]): Pick<Row, 'reference' | 'missing'> {
  const outcomes = runs.map(({ peer }) => peer)
  const missing = outcomes.find((each) => typeof each === 'string')
  if (missing !== undefined) return { missing }
  const values = outcomes.filter((each) => typeof each === 'number')
  return values.length > 0 ? { reference: { name: 'peer', values } } : {}
}

export const OPENING_COLUMNS = [
  'Chart',
  'Cold',
  'Warm',
  `Warm, ${ROUND_TRIP_MS} ms`,
  'HAPI FHIR',
  'Received',
  'Decisions',
  "A node's main thread",
  'Elections',
]

/** Returns the cells of one line for each job and chart. The costs are those of the cold reading. */
export function openingCells(rows: readonly Row[]): string[][] {
  const byFigure = new Map(rows.map((row) => [row.figure, row]))
  const charts = new Set(rows.map(({ figure }) => figure.split(' / ')[1]!))
  const cells = JOBS.flatMap((job) =>
    [...charts].flatMap((chart) => {
      const row = (condition: Condition, measure: keyof typeof MEASURES): Row | undefined =>
        byFigure.get(`${nameOf({ job, chart, condition })} / ${measure}`)
      const cold = row('cold', 'time')
      if (cold === undefined) return []
      const elections = CONDITIONS.flatMap((each) => row(each, 'elections')?.values ?? [])
      const line = [
        JOB_TITLES[job],
        chartTitle(chart),
        ...CONDITIONS.map((condition) => cellOf(row(condition, 'time'))),
        cold.reference ? withSpread(cold.reference.values, 'ms') : cold.missing ? 'incomplete' : '',
        cellOf(row('cold', 'received')),
        [...new Set(row('cold', 'decisions')!.values)].join(', '),
        `${formatNumber(Math.max(...row('cold', "each node's main thread")!.values))} ms`,
        String(elections.reduce((a, b) => a + b, 0)),
      ]
      return [line]
    }),
  )
  if (cells.length === 0) throw new RangeError('the benchmark gave no figure of an opening')
  return cells
}

const cellOf = (row: Row | undefined): string => (row ? withSpread(row.values, row.unit) : '')

function chartTitle(name: string): string {
  if (name === 'mimic') return 'MIMIC-IV'
  const [shape, count] = name.split(':')
  return `${shape === 'ward' ? 'Ward' : 'Clinic'}, ${Number(count).toLocaleString('en-US')}`
}

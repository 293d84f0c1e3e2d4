/** The weeks, the query and the error band of a weekly count. */
import type { Study, StudySeries } from '../client/study-types.ts'
import type { AggregateQuery } from '../../../primitives/calls/aggregate-query.ts'
import { formatCsvRecord } from '../../../primitives/csv-writer.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { valuesOf } from './columns.ts'
import { CASE_COLUMN, millionths } from './definition.ts'

type Series = NonNullable<Study['series']>

/** Records often reach the custodian the day after. */
const DELAY_DAYS = 1

export const dayOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10)

export interface Week {
  readonly since: string
  readonly until: string
  /** When it is counted. */
  readonly dueMs: number
}

/** Week 1 begins on `start`. Its number is also the version of its data set. */
export function weekOf({ start }: Series, number: number): Week {
  const startMs = Date.parse(start) + (number - 1) * 7 * DAY_MS
  const dueMs = startMs + (7 + DELAY_DAYS) * DAY_MS
  return { since: dayOf(startMs), until: dayOf(startMs + 6 * DAY_MS), dueMs }
}

/** How many weeks the budget pays for. */
export const weeksPaid = ({ budget, epsilon }: Series): number =>
  Math.floor(millionths(budget) / millionths(epsilon))

export const queryOf = ({ columns }: Study): AggregateQuery => ({
  by: columns.map((column) => ({
    kind: 'values',
    value: { column: column.name, level: 0, values: valuesOf(column) },
  })),
  where: [{ column: CASE_COLUMN, level: 0, values: ['yes'] }],
  measure: null,
  sharedBy: null,
  linkedBy: null,
})

/** In the order of an answer's cells: the last column changes fastest. */
export const linesOf = ({ columns }: Study): string[][] =>
  columns.reduce<string[][]>(
    (lines, column) => lines.flatMap((line) => valuesOf(column).map((value) => [...line, value])),
    [[]],
  )

/** Each site adds discrete Laplace noise. 2.2 standard deviations cover 95 % of any such sum. */
export function marginOfSum(epsilons: readonly number[]): number {
  const ratios = epsilons.map((epsilon) => Math.exp(-epsilon))
  const variance = ratios.reduce((sum, ratio) => sum + (2 * ratio) / (1 - ratio) ** 2, 0)
  return Math.ceil(2.2 * Math.sqrt(variance))
}

export const marginOf = (epsilon: number, sites: number): number =>
  marginOfSum(Array<number>(sites).fill(epsilon))

/** A count below k has empty cells. */
export function seriesCsv({ columns }: Study, { lines, weeks, margin }: StudySeries): string {
  const header = ['week_start', ...columns.map(({ name }) => name), 'count', 'low', 'high']
  const rows = weeks.flatMap(({ start, counts }) =>
    counts.map((count, at) => {
      const band =
        count === null ? ['', '', ''] : [count, Math.max(0, count - margin), count + margin]
      return [start, ...lines[at]!, ...band.map(String)]
    }),
  )
  return [header, ...rows].map((row) => formatCsvRecord(row)).join('')
}

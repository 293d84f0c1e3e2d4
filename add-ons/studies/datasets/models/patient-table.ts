/** Describes the analysed patients of all sites: the first table of a paper. */
import type { CategorySummary, NumberSummary, PatientTable } from '../../client/model-types.ts'
import type { Analysis } from './analyses.ts'
import type { Channel, Exchange } from './channel.ts'
import type { Counts } from './counts.ts'
import { total } from './matrix.ts'
import { roundingStep, roundTo } from './rounding.ts'
import { isLevel, type Variable } from './variables.ts'

/** A numeric column's exact mean and sample standard deviation. */
interface Moments {
  readonly column: string
  readonly mean: number
  readonly standardDeviation: number
}

/** The counts have passed their checks, so each category has k patients, and each number varies. */
export function* describePatients(
  channel: Channel,
  { study, described }: Analysis,
  counts: Counts,
): Exchange<PatientTable> {
  const { patients, variables } = counts
  const numbers = variables.filter((each) => !isLevel(each) && described.includes(each.column))
  const moments = yield* sumMoments(channel, numbers, patients)
  const { kind, outcome } = study.model!
  const days = kind === 'cox' ? moments.find(({ column }) => column === outcome) : undefined
  const columns = described
    .filter((column) => column !== days?.column)
    .map((column) => {
      const number = moments.find((each) => each.column === column)
      return number ? summarizeNumber(number, patients) : summarizeCategory(column, counts)
    })
  if (days === undefined) return { columns }
  const errorOfSum = days.standardDeviation * Math.sqrt(patients)
  const personDays = roundTo(days.mean * patients, roundingStep(errorOfSum))
  return { columns, followUp: { ...summarizeNumber(days, patients), personDays } }
}

function* sumMoments(
  channel: Channel,
  numbers: readonly Variable[],
  patients: number,
): Exchange<Moments[]> {
  const means = yield* channel.sum(numbers.map(({ values }) => total(values) / patients))
  // Deviations are divided by the public range, so that their squares fit a fixed-point number.
  const squares = yield* channel.sum(
    numbers.map(({ values, range }, at) =>
      total(values.map((value) => ((value - means[at]!) / range) ** 2)),
    ),
  )
  return numbers.map(({ column, range }, at) => ({
    column,
    mean: means[at]!,
    standardDeviation: range * Math.sqrt(squares[at]! / (patients - 1)),
  }))
}

function summarizeNumber(
  { column, mean, standardDeviation }: Moments,
  patients: number,
): NumberSummary {
  const roundedTo = roundingStep(standardDeviation / Math.sqrt(patients))
  return {
    column,
    mean: roundTo(mean, roundedTo),
    standardDeviation: roundTo(standardDeviation, roundedTo),
    roundedTo,
  }
}

function summarizeCategory(column: string, { variables }: Counts): CategorySummary {
  const levels = variables
    .filter((each) => each.column === column)
    .map(({ level, patients }) => ({ level: level!, patients: patients! }))
  return { column, levels }
}

/** Checks a model's numeric columns, whose bounds and step can turn them into flags for a few patients. */
import type { Study } from '../../client/study-types.ts'
import { studyError } from '../errors.ts'
import type { Channel, Exchange } from './channel.ts'
import { total, type Vector } from './matrix.ts'
import { isFew, type Variable } from './variables.ts'

/** How many values are not among the `common` most common. The sum over sites is a lower bound for all. */
function countBeyond(values: Vector, common: number): number {
  const sizes = [...Map.groupBy(values, (value) => value).values()].map(({ length }) => length)
  return total(sizes.sort((a, b) => b - a).slice(common))
}

/** Throws `STUDY_MODEL_SMALL` for a number that is nearly constant, or nearly equal to another. */
export function* demandDistinctNumbers(
  channel: Channel,
  { privacy: { k } }: Study,
  numbers: readonly Variable[],
): Exchange<void> {
  const pairs = numbers.flatMap((b, at) => numbers.slice(0, at).map((a) => ({ a, b })))
  const own = [
    ...numbers.map(({ values }) => countBeyond(values, 1)),
    ...pairs.map(({ a, b }) => a.values.filter((value, at) => value !== b.values[at]).length),
  ]
  const totals = yield* channel.sum(own.map((count) => Math.min(k, count)))
  const few = `fewer than k = ${k} patients`
  const constant = numbers.find((_, at) => totals[at]! < k)
  if (constant !== undefined)
    throw studyError(
      'STUDY_MODEL_SMALL',
      `${constant.name} varies for ${few}; check its bounds and step`,
    )
  const twins = pairs.find((_, at) => isFew(totals[numbers.length + at]!, k))
  if (twins !== undefined)
    throw studyError(
      'STUDY_MODEL_SMALL',
      `${twins.a.name} and ${twins.b.name} differ for ${few}; remove one`,
    )
}

/**
 * Returns the levels `low` and `high` of each number that has two values for all but fewer than k
 * patients. Such a number is a flag, and must pass the same checks. The two values need not be its
 * bounds, so the mean divides them. That mean tells the sites little more than a flag's count.
 */
export function* levelsOfNumbers(
  channel: Channel,
  { model, privacy: { k } }: Study,
  numbers: readonly Variable[],
  patients: number,
): Exchange<Variable[]> {
  // The days of a Cox model only order its patients, and its events are levels already.
  const fitted = numbers.filter(({ column }) => model!.kind !== 'cox' || column !== model!.outcome)
  const beyond = yield* channel.sum(fitted.map(({ values }) => Math.min(k, countBeyond(values, 2))))
  const flags = fitted.filter((_, at) => beyond[at]! < k)
  if (flags.length === 0) return []
  const means = yield* channel.sum(flags.map(({ values }) => total(values) / patients))
  return flags.flatMap(({ column, values }, at) => {
    const cells = values.map((value) => (value > means[at]! ? 'high' : 'low'))
    return ['low', 'high'].map((level) => ({
      name: `${column}=${level}`,
      column,
      level,
      range: 1,
      values: cells.map((cell) => Number(cell === level)),
    }))
  })
}

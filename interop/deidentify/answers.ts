/** The questions that a steward must answer before Safe Harbor covers a column, and her answers. */
import type { ColumnReview } from './column-filter.ts'
import type { Declaration } from './declaration.ts'
import type { Mapping } from './mapping.ts'
import type { Concern } from './proposal-concerns.ts'
import { parseNumber } from './value-tally.ts'

/** Release the column as it is, leave it out, or convert it to ages or years. */
export type Answer = 'keep' | 'leave-out' | 'age' | 'year'

/** It holds cells of the table, so it belongs on the steward's screen and in no file. */
export interface ColumnQuestion {
  readonly name: string
  /** The heading or element that the column is read from. */
  readonly heading: string
  readonly examples: readonly string[]
  /** Whether its cells are numbers that are not converted yet. */
  readonly isNumeric: boolean
  /** What the mapping allows if she keeps the column. */
  readonly declaration: Declaration
  readonly concern: Concern | undefined
}

/** What is known of a column after a run. */
export interface ColumnEvidence {
  readonly examples: readonly string[]
  /** The proposed declaration, even if a concern withholds it from the proposed mapping. */
  readonly proposal: Declaration
}

export const EXAMPLES_MAX = 8

/** One question for each column that needs review or is not confirmed, in the mapping's order. */
export function listQuestions(
  { columns }: Mapping,
  reviews: readonly ColumnReview[],
  evidence: readonly ColumnEvidence[],
): ColumnQuestion[] {
  return columns.flatMap((column, at) => {
    const { name, path, take, isConfirmed } = column
    const review = reviews.find((each) => each.name === name)
    if (review === undefined && isConfirmed) return []
    const { examples, proposal } = evidence[at]!
    const { system, unit, range } = { ...column, ...proposal }
    const declaration = {
      ...(system !== undefined && { system }),
      ...(unit !== undefined && range !== undefined && { unit, range }),
      values: [...(column.values ?? []), ...(proposal.values ?? [])],
    }
    const isNumeric =
      (take === 'text' || take === 'number') &&
      examples.every((cell) => parseNumber(cell) !== undefined)
    const heading = path.map((step) => step.name).join('.')
    return { name, heading, examples, isNumeric, declaration, concern: review?.concern }
  })
}

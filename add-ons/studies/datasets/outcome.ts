/** What the engine is asked about one patient, and what it answers. */
import type { VALUE_WARNINGS } from './criteria.ts'
import type { PatientFacts } from './facts.ts'

export const DOUBTS = {
  uncoded:
    'some records were passed over that could change the result, because they have no code of its code systems',
  'near-match':
    'some results were passed over that could change the rows, because their answer or unit may be a listed one in another form',
  unvisited:
    'the answer is open for some patients, who have no dated visit with which their observation could begin',
  contradicted:
    'a record counts although a later one refutes it, or says that the medicine is not taken',
  incomparable:
    'the answer is open for some patients, whose result is a limit or in a unit that cannot be converted',
  unfinished:
    'the answer is open for some patients, whose charts need too many comparisons; narrow the windows',
} as const

/** Days as `YYYY-MM-DD`, both included. Without an index event, ages are those on `until`. */
export interface Period {
  readonly since?: string | undefined
  readonly until: string
}

export interface ValueWarning {
  readonly column: string
  readonly reason: keyof typeof VALUE_WARNINGS
  readonly isEmpty: boolean
}

export interface Outcome {
  /** Set if the patient is in the cohort. */
  readonly row?: string[]
  /** The day of that patient's index event. It stays inside the custodian. */
  readonly indexDay?: string
  /** Without a row, the first of `stepsOf(study)` that the patient fails. */
  readonly removedBy?: string
  /** That step could not be decided, because a record lacks an exact day. */
  readonly isUndecided?: boolean
  /** The study's codes that an event of the right kind has, whatever its date. */
  readonly matched: string[]
  /** The paths of those of `leavesOf(study)` that match an event, whatever its date. */
  readonly met: string[]
  /** Why the answer to one of those criteria may be wrong. Absent if there is no reason. */
  readonly doubts?: readonly { readonly path: string; readonly reason: keyof typeof DOUBTS }[]
  /** The cells of the row for which a record could not be used. */
  readonly warnings: ValueWarning[]
}

/**
 * With `period.since`, only `cohort.lacks` and columns of kind `presence` look further back.
 * `carried` are those of the study's variants that the patient has.
 */
export type Engine = (chart: PatientFacts, period: Period, carried?: readonly string[]) => Outcome

/** The numbers that one patient adds to the sums which a model releases. */
import type { Analysis } from '../analyses.ts'
import type { Vector } from '../matrix.ts'
import { isLevel, patientsAtRisk, valuesByPatient } from '../variables.ts'
import type { RowsByPatient, Variable } from '../variables.ts'
import type { ReleasedValues, VariableRole } from './released.ts'

/** Derives some of a patient's summands from her variables. */
export type Summands = (row: Vector, roles: readonly VariableRole[]) => Vector

/** Every variable, the events too. */
export const allVariables: Summands = (row) => row

/** The variables without the events, which differ by one between many harmless models. */
export const summedColumns: Summands = (row, roles) => row.filter((_, at) => roles[at] !== 'event')

export const linearOutcome: Summands = (row, roles) =>
  row.filter((_, at) => roles[at] === 'linear outcome')

/** The outcome of a linear model within each category, whose sums its coefficients give. */
export const outcomeByCategory: Summands = (row, roles) => {
  const outcome = row[roles.indexOf('linear outcome')]
  if (outcome === undefined) return []
  const levels = row.filter((_, at) => roles[at] === 'level')
  return [outcome, ...levels.map((level) => level * outcome)]
}

/** What a site keeps of an analysis. The variables must have been made from these rows. */
export function toReleasedValues(
  analysis: Analysis,
  rows: RowsByPatient,
  variables: readonly Variable[],
): ReleasedValues {
  return {
    rows: valuesByPatient(rows, variables),
    roles: variables.map((variable) => roleIn(analysis, variable)),
    atRisk: patientsAtRisk(analysis.study, rows),
  }
}

function roleIn({ study, described }: Analysis, variable: Variable): VariableRole {
  const { kind, outcome } = study.model!
  if (variable.column !== outcome) return isLevel(variable) ? 'level' : 'number'
  if (kind === 'linear') return 'linear outcome'
  // The days of a Cox model are summed only for the follow-up time in its table of patients.
  return !isLevel(variable) && described.includes(outcome) ? 'number' : 'event'
}

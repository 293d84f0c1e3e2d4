/** The rules for a study file with a `model`. */
import type { StudyModel } from '../../client/model-types.ts'
import type { Study, StudyColumn } from '../../client/study-types.ts'
import { demand } from '../check-criteria.ts'
import { parameterCount } from './variables.ts'

const PARAMETERS_MAX = 40
const OUTCOMES: Readonly<Record<StudyModel['kind'], readonly StudyColumn['kind'][]>> = {
  linear: ['measurement', 'age'],
  logistic: ['presence', 'variant'],
  cox: ['days'],
}

/** Throws `STUDY_INVALID`. */
export function checkModel(study: Study, { kind, outcome }: StudyModel): void {
  const { columns, series, reward, privacy } = study
  for (const [field, value] of Object.entries({ series, reward, 'privacy.l': privacy.l }))
    demand(value === undefined, field, 'cannot be combined with a model')
  const kinds = OUTCOMES[kind]
  demand(
    columns.some((column) => column.name === outcome && kinds.includes(column.kind)),
    'model.outcome',
    `must name a column of the kind ${kinds.join(' or ')} for a ${kind} model`,
  )
  demand(columns.length > 1, 'columns', 'need a covariate beside the outcome')
  for (const [at, column] of columns.entries()) {
    const isUsable = column.kind !== 'days' || column.name === outcome
    demand(isUsable, `columns.${at}`, 'is of the kind days, which cannot be a covariate')
  }
  const count = parameterCount(study)
  demand(
    count <= PARAMETERS_MAX,
    'columns',
    `give ${count} parameters; the limit is ${PARAMETERS_MAX}`,
  )
}

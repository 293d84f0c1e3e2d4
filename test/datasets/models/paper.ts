// A study as a paper has it, on three hospitals of 45 patients.
import { withCells } from './hospitals.ts'
import { flag, measurement, patientsOf, studyOf } from './patients.ts'

const category = (name) => ({ name, event: 'diagnosis', codes: flag(name).codes })
const WEIGHT = { name: 'weight', kind: 'category', categories: ['obese', 'over'].map(category) }
export const PRESSURE = measurement('pressure', { min: 60, max: 260, step: 1 })

/** Eight lack an HbA1c, one lacks a blood pressure, and 1, 1 and 2 of the sites' patients are 25. */
export const COHORT = withCells(patientsOf(5, 45)).map((each, at) => ({
  ...each,
  age: [1, 46, 91, 92].includes(at) ? 25 : each.age,
  hba1c: at % 17 === 0 ? undefined : each.hba1c,
  pressure: at === 3 ? undefined : 110 + ((at * 37) % 61),
  weight: ['obese', 'over', 'none'][at % 3],
}))

const COVARIATES = ['age', 'sex', 'hba1c', 'weight']

export const PAPER = studyOf('cox', {
  name: 'paper',
  more: [WEIGHT, PRESSURE, flag('ill')],
  model: {
    kind: 'cox',
    outcome: 'infarction',
    covariates: COVARIATES,
    references: { weight: 'none' },
    sensitivity: [
      { name: 'with-pressure', covariates: [...COVARIATES, 'pressure'] },
      { name: 'from-30', where: [{ column: 'age', min: 30 }] },
      { name: 'odds', kind: 'logistic', outcome: 'ill', siteIntercepts: true },
      { name: 'sugar', kind: 'linear', outcome: 'hba1c', siteIntercepts: true },
    ],
  },
})

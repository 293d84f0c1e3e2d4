/** The cohort counts' part of the gateway's configuration. */
import { Type } from 'typebox'
import { CLOSED } from '../../primitives/closed-object.ts'

const budget = (value: number, description: string) =>
  Type.Number({ minimum: 0, maximum: 1e6, default: value, description })

export const cohortCountsSchema = Type.Object(
  {
    epsilon: Type.Number({
      minimum: 0.001,
      maximum: 10,
      default: 0.5,
      description: "The ε that each new count of a study's cohort costs. Less means more noise.",
    }),
    memberBudget: budget(10, "The ε that one institution's researchers may ever spend."),
    totalBudget: budget(0, 'The ε that all institutions may ever spend. Counts are off at 0.'),
  },
  { ...CLOSED, default: {} },
)

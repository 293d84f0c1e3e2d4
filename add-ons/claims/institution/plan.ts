/** Reads a payer's plan file, which is YAML or JSON. */
import { Compile } from 'typebox/compile'
import { parseYaml } from '../../../host/yaml.ts'
import { invalidPlan, planFileSchema, planOf, type Plan, type PlanFile } from '../interop/plan.ts'
import { SteleError } from '../../../primitives/error.ts'

export const PLAN_LENGTH_MAX: number = 1024 * 1024
const compiled = Compile(planFileSchema)

/** Throws `CLAIM_PLAN_INVALID`. */
export function readPlan(text: string): Plan {
  if (text.length > PLAN_LENGTH_MAX) throw invalidPlan('the plan', 'is longer than 1 MiB')
  return planOf(parse(text))
}

function parse(text: string): PlanFile {
  try {
    return parseYaml<PlanFile>(planFileSchema, compiled, text, '', 'failsafe')
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    const { path: _, ...details } = error.details
    const message = error.message.replace('configuration file', 'plan')
    throw new SteleError({ code: 'CLAIM_PLAN_INVALID', message, details })
  }
}

import { createCodeFinder } from '../labels/codes.ts'
import { createLabeller } from '../labels/labeller.ts'
import { highest, type Confidentiality } from '../labels/verdict.ts'
import type { Coding } from './codings.ts'
import type { JsonObject } from './json.ts'
import type { Sensitivity } from './sensitivity-table.ts'

export type { Sensitivity } from './sensitivity-table.ts'
export { PROVIDER_TYPES as DIRECTORY_TYPES } from '../labels/elements.ts'
export { compareConfidentiality, CONFIDENTIALITY_LEVELS, type Confidentiality } from '../labels/verdict.ts'

export interface SensitivityVerdict {
  readonly confidentiality: Confidentiality
  /** Categories found, ascending by name, without repeats. */
  readonly sensitivities: readonly Sensitivity[]
}

const labeller = createLabeller()
const findCode = createCodeFinder([])

/**
 * The level and categories of one resource on its own, with the labeller's defaults. An attachment that names a Binary is left to the caller.
 * High-water mark, never lowered: a label `N` on a resource with an HIV code does not open it.
 */
export function judgeSensitivity(resourceType: string, resource: JsonObject): SensitivityVerdict {
  const { confidentiality, sensitivities } = labeller.judge(resourceType, resource, (url) => /(?:^|\/)Binary\/|^urn:/.test(url))
  return { confidentiality, sensitivities }
}

/** What the sender's own labels ask for. */
export function judgeLabels(resource: JsonObject): SensitivityVerdict {
  const { confidentiality, sensitivities } = labeller.judgeLabels(resource)
  return { confidentiality, sensitivities }
}

/** The category of one code, if it has one, however its sender writes it: ICD-10 in either case, with dots or without; a system by its address or its OID. */
export function sensitivityOf({ system, code }: Coding): Sensitivity | undefined {
  return findCode(system, code, 'other')[0]?.sensitivity
}

/** The union of several verdicts: highest level, all categories. */
export function joinVerdicts(a: SensitivityVerdict, b: SensitivityVerdict): SensitivityVerdict {
  return {
    confidentiality: highest(a.confidentiality, b.confidentiality),
    sensitivities: [...new Set([...a.sensitivities, ...b.sensitivities])].sort(),
  }
}

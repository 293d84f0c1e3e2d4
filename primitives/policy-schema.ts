/** The Cedar schema that policies are written against. */
import { LICENCES, ROLES, SPECIALTIES } from './calls/attributes.ts'
import { ACTIONS, COARSE_CLASSES, CONFIDENTIALITIES } from './calls/labels.ts'
import { SEARCH_FIELDS } from './calls/policy.ts'
import type { DeclaredAttribute } from './calls/policy.ts'
import { PURPOSES } from './calls/purposes.ts'

/** The value of an attribute that is not certified. Attributes are never absent. */
export const NONE = 'none'

/** The entity type of an attribute's values: `role` has values of type `Role`. */
export function entityType(attribute: string): string {
  return attribute.charAt(0).toUpperCase() + attribute.slice(1)
}

/** Attribute → every value that it can have. */
export function vocabulary(declared: readonly DeclaredAttribute[]): Map<string, readonly string[]> {
  return new Map<string, readonly string[]>([
    ['role', [NONE, ...Object.keys(ROLES)]],
    ['specialty', [NONE, ...Object.keys(SPECIALTIES)]],
    ['licence', [NONE, ...Object.keys(LICENCES)]],
    ...declared.map(({ name, values }) => [name, [NONE, ...values]] as const),
    ['class', COARSE_CLASSES],
    ['level', CONFIDENTIALITIES],
    ['field', SEARCH_FIELDS],
    ['purpose', PURPOSES],
    ['action', [...ACTIONS, 'search']],
  ])
}

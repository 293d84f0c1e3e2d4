/** The consortium's policy as genesis and the ledger hold it, and its limits. */
import { array, oneOf, struct, text } from '../codec.ts'
import type { Infer } from '../codec.ts'

/** What applies to a patient who has recorded no consent (IHE Privacy Consent on FHIR). */
export const IMPLICIT_POLICIES = ['deny', 'basic-normal', 'all-normal', 'break-glass-only'] as const
export type ImplicitPolicy = (typeof IMPLICIT_POLICIES)[number]

/** What an encrypted search can look for. */
export const SEARCH_FIELDS = ['type', 'code', 'category', 'date', 'identifier'] as const
export type SearchField = (typeof SEARCH_FIELDS)[number]

/**
 * Part of consensus. They bound the engine's time and stack depth
 * (docs/reference/records/policy.md).
 */
export const POLICY_LIMITS = {
  /** Of the rules, without comments. */
  characters: 32_768,
  rules: 128,
  tokens: 6000,
  /** Brackets inside one another. */
  nesting: 12,
  /** Operators in one expression, added to those of the expressions around it. */
  operators: 64,
  /** Of a name or a quoted string. */
  word: 64,
  attributes: 8,
  values: 64,
} as const

export const ATTRIBUTE_NAME = /^[a-z][a-zA-Z0-9]{0,23}$/
export const ATTRIBUTE_VALUE = /^[a-z0-9][a-z0-9-]{0,23}$/

export const attributeName = text({ max: 24, pattern: ATTRIBUTE_NAME })
export const attributeValue = text({ max: 24, pattern: ATTRIBUTE_VALUE })

const declaredAttribute = struct({
  name: attributeName,
  values: array(attributeValue, { min: 1, max: POLICY_LIMITS.values }),
})
export type DeclaredAttribute = Infer<typeof declaredAttribute>

/** What the members vote on. `text` holds Cedar rules, without comments. */
export const consortiumPolicy = struct({
  text: text({ max: POLICY_LIMITS.characters }),
  implicit: oneOf(...IMPLICIT_POLICIES),
  attributes: array(declaredAttribute, { max: POLICY_LIMITS.attributes }),
})
export type ConsortiumPolicy = Infer<typeof consortiumPolicy>

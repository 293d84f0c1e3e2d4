/** The values that a FHIR search by token compares. */
import { asList, asObject, asText } from './json.ts'

/**
 * A system and a code. An undefined part matches anything. An empty system matches only a value
 * that has none.
 */
export interface Token {
  readonly system: string | undefined
  readonly code: string | undefined
}

/** Lists the tokens of a code, Coding, CodeableConcept or Identifier. A bare code has no system. */
export function tokensOf(value: unknown): Token[] {
  if (typeof value === 'string' || typeof value === 'boolean')
    return [{ system: undefined, code: String(value) }]
  const { coding, system, code, value: identifier } = asObject(value) ?? {}
  if (coding !== undefined) return asList(coding).flatMap(tokensOf)
  const text = asText(code) ?? asText(identifier)
  return text === undefined ? [] : [{ system: asText(system) ?? '', code: text }]
}

/** Whether a value's token is one that a search wants. */
export const isWantedToken = (wanted: Token, { system, code }: Token): boolean =>
  (wanted.code === undefined || wanted.code === code) &&
  (wanted.system === undefined || system === undefined || wanted.system === system)

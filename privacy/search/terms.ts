/** The one spelling of each term, shared by those who index and those who search. */
import type { SearchField } from '../../primitives/calls/policy.ts'
import { codeSystemUri } from '../../primitives/terminology/code-systems.ts'
import { searchError } from './errors.ts'
import type { Term } from './segment.ts'

export const TERM_CHARACTERS_MAX = 512

/** Every record has it, so that a date range can be searched alone. */
export const ANY_RECORD: Term = { field: 'date', value: 'any' }

/** Stands for whichever system the searched hospital has a patient's number in. */
export const OWN_NUMBER_SYSTEM = 'urn:stele:own-number'

const ICD = /^http:\/\/(hl7\.org\/fhir\/sid\/icd-|fhir\.de\/CodeSystem\/\w+\/icd-)/

const isUsable = (text: string): boolean =>
  text !== '' && text.length <= TERM_CHARACTERS_MAX && text.isWellFormed() && !/\p{Cc}/u.test(text)

const canonicalSystem = (system: string): string => codeSystemUri(system.trim()) ?? system.trim()

/** ICD codes are compared without their dot, in capitals. */
const canonicalCode = (system: string, code: string): string =>
  ICD.test(system) ? code.trim().replaceAll('.', '').toUpperCase() : code.trim()

/** A letter and a digit come first, so no number and no LOINC code has this shape. */
const ICD_SHAPE = /^[A-Z]\d[A-Z\d]{1,2}\.?[A-Z\d]{0,4}$/i

/** Without a system, only its shape can tell that a code may be from ICD. */
const bareCode = (code: string): string =>
  ICD_SHAPE.test(code) ? code.replace('.', '').toUpperCase() : code

/** Identifiers are compared without case, spaces and hyphens, as people type them. */
const canonicalIdentifier = (value: string): string =>
  value.normalize('NFKC').replaceAll(/[\s-]/g, '').toUpperCase()

/**
 * The terms under which a coding is found: with its system, and without. An ICD code is also found
 * by each prefix of three or more characters. A coding that nobody could search for has none.
 */
export function codingTerms(field: 'code' | 'category', written: string, code: string): Term[] {
  const system = canonicalSystem(written)
  const whole = canonicalCode(system, code)
  const prefixesOf = (text: string): string[] =>
    ICD.test(system)
      ? [text, ...Array.from({ length: text.length - 3 }, (_, i) => text.slice(0, 3 + i))]
      : [text]
  if (!isUsable(whole) || !isUsable(`${system}|${whole}`)) return []
  const values = [
    ...(system === '' ? [] : prefixesOf(whole).map((each) => `${system}|${each}`)),
    ...[...prefixesOf(code.trim()), ...prefixesOf(whole)].map((each) => `|${bareCode(each)}`),
  ]
  return [...new Set(values)].map((value) => ({ field, value }))
}

export const typeTerms = (type: string): Term[] =>
  isUsable(type) ? [{ field: 'type', value: type }] : []

/** An identifier without a system is not indexed: two hospitals can use the same number. */
export function identifierTerms(system: string, value: string): Term[] {
  const parts = [canonicalSystem(system), canonicalIdentifier(value)]
  const joined = parts.join('|')
  return [...parts, joined].every(isUsable) ? [{ field: 'identifier', value: joined }] : []
}

/** Reads `Observation`, `system|code`, `code` or `system|identifier`. Throws `SEARCH_TERM_INVALID`. */
export function parseTerm(field: string, text: string): Term {
  const refuse = (rule: string): never => {
    throw searchError('SEARCH_TERM_INVALID', `the ${field.slice(0, 32)} ${rule}`, { field, rule })
  }
  if (
    !(['type', 'code', 'category', 'identifier'] satisfies SearchField[]).some((f) => f === field)
  )
    return refuse('is not a field; the fields are type, code, category and identifier')
  if (typeof text !== 'string' || !isUsable(text.trim()))
    return refuse(`must be 1 to ${TERM_CHARACTERS_MAX} characters of plain text`)
  if (field === 'type') {
    const type = text.trim()
    return /^[A-Z][A-Za-z]*$/.test(type)
      ? { field, value: type }
      : refuse('must be a FHIR resource type, such as Observation')
  }
  const bar = text.indexOf('|')
  const system = bar === -1 ? '' : text.slice(0, bar)
  const value = text.slice(bar + 1)
  if (field === 'identifier')
    return identifierTerms(system, value)[0] ?? refuse('must have the form system|value')
  return (
    codingTerms(field as 'code' | 'category', system, value)[0] ??
    refuse('must have the form system|code, or be a code')
  )
}

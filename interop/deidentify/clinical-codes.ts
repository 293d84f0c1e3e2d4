/** Recognises the codes of known clinical systems, which may be released however rare they are. */
import { asObject, asText, type JsonObject } from '../fhir/json.ts'
import { normaliseSystem } from '../labels/code-systems.ts'
import { valuesAlong, type PathStep } from './path.ts'

const CODE_FORMATS: ReadonlyMap<string, RegExp> = new Map([
  ['snomed', /^[1-9]\d{2,14}[01]0\d$/],
  ['loinc', /^(?:L[AP])?\d{1,6}-\d$/],
  ['rxnorm', /^\d{1,7}$/],
  ['atc', /^[A-Z]\d\d(?:[A-Z]{1,2}|[A-Z]{2}\d\d)?$/],
  ['cpt', /^(?:\d{4}[\dFTU]|[A-Z]\d{4})$/],
  ['icd-9', /^(?:\d{2,3}|V\d\d|E\d{3})(?:\.?\d\d?)?$/],
  ['icd-9-procedures', /^\d\d(?:\.?\d\d?)?$/],
  ['icd-10', /^[A-Z]\d[\dA-Z](?:\.?[\dA-Z]{1,4})?$/],
  ['icd-10-pcs', /^[\dA-HJ-NP-Z]{7}$/],
  ['icd-11', /^[\dA-Z][A-Z]\d[\dA-Z](?:\.[\dA-Z]{1,2})?$/],
  ['cvx', /^\d{1,3}$/],
  ['ndc', /^(?:\d{10,11}|\d{4,5}-\d{3,4}-\d\d?)$/],
  ['cdc-race', /^\d{4}-\d$/],
])
export const CLINICAL_SYSTEMS: readonly string[] = [...CODE_FORMATS.keys()]

/** The systems for which `normaliseSystem` has no short name. */
const SYSTEMS_BY_URI: ReadonlyMap<string, string> = new Map([
  ['http://hl7.org/fhir/sid/cvx', 'cvx'],
  ['http://hl7.org/fhir/sid/ndc', 'ndc'],
  ['urn:oid:2.16.840.1.113883.6.238', 'cdc-race'],
])
const HL7_TERMINOLOGY = 'http://terminology.hl7.org/CodeSystem/'
const HL7_CODE = /^(?:[A-Z]{1,12}|[a-z]{1,16}(?:-[a-z]{1,16}){0,3})$/
/** FHIR binds these elements to its own codes, so they name no system. */
const BOUND_ELEMENTS: ReadonlyMap<string, RegExp> = new Map([
  ['gender', /^(?:male|female|other|unknown)$/],
  ['comparator', /^[<>]=?$/],
  ['status', HL7_CODE],
  ['intent', HL7_CODE],
])

/** Whether the text is a well-formed code of the system, or several that `|` or `;` separates. */
export function isCodeIn(system: string | undefined, text: string): boolean {
  const format = CODE_FORMATS.get(system ?? '')
  return format !== undefined && text.split(/[|;]/).every((code) => format.test(code.trim()))
}

/** Whether a value at this path of a resource is a known code. A display is text, not a code. */
export function isFhirCode(
  resource: JsonObject,
  path: readonly PathStep[],
  value: unknown,
): boolean {
  if (typeof value !== 'string') return typeof value === 'boolean'
  const element = path.at(-1)?.name ?? ''
  if (element !== 'code') return BOUND_ELEMENTS.get(element)?.test(value) ?? false
  return valuesAlong(resource, path.slice(0, -1))
    .map(asObject)
    .some((coding) => {
      if (coding?.['code'] !== value) return false
      const uri = asText(coding['system']) ?? ''
      if (uri.startsWith(HL7_TERMINOLOGY) && HL7_CODE.test(value)) return true
      return isCodeIn(SYSTEMS_BY_URI.get(uri) ?? normaliseSystem(uri), value)
    })
}

/** Suggests a system for a column's distinct values. It counts only once a steward declares it. */
export function suggestSystem(heading: string, texts: readonly string[]): string | undefined {
  const candidates = [normaliseSystem(heading)]
  // Record numbers can have the format of a code, but they have one length and no dot. So unless
  // the heading names the system, ICD-10 needs some dots, and SNOMED CT several lengths.
  const codesIn = (system: string | undefined): string[] =>
    texts.filter((text) => isCodeIn(system, text))
  const dotted = codesIn('icd-10').filter((code) => code.includes('.'))
  if (dotted.length >= texts.length * 0.1) candidates.push('icd-10')
  if (new Set(codesIn('snomed').map(({ length }) => length)).size > 1) candidates.push('snomed')
  const isRound = (text: string): boolean => text.endsWith('000')
  return candidates.find((system) => {
    const codes = codesIn(system)
    const areNearlyAllCodes = codes.length > texts.length * 0.9
    const areFewRound = codes.filter(isRound).length * 2 < codes.length
    return areNearlyAllCodes && areFewRound
  })
}

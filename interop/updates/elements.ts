/** Reads the elements that identify a resource, whatever its type. */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { hasEventTime } from './event-time.ts'
import { withSentUnits } from './sent-units.ts'
import type { Resource } from './view.ts'

const CONCEPT_ELEMENTS = [
  'code',
  'vaccineCode',
  'medicationCodeableConcept',
  'relationship',
  'type',
]
const TIME_PATHS = ['effective', 'performed', 'occurrence'].flatMap((name) => [
  `${name}DateTime`,
  `${name}Period.start`,
])

/** Matches the system and the code of a UCUM unit in a Quantity's JSON. */
const UNIT_CODE = /,"system":"http:\/\/unitsofmeasure\.org","code":"[^"]*"/g

export const typeOf = (resource: Resource): string => resource['resourceType'] as string
export const idOf = (resource: Resource): string => resource['id'] as string
export const isEqual = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b)

/** The concept that says what a resource is about, or else its description. */
export const conceptOf = (resource: Resource): unknown =>
  resource[CONCEPT_ELEMENTS.find((each) => each in resource) ?? 'description']

/** The sender's own code, or else its words. A specimen has its number instead. */
export function codeOf(resource: Resource): string {
  if (typeOf(resource) === 'Specimen') return textAt(resource, 'identifier.value')
  const concept = conceptOf(resource)
  return textAt(concept, 'coding.code') || textAt(concept, 'text').toLowerCase()
}

/** The time that the source stated, or '' if it stated none. */
export const timeOf = (resource: Resource): string =>
  hasEventTime(resource) ? '' : textAt(resource, ...TIME_PATHS, 'period.start')

/** Parses a FHIR time into milliseconds, or gives undefined. */
export const msOf = (time = ''): number | undefined => Date.parse(time) || undefined

/**
 * Whether two resources state the same instant, or the same clock time with one of them in UTC. A
 * time without an offset is stored as UTC until its sender gets a time zone.
 */
export function isSameTime(a: Resource, b: Resource): boolean {
  const one = timeOf(a)
  const other = timeOf(b)
  if (msOf(one) === msOf(other)) return true
  return one.endsWith('Z') !== other.endsWith('Z') && one.slice(0, 19) === other.slice(0, 19)
}

/**
 * Turns an identifier into text to compare, which the rules call a number. A placer and a filler
 * may count in one namespace, so the kind is part of the number.
 */
export function numberOf(identifier: unknown): string {
  const kind = /^(?:PLAC|FILL)$/.exec(textAt(identifier, 'type.coding.code'))?.[0] ?? ''
  const number = `${kind}${textAt(identifier, 'system')}|${textAt(identifier, 'value')}`
  // Release 0.2.0 stored a C-CDA id under 2.25 without a system, so its OID becomes the system
  // here.
  return number.replace(/^\|(2\.25\.[\d.]+):/, 'urn:oid:$1|')
}

/** Lists a resource's identifiers in the form of `numberOf`. */
export const numbersOf = (resource: Resource): string[] =>
  ['identifier', 'masterIdentifier'].flatMap((name) => valuesAt(resource, name)).map(numberOf)

export const hasFillerNumber = (resource: Resource): boolean =>
  numbersOf(resource).some((number) => number.startsWith('FILL'))

/** Whether both have numbers that begin with `kind`, and share none. */
export function haveOtherNumbers(a: Resource, b: Resource, kind = ''): boolean {
  const of = (each: Resource): string[] => numbersOf(each).filter((one) => one.startsWith(kind))
  const own = of(a)
  const other = new Set(of(b))
  return own.length > 0 && other.size > 0 && !own.some((number) => other.has(number))
}

/** Whether an element of this name holds an Observation's value. */
export const isValue = (name: string): boolean => /^(?:value[A-Z]|component$)/.test(name)

/**
 * An Observation's value as text to compare, or '' if it has none. Earlier releases coded fewer
 * units, so the text has each unit as it was sent, and no UCUM code.
 */
export function valueOf(resource: Resource): string {
  const parts = Object.entries(resource).filter(([name]) => isValue(name))
  return parts.length === 0 ? '' : JSON.stringify(withSentUnits(parts)).replaceAll(UNIT_CODE, '')
}

/** An Observation's value, if it is text or a code. */
export const wordsOf = (resource: Resource): string =>
  textAt(resource, 'valueString', 'valueCodeableConcept.text', 'valueCodeableConcept.coding.code')

export const SECTION_URI = 'urn:stele:hl7v2:section'

/** The part of a narrative report that a result is, such as `IMP` (impression), or ''. */
export function sectionOf(result: Resource): string {
  const last = valuesAt(result, 'code.coding').at(-1)
  return textAt(last, 'system') === SECTION_URI ? textAt(last, 'code') : ''
}

/** Whether a Procedure with this status is a plan, or a plan that was called off. */
export const isPlanStatus = (status: unknown): boolean =>
  status === 'preparation' || status === 'not-done'

export const isVitalSign = (resource: Resource): boolean =>
  textAt(resource, 'category.coding.code') === 'vital-signs'

/** Lists the ids in the references at a path, whether they are `Type/id` or `urn:uuid:id`. */
export const citedIds = (resource: Resource, path: string): string[] =>
  valuesAt(resource, path).map((each) => textAt(each, 'reference').replace(/^.*[:/]/, ''))

export const statusConcept = (system: string, code: string): Resource => ({
  coding: [{ system: `http://terminology.hl7.org/CodeSystem/${system}`, code }],
})

/** JSON with the top-level members in order. */
export const canonical = (resource: Resource): string =>
  JSON.stringify(
    Object.fromEntries(
      Object.keys(resource)
        .sort()
        .map((key) => [key, resource[key]]),
    ),
  )

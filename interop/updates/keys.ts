/**
 * The keys under which the rules look resources up. A view indexes each resource by `keysOf`.
 *
 * A quote is a result that an order or an ADT message only repeats.
 */
import { isFiller } from '../../clinical/fillers.ts'
import { textAt, valuesAt } from '../../clinical/json.ts'
import { alertFieldOf } from './alert-fields.ts'
import {
  citedIds,
  codeOf,
  conceptOf,
  idOf,
  msOf,
  numberOf,
  numbersOf,
  timeOf,
  typeOf,
} from './elements.ts'
import type { Coding } from '../fhir/codings.ts'
import { nameKey } from './names.ts'
import { orderNumbersOf } from './order-numbers.ts'
import { digestOf, stateOf } from './state.ts'
import type { Resource } from './view.ts'

const IDENTIFIERS_MAX = 8
const CODINGS_MAX = 4
/** The types that happen at one time, unlike problems, allergies and medicines, which last. */
export const EVENT_TYPES = /^(?:Observation|DiagnosticReport|Encounter|Procedure|Immunization)$/
/** The one key of all original C-CDA documents. */
export const DOCUMENTS_KEY = 'documents'

/** The one key of the stops and holds of drugs that nobody has placed. */
export const STRAY_STOPS_KEY = 'stray stops'
/** The types that an order number identifies. */
const ORDER_TYPES = /^(?:ServiceRequest|DiagnosticReport|Medication(?:Request|Administration))$/

/** Captures the version of a converter's UUID: 5 for HL7 v2, and 8 for C-CDA. */
const CONVERTER_UUID = /^[\da-f]{8}-[\da-f]{4}-([58])[\da-f]{3}-8/

/** Tells which converter made a resource, by the UUID version of its id. Undefined if none did. */
export function originOf(resource: Resource): 'message' | 'document' | undefined {
  const version = CONVERTER_UUID.exec(idOf(resource))?.[1]
  if (version === undefined) return undefined
  if (version === '8') return 'document'
  // Other systems make version 5 UUIDs too, so a message's resource also needs a time or a state.
  if (textAt(resource, 'meta.lastUpdated') || stateOf(resource)) return 'message'
  return undefined
}

/**
 * Whether the rules never merge this resource. An original message or document, and a party such as
 * its author, are named by their content and have no versions.
 */
export function isNeverMerged(resource: Resource): boolean {
  // An appointment names its patient only as a participant.
  if (typeOf(resource) === 'Appointment') return false
  if (!('subject' in resource || 'patient' in resource)) return true
  if (typeOf(resource) !== 'DocumentReference') return false
  const system = textAt(resource, 'type.coding.system')
  return originOf(resource) === 'document' || system === 'urn:stele:hl7v2:message-type'
}

/** Keys a resource by its code within a scope, such as a report, a visit or an identifier. */
export const codeKey = (scope: string, resource: Resource): string => `${scope} ${codeOf(resource)}`
/** Keys a resource by its code and its clinical time within a scope. */
export const timeKey = (scope: string, resource: Resource): string =>
  `${codeKey(scope, resource)} ${msOf(timeOf(resource)) ?? ''}`
/** Keys a resource by each identifier. Messages and documents get separate keys. */
export const numberKeys = (resource: Resource): string[] =>
  numbersOf(resource)
    .slice(0, IDENTIFIERS_MAX)
    .map((number) => `${originOf(resource)} ${number}`)
/** Keys an order, a report or a dose by its order numbers in any spelling. A dose adds its time. */
export function orderKeys(resource: Resource): string[] {
  const type = typeOf(resource)
  if (!ORDER_TYPES.test(type) || originOf(resource) !== 'message') return []
  const isDose = type === 'MedicationAdministration'
  if (isDose && timeOf(resource) === '') return []
  const time = isDose ? ` ${msOf(timeOf(resource))}` : ''
  return [...new Set(orderNumbersOf(resource).map(({ value }) => `order ${value}${time}`))]
}
/** Keys an order by each number with its code, and with its name. They find it once it is closed. */
export function orderedKeys(resource: Resource): string[] {
  if (!typeOf(resource).endsWith('Request') || codeOf(resource) === '') return []
  const code = isFiller(textAt(conceptOf(resource), 'coding.system'), codeOf(resource))
    ? ''
    : codeOf(resource)
  const subjects = [code, nameKey(resource)].filter(Boolean)
  return orderKeys(resource).flatMap((key) => subjects.map((each) => `${key} of ${each}`))
}
/** Keys a result by its own identifier (OBX-21) within its report. */
export const instanceKeys = (group: string, result: Resource): string[] =>
  typeOf(result) === 'Observation'
    ? numberKeys(result).map((number) => codeKey(group + number, result))
    : []
/** Keys a quote by its code and time, so that the reported result finds it. */
export const quoteKey = (result: Resource): string => timeKey('quote', result)
/** Keys a result by its first coding. */
export const codingKey = (result: Resource): string =>
  `coding ${textAt(valuesAt(result, 'code.coding')[0], 'system')} ${codeOf(result)}`

/**
 * Keys a result by each of its codings. Unlike `codingKey`, these also find quotes, a document's
 * results and those written in FHIR.
 */
export const testKeys = (result: Resource): string[] =>
  valuesAt(result, 'code.coding')
    .slice(0, CODINGS_MAX)
    .map((each) => `test ${textAt(each, 'system')} ${textAt(each, 'code')}`)
    .filter(codingOfKey)

/**
 * Returns the coding in a key from `codingKey` or `testKeys`, and undefined for any other key.
 * Every release has tagged a record with its codings, so such a key needs no tag of its own.
 */
export function codingOfKey(key: string): Coding | undefined {
  const [, system, code] = /^(?:coding|test) (\S+) (.+)$/.exec(key) ?? []
  return system && code ? { system, code } : undefined
}

/** The key of the results that are `derivedFrom` the result with this id. */
export const childrenKey = (id: string): string => `from ${id}`
/** The key of the records that cite the same Encounter. */
export const visitKey = (resource: Resource): string => `visit ${citedIds(resource, 'encounter')}`

/** Lists the number keys of the documents that this document replaces. */
export const replacedKeys = (resource: Resource): string[] =>
  valuesAt(resource, 'relatesTo')
    .filter((each) => textAt(each, 'code') === 'replaces')
    .flatMap((each) => valuesAt(each, 'target.identifier'))
    .map((identifier) => `message ${numberOf(identifier)}`)

/** Lists the keys that another version of the resource is likely to share. They need no state. */
export function identityKeys(resource: Resource): string[] {
  const type = typeOf(resource)
  const numbers = numberKeys(resource)
  if (originOf(resource) === 'document' || type === 'DiagnosticReport') {
    const makeKey = EVENT_TYPES.test(type) ? timeKey : codeKey
    return numbers.map((number) => makeKey(number, resource))
  }
  if (/^(?:AllergyIntolerance|Immunization)$/.test(type)) return [...numbers, codeKey('', resource)]
  if (/^(?:Condition|Procedure)$/.test(type))
    return [...numbers, codeKey(visitKey(resource), resource)]
  if (type === 'Flag') return [`${visitKey(resource)} ${alertFieldOf(resource)}`]
  return numbers
}

/**
 * Whether a key finds the record: the record has it now, or lost it when a FHIR write changed its
 * code or time.
 */
export const isFoundByKey = (resource: Resource, key: string): boolean =>
  keysOf(resource).includes(key) || String(stateOf(resource)?.formerKeys).includes(digestOf(key))

/** Lists every key under which a view must index the resource. */
export function keysOf(resource: Resource): string[] {
  const type = typeOf(resource)
  const origin = originOf(resource)
  if (origin === 'document' && type === 'DocumentReference') return [DOCUMENTS_KEY]
  const codingKeys = type === 'Observation' ? testKeys(resource) : []
  // What no converter made, or is never merged, is found only by its codings, if it is a result.
  if (origin === undefined || isNeverMerged(resource)) return codingKeys

  // `group` stands for a result's report, and `name` for what its sender calls the record. `rival`
  // is set on a version that was kept beside the result that it contradicts.
  const { group, name, rival, isQuote, parent = '', awaits } = stateOf(resource) ?? {}
  // By these keys, a quote and the result that it repeats find each other.
  const isMessageResult = type === 'Observation' && origin === 'message'
  const makeQuoteMatchKey = isQuote ? quoteKey : codingKey
  const resultKeys = isMessageResult ? [makeQuoteMatchKey(resource), ...codingKeys] : codingKeys
  if (group !== undefined) {
    // A contradicting version is found through the result that it contradicts, not by its code.
    const matchKeys = rival ? [rival] : keysInGroup(group, resource)
    const parents = [...citedIds(resource, 'derivedFrom'), parent].filter(Boolean)
    const parentKeys = awaits ? [awaits] : parents.map(childrenKey)
    return [group, ...matchKeys, ...resultKeys, ...parentKeys]
  }

  const keys = name === undefined ? [] : [name]
  keys.push(...resultKeys, ...numberKeys(resource), ...identityKeys(resource))
  keys.push(...orderKeys(resource), ...orderedKeys(resource))
  if (isStrayStop(resource)) keys.push(STRAY_STOPS_KEY)
  for (const key of replacedKeys(resource)) keys.push(`replaces ${key}`)
  if (/^(?:Condition|Procedure|Flag)$/.test(type) && origin === 'message')
    keys.push(visitKey(resource))
  return [...new Set(keys)]
}

/** Whether a drug is stopped or held, although no sender has placed its order. */
function isStrayStop(resource: Resource): boolean {
  if (typeOf(resource) !== 'MedicationRequest') return false
  const claims = stateOf(resource)?.claims
  if (!claims || claims.some(({ fact }) => fact === 'placed')) return false
  return claims.some(({ value }) => /^(?:cancelled|stopped|on-hold)$/.test(value))
}

/** Keys a member of a report by its code, by its code and time, and by its own identifiers. */
const keysInGroup = (group: string, member: Resource): string[] => [
  codeKey(group, member),
  timeKey(group, member),
  ...instanceKeys(group, member),
]

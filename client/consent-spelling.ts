/** Finds resource types and codes in a consent that are misspelled, and so would match no record. */
import { codeSystemUri, SYSTEM_SPELLINGS } from '../primitives/terminology/code-systems.ts'
import { editDistance, nearestWord } from '../primitives/nearest-word.ts'
import { RESOURCE_TYPES } from '../primitives/terminology/resource-types.ts'
import type { TagMeaning } from '../privacy/tags.ts'

export interface Misspelling {
  readonly field: 'types' | 'codes'
  readonly rule: string
  readonly value: string
  readonly didYouMean?: string
}

/** Longer than any type or known system. Longer input is not searched for a near spelling. */
const COMPARED_LENGTH_MAX = 100
const URI = /^[a-z][a-z0-9+.-]*:\S+$/i
const OID = /^[0-2](?:\.\d+)+$/
/** URIs with a relative that differs in a letter or two, such as icd-10-ca, are left out. */
const DISTINCT_URIS = [...new Set(SYSTEM_SPELLINGS.values())].filter((uri) => !/icd|sid/i.test(uri))

export function findMisspelling({ kind, system, value }: TagMeaning): Misspelling | undefined {
  if (kind === 'type') {
    if (RESOURCE_TYPES.includes(value)) return undefined
    const rule = 'must be names of FHIR R4 resource types'
    return misspelling('types', rule, value, nearestType(value.slice(0, COMPARED_LENGTH_MAX)))
  }
  const refuse = (rule: string, uri: string | undefined): Misspelling =>
    misspelling('codes', rule, `${system}|${value}`, uri && `${uri}|${value.trim()}`)
  const known = codeSystemUri(system)
  const start = system.slice(0, COMPARED_LENGTH_MAX)
  if (!URI.test(system)) return refuse('the system must be a URI', known ?? nearestSystem(start))
  const near = DISTINCT_URIS.find((uri) => editDistance(start, uri) <= 2)
  if (known === undefined && near !== undefined) return refuse('the system is misspelled', near)
  if (value.trim() === '') return refuse('the code must not be empty', undefined)
  return value === value.trim()
    ? undefined
    : refuse('the code must not start or end with a space', system)
}

function nearestType(type: string): string | undefined {
  const starts = (name: string): boolean => name.toLowerCase().startsWith(type.toLowerCase())
  const completed = type.length < 4 ? undefined : RESOURCE_TYPES.find(starts)
  return nearestWord(type, RESOURCE_TYPES) ?? completed
}

function nearestSystem(system: string): string | undefined {
  if (OID.test(system)) return `urn:oid:${system}`
  return SYSTEM_SPELLINGS.get(nearestWord(system, [...SYSTEM_SPELLINGS.keys()]) ?? '')
}

function misspelling(
  field: Misspelling['field'],
  rule: string,
  value: string,
  didYouMean: string | undefined,
): Misspelling {
  const shown = value.slice(0, 2 * COMPARED_LENGTH_MAX)
  return { field, rule, value: shown, ...(didYouMean !== undefined && { didYouMean }) }
}

/**
 * Finds the resources that repeat the content of other records. An "original" is the stored message
 * or document from which records were converted. A letter may also quote a record in its text.
 */
import { decodeBase64 } from '../labels/attachment-text.ts'
import { PROVIDER_TYPES, SHARED_TYPES } from '../labels/elements.ts'
import type { FhirResource } from './fhir-resource.ts'
import { readCoding } from './codings.ts'
import { codePaths } from './fields.ts'
import { asObject, asText, valuesAt, type JsonObject } from './json.ts'

export const MESSAGE_TYPE_SYSTEM = 'urn:stele:hl7v2:message-type'
const ORIGINAL_MEDIA = /hl7-v2|^(?:application|text)\/(?:[\w.-]+\+)?xml\b/

/** Types that have no meaning of their own in a chart. They go with the records that cite them. */
export const CITED_TYPES: ReadonlySet<string> = new Set(['Binary', 'Medication'])

/** Types that may cite any record, which does not make a file or a drug theirs. */
export const TRAIL_TYPES: ReadonlySet<string> = new Set(['AuditEvent', 'Provenance'])

/** Only resources of these types can be an original. */
export const ORIGINAL_TYPES: ReadonlySet<string> = new Set(['Composition', 'DocumentReference'])

/** Whether a record of this type counts as made from an original that lists it. */
export const isClinicalType = (type: string): boolean =>
  type !== 'Patient' &&
  ![CITED_TYPES, TRAIL_TYPES, PROVIDER_TYPES, SHARED_TYPES].some((types) => types.has(type))

const textsAt = (json: unknown, ...paths: string[]): string[] =>
  paths.flatMap((path) => valuesAt(json, path)).flatMap((value) => asText(value) ?? [])

/** The tag of a message that made no record, because its sender's scopes did not allow that. */
export const DOCUMENT_ONLY = { system: 'urn:stele:hl7v2:document-only', code: 'scopes' } as const

export const isDocumentOnly = (json: unknown): boolean =>
  textsAt(json, 'meta.tag.system').includes(DOCUMENT_ONLY.system)

const sectionEntries = (parent: unknown): string[] =>
  valuesAt(parent, 'section').flatMap((section) => [
    ...textsAt(section, 'entry.reference'),
    ...sectionEntries(section),
  ])

/**
 * The references to what was made from a stored message, a CDA document or a FHIR document.
 * Undefined for any other resource. The visit in which a document was written is not among them.
 */
export function listedIn(json: JsonObject): string[] | undefined {
  if (json['resourceType'] === 'Composition') return sectionEntries(json)
  if (json['resourceType'] !== 'DocumentReference') return undefined
  const isOriginal =
    textsAt(json, 'type.coding.system').includes(MESSAGE_TYPE_SYSTEM) ||
    textsAt(json, 'content.attachment.contentType').some((type) => ORIGINAL_MEDIA.test(type))
  return isOriginal ? textsAt(json, 'context.related.reference') : undefined
}

/** So many codes fit among the labels of an entry, in both spellings. */
const MESSAGE_CODES_MAX = 900

/**
 * A stored message with the clinical codes of all its segments, also of those that made no record.
 */
export function withMessageCodes<Resource extends FhirResource>(resource: Resource): Resource {
  if (!resource.codes.some(({ system }) => system === MESSAGE_TYPE_SYSTEM)) return resource
  const json: unknown = JSON.parse(new TextDecoder().decode(resource.bytes))
  const codes = valuesAt(json, 'context.event.coding').flatMap((each) => readCoding(each) ?? [])
  return { ...resource, codes: [...resource.codes, ...codes.slice(0, MESSAGE_CODES_MAX)] }
}

/** Lists the members of a report, panel or List, which the narrative of a section shows too. */
export const partsOf = (json: JsonObject): string[] =>
  textsAt(json, 'result.reference', 'hasMember.reference', 'entry.item.reference')

/** Whole words and numbers in lower case, each between spaces. */
const asWords = (text: string): string =>
  ` ${(text.toLowerCase().match(/\d+(?:[.,]\d+)+|[\p{L}\p{N}]+/gu) ?? []).map(asNumber).join(' ')} `

/**
 * Normalizes a word that is a decimal. JSON drops the zeros that end a decimal, and a letter does
 * not.
 */
const asNumber = (word: string): string =>
  /^\d+[.,]\d+$/.test(word) ? String(Number(word.replace(',', '.'))) : word

/** The readable text of a Binary, or of the files inside a DocumentReference, for `quotes`. */
export function wordsOfFile(json: JsonObject): string {
  const files = [json, ...valuesAt(json, 'content.attachment')].map((each) => asObject(each) ?? {})
  const texts = files.map(({ data, contentType }) =>
    typeof data === 'string' ? decodeBase64(data, asText(contentType) ?? '').text : '',
  )
  return asWords(texts.join('\n'))
}

/** A value of this length is no "negative" or "not detected", and needs no name beside it. */
const TELLING_LENGTH = 16
/** Naming one of these states it. A report or an order that is merely named says little. */
const STATED_BY_NAME = /^(?:AllergyIntolerance|Condition|Immunization|Medication\w+|Procedure)$/
const VALUE_PATHS = [
  'valueString',
  'valueQuantity.value',
  'valueCodeableConcept.text',
  'valueCodeableConcept.coding.display',
  'component.valueQuantity.value',
  'conclusion',
]

/** Whether a file repeats what a record states, in the record's own words. */
export function quotes(words: string, record: JsonObject): boolean {
  const type = String(record['resourceType'])
  const quotedPhrases = (paths: readonly string[]): string[] =>
    paths
      .flatMap((path) => valuesAt(record, path))
      .map((value) => asWords(String(value)))
      .filter((phrase) => phrase.trim() !== '' && words.includes(phrase))
  const namePaths = [...codePaths(type), 'medicationCodeableConcept.coding'].flatMap((path) => [
    path.replace(/\.coding$/, '.text'),
    `${path}.display`,
  ])
  const isNamed = quotedPhrases(namePaths).length > 0
  if (STATED_BY_NAME.test(type)) return isNamed
  return quotedPhrases(VALUE_PATHS).some(
    (value) => isNamed || value.trim().length >= TELLING_LENGTH,
  )
}

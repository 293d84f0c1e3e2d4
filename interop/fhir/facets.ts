/**
 * Extracts a resource's facets, such as its category, author, visit and day. Each becomes a tag of
 * the stored entry, by which a consent can select it. The descriptor's title is read here too.
 */
import { isInSummary, summaryReferences } from '../../clinical/emergency-summary.ts'
import { SENSITIVITY_BY_TOPIC, topicsOf } from '../labels/verdict.ts'
import { originOf } from '../updates/keys.ts'
import type { FhirResource } from './fhir-resource.ts'
import { readCoding, SYSTEM } from './codings.ts'
import { authorPaths, codePaths } from './fields.ts'
import { asObject, asText, valuesAt, type JsonObject } from './json.ts'
import { parseOnce } from './parse-once.ts'
import { REFERENCE_SYSTEM } from './record.ts'
import { localName, targetNames } from './references.ts'
import type { Sensitivity } from './sensitivity.ts'

/** The system of `day`, `month` and `year` tags. */
export const DATE_SYSTEM = 'urn:stele:date'
const URI_SYSTEM = 'urn:ietf:rfc:3986'
const ALLERGY_CATEGORY_SYSTEM = 'http://hl7.org/fhir/allergy-intolerance-category'
const PRESSURE_PANEL = '85354-9'
const TITLE_CHARS_MAX = 200

const ENCOUNTER_PATHS = ['encounter', 'context', 'context.encounter', 'item.encounter']

/** What a tag says, beyond the type and the main code. */
export interface Facet {
  readonly kind:
    | 'code'
    | 'category'
    | 'author'
    | 'encounter'
    | 'instance'
    | 'day'
    | 'month'
    | 'year'
    | 'topic'
    | 'source'
    | 'device'
  readonly system: string
  readonly value: string
}

export interface Facets {
  readonly facets: readonly Facet[]
  readonly title: string | undefined
  /** Part of the emergency summary. */
  readonly summary: boolean
  /** False if it may bring other records into that summary, or be brought in by them. */
  readonly isSettled: boolean
  /** The elements that the descriptor states in full (`Descriptor.elements`). */
  readonly elements: readonly string[]
}

type Named = Pick<FhirResource, 'resourceType' | 'reference' | 'id'>
/** Gives `Type/id` of the resource that has a `fullUrl`. */
export type Resolver = (reference: string) => string | undefined

export function resolverOf(resources: readonly Named[]): Resolver {
  const names = new Map<string, string>()
  for (const { resourceType, reference, id } of resources) {
    if (id === undefined) continue
    names.set(reference, `${resourceType}/${id}`).set(`urn:uuid:${id}`, `${resourceType}/${id}`)
  }
  return (reference) => names.get(reference)
}

/** The `fullUrl` of its entry, if it had one. */
export function fullUrlOf({ resourceType, reference, id }: Named): string | undefined {
  const isMadeUp = reference === `${resourceType}/${id}` || reference.startsWith('#entry-')
  return isMadeUp ? undefined : reference
}

/** Collects a resource's facets, its title, and its part in the emergency summary. */
export function facetsOf(resource: FhirResource, resolve: Resolver): Facets {
  const { resourceType, id, author, date, sensitivities, bytes } = resource
  const json = parseOnce(bytes)
  const targetsAt = (paths: readonly string[], type: string): string[] =>
    paths
      .flatMap((path) => valuesAt(json, path))
      .flatMap((target) => targetNames(target, type, json))
      .filter((name) => !name.startsWith('#'))
  /**
   * Normalizes a reference to `Type/id`. An unresolved `urn:uuid:` is taken as the id of a `type`.
   */
  const normalize = (name: string, type?: string): string =>
    resolve(name) ?? localName(type === undefined ? name : name.replace(/^urn:uuid:/, `${type}/`))
  const referenceFacets = (kind: Facet['kind'], values: readonly string[]): Facet[] =>
    values.map((value) => ({ kind, system: REFERENCE_SYSTEM, value }))

  // Format 1 tags the author as written, so that spelling stays beside the plain one.
  const authorAsWritten = author === undefined ? [] : [author]
  const authors = [...authorAsWritten, ...targetsAt(authorPaths(resourceType), 'Practitioner')]
  const origin = asText(asObject(json['meta'])?.['source'])
  const encounters = targetsAt(ENCOUNTER_PATHS, 'Encounter').map((name) =>
    normalize(name, 'Encounter'),
  )
  const devices = targetsAt(['device'], 'Device').map((name) => normalize(name, 'Device'))
  const ownName = id === undefined ? fullUrlOf(resource) : `${resourceType}/${id}`
  const facets: Facet[] = [
    ...categoryFacets(resourceType, json),
    ...pressureFacets(json),
    ...referenceFacets('author', [...authorAsWritten, ...authors.map((name) => normalize(name))]),
    ...referenceFacets('encounter', encounters),
    ...referenceFacets('device', devices),
  ]
  if (ownName !== undefined) facets.push(...referenceFacets('instance', [localName(ownName)]))
  if (date !== undefined) facets.push(...dateFacets(date))
  facets.push(...topicFacets(sensitivities))
  if (origin !== undefined) facets.push({ kind: 'source', system: URI_SYSTEM, value: origin })
  const summary = isInSummary(json)
  return {
    facets,
    title: titleOf(resourceType, json),
    summary,
    isSettled: summaryReferences(json, summary).length === 0,
    elements: statedElements(resource, json),
  }
}

/**
 * Tags a message's blood pressure with its components' codes. They were once two records, and a
 * consent that withholds either code must withhold the panel.
 */
function pressureFacets(json: JsonObject): Facet[] {
  const isPanel = valuesAt(json, 'code.coding.code')[0] === PRESSURE_PANEL
  if (!isPanel || originOf(json) !== 'message') return []
  return valuesAt(json, 'component.code.coding')
    .flatMap((value) => readCoding(value) ?? [])
    .map(({ system, code }) => ({ kind: 'code', system, value: code }))
}

/**
 * Lists the elements that a reader can tell from the descriptor (the entry's sealed summary) alone:
 * `code` if the descriptor has exactly its codings, and any element that equals the record's date.
 */
function statedElements({ codes, date }: FhirResource, json: JsonObject): string[] {
  const codings = valuesAt(json, 'code.coding').map(readCoding)
  const hasAllCodings =
    codes.length > 0 &&
    codings.length === codes.length &&
    codes.every(
      ({ system, code }, at) => system === codings[at]?.system && code === codings[at].code,
    )
  return Object.keys(json).filter((name) => (name === 'code' ? hasAllCodings : json[name] === date))
}

/** A facet for each HL7 sensitivity category, and the category that stands for its whole topic. */
export function topicFacets(sensitivities: readonly Sensitivity[]): Facet[] {
  const topicCategories = topicsOf(sensitivities).map((topic) => SENSITIVITY_BY_TOPIC[topic])
  return [...new Set([...sensitivities, ...topicCategories])].map((value) => ({
    kind: 'topic',
    system: SYSTEM.actCode,
    value,
  }))
}

/**
 * The day, month and year of a date, in UTC. A partial date gives those tags the precision that it
 * has.
 */
export function dateFacets(date: string): Facet[] {
  const day = inUtc(date)
  return [
    { kind: 'day', system: DATE_SYSTEM, value: day.slice(0, 10) },
    { kind: 'month', system: DATE_SYSTEM, value: day.slice(0, 7) },
    { kind: 'year', system: DATE_SYSTEM, value: day.slice(0, 4) },
  ]
}

/** Converts a date with a time to UTC. One without a time, or an unreadable one, stays as it is. */
function inUtc(date: string): string {
  if (!date.includes('T')) return date
  // `Date` knows no leap second, so one counts as the second before it.
  const instant = Date.parse(date.replace(/(T\d\d:\d\d):60/, '$1:59'))
  return Number.isNaN(instant) ? date : new Date(instant).toISOString()
}

/** A facet for each coding of `category`. An allergy's categories are bare codes. */
export function categoryFacets(resourceType: string, json: JsonObject): Facet[] {
  const isAllergy = resourceType === 'AllergyIntolerance'
  const codings = isAllergy
    ? valuesAt(json, 'category').map((code) => ({ system: ALLERGY_CATEGORY_SYSTEM, code }))
    : valuesAt(json, 'category.coding')
  return codings
    .flatMap((value) => readCoding(value) ?? [])
    .map(({ system, code }) => ({ kind: 'category', system, value: code }))
}

/** Takes the first text that names the resource: its title, drug, code, description or name. */
export function titleOf(resourceType: string, json: JsonObject): string | undefined {
  const concepts = codePaths(resourceType).flatMap((path) => [
    path.replace(/\.coding$/, '.text'),
    `${path}.display`,
  ])
  // The code of an organization or a place is only its kind, such as "Healthcare Provider".
  const isKnownByName = resourceType === 'Organization' || resourceType === 'Location'
  const paths = [
    isKnownByName ? 'name' : 'title',
    'medicationCodeableConcept.text',
    'medicationReference.display',
    ...concepts,
    'description',
    'name',
    'name.text',
  ]
  for (const path of paths) {
    const text = valuesAt(json, path)
      .map(asText)
      .find((each) => each !== undefined)
    if (text !== undefined) return text.slice(0, TITLE_CHARS_MAX).toWellFormed()
  }
  return undefined
}

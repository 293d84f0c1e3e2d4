/**
 * Marks what a SMART application writes as its own. The resource gets `meta.source` and `meta.tag`
 * for its readers. The record gets keyed tags on the ledger, which the write rules can check
 * without opening it.
 */
import { hash } from 'node:crypto'
import { textAt } from '../../../../clinical/json.ts'
import { unconfirmedWriter, WRITER_SYSTEM } from '../../../../clinical/order-marks.ts'
import {
  APPLICATION_SYSTEM,
  isPatientTag,
  PATIENT_TAGS,
  RELAYED_SYSTEM,
} from '../../../../clinical/origin.ts'
import { addedBy } from '../../../../institution/charts/resource-entry.ts'
import type { ChartRecord } from '../../../../institution/charts/stored-chart.ts'
import { asObject, valuesAt, type JsonObject } from '../../../../interop/fhir/json.ts'
import { identifiersOf } from '../../../../interop/fhir/search.ts'
import type { Token } from '../../../../interop/fhir/tokens.ts'
import { hasTag } from '../../../../primitives/calls/charts/record-links.ts'
import type { TagMeaning } from '../../../../privacy/tags.ts'
import type { Author } from '../../../auth/caller.ts'
import type { FhirJson } from '../../json.ts'
import type { OpenChart } from './chart.ts'

/**
 * Makes a ledger tag that no resource can give itself. A client id has no space, so it cannot
 * collide with the other values.
 */
const sourceTag = (value: string): TagMeaning => ({
  kind: 'source',
  system: APPLICATION_SYSTEM,
  value,
})
const OF_PATIENT = sourceTag('of a patient')
const UNCONFIRMED = sourceTag('unconfirmed order')

/** The tags that say which application wrote a record, and for whom. */
export const ownerTagsOf = ({ account, client, isPatient }: Author): TagMeaning[] => [
  addedBy(account),
  sourceTag(client),
  ...(isPatient ? [OF_PATIENT] : []),
]

/** The tag by which an application finds its own record from one identifier. */
export const identifierTag = (type: string, { system, code }: Token): TagMeaning =>
  sourceTag(`identifier ${JSON.stringify([type, system, code])}`)

/** Tags each identifier with its system and without, since a condition may give it either way. */
export const identifierTagsOf = (type: string, resource: JsonObject): TagMeaning[] =>
  [resource['identifier'], resource['masterIdentifier']]
    .flatMap(identifiersOf)
    .flatMap(({ system, value: code }) => [
      identifierTag(type, { system, code }),
      identifierTag(type, { system: undefined, code }),
    ])

function newestHasTags({ scope }: OpenChart, { packed }: ChartRecord, tags: TagMeaning[]): boolean {
  const newest = packed.at(-1)
  return newest !== undefined && tags.every((each) => hasTag(newest, scope.tags.tagOf(each)))
}

/** Whether this application wrote the newest version, and for this person. */
export const isOwn = (author: Author, chart: OpenChart, record: ChartRecord): boolean =>
  newestHasTags(chart, record, ownerTagsOf(author))

/** Whether a patient's application wrote the newest version. */
export const isAddedByPatient = (chart: OpenChart, record: ChartRecord): boolean =>
  newestHasTags(chart, record, [OF_PATIENT])

/** Tags an unconfirmed order, so that its next update can be checked without opening it. */
export function orderTagsOf(resource: JsonObject): TagMeaning[] {
  const writer = unconfirmedWriter(resource)
  if (writer === undefined) return []
  return [UNCONFIRMED, sourceTag(`unconfirmed order by ${hash('sha256', writer)}`)]
}

/** Whether `next` lacks the mark of the unconfirmed order that it replaces, or names another writer. */
export function dropsOrderMark(chart: OpenChart, record: ChartRecord, next: JsonObject): boolean {
  if (record.packed.at(-1)?.state !== 'live' || !newestHasTags(chart, record, [UNCONFIRMED]))
    return false
  const tags = orderTagsOf(next)
  return tags.length === 0 || !newestHasTags(chart, record, tags)
}

/** Takes off what the gateway sets, so that an application can send back what it has read. */
export function withoutMarks(resource: JsonObject, { isPatient }: Author): JsonObject {
  const { source: _source, ...meta } = asObject(resource['meta']) ?? {}
  const tag = valuesAt(meta, 'tag')
    .filter((each) => !textAt(each, 'system').startsWith('urn:stele:'))
    .filter((each) => !isPatient || !isPatientTag(each))
  const unmarked: FhirJson = { ...resource, meta: { ...meta, tag } }
  if (isPatient) {
    for (const name of ['performer', 'author', 'source', 'authenticator', 'custodian'])
      delete unmarked[name]
  }
  return unmarked
}

/**
 * Returns the resource with the application as its source. What a patient adds also names her as its
 * author. `patient` is her account, in hex.
 */
export function withMarks(
  resource: JsonObject,
  { client, isPatient }: Author,
  patient: string,
): JsonObject {
  const meta = {
    ...asObject(resource['meta']),
    source: `${APPLICATION_SYSTEM}:${client}`,
    tag: [
      ...valuesAt(resource, 'meta.tag'),
      { system: APPLICATION_SYSTEM, code: client },
      ...(isPatient ? PATIENT_TAGS : []),
    ],
  }
  if (!isPatient) return { ...resource, meta }
  const herself = { reference: `Patient/${patient}` }
  const type = resource['resourceType']
  if (type === 'Observation') return { ...resource, meta, performer: [herself] }
  return { ...resource, meta, author: type === 'DocumentReference' ? [herself] : herself }
}

/**
 * Turns the gateway's marks into relayed ones, in place, in a resource from a system or from staff.
 * It is then only the caller's claim that an application or a person wrote the resource.
 */
export function markAsRelayed(resource: FhirJson): void {
  for (const tag of valuesAt(resource, 'meta.tag')) {
    if (textAt(tag, 'system') === APPLICATION_SYSTEM) (tag as FhirJson)['system'] = RELAYED_SYSTEM
    if (textAt(tag, 'system') === WRITER_SYSTEM)
      (tag as FhirJson)['system'] = `${WRITER_SYSTEM}:relayed`
  }
}

/** The tags by which a record names its writer, and an order shows that it is unconfirmed (ADR 0150). */
import { listOf, objectOf, textAt, valuesAt, type Json } from './json.ts'
import { applicationOf } from './origin.ts'

/**
 * The system of the tag whose display names the person who wrote this version. It gives no role,
 * since one such as midwife would suggest a diagnosis.
 */
export const WRITER_SYSTEM = 'urn:stele:writer'
export const ORDER_SYSTEM = 'urn:stele:order'
/** The code of the tag, and of the flag that readers see. */
export const UNCONFIRMED_ORDER = 'unconfirmed-order'
/** With an element's name, the URL of an extension that keeps what the writer sent in that element. */
export const CLAIMED_PREFIX = 'urn:stele:claimed:'
/** Begins each note in which the update rules keep what a department says against the prescriber. */
export const DISPUTE_NOTE_PREFIX = 'Check with the prescriber: '

const DISPLAY_PREFIX = 'Unconfirmed order, written by '

/** The elements that say who gave an order. Condition, Flag and Observation can hold a code status. */
export const ORDERER_ELEMENTS: ReadonlyMap<unknown, readonly string[]> = new Map([
  ['MedicationRequest', ['requester', 'recorder']],
  ['ServiceRequest', ['requester']],
  ['DeviceRequest', ['requester']],
  ['NutritionOrder', ['orderer']],
  ['VisionPrescription', ['prescriber']],
  ['Task', ['requester']],
  ['CarePlan', ['author']],
  ['Condition', ['asserter', 'recorder']],
  ['Flag', ['author']],
  ['Observation', ['performer']],
])

/** Gives an order number without its case and leading zeros, which departments do not keep. */
export const orderNumberOf = (identifier: unknown): string =>
  textAt(identifier, 'value')
    .trim()
    .toUpperCase()
    .replace(/^0+(?=.)/, '')

const findTag = (json: unknown, system: string): unknown =>
  valuesAt(json, 'meta.tag').find((tag) => textAt(tag, 'system') === system)

/** Whether a clinician's application wrote it, even if another writer has passed it on. */
export const isWrittenByClinician = (json: unknown): boolean =>
  valuesAt(json, 'meta.tag').some((tag) => textAt(tag, 'system').startsWith(WRITER_SYSTEM))

export const withTag = (json: Json, tag: Json): Json => ({
  ...json,
  meta: { ...objectOf(json['meta']), tag: [...valuesAt(json, 'meta.tag'), tag] },
})

export const markUnconfirmed = (json: Json, writer: string): Json =>
  withTag(json, { system: ORDER_SYSTEM, code: UNCONFIRMED_ORDER, display: DISPLAY_PREFIX + writer })

/** Returns the name of the person who wrote an unconfirmed order, or undefined for any other record. */
export function unconfirmedWriter(json: unknown): string | undefined {
  const tag = findTag(json, ORDER_SYSTEM)
  if (textAt(tag, 'code') !== UNCONFIRMED_ORDER) return undefined
  return textAt(tag, 'display').replace(DISPLAY_PREFIX, '')
}

/**
 * Marks an order that an application stored through a release that did not check orders.
 * `writer` comes from the record's descriptor.
 */
export function markIfUnchecked(json: Json, writer: string | undefined): Json {
  const type = json['resourceType']
  if (type !== 'MedicationRequest' && type !== 'ServiceRequest') return json
  const application = applicationOf(json)
  const wasChecked = findTag(json, WRITER_SYSTEM) ?? findTag(json, ORDER_SYSTEM)
  if (application === undefined || wasChecked) return json
  return markUnconfirmed(json, writer ?? application)
}

/** Restores the orderers that the writer sent, which the gateway replaced with the writer herself. */
export function withClaimedNames(json: Json): Json {
  let restored = json
  for (const element of ORDERER_ELEMENTS.get(json['resourceType']) ?? []) {
    const isClaim = (each: unknown): boolean => textAt(each, 'url') === CLAIMED_PREFIX + element
    const extensions = listOf(restored['extension'])
    const claimed = valuesAt(extensions.filter(isClaim), 'valueReference')
    if (claimed.length === 0) continue
    const others = extensions.filter((each) => !isClaim(each))
    const { extension: _extension, ...rest } = restored
    restored = {
      ...rest,
      ...(others.length > 0 && { extension: others }),
      // Of these elements, only `performer` is a list.
      [element]: element === 'performer' ? claimed : claimed[0],
    }
  }
  return restored
}

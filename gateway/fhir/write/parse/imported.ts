/** Turns a line of a bulk import, or an entry of a document, into a write, even if it is invalid. */
import {
  faultOf,
  originalOf,
  requireDispensable,
  restricted,
  typeOf,
  type Fault,
} from '../../../../interop/fhir/import/imperfect.ts'
import { asText, valuesAt, type JsonObject } from '../../../../interop/fhir/json.ts'
import { SUBJECT_FIELDS } from '../../../../interop/fhir/subjects.ts'
import { narrativeFault } from '../../../../interop/validation/narrative.ts'
import type { Validator } from '../../../../interop/validation/validate.ts'
import { sha256Hex } from '../../../../primitives/hash.ts'
import { RESOURCE_TYPES } from '../../../../primitives/terminology/resource-types.ts'
import { Refusal } from '../../../core/refusal.ts'
import { catchRefusal } from '../shared/outcome.ts'
import { noPatient } from '../shared/refusals.ts'
import type { ParsedWrite } from '../shared/write.ts'
import { parseBody, type ParsedBody } from './body.ts'

export interface Imported extends ParsedWrite {
  /** What is wrong with the resource, and so in which form it is kept. */
  readonly fault: Fault | undefined
}

/**
 * Derives a UUID from content, so that repeating a resource without a lasting id stores nothing
 * new.
 */
export const uuidFrom = (bytes: Uint8Array): string =>
  sha256Hex(bytes).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5')

/**
 * Makes the write for an imported resource. An unusable resource is wrapped as an "original", which
 * keeps its bytes as sent. `unusable` is a reason to keep even a valid resource only as an
 * original.
 */
export async function importedWrite(
  bytes: Uint8Array,
  validator: Validator,
  toWrite: (type: string, resource: JsonObject) => ParsedWrite,
  unusable?: string,
): Promise<Imported> {
  const { json, plain } = parseBody(bytes)
  const type = asText(json['resourceType']) ?? ''
  const typeFault = RESOURCE_TYPES.includes(type)
    ? undefined
    : 'resourceType must name a resource type of FHIR R4.'
  const contentFault = faultOf(plain, validator, typeFault)
  const fault = unusable === undefined ? contentFault : faultOf(plain, validator, unusable)
  if (fault === undefined) return { ...toWrite(type, json), fault }

  escapeNarratives(json)
  wrapTextSubjects(json)
  const storedForm = fault.kind === 'original' ? originalOf({ json, bytes }) : json
  // Content with a worse fault than being invalid is stored as restricted.
  const isAtWorstInvalid = contentFault === undefined || contentFault.kind === 'invalid'
  const resource = isAtWorstInvalid ? storedForm : restricted(storedForm)
  const { write, refusal } = toWrite(asText(resource['resourceType']) ?? '', resource)
  if (fault.kind !== 'left-out' && fault.kind !== 'original') return { write, refusal, fault }

  const checked = await catchRefusal(() => requireDispensable(json, fault, {}))
  const refusalIfIndispensable = checked instanceof Refusal ? checked : undefined
  if (fault.kind === 'left-out') {
    // Any other refusal would let a document go in without this entry's labels.
    const message = `it does not tell clearly which patient it is about: ${fault.rule}`
    return { write, refusal: refusalIfIndispensable ?? noPatient(message), fault }
  }
  const standsFor = `${typeOf(json) ?? type}/${asText(json['id']) ?? ''}`
  return { write: { ...write, standsFor }, refusal: refusal ?? refusalIfIndispensable, fault }
}

/** Turns each subject that is a text into a Reference, in place, since placement takes only that. */
function wrapTextSubjects(json: ParsedBody['json']): void {
  for (const field of SUBJECT_FIELDS) {
    const values = valuesAt(json, field)
    if (!values.some(asText)) continue
    const subjects = values.map((each) => (asText(each) ? { reference: each } : each))
    json[field] = subjects.length > 1 ? subjects : subjects[0]
  }
}

/**
 * Turns each narrative that is not safe XHTML into text, in place, since applications show it as
 * HTML.
 */
function escapeNarratives(value: unknown): void {
  if (typeof value !== 'object' || value === null) return
  const object = value as Record<string, unknown>
  Object.values(object).forEach(escapeNarratives)
  if (object['div'] === undefined) return
  const div = asText(object['div']) ?? JSON.stringify(object['div'])
  if (narrativeFault(div) === undefined) return
  const text = div.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
  object['div'] = `<div xmlns="http://www.w3.org/1999/xhtml">${text}</div>`
}

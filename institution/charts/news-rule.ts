/** Decides which versions tell a chart's readers nothing new (ADR 0223). */
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import { valuesAt, type JsonObject } from '../../interop/fhir/json.ts'
import {
  isClinicalType,
  isDocumentOnly,
  listedIn,
  MESSAGE_TYPE_SYSTEM,
} from '../../interop/fhir/originals.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { sha256Hex } from '../../primitives/hash.ts'

/**
 * Whether a resource only serves other records, as a Provenance, a drug or a stored message does.
 * A message that made no record does not, since it is the only copy of what it says.
 */
export function isBookkeeping({ resourceType, codes, bytes }: FhirResource): boolean {
  if (!isClinicalType(resourceType)) return true
  const messageType = codes.find(({ system }) => system === MESSAGE_TYPE_SYSTEM)
  if (messageType === undefined) return false
  const json = JSON.parse(new TextDecoder().decode(bytes)) as JsonObject
  if (isDocumentOnly(json)) return false
  // An ADT may change only the Patient, which its original does not list.
  return /^ADT\b/.test(messageType.code) || (listedIn(json) ?? []).length > 0
}

/** Sorts an object's members by name. A decimal that keeps its digits has no prototype, and stays. */
function sortMembers(_name: string, value: unknown): unknown {
  if (!value || Object.getPrototypeOf(value) !== Object.prototype) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** The mark of an assumed time zone is left out, since a resend adds it to an older appointment. */
const shownContent = (resource: Resource): string =>
  JSON.stringify(
    { ...resource, _start: undefined, meta: valuesAt(resource, 'meta.tag') },
    sortMembers,
  )

/** A hash that two versions share if they say the same. */
export const shownDigest = (resource: Resource): string =>
  sha256Hex(Buffer.from(shownContent(resource)))

/** Whether two versions differ only in their security labels, or in what the update rules remember of their messages. */
export const saysTheSame = (a: Resource, b: Resource): boolean =>
  shownContent(a) === shownContent(b)

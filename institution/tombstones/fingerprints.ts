/**
 * A fingerprint is a keyed hash by which a resource is recognized under another id, or from another
 * route. An entry carries its fingerprints as tags, which stay on the ledger when its record
 * is withdrawn or erased.
 *
 * What goes into them is part of the format (docs/reference/spec/packs.md#tombstones). After a
 * change, earlier erasures would no longer be recognized.
 */
import { createHash } from 'node:crypto'
import { textAt } from '../../clinical/json.ts'
import { withClaimedNames } from '../../clinical/order-marks.ts'
import { firstApplicationOf } from '../../clinical/origin.ts'
import { identifierKey } from '../../custodian-api/patients/patient-identity.ts'
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import type { Coding } from '../../interop/fhir/codings.ts'
import { recordDate } from '../../interop/fhir/fields.ts'
import { asObject, valuesAt, type JsonObject } from '../../interop/fhir/json.ts'
import { parseOnce } from '../../interop/fhir/parse-once.ts'
import { identifiersOf } from '../../interop/fhir/search.ts'
import { PROVIDER_TYPES, SHARED_TYPES } from '../../interop/labels/elements.ts'
import { codeOf, isValue, msOf, typeOf } from '../../interop/updates/elements.ts'
import { withoutEventTime } from '../../interop/updates/event-time.ts'
import { isNeverMerged, originOf } from '../../interop/updates/keys.ts'
import { TAG_BYTES } from '../../primitives/calls/labels.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import type { ByteStream } from '../../privacy/encrypt-section.ts'

const IDENTIFIERS_MAX = 4
/** A server or a route sets these, and they may differ each time that a resource is sent. */
const INCIDENTAL = ['id', 'meta', 'text', 'issued']
const IDENTIFIERS = ['identifier', 'masterIdentifier']
/** Two of these on one day may differ in nothing but their numbers. */
const RECURRING_TYPES = ['Encounter', 'MedicationAdministration']

/** How far a result has come, in order. Its entry has the stage as a tag, unless that is `final`. */
export const STAGES = ['preliminary', 'final', 'corrected'] as const

/** Gives an Observation's stage by its status. Every other type counts as final. */
export function stageOf(json: JsonObject): (typeof STAGES)[number] {
  if (typeOf(json) !== 'Observation') return 'final'
  const status = textAt(json, 'status')
  if (status === 'corrected' || status === 'amended') return 'corrected'
  return status === 'preliminary' || status === 'registered' ? 'preliminary' : 'final'
}

/** The texts that are hashed. */
export interface Fingerprints {
  readonly content: string
  readonly identifiers: readonly string[]
}

/** Every entry of an import has this tag, which tells it from one that an earlier release stored. */
export const HAS_FINGERPRINTS = 'version 1'

export const fingerprintTag = (key: Uint8Array, text: string): Uint8Array =>
  hmacSha256(key, Buffer.from(text)).slice(0, TAG_BYTES)

export const parseResource = ({ bytes }: Pick<FhirResource, 'bytes'>): JsonObject =>
  parseOnce(bytes)

/**
 * Whether new care may name such a resource again, as it does the patient, drugs and doctors. These
 * have no fingerprints.
 */
export const isReusable = (type: string): boolean =>
  type === 'Patient' || SHARED_TYPES.has(type) || PROVIDER_TYPES.has(type)

/** A stored message or C-CDA document. */
export const isOriginal = (json: JsonObject): boolean =>
  typeOf(json) === 'DocumentReference' && originOf(json) !== undefined && isNeverMerged(json)

/** Makes the tags of a resource's entry: the marker, its fingerprints, and any stage but final. */
export function fingerprintTags(key: Uint8Array, resource: FhirResource): Uint8Array[] {
  const texts = [HAS_FINGERPRINTS]
  if (!isReusable(resource.resourceType)) {
    const json = parseResource(resource)
    const { content, identifiers } = computeFingerprints(json, resource.codes)
    texts.push(content, ...identifiers)
    if (stageOf(json) !== 'final') texts.push(stageOf(json))
  }
  return texts.map((text) => fingerprintTag(key, text))
}

/**
 * Builds the texts that identify a resource by its content and by its identifiers. `codes` include
 * those of the Medication that the resource cites, where that is known.
 */
export function computeFingerprints(resource: JsonObject, codes: readonly Coding[]): Fingerprints {
  const json = withoutEventTime(resource)
  const type = typeOf(json)
  const date = recordDate(type, json)
  // Senders use the control ids of their messages again, so an original's identifiers do not count.
  const allIdentifiers = isOriginal(json)
    ? []
    : IDENTIFIERS.flatMap((name) => identifiersOf(json[name]))
  const identifiers = [...new Set(allIdentifiers.map(identifierKey))].slice(0, IDENTIFIERS_MAX)
  const isResult = type === 'Observation' && date !== undefined && Object.keys(json).some(isValue)
  const content = isResult ? canonicalResult(json, date) : canonicalContent(json, date, codes)
  // An application's records get fingerprints of their own. Otherwise it could keep the hospital's
  // record out, or test for an erased one.
  const application = firstApplicationOf(json)
  const kind = application === undefined ? type : `${type}@${application}`
  return {
    content: JSON.stringify([kind, content]),
    identifiers: identifiers.map((each) => `${kind} ${each}`),
  }
}

/** The bytes identify a plain file. A withdrawn one may return with other labels, as a correction. */
export async function fileFingerprints(
  bytes: Uint8Array | ByteStream,
  labels: readonly unknown[],
): Promise<Fingerprints> {
  const hash = createHash('sha256')
  for await (const piece of bytes instanceof Uint8Array ? [bytes] : bytes) hash.update(piece)
  const name = `file ${hash.digest('hex')}`
  return { content: JSON.stringify([name, ...labels]), identifiers: [name] }
}

/**
 * Reduces an Observation to its time, site, codes and values. One test, time and value are one
 * result, in whichever format they were written.
 */
function canonicalResult(json: JsonObject, date: string): unknown[] {
  const measurements = [json, ...valuesAt(json, 'component')].map(canonicalMeasurement)
  return [msOf(date) ?? date, textAt(json, 'bodySite.coding.code', 'bodySite.text'), measurements]
}

/**
 * Reduces a result or a component to its code and value. A quantity gives its amount and unit, a
 * concept its code or text, and any other value its whole JSON.
 */
function canonicalMeasurement(element: unknown): unknown[] {
  const measurement = asObject(element) ?? {}
  const code = codeOf(measurement)
  const valueName = Object.keys(measurement).find((name) => name.startsWith('value')) ?? ''
  const value = measurement[valueName]
  const amount = asObject(value)?.['value']
  if (amount !== undefined) return [code, amount, textAt(value, 'code', 'unit')]
  const concept = textAt(value, 'coding.code', 'text')
  if (concept) return [code, concept]
  const keepsUrls = true
  return [code, withoutLinks(value, keepsUrls)]
}

/** Names a cited drug by its first code, or else by its reference's display or target. */
function canonicalDrug(reference: unknown, codes: readonly Coding[]): unknown {
  if (!reference) return reference
  return codes[0]?.code ?? textAt(reference, 'display', 'reference')
}

/**
 * Reduces any other resource to what stays the same in a resend. The less a resource says about its
 * time, the more else is needed to tell it from a new one.
 */
function canonicalContent(
  json: JsonObject,
  date: string | undefined,
  codes: readonly Coding[],
): unknown {
  const hasTimeOfDay = date?.includes('T') === true
  const needsNumbers =
    date === undefined || (!hasTimeOfDay && RECURRING_TYPES.includes(typeOf(json)))
  const keepsUrls = !hasTimeOfDay
  const ignored = needsNumbers ? INCIDENTAL : [...INCIDENTAL, ...IDENTIFIERS]
  const keptElements = Object.entries(withClaimedNames(json)).filter(
    ([name]) => !ignored.includes(name),
  )
  return [
    withoutLinks(Object.fromEntries(keptElements), keepsUrls),
    canonicalDrug(json['medicationReference'], codes),
  ]
}

/**
 * Normalizes JSON: it sorts the members, and drops references, which each route rewrites in its own
 * way.
 */
function withoutLinks(value: unknown, keepsUrls: boolean): unknown {
  if (Array.isArray(value)) return value.map((each) => withoutLinks(each, keepsUrls))
  const object = asObject(value)
  if (object === undefined) return value
  const isReference = typeof object['reference'] === 'string' || asObject(object['identifier'])
  if (isReference && !('resourceType' in object)) return undefined
  return Object.keys(object)
    .filter((name) => keepsUrls || name !== 'url')
    .sort()
    .map((name) => [name, withoutLinks(object[name], keepsUrls)])
    .filter(([, inner]) => inner !== undefined)
}

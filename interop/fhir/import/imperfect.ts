/**
 * Decides what becomes of each invalid resource of a file or document, so that the rest is stored.
 */
import { SteleError } from '../../../primitives/error.ts'
import { sha256Hex } from '../../../primitives/hash.ts'
import { RESOURCE_TYPES } from '../../../primitives/terminology/resource-types.ts'
import { PROVIDER_TYPES } from '../../labels/elements.ts'
import type { Issue, Validator } from '../../validation/validate.ts'
import { asList, asObject, asText, valuesAt, type JsonObject } from '../json.ts'
import { linksOf } from '../links.ts'
import { r5Element } from '../r5.ts'
import { areTwoServers } from '../references.ts'
import { identifiersOf } from '../search.ts'
import { isResource, placeOf, type RawResource } from './source.ts'
import { SUBJECT_FIELDS } from '../subjects.ts'
import type { ImportWarning, Warn } from './warnings.ts'

const OUTCOMES = {
  invalid: 'is stored as it was sent',
  'not-understood': 'is stored as it was sent, at level R or above',
  original: 'is kept as an original in a DocumentReference',
  'left-out': 'does not tell clearly which patient it is about, so it goes into no chart',
} as const

export interface Fault {
  readonly kind: keyof typeof OUTCOMES
  /** The rule that it breaks. It quotes no value. */
  readonly rule: string
}

/** The validator stops at this many errors, and leaves the rest of the resource unchecked. */
const ERRORS_MAX = 100
/** The path of an element that may hold a security label or a tag. */
const LABEL_PATH = /\.meta$|\.meta\.(?!profile|source|versionId|lastUpdated)|securit|confidential/i
/** A code or a reference in a form that the labeller would pass over. */
const UNREADABLE_FORM =
  /must be a JSON object|\.resourceType |\.(?:code|reference) must (?:be a JSON|not be an)/
/** A key such as `patientId` or `subject_ref`, which routing does not read. */
const PATIENT_KEY = /^(?:subject|patient)(?:_?id|_?ref)?$/i
/** A JSON string that is the address of a Patient, or a search for one. */
const PATIENT_IN_TEXT = /"(?:[^"\s]{0,2048}\/)?Patient[/?]/
/** The elements of a Patient, Composition or Bundle, whose identity and labels hold for others. */
const LEADING_ELEMENTS = ['birthDate', 'gender', 'name.family', 'name.text', 'section', 'entry']

const subjectsOf = (json: JsonObject): unknown[] =>
  SUBJECT_FIELDS.flatMap((field) => valuesAt(json, field))

/**
 * Validates a resource, and decides what becomes of it if it is invalid. `unusableReason` says why
 * it cannot be stored under its own type, if the caller knows a reason.
 */
export function faultOf(
  json: JsonObject,
  validator: Validator,
  unusableReason?: string,
): Fault | undefined {
  const type = asText(json['resourceType']) ?? ''
  const r5 = r5Element(type, json)
  const errors = validator
    .validate(json, { takesLongIds: true })
    .filter(({ severity }) => severity === 'error')
  const rule = unusableReason ?? errors[0]?.message
  if (rule === undefined) return undefined
  if (type !== 'Patient' && hidesPatient(json)) return { kind: 'left-out', rule }
  const isOfR5 = r5 !== undefined && type !== 'Patient'
  if (unusableReason !== undefined || !isResource(json) || isOfR5) return { kind: 'original', rule }
  const hidingError = findHidingError(errors, type)
  if (hidingError === undefined) return { kind: 'invalid', rule }
  return { kind: 'not-understood', rule: hidingError.message }
}

/**
 * Finds an error behind which something sensitive may hide. If the validator stopped at its limit,
 * its last error is one, since anything after it went unchecked.
 */
function findHidingError(errors: readonly Issue[], type: string): Issue | undefined {
  const error = errors.find((each) => mayHideSensitivity(each, type))
  if (error !== undefined) return error
  return errors.length >= ERRORS_MAX ? errors[ERRORS_MAX - 1] : undefined
}

/** Whether an error lies where the labeller could miss a label, a code or a reference. */
function mayHideSensitivity({ expression, message }: Issue, type: string): boolean {
  const isOnlyEmpty = message.includes('leave it out')
  if (LABEL_PATH.test(expression) && !isOnlyEmpty) return true
  // The labels of these hold for other resources, so only a fault in a label restricts them.
  const affectsOthers = type === 'Patient' || type === 'Composition' || PROVIDER_TYPES.has(type)
  return !affectsOthers && UNREADABLE_FORM.test(message)
}

/** Whether it may name its patient in a way that routing misses, and so pass for anybody's. */
function hidesPatient(json: JsonObject): boolean {
  const isReadable = (subject: unknown): boolean => {
    if (typeof subject === 'string') return subject !== ''
    const { reference, identifier, display } = asObject(subject) ?? {}
    if (reference !== undefined) return asText(reference) !== undefined
    return identifiersOf(identifier).length > 0 || asText(display) !== undefined
  }
  const subjects = subjectsOf(json)
  if (subjects.length > 0) return !subjects.every(isReadable)
  if (Object.keys(json).some((key) => PATIENT_KEY.test(key))) return true
  // Routing reads every `reference`, so look for a mention of a Patient anywhere else.
  const withoutReferences = (key: string, value: unknown): unknown =>
    key === 'reference' && typeof value === 'string' ? undefined : value
  return PATIENT_IN_TEXT.test(JSON.stringify(json, withoutReferences))
}

/** Adds a label of level R. A `meta` that is no object stays in sight of the labeller. */
export function restricted(json: JsonObject): JsonObject {
  const meta = asObject(json['meta']) ?? { sent: json['meta'] }
  const label = { system: 'urn:stele:not-understood', code: 'R' }
  return { ...json, meta: { ...meta, security: [...asList(meta['security']), label] } }
}

/**
 * Wraps an unusable resource in a DocumentReference. The wrapper cites what the resource cites, so
 * that it has the same patient and inherits the same labels.
 */
export function originalOf({ json, bytes }: Pick<RawResource, 'json' | 'bytes'>): JsonObject {
  const [subject, ...others] = subjectsOf(json).map((each) =>
    typeof each === 'string' ? { reference: each } : each,
  )
  const links = linksOf(json).filter(({ target, isUrl }) => !isUrl && target !== subject)
  const related = [...others, ...links.map(({ target }) => target)]
  const data = Buffer.from(bytes).toString('base64')
  return {
    resourceType: 'DocumentReference',
    id: `original-${sha256Hex(bytes).slice(0, 32)}`,
    ...(json['contained'] !== undefined && { contained: json['contained'] }),
    status: 'current',
    description: `Original FHIR ${typeOf(json) ?? 'resource'}`,
    ...(subject !== undefined && { subject }),
    content: [{ attachment: { contentType: 'application/fhir+json', data } }],
    ...(related.length > 0 && { context: { related } }),
  }
}

/** The type of R4 that it names, in any spelling. */
export function typeOf(json: JsonObject): string | undefined {
  const typeName = asText(json['resourceType'])?.trim().toLowerCase()
  return RESOURCE_TYPES.find((type) => type.toLowerCase() === typeName)
}

/** Throws `FHIR_BAD_ENTRY` if the other resources cannot be routed or labelled without this one. */
export function requireDispensable(json: JsonObject, { rule }: Fault, place: object): void {
  const type = typeOf(json)
  const affectsOthers =
    type === undefined
      ? LEADING_ELEMENTS.some((path) => valuesAt(json, path).length > 0)
      : ['Patient', 'Composition', 'Bundle'].includes(type)
  if (!affectsOthers) return
  const message = 'an entry that may be a Patient, Composition or Bundle cannot be read'
  throw new SteleError({ code: 'FHIR_BAD_ENTRY', message, details: { ...place, rule } })
}

export function faultWarning(name: string, { kind, rule }: Fault): ImportWarning {
  return { kind, message: `${name} ${OUTCOMES[kind]}: ${rule}`, rule: rule.replace(/\[\d+\]/g, '') }
}

/**
 * The entries of a document that have the id of an earlier one, and are no version or copy of it.
 */
function findIdClashes(batch: readonly RawResource[]): Set<RawResource> {
  const firstEntryById = new Map<string, RawResource>()
  const versionKey = ({ json }: RawResource): string =>
    JSON.stringify([valuesAt(json, 'meta.versionId'), valuesAt(json, 'meta.lastUpdated')])
  const clashes = new Set<RawResource>()
  for (const raw of batch) {
    const { resourceType, json, bundle, fullUrl = '' } = raw
    const id = asText(json['id'])
    if (bundle?.type !== 'document' || resourceType === 'Patient' || !id) continue
    const earlier = firstEntryById.get(`${resourceType}/${id}`)
    if (earlier === undefined || earlier.bundle !== bundle) {
      firstEntryById.set(`${resourceType}/${id}`, raw)
      continue
    }
    const isOtherVersion = versionKey(earlier) !== versionKey(raw)
    if (isOtherVersion || areTwoServers(earlier.fullUrl ?? '', fullUrl)) continue
    if (JSON.stringify(earlier.json) !== JSON.stringify(json)) clashes.add(raw)
  }
  return clashes
}

/**
 * Validates the resources of one JSON value for the planner. An invalid one is reported, and then
 * passed on, restricted, wrapped or marked as left out. No resource's own bytes change.
 */
export function screen(
  batch: readonly RawResource[],
  validator: Validator,
  warn: Warn,
): RawResource[] {
  const clashes = findIdClashes(batch)
  return batch.flatMap((raw): RawResource[] => {
    const { json, entry, bundle } = raw
    const clash = clashes.has(raw) ? 'an earlier entry has the same id.' : undefined
    let fault = raw.isConverted ? undefined : faultOf(json, validator, clash)
    if (fault === undefined) return [raw]
    // Without a bundle or a subject, nothing would say into whose chart its wrapper goes.
    const hasNoPatientContext = bundle === undefined && subjectsOf(json).length === 0
    if (fault.kind === 'original' && hasNoPatientContext) fault = { ...fault, kind: 'left-out' }
    const place = { ...placeOf(raw), entry }
    const id = asText(json['id'])
    const hasTypeAndId = id !== undefined && isResource(json)
    const name = hasTypeAndId ? `${raw.resourceType}/${id}` : `entry ${entry}`
    warn({ ...faultWarning(name, fault), ...place })
    if (fault.kind === 'invalid') return [raw]
    if (fault.kind === 'not-understood') return [{ ...raw, json: restricted(json) }]
    requireDispensable(json, fault, place)
    const leftOut = { ...raw, resourceType: typeOf(json) ?? 'Basic', isLeftOut: true }
    if (fault.kind === 'left-out') return [leftOut]
    const original = restricted(originalOf(raw))
    const bytes = Buffer.from(JSON.stringify(original))
    return [
      leftOut,
      {
        resourceType: 'DocumentReference',
        json: original,
        bytes,
        ...place,
        ...(bundle && { bundle }),
      },
    ]
  })
}

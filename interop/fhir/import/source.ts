/** Turns one JSON value (a resource, or a bundle of any type and nesting) into raw resources. */
import { SteleError } from '../../../primitives/error.ts'
import { RESOURCE_TYPES } from '../../../primitives/terminology/resource-types.ts'
import { arraySpans, objectSpans, wholeSpan, type Span } from '../json-spans.ts'
import { asList, asObject, asText, valuesAt, type JsonObject } from '../json.ts'
import { r5Element } from '../r5.ts'
import type { ImportWarning, Warn } from './warnings.ts'

/** Bounds on untrusted input; the defaults take the largest published Synthea bundles. */
export interface BundleLimits {
  /** Bytes of one bundle, NDJSON line or array item. One resource may take them all. */
  readonly bundleBytesMax: number
  /** Entries of one bundle. */
  readonly entryCountMax: number
  /** Levels of objects and arrays. */
  readonly depthMax: number
}

export const BUNDLE_LIMITS: BundleLimits = {
  bundleBytesMax: 256 * 1024 * 1024,
  entryCountMax: 100_000,
  depthMax: 64,
}

/** Where a JSON value starts. `file` and `line` are absent for bytes that came from no file. */
export interface SourcePosition {
  readonly file?: string
  /** From 1. */
  readonly line?: number
}

/** `Bundle.entry.request`. */
export interface EntryRequest {
  readonly method?: string
  readonly url?: string
  readonly ifNoneExist?: string
}

/** The bundle that directly holds a resource. Its entries share one such object. */
export interface SourceBundle {
  readonly type?: string
  /** `meta.security` of this bundle and of those around it. */
  readonly security: readonly unknown[]
}

/** One resource as its file has it. */
export interface RawResource extends SourcePosition {
  /** Empty if it names no valid type, which only `keepsInvalid` lets through. */
  readonly resourceType: string
  readonly json: JsonObject
  /** Exactly as in the source; UTF-16 input is converted to UTF-8. */
  readonly bytes: Uint8Array
  /** Position in its bundle's entry list, or else among the values of its file, from 0. */
  readonly entry: number
  readonly fullUrl?: string
  readonly request?: EntryRequest
  readonly bundle?: SourceBundle
  /** A converter made it and its id, so the same id in a later bundle is an update. */
  readonly isConverted?: boolean
  /** It is not stored, but its level still passes to what cites it. */
  readonly isLeftOut?: boolean
}

/** One top-level JSON value: a whole file, an NDJSON line or an item of an array. */
export interface SourceValue extends SourcePosition {
  readonly text: string
  readonly json: unknown
  /** Position among the values of its file, from 0. */
  readonly index: number
}

/** The most security labels of a bundle, since every entry and inner bundle inherits them. */
const LABEL_COUNT_MAX = 256

const TYPE_NAME = /^[A-Z][A-Za-z]{1,63}$/
/** Unknown types pass, but a "BUNDLE" or "PATIENT" would escape the checks of its type. */
const TYPE_BY_LOWER_CASE = new Map([...RESOURCE_TYPES].map((type) => [type.toLowerCase(), type]))

/** The file and the line of something, as far as they are known, for an error or a warning. */
export function placeOf({ file, line }: SourcePosition): SourcePosition {
  return { ...(file !== undefined && { file }), ...(line !== undefined && { line }) }
}

/**
 * Parses JSON. Throws `FHIR_NOT_JSON` without the engine's message, which quotes the patient's
 * record.
 */
export function parseJson(text: string, place: SourcePosition): unknown {
  try {
    return JSON.parse(text)
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause
    const position = /position (\d+)/.exec(cause.message)?.[1]
    const details: Record<string, unknown> = { ...placeOf(place) }
    if (position !== undefined) {
      const offset = Number(position)
      details['position'] = offset
      const characterBefore = text.slice(0, offset).trimEnd().at(-1)
      const rule = syntaxRule(characterBefore, text[offset])
      if (rule !== undefined) details['rule'] = rule
      if (place.line !== undefined) details['line'] = place.line + lineBreaks(text, offset)
    }
    throw new SteleError({
      code: 'FHIR_NOT_JSON',
      message: 'the file is not well-formed JSON',
      details,
    })
  }
}

/** The rule behind the usual faults of JSON that was edited by hand or pasted. */
export function syntaxRule(
  before: string | undefined,
  found: string | undefined,
): string | undefined {
  if (found === '/' || found === '#') return 'JSON must not have comments'
  if (found === '`') return 'the file must not have a Markdown code fence'
  if (found === "'") return 'JSON text must be in double quotes'
  if (found === ',' && before === '}') return 'NDJSON lines must not end with a comma'
  if (before === ',' && (found === '}' || found === ']'))
    return 'JSON must not have a trailing comma'
  return undefined
}

function lineBreaks(text: string, end: number): number {
  let count = 0
  for (let at = text.indexOf('\n'); at >= 0 && at < end; at = text.indexOf('\n', at + 1)) count++
  return count
}

/**
 * The resources of one value, in order. Entries that hold nothing to store become warnings.
 * Throws `FHIR_NOT_A_BUNDLE`, `FHIR_BAD_ENTRY`, `FHIR_NOT_R4`, `FHIR_NOT_JSON` or `FHIR_TOO_LARGE`.
 * With `keepsInvalid`, an entry without a type, or an R5 entry of a document, is the caller's to judge.
 * Source: HL7 FHIR R4 (4.0.1) §2.36 Bundle.
 */
export function unpack(
  value: SourceValue,
  warn: Warn,
  limits: BundleLimits,
  { keepsInvalid = false } = {},
): RawResource[] {
  return new Unpacker(value, warn, limits, keepsInvalid).run()
}

/** Walks one JSON value together with its text, so that each resource keeps its exact bytes. */
class Unpacker {
  readonly #value: SourceValue
  readonly #position: SourcePosition
  readonly #warn: Warn
  readonly #limits: BundleLimits
  readonly #keepsInvalid: boolean
  readonly #resources: RawResource[] = []

  constructor(value: SourceValue, warn: Warn, limits: BundleLimits, keepsInvalid: boolean) {
    this.#value = value
    this.#position = placeOf(value)
    this.#warn = warn
    this.#limits = limits
    this.#keepsInvalid = keepsInvalid
  }

  run(): RawResource[] {
    const { text, index } = this.#value
    const json = asObject(this.#value.json)
    // The first value tells whether the file is FHIR at all, so it must be a resource.
    const mayBeInvalid = this.#keepsInvalid && index > 0
    if (json === undefined || (!mayBeInvalid && !isResource(json))) {
      const rule = 'resourceType must be the name of a FHIR type'
      throw this.#refuse('FHIR_NOT_A_BUNDLE', 'the JSON is not a FHIR resource or bundle', { rule })
    }
    const isBundle = json['resourceType'] === 'Bundle'
    const span = isBundle ? wholeSpan(text) : { start: 0, end: text.length }
    this.#visitResource(json, span, { entry: index })
    return this.#resources
  }

  /** Keeps a resource. A Bundle is unpacked instead, and an OperationOutcome becomes a warning. */
  #visitResource(json: JsonObject, span: Span, envelope: Envelope): void {
    const resourceType = isResource(json) ? (json['resourceType'] as string) : ''
    const element = r5Element(resourceType, json)
    const toleratesR5 = this.#keepsInvalid && envelope.bundle?.type === 'document'
    if (element !== undefined && !toleratesR5) {
      const message = 'the file is FHIR R5; export it as FHIR R4'
      throw this.#refuse('FHIR_NOT_R4', message, { entry: envelope.entry, element })
    }
    if (resourceType === 'Bundle') return this.#visitBundle(json, span, envelope.bundle)
    if (resourceType === 'OperationOutcome') return this.#warn(outcomeWarning(json, this.#position))
    const bytes = Buffer.from(this.#value.text.slice(span.start, span.end))
    this.#resources.push({ resourceType, json, bytes, ...this.#position, ...envelope })
  }

  /** Checks a bundle's limits, and visits its entries. They inherit its security labels. */
  #visitBundle(json: JsonObject, span: Span, outer: SourceBundle | undefined): void {
    const entries = json['entry'] === undefined ? [] : json['entry']
    if (!Array.isArray(entries)) {
      const rule = 'entry must be an array'
      throw this.#refuse('FHIR_NOT_A_BUNDLE', 'the entries of the bundle are not a list', { rule })
    }
    if (entries.length > this.#limits.entryCountMax) {
      const counts = { entryCount: entries.length, entryCountMax: this.#limits.entryCountMax }
      throw this.#refuse('FHIR_TOO_LARGE', 'the bundle has more entries than the limit', counts)
    }
    if (valuesAt(json, 'link.relation').includes('next')) {
      const message =
        'the bundle is one page of a longer result (it has a "next" link); ' +
        'make sure that you also import the other pages'
      this.#warn({ kind: 'more-pages', message, ...this.#position })
    }
    const type = asText(json['type'])
    const security = [...(outer?.security ?? []), ...valuesAt(json, 'meta.security')]
    if (security.length > LABEL_COUNT_MAX) {
      const message = 'the bundle has more security labels than the limit'
      throw this.#refuse('FHIR_TOO_LARGE', message, { labelCountMax: LABEL_COUNT_MAX })
    }
    const bundle = { ...(type !== undefined && { type }), security }
    const list = objectSpans(this.#value.text, span).get('entry')
    const spans = list === undefined ? [] : arraySpans(this.#value.text, list)
    spans.forEach((each, entry) => this.#visitEntry(entries[entry], each, { entry, bundle }))
  }

  /** Visits an entry's resource. A DELETE, a PATCH or a bare response only gives a warning. */
  #visitEntry(item: unknown, span: Span, envelope: Envelope): void {
    const rejectEntry = (rule: string): void => this.#rejectEntry(envelope.entry, rule)
    const entry = asObject(item)
    if (entry === undefined) return rejectEntry('an entry must be an object')
    const isBareResource = isResource(entry) && !('resource' in entry)
    if (this.#keepsInvalid && isBareResource) return this.#visitResource(entry, span, envelope)
    const resourceSpan = objectSpans(this.#value.text, span).get('resource')
    const fullUrl = asText(entry['fullUrl'])
    const request = readRequest(entry['request'])
    const status = responseStatus(entry)
    if (request?.method === 'DELETE') {
      const reference = request.url ?? fullUrl ?? `entry ${envelope.entry}`
      const message =
        `the source deleted ${reference} (DELETE entry); ` +
        'an import deletes nothing, so its versions stay in the chart'
      return this.#warn({
        kind: 'deleted',
        message,
        reference,
        entry: envelope.entry,
        ...this.#position,
      })
    }
    if (resourceSpan === undefined) {
      if (request === undefined && status === undefined)
        return rejectEntry('an entry must have a resource')
      return this.#warn({ ...emptyEntryWarning(envelope.entry, status), ...this.#position })
    }
    const json = asObject(entry['resource'])
    if (json === undefined) return rejectEntry('resource must be an object')
    if (!isResource(json) && !this.#keepsInvalid)
      return rejectEntry('resourceType must be the name of a FHIR type')
    if (request?.method === 'PATCH') {
      const message = `entry ${envelope.entry} is a PATCH, which was not applied; export the whole resource`
      return this.#warn({ kind: 'no-resource', message, entry: envelope.entry, ...this.#position })
    }
    this.#visitResource(json, resourceSpan, {
      ...envelope,
      ...(fullUrl && { fullUrl }),
      ...(request && { request }),
    })
  }

  /** Refuses the file for an unusable entry, or with `keepsInvalid` leaves only the entry out. */
  #rejectEntry(entry: number, rule: string): void {
    if (!this.#keepsInvalid)
      throw this.#refuse('FHIR_BAD_ENTRY', 'an entry of the bundle cannot be stored', {
        entry,
        rule,
      })
    const message = `entry ${entry} was left out: ${rule}`
    this.#warn({ kind: 'left-out', message, rule, entry, ...this.#position })
  }

  #refuse(code: string, message: string, details: object): SteleError {
    return new SteleError({ code, message, details: { ...this.#position, ...details } })
  }
}

/** What the bundle or the file around a resource says about it. */
type Envelope = Pick<RawResource, 'entry' | 'fullUrl' | 'request' | 'bundle'>

/**
 * Whether a value names a resource type. That may be unknown, but not a known one in other case.
 */
export function isResource(value: unknown): value is JsonObject {
  const name = asText(asObject(value)?.['resourceType'])
  if (name === undefined || !TYPE_NAME.test(name)) return false
  const knownSpelling = TYPE_BY_LOWER_CASE.get(name.toLowerCase())
  return knownSpelling === undefined || knownSpelling === name
}

/** The HTTP status code of an entry's response, such as `404` of "404 Not Found". */
function responseStatus(entry: JsonObject): string | undefined {
  const status = asText(valuesAt(entry, 'response.status')[0])
  return status === undefined ? undefined : /^\d{3}/.exec(status)?.[0]
}

function readRequest(value: unknown): EntryRequest | undefined {
  const request = asObject(value)
  if (request === undefined) return undefined
  const method = asText(request['method'])?.toUpperCase()
  const url = asText(request['url'])
  const ifNoneExist = asText(request['ifNoneExist'])
  return { ...(method && { method }), ...(url && { url }), ...(ifNoneExist && { ifNoneExist }) }
}

/** Reports an entry that has a request or a response, but no resource. */
function emptyEntryWarning(entry: number, status: string | undefined): ImportWarning {
  if (Number(status) >= 400) {
    const message = `entry ${entry} is a request that failed with status ${status}; data may be missing`
    return { kind: 'source-error', message, entry }
  }
  const message = `entry ${entry} is a request or response without a resource and was skipped`
  return { kind: 'no-resource', message, entry }
}

/**
 * Reports an OperationOutcome by its issues' codes. Their text is left out: it may be about a
 * patient.
 */
function outcomeWarning(outcome: JsonObject, place: SourcePosition): ImportWarning {
  const issues = asList(outcome['issue']).map(asObject)
  const hasError = issues.some((issue) =>
    ['error', 'fatal'].includes(asText(issue?.['severity']) ?? ''),
  )
  const codes = [...new Set(issues.flatMap((issue) => asText(issue?.['code']) ?? []))]
  const outcomeName = `an OperationOutcome (${codes.slice(0, 3).join(', ') || 'no code'})`
  return hasError
    ? {
        kind: 'source-error',
        message: `the source reported an error in ${outcomeName}; data may be missing`,
        ...place,
      }
    : { kind: 'source-notice', message: `${outcomeName} was skipped`, ...place }
}

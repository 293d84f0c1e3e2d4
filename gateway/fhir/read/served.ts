/** Turns a stored record into the resource that the gateway serves. */
import { withoutVisitOfDeath } from '../../../client/charts/death-stamp.ts'
import { documentOf } from '../../../client/charts/document.ts'
import type { ChartResource } from '../../../client/charts/types.ts'
import { markIfUnchecked } from '../../../clinical/order-marks.ts'
import { applicationOf } from '../../../clinical/origin.ts'
import { asList, asObject, asText, valuesAt } from '../../../interop/fhir/json.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { Refusal } from '../../core/refusal.ts'
import { parseFhirJson, type FhirJson } from '../json.ts'
import type { ReferenceTarget } from '../../../interop/fhir/record-references.ts'

/** An opened version of a record: its FHIR resource, and where it is on the ledger. */
export interface Served {
  readonly type: string
  /** The id in hex. `json.id` is the alias, if this gateway has one. */
  readonly id: string
  readonly subject: Uint8Array
  readonly record: Uint8Array
  readonly version: number
  readonly json: FhirJson
  /** The names by which references may point at this record. */
  readonly target: ReferenceTarget
  /** The clinical date, as its descriptor has it. */
  readonly date: string | undefined
  /** The block time of this version. Unknown in format 1. */
  readonly timeMs?: number | undefined
  /** The size of the stored content, in bytes. A resource that the gateway builds has none. */
  readonly size?: number
  readonly writer?: string | undefined
  readonly writerAccount?: string | undefined
}

export type Stored = Pick<ChartResource, 'subject' | 'record' | 'version' | 'descriptor' | 'bytes'>

/** Parses stored content as a FHIR resource. Returns undefined if it is any other file. */
function resourceIn(bytes: Uint8Array): FhirJson | undefined {
  // Spares decoding a large file that is plainly no JSON.
  if (!/^\s*(?:\{|$)/.test(Buffer.from(bytes.subarray(0, 16)).toString())) return undefined
  try {
    const json = parseFhirJson(bytes)
    return /^[A-Z][A-Za-z]+$/.test(asText(json['resourceType']) ?? '') ? json : undefined
  } catch (error) {
    if (error instanceof Refusal) return undefined
    throw error
  }
}

/** The identifiers by which other records may cite this one. */
function citableIdentifiers(json: FhirJson): unknown {
  // An application may give its record the identifier by which the hospital cites another, so none
  // of its identifiers count.
  if (applicationOf(json) !== undefined) return undefined
  if (!('masterIdentifier' in json)) return json['identifier']
  // An addendum may have the number of the document that it adds to, so that number is left out.
  const parents = valuesAt(json, 'relatesTo.target.identifier.value')
  return [json['masterIdentifier'], ...asList(json['identifier'])].filter(
    (each) => !parents.includes(asObject(each)?.['value']),
  )
}

/**
 * Parses a stored version, and sets its `id` and `meta`. The references are still as stored.
 * Content that is not FHIR becomes a DocumentReference.
 */
export function servedOf(stored: Stored, timeMs: number | undefined): Served {
  const { subject, record, version, descriptor } = stored
  const bytes = withoutVisitOfDeath(stored.bytes!, descriptor)
  const found = resourceIn(bytes) ?? {
    ...(JSON.parse(Buffer.concat(documentOf(descriptor, bytes)).toString()) as FhirJson),
    subject: { reference: `Patient/${toHex(subject)}` },
  }
  const { resourceType, id: sourceId, meta, ...rest } = markIfUnchecked(found, descriptor.writer)
  const type = resourceType as string
  const id = toHex(type === 'Patient' ? subject : record)
  const lastUpdated = timeMs === undefined ? {} : { lastUpdated: new Date(timeMs).toISOString() }
  const json = {
    resourceType,
    id,
    meta: { ...asObject(meta), versionId: String(version), ...lastUpdated },
    ...rest,
  }
  const { fullUrl, date, writer, writerAccount } = descriptor
  const identifier = citableIdentifiers(found)
  const isVoid = found['status'] === 'entered-in-error'
  const target = { type, id, sourceId: asText(sourceId), fullUrl, identifier, isVoid }
  const storageDetails = { size: bytes.length, timeMs, writer, writerAccount }
  return { type, id, subject, record, version, json, target, date, ...storageDetails }
}

export const lastUpdatedOf = ({ json }: Pick<Served, 'json'>): string | undefined =>
  asText(asObject(json['meta'])?.['lastUpdated'])

/** Returns `meta.lastUpdated` in milliseconds, or 0 if it is unknown. */
export const updatedMs = (served: Served): number => Date.parse(lastUpdatedOf(served) ?? '') || 0

/** Drops all Patient records but the newest, which stands for the account. */
export function withOnePatient(list: readonly Served[]): Served[] {
  const [newest] = list
    .filter(({ type }) => type === 'Patient')
    .sort((a, b) => updatedMs(b) - updatedMs(a) || Buffer.compare(a.record, b.record))
  return list.filter((each) => each.type !== 'Patient' || each === newest)
}

/** Wraps a resource that the gateway builds from ledger state, such as a Consent or AuditEvent. */
export function fromLedger(
  built: FhirJson,
  { subject, id: record, version, timeMs }: LedgerItem,
): Served {
  const type = built['resourceType'] as string
  const id = toHex(record)
  const date = timeMs === undefined ? undefined : new Date(timeMs).toISOString()
  const json = { ...built, id, meta: { versionId: String(version), lastUpdated: date } }
  return { type, id, subject, record, version, json, target: { type, id }, date }
}

interface LedgerItem {
  readonly subject: Uint8Array
  readonly id: Uint8Array
  readonly version: number
  readonly timeMs: number | undefined
}

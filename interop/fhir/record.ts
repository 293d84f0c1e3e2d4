import { SteleError } from '../../primitives/error.ts'
import type { Coding } from './codings.ts'
import { typeCoding, type CoarseClass } from './classes.ts'
import type { FhirResource } from './bundle.ts'
import { nameResources, type Naming } from './import/names.ts'
import type { PlannedResource } from './import/plan.ts'
import { mayBeOne } from './references.ts'
import type { Confidentiality } from './sensitivity.ts'

/** What a tag of the record will say; the custodian's client turns it into an opaque tag. */
export interface Meaning {
  readonly kind: 'type' | 'code'
  readonly system: string
  readonly value: string
}

/** One resource as one record: a descriptor and one content section, with labels and provenance. The shape the client's `RecordInput` takes. */
export interface ResourceRecord {
  /** UTF-8 JSON {resourceType, codes, date}: what the verb `query` opens. */
  readonly descriptor: Uint8Array
  readonly sections: readonly { readonly plaintext: Uint8Array; readonly class: CoarseClass; readonly confidentiality: Confidentiality; readonly meanings: readonly Meaning[] }[]
  readonly provenance: { readonly activity: 'import'; readonly author: { readonly system: string; readonly value: string }; readonly source: { readonly system: string; readonly value: string }; readonly recordedAtMs: number }
}

/** System of author tags when the reference is all that is known of the author. */
export const REFERENCE_SYSTEM = 'urn:stele:fhir-reference'

/** Codes tagged per resource; a concept with more translations than this keeps the first ones. */
const CODES_MAX = 15

/**
 * Maps a resource to the record that stores it. `source` names the importing system (for example an institution); `importedAtMs` dates the import, not the
 * event: the event's date is personal data and stays in the descriptor.
 */
export function resourceToRecord(resource: FhirResource, { source, importedAtMs }: { readonly source: { readonly system: string; readonly value: string }; readonly importedAtMs: number }): ResourceRecord {
  const { resourceType, codes, date, bytes, confidentiality, author } = resource
  const descriptor = new TextEncoder().encode(JSON.stringify({ resourceType, codes, ...(date !== undefined && { date }) }))
  const section = { plaintext: bytes, class: resource.class, confidentiality, meanings: meaningsOf(resourceType, codes) }
  return {
    descriptor, sections: [section],
    provenance: { activity: 'import', author: author === undefined ? source : { system: REFERENCE_SYSTEM, value: author }, source, recordedAtMs: importedAtMs },
  }
}

/** A resource with what tells it again in another export of its system. */
export interface KnownResource extends Naming {
  readonly resource: FhirResource
}

/** Names the resources of one bundle. Those of an import plan have their names already. */
export function recognise(resources: readonly (FhirResource | PlannedResource)[]): KnownResource[] {
  const namings = resources.every((resource) => 'digest' in resource) ? resources : nameResources(resources)
  return namings.map(({ name, digest, former }, at) => ({ resource: resources[at]!, name, digest, ...(former && { former }) }))
}

/**
 * Throws `FHIR_SEVERAL_PATIENTS` when the resources are about more than one patient: all would stand under one account, whose owner and whoever that
 * owner consents to could read them. Resources about nobody (hospitals, practitioners) belong to any.
 */
export function requireOnePatient(resources: readonly FhirResource[]): void {
  let patient: string | undefined
  const named = resources.flatMap((resource) => [resource.patient ?? resource.subject, ...resource.otherPatients ?? []].map((subject) => ({ entry: resource.entry, subject })))
  for (const { entry, subject } of named) {
    if (subject === undefined) continue
    if (patient !== undefined && !mayBeOne(patient, subject)) throw new SteleError({ code: 'FHIR_SEVERAL_PATIENTS', message: 'the resources are about more than one patient; nothing was stored', details: { entry } })
    // The longest name is the one that tells the server, if any does.
    if (patient === undefined || subject.length > patient.length) patient = subject
  }
}

/** Type first, then the distinct codes of the main field. */
export function meaningsOf(resourceType: string, codes: readonly Coding[]): Meaning[] {
  const type = typeCoding(resourceType)
  const distinct = new Map(codes.map(({ system, code }) => [`${system}|${code}`, { kind: 'code', system, value: code } as const]))
  return [{ kind: 'type', system: type.system, value: type.code }, ...[...distinct.values()].slice(0, CODES_MAX)]
}

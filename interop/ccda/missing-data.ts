/** Fills the mandatory elements that a document does not give with `unknown`, as US Core asks. */
import { lookUp, type Json } from '../../clinical/json.ts'

/** For a required element that the document does not give. */
export const UNKNOWN = {
  extension: [
    { url: 'http://hl7.org/fhir/StructureDefinition/data-absent-reason', valueCode: 'unknown' },
  ],
}

/** For each resource type, a function that returns the elements to add. */
const GAPS: Readonly<Record<string, (resource: Json) => Json>> = {
  DiagnosticReport({ issued, status }) {
    const needsIssued = status === 'preliminary' || status === 'final'
    return needsIssued && !issued ? { _issued: UNKNOWN } : {}
  },
  Encounter: ({ type }) => (type ? {} : { type: [UNKNOWN] }),
  MedicationRequest: ({ requester, intent }) =>
    intent === 'order' && !requester ? { requester: UNKNOWN } : {},
  Observation: ({ category }) => (category ? {} : { category: [UNKNOWN] }),
  Organization: () => ({ _active: UNKNOWN }),
  Practitioner: ({ identifier }) =>
    identifier ? {} : { identifier: [{ _system: UNKNOWN, _value: UNKNOWN }] },
}

/** Adds the missing mandatory elements. The resource must have had its empty elements removed. */
export function withAbsentReasons(resource: Json): Json {
  return { ...resource, ...lookUp(GAPS, String(resource['resourceType']))?.(resource) }
}

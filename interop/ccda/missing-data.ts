/** US Core asks for the reason `unknown` in a mandatory element that the source does not give. */
import { lookUp, type Json } from '../../clinical/json.ts'

/** For a required element that the document does not give. */
export const UNKNOWN = {
  extension: [
    { url: 'http://hl7.org/fhir/StructureDefinition/data-absent-reason', valueCode: 'unknown' },
  ],
}

const GAPS: Readonly<Record<string, (resource: Json) => Json>> = {
  DiagnosticReport: ({ issued, status }) =>
    issued || !/^(?:preliminary|final)$/.test(String(status)) ? {} : { _issued: UNKNOWN },
  Encounter: ({ type }) => (type ? {} : { type: [UNKNOWN] }),
  MedicationRequest: ({ requester, intent }) =>
    requester || intent !== 'order' ? {} : { requester: UNKNOWN },
  Observation: ({ category }) => (category ? {} : { category: [UNKNOWN] }),
  Organization: () => ({ _active: UNKNOWN }),
  Practitioner: ({ identifier }) =>
    identifier ? {} : { identifier: [{ _system: UNKNOWN, _value: UNKNOWN }] },
}

/** Takes a resource without empty elements. */
export function withAbsentReasons(resource: Json): Json {
  return { ...resource, ...lookUp(GAPS, String(resource['resourceType']))?.(resource) }
}

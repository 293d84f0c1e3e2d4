/** The tags by which a resource shows that a patient or an approved application wrote it. */
import { textAt, valuesAt } from './json.ts'

export const FROM_PATIENT = {
  system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationValue',
  code: 'PATRPT',
  display: 'patient reported',
} as const

/** US Core's tag of the same meaning. */
const PATIENT_SUPPLIED = {
  system: 'http://hl7.org/fhir/us/core/CodeSystem/us-core-tags',
  code: 'patient-supplied',
} as const

/** Either tag marks patient-supplied data. A record that the patient writes herself gets both. */
export const PATIENT_TAGS = [FROM_PATIENT, PATIENT_SUPPLIED] as const

/** What a patient's application may write. */
export const PATIENT_TYPES: readonly string[] = [
  'DocumentReference',
  'Observation',
  'QuestionnaireResponse',
]

/**
 * The system of the tag that names the writing application. The code is the application's client
 * id. No caller of the FHIR API can set this tag.
 */
export const APPLICATION_SYSTEM = 'urn:stele:application'
/** What that tag becomes when another caller sends it, as in a copy from another hospital. */
export const RELAYED_SYSTEM = 'urn:stele:application:relayed'

function tagIn(json: unknown, system: string): string | undefined {
  const tag = valuesAt(json, 'meta.tag').find((each) => textAt(each, 'system') === system)
  return tag === undefined ? undefined : textAt(tag, 'code')
}

/** The application that wrote this version. */
export const applicationOf = (json: unknown): string | undefined => tagIn(json, APPLICATION_SYSTEM)

/** The application that first wrote the resource, even if another writer has passed it on. */
export const firstApplicationOf = (json: unknown): string | undefined =>
  applicationOf(json) ?? tagIn(json, RELAYED_SYSTEM)

export const isPatientTag = (tag: unknown): boolean =>
  PATIENT_TAGS.some(
    ({ system, code }) => system === textAt(tag, 'system') && code === textAt(tag, 'code'),
  )

export const isPatientReported = (json: unknown): boolean =>
  valuesAt(json, 'meta.tag').some(isPatientTag)

/**
 * Whether a patient's application wrote the record, or a clinician's forwarded it. Such a record is
 * not a finding of the hospital. An allergy or medicine that a clinician records on the patient's
 * word still is.
 */
export const isFromPatientsApplication = (json: unknown): boolean =>
  isPatientReported(json) &&
  firstApplicationOf(json) !== undefined &&
  PATIENT_TYPES.includes(textAt(json, 'resourceType'))

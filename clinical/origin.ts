/** The tags by which a resource shows that a patient or an approved application wrote it. */
import { textAt, textsAt, valuesAt } from './json.ts'

export const FROM_PATIENT = {
  system: 'http://terminology.hl7.org/CodeSystem/v3-ObservationValue',
  code: 'PATRPT',
  display: 'patient reported',
} as const

/** The code is the application's client id. No caller of the FHIR API can set this tag. */
export const APPLICATION_SYSTEM = 'urn:stele:application'
/** What that tag becomes when another caller sends it, as in a copy from another hospital. */
export const RELAYED_SYSTEM = 'urn:stele:application:relayed'

function tagIn(json: unknown, system: string): string | undefined {
  const tag = valuesAt(json, 'meta.tag').find((each) => textAt(each, 'system') === system)
  return tag === undefined ? undefined : textAt(tag, 'code')
}

/** The application that wrote this version. */
export const applicationOf = (json: unknown): string | undefined => tagIn(json, APPLICATION_SYSTEM)

/** Also if another writer has passed the resource on. */
export const firstApplicationOf = (json: unknown): string | undefined =>
  applicationOf(json) ?? tagIn(json, RELAYED_SYSTEM)

export const isPatientReported = (json: unknown): boolean =>
  textsAt(json, 'meta.tag.code').includes(FROM_PATIENT.code)

/** No member of staff has seen it, so it must not count as a finding of the hospital. */
export const isFromPatientsApplication = (json: unknown): boolean =>
  isPatientReported(json) && firstApplicationOf(json) !== undefined

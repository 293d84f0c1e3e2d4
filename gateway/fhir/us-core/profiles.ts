/** The profiles of US Core 6.1. A resource is served as it was written, so conformance is its writer's. */
export const US_CORE = 'http://hl7.org/fhir/us/core'

/** The types that have exactly one profile, which is named after the type. */
const SINGLE_PROFILE_TYPES =
  `AllergyIntolerance CarePlan CareTeam Coverage DocumentReference Encounter Goal
  Immunization Location Medication MedicationDispense MedicationRequest Organization Patient
  Practitioner PractitionerRole Procedure Provenance QuestionnaireResponse RelatedPerson
  ServiceRequest Specimen`.split(/\s+/)

const PROFILES_BY_TYPE: Readonly<Record<string, string>> = {
  Condition: `us-core-condition-encounter-diagnosis us-core-condition-problems-health-concerns`,
  Device: `us-core-implantable-device`,
  DiagnosticReport: `us-core-diagnosticreport-lab us-core-diagnosticreport-note`,
  Observation: `head-occipital-frontal-circumference-percentile pediatric-bmi-for-age
    pediatric-weight-for-height us-core-blood-pressure us-core-bmi us-core-body-height
    us-core-body-temperature us-core-body-weight us-core-head-circumference us-core-heart-rate
    us-core-observation-clinical-result us-core-observation-lab us-core-observation-occupation
    us-core-observation-pregnancyintent us-core-observation-pregnancystatus
    us-core-observation-screening-assessment us-core-observation-sexual-orientation
    us-core-pulse-oximetry us-core-respiratory-rate us-core-simple-observation
    us-core-smokingstatus us-core-vital-signs`,
}

export function profilesOf(type: string): string[] {
  const names = SINGLE_PROFILE_TYPES.includes(type)
    ? `us-core-${type.toLowerCase()}`
    : PROFILES_BY_TYPE[type]
  return names?.split(/\s+/).map((name) => `${US_CORE}/StructureDefinition/${name}`) ?? []
}

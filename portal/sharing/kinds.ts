/** The kinds of record that a patient chooses from, and the FHIR resource types of each. */
import type { text } from '../text/sharing.ts'

export type Kind = keyof typeof text.kinds

const TYPES: Readonly<Record<Kind, readonly string[]>> = {
  results: ['Observation', 'DiagnosticReport', 'ImagingStudy', 'Specimen'],
  medicines: [
    'Medication',
    'MedicationAdministration',
    'MedicationDispense',
    'MedicationRequest',
    'MedicationStatement',
  ],
  conditions: ['Condition', 'FamilyMemberHistory'],
  allergies: ['AllergyIntolerance'],
  vaccinations: ['Immunization'],
  visits: ['Encounter', 'Procedure', 'CarePlan', 'CareTeam', 'Goal', 'ServiceRequest'],
  documents: ['DocumentReference', 'Composition', 'Binary'],
  personal: ['Patient'],
}

export const KINDS = Object.keys(TYPES) as Kind[]

export const typesOf = (kinds: readonly Kind[]): string[] => kinds.flatMap((kind) => TYPES[kind])

/** The kinds that these types cover in full. */
export const kindsIn = (types: readonly string[]): Kind[] =>
  KINDS.filter((kind) => TYPES[kind].every((type) => types.includes(type)))

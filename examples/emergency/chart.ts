/** Ana's made-up chart. The steps name its resources by their ids. */
import { concept, SNOMED } from '../shared/fhir.ts'

const TERMINOLOGY = 'http://terminology.hl7.org/CodeSystem'

const ana = { reference: 'Patient/ana' }
const condition = (id: string, code: string, display: string): object => ({
  resourceType: 'Condition',
  id,
  subject: ana,
  clinicalStatus: concept(`${TERMINOLOGY}/condition-clinical`, 'active'),
  code: concept(SNOMED, code, display),
})

export const RESOURCES = [
  {
    resourceType: 'Patient',
    id: 'ana',
    name: [{ family: 'Silva', given: ['Ana'] }],
    birthDate: '1984-06-02',
  },
  {
    resourceType: 'AllergyIntolerance',
    id: 'penicillin-allergy',
    patient: ana,
    code: concept(SNOMED, '91936005', 'Allergy to penicillin'),
  },
  condition('asthma', '195967001', 'Asthma'),
  {
    resourceType: 'MedicationStatement',
    id: 'salbutamol',
    status: 'active',
    subject: ana,
    medicationCodeableConcept: concept(SNOMED, '372897005', 'Salbutamol'),
  },
  {
    resourceType: 'Observation',
    id: 'haemoglobin',
    status: 'final',
    subject: ana,
    code: concept('http://loinc.org', '718-7', 'Hemoglobin'),
    valueQuantity: { value: 13.4, unit: 'g/dL' },
  },
  {
    ...condition('depression', '370143000', 'Major depressive disorder'),
    meta: { security: [{ system: `${TERMINOLOGY}/v3-Confidentiality`, code: 'R' }] },
  },
]

export const SUMMARY = ['ana', 'asthma', 'penicillin-allergy', 'salbutamol']
export const NORMAL = [...SUMMARY, 'haemoglobin']
export const EVERYTHING = [...NORMAL, 'depression']

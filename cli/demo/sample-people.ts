/** The made-up people of `stele up`, and their synthetic records. */
import { generatePatientBundle } from '../../interop/fhir/generator.ts'
import type { Attribute } from '../../primitives/calls/attributes.ts'
import { anaAtCityHospital, anaAtStBrigid } from './ana.ts'
import { GENERATED } from './import-plan.ts'
import { CLINICIAN, institutionOf, RESEARCHER, STRANGER } from './people.ts'
import type { Professional } from './people.ts'
import { concept, hl7, SampleChart } from './sample-chart.ts'

interface Named {
  /** The short name, for `--as`. */
  readonly name: string
  readonly fullName: string
  /** The members at which the person has an account. */
  readonly members: readonly number[]
}

export interface SamplePatient extends Named {
  readonly kind: 'patient'
  readonly birthDate: string
  readonly gender: 'female' | 'male'
  /** For each member, the number of the history that it holds. */
  readonly histories: readonly number[]
}

export interface SampleStaff extends Named {
  readonly kind: 'clinician' | 'researcher' | 'auditor'
  readonly attributes: readonly (readonly [Attribute, string])[]
}

export type SamplePerson = SamplePatient | SampleStaff

function staff(name: string, professional: Professional): SampleStaff {
  const { name: fullName, kind, institution, role, licence, specialty } = professional
  const attributes: [Attribute, string][] = [
    ['role', role],
    ['licence', licence],
  ]
  if (specialty !== undefined) attributes.push(['specialty', specialty])
  return { name, fullName, kind, members: [institutionOf(institution).member], attributes }
}

function administrator(name: string, fullName: string, member: number): SampleStaff {
  return {
    name,
    fullName,
    kind: 'clinician',
    members: [member],
    attributes: [['role', 'administrator']],
  }
}

/** The first acts when a command has no `--as`. */
export const SAMPLE_PEOPLE: readonly SamplePerson[] = [
  {
    name: 'ana',
    fullName: 'Ana Silva',
    kind: 'patient',
    members: [1, 3],
    birthDate: '1984-06-02',
    gender: 'female',
    histories: [0, 1],
  },
  {
    name: 'ben',
    fullName: 'Ben Okafor',
    kind: 'patient',
    members: [1],
    birthDate: '1957-11-23',
    gender: 'male',
    histories: [2],
  },
  staff('rao', CLINICIAN),
  staff('castellano', STRANGER),
  staff('lindqvist', RESEARCHER),
  { name: 'weber', fullName: 'Jo Weber', kind: 'auditor', members: [1], attributes: [] },
  // Each hospital that has patients needs a privacy officer to review break-glass.
  { name: 'novak', fullName: 'Sam Novak', kind: 'auditor', members: [3], attributes: [] },
  // A study needs a steward at each of its sites.
  { name: 'moreau', fullName: 'Ren Moreau', kind: 'auditor', members: [2], attributes: [] },
  administrator('adler', 'Kim Adler', 1),
  {
    name: 'diaz',
    fullName: 'Lou Diaz',
    kind: 'clinician',
    members: [4],
    attributes: [['role', 'payer']],
  },
  // A recovery needs two officers at each hospital.
  administrator('haas', 'Noor Haas', 2),
  administrator('quinn', 'Alex Quinn', 3),
]

/** By the number of the history. The others are generated. */
const WRITTEN_HISTORIES = [anaAtCityHospital, anaAtStBrigid]

/** A FHIR bundle about this patient, as the member of `relation` holds it at `nowMs`. */
export function sampleBundle(patient: SamplePatient, relation: number, nowMs: number): string {
  const history = patient.histories[relation]!
  const text = new TextDecoder().decode(generatePatientBundle(GENERATED.seed, history))
  const bundle = JSON.parse(text) as { entry: { resource: { id: string } }[] }
  // The first is the Patient. A written history keeps its id, which programs may know.
  const [first, ...generated] = bundle.entry
  const { id } = first!.resource
  const [given, family] = patient.fullName.split(' ')
  const person = {
    resourceType: 'Patient',
    id,
    identifier: [{ system: 'urn:example:mrn', value: `MRN-${1001 + history}` }],
    name: [{ use: 'official', family, given: [given] }],
    gender: patient.gender,
    birthDate: patient.birthDate,
  }
  const chart = new SampleChart(id, nowMs)
  const write = WRITTEN_HISTORIES[history]
  write?.(chart)
  // Every emergency summary should have an allergy to show.
  if (relation === 0) {
    chart.add('AllergyIntolerance', {
      id: `allergy-${patient.name}`,
      patient: chart.patient,
      clinicalStatus: hl7('allergyintolerance-clinical', 'active'),
      criticality: 'high',
      code: concept('snomed', ['91936005', 'Allergy to penicillin']),
      reaction: [{ manifestation: [concept('snomed', ['39579001', 'Anaphylaxis'])] }],
    })
  }
  const entry = [{ ...first, resource: person }, ...(write ? [] : generated), ...chart.entries]
  return `${JSON.stringify({ ...bundle, entry }, null, 2)}\n`
}

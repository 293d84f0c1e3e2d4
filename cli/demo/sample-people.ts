/** The made-up people of `stele up`, and their synthetic records. */
import { generatePatientBundle } from '../../interop/fhir/generator.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import type { Attribute } from '../../primitives/calls/attributes.ts'
import { GENERATED } from './import-plan.ts'
import { CLINICIAN, institutionOf, RESEARCHER, STRANGER } from './people.ts'
import type { Professional } from './people.ts'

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
  /** For each member, the number of the generated history that it holds. */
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
  {
    name: 'adler',
    fullName: 'Kim Adler',
    kind: 'clinician',
    members: [1],
    attributes: [['role', 'administrator']],
  },
  {
    name: 'diaz',
    fullName: 'Lou Diaz',
    kind: 'clinician',
    members: [4],
    attributes: [['role', 'payer']],
  },
]

/** A generated FHIR bundle about this patient, as the member of `relation` holds it. */
export function sampleBundle(patient: SamplePatient, relation: number): Uint8Array {
  const generated = generatePatientBundle(GENERATED.seed, patient.histories[relation]!)
  const bundle = JSON.parse(new TextDecoder().decode(generated)) as {
    entry: { fullUrl?: string; request?: object; resource: { resourceType: string; id: string } }[]
  }
  const [given, family] = patient.fullName.split(' ')
  const entry = bundle.entry.find(({ resource }) => resource.resourceType === 'Patient')!
  const details = {
    identifier: [
      { system: 'urn:example:mrn', value: `MRN-${1001 + patient.histories[relation]!}` },
    ],
    name: [{ use: 'official', family, given: [given] }],
    gender: patient.gender,
    birthDate: patient.birthDate,
  }
  entry.resource = { resourceType: 'Patient', id: entry.resource.id, ...details }
  // The generator makes no allergies, and an emergency summary should have one to show.
  const allergy = {
    resourceType: 'AllergyIntolerance',
    id: `allergy-${patient.name}`,
    patient: { reference: entry.fullUrl },
    criticality: 'high',
    code: {
      coding: [
        { system: 'http://snomed.info/sct', code: '91936005', display: 'Allergy to penicillin' },
      ],
    },
  }
  const request = { method: 'POST', url: allergy.resourceType }
  if (relation === 0) bundle.entry.push({ resource: allergy, request })
  return utf8Bytes(`${JSON.stringify(bundle, null, 2)}\n`)
}

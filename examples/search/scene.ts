/** The people of the search demo, and their made-up charts. */
import type { Stage } from '../../cli/demo/stage.ts'
import { setAuditors } from '../../client/index.ts'
import { openCast } from '../shared/cast.ts'
import type { Cast, Person } from '../shared/cast.ts'
import { concept, SNOMED } from '../shared/fhir.ts'

/** The members that keep charts. */
export const HOSPITALS = [1, 2]
export const LOINC = 'http://loinc.org'
export const HBA1C = '4548-4'

type Patient = 'ana' | 'ben' | 'carla' | 'dan'

export const identifierOf = (patient: Patient): { system: string; value: string } => ({
  system: 'urn:example:national-number',
  value: { ana: '4172-0093', ben: '5283-1104', carla: '6394-2215', dan: '7405-3326' }[patient],
})

/** Of these resources, only `…-hba1c` is an HbA1c result since March 2025. */
function chartOf(id: Patient): object[] {
  const subject = { reference: `Patient/${id}` }
  const result = (
    name: string,
    code: string,
    effectiveDateTime: string,
    value: number,
  ): object => ({
    resourceType: 'Observation',
    id: `${id}-${name}`,
    status: 'final',
    subject,
    code: concept(LOINC, code),
    effectiveDateTime,
    valueQuantity: { value, unit: '%' },
  })
  return [
    { resourceType: 'Patient', id, identifier: [identifierOf(id)] },
    {
      resourceType: 'AllergyIntolerance',
      id: `${id}-allergy`,
      patient: subject,
      code: concept(SNOMED, '91936005', 'Allergy to penicillin'),
    },
    result('hba1c', HBA1C, '2025-04-14', 6.8),
    result('earlier-hba1c', HBA1C, '2024-10-02', 7.4),
    result('haematocrit', '4544-3', '2025-04-14', 42),
  ]
}

export interface Scene extends Cast, Record<Patient | 'osei' | 'clerk' | 'rao', Person> {
  readonly stage: Stage
}

export async function setScene(stage: Stage): Promise<Scene> {
  const cast = await openCast(stage)
  const { person, physician } = cast
  const patient = async (id: Patient, name: string, member: number): Promise<Person> => {
    const enrolled = await person(name, member, 'patient')
    await cast.importChart(enrolled, chartOf(id))
    return enrolled
  }
  const [ana, ben, carla, dan, osei, clerk, rao, weber] = await Promise.all([
    patient('ana', 'Ana', 1),
    patient('ben', 'Ben', 2),
    patient('carla', 'Carla', 1),
    patient('dan', 'Dan', 2),
    person('Dr Osei', 4, 'clinician', { role: 'researcher' }),
    person('Sam Pike', 1, 'clinician', { role: 'clerk' }),
    physician('Dr Rao', 3, 'internal-medicine'),
    person('Jo Weber', 1, 'auditor'),
  ])
  await setAuditors(cast.members[0]!.client, [weber.id])
  return { ...cast, stage, ana, ben, carla, dan, osei, clerk, rao }
}

/** The requests that both fill the fixture of 0.4.0 and read it again. All data is made up. */
import { join } from 'node:path'
import { MEMBERS, type Fixture } from '../full/open.ts'
import { weightOf } from '../full/requests.ts'
import { waitUntil } from '../network.ts'

export const DEPARTED = { member: 5, folder: 'harbour-hospital' }
export const SUCCESSOR = { member: 2, folder: MEMBERS[1] }
/** The member whose gateway reads under the patients' consents. */
export const READER = 3

export const NUMBERS = 'urn:oid:2.999.1.1'
export const BIRTH_DATE = '1991-04-05'
/** LOINC codes that the sample records do not use, and that no sensitive topic covers. */
export const CODES = {
  round: '3141-9',
  boxed: '8335-2',
  application: '3142-7',
  departed: '8350-1',
  moved: '2823-3',
  erased: '2857-1',
  kept: '2951-2',
  refused: '2885-2',
}

/**
 * Patients of the first member with the same records, and the commands with which each made her
 * emergency choices. All but `unclaimed` have claimed their accounts by an invitation.
 */
export const EMERGENCY_CHOICES = {
  unclaimed: [],
  undecided: [],
  'opted-out': ['emergency opt-out'],
  'refuses-r': ['emergency deny-restricted'],
  'refuses-rao': ['consent deny --account rao'],
  'permits-r': ['emergency allow-restricted'],
  'permits-v': ['emergency allow-restricted --very-restricted'],
  'lifted-refusal': ['emergency deny-restricted', 'emergency allow-restricted-allergies'],
  // The fixture's generator then revokes this permit.
  'revoked-permit': ['emergency allow-restricted'],
}

export const configFlags = (folder: string) => ['--config', `${folder}/custodian.yaml`]
export const governanceFlags = (folder: string) => [
  ...configFlags(folder),
  '--governance',
  `${folder}/governance.json`,
]
export const walletFlags = (name: string) => [
  '--wallet',
  `people/${name}/wallet.json`,
  '--passphrase-file',
  `people/${name}/passphrase`,
]

/** Like `f.as`, for a patient who is not among the sample people. */
export const asPatient = (f: Fixture, name: string, line: string) =>
  f.stele.json(...line.split(' '), ...walletFlags(name))

/** A patient's short name is also her id at the gateway, her record number and her family name. */
export const patientResource = (name: string) => ({
  resourceType: 'Patient',
  id: name,
  identifier: [{ system: NUMBERS, value: name }],
  name: [{ family: name, given: ['Sam'] }],
  gender: 'female',
  birthDate: BIRTH_DATE,
})

const recordNumber = (name: string) => `${name}^^^City&${NUMBERS.replace('urn:oid:', '')}&ISO^MR`

/** An HL7 v2 message about the patient of that short name. */
export const message = (type: string, id: string, name: string, ...segments: string[]) =>
  [
    `MSH|^~\\&|LAB|CITY|STELE|CITY|20260901090000+0000||${type}|${id}|P|2.5.1`,
    `PID|1||${recordNumber(name)}||${name}^Sam||${BIRTH_DATE.replaceAll('-', '')}|F`,
    ...segments,
  ].join('\r')

export const resultSegments = (code: string, value: number) => [
  `OBR|1||ORDER-${code}|${code}^^LN|||20260901080000+0000||||||||||||||||||F`,
  `OBX|1|NM|${code}^^LN||${value}|mmol/L^^UCUM|||||F`,
]

export const resultMessage = (id: string, name: string, code: string, value: number) =>
  message('ORU^R01', id, name, ...resultSegments(code, value))

export const VISIT = 'PV1|1|I|||||||||||||||||V7'
export const moveMessage = (id: string, from: string, to: string) =>
  message('ADT^A45', id, to, `MRG|${recordNumber(from)}||||V7`, VISIT)

/** Imports a weight for Hana, the departed member's patient, whom it names only by her number. */
export function importWeight(f: Fixture, folder: string, value: number) {
  const resources = [
    patientResource('hana'),
    weightOf('hana', `weight-${value}`, value, CODES.departed),
  ]
  const entry = resources.map((resource) => ({ resource }))
  f.write('hana.json', JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
  return f.stele.run('record', 'put', ...configFlags(folder), '--fhir', 'hana.json')
}

/** Runs `work` with the client of the first member's operator. */
export async function asOperator<T>(f: Fixture, work: (client) => Promise<T>): Promise<T> {
  const config = f.node.loadCustodianConfig(join(f.folder, MEMBERS[0], 'custodian.yaml'))
  const hospital = await f.node.openInstitution(config, f.read(`${MEMBERS[0]}/passphrase`).trim())
  return work(hospital.client).finally(() => hospital.close())
}

export const custodyStatus = (f: Fixture) =>
  asOperator(f, (client) => client.callSigned('custody_status', { consistency: 'linearizable' }))

/** Waits until exactly the voters hold the shares of every pack, apart from those of `except`. */
export const waitForRepair = (f: Fixture, except?: number) =>
  waitUntil('the repair', async () => {
    const { voters, groups, copying = [] } = await custodyStatus(f)
    const awaited = groups.filter(({ custodian }) => custodian !== except)
    const nodeLists = awaited.flatMap(({ holders, live }) => [holders, live])
    return copying.length === 0 && nodeLists.every((nodes) => nodes.join() === voters.join())
  })

/** Requests the study in `NAME.yaml`, approves it at its three sites, and returns its last status. */
export async function runStudy(f: Fixture, name: string) {
  await f.as('lindqvist', `study request ${name}.yaml`)
  for (const steward of ['weber', 'moreau', 'novak']) {
    const { call } = await f.person(steward)
    await waitUntil(`the offer of ${name}`, async () =>
      (await call('study_offers')).items.some(({ study }) => study.name === name),
    )
    await call('study_decide', { study: name, approve: true })
  }
  const { call } = await f.person('lindqvist')
  const status = () => call('study_status', { study: name })
  await waitUntil(name, async () => (await status()).state !== 'running')
  return status()
}

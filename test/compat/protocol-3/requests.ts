/** The requests that both fill the fixture of 0.3.0 and read it again. All data is made up. */
import type { Fixture } from '../full/open.ts'
import { resourcesOf } from '../full/reading.ts'

/** Gateway 1 keeps its data in a folder, and gateway 3 in PostgreSQL. Each serves one patient. */
export const STORES = {
  folder: { member: 1, name: 'ben', relation: 0 },
  database: { member: 3, name: 'ana', relation: 1 },
}
export const PASSCODE = 'made-up passcode'
/** LOINC codes that the sample records do not use, and that no sensitive topic covers. */
export const CODES = {
  compacted: '3141-9',
  threeHolders: '8335-2',
  weight: '3142-7',
  held: '2823-3',
  erased: '2857-1',
  kept: '2951-2',
  refused: '2885-2',
}
export const TREATMENT = {
  purpose: 'TREAT',
  details: { who: 'Dr Rao', device: '', reason: 'follow-up' },
}

export const get = async (f: Fixture, member: number, path: string, headers = {}) =>
  (await f.fhirAt(member, 'GET', path, undefined, headers)).json()

/** The values that a gateway finds for one patient and one code, in ascending order. */
export async function valuesAt(
  f: Fixture,
  member: number,
  patient: string,
  code: string,
  headers?,
) {
  const path = `Observation?patient=${patient}&code=${code}&_count=100`
  return valuesIn(resourcesOf(await get(f, member, path, headers)), code)
}

export const valuesIn = (resources, code: string): number[] =>
  resources
    .filter((each) => each.resourceType === 'Observation' && each.code.coding?.[0].code === code)
    .map(({ valueQuantity }) => valueQuantity.value)
    .sort((a, b) => a - b)

/** Reads a whole chart with the SDK. Each resource gains `record`, its id on the ledger. */
export async function readChart(f: Fixture, reader: string, patient: string) {
  const { client } = await f.person(reader)
  const subject = f.sdk.fromHex((await f.person(patient)).id)
  const purpose = reader === patient ? 'PATRQT' : 'TREAT'
  const chart = await f.sdk.readChart(client, { ...TREATMENT, subject, purpose })
  const resources = chart.resources.map(({ bytes, record }) => ({
    ...JSON.parse(Buffer.from(bytes)),
    record: f.sdk.toHex(record),
  }))
  return { ...chart, resources }
}

/** The patient erases one record, and waits until every member has confirmed that. */
export async function erase(f: Fixture, patient: string, record: string): Promise<boolean> {
  const { client } = await f.person(patient)
  const { erasures } = await f.sdk.eraseRecords(client, [f.sdk.fromHex(record)])
  return (await f.sdk.getErasureStatus(client, erasures[0].id, { waitMs: 120_000 })).complete
}

/** Asks the token endpoint as the registered application, which is a public client. */
export async function requestToken(f: Fixture, member: number, fields: object) {
  const body = new URLSearchParams({ client_id: 'diary', ...fields })
  const url = new URL('/auth/token', f.gateway(member).fhir)
  return (await fetch(url, { method: 'POST', body })).json()
}

export const refresh = (f: Fixture, member: number, token: string) =>
  requestToken(f, member, { grant_type: 'refresh_token', refresh_token: token })

/** Opens a link as it was handed out, but at the portal's port of this run. */
export async function openLink(f: Fixture, member: number, link: string, passcode: string) {
  const payload = f.portal.parseHealthLink(link)
  const url = f.gateway(member).portal + new URL(payload.url).pathname
  const opening = { recipient: 'Dr Ito', passcode }
  const [file] = await f.portal.openHealthLink({ ...payload, url }, opening)
  return JSON.parse(Buffer.from(file))
}

/** The sets of nodes that hold the key shares of the first member's packs, such as `1,2,3`. */
export async function holderSets(f: Fixture): Promise<string[]> {
  const config = f.node.loadCustodianConfig(`${f.folder}/city-hospital/custodian.yaml`)
  const hospital = await f.node.openInstitution(config, f.read('city-hospital/passphrase').trim())
  const { groups } = await hospital.client
    .callSigned('custody_status', { consistency: 'linearizable' })
    .finally(() => hospital.close())
  const own = groups.filter(({ custodian }) => custodian === 1)
  return [...new Set(own.map(({ holders }) => holders.join()))].sort()
}

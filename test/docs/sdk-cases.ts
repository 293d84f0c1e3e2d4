// Runs the program of docs/integrators/sdk.md on a network of `stele up`, and checks that the SDK
// and City Hospital's gateway agree on who each patient is.
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import {
  chartBundle,
  createWallet,
  grantConsentEverywhere,
  readChart,
  toHex,
} from '../../client/index.ts'
import { ROOT } from '../../docs/generate/sources.ts'
import { connectInstitution, connectPerson, enrolPatient, storeFhir } from '../../main/sdk/node.ts'
import { SCRIPT_FLAGS } from '../helpers/home.ts'

const LABEL_LIST = { words: [{ words: ['Bluebell'], topic: 'mental-health', level: 'V' }] }

const resourcesOf = ({ entry = [] }, type) =>
  entry.map(({ resource }) => resource).filter(({ resourceType }) => resourceType === type)
const patientNamed = (family) => ({
  resourceType: 'Patient',
  identifier: [{ system: 'urn:example:mrn', value: `SDK-${family}` }],
  name: [{ family, given: ['Noa'] }],
  birthDate: '1971-02-03',
})
const resultFor = ({ identifier }) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text: 'Blood group' },
  subject: { identifier: identifier[0] },
})

export async function useSdk(t, { contexts, fhir, token }) {
  const earlier = process.env.STELE_CONTEXTS
  process.env.STELE_CONTEXTS = contexts
  t.teardown(() => (process.env.STELE_CONTEXTS = earlier))
  const hospital = await connectInstitution('city-hospital')
  t.teardown(() => hospital.close())
  const newWallet = () => createWallet({ chain: hospital.client.chain.id })

  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/fhir+json' }
  async function request(path, options) {
    const response = await fetch(`${fhir}/${path}`, { headers, ...options })
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`)
    return response.json()
  }
  const post = (patient) => request('Patient', { method: 'POST', body: JSON.stringify(patient) })
  const find = async (type, query) =>
    resourcesOf(await request(`${type}?${query}`), type).map(({ id }) => id)
  const accountsOf = ({ identifier: [{ system, value }] }) =>
    find('Patient', `identifier=${system}|${value}`)

  await t.test('the gateway knows the patient whom the example stores', async (t) => {
    const { NODE_OPTIONS: _preloads, ...env } = process.env
    const args = [...SCRIPT_FLAGS, '--conditions=stele-source', 'docs/examples/first-record.ts']
    const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: ROOT, env })
    const chart = JSON.parse(stdout)
    t.match(resourcesOf(chart, 'Observation'), [{ valueString: 'A+' }], 'Dr Rao reads the result')
    const [{ resourceType, identifier, name }] = resourcesOf(chart, 'Patient')
    const mia = { resourceType, identifier, name }
    const accounts = await accountsOf(mia)
    t.equal(accounts.length, 1, 'her identifier finds her')
    t.strictSame(await find('Patient', 'family=tanaka&name=mia'), accounts, 'and so does her name')
    t.equal((await find('Observation', `patient=${accounts[0]}`)).length, 1)
    t.equal((await post(mia)).id, accounts[0], 'a POST of her opens no second account')
    t.strictSame(await accountsOf(mia), accounts)
  })

  await t.test('the SDK knows a patient whom the gateway stores', async (t) => {
    const patient = patientNamed('Ferreira')
    const { id } = await post(patient)
    await storeFhir(hospital, resultFor(patient))
    t.match(await storeFhir(hospital, resultFor(patient)), { counts: { stored: 0 } }, 'a repeat')
    t.equal((await find('Observation', `patient=${id}`)).length, 1)
    await t.rejects(enrolPatient(hospital, newWallet(), patient), { code: 'PATIENT_MISMATCH' })
  })

  await t.test('simultaneous and repeated calls open one account', async (t) => {
    const unclaimed = patientNamed('Haddad')
    const inputs = [unclaimed, { ...unclaimed, id: 'haddad' }]
    const results = await Promise.all(inputs.map((each) => storeFhir(hospital, each)))
    t.strictSame(results.map(({ counts }) => counts.enrolled).sort(), [0, 1])
    t.equal((await accountsOf(unclaimed)).length, 1)

    const patient = patientNamed('Virtanen')
    const wallet = newWallet()
    const { account } = await enrolPatient(hospital, wallet, patient)
    t.equal(toHex((await enrolPatient(hospital, wallet, patient)).account), toHex(account))
    t.equal((await post(patient)).id, toHex(account))
  })

  await t.test("the hospital's own sensitive words close a record", async (t) => {
    const patient = patientNamed('Moretti')
    const wallet = newWallet()
    const { client, account: subject } = await enrolPatient(hospital, wallet, patient)
    const folder = t.testdir({ 'list.json': JSON.stringify(LABEL_LIST) })
    const listed = { ...resultFor(patient), code: { text: 'Bluebell panel' } }
    await storeFhir(hospital, [patient, resultFor(patient), listed], {
      labelLists: [`${folder}/list.json`],
    })
    const rao = await connectPerson('rao')
    const grantee = { account: rao.account }
    await grantConsentEverywhere(client, wallet, { grantee, purposes: ['TREAT'], days: 1 })
    const details = { who: 'Dr Rao', device: 'test', reason: 'test' }
    const chart = await readChart(rao.client, { subject, purpose: 'TREAT', details })
    const text = new TextDecoder().decode(chartBundle(chart))
    t.match(text, 'Blood group')
    t.notMatch(text, 'Bluebell')
  })

  await t.test('a mistake gets an error that names it', async (t) => {
    const unknown = patientNamed('Unknown')
    await t.rejects(storeFhir(hospital, resultFor(unknown)), { code: 'PATIENT_NO_ACCOUNT' })
    await t.rejects(storeFhir(hospital, 'bundle.json'), /parsed JSON/)
    const unnumbered = { ...unknown, identifier: undefined }
    await t.rejects(enrolPatient(hospital, newWallet(), unnumbered), /with an identifier/)
    const foreign = createWallet({ chain: new Uint8Array(32) })
    await t.rejects(enrolPatient(hospital, foreign, unknown), { code: 'CLIENT_CHAIN_MISMATCH' })
    await t.rejects(connectPerson('city-hospital'), /no person named/)
    await t.rejects(connectPerson('rao', { context: 'other' }), /no context named/)
    await t.rejects(connectPerson('rao', { passphrase: 'x' }), {
      code: 'KEYSTORE_WRONG_PASSPHRASE',
    })
  })
}

// Five production members, of which two serve. HOME reads its own charts in an outage, and AWAY has that off.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { keysFromSeeds } from '../../../client/account.ts'
import { registerRecord } from '../../../client/actions/register-record.ts'
import { approveReadBack } from '../../../client/actions/staff/read-back.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { createClient } from '../../../client/create-client.ts'
import { saveFhirClient } from '../../../client/portal/clients.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { readBackClients } from '../../../gateway/auth/read-back-clients.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { gatewayKeyOf } from '../../../gateway/gateway.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { readGovernanceKey } from '../../../keystore/governance-key.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { outageSwitchBytes } from '../../../primitives/calls/outages.ts'
import { createSigner, ed25519KeyId } from '../../../primitives/signature.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { signInSystem } from '../../helpers/clients/fhir-clients.ts'
import { eventually } from '../../helpers/dev.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { startProduction } from '../../helpers/networks/production.ts'
import { claimAndConsent } from '../../hospital/compare.ts'

export const HOME = 1
export const AWAY = 2
export const MRN = 'urn:example:mrn'
export const POTASSIUM = '2823-3'

/** HOME's clients. All sign with the site's `clientKeys`, and only `partner` needs a consent. */
const CLIENTS = [
  { id: 'feed', readBack: true },
  { id: 'suspended', readBack: true },
  { id: 'withdrawn', readBack: true },
  { id: 'partner', readBack: false },
].map((client) => ({
  name: `System ${client.id}`,
  keys: 'feed.jwks.json',
  scopes: 'system/*.cruds',
  role: 'physician',
  ...client,
}))

const coded = (system, code, text) => ({ coding: [{ system, code }], text })

export const resultOf = (patient, value, more = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  category: [coded('http://terminology.hl7.org/CodeSystem/observation-category', 'laboratory')],
  code: coded('http://loinc.org', POTASSIUM, 'Potassium'),
  subject: { reference: `Patient/${patient}` },
  effectiveDateTime: '2025-03-01T08:00:00Z',
  valueQuantity: { value, unit: 'mmol/L' },
  ...more,
})

async function governanceKeyOf(net, member) {
  const config = loadCustodianConfig(net.configOf(member, 'custodian'))
  const path = join(net.folderOf(member), 'governance.json')
  return createSigner(await readGovernanceKey(path, undefined, config))
}

/** Stores a resource, and returns the id under which the client `feed` reads it. */
async function store(net, member, resource) {
  const { resourceType, id } = resource
  const [method, path] = id ? ['PUT', `${resourceType}/${id}`] : ['POST', resourceType]
  const { status, json, text } = await net.fhir(member, method, path, resource)
  assert.ok(status === 200 || status === 201, text)
  return json.id
}

const storePatient = (net, member, family, number) =>
  store(net, member, {
    resourceType: 'Patient',
    identifier: [{ system: MRN, value: number }],
    name: [{ family, given: ['Ada'] }],
    birthDate: '1970-02-03',
  })

/** Ada has an allergy, a corrected result by a practitioner, and a newer result under an alias. */
async function storeAda(net) {
  const id = await storePatient(net, HOME, 'Quill', 'MRN-1001')
  const put = (resource) => store(net, HOME, resource)
  const doctor = await put({ resourceType: 'Practitioner', name: [{ family: 'Rivera' }] })
  const allergy = await put({
    resourceType: 'AllergyIntolerance',
    clinicalStatus: coded(
      'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical',
      'active',
    ),
    code: coded('http://www.nlm.nih.gov/research/umls/rxnorm', '7980', 'Penicillin G'),
    patient: { reference: `Patient/${id}` },
  })
  const performer = [{ reference: `Practitioner/${doctor}` }]
  const corrected = await put(resultOf(id, 4.1, { performer }))
  await put(resultOf(id, 4.2, { performer, id: corrected, status: 'corrected' }))
  await put(resultOf(id, 5, { id: 'newest', effectiveDateTime: '2025-03-02T08:00:00Z' }))
  return { id, doctor, allergy, corrected }
}

/** This patient has one packed result, and a Condition in format 1. */
async function storeOlder(net) {
  const id = await storePatient(net, HOME, 'Olden', 'MRN-1002')
  await store(net, HOME, resultOf(id, 3.9))
  const { client, door } = net.institution(HOME)
  const source = { system: 'urn:example:source', value: 'ward' }
  const condition = { resourceType: 'Condition', subject: { reference: `Patient/${id}` } }
  const plaintext = Buffer.from(JSON.stringify(condition))
  const input = {
    subject: fromHex(id),
    tags: createTagDictionary(await door.tagKey(fromHex(id))),
    descriptor: Buffer.from('{"resourceType":"Condition"}'),
    sections: [{ plaintext, class: 'clinical', confidentiality: 'N', meanings: [] }],
    custodians: [HOME],
    provenance: { activity: 'import', author: source, source, recordedAtMs: 0 },
  }
  const { record } = await registerRecord(client, input, { keep: (key) => door.keep(key) })
  // Read-back alone opens no record in format 1.
  await claimAndConsent(net, fromHex(id), { keeper: HOME, reader: HOME })
  return { id, condition: toHex(record) }
}

/** A patient of AWAY, who lets HOME read. */
async function storeVisitor(net) {
  const id = await storePatient(net, AWAY, 'Farrow', 'MRN-2001')
  const result = await store(net, AWAY, resultOf(id, 4.4))
  await claimAndConsent(net, fromHex(id), { keeper: AWAY, reader: HOME })
  return { id, result }
}

/** Registers a read-back client as `stele client add` does. It signs with the same keys. */
async function registerViewer(net, governanceKey) {
  const { client } = net.institution(HOME)
  const { portal, clientKeys } = net.site(HOME)
  const settings = {
    id: 'viewer',
    name: 'Ward viewer',
    scopes: 'system/*.rs',
    role: 'physician',
    readBack: true,
    keys: clientKeys.keys,
  }
  const at = { member: HOME, portal }
  const { account } = await saveFhirClient(client, at, { settings, revision: 0, governanceKey })
  await approveReadBack(client, { account: fromHex(account), governanceKey })
}

/** Enrols a privacy officer of HOME, and returns the client that signs as her. */
async function enrolOfficer(net) {
  const keys = keysFromSeeds(randomBytes(32), randomBytes(32))
  const signKey = ed25519KeyId(keys.signer.publicKey)
  const card = { signKey, sealKey: keys.sealKeys.publicKey, tagKey: randomBytes(32) }
  const { account } = await enrol(net.institution(HOME), 'auditor', card)
  return createClient({
    chain: net.chain,
    transport: net.transport,
    account: { id: account, ...keys },
  })
}

async function accountsOfClients(net) {
  const config = loadGatewayConfig(net.configOf(HOME, 'gateway'))
  const key = await gatewayKeyOf(config, net.site(HOME).passphrase)
  const clients = await readBackClients(config, key, net.institution(HOME))
  return Object.fromEntries(clients.map(({ id, account }) => [id, account]))
}

/**
 * Starts the network, and stores the charts. HOME's three services and all nodes are
 * processes, so they can be frozen or killed. `ada.client` signs as Ada, who lets HOME read.
 */
export async function startOwnChartsScene(t) {
  const net = await startProduction(t, testDirectory(t), {
    members: 5,
    serving: [HOME, AWAY],
    isHere: (member, role) => member === AWAY && role !== 'node',
    configure: (each) => setYamlValue(each.configOf(HOME, 'gateway'), ['clients'], CLIENTS),
  })
  const governanceKey = await governanceKeyOf(net, HOME)
  const change = { revision: 1, on: true }
  const args = { change, signature: governanceKey.sign(outageSwitchBytes(change)) }
  const call = { contract: 'emergency', call: 'switchOutageReads', args }
  await sendAndWait(net.institution(HOME).client, call)

  const [ada, older, visitor] = await Promise.all([
    storeAda(net),
    storeOlder(net),
    storeVisitor(net),
    registerViewer(net, governanceKey),
  ])
  ada.client = await claimAndConsent(net, fromHex(ada.id), { keeper: HOME, reader: HOME })

  const signIn = (id, scope) => signInSystem(net.site(HOME), id, net.site(HOME).clientKeys, scope)
  const signal = (members, name) => {
    for (const member of members) net.child(member, 'node').process.kill(name)
  }
  const untilReadyz = (member, pattern) =>
    eventually(
      () => net.probe(member, 'gateway'),
      ({ text }) => pattern.test(text),
    )
  const untilReadingOpens = () => untilReadyz(HOME, /own charts can be read/)
  return {
    net,
    governanceKey,
    ada,
    older,
    visitor,
    privacyOfficer: await enrolOfficer(net),
    /** The ledger accounts of HOME's read-back clients, by id. */
    accounts: await accountsOfClients(net),
    /** Returns the headers of one of HOME's clients. */
    signIn,
    /** Reads at HOME, as `feed` unless the headers name another client. */
    get: (path, headers) => net.fhir(HOME, 'GET', path, undefined, headers),
    /** Freezes nodes, and waits until HOME's gateway reads its own charts. */
    async freeze(...members) {
      signal(members, 'SIGSTOP')
      await untilReadingOpens()
    },
    /** Kills and starts some of HOME's services within the outage. */
    async restart(...roles) {
      for (const role of roles) await net.kill(HOME, role)
      for (const role of roles) await net.start(HOME, role)
      await untilReadingOpens()
    },
    /** Ends the outage, and waits until HOME's gateway is ready. */
    async thaw() {
      signal([2, 3, 4, 5], 'SIGCONT')
      await net.ready(HOME, 'gateway')
    },
    untilReadyz,
  }
}

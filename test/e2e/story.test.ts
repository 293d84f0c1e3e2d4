// The quick tier's one story on real processes. A hospital imports a chart, the patient consents,
// a physician reads it at another hospital, and the patient revokes her consent.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import * as stele from '../../client/index.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { toHex } from '../../primitives/bytes.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { startProcesses } from '../helpers/dev.ts'
import { spawnStele } from '../helpers/stele.ts'

const PATIENT = {
  resourceType: 'Patient',
  id: 'ines',
  identifier: [{ system: 'https://seaview.example/mrn', value: 'S-1' }],
  name: [{ given: ['Ines'], family: 'Calloway' }],
  birthDate: '1977-10-02',
}
const PULSE = {
  resourceType: 'Observation',
  id: 'pulse',
  subject: { reference: 'Patient/ines' },
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
  valueQuantity: { value: 64 },
}
const DETAILS = { who: 'Dr Rao', device: 'ward 3', reason: 'first visit' }
const DENIED = { code: 'CLIENT_ACCESS_DENIED' }

t.setTimeout(290_000)
const directory = shortFolder(t)
const network = await startProcesses(join(directory, 'network'), 2)
t.teardown(() => network.stop())
const custodian = await startCustodian(network.nodes[0].folder)
t.teardown(() => custodian.stop())

/** A hospital, whose clients talk to its own node. */
async function openHospital({ folder }) {
  const configPath = join(folder, 'custodian.yaml')
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const institution = await openInstitution(loadCustodianConfig(configPath), passphrase)
  t.teardown(() => institution.close())
  return { ...institution, configPath }
}

async function enrol(hospital, kind) {
  const { chain, transport } = hospital.client
  const wallet = stele.createWallet({ chain: chain.id })
  const { tagKey } = wallet.addRelation(hospital.member)
  const { account } = await stele.enrolAccount(hospital.client, { kind, keys: wallet.keys(0) })
  wallet.setAccount(0, account)
  if (kind === 'patient') await hospital.door.keepRelation(account, tagKey)
  const client = stele.createClient({ chain, transport, account: wallet.account(0) })
  return { account, client, tags: wallet.tags(0) }
}

t.test('a chart from one hospital opens at another while the patient consents', async (t) => {
  const [city, lakeside] = await Promise.all(network.nodes.map(openHospital))
  const ines = await enrol(city, 'patient')
  const rao = await enrol(lakeside, 'clinician')
  const role = { attribute: 'role', value: 'physician', untilMs: Date.now() + DAY_MS }
  await stele.certifyAttribute(lakeside.client, { account: rao.account, ...role })
  const read = () =>
    stele.readChart(rao.client, { subject: ines.account, purpose: 'TREAT', details: DETAILS })

  const file = join(directory, 'chart.json')
  const entry = [PATIENT, PULSE].map((resource) => ({ resource }))
  writeFileSync(file, JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
  const put = ['record', 'put', '--subject', toHex(ines.account), '--fhir', file]
  const imported = await spawnStele([...put, '--config', city.configPath])
  t.has(imported, { code: 0 }, 'the hospital imports the chart')
  await t.rejects(read(), DENIED, 'the physician is denied without a consent')

  const terms = { grantee: { account: rao.account }, purposes: ['TREAT'], days: 30 }
  const { consent } = await stele.grantConsent(ines.client, terms, ines.tags)
  const { resources } = await read()
  const opened = resources
    .map(({ bytes }) => JSON.parse(new TextDecoder().decode(bytes)))
    .toSorted((a, b) => a.resourceType.localeCompare(b.resourceType))
  t.strictSame(opened, [PULSE, PATIENT], 'with a consent, he reads what was imported')

  await stele.revokeConsent(ines.client, consent)
  await t.rejects(read(), DENIED, 'the revocation stops his next read')
})

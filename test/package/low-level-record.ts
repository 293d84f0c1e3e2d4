// Imports a FHIR bundle for a new patient, who then lets a clinician read a test result.
// Earlier releases showed this program in the SDK guide, so it must keep working.
import { readFileSync } from 'node:fs'
import * as stele from 'stele'
import { importResources, loadCustodianConfig, openInstitution, readBundle } from 'stele/node'

const [
  configFile = 'net/city-hospital/custodian.yaml',
  bundleFile = 'node_modules/stele/examples/patient.json',
] = process.argv.slice(2)
const config = loadCustodianConfig(configFile)
const hospital = await openInstitution(config, readFileSync(config.passphraseFile!, 'utf8').trim())
const { chain, transport } = hospital.client

// In a real deployment each wallet stays on its owner's device.
async function enrol(kind: 'patient' | 'clinician') {
  const wallet = stele.createWallet({ chain: chain.id })
  const { tagKey } = wallet.addRelation(hospital.member)
  const { account } = await stele.enrolAccount(hospital.client, { kind, keys: wallet.keys(0) })
  wallet.setAccount(0, account)
  const client = stele.createClient({ chain, transport, account: wallet.account(0) })
  await stele.checkAccount(client, wallet, 0)
  return { account, client, tagKey: tagKey!, tags: wallet.tags(0) }
}
const patient = await enrol('patient')
const doctor = await enrol('clinician')

// The network's policy lets only licensed clinical staff read for treatment.
const certified = { account: doctor.account, untilMs: Date.now() + 86_400_000 }
await stele.certifyAttribute(hospital.client, {
  ...certified,
  attribute: 'role',
  value: 'physician',
})
await stele.certifyAttribute(hospital.client, {
  ...certified,
  attribute: 'licence',
  value: 'active',
})

// Store each resource as one encrypted record. The custodian keeps the keys.
await hospital.door.keepRelation(patient.account, patient.tagKey)
const observations: Uint8Array[] = []
await importResources(
  { client: hospital.client, keyStore: hospital.door },
  {
    subject: patient.account,
    tags: stele.createTagDictionary(patient.tagKey),
    custodian: hospital.member,
    resources: readBundle(readFileSync(bundleFile)),
    source: { system: 'urn:example:ehr', value: 'main' },
  },
  ({ resourceType }, { record }) => {
    if (resourceType === 'Observation') observations.push(record)
  },
)

await stele.grantConsent(
  patient.client,
  { grantee: { account: doctor.account }, types: ['Observation'], purposes: ['TREAT'], days: 30 },
  patient.tags,
)

// Section 0 is a short description of the record; section 1 is the resource.
const { sections } = await stele.readRecord(doctor.client, {
  subject: patient.account,
  record: observations[0]!,
  sections: [1],
  action: 'read',
  purpose: 'TREAT',
  details: { who: 'Dr Rao', device: 'ward 3', reason: 'follow-up' },
})
console.log(new TextDecoder().decode(sections[0]!.plaintext))
await hospital.close()

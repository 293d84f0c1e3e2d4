import { chartBundle, createWallet, grantConsentEverywhere, readChart } from 'stele'
import { connectInstitution, connectPerson, enrolPatient, storeFhir } from 'stele/node'

const hospital = await connectInstitution('city-hospital')
const rao = await connectPerson('rao') // He works at Lakeside Clinic.

// City Hospital enrols Mia, whose keys are in her wallet, and stores her blood group.
const mrn = { system: 'urn:example:mrn', value: crypto.randomUUID() }
const name = { family: 'Tanaka', given: ['Mia'] }
const patient = { resourceType: 'Patient', identifier: [mrn], name: [name] }
const test = { resourceType: 'Observation', status: 'final', code: { text: 'Blood group' } }
const wallet = createWallet({ chain: hospital.client.chain.id })
const mia = await enrolPatient(hospital, wallet, patient)
await storeFhir(hospital, [patient, { ...test, subject: { identifier: mrn }, valueString: 'A+' }])

// Mia consents, and Dr Rao reads her chart. Her audit trail shows the details that he gives.
const grantee = { account: rao.account }
await grantConsentEverywhere(mia.client, wallet, { grantee, purposes: ['TREAT'], days: 30 })
const details = { who: 'Dr Rao', device: 'ward 3', reason: 'first visit' }
const chart = await readChart(rao.client, { subject: mia.account, purpose: 'TREAT', details })
console.log(new TextDecoder().decode(chartBundle(chart)))
await hospital.close()

// Sends erased and withdrawn data again by every route, before and after a custodian's recovery.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { erasePatient, eraseRecords, getChartLog } from '../../../client/actions/all.ts'
import { breakGlass } from '../../../client/actions/emergency/break-glass.ts'
import { setEmergencyChoices } from '../../../client/actions/emergency/emergency-choices.ts'
import { createClient } from '../../../client/create-client.ts'
import { createWallet } from '../../../client/wallet.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { hasMarks } from '../../../custodian/links/mark-current.ts'
import { findOwnPatients } from '../../../gateway/core/own-patients.ts'
import { sendChartCall } from '../../../institution/writes/chart-writes.ts'
import { claimAccount } from '../../../institution/enrolment/unclaimed.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { DETAILS } from '../../helpers/networks/chart-network.ts'
import { eventually } from '../../helpers/dev.ts'
import { at, order, oru, problem, result, summary } from '../../helpers/inputs/feed-messages.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'
import { exchange, framed } from '../../helpers/clients/mllp.ts'

const SYSTEM = 'urn:oid:2.16.840.1.113883.19.5'
const NDJSON = { 'content-type': 'application/fhir+ndjson' }
const ER7 = { 'content-type': 'x-application/hl7-v2+er7' }

export const optOut = (client) => setEmergencyChoices(client, { optedOut: true })

/** Returns the patient's client. */
export const claim = async (hospital, account) => (await claimWithWallet(hospital, account)).client

export async function claimWithWallet({ client }, account) {
  const wallet = createWallet({ chain: client.chain.id })
  wallet.addRelation(1)
  const { signer, sealKeys } = wallet.keys(0)
  const keys = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey }
  await claimAccount(client, { account, ...keys })
  wallet.setAccount(0, account)
  const { chain, transport } = client
  return { wallet, client: createClient({ chain, transport, account: wallet.account(0) }) }
}

export async function opensInEmergency(doctor, subject) {
  try {
    const { resources } = await breakGlass(doctor.client, { subjects: [subject], details: DETAILS })
    return resources.length > 0
  } catch (error) {
    if (!/DENIED/.test(error.code)) throw error
    return false
  }
}

const identifierOf = (value) => [{ system: SYSTEM, value }]
const personOf = (id) => ({ resourceType: 'Patient', id, identifier: identifierOf(id) })
const conditionOf = (patient, text, more = {}) => ({
  resourceType: 'Condition',
  id: `${text}-${patient}`.slice(0, 60),
  subject: { reference: `Patient/${patient}` },
  code: { text },
  ...more,
})
const bundleOf = (type, resources) => ({
  resourceType: 'Bundle',
  type,
  entry: resources.map((resource) => ({
    fullUrl: `urn:uuid:${randomUUID()}`,
    resource,
    ...(type === 'transaction' && { request: { method: 'POST', url: resource.resourceType } }),
  })),
})
const linesOf = (resources) => resources.map((each) => JSON.stringify(each)).join('\n')
const inAMinute = () => new Date(Date.now() + 60_000).toISOString()
const hl7Time = (time) => `${time.replace(/\D/g, '').slice(0, 14)}+0000`
/** A result of long ago. Its message is stamped anew each time. */
const oldResult = (number) =>
  oru(2, order('F'), result('9.5'))
    .replace('B-100', number)
    .replaceAll(at(2), hl7Time(new Date().toISOString()))

export async function checkTombstones(t, { net, hospital, doctor, shell, config }) {
  const fhir = (...request) => net.fhir(1, ...request)
  const stele = (...args) => shell.run(...args, '--config', config, '--json')
  const governance = ['--governance', join(dirname(config), 'governance.json')]
  const accountsOf = async (number) =>
    (await findOwnPatients(hospital, number)).map(({ account }) => account)
  const enrol = () =>
    enrolPatient(
      { ...net, institution: () => hospital, transport: hospital.client.transport },
      1,
      null,
    )

  async function send(...request) {
    const answer = await fhir(...request)
    assert.ok(answer.status < 300, `${request[1]}: ${answer.text}`)
    return answer
  }
  async function put(resources, ...options) {
    const path = join(dirname(config), `${randomUUID()}.ndjson`)
    writeFileSync(path, linesOf(resources))
    const { stdout, stderr } = await stele('record', 'put', '--fhir', path, ...options)
    return stdout + stderr
  }
  async function factsOf(id) {
    const { json } = await send('GET', `Patient/${id}/$everything`)
    return json.entry
      .filter(({ resource }) => ['Condition', 'Observation'].includes(resource.resourceType))
      .map(({ resource }) => resource.valueQuantity?.value ?? resource.code.text)
  }

  // One patient has a record erased, and another withdrawn.
  const owner = await enrol()
  const measured = (value, patient = owner.id) => ({
    resourceType: 'Observation',
    meta: { lastUpdated: '2024-03-01T10:00:00Z' },
    identifier: identifierOf(`result-${value}`),
    status: 'final',
    code: { text: 'Calcium' },
    subject: { reference: `Patient/${patient}` },
    valueQuantity: { value },
  })
  const conditionFor = (value) => `identifier=${SYSTEM}|result-${value}`
  const upsert = (value, patient) =>
    fhir('PUT', `Observation?${conditionFor(value)}`, measured(value, patient))
  await eraseRecords(owner.client, [fromHex((await upsert(1)).json.id)])
  const records = [fromHex((await upsert(2)).json.id)]
  await sendChartCall(hospital.client, 'withdraw', {
    subject: owner.subject,
    records,
    reason: 'wrong-patient',
  })

  const scan = join(dirname(config), 'scan.bin')
  writeFileSync(scan, randomUUID())
  const putScan = () => stele('record', 'put', '--subject', owner.id, '--file', scan)
  await eraseRecords(owner.client, [fromHex(JSON.parse((await putScan()).stdout).record)])

  async function resendRecords(t) {
    t.match(JSON.stringify(await putScan()), 'IMPORT_FILE_CLOSED')
    for (const [value, state] of [
      [1, 'erased'],
      [2, 'withdrawn'],
    ]) {
      const { meta: _meta, ...bare } = measured(value)
      const renamed = { ...bare, id: randomUUID(), valueQuantity: { value: 7 } }
      for (const answer of [
        await upsert(value),
        await fhir('POST', 'Observation', measured(value), {
          'if-none-exist': conditionFor(value),
        }),
        await fhir('POST', 'Observation', bare),
        await fhir('PUT', `Observation/${renamed.id}`, renamed),
        await fhir('POST', '', bundleOf('transaction', [bare])),
      ])
        t.match(answer, { status: 410, text: state })
      t.match((await fhir('POST', '$import', linesOf([renamed]), NDJSON)).text, `was ${state}`)
      t.match(await put([renamed], '--subject', owner.id), new RegExp(`"${state}": ?1`))
    }
    t.same(await factsOf(owner.id), [])
  }

  const exportOf = (number) => [personOf(number), conditionOf(number, 'Gout')]
  async function patientWithHistory() {
    const patient = { ...(await enrol()), number: randomUUID() }
    await send('PUT', `Patient/${patient.id}`, { ...personOf(patient.number), id: patient.id })
    await send('POST', '$import', linesOf(exportOf(patient.number)), NDJSON)
    await send('POST', '$ingest', oldResult(patient.number), ER7)
    assert.equal((await factsOf(patient.id)).length, 2)
    await optOut(patient.client)
    return patient
  }
  async function resendHistory(t, { number }) {
    const all = exportOf(number)
    const document = summary(1, problem('38341003')).replace('B-100', number)
    t.match((await fhir('POST', '$import', linesOf(all), NDJSON)).text, /erased/)
    t.match(await fhir('POST', '', bundleOf('transaction', all)), { status: 410 })
    t.match((await fhir('POST', '$ingest', bundleOf('document', all))).text, /erased/)
    t.match((await send('POST', '$ingest', oldResult(number), ER7)).text, /erased/)
    t.match(
      (await send('POST', '$ingest', document, { 'content-type': 'application/xml' })).text,
      /erased/,
    )
    t.match(await exchange(net.mllpPort, framed(`${oldResult(number)}\rNTE|1||${randomUUID()}`)), [
      { code: 'AA', text: /erased/ },
    ])
  }
  async function eraseAndWait({ client, subject }) {
    await erasePatient(client)
    await eventually(
      () => hospital.door.tagKey(subject),
      (key) => key === undefined,
    )
  }
  async function checkReturn(t, patient, newCare, fact) {
    await resendHistory(t, patient)
    t.same(await accountsOf(patient.number), [], 'old data makes no account')
    await newCare()
    const [id] = await accountsOf(patient.number)
    await resendHistory(t, patient)
    t.same(await factsOf(id), [fact], 'only the new care is stored')
    t.equal(await opensInEmergency(doctor, fromHex(id)), false, 'her opt-out holds')
    return fromHex(id)
  }

  const [ana, bea] = await Promise.all([patientWithHistory(), patientWithHistory()])
  await t.test('a closed record', async (t) => {
    await resendRecords(t)
    t.match(await upsert(2, (await enrol()).id), { status: 201 }, 'the right patient gets it')
  })

  await t.test('an erasure that waits, and is undone', async (t) => {
    await erasePatient(hospital.client, { subject: bea.subject })
    t.same(await accountsOf(bea.number), [])
    t.match(await fhir('POST', '$ingest', oldResult(bea.number), ER7), {
      status: 422,
      text: /being erased/,
    })
    t.match(await stele('erasure', 'undo', '--all', ...governance), { code: 0 })
    t.same(await accountsOf(bea.number), [bea.id])
    await send('POST', '', bundleOf('transaction', exportOf(bea.number)))
  })

  await t.test('a later message about an erased result', async (t) => {
    const { json } = await send('GET', `Observation?patient=${ana.id}`)
    await eraseRecords(ana.client, [fromHex(json.entry[0].resource.id)])
    // Its stamp has whole seconds, and must be later than the erasure.
    await sleep(1_000)
    const corrected = oldResult(ana.number).replace(result('9.5'), result('9.6', 'C'))
    t.match((await send('POST', '$ingest', corrected, ER7)).text, /erased/)
    t.same(await factsOf(ana.id), ['Gout'])
  })

  await t.test('an erased patient', async (t) => {
    await eraseAndWait(ana)
    const outdated = { ...personOf(ana.number), meta: { lastUpdated: '2024-01-01T00:00:00Z' } }
    t.match(await fhir('POST', 'Patient', outdated), { status: 410 })
    t.match(await put(exportOf(ana.number)), /records were erased/)
    const added = conditionOf(ana.number, 'Sprain', { recordedDate: inAMinute() })
    const lines = linesOf([...exportOf(ana.number), added])
    await checkReturn(t, ana, () => send('POST', '$import', lines, NDJSON), 'Sprain')
    t.same(await factsOf(ana.number), ['Sprain'], "the sender's id leads to her new account")
  })

  // As for a patient of release 0.3.0, no backup copy has her number when she erases.
  const cleo = { ...(await enrol()), number: randomUUID() }
  await hospital.door.claimIdentity(
    cleo.subject,
    toIdentity({ identifiers: identifierOf(cleo.number) }),
    'add',
  )
  await setEmergencyChoices(cleo.client, { currentAllowed: false })
  await eraseAndWait(cleo)
  await eventually(
    () => getChartLog(hospital.client, hospital.client.signer().id),
    ({ chart }) => chart.entries.some(({ key }) => toHex(key).endsWith(cleo.id.slice(0, 24))),
  )

  await net.stopCustodian()
  rmSync(loadCustodianConfig(config).dataDir, { recursive: true })
  await erasePatient(bea.client)
  t.match(await stele('custody', 'recover', ...governance), { code: 0 })
  await net.startCustodian()
  await eventually(
    () => fhir('GET', `Patient?identifier=${SYSTEM}|none`),
    ({ status }) => status === 200,
  )

  await t.test('after the recovery', async (t) => {
    await resendRecords(t)
    t.match(await put(exportOf(ana.number)), /"erased": ?1/)
    t.match(
      await put(exportOf(bea.number), '--first-load', '--threads', '1'),
      /records were erased/,
    )
    const message = oldResult(bea.number)
      .replace(at(1), hl7Time(inAMinute()))
      .replace('|9.5|', '|8|')
      .replace('|F1|', '|F2|')
    const account = await checkReturn(t, bea, () => send('POST', '$ingest', message, ER7), 8)
    await setEmergencyChoices(await claim(hospital, account), { optedOut: false })
    t.equal(await opensInEmergency(doctor, account), true, 'she can lift it')

    t.match(await fhir('PUT', `Patient/${cleo.number}`, personOf(cleo.number)), { status: 410 })
    const { json } = await send('POST', 'Patient', personOf(cleo.number))
    t.equal(await opensInEmergency(doctor, fromHex(json.id)), true, 'she had not opted out')
    await send('POST', 'MedicationRequest', {
      ...{ resourceType: 'MedicationRequest', status: 'active', intent: 'order' },
      subject: { reference: `Patient/${json.id}` },
      authoredOn: inAMinute(),
      medicationCodeableConcept: { text: 'Lithium' },
    })
    await eventually(() => getChartLog(hospital.client, fromHex(json.id)), hasMarks)
    const { resources } = await breakGlass(doctor.client, {
      subjects: [fromHex(json.id)],
      details: DETAILS,
    })
    t.notOk(
      resources.some(({ descriptor }) => descriptor.resourceType === 'MedicationRequest'),
      'but had refused to show current medicines',
    )
  })
}

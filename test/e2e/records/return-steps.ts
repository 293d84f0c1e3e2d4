// A patient's refusals hold when she returns, and a damaged tombstone lets nothing in.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  erasePatient,
  getChartLog,
  listDirectives,
  revokeConsent,
  setDirective,
} from '../../../client/actions/all.ts'
import { createClient } from '../../../client/create-client.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { sendMeanings } from '../../../client/directives/meanings.ts'
import { listSharing } from '../../../client/portal/sharing/list.ts'
import { stopSharing } from '../../../client/portal/sharing/stop.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { eventually } from '../../helpers/dev.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'
import { claimWithWallet, opensInEmergency } from './tombstone-steps.ts'

const MARKER = { system: 'http://loinc.org', code: '2857-1' }
const CALCIUM = { system: 'http://loinc.org', code: '17861-6' }
const personOf = (value) => ({
  resourceType: 'Patient',
  identifier: [{ system: 'urn:oid:2.16.840.1.113883.19.5', value }],
})

function flipBit(path) {
  const bytes = readFileSync(path)
  bytes[20] ^= 1
  writeFileSync(path, bytes)
}

export async function checkReturns(t, { net, hospital, doctor, config }) {
  const { chain, transport } = hospital.client
  const ofDoctor = { actors: [{ account: doctor.id }] }
  const refuse = ({ client, tags }, choices) =>
    setDirective(client, compileDirective({ effect: 'deny', ...choices }, tags, Date.now()))

  async function register(number) {
    const { status, json, text } = await net.fhir(1, 'POST', 'Patient', personOf(number))
    assert.equal(status, 201, text)
    return { id: json.id, subject: fromHex(json.id) }
  }
  async function joinAs(patient) {
    const { client, wallet } = await claimWithWallet(hospital, patient.subject)
    wallet.eraseTagKey(0)
    wallet.setTagKey(0, await hospital.door.tagKey(patient.subject))
    return { ...patient, client, wallet, relations: [0] }
  }
  async function erase({ client, subject }) {
    await erasePatient(client)
    await eventually(
      () => hospital.door.tagKey(subject),
      (key) => key === undefined,
    )
  }
  async function measure({ id }, coding) {
    const { status } = await net.fhir(1, 'POST', 'Observation', {
      resourceType: 'Observation',
      status: 'final',
      subject: { reference: `Patient/${id}` },
      code: { coding: [coding] },
      effectiveDateTime: new Date(Date.now() + 60_000).toISOString(),
      valueString: randomUUID(),
    })
    return status
  }
  /** With her own card, her erasure does not wait. */
  async function withCard(number) {
    const patient = await enrolPatient({ ...net, institution: () => hospital, transport }, 1, null)
    await net.fhir(1, 'PUT', `Patient/${patient.id}`, { ...personOf(number), id: patient.id })
    return patient
  }

  const number = randomUUID()
  await t.test('she returns twice, first with a card', async (t) => {
    const first = await withCard(number)
    await refuse(first, { ...ofDoctor, exceptions: [{ effect: 'permit', purposes: ['HRESCH'] }] })
    await refuse(first, { actions: ['collect'], codes: [MARKER] })
    await refuse(first, { purposes: ['HMARKT'] })
    await erase(first)
    const second = await withCard(number)
    t.same([await measure(second, MARKER), await measure(second, CALCIUM)], [403, 201])
    t.equal(await opensInEmergency(doctor, second.subject), false)
    const [marketing] = await listDirectives(second.client)
    await revokeConsent(second.client, marketing.id)
    await erase(second)

    const third = await register(number)
    t.same([await measure(third, MARKER), await measure(third, CALCIUM)], [403, 201])
    t.equal(await opensInEmergency(doctor, third.subject), false)
    const sharer = await joinAs(third)
    const { groups } = await listSharing(sharer)
    t.equal(groups.length, 2, 'the refusal that she lifted stays lifted')
    t.match(JSON.stringify(groups.map(({ terms }) => terms[0].rules)), MARKER.code)
    const asked = { patient: third.id }
    await t.rejects(doctor.client.callSigned('note_meanings', asked), { code: 'RPC_NOT_FOUND' })
    const forged = { meanings: new Map(), sequence: 1 }
    await t.rejects(sendMeanings(hospital.client, third.subject, third.subject, forged, {}), {
      code: 'NOTE_REFUSED',
    })
    for (const group of groups) await stopSharing(sharer, group)
    t.equal(await measure(third, MARKER), 201)
    t.equal(await opensInEmergency(doctor, third.subject), true)
  })

  await t.test('an erasure without her wallet, and damaged tombstones', async (t) => {
    const own = randomUUID()
    const first = await withCard(own)
    await refuse(first, { ...ofDoctor, codes: [MARKER] })
    await refuse(first, { actions: ['collect'], types: ['Observation'] })
    const { tags: _tags, ...account } = first.client.signer()
    await erase({ ...first, client: createClient({ chain, transport, account }) })
    await eventually(
      () => getChartLog(hospital.client, hospital.client.signer().id),
      ({ chart }) => chart.entries.some(({ key }) => toHex(key).endsWith(first.id.slice(0, 24))),
    )

    await net.stopCustodian()
    const folder = join(loadCustodianConfig(config).dataDir, 'tombstones')
    const files = readdirSync(folder, { recursive: true }).filter((name) => /\w{64}$/.test(name))
    for (const name of ['check', ...files]) flipBit(join(folder, name))
    const custodian = await net.startCustodian()
    const fault = async () => (await custodian.health()).find(({ name }) => name === 'tombstones')
    // The ledger lacks the key of the one patient who was erased while the folder was lost.
    const { ok, text } = await eventually(fault, (check) => check?.text.startsWith('1 damaged'))
    t.equal(ok, false)
    t.match(await net.fhir(1, 'PUT', `Patient/${own}`, { ...personOf(own), id: own }), {
      status: 503,
    })
    rmSync(text.split(' ').at(-1))
    await eventually(fault, (check) => check === undefined)

    const second = await register(own)
    t.equal(await measure(second, CALCIUM), 403, 'the custodian has found the type by trial')
    t.equal(await opensInEmergency(doctor, second.subject), false, 'the unknown code closes all')
    const listed = await listDirectives(hospital.client, { patient: second.subject })
    t.same(
      listed.map(({ carried }) => carried),
      ['exact', 'widened'],
    )
    const [{ account: third }] = await hospital.door.searchPatients(number)
    t.equal(
      await measure({ id: toHex(third) }, MARKER),
      201,
      'a restart brings back nothing lifted',
    )
  })
}

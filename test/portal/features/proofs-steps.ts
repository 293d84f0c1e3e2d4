// A verifier asks for a proof, a patient makes it, and the public page checks it.
import { readFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { readChart } from '../../../client/actions/read-chart.ts'
import { withdrawRecords } from '../../../client/actions/erasure/withdraw-records.ts'
import { callPortalSigned } from '../../../client/gateway/call.ts'
import { readProof, writeProof } from '../../../add-ons/record-proofs/client/format.ts'
import {
  makeRecordProof,
  newChallenge,
  parseStatement,
  verifyRecordProof,
} from '../../../main/sdk/portal.ts'
import { addRecentResult } from '../../../examples/anonymous/proof-steps.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { checkScreen, DESKTOP, goTo, handOn, signInAs } from '../../helpers/clients/browser.ts'

const HBA1C_CODES = /It covers LOINC 4548-4, .*17856-6/
const see = (page, words) => page.getByText(words).first().waitFor()
const press = (page, name) => page.getByRole('button', { name }).click()
const linkOn = (page) => page.getByLabel('Link', { exact: true }).inputValue()

/** The CPU time of the page's main thread during `work`, in seconds. */
async function cpuTime(page, work) {
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable', { timeDomain: 'threadTicks' })
  const read = async () =>
    (await session.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'ThreadTime')
      .value
  const before = await read()
  await work()
  return ((await read()) - before).toFixed(2)
}

/** `network` is from `startSampleNetwork`, and `openDevice` from `startBrowser`. */
export async function proofsSteps(t, network, openDevice) {
  const { portal } = network.gateway(1)
  await addRecentResult(network.network)
  const office = await openDevice(`${network.gateway(2).portal}/#/check`, DESKTOP)
  await office.getByLabel('A test result').check()
  await see(office, HBA1C_CODES)
  await press(office, 'Make a request')
  const request = await linkOn(office)
  await checkScreen(t, office, 'proof-check')

  const phone = await openDevice(`${portal}/${new URL(request).hash}`)
  await signInAs(phone, 'Ben Okafor')
  await see(phone, 'Newest HbA1c result under 6.5 %, from the last 90 days')
  await see(phone, HBA1C_CODES)
  await checkScreen(t, phone, 'proof-request')
  const seconds = await cpuTime(phone, async () => {
    await press(phone, 'Make the proof')
    await see(phone, 'Your proof is ready')
  })
  t.comment(`a range proof took ${seconds} s of CPU in Chromium, at a load of ${loadavg()[0]}`)
  const link = await linkOn(phone)
  await see(phone, HBA1C_CODES)
  await checkScreen(t, phone, 'proof-ready')
  t.notMatch(
    phone.sent.filter((each) => each.includes('proof_attest')).join(),
    /limits|"6\.5"/,
    'the hospital does not learn the limit',
  )

  const [saved] = await Promise.all([
    phone.waitForEvent('download'),
    press(phone, 'Save as a file'),
  ])
  const proof = readFileSync(await saved.path(), 'utf8')
  await office.getByLabel('Or a proof file').setInputFiles(await saved.path())
  await see(office, 'It was made for your request')
  await see(office, 'under 6.5 %')
  await see(office, HBA1C_CODES)
  await checkScreen(t, office, 'proof-valid')
  await press(office, 'Back')
  await press(office, 'Make a request')
  await see(office, 'Send this link')
  await office.getByLabel('Proof link').fill(link)
  await press(office, 'Check the proof')
  await see(office, 'This proof was not made for your request')

  t.ok(proof.length < 10_000, `the proof has ${proof.length} characters`)
  const shown = readProof(proof)
  const changed = writeProof({
    ...shown,
    challenge: { ...shown.challenge, statement: parseStatement('HbA1c under 5 % in 90 days') },
  })
  await office.getByLabel('Your request link').fill('')
  await goTo(office, `/check?${changed}`)
  await see(office, 'This proof is not valid')
  await goTo(office, new URL(link).hash.slice(1))
  await see(office, 'this could be a copy')
  t.notMatch(office.url() + office.sent.join(), 'stele-proof', 'the proof stays on the device')

  await press(phone, 'Make another')
  await phone.getByLabel('A test result').check()
  await phone.getByLabel('Number (%)').fill('6.1')
  await press(phone, 'Make the proof')
  await see(phone, 'Your record does not show this')
  await checkScreen(t, phone, 'proof-false')

  const ben = await network.person('ben')
  const details = { who: 'Ben', device: 'test', reason: '' }
  const { resources } = await readChart(ben.client, { subject: ben.id, purpose: 'PATRQT', details })
  const { record } = resources.find(({ descriptor }) => descriptor.id === 'recent-hba1c')
  await withdrawRecords(network.institution(1).client, {
    subject: ben.id,
    records: [record],
    reason: 'entered-in-error',
  })
  await phone.getByLabel('Number (%)').fill('6.5')
  await press(phone, 'Make the proof')
  await see(phone, 'Your newest result is too old')

  await phone.getByLabel('Answer a request').check()
  await phone.getByLabel('Request link').fill(newChallenge(parseStatement('over 65')))
  await press(phone, 'Read the request')
  await see(phone, 'Aged 65 or over')
  await press(phone, 'Make the proof')
  await see(phone, 'Your proof is ready')
  await goTo(office, new URL(await linkOn(phone)).hash.slice(1))
  await see(office, 'Aged 65 or over')
  t.strictSame([...phone.faults, ...office.faults], [])
  await handOn(phone, office)
  await sdkSteps(t, network, shown, ben)
}

async function sdkSteps(t, network, shown, ben) {
  const chain = network.chain.id
  const refuses = (changes, options, code) =>
    t.rejects(
      verifyRecordProof(writeProof({ ...shown, ...changes }), { chain, ...options }),
      { code },
      code,
    )
  await refuses({}, { chain: new Uint8Array(32) }, 'PROOF_WRONG_CHAIN')
  await refuses({}, { nowMs: Date.now() + 3 * 86_400_000 }, 'PROOF_FACT_EXPIRED')
  await refuses({ member: 2 }, {}, 'PROOF_FACT_ISSUER_UNKNOWN')
  await refuses({ day: shown.day + 3 }, {}, 'PROOF_FACT_ISSUER_UNKNOWN')
  const state = { ...shown.issuer.state, value: shown.issuer.state.value.toReversed() }
  await refuses({ issuer: { ...shown.issuer, state } }, {}, 'PROOF_STATE_INVALID')
  t.notMatch(toHex(Buffer.from(writeProof(shown).split('.')[1], 'base64url')), toHex(ben.id))

  const at = { member: 1, portal: network.gateway(1).portal }
  const prove = ({ client }, words) =>
    makeRecordProof(client, at, { statement: parseStatement(words), nonce: null })
  const flu = await prove(await network.person('ana'), 'vaccinated against flu')
  t.match(await verifyRecordProof(flu, { chain }), { issuer: { member: 1 }, isReplayable: true })
  const { day, issuer } = readProof(flu)
  if (day === shown.day)
    t.strictSame(issuer, shown.issuer, 'all patients of a day show one proof of the key')
  const newer = await network.fhir(1, 'POST', 'Observation', {
    resourceType: 'Observation',
    status: 'final',
    subject: { reference: `Patient/${toHex(ben.id)}` },
    code: { coding: [{ system: 'http://loinc.org', code: '59261-8' }] },
    effectiveDateTime: new Date().toISOString(),
    valueQuantity: { value: 99, system: 'http://unitsofmeasure.org', code: 'mmol/mol' },
  })
  t.equal(newer.status, 201)
  await t.rejects(prove(ben, 'HbA1c under 11 % in 3650 days'), { code: 'FACT_STATEMENT_FALSE' })
  await t.resolves(prove(ben, '4548-4 under 11 % in 3650 days'), 'one code is asked for alone')
  // The later steps on this network do not expect this result.
  t.equal((await network.fhir(1, 'DELETE', `Observation/${newer.json.id}`)).status, 200)
  await t.rejects(prove(ben, 'over 150'), { code: 'FACT_STATEMENT_FALSE' })
  await t.rejects(prove(ben, 'vaccinated against measles'), { code: 'FACT_NOT_ATTESTED' })
  await t.rejects(prove(await network.person('adler'), 'over 18'), { code: 'GATEWAY_FORBIDDEN' })
  const malformed = { topic: { kind: 'age', value: {} }, commitment: '07'.repeat(48), proof: '00' }
  await t.rejects(callPortalSigned(ben.client, at, 'proof_attest', malformed), /holder secret/)
}

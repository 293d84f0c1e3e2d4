/**
 * The steps that fill the fixture of 0.6.0, with the released command line and package. The network
 * runs on two days, because a node prunes only blocks that are older than any live transaction.
 */
import assert from 'node:assert/strict'
import { globSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { exportJWK, generateKeyPair } from 'jose'
import { DAY_MS } from '../../../primitives/time.ts'
import { coins, type Step } from '../full/fill.ts'
import { MEMBERS, type Fixture } from '../full/open.ts'
import { weightOf } from '../full/requests.ts'
import { waitUntil } from '../network.ts'
import { setClock } from '../past-clock.js'
import { approveApplication } from '../protocol-3/fill.ts'
import { get, readChart, TREATMENT } from '../protocol-3/requests.ts'
import { decide } from '../protocol-4/departure.ts'
import { claim, diagnosis, register, saveWallet } from '../protocol-4/fill.ts'
import { asOperator, asPatient, READER } from '../protocol-4/requests.ts'
import { openRecovery } from '../protocol-5/fill.ts'
import { QUEUED_SENDER } from '../protocol-5/messages.ts'
import { feedQueue, waitForEmptyQueue } from '../protocol-5/requests.ts'
import { ERASED, findErasable } from './erased.ts'
import * as messages from './messages.ts'
import { breakGlassAs, GUEST, GUEST_SCOPES, ingest, LONG_CHART_CODE, OUTAGE } from './requests.ts'
import { PRUNED, send, sendAsGuest, sharer, SPANISH, SUBCODE } from './requests.ts'

export const START = '2027-01-04T18:00:00Z'
export const UP_FLAGS = ['--features']

const PRUNING = MEMBERS[PRUNED - 1]
const SNAPSHOT_BLOCKS = 8

async function addPatient(f: Fixture, name: string, ...resources): Promise<void> {
  await register(f, name, ...resources)
  await claim(f, name)
}

const succeeded = (outcomes) => outcomes.forEach(({ error }) => assert.ifError(error))

/** Saves the patient's wallet again, once it has learned what a new tag means. */
const saving = (f: Fixture, name: string, { wallet }) => ({
  holder: wallet.holder,
  saveWallet() {
    rmSync(join(f.folder, 'people', name), { recursive: true })
    return saveWallet(f, name, wallet)
  },
})

/** The patient shares with Dr Rao as the portal proposes it: without sensitive topics. */
async function shareWithRao(f: Fixture, name: string): Promise<void> {
  const her = await sharer(f, name)
  const grantee = { account: f.sdk.fromHex((await f.person('rao')).id) }
  const choices = {
    grantee,
    topics: [],
    withUnsorted: false,
    purpose: 'TREAT',
    until: '2027-12-31',
  }
  succeeded(await f.portal.saveSharing(her, choices, saving(f, name, her)))
}

async function start(f: Fixture): Promise<void> {
  f.notes.accounts = {}
  f.stele.configure(`${MEMBERS[0]}/custodian.yaml`, {
    senders: [{ application: QUEUED_SENDER, acknowledge: 'queued' }],
  })
  f.stele.configure(`${PRUNING}/config.yaml`, { 'prune.keepBlocks': 2 })
  await f.start()
}

/** A claim for one service is paid. Its replacement has three, and is decided but not paid. */
async function replacedClaim(f: Fixture, examples: string): Promise<void> {
  const whole = readFileSync(join(examples, 'claims/ana.837'), 'utf8')
  async function submit(text: string): Promise<string> {
    f.write('visit.837', text)
    const [{ claim }] = (await f.as('adler', 'claim submit visit.837')).results
    return claim.id
  }
  const original = await submit(whole.replace('172.5', '125').replace(/LX\*2~.*SE\*30/s, 'SE*24'))
  await f.as('diaz', 'claim plan', join(examples, 'claims/plan.yaml'))
  await f.as('ana', 'claim allow --payer north-university')
  await f.as('diaz', 'claim adjudicate', original)
  await f.as('diaz', 'claim pay', original)
  const replacement = await submit(
    whole.replace(':B:1', ':B:7').replace('HI*', 'REF*F8*ANA-1001~\nHI*').replace('SE*30', 'SE*31'),
  )
  await f.as('diaz', 'claim adjudicate', replacement)
  f.notes.claims = { original, replacement }
}

/** Volumes of 256 bytes make Lena's chart a long one, which its keeper indexes. */
async function longChart(f: Fixture): Promise<void> {
  await addPatient(f, 'lena')
  await asPatient(f, 'lena', `consent grant --member ${READER} --purpose TREAT --days 730`)
  const { lena } = f.notes.accounts
  const args = { subject: f.sdk.fromHex(lena), volumeBytes: 256 }
  await asOperator(f, (client) =>
    f.sdk.sendAndWait(client, { contract: 'charts', call: 'advanceIndex', args }),
  )
  for (let i = 0; i < 8; i++) {
    const weight = weightOf('lena', `lena-${i}`, 70 + i, LONG_CHART_CODE)
    await f.fhir('PUT', `Observation/lena-${i}`, { ...weight, effectiveDateTime: `${2019 + i}` })
  }
  await get(f, READER, `Observation?patient=${lena}&_sort=-date&_count=2`)
}

/** Two restricted letters arrive after Nora has shared her chart. She includes one of them. */
async function annex(f: Fixture): Promise<void> {
  await addPatient(f, 'nora')
  await shareWithRao(f, 'nora')
  const security = [
    { system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' },
  ]
  for (const description of ['Included letter', 'Other letter'])
    await f.fhir('POST', 'DocumentReference', {
      resourceType: 'DocumentReference',
      meta: { security },
      status: 'current',
      description,
      subject: { reference: 'Patient/nora' },
      content: [{ attachment: { contentType: 'text/plain', data: btoa(description) } }],
    })
  const her = await sharer(f, 'nora')
  const asked = { ...TREATMENT, subject: f.sdk.fromHex(f.notes.accounts.nora), purpose: 'PATRQT' }
  const { documents } = await f.portal.findNewLeftOut(her, await f.portal.listSharing(her), {
    readChart: async () => (await f.sdk.readChart(her.client, asked)).resources,
  })
  const letter = documents.find(({ name }) => name.includes('Included'))
  succeeded(await f.portal.includeDocument(her, letter, saving(f, 'nora', her)))
}

async function spanishRecords(f: Fixture): Promise<void> {
  const subject = { reference: 'Patient/ines' }
  const condition = (code: object, i: number) => ({ ...diagnosis('ines', `${i}`, ''), code })
  await addPatient(
    f,
    'ines',
    ...[
      ...[...SPANISH.diagnoses, 'Asma', 'HIV infection'].map((text) => ({ text })),
      { coding: [SUBCODE], text: SUBCODE.display },
    ].map(condition),
    {
      resourceType: 'MedicationRequest',
      id: 'ines-medicine',
      status: 'active',
      intent: 'order',
      subject,
      authoredOn: '2026-12-01',
      medicationCodeableConcept: { text: SPANISH.medicine },
    },
  )
  await shareWithRao(f, 'ines')
  await asPatient(f, 'ines', `consent deny --code ${SUBCODE.system}|E11`)
  const shared = JSON.stringify((await readChart(f, 'rao', 'ines')).resources)
  for (const text of [SPANISH.open, SPANISH.medicine, SUBCODE.display])
    assert.ok(shared.includes(text), `${text} is closed already`)
}

/** Ana refuses Dr Rao at the first of her two hospitals only. */
async function refusalAtOneHospital(f: Fixture): Promise<void> {
  const rao = f.sdk.fromHex((await f.person('rao')).id)
  succeeded(await f.portal.refusePerson(await sharer(f, 'ana'), rao))
}

async function timesAndEncodings(f: Fixture): Promise<void> {
  await addPatient(f, 'tess')
  await send(f, ...messages.WITHOUT_OFFSET, messages.IN_WINDOWS_1252)
  await ingest(f, messages.ALLERGY_IN_TABLE)
  const { resources } = await readChart(f, 'tess', 'tess')
  assert.ok(!resources.some(({ resourceType }) => resourceType === 'AllergyIntolerance'))
}

/** Ben imports a sensor's file with three rows of `Low`, and two Fitbit archives. */
async function imports(f: Fixture): Promise<void> {
  for (const file of ['sensor-range.csv', 'child-weight.zip', 'unworn-days.zip']) {
    const path = join(import.meta.dirname, 'exports', file)
    await f.as('ben', 'device import --time-zone America/Chicago', path)
  }
}

async function erasedRecords(f: Fixture): Promise<void> {
  await addPatient(f, 'erin', diagnosis('erin', '195967001', 'asthma'))
  const scope = 'launch/patient offline_access patient/*.rs patient/Observation.cu'
  const erin = { member: 1, name: 'erin', relation: 0 }
  f.notes.refreshToken = (await approveApplication(f, erin, scope, '--may-write')).refresh_token
  for (const { send, value } of Object.values(ERASED)) await send(f, value)
  const found = await findErasable(f)
  for (const [way, { length }] of Object.entries(found)) assert.ok(length > 0, `nothing by ${way}`)
  const { client } = await f.person('erin')
  const { erasures } = await f.sdk.eraseRecords(client, Object.values(found).flat())
  for (const { id } of erasures)
    assert.ok((await f.sdk.getErasureStatus(client, id, { waitMs: 120_000 })).complete)
}

async function erasedPatient(f: Fixture): Promise<void> {
  await register(f, 'eva')
  await send(f, messages.OF_ERASED_PATIENT)
  await f.as(MEMBERS[0], `patient erase --subject ${f.notes.accounts.eva} --yes --wait 120`)
}

/** The first member hosts a doctor and a laboratory. Gwen's consent to the host covers them. */
async function guest(f: Fixture): Promise<void> {
  await addPatient(f, 'gwen')
  await asPatient(f, 'gwen', 'consent grant --member 1 --purpose TREAT --days 730')

  const { client, at } = await f.person('adler')
  const invitee = { kind: 'staff', name: GUEST.doctor, role: 'physician', licensed: true }
  const { link } = await f.portal.createInvitation(client, at, invitee)
  const wallet = f.sdk.createWallet({ chain: client.chain.id })
  wallet.addRelation(1)
  const secret = { token: f.portal.parsePortalLink(link).token }
  wallet.setAccount(0, await f.portal.redeemInvitation(at, secret, wallet.keys(0)))
  await saveWallet(f, 'reed', wallet)

  const { publicKey, privateKey } = await generateKeyPair('ES384', { extractable: true })
  f.notes.labKey = await exportJWK(privateKey)
  f.write('elm-lab.json', JSON.stringify({ keys: [await exportJWK(publicKey)] }))
  const add = `client add ${GUEST.system} --keys elm-lab.json --name`
  await f.as(MEMBERS[0], add, 'Elm Laboratory', '--scopes', GUEST_SCOPES)
  await sendAsGuest(f, 58.5)
}

async function reviewNote(f: Fixture): Promise<void> {
  await breakGlassAs(f, 'castellano', (await f.person('ben')).id, 'unconscious after a fall')
  const { client, at } = await f.person('weber')
  const waiting = async () => (await f.emergency.listEmergencyReviews(client)).emergencies
  await waitUntil('the review', async () => (await waiting()).length > 0)
  const [{ id: emergency }] = await waiting()
  await f.emergency.reviewEmergency(client, { emergency, outcome: 'justified' })
  await f.portal.addReviewNote(client, at, { emergency, text: 'The ambulance report confirms it.' })
  f.notes.emergency = f.sdk.toHex(emergency)
}

/** Snapshots are frequent until the fourth node has pruned the first day's blocks. */
async function prune(f: Fixture): Promise<void> {
  const usual = JSON.parse(await f.stele.run('member', 'parameters'))
  async function voteFor(parameters: object): Promise<void> {
    f.write('parameters.json', JSON.stringify(parameters))
    await decide(f, MEMBERS.slice(0, 3), 'parameters', '--parameters', 'parameters.json')
  }
  /** Each read adds a block. */
  const readUntil = (what: string, isDone: () => boolean) =>
    waitUntil(what, () => readChart(f, 'rao', 'nora').then(isDone))

  await voteFor({ ...usual, snapshotBlocks: SNAPSHOT_BLOCKS })
  await readUntil('a snapshot', () => f.read(`${PRUNING}/node.log`).includes('snapshot made'))
  await f.stop()
  checkKeepersIndex(f)
  setClock(Date.now() + DAY_MS)
  await f.start()
  await readUntil('the pruning', () => f.read(`${PRUNING}/node.log`).includes('blocks pruned'))
  await voteFor(usual)
}

/** Call it while the custodian is stopped. */
function checkKeepersIndex(f: Fixture): void {
  const [path] = globSync(join(f.folder, MEMBERS[0], '**/candidates.db'))
  using index = new DatabaseSync(path)
  assert.equal(index.prepare('SELECT * FROM checkpoints').all().length, 1)
}

async function heldMessages(f: Fixture): Promise<void> {
  await addPatient(f, 'hedy')
  const answers = await send(f, ...messages.HELD)
  assert.deepEqual(answers, ['AA', 'AA MESSAGE_HELD', 'AA MESSAGE_HELD'])
}

/** The first custodian stays down from here on, so its gateway can acknowledge but cannot chart. */
async function queuedMessages(f: Fixture): Promise<void> {
  await addPatient(f, 'quincy')
  await send(f, messages.CHARTED)
  await waitForEmptyQueue(f)
  await f.stopCustodian(1)
  await send(f, ...messages.QUEUED)
  assert.equal((await feedQueue(f)).queued, messages.QUEUED.length)
}

/** Two nodes stay down from here on, so the custodian cannot report the read in its journal. */
async function outage(f: Fixture): Promise<void> {
  const [ana, { client }] = await Promise.all([
    f.person('ana', OUTAGE.relation),
    f.person('castellano'),
  ])
  await f.stopNode(2)
  await f.stopNode(PRUNED)
  await waitUntil(
    'the outage',
    async () => (await f.portal.getOutageStatus(client)).reading === 'open',
  )
  const chart = await breakGlassAs(f, 'castellano', ana.id, OUTAGE.reason)
  assert.ok(chart.outage && chart.resources.length > 0)
}

export const STEPS: readonly Step[] = [
  start,
  coins,
  replacedClaim,
  longChart,
  annex,
  spanishRecords,
  refusalAtOneHospital,
  timesAndEncodings,
  imports,
  erasedRecords,
  erasedPatient,
  guest,
  reviewNote,
  prune,
  openRecovery,
  heldMessages,
  queuedMessages,
  outage,
]

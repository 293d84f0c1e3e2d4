/** The steps that fill the fixture of 0.4.0, with the released command line and package. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { sendAll } from '../../helpers/clients/feed.ts'
import type { Step } from '../full/fill.ts'
import type { Fixture } from '../full/open.ts'
import { weightOf } from '../full/requests.ts'
import { approveApplication } from '../protocol-3/fill.ts'
import { erase, get, readChart } from '../protocol-3/requests.ts'
import { importFrom } from '../release.ts'
import * as departure from './departure.ts'
import { asOperator, asPatient, BIRTH_DATE, CODES, custodyStatus } from './requests.ts'
import { EMERGENCY_CHOICES, message, patientResource, READER } from './requests.ts'
import { moveMessage, resultMessage, resultSegments, runStudy, VISIT } from './requests.ts'

export const START = '2026-09-10T09:00:00Z'
/** The model has three parameters, and needs ten patients for each. */
export const UP_FLAGS = ['--volunteers', '11']

const SHARE = `consent grant --member ${READER} --purpose TREAT --days 730`

const concept = (system: string, code: string, text?: string) => ({
  coding: [{ system, code }],
  text,
})
const drug = (code: string, text: string) =>
  concept('http://www.nlm.nih.gov/research/umls/rxnorm', code, text)
const active = (kind: string) =>
  concept(`http://terminology.hl7.org/CodeSystem/${kind}-clinical`, 'active')

export const prescription = (name: string, code: string, text: string) => ({
  resourceType: 'MedicationRequest',
  id: `${name}-${code}`,
  status: 'active',
  intent: 'order',
  subject: { reference: `Patient/${name}` },
  authoredOn: '2026-09-01',
  medicationCodeableConcept: drug(code, text),
})

export const diagnosis = (name: string, code: string, text: string) => ({
  resourceType: 'Condition',
  id: `${name}-${code}`,
  clinicalStatus: active('condition'),
  subject: { reference: `Patient/${name}` },
  onsetDateTime: '2026-07-01',
  code: concept('http://snomed.info/sct', code, text),
})

export const allergy = (name: string, code: string, text: string) => ({
  resourceType: 'AllergyIntolerance',
  id: `${name}-${code}`,
  clinicalStatus: active('allergyintolerance'),
  patient: { reference: `Patient/${name}` },
  code: drug(code, text),
})

/** Stores a new patient with her records at the first member, in an unclaimed account. */
export const register = (f: Fixture, name: string, ...resources): Promise<void> =>
  registerPatient(f, patientResource(name), ...resources)

/** Does the same for a Patient whose details differ from those of `patientResource`. */
export async function registerPatient(f: Fixture, patient, ...resources): Promise<void> {
  const name = patient.id
  const entry = [patient, ...resources].map((resource) => ({
    resource,
    request: { method: 'PUT', url: `${resource.resourceType}/${resource.id}` },
  }))
  await f.fhir('POST', f.gateway(1).fhir, { resourceType: 'Bundle', type: 'transaction', entry })
  const { call } = await f.person('adler')
  const { patients } = await call('findOwnPatients', { text: name })
  f.notes.accounts[name] = patients.find((each) => each.name === `Sam ${name}`).account
}

/** The patient claims her account as the portal does. Her wallet is saved beside the sample people's. */
export async function claim(f: Fixture, name: string): Promise<void> {
  const { client, at } = await f.person('adler')
  const holder = { name: `Sam ${name}`, birthDate: BIRTH_DATE }
  const invitee = { kind: 'patient', ...holder, account: f.notes.accounts[name] }
  const { link } = await f.portal.createInvitation(client, at, invitee)
  const secret = { token: f.portal.parsePortalLink(link).token, birthDate: BIRTH_DATE }
  const wallet = f.sdk.createWallet({ chain: client.chain.id })
  wallet.addRecovery(1)
  const account = await f.portal.redeemInvitation(at, secret, wallet.keys(0))
  await f.family.finishRecovery(f.clientOf(undefined), wallet, { account, member: 1 })
  wallet.setTagKey(0, await f.family.fetchTagKey(f.clientOf(wallet.account(0))))
  wallet.setHolder(holder)
  await saveWallet(f, name, wallet)
}

export async function saveWallet(f: Fixture, name: string, wallet): Promise<void> {
  const folder = join(f.folder, 'people', name)
  const passphrase = `made-up passphrase of ${name}`
  mkdirSync(folder, { mode: 0o700 })
  f.write(`people/${name}/passphrase`, `${passphrase}\n`)
  await f.node.saveWallet(join(folder, 'wallet.json'), wallet, passphrase, {
    cost: KEYSTORE_TEST_COST,
  })
}

async function send(f: Fixture, ...messages: string[]): Promise<void> {
  for (const each of messages) assert.deepEqual(await sendAll(f.mllpPort, each), ['AA'])
}

async function start(f: Fixture): Promise<void> {
  f.notes.accounts = {}
  await f.start()
  await f.as('ben', 'consent grant --account rao --purpose TREAT --days 730')
}

async function model(f: Fixture, examples: string): Promise<void> {
  f.write('sugar-model.yaml', readFileSync(join(examples, 'study/sugar-model.yaml'), 'utf8'))
  const status = await runStudy(f, 'sugar-model')
  assert.notEqual(status.state, 'failed', status.message)
}

async function emergencyChoices(f: Fixture): Promise<void> {
  for (const [name, commands] of Object.entries(EMERGENCY_CHOICES)) {
    await register(
      f,
      name,
      prescription(name, '11289', 'warfarin'),
      // Level R.
      prescription(name, '6448', 'lithium'),
      { ...prescription(name, '2626', 'clozapine'), status: 'completed' },
      allergy(name, '36437', 'sertraline'),
      diagnosis(name, '77386006', 'pregnancy'),
      // Level V.
      prescription(name, '1433868', 'dolutegravir'),
      allergy(name, '190521', 'abacavir'),
    )
    if (name !== 'unclaimed') await claim(f, name)
    for (const command of commands) await asPatient(f, name, command)
  }
  const { client } = await f.person('revoked-permit')
  const [permit] = await f.sdk.listDirectives(client, { consistency: 'linearizable' })
  await f.sdk.revokeConsent(client, permit.id)
}

/** Gia has two guardians. Ben represents Mia, and has shared her chart up to level R. */
async function family(f: Fixture): Promise<void> {
  const [ana, ben] = await Promise.all([f.person('ana'), f.person('ben')])
  for (const name of ['gia', 'mia']) {
    await register(
      f,
      name,
      prescription(name, '11289', 'warfarin'),
      prescription(name, '6448', 'lithium'),
    )
    await claim(f, name)
  }
  const { gia, mia } = f.notes.accounts
  await asPatient(f, 'gia', `guardian name ${ana.id} ${ben.id} --threshold 2`)
  for (const guardian of ['ana', 'ben']) await f.as(guardian, `guardian accept gia ${gia}`)
  await asPatient(f, 'mia', `representative appoint ${ben.id}`)
  await f.as('ben', `representative accept mia ${mia}`)
  await f.as(
    'ben',
    'consent grant --for mia --account rao --purpose TREAT --days 730 --confidentiality-max R',
  )
}

/** Returns the arguments of the rounds after a block. */
async function listRounds(f: Fixture, examples: string, afterHeight: number) {
  const load = (file: string) => importFrom(join(examples, '..'), file)
  const { decodeTransaction } = await load('primitives/transaction.ts')
  const { decode } = await load('primitives/codec.ts')
  const { chartsCalls } = await load('primitives/calls/charts.ts')
  const { asOf } = await custodyStatus(f)
  return asOperator(f, async (client) => {
    const rounds = []
    for (let height = afterHeight + 1; height <= asOf.height; height++) {
      const { transactions } = await f.sdk.getBlock(client, { height }, { bodies: true })
      for (const hex of transactions) {
        const { call, args } = decodeTransaction(f.sdk.fromHex(hex), client.chain.id).body
        if (call === 'registerRound') rounds.push(decode(chartsCalls.registerRound, args))
      }
    }
    return rounds
  })
}

/** Concurrent writes to several charts share a round. */
async function round(f: Fixture, examples: string): Promise<void> {
  const { height } = (await custodyStatus(f)).asOf
  await Promise.all(
    Object.keys(EMERGENCY_CHOICES).map((name, i) =>
      f.fhir('PUT', `Observation/${name}`, weightOf(name, name, 60.5 + i, CODES.round)),
    ),
  )
  const rounds = await listRounds(f, examples, height)
  f.notes.largestRound = Math.max(...rounds.map(({ items }) => items.subject.length))
  assert.ok(f.notes.largestRound > 1, 'no round has several patients')
}

/** Lea gets three results, each in its own message. She erases one, and refuses to share another. */
async function linkedOriginals(f: Fixture): Promise<void> {
  await register(f, 'lea')
  await claim(f, 'lea')
  await asPatient(f, 'lea', SHARE)
  await send(
    f,
    resultMessage('LEA-1', 'lea', CODES.kept, 139.25),
    resultMessage('LEA-2', 'lea', CODES.refused, 71.8264),
    resultMessage('LEA-3', 'lea', CODES.erased, 7.3191),
  )
  await asPatient(f, 'lea', `consent deny --code http://loinc.org|${CODES.refused}`)
  const { resources } = await readChart(f, 'lea', 'lea')
  const { record } = resources.find(({ valueQuantity }) => valueQuantity?.value === 7.3191)
  assert.ok(await erase(f, 'lea', record))
}

/**
 * Noor erases two diagnoses that prescriptions cite. Release 0.4.0 still serves the name of the
 * first in its reference. It forgets the level of the second, so an update opens that prescription.
 */
async function citedDiagnoses(f: Fixture): Promise<void> {
  const gout = diagnosis('noor', '90560007', 'Quince gout')
  const hiv = diagnosis('noor', '86406008', 'HIV infection')
  const naming = {
    ...prescription('noor', '519', 'allopurinol'),
    reasonReference: [{ reference: `Condition/${gout.id}`, display: gout.code.text }],
  }
  const opened = {
    ...prescription('noor', '18631', 'azithromycin'),
    reasonReference: [{ reference: `Condition/${hiv.id}` }],
  }
  await register(f, 'noor', gout, hiv, naming, opened)
  await claim(f, 'noor')
  await asPatient(f, 'noor', SHARE)
  const shared = async () =>
    JSON.stringify(await get(f, READER, `MedicationRequest?patient=${f.notes.accounts.noor}`))
  assert.doesNotMatch(await shared(), /azithromycin/)

  const { resources } = await readChart(f, 'noor', 'noor')
  for (const { resourceType, record } of resources)
    if (resourceType === 'Condition') assert.ok(await erase(f, 'noor', record))
  await f.fhir('PUT', `MedicationRequest/${opened.id}`, { ...opened, status: 'completed' })
  assert.match(await shared(), /Quince gout/)
  assert.match(await shared(), /azithromycin/)
}

/** Eva and Zoe make their choices, and then erase everything. */
async function erasedPatients(f: Fixture): Promise<void> {
  const choices = {
    eva: ['emergency opt-out'],
    zoe: [
      'consent deny --account rao',
      `consent deny --collection --code http://loinc.org|${CODES.refused}`,
    ],
  }
  for (const [name, commands] of Object.entries(choices)) {
    await register(f, name)
    await claim(f, name)
    await send(f, resultMessage(`${name}-1`, name, CODES.erased, 8.25))
    for (const command of commands) await asPatient(f, name, command)
    await asPatient(f, name, 'patient erase --yes --wait 100')
  }
}

/** A visit and its result move from Wren's chart to Rita's. */
async function movedVisit(f: Fixture): Promise<void> {
  for (const name of ['wren', 'rita']) await register(f, name)
  await claim(f, 'rita')
  await send(
    f,
    message('ADT^A01', 'VISIT-1', 'wren', VISIT),
    message('ORU^R01', 'VISIT-2', 'wren', VISIT, ...resultSegments(CODES.moved, 4.75)),
    moveMessage('VISIT-3', 'wren', 'rita'),
  )
}

async function application(f: Fixture): Promise<void> {
  const scope = 'launch/patient offline_access patient/*.rs patient/Observation.cu'
  const ben = { member: 1, name: 'ben', relation: 0 }
  const token = await approveApplication(f, ben, scope, '--may-write')
  const weight = weightOf(token.patient, undefined, 81.5, CODES.application)
  const headers = { authorization: `Bearer ${token.access_token}` }
  const { id } = await (await f.fhir('POST', 'Observation', weight, headers)).json()
  f.notes.application = { refreshToken: token.refresh_token, path: `Observation/${id}` }
}

/** Node 4 stays down from here on, because it would get its box as soon as it returned. */
async function box(f: Fixture): Promise<void> {
  await f.stopNode(4)
  const { id } = await f.person('ben')
  await f.fhir('PUT', 'Observation/boxed', weightOf(id, 'boxed', 68.25, CODES.boxed))
}

export const STEPS: readonly Step[] = [
  start,
  departure.fifthMemberJoins,
  departure.fifthMemberStores,
  // The later packs keep their first dealing, because the voters do not change again.
  departure.fifthMemberIsRemoved,
  model,
  emergencyChoices,
  family,
  round,
  linkedOriginals,
  citedDiagnoses,
  erasedPatients,
  movedVisit,
  application,
  departure.nameSuccessor,
  box,
  departure.announceRecovery,
]

/**
 * The steps that fill the fixture of 0.3.0, with the released command line and package. The network
 * runs on three days, 90 days apart, because an audit entry is archived after two periods.
 */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { join } from 'node:path'
import { sendAll } from '../../helpers/clients/feed.ts'
import { attachDatabase, dumpDatabase } from '../full/database.ts'
import type { Step } from '../full/fill.ts'
import { MEMBERS, type Fixture } from '../full/open.ts'
import { resourcesOf } from '../full/reading.ts'
import { weightOf } from '../full/requests.ts'
import { stopProcess, waitUntil } from '../network.ts'
import { setClock } from '../past-clock.js'
import { importFrom } from '../release.ts'
import { CODES, erase, get, holderSets, openLink, PASSCODE, readChart } from './requests.ts'
import { refresh, requestToken, STORES } from './requests.ts'

export const START = '2026-03-10T09:00:00Z'
export const UP_FLAGS = []

const DAY_MS = 86_400_000
const NUMBERS = 'urn:oid:2.999.1.1'
/** The custodian compacts once 32 small packs have gathered. */
const SINGLE_WRITES = 34
const DATABASE_MEMBER = MEMBERS[STORES.database.member - 1]

/** The settings of the server to which a gateway has moved. */
let database

/** Reads rows of the released contracts, to prove that the fixture holds what it should. */
async function ledgerOf(f: Fixture, examples: string) {
  const load = (file: string) => importFrom(join(examples, '..'), file)
  const { remoteState } = await load('datasets/remote-state.ts')
  const { progress } = await load('contracts/charts/volumes/tables.ts')
  const { compactions } = await load('contracts/charts/compaction-tables.ts')
  const config = f.node.loadCustodianConfig(join(f.folder, MEMBERS[0], 'custodian.yaml'))
  const hospital = await f.node.openInstitution(config, f.read(`${MEMBERS[0]}/passphrase`).trim())
  const row = (table, key: string) =>
    remoteState(hospital.client, 'linearizable').read((rows) => rows.get(table, f.sdk.fromHex(key)))
  return {
    client: hospital.client,
    volumes: async (subject: string) => (await row(progress, subject)).volumes,
    compaction: async (pack: string) => (await row(compactions, pack)).state,
    [Symbol.asyncDispose]: () => hospital.close(),
  }
}

/** An ORU message with one order, and a result for each code. */
const resultMessage = (id: string, person: string, results: Record<string, number>) =>
  [
    `MSH|^~\\&|LAB|CITY|STELE|CITY|20260901090000+0000||ORU^R01^ORU_R01|${id}|P|2.5.1`,
    `PID|1||${person}|F`,
    `OBR|1||${id}|11502-2^Laboratory report^LN|||20260901080000+0000||||||||||||||||||F`,
    ...Object.entries(results).map(
      ([code, value], i) => `OBX|${i + 1}|NM|${code}^^LN||${value}|mmol/L^^UCUM|||||F`,
    ),
  ].join('\r')
const personOf = (number: string, name: string, born: string) =>
  `${number}^^^City&${NUMBERS.replace('urn:oid:', '')}&ISO^MR||${name}||${born}`

async function consents(f: Fixture): Promise<void> {
  await f.start()
  await f.as('ben', 'consent grant --account rao --purpose TREAT --days 730')
  await f.as('ana', 'consent grant --member 2 --purpose TREAT --days 730')
}

/** Single writes fill several volumes of 4 kB, and the custodian joins their packs. */
async function volumes(f: Fixture, examples: string): Promise<void> {
  const { id } = await f.person('ben')
  await using ledger = await ledgerOf(f, examples)
  const args = { subject: f.sdk.fromHex(id), volumeBytes: 4096 }
  await f.sdk.sendAndWait(ledger.client, { contract: 'charts', call: 'advanceIndex', args })
  for (let i = 0; i < SINGLE_WRITES; i++)
    await f.fhir('PUT', `Observation/day-${i}`, weightOf(id, `day-${i}`, 70 + i, CODES.compacted))
  await waitUntil('a compaction', async () => {
    const { items } = await f.as(MEMBERS[0], 'custody compactions')
    f.notes.compactedPack = items.find(({ state }) => state === 'active')?.pack
    return f.notes.compactedPack !== undefined
  })
  f.notes.volumes = await ledger.volumes(id)
  assert.ok(f.notes.volumes > 2, `${f.notes.volumes} volumes`)
}

/** A permit and a denial, which will be archived. */
async function oldReads(f: Fixture): Promise<void> {
  await readChart(f, 'rao', 'ben')
  await assert.rejects(readChart(f, 'castellano', 'ben'), { code: 'CLIENT_ACCESS_DENIED' })
  const { client } = await f.person('ben')
  await waitUntil('the sealed details', async () =>
    (await f.sdk.listAudit(client)).entries.every(({ details, bundle }) => details && bundle),
  )
  f.notes.firstDayEndMs = Date.now()
}

/** Each gateway learns an id that its client chose. One of them then moves with it. */
async function aliases(f: Fixture): Promise<void> {
  for (const { member, name, relation } of Object.values(STORES)) {
    const { id } = await f.person(name, relation)
    const weight = weightOf(id, 'home', 60.5 + member, CODES.weight)
    await f.fhirAt(member, 'PUT', 'Observation/home', weight)
  }
}

async function moveGateway(f: Fixture): Promise<void> {
  await f.stop()
  database = (await attachDatabase(f, DATABASE_MEMBER)).database
  await f.stele.run('gateway', 'move', '--config', `${DATABASE_MEMBER}/gateway.yaml`)
}

/** The first block of the new day ends a period of the audit trail. */
async function nextPeriod(f: Fixture): Promise<void> {
  await f.stop()
  setClock(Date.now() + 90 * DAY_MS)
  await f.start()
  await readChart(f, 'rao', 'ben')
}

async function archive(f: Fixture, examples: string): Promise<void> {
  const isArchived = (member: string) =>
    /"complete":true.*audit archive checked/.test(f.read(`${member}/node.log`))
  await waitUntil('the audit archives', async () => MEMBERS.every(isArchived))
  await using ledger = await ledgerOf(f, examples)
  await waitUntil(
    'the end of the compaction',
    async () => (await ledger.compaction(f.notes.compactedPack)) === 'final',
  )
}

async function backup(f: Fixture): Promise<void> {
  f.write('backup.pass', 'made-up passphrase of the backup\n')
  const config = `${MEMBERS[0]}/config.yaml`
  f.stele.configure(config, { backup: { to: '../backups', passphraseFile: '../backup.pass' } })
  await f.stele.json('backup', 'run', '--once', '--config', config)
}

async function merge(f: Fixture): Promise<void> {
  for (const [id, value] of Object.entries({ cara: 55.5, 'cara-again': 56.5 })) {
    const identifier = [{ system: NUMBERS, value: id }]
    const patient = { resourceType: 'Patient', id, identifier, name: [{ family: 'Lindgren' }] }
    await f.fhir('PUT', `Patient/${id}`, patient)
    await f.fhir('PUT', `Observation/${id}`, weightOf(id, id, value, CODES.weight))
  }
  const { client, at } = await f.person('adler')
  const pair = { from: `${NUMBERS}|cara-again`, into: `${NUMBERS}|cara` }
  const { from, into } = await f.portal.comparePatients(client, at, pair)
  f.notes.merge = { from: from.account, into: into.account }
  assert.equal((await f.portal.mergePatients(client, at, f.notes.merge)).state, 'merged')
}

/** The second message has Ida's number and another name. The third waits behind it. */
async function heldMessage(f: Fixture): Promise<void> {
  const ida = personOf('ida', 'Marlowe^Ida', '19610203')
  const doubtful = personOf('ida', 'Okonkwo^Rita', '19990909')
  const answers = await sendAll(
    f.mllpPort,
    resultMessage('IDA-1', ida, { [CODES.held]: 4.1 }),
    resultMessage('IDA-2', doubtful, { [CODES.held]: 4.2 }),
    resultMessage('IDA-3', ida, { [CODES.held]: 4.3 }),
  )
  assert.deepEqual(answers, ['AA', 'AA MESSAGE_HELD', 'AA MESSAGE_HELD'])
}

/** Registers an application with `flags`, and gets its tokens as it and the patient's browser would. */
export async function approveApplication(
  f: Fixture,
  { member, name, relation },
  scope: string,
  ...flags: string[]
) {
  const back = 'http://127.0.0.1/never-opened'
  const verifier = 'v'.repeat(43)
  const add = `client add diary --name Diary --redirect-uri ${back} --scopes`
  await f.as(MEMBERS[member - 1], add, scope, ...flags)
  const { fhir } = f.gateway(member)
  const query = new URLSearchParams({
    client_id: 'diary',
    response_type: 'code',
    redirect_uri: back,
    state: 'made-up',
    scope,
    aud: fhir,
    code_challenge_method: 'S256',
    code_challenge: hash('sha256', verifier, 'base64url'),
  })
  const asked = await fetch(new URL(`/auth/authorize?${query}`, fhir), { redirect: 'manual' })
  const { client, at, wallet } = await f.person(name, relation)
  const { url } = await f.portal.approveAppAsPatient(client, at, {
    request: asked.headers.get('location').split('request=')[1],
    scope,
    sharer: { client, wallet, relations: [relation] },
    members: [member],
    choices: { topics: [], withUnsorted: false, until: '2027-08-31' },
    saveWallet: async () => {},
  })
  const cookies = asked.headers.getSetCookie().map((each) => each.split(';')[0])
  const sent = await fetch(url, { redirect: 'manual', headers: { cookie: cookies.join('; ') } })
  return requestToken(f, member, {
    grant_type: 'authorization_code',
    code: new URL(sent.headers.get('location')).searchParams.get('code'),
    redirect_uri: back,
    code_verifier: verifier,
  })
}

/** Each application refreshes its token once. */
async function applications(f: Fixture): Promise<void> {
  const scope = 'launch/patient offline_access patient/*.rs'
  f.notes.refreshTokens = {}
  for (const store of Object.values(STORES)) {
    const { member } = store
    const { refresh_token: spent } = await approveApplication(f, store, scope)
    const { refresh_token: current } = await refresh(f, member, spent)
    assert.ok(current)
    f.notes.refreshTokens[member] = { spent, current }
  }
}

/** Each link has been opened once, after one wrong passcode. */
async function healthLinks(f: Fixture): Promise<void> {
  f.notes.links = {}
  for (const { member, name, relation } of Object.values(STORES)) {
    const { client, at } = await f.person(name, relation)
    const entry = [{ resource: await get(f, member, 'Observation/home') }]
    const bundle = { resourceType: 'Bundle', type: 'collection', entry }
    const terms = { bundle, passcode: PASSCODE, validMs: 30 * DAY_MS }
    const { link } = await f.portal.createHealthLink(client, at, terms)
    await assert.rejects(openLink(f, member, link, 'a wrong passcode'))
    await openLink(f, member, link, PASSCODE)
    f.notes.links[member] = link
  }
}

/**
 * Ana erases a result and a letter, and refuses a test. Release 0.3.0 closes only those records:
 * their messages and the letter's Binary stay readable for member 2, which has her consent.
 */
async function closedRecords(f: Fixture): Promise<void> {
  const { id } = await f.person('ana')
  const patient = await get(f, 1, `Patient/${id}`)
  const identifier = [...patient.identifier, { system: NUMBERS, value: 'ana' }]
  await f.fhir('PUT', `Patient/${id}`, { ...patient, identifier })
  const ana = personOf('ana', 'Silva^Ana', '19840602')
  const answers = await sendAll(
    f.mllpPort,
    resultMessage('ANA-1', ana, { [CODES.erased]: 7.3191, [CODES.kept]: 139.25 }),
    resultMessage('ANA-2', ana, { [CODES.refused]: 71.8264 }),
  )
  assert.deepEqual(answers, ['AA', 'AA'])
  for (const [name, text] of Object.entries({ erased: 'Quince letter', kept: 'Medlar letter' })) {
    const file = { resourceType: 'Binary', contentType: 'text/plain', data: btoa(text) }
    const binary = await (await f.fhir('POST', 'Binary', file)).json()
    await f.fhir('POST', 'DocumentReference', {
      resourceType: 'DocumentReference',
      status: 'current',
      description: name,
      subject: { reference: `Patient/${id}` },
      content: [{ attachment: { contentType: 'text/plain', url: `Binary/${binary.id}` } }],
    })
  }

  const { resources } = await readChart(f, 'ana', 'ana')
  const textOf = (each) => atob(each.data ?? each.content?.[0].attachment.data ?? '')
  function idsOf(isWanted) {
    const { resourceType, id, record } = resources.find(isWanted)
    return { reference: `${resourceType}/${id}`, record }
  }
  const holding = (text: string) => idsOf((each) => textOf(each).includes(text))
  const result = (value: number) => ({
    value,
    ...idsOf(({ valueQuantity }) => valueQuantity?.value === value),
    original: holding(`|${value}|`),
  })
  const letter = (name: string, text: string) => ({
    text,
    ...idsOf(({ description }) => description === name),
    binary: holding(text),
  })
  const closed = {
    patient: id,
    erasedResult: result(7.3191),
    keptResult: result(139.25),
    refusedResult: result(71.8264),
    erasedLetter: letter('erased', 'Quince letter'),
    keptLetter: letter('kept', 'Medlar letter'),
  }
  f.notes.closed = closed
  await f.as('ana', `consent deny --code http://loinc.org|${CODES.refused}`)
  for (const { record } of [closed.erasedResult, closed.erasedLetter])
    assert.ok(await erase(f, 'ana', record))

  const documents = resourcesOf(await get(f, 2, `DocumentReference?patient=${id}`))
  for (const { value } of [closed.erasedResult, closed.refusedResult])
    assert.ok(documents.map(textOf).join().includes(`|${value}|`), `no message with ${value}`)
  assert.equal(textOf(await get(f, 2, closed.erasedLetter.binary.reference)), 'Quince letter')
}

/** Last, because the custodian would repair the pack as soon as node 4 returned. */
async function threeHolders(f: Fixture): Promise<void> {
  await stopProcess(f.running.nodes[3].pid)
  const { id } = await f.person('ben')
  await readChart(f, 'rao', 'ben')
  await f.fhir('PUT', 'Observation/late', weightOf(id, 'late', 68.25, CODES.threeHolders))
  f.notes.holderSets = await holderSets(f)
  assert.deepEqual(f.notes.holderSets, ['1,2,3', '1,2,3,4'])
}

async function dump(f: Fixture): Promise<void> {
  await f.stop()
  dumpDatabase(f, DATABASE_MEMBER, database)
}

export const STEPS: readonly Step[] = [
  consents,
  volumes,
  oldReads,
  aliases,
  moveGateway,
  nextPeriod,
  nextPeriod,
  archive,
  backup,
  merge,
  heldMessage,
  applications,
  healthLinks,
  closedRecords,
  // The second backup of a series is incremental.
  backup,
  threeHolders,
  dump,
]

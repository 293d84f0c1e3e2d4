/** The steps that fill the fixture of 0.5.0, with the released command line and package. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { sendAll } from '../../helpers/clients/feed.ts'
import { claims, coins, devices, type Step } from '../full/fill.ts'
import { MEMBERS, type Fixture } from '../full/open.ts'
import { waitUntil } from '../network.ts'
import { erase, readChart } from '../protocol-3/requests.ts'
import {
  decide,
  fifthMemberJoins,
  fifthMemberStores,
  waitForVoters,
} from '../protocol-4/departure.ts'
import { allergy, claim, diagnosis, prescription, register } from '../protocol-4/fill.ts'
import { registerPatient, saveWallet } from '../protocol-4/fill.ts'
import { asPatient, BIRTH_DATE, DEPARTED, patientResource, READER } from '../protocol-4/requests.ts'
import { SUCCESSOR, waitForRepair } from '../protocol-4/requests.ts'
import { CHARTED, DEPARTMENTS, ERASED, PATIENT, QUEUED, QUEUED_SENDER } from './messages.ts'
import { approvalRequest, approvePaperChoice, approveRecovery } from './requests.ts'
import { EMERGENCY_CHOICES, feedQueue, MAILBOX, naming, outbox } from './requests.ts'
import { REPRESENTATIVES, waitForEmptyQueue } from './requests.ts'

export const START = '2026-10-05T09:00:00Z'
export const UP_FLAGS = ['--features']

const GATEWAY = `${MEMBERS[0]}/gateway.yaml`

/** Warfarin has level N, and lithium level R. */
const medicines = (name: string) => [
  prescription(name, '11289', 'warfarin'),
  prescription(name, '6448', 'lithium'),
]

/** Sends each message over MLLP. It must be accepted, and neither held nor left out. */
async function send(f: Fixture, ...messages: string[]): Promise<void> {
  for (const each of messages) {
    const [answer] = await sendAll(f.mllpPort, each)
    assert.match(answer, /^AA(?! MESSAGE_(HELD|ERASED|PARTLY_CLOSED))/, each)
  }
}

async function start(f: Fixture): Promise<void> {
  f.notes.accounts = {}
  f.stele.configure(`${MEMBERS[0]}/custodian.yaml`, {
    senders: [{ application: QUEUED_SENDER, acknowledge: 'queued' }],
  })
  await f.start()
  // Ben's device alerts Dr Rao, who needs a consent for that.
  await f.as('ben', 'consent grant --account rao --purpose TREAT --days 730')
}

/** One vote removes the fifth member and names its successor. Nothing of its folder stays. */
async function succession(f: Fixture): Promise<void> {
  const { member, folder } = DEPARTED
  await decide(f, MEMBERS, 'remove', '--member', `${member}`, '--successor', `${SUCCESSOR.member}`)
  await waitForVoters(f, 4)
  await f.stele.stop([`${folder}/custodian.yaml`, `${folder}/config.yaml`])
  await waitForRepair(f)
  rmSync(join(f.folder, folder), { recursive: true })
}

/** Staff appoint a parent for a child, and a carer for an adult. Each shares the chart with Dr Rao. */
async function representatives(f: Fixture): Promise<void> {
  const [adler, weber] = await Promise.all([f.person('adler'), f.person('weber')])
  for (const [who, { ward, ...person }] of Object.entries(REPRESENTATIVES)) {
    const birthDate = person.relationship === 'parent' ? '2021-03-04' : BIRTH_DATE
    await registerPatient(f, { ...patientResource(ward), birthDate }, ...medicines(ward))
    const patient = { name: `Sam ${ward}`, birthDate, account: f.notes.accounts[ward] }
    const grounds = { proof: `Papers of the ${who}`, level: who === 'parent' ? 'R' : 'N' }
    const invitee = { kind: 'representative', ...person, ...grounds, patient }
    const { link } = await f.portal.createInvitation(adler.client, adler.at, invitee)

    const wallet = f.sdk.createWallet({ chain: adler.client.chain.id })
    wallet.addActing(1)
    const secret = { token: f.portal.parsePortalLink(link).token, birthDate: person.birthDate }
    wallet.setAccount(0, await f.portal.redeemInvitation(adler.at, secret, wallet.keys(0)))
    await f.sdk.checkAccount(f.clientOf(undefined), wallet, 0)
    await saveWallet(f, who, wallet)

    const { id } = await approvalRequest(f, ward)
    const code = f.family.fingerprintOf(f.family.publicKeysOf(wallet.keys(0)))
    const { petition } = await f.portal.confirmShortCode(weber.client, weber.at, { id, code })
    await f.family.approvePetition(weber.client, { petition: f.sdk.fromHex(petition) })
    await waitUntil(who, async () => (await approvalRequest(f, ward)).state === 'completed')
    await asPatient(f, who, `representative accept ${ward} ${patient.account}`)
    await asPatient(f, who, `consent grant --for ${ward} --account rao --purpose TREAT --days 730`)
  }
}

/** Remy has lost her wallet. One of the two officers has approved her new keys. */
export async function openRecovery(f: Fixture): Promise<void> {
  await register(f, 'remy', ...medicines('remy'))
  await claim(f, 'remy')
  const { client, at } = await f.person('adler')
  const invitee = { name: 'Sam remy', birthDate: BIRTH_DATE, account: f.notes.accounts.remy }
  const { link } = await f.portal.createInvitation(client, at, { kind: 'recovery', ...invitee })
  const wallet = f.sdk.createWallet({ chain: client.chain.id })
  wallet.addRecovery(1)
  await saveWallet(f, 'remy-new', wallet)
  const secret = { token: f.portal.parsePortalLink(link).token, birthDate: BIRTH_DATE }
  await f.portal.redeemInvitation(at, secret, wallet.keys(0))
  await approveRecovery(f, 'adler')
}

/** Pablo shares with Dr Rao and refuses Dr Castellano. His consent for her hospital still waits. */
async function choicesOnPaper(f: Fixture): Promise<void> {
  await register(f, 'pablo', ...medicines('pablo'))
  const { client, at } = await f.person('adler')
  async function record(wish: object): Promise<void> {
    const draft = await f.portal.draftPaperChoice(client, at, f.notes.accounts.pablo, wish)
    await f.portal.recordPaperChoice(client, draft)
  }
  const named = async (name: string) => ({ account: (await f.person(name)).id })
  const sharing = {
    to: 'share',
    topics: [],
    withUnsorted: false,
    purpose: 'TREAT',
    until: '2027-09-30',
  }
  await record({ ...sharing, grantee: await named('rao') })
  await approvePaperChoice(f)
  await record({ to: 'refuse', grantee: await named('castellano'), topics: [] })
  await record({ ...sharing, grantee: { member: READER } })
}

async function currentItems(f: Fixture): Promise<void> {
  for (const [name, commands] of Object.entries(EMERGENCY_CHOICES)) {
    await register(
      f,
      name,
      ...medicines(name),
      { ...prescription(name, '2626', 'clozapine'), status: 'completed' },
      allergy(name, '36437', 'sertraline'),
      { ...diagnosis(name, '77386006', 'pregnancy'), onsetDateTime: '2026-02-01' },
      prescription(name, '1433868', 'dolutegravir'),
    )
    if (name !== 'unclaimed') await claim(f, name)
    for (const command of commands) await asPatient(f, name, command)
  }
}

/** The pharmacy, microbiology and radiology write to one chart. She erases two prescriptions. */
async function departments(f: Fixture): Promise<void> {
  await register(f, PATIENT)
  await claim(f, PATIENT)
  await send(f, ...DEPARTMENTS, ...ERASED.map(({ build, number }) => build(number, number)))
  const { resources } = await readChart(f, PATIENT, PATIENT)
  const orders = resources.filter(({ resourceType }) => resourceType === 'MedicationRequest')
  for (const { drug } of ERASED) {
    const [{ record, requester }] = naming(orders, drug)
    assert.match(JSON.stringify(requester), /Ito/)
    assert.ok(await erase(f, PATIENT, record))
  }
}

/**
 * Ben confirms his address, and reports a new device while the mail server turns everybody away.
 * The setting is then removed, so that the next gateway delivers the message to its outbox.
 */
async function waitingMail(f: Fixture): Promise<void> {
  const ben = await f.person('ben')
  const { address, ...preferences } = MAILBOX
  await f.portal.requestMailCode(ben, address, preferences)
  await waitUntil('the code', async () => (await outbox(f)).length > 0)
  const [{ text }] = await outbox(f)
  await f.portal.confirmMailCode(ben, /^\d{8}$/m.exec(text)[0])

  const server = createServer((socket) => socket.end('421 closed for maintenance\r\n'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  f.teardown(() => server.close())
  const withoutMail = f.read(GATEWAY)
  await f.stele.stopPartOfUp(GATEWAY, f.gateway(1).pid)
  const mail = { host: '127.0.0.1', port: server.address().port, from: 'portal@example.org' }
  f.stele.configure(GATEWAY, { mail })
  await f.stele.start('gateway', GATEWAY)
  f.write(GATEWAY, withoutMail)

  const attempt = once(server, 'connection', { signal: AbortSignal.timeout(120_000) })
  assert.ok(await f.portal.reportNewDevice(ben))
  await attempt
  assert.equal((await outbox(f)).length, 1, 'the outbox has only the code')
}

/** The custodian stays down from here on, so the gateway can acknowledge but cannot chart. */
async function queuedMessages(f: Fixture): Promise<void> {
  await register(f, 'quincy')
  await claim(f, 'quincy')
  await send(f, CHARTED)
  await waitForEmptyQueue(f)
  await f.stopCustodian(1)
  await send(f, ...QUEUED)
  assert.equal((await feedQueue(f)).queued, QUEUED.length)
}

export const STEPS: readonly Step[] = [
  start,
  fifthMemberJoins,
  fifthMemberStores,
  succession,
  currentItems,
  representatives,
  openRecovery,
  choicesOnPaper,
  departments,
  coins,
  claims,
  waitingMail,
  devices,
  queuedMessages,
]

/** The steps of the emergency demo. Each throws if the network does anything else than it says. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import * as emergency from '../../client/emergency/index.ts'
import * as family from '../../client/family/index.ts'
import * as stele from '../../client/index.ts'
import type { ChartInput, Client } from '../../client/index.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Person } from '../shared/cast.ts'
import { idsOf } from '../shared/fhir.ts'
import type { Say, Step } from '../shared/run-demo.ts'
import { EVERYTHING, NORMAL, SUMMARY } from './chart.ts'
import type { Scene } from './scene.ts'

type Use = Pick<ChartInput, 'purpose' | 'capacity'>

/** Only a development network allows so short a delay. No check depends on being quicker. */
const DELAY_MS = 2_000
const POLICY = new URL('../policy/psychiatry.cedar', import.meta.url)
const AS_GUARDIAN: Use = { purpose: 'FAMRQT', capacity: 'guardian' }

const detailsOf = (who: string, reason: string): ChartInput['details'] => ({
  who,
  device: 'demo',
  reason,
})

/** Reads Ana's chart, and checks that exactly these resources open, or that it is denied. */
async function expectChart(
  { ana }: Scene,
  say: Say,
  { name, client }: Pick<Person, 'name' | 'client'>,
  expected: readonly string[] | 'denied',
  use: Use = { purpose: 'TREAT' },
): Promise<void> {
  const input = { subject: ana.id, details: detailsOf(name, 'demo'), ...use }
  const got = await stele.readChart(client, input).then(idsOf, (error: unknown) => {
    if (errorCode(error) !== 'CLIENT_ACCESS_DENIED') throw error
    return 'denied' as const
  })
  assert.deepEqual(got, expected === 'denied' ? expected : expected.toSorted())
  say(got === 'denied' ? `${name} is denied` : `${name} reads ${got.join(', ')}`)
}

/** The newest notice of this kind, which must exist. */
async function noticeOf(
  client: Client,
  kind: emergency.Notice['kind'],
): Promise<emergency.DescribedNotice> {
  const { notices } = await emergency.describeNotices(
    client,
    (await emergency.listNotices(client)).notices,
  )
  const found = notices.findLast((each) => each.kind === kind)
  assert.ok(found, `no notice ${kind}`)
  return found
}

async function votePolicy(scene: Scene, say: Say): Promise<void> {
  const { ana, rao, ito, members } = scene
  const consent = {
    effect: 'permit',
    actors: [{ role: 'physician' }],
    purposes: ['TREAT'],
    confidentialityMax: 'R',
  } as const
  await stele.setDirective(ana.client, stele.compileDirective(consent, undefined, Date.now()))
  say('Ana lets all physicians read her chart, with its restricted diagnosis')
  await expectChart(scene, say, rao, EVERYTHING)

  const proposed = { source: readFileSync(POLICY, 'utf8'), untilMs: Date.now() + 3_600_000 }
  const { id: proposal } = await stele.proposePolicy(members[0]!.client, proposed)
  const states: string[] = []
  for (const { client, governanceKey } of members.slice(0, 3))
    states.push((await stele.votePolicy(client, { proposal, vote: 'yes', governanceKey })).state)
  assert.deepEqual(states, ['open', 'open', 'passed'])
  say('three of four members vote for examples/policy/psychiatry.cedar')
  await expectChart(scene, say, rao, NORMAL)
  await expectChart(scene, say, ito, EVERYTHING)
}

async function excludeClinician(scene: Scene, say: Say): Promise<void> {
  const { ana, rao, castellano } = scene
  await expectChart(scene, say, castellano, NORMAL)
  const refusal = { effect: 'deny', actors: [{ account: castellano.id }] } as const
  await stele.setDirective(ana.client, stele.compileDirective(refusal, undefined, Date.now()))
  say('Ana refuses Dr Castellano')
  await expectChart(scene, say, castellano, 'denied')
  await expectChart(scene, say, rao, NORMAL)
}

async function prepare(scene: Scene, say: Say): Promise<void> {
  const { ana, rao, guardians } = scene
  await family.nameGuardians(ana.client, {
    guardians: guardians.map(({ id }) => id),
    threshold: 2,
    accessDelayMs: DELAY_MS,
    recoveryDelayMs: DELAY_MS,
  })
  say('any two of Ben, Carla and Dan can act for her')
  const listed = await stele.listDirectives(ana.client, { consistency: 'linearizable' })
  const consent = listed.find(({ terms }) => terms.rules[0]!.effect === 'permit')
  await stele.revokeConsent(ana.client, consent!.id)
  await expectChart(scene, say, rao, 'denied')
}

async function breakGlass({ ana, rao, weber, guardians }: Scene, say: Say): Promise<void> {
  const chain = ana.client.chain.id
  const scanned = emergency.emergencyCardText({ chain, accounts: [ana.id] })
  const reason = 'unconscious after a fall'
  const { accounts: subjects } = emergency.parseEmergencyCard(scanned, chain)
  const input = { subjects, details: detailsOf(rao.name, reason) }
  const summary = await emergency.breakGlass(rao.client, input)
  assert.deepEqual(idsOf(summary), SUMMARY.toSorted())
  say(`Dr Rao scans her card and reads ${idsOf(summary).join(', ')}`)
  say(summary.caution)

  const { id } = summary.emergencies[0]!
  for (const { name, client } of [ana, ...guardians, weber]) {
    const { transaction, sentence } = await noticeOf(client, 'emergency.declared')
    assert.equal(toHex(transaction), toHex(id))
    say(name === ana.name ? `${name} is told: ${sentence}` : `${name} is told too`)
  }
  assert.deepEqual(idsOf(await emergency.extendBreakGlass(rao.client, input)), NORMAL.toSorted())
  say('the second step opens the test result, but not the restricted diagnosis')

  const { emergencies: queue } = await emergency.listEmergencyReviews(weber.client)
  assert.deepEqual(
    queue.map(({ person, reasons, full }) => [person?.name, reasons, full]),
    [[rao.name, [reason], true]],
  )
  await emergency.reviewEmergency(weber.client, { emergency: id, outcome: 'justified' })
  say((await noticeOf(ana.client, 'emergency.reviewed')).sentence)
}

async function oneGuardian(scene: Scene, say: Say): Promise<void> {
  const [ben] = scene.guardians
  const { state } = await family.startPetition(ben.client, { subject: scene.ana.id, aim: 'access' })
  assert.equal(state, 'collecting')
  say('Ben asks for access, and waits as long as the delay')
  await sleep(DELAY_MS)
  await expectChart(scene, say, ben, 'denied', AS_GUARDIAN)
}

async function twoGuardians(scene: Scene, say: Say): Promise<void> {
  const { ana, guardians } = scene
  const [ben, carla, dan] = guardians
  const { next, kind, event } = await noticeOf(carla.client, 'guardians.approved')
  assert.ok(next === 'approve' && kind === 'guardians.approved')
  const { id, readyMs } = await family.approvePetition(carla.client, { petition: event.petition })
  say('Carla gets the notice and approves')

  // On a busy machine the delay may be over already, so the block's time says what must happen.
  const early = { subject: ana.id, details: detailsOf(ben.name, 'demo'), ...AS_GUARDIAN }
  const { decision, receipt } = await stele.requestChart(ben.client, early)
  assert.equal(decision.decision, receipt.timeMs! < readyMs! ? 'deny' : 'permit')
  if (decision.decision === 'deny') say('Ben is denied during the delay')

  await family.waitForPetition(carla.client, id)
  await expectChart(scene, say, ben, NORMAL, AS_GUARDIAN)
  await expectChart(scene, say, carla, NORMAL, AS_GUARDIAN)
  await expectChart(scene, say, dan, 'denied', AS_GUARDIAN)
}

/** Two guardians approve the keys of a new wallet, and the delay passes. */
async function approveNewWallet({
  ana,
  guardians: [ben, carla],
  clientOf,
}: Scene): Promise<{ petition: Uint8Array; wallet: stele.Wallet; client: Client }> {
  const wallet = stele.createWallet({ chain: ana.client.chain.id })
  const keys = family.publicKeysOf(wallet.keys(wallet.addRecovery(1).index))
  const asked = { subject: ana.id, aim: 'recovery', keys } as const
  const { id: petition } = await family.startPetition(ben.client, asked)
  await family.approvePetition(carla.client, { petition, fingerprint: family.fingerprintOf(keys) })
  assert.equal((await family.waitForPetition(ben.client, petition)).state, 'ready')
  wallet.setAccount(0, ana.id)
  return { petition, wallet, client: clientOf(wallet.account(0)) }
}

const expectRefused = (client: Client): Promise<void> =>
  assert.rejects(emergency.listNotices(client), { code: 'RPC_UNAUTHENTICATED' })

async function veto(scene: Scene, say: Say): Promise<void> {
  const { ana, guardians } = scene
  const { petition, client } = await approveNewWallet(scene)
  const { next, sentence } = await noticeOf(ana.client, 'guardians.approved')
  assert.equal(next, 'veto')
  say(`Ana is told: ${sentence}`)
  await family.vetoPetitions(ana.client)
  say('she still has her wallet, and vetoes before anyone completes the recovery')

  // The bare call, so that it is the ledger that refuses and not the SDK.
  const call = { contract: 'guardians', call: 'complete', args: { petition } } as const
  await assert.rejects(
    stele.sendAndWait(guardians[0].client, call),
    (error: stele.BaseError) => error.details['result'] === 'PETITION_CLOSED',
  )
  await expectRefused(client)
  say('the ledger refuses to complete it, and the other wallet cannot sign')
  await expectChart(scene, say, guardians[0], 'denied', AS_GUARDIAN)
  await expectChart(scene, say, ana, EVERYTHING)
}

async function recover(scene: Scene, say: Say): Promise<void> {
  const { ana, guardians } = scene
  const { petition, wallet, client } = await approveNewWallet(scene)
  await family.completePetition(guardians[0].client, petition)
  say((await noticeOf(guardians[0].client, 'guardians.completed')).sentence)
  await stele.checkAccount(client, wallet, 0)
  await expectChart(scene, say, { name: "Ana's new wallet", client }, EVERYTHING)
  await expectRefused(ana.client)
  say('the lost wallet can no longer sign')
}

export const STEPS: readonly Step<Scene>[] = [
  ['a policy vote lets only psychiatrists read a restricted record', votePolicy],
  ['a patient excludes one clinician', excludeClinician],
  ['she names guardians and revokes her consent', prepare],
  ['break-glass opens the summary and notifies', breakGlass],
  ['one guardian alone fails', oneGuardian],
  ['two guardians succeed after the delay', twoGuardians],
  ['a veto stops a recovery', veto],
  ['a lost wallet is recovered and reads the old chart', recover],
]

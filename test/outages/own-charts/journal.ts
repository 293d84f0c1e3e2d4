// Break-glass through the SDK in an outage, the guards around it, and the custodian's journal.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { withTransport } from '../../../client/create-client.ts'
import * as emergencies from '../../../client/emergency/index.ts'
import * as stele from '../../../client/index.ts'
import { duringOutage } from '../../../client/outage/client.ts'
import { findOutageReading, getOutageStatus } from '../../../client/outage/find.ts'
import { fallback } from '../../../client/transports/fallback.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { OUTAGE_READING_MS, outageRenewalBytes } from '../../../primitives/calls/outages.ts'
import { readProgress, writeProgress } from '../../../storage/progress-file.ts'
import { eventually } from '../../helpers/dev.ts'
import { ALLERGEN, Bedside, textOf } from './bedside.ts'
import { AWAY, HOME } from './scene.ts'

const DETAILS = { who: '', device: '', reason: 'a guard' }
const refusedAs = (reason) => ({ code: 'OUTAGE_READ_REFUSED', details: { reason } })
const reasonOf = (work) =>
  work.then(
    () => 'no refusal',
    ({ code, details }) => details?.reason ?? code,
  )
const askAs = (client, subject, changes) =>
  stele.requestChart(client, { subject, purpose: 'TREAT', details: DETAILS, ...changes })
const untilReading = (client, reading) =>
  eventually(
    () => getOutageStatus(client).catch(({ code }) => ({ reading: code })),
    (status) => status.reading === reading,
  )

/** A client that sends requests for an outage to this member's node, whatever that node says. */
function insisting({ net }, client, member) {
  const node = net.transport.nodes().find(({ name }) => name === net.site(member).rpc)
  const operatorSealKey = net.institution(member).client.signer().sealKeys.publicKey
  return duringOutage(client, { node, member, sinceMs: 0, untilMs: 0, operatorSealKey })
}

/** Run it while the network is healthy. The other cases take what it returns. */
export async function prepare(t, scene) {
  const [bedside, away] = await Promise.all(
    [HOME, AWAY].map((member) => Bedside.open(scene.net, member)),
  )
  const [bea, cleo] = await Promise.all(['Brook', 'Clay'].map((name) => bedside.admit(name)))
  const late = await bedside.hire('physician')
  const { client } = scene.net.institution(HOME)
  await stele.decertifyAttribute(client, { account: late.signer().id, attribute: 'licence' })

  const healthy = insisting(scene, bedside.doctor, HOME)
  const emergency = { purpose: 'BTG', capacity: 'emergency' }
  await t.rejects(askAs(healthy, bea.signer().id, emergency), refusedAs('healthy'))
  await t.rejects(bedside.breakGlass(bea, { by: healthy }), refusedAs('healthy'))
  t.equal(await findOutageReading(bedside.doctor), undefined)
  return { ...scene, bedside, awayDoctor: away.doctor, bea, cleo, late }
}

export async function breaksTheGlass(t, { bedside, bea, visitor }) {
  const { sinceMs } = await getOutageStatus(bedside.doctor)
  const summary = await bedside.breakGlass(bea)
  t.match(textOf(summary), ALLERGEN)
  t.notMatch(textOf(summary), 'Haircut')
  t.strictSame(summary.outage, { sinceMs })
  t.match(
    summary.caution,
    /^The network is down\. .* since .* other hospitals' records are missing/,
  )
  const whole = await bedside.breakGlass(bea, { step: emergencies.extendBreakGlass })
  t.match(textOf(whole), 'Haircut')
  t.same(whole.emergencies[0].id, summary.emergencies[0].id, 'one emergency has both steps')
  const elsewhere = { subjects: [fromHex(visitor.id)], details: DETAILS }
  await t.rejects(emergencies.breakGlass(bedside.doctor, elsewhere), {
    code: 'CLIENT_NETWORK_DOWN',
  })
}

export async function refusesAllElse(t, scene) {
  const { net, bedside, bea, visitor, awayDoctor } = scene
  const subject = bea.signer().id
  const emergency = { purpose: 'BTG', capacity: 'emergency' }
  const ask = (client, member, ...rest) =>
    reasonOf(askAs(insisting(scene, client, member), ...rest))
  t.equal(await ask(bedside.doctor, HOME, subject), 'other-reader', 'under her consent')
  t.equal(await ask(bea, HOME, subject), 'other-reader', 'the patient herself')
  t.equal(
    await ask(net.institution(HOME).client, HOME, subject),
    'other-reader',
    'the operator key',
  )
  t.equal(await ask(awayDoctor, HOME, subject, emergency), 'RPC_FORBIDDEN')
  t.equal(await ask(bedside.doctor, HOME, fromHex(visitor.id), emergency), 'other-chart')
  t.equal(await ask(awayDoctor, AWAY, fromHex(visitor.id), emergency), 'off')
  // `reachesTheTrails` checks that this request in the usual way leaves no entry.
  const own = net.transport.nodes().find(({ name }) => name === net.site(HOME).rpc)
  const usual = askAs(withTransport(bedside.doctor, fallback([own])), subject)
  t.equal(await reasonOf(usual), 'CLIENT_NETWORK_DOWN')
}

/** For an outage in which blocks are still committed. */
export async function countsOnlyFinalRights(t, { net, bedside, bea, late }) {
  const licence = { attribute: 'licence', value: 1, untilMs: Date.now() + 86_400_000 }
  const { client } = net.institution(HOME)
  const account = late.signer().id
  await stele.certifyAttribute(client, { account, ...licence }, { until: 'committed' })
  await t.rejects(bedside.breakGlass(bea, { by: late }), refusedAs('ineligible'))
}

export async function answersNoRequestTwice(t, scene) {
  const { net, bedside, cleo } = scene
  const own = net.transport.nodes().find(({ name }) => name === net.site(HOME).rpc)
  let request
  const watched = {
    name: own.name,
    nodes: () => [watched],
    bytes: (...all) => own.bytes(...all),
    request(method, params, options) {
      if (method === 'outage_read') request = params().request
      return own.request(method, params, options)
    },
  }
  await bedside.breakGlass(cleo, { by: withTransport(bedside.doctor, watched) })
  await scene.restart('custodian')
  await untilReading(bedside.doctor, 'open')
  const again = withTransport(bedside.doctor, own).callSigned('outage_read', { request })
  t.match(await reasonOf(again), /^(unavailable|unsigned)$/)
}

/** The node is killed with a chart closed, and starts again as if 72 hours had passed. */
export async function outlastsRestart(t, scene) {
  const { net, bedside, bea, cleo, governanceKey } = scene
  const { doctor, officer } = bedside
  const restrict = (by, kind, { account }, on) =>
    insisting(scene, by, HOME).callSigned('outage_restrict', {
      kind,
      account: toHex(account.id),
      on,
    })
  await t.rejects(restrict(doctor, 'chart', bea, true), { code: 'RPC_FORBIDDEN' })
  await restrict(officer, 'reader', doctor, true)
  await t.rejects(bedside.breakGlass(cleo), refusedAs('restricted'))
  await restrict(officer, 'reader', doctor, false)
  await restrict(officer, 'chart', bea, true)

  const path = join(net.folderOf(HOME), 'data', 'outage-rules')
  await net.kill(HOME, 'node')
  const rules = await readProgress(path)
  const sinceMs = rules.outage.sinceMs - OUTAGE_READING_MS
  await writeProgress(path, { ...rules, outage: { sinceMs, untilMs: rules.outage.sinceMs } })
  await net.start(HOME, 'node')
  t.has(await untilReading(doctor, 'expired'), { sinceMs })
  await t.rejects(bedside.breakGlass(cleo), { code: 'CLIENT_NETWORK_DOWN' })
  const { client } = net.institution(HOME)
  const renew = (key, untilMs, since = sinceMs) => {
    const message = outageRenewalBytes(net.chain.id, { member: HOME, sinceMs: since, untilMs })
    const params = { untilMs, signature: toHex(key.sign(message)) }
    return reasonOf(insisting(scene, client, HOME).callSigned('outage_renew', params))
  }
  const untilMs = Date.now() + 3_600_000
  t.equal(await renew(client.signer().signer, untilMs), 'RPC_FORBIDDEN', 'the operator key')
  t.equal(await renew(governanceKey, untilMs, sinceMs - 1), 'RPC_FORBIDDEN', 'another outage')
  t.equal(await renew(governanceKey, untilMs + OUTAGE_READING_MS), 'RPC_FORBIDDEN', 'too long')
  t.equal(await renew(governanceKey, untilMs), 'no refusal')
  await untilReading(doctor, 'open')
  await t.rejects(bedside.breakGlass(bea), { code: 'CLIENT_ACCESS_DENIED' })
  t.match(textOf(await bedside.breakGlass(cleo)), ALLERGEN)
  await restrict(officer, 'chart', bea, false)
  t.match(textOf(await bedside.breakGlass(bea)), ALLERGEN)
}

/** Ends the outage while the custodian is dead. It is killed again as it reports. */
export async function reachesTheTrails(t, { net, bedside, bea, cleo }) {
  t.match((await net.probe(HOME, 'custodian')).text, /reads of an outage are not in the patients/)
  await net.kill(HOME, 'custodian')
  for (const member of [2, 3, 4, 5]) net.child(member, 'node').process.kill('SIGCONT')
  await net.ready(HOME, 'node')
  await untilReading(bedside.doctor, 'healthy')
  await emergencies.setEmergencyChoices(cleo, { optedOut: true })
  const { client } = net.institution(HOME)
  const heightNow = async () => (await client.call('chain_head', {})).committed.height
  const before = await heightNow()
  await net.start(HOME, 'custodian')
  while ((await heightNow()) < before + 3) await sleep(5)
  await net.kill(HOME, 'custodian')
  await net.start(HOME, 'custodian')

  const entries = await bedside.verifyTrails()
  const flagsOf = (patient) =>
    entries
      .filter(({ decision }) => toHex(decision.subject) === toHex(patient.signer().id))
      .map((entry) => entry.outage.isFlagged)
  t.strictSame([...new Set(flagsOf(bea))], [false])
  t.strictSame([...new Set(flagsOf(cleo))], [true], 'she had opted out by then')
  await eventually(
    () => net.probe(HOME, 'custodian'),
    ({ status, text }) => status === 200 && !/reads of an outage/.test(text),
  )
  for (const patient of [bea, cleo]) {
    const listed = (await stele.listAudit(patient)).entries
    const known = entries.filter(
      ({ decision }) => toHex(decision.subject) === toHex(patient.signer().id),
    )
    t.equal(listed.length, known.length, 'the trail has nothing else')
  }
  const { emergencies: waiting } = await emergencies.listEmergencyReviews(bedside.officer)
  const own = waiting.filter(
    ({ clinician }) => toHex(clinician) === toHex(bedside.doctor.signer().id),
  )
  t.strictSame(own.map(({ full }) => full).toSorted(), [false, true], 'each goes to review once')
  for (const { id: emergency } of own)
    await emergencies.reviewEmergency(bedside.officer, { emergency, outcome: 'justified' })
  const log = readFileSync(join(net.folderOf(HOME), 'custodian.log'), 'utf8')
  t.notMatch(log, 'unconscious', 'no reason is logged')
}

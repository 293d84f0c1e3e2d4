// What the command line does in an outage, and what the trail, the notices and the reviews show after it.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { listNotices } from '../../../client/emergency/index.ts'
import * as sdk from '../../../client/index.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { saveWallet } from '../../../keystore/wallet-store.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { DAY_MS, HOUR_MS } from '../../../primitives/time.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { eventually } from '../../helpers/dev.ts'
import { claimAndConsent } from '../../hospital/compare.ts'
import { AWAY, HOME, MRN, resultOf } from './scene.ts'

const PASSPHRASE = 'a passphrase for the test'
const REASON = 'collapsed at the door'

const timeText = (ms) => `${new Date(ms).toISOString().slice(0, 19).replace('T', ' ')} UTC`
const lineAt = (ms, words) => new RegExp(`${timeText(ms)}  ${words}`)

/** Enrols one of HOME's staff, and returns the options with which a command acts as that person. */
async function enrolStaff(net, name, kind, attributes = {}) {
  const institution = net.institution(HOME)
  const wallet = sdk.createWallet({ chain: net.chain.id })
  wallet.addRelation(HOME)
  const { signer, sealKeys } = wallet.keys(0)
  const { account } = await enrol(institution, kind, {
    signKey: ed25519KeyId(signer.publicKey),
    sealKey: sealKeys.publicKey,
    tagKey: wallet.relations[0].tagKey,
  })
  wallet.setAccount(0, account)
  const untilMs = Date.now() + DAY_MS
  for (const [attribute, value] of Object.entries(attributes))
    await sdk.certifyAttribute(institution.client, { account, attribute, value, untilMs })
  await sdk.publishDirectory(institution.client, { name: 'Home', add: [{ account, name }] })
  const path = join(net.folderOf(HOME), `${kind}.json`)
  await saveWallet(path, wallet, PASSPHRASE, { cost: KEYSTORE_TEST_COST })
  const genesis = join(net.folderOf(HOME), 'genesis.json')
  // Another hospital's node comes first, so that each command has to find the own one.
  const rpc = [AWAY, HOME].map((member) => net.site(member).rpc)
  return { account, options: ['--wallet', path, '--genesis', genesis, '--rpc', ...rpc] }
}

async function storeBea(net) {
  const post = async (resource) =>
    (await net.fhir(HOME, 'POST', resource.resourceType, resource)).json.id
  const id = await post({
    resourceType: 'Patient',
    identifier: [{ system: MRN, value: 'MRN-1003' }],
    name: [{ family: 'Trell', given: ['Bea'] }],
    birthDate: '1980-04-05',
  })
  await post(resultOf(id, 6.3))
  return { id, client: await claimAndConsent(net, fromHex(id), { keeper: HOME, reader: HOME }) }
}

/** Adds a patient, a doctor, an officer and a command line to the scene, for the steps below. */
export async function prepareTrail(t, scene) {
  const { net } = scene
  const licensed = { role: 'physician', licence: 'active' }
  const line = new CommandLine(net.folderOf(HOME), { ...net.env, STELE_PASSPHRASE: PASSPHRASE })
  t.teardown(() => line.stop())
  async function stele(...args) {
    const { code, stdout, stderr } = await line.run(...args)
    assert.equal(code, 0, `stele ${args.join(' ')}: ${stderr}${stdout}`)
    return stdout
  }
  return {
    ...scene,
    bea: await storeBea(net),
    doctor: await enrolStaff(net, 'Dr Ito', 'clinician', licensed),
    officer: await enrolStaff(net, 'Jo Weber', 'auditor'),
    line,
    stele,
    json: async (...args) => JSON.parse(await stele(...args, '--json')),
    /** When Bea's chart was read in the outage. */
    period: {},
  }
}

const configOf = ({ net }, member = HOME) => ['--config', net.configOf(member, 'custodian')]

function keysOf(scene, member = HOME) {
  const governance = join(scene.net.folderOf(member), 'governance.json')
  return [...configOf(scene, member), '--governance', governance]
}

async function askDoctor({ net, line }) {
  const { stdout } = await line.run('doctor', '--config', net.folderOf(HOME), '--json')
  return JSON.parse(stdout).findings.find(({ check }) => check === 'outage')
}

const breakGlass = ({ line, bea, doctor }) =>
  line.run('emergency', 'extend', bea.id, '--reason', REASON, ...doctor.options)

/** Leaves AWAY's switch off. */
export async function switches(t, scene) {
  const { bea, line, stele, json } = scene
  const status = await stele('outage', 'status', ...configOf(scene, AWAY))
  t.match(status, /could read no chart\n.*stele outage on/)
  t.has(await json('outage', 'on', ...keysOf(scene, AWAY)), { isOn: true, revision: 1 })
  t.match(await stele('outage', 'on', ...keysOf(scene, AWAY)), /is on already/)
  t.has(await json('outage', 'off', ...keysOf(scene, AWAY)), { isOn: false, revision: 2 })
  t.has(await sdk.getOutageReads(bea.client, { member: HOME }), { isOn: true })
  t.has(await sdk.getOutageReads(bea.client, { member: 3 }), { isOn: false, revision: 0 })
  t.match(await line.run('outage', 'renew', ...keysOf(scene)), { code: 1, stderr: /no outage/ })
  t.equal(await askDoctor(scene), undefined)
}

export async function renews(t, scene) {
  const { officer, stele, json } = scene
  const { sinceMs, untilMs, reading } = await json('outage', 'status', ...configOf(scene))
  t.strictSame([reading, untilMs], ['open', sinceMs + 72 * HOUR_MS])
  const finding = await eventually(() => askDoctor(scene), Boolean)
  t.match(finding, { status: /^warn$/, text: `until ${timeText(untilMs)}` })
  const renewed = await json('outage', 'renew', ...keysOf(scene))
  t.ok(renewed.untilMs > untilMs)
  t.match(await stele('outage', 'status', ...configOf(scene)), `until ${timeText(renewed.untilMs)}`)
  const barred = [{ kind: 'reader', account: toHex(officer.account) }]
  t.has(await json('outage', 'bar', 'Jo Weber', ...officer.options), barred)
}

export async function restricts(t, scene) {
  const { net, bea, doctor, officer, line, stele } = scene
  const asOfficer = (...args) => stele('outage', ...args, ...officer.options)
  for (const [account, ...command] of [
    [toHex(doctor.account), 'bar', 'Dr Ito'],
    [bea.id, 'close', 'MRN-1003', '--portal', net.site(HOME).portal],
  ]) {
    await asOfficer(...command)
    t.match(await asOfficer('list'), account)
    t.match(await breakGlass(scene), { code: 1, stdout: /^$/ }, command[0])
    await asOfficer('lift', account.slice(0, 8))
  }
  t.match(await asOfficer('list'), /no reader is barred/)
  const refused = await line.run('outage', 'close', bea.id, ...doctor.options)
  t.match(refused, { code: 1, stderr: /only a privacy officer/ })
}

/** A system and the doctor read. She is then suspended, so blocks must still be committed. */
export async function readsBea(t, scene) {
  const { net, bea, doctor, period, get } = scene
  period.sinceMs = Date.now()
  t.equal((await get(`Observation?patient=${bea.id}`)).status, 200)
  const { code, stdout, stderr } = await breakGlass(scene)
  t.equal(code, 0, 'break-glass', { stderr })
  t.match(stdout, /6\.3[^]*out of date since/)
  period.untilMs = Date.now()
  const suspension = { contract: 'identity', call: 'suspend', args: { account: doctor.account } }
  await sdk.sendAndWait(net.institution(HOME).client, suspension, { until: 'committed' })
}

export async function showsTrueTimes(t, { bea, doctor, officer, period, get, stele, json }) {
  const isDoctors = ({ decision }) => toHex(decision.requester) === toHex(doctor.account)
  const { entries } = await eventually(
    () => sdk.listAudit(bea.client),
    (trail) =>
      trail.entries.some(({ outage }) => outage?.isFlagged) &&
      trail.entries.every(
        ({ bundle, detailsState, decision }) =>
          bundle && (detailsState === 'open' || decision.decision === 'deny'),
      ),
  )
  const reads = entries.filter(({ outage, decision }) => outage && decision.decision === 'permit')
  for (const read of reads) {
    const { timeMs, outage } = read
    t.ok(period.sinceMs <= timeMs && timeMs < period.untilMs && period.untilMs < outage.reportedMs)
    t.equal(outage.isFlagged, isDoctors(read), 'only the suspended doctor is flagged')
  }
  t.notOk(reads.every(isDoctors), 'the system has read too')
  const { timeMs, outage, decision } = reads.find(isDoctors)
  const request = toHex(decision.request)

  const exported = sdk.exportAudit(bea.client, { ...period, onWarning: t.fail, onGap: t.fail })
  t.equal((await Array.fromAsync(exported)).length, reads.length, 'an export of the period')
  const { json: events } = await get(`AuditEvent?patient=${bea.id}&_count=100`)
  const event = events.entry.map(({ resource }) => resource).find(({ id }) => id === request)
  t.equal(Date.parse(event.recorded), timeMs)
  t.equal(Date.parse(event.meta.lastUpdated), outage.reportedMs)
  t.match(event.text.div, /during a network outage/)

  const asOfficer = (...args) => stele(...args, ...officer.options)
  const flagged = lineAt(timeMs, 'Dr Ito.* network outage.* would have refused')
  t.match(await asOfficer('audit', '--subject', bea.id, '--each'), flagged)
  t.match(await asOfficer('notices'), flagged)
  t.match(
    await asOfficer('access', 'explain', request),
    /would have been refused because the requester's account was suspended/,
  )

  const { notices } = await listNotices(bea.client)
  const [{ outageAtMs: declaredMs, event: declared }] = notices
  t.ok(declaredMs <= timeMs)
  t.strictSame(
    notices.map(({ kind, outageAtMs }) => [kind, outageAtMs]),
    ['declared', 'extended'].map((step) => [`emergency.${step}`, declaredMs]),
    'the patient is told of both steps',
  )
  const queue = await asOfficer('emergency', 'reviews')
  t.match(queue, /would have refused:\n\n(?:.+\n)*.*Dr Ito.*\n.*stele access explain/)
  t.match(queue, lineAt(declaredMs, `Dr Ito[^]*network outage[^]*${REASON}`))
  await asOfficer('emergency', 'review', toHex(declared.emergency).slice(0, 8), 'justified')
  t.strictSame(await json('emergency', 'reviews', ...officer.options), [])
}

// What an administrator does to an account holds at the gateway, at once and by every way in.
import { randomBytes, randomUUID } from 'node:crypto'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import t from 'tap'
import { startCustodian } from '../../../cli/demo/start-custodian.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { keysFromSeeds } from '../../../client/account.ts'
import { setDirective } from '../../../client/actions/all.ts'
import { exportAudit } from '../../../client/actions/audit/export-audit.ts'
import { findStaff } from '../../../client/actions/staff/get-directories.ts'
import {
  certifyAttribute,
  decertifyAttribute,
  getAccount,
} from '../../../client/actions/identity.ts'
import { publishDirectory } from '../../../client/actions/staff/publish-directory.ts'
import { addToGroup, removeFromGroup } from '../../../client/actions/staff/staff-groups.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { createClient } from '../../../client/create-client.ts'
import { registerDevice, sendBatch } from '../../../add-ons/devices/client/api.ts'
import { signBatch } from '../../../add-ons/devices/client/batch.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import * as invitations from '../../../client/portal/invitations.ts'
import { callerKeys } from '../../../gateway/auth/enrolled.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { deriveSecret } from '../../../gateway/core/context.ts'
import { Store } from '../../../gateway/core/store.ts'
import { gatewayKeyOf } from '../../../gateway/gateway.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { LICENCES, ROLES } from '../../../primitives/calls/attributes.ts'
import { READ_BACK_GROUP } from '../../../primitives/calls/directives/directives.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { createSigner, ed25519KeyId } from '../../../primitives/signature.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { eventually } from '../../helpers/dev.ts'
import { exchange, framed } from '../../helpers/clients/mllp.ts'
import { startReceiver } from '../../helpers/clients/receiver.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const MEMBER = 1
const ISSUER = 'https://login.hospital.example'

const net = await startSampleNetwork(t, { members: 1 })
const institution = net.institution(MEMBER)
const { client: operator } = institution
const { chain, transport } = operator
const folder = net.folderOf(MEMBER)
const at = { member: MEMBER, portal: net.gateway(MEMBER).portal }
const config = loadGatewayConfig(net.gateway(MEMBER).config)
const masterKey = await gatewayKeyOf(
  config,
  readFileSync(join(folder, 'passphrase'), 'utf8').trim(),
)
const secret = (label) => deriveSecret(masterKey, label)
const storeOf = (name) =>
  Store.open({ directory: join(folder, 'gateway', name) }, secret(`store ${name}`))

const { privateKey, publicKey } = await generateKeyPair('ES384')
writeFileSync(join(folder, 'keys.json'), JSON.stringify({ keys: [await exportJWK(publicKey)] }))
const [development] = config.clients
const { tokenFile: _, ...registered } = development
const lab = { ...registered, id: 'lab', name: 'Laboratory of One', keys: 'keys.json' }
const openId = {
  issuer: ISSUER,
  audience: 'stele',
  keys: 'keys.json',
  scopes: 'user/*.cruds',
  roles: ['physician', 'nurse', 'privacy-officer'].map((role) => ({ claim: role, role })),
}
const [mllpPort] = await freePorts(1)
const mllp = { port: mllpPort, client: 'lab' }
await net.restartGateway(MEMBER, { clients: [development, lab], openId, mllp })

const sign = (claims) =>
  new SignJWT(claims)
    .setProtectedHeader({ alg: 'ES384' })
    .setIssuedAt(claims.iat)
    .setExpirationTime('4m')
    .sign(privateKey)
const fhirAs = (token) => (method, path, body, headers) =>
  net.fhir(MEMBER, method, path, body, { authorization: `Bearer ${token}`, ...headers })

async function askToken() {
  const url = new URL('/auth/token', net.gateway(MEMBER).fhir).href
  const body = new URLSearchParams({
    grant_type: 'client_credentials',
    scope: 'system/*.cruds',
    client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
    client_assertion: await sign({ iss: 'lab', sub: 'lab', aud: url, jti: randomUUID() }),
  })
  const response = await fetch(url, { method: 'POST', body })
  return { status: response.status, ...(await response.json()) }
}

async function newAccount(kind, role, name) {
  const keys = keysFromSeeds(randomBytes(32), randomBytes(32))
  const signKey = ed25519KeyId(keys.signer.publicKey)
  const card = { signKey, sealKey: keys.sealKeys.publicKey, tagKey: randomBytes(32) }
  const { account } = await enrol(institution, kind, card)
  if (role !== undefined) {
    await certify(account, 'role', role)
    await publishDirectory(operator, { add: [{ account, name }] })
  }
  return { account, client: createClient({ chain, transport, account: { id: account, ...keys } }) }
}

const certify = (account, attribute, value, untilMs = Date.now() + 365 * DAY_MS) =>
  certifyAttribute(operator, { account, attribute, value, untilMs })
const withdraw = (account, attribute) => decertifyAttribute(operator, { account, attribute })
const identity = (call, args) => sendAndWait(operator, { contract: 'identity', call, args })
const suspend = (account) => identity('suspend', { account })
const resume = (account) => identity('resume', { account, without: [] })
const entriesNamed = async (name) =>
  findStaff(operator, name, { members: [MEMBER], includeLeft: true })
const accountNamed = async (name) => (await entriesNamed(name))[0].account
const attributesOf = async (account) =>
  Object.fromEntries((await getAccount(operator, account)).attributes.map((a) => [a.attribute, a]))

const patient = await newAccount('patient')
const patientId = toHex(patient.account)
const observation = {
  resourceType: 'Observation',
  status: 'final',
  code: { text: 'Weight' },
  subject: { reference: `Patient/${patientId}` },
}
const READ = `Observation?patient=${patientId}`
const TRAIL = `AuditEvent?patient=${patientId}`

const staff = async (sub, name, role, claims = {}) =>
  fhirAs(
    await sign({
      iss: ISSUER,
      aud: 'stele',
      scope: 'user/*.cruds',
      sub,
      name,
      roles: [role],
      ...claims,
    }),
  )
/** Needs no consent, so its status says whether the gateway admits the caller. */
const signIn = async (...who) => (await (await staff(...who))('GET', 'Subscription')).status

t.test('a suspended system gets 403 everywhere, and works again once resumed', LONG, async (t) => {
  const fhir = fhirAs((await askToken()).access_token)
  const account = await accountNamed(lab.name)
  const stored = await fhir('POST', 'Observation', observation)
  t.equal(stored.status, 201, stored.text)
  const started = await fhir('GET', `Patient/$export?patient=${patientId}`, undefined, {
    prefer: 'respond-async',
  })
  const job = started.headers.get('content-location')
  const { json: manifest } = await eventually(
    () => fhir('GET', job),
    ({ status }) => status !== 202,
  )
  const receiver = await startReceiver(t)
  const channel = { type: 'rest-hook', endpoint: `${receiver.url}/hook` }
  const terms = {
    resourceType: 'Subscription',
    status: 'requested',
    reason: 'x',
    criteria: READ,
    channel,
  }
  const subscription = `Subscription/${(await fhir('POST', 'Subscription', terms)).json.id}`
  const message = framed(
    'MSH|^~\\&|A|B|C|D|20260101||ADT^A04|1|P|2.5.1\rPID|||callers-1^^^H&1.2.3&ISO^MR||Quist^Ola||19700101|F\r',
  )
  const ack = async () => (await exchange(mllpPort, message))[0].code
  t.equal(await ack(), 'AA')

  await suspend(account)
  const ndjson = { 'content-type': 'application/fhir+ndjson' }
  for (const request of [
    ['GET', READ],
    ['GET', `Observation/${stored.json.id}`],
    ['GET', TRAIL],
    ['GET', `Consent?patient=${patientId}`],
    ['PUT', `Observation/${stored.json.id}`, { ...stored.json, valueString: 'changed' }],
    ['POST', '', { resourceType: 'Bundle', type: 'transaction', entry: [] }],
    ['POST', '$import', JSON.stringify(observation), ndjson],
    ['GET', '$export', undefined, { prefer: 'respond-async' }],
    ['GET', job],
    ['GET', manifest.output[0].url],
    ['GET', subscription],
    ['GET', new URL('/beacon/g_variants', net.gateway(MEMBER).fhir).href],
  ])
    t.match(await fhir(...request), { status: 403, text: /is suspended/ }, request[1])
  t.match(await askToken(), { status: 403, error: 'unauthorized_client' })
  t.equal(await ack(), 'AR', 'also for a message that was stored before')
  await net.fhir(MEMBER, 'POST', 'Observation', observation)
  const subscriptions = await storeOf('subscriptions')
  await eventually(
    () => subscriptions.get(subscription.split('/')[1]),
    ({ status }) => status === 'error',
  )
  t.same(receiver.requests, [])

  await resume(account)
  t.equal((await askToken()).status, 200)
  t.equal((await fhir('GET', READ)).json.entry.length, 2)
})

t.test('a system that was taken out of the read-back group stays out', LONG, async (t) => {
  const account = await accountNamed(lab.name)
  const seesTrail = async () => {
    const { json } = await fhirAs((await askToken()).access_token)('GET', TRAIL)
    return json.entry.some(({ resource }) => resource.resourceType === 'AuditEvent')
  }
  t.ok(await seesTrail())
  const { custodians } = net.network
  await custodians[MEMBER - 1].stop()
  try {
    t.ok(await seesTrail(), "the gateway's auditor needs the custodian only once")
  } finally {
    custodians[MEMBER - 1] = await startCustodian(net.folderOf(MEMBER), undefined, net.launch)
  }
  await removeFromGroup(operator, { account, group: READ_BACK_GROUP })
  t.notOk(await seesTrail())
  const renamed = { ...lab, name: 'Pathology of One', role: 'nurse' }
  await net.restartGateway(MEMBER, { clients: [development, renamed] })
  t.notOk(await seesTrail())
  t.same(await accountNamed(renamed.name), account, "the operator's configuration renames it")
  t.equal((await attributesOf(account)).role.value, ROLES.nurse)
  await addToGroup(operator, { account, group: READ_BACK_GROUP, untilMs: Date.now() + DAY_MS })
  t.ok(await seesTrail())
})

t.test("the gateway never undoes an administrator's act", LONG, async (t) => {
  const names = ['Lapsed Aune', 'Withdrawn Berg', 'Changed Dahl', 'Left Eide', 'Suspended Foss']
  const signInAll = () => Promise.all(names.map((name) => signIn(name, name, 'physician')))
  t.same(await signInAll(), [200, 200, 200, 200, 200])
  const [lapsed, withdrawn, changed, left, suspended] = await Promise.all(names.map(accountNamed))
  t.equal(await signIn(names[3], names[3], 'nurse'), 200)
  t.equal(await signIn(names[3], names[3], 'physician', { iat: 1 }), 200)
  t.equal(
    (await attributesOf(left)).role.value,
    ROLES.nurse,
    'its own role follows the newest token',
  )
  await Promise.all([
    certify(lapsed, 'licence', 'lapsed'),
    withdraw(withdrawn, 'role'),
    certify(changed, 'role', 'clerk', Date.now() + DAY_MS),
    publishDirectory(operator, { remove: [left] }),
    suspend(suspended),
  ])
  const judged = () => Promise.all([lapsed, withdrawn, changed].map(attributesOf))
  const before = await judged()
  async function check(when, role) {
    const statuses = await Promise.all(names.map((sub) => signIn(sub, 'Colleague Gran', role)))
    t.same(statuses, [403, 403, 200, 200, 403], when)
    t.same(await judged(), before, when)
    t.match(await entriesNamed('Left Eide'), [{ left: true }], when)
    t.equal((await entriesNamed('Colleague Gran')).length, 0, when)
  }
  await check('after a change of name', 'physician')
  await check('after a change of role', 'privacy-officer')
  const write = await (
    await staff(names[1], names[1], 'physician')
  )('POST', 'Observation', observation)
  t.match(write, { status: 403, text: /only an administrator/ })
  const trail = await (await staff(names[2], names[2], 'privacy-officer'))('GET', TRAIL)
  t.match(trail.text, /audit trails need/, "the ledger's role counts, not the token's")
  rmSync(join(folder, 'gateway', 'callers'), { recursive: true })
  await net.reopenGateway(MEMBER)
  await check('after the store was lost', 'nurse')
  t.equal((await attributesOf(left)).role.value, ROLES.nurse, 'it still knows its own rows')

  await Promise.all([
    certify(lapsed, 'licence', 'active'),
    certify(withdrawn, 'role', 'physician'),
    resume(suspended),
  ])
  t.same(await signInAll(), [200, 200, 200, 200, 200], 'all are restored')
})

t.test(
  'a caller of release 0.2.0 is renewed, unless an administrator has acted',
  LONG,
  async (t) => {
    const untilMs = Date.now() + 10 * DAY_MS
    const callers = await storeOf('callers')
    const [kept, withdrawn] = await Promise.all(
      ['kept', 'withdrawn'].map(async (sub) => {
        const id = `staff ${ISSUER} ${sub}`
        const { account } = await enrol(institution, 'clinician', callerKeys(secret, id).card)
        await certify(account, 'role', 'physician', untilMs)
        await certify(account, 'licence', 'active', untilMs)
        const profile = { id, kind: 'clinician', name: sub, role: 'physician', readBack: false }
        await callers.put(id, { ...profile, account: toHex(account), untilMs })
        return account
      }),
    )
    await withdraw(withdrawn, 'role')
    t.equal(await signIn('kept', 'kept', 'physician'), 200)
    const { role, licence } = await attributesOf(kept)
    t.ok(Math.min(role.until, licence.until) > Date.now() + 29 * DAY_MS)
    t.equal(await signIn('withdrawn', 'withdrawn', 'physician'), 403)
    t.same(Object.values(await attributesOf(withdrawn)), [
      { attribute: 'licence', value: LICENCES.active, until: untilMs },
    ])
  },
)

t.test('only an administrator renames a person, and entries keep their name', LONG, async (t) => {
  t.equal(await signIn('vik', 'Siri Vik', 'physician'), 200)
  const account = await accountNamed('Siri Vik')
  const rule = { effect: 'permit', actors: [{ account }] }
  await setDirective(patient.client, compileDirective(rule, undefined, Date.now()))
  const read = async (name) => (await staff('vik', name, 'physician'))('GET', READ)
  async function trail() {
    const options = { requester: account, onWarning: t.error, onGap: t.error }
    const entries = await Array.fromAsync(exportAudit(patient.client, options))
    const distinct = (nameOf) => [...new Set(entries.map(nameOf))]
    return {
      listed: distinct(({ requester }) => requester.name),
      stated: distinct(({ details }) => details.who),
    }
  }
  await read('Siri Vik')
  await read('Colleague Gran')
  t.same(await trail(), { listed: ['Siri Vik'], stated: ['Siri Vik'] })
  await publishDirectory(operator, { add: [{ account, name: 'Siri Aas' }] })
  await net.reopenGateway(MEMBER)
  await read('Siri Vik')
  t.same(await trail(), { listed: ['Siri Aas', 'Siri Vik'], stated: ['Siri Aas', 'Siri Vik'] })
})

t.test("a nurse's update is judged by the order that it replaces", LONG, async (t) => {
  const { account, client } = await newAccount('patient')
  const rule = { effect: 'permit', actors: [{ member: MEMBER }], purposes: ['TREAT'] }
  await setDirective(client, compileDirective(rule, undefined, Date.now()))
  const doctor = await staff('toth', 'Imre Toth', 'physician')
  const nurse = await staff('aalto', 'Tove Aalto', 'nurse')
  const { json: order } = await doctor('POST', 'MedicationRequest', {
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    subject: { reference: `Patient/${toHex(account)}` },
    medicationCodeableConcept: { text: 'Amoxicillin' },
    requester: { display: 'Imre Toth' },
  })
  const path = `MedicationRequest/${order.id}`
  async function update(change) {
    const { json: before } = await nurse('GET', path)
    const { json } = await nurse('PUT', path, { ...before, ...change })
    return [json.requester?.display, ...json.meta.tag.map(({ display }) => display)]
  }
  t.same(await update({ status: 'completed' }), ['Imre Toth', 'Tove Aalto'])
  const proposal = await update({ intent: 'proposal', requester: undefined })
  t.equal(proposal.at(-1), 'Unconfirmed order, written by Tove Aalto')
})

t.test('a person keeps her account when the id claim changes', LONG, async (t) => {
  t.equal(await signIn('liv@hospital.example', 'Liv Holm', 'physician'), 200)
  await suspend(await accountNamed('Liv Holm'))
  await net.restartGateway(MEMBER, { openId: { ...openId, idClaim: 'uid' } })
  t.equal(await signIn('liv@hospital.example', 'Liv Holm', 'physician'), 401, 'without the claim')
  t.equal(await signIn('liv@hospital.example', 'Liv Holm', 'physician', { uid: '00u1' }), 403)
  t.equal(await signIn('liv.lie@hospital.example', 'Liv Lie', 'physician', { uid: '00u1' }), 403)
  t.equal(await signIn('liv@hospital.example', 'Liv Moe', 'physician', { uid: '00u2' }), 200)
  await net.restartGateway(MEMBER, { openId })
  t.equal(await signIn('liv.lie@hospital.example', 'Liv Lie', 'physician', { uid: '00u1' }), 403)
  t.same((await entriesNamed('Liv')).map(({ name }) => name).sort(), ['Liv Holm', 'Liv Moe'])
})

t.test("an invitation names its author, and ends with the author's role", LONG, async (t) => {
  const [admin, clerk] = await Promise.all([
    newAccount('clinician', 'administrator', 'Ada Nes'),
    newAccount('clinician', 'clerk', 'Cleo Ors'),
  ])
  const invite = async ({ client }, invitee) => {
    const { link, id } = await invitations.createInvitation(client, at, invitee)
    const token = link.split(/[^\w-]/).find((part) => toHex(sha256(utf8Bytes(part))) === id)
    return { id, token, birthDate: invitee.birthDate }
  }
  const colleague = (name) => ({ kind: 'staff', name, role: 'administrator' })
  const [tried, untried, older] = await Promise.all(
    ['One', 'Two', 'Three'].map((name) => invite(admin, colleague(name))),
  )
  const ofClerk = await invite(clerk, { kind: 'patient', name: 'Pia Rud', birthDate: '1980-01-02' })
  const store = await storeOf('invitations')
  const { author: _author, ...released } = await store.get(older.id)
  await store.put(older.id, released)
  await net.reopenGateway(MEMBER)
  const authors = async () =>
    Object.fromEntries(
      (await invitations.listInvitations(operator, at)).map((each) => [each.name, each.author]),
    )
  t.hasStrict(await authors(), {
    One: { account: toHex(admin.account), name: 'Ada Nes' },
    'Pia Rud': { account: toHex(clerk.account), name: 'Cleo Ors' },
  })

  await Promise.all([suspend(admin.account), withdraw(clerk.account, 'role')])
  const redeem = ({ token, birthDate }) =>
    invitations.redeemInvitation(
      at,
      { token, birthDate },
      keysFromSeeds(randomBytes(32), randomBytes(32)),
    )
  await t.rejects(redeem(tried), { code: 'INVITATION_UNKNOWN' })
  await t.rejects(redeem(ofClerk), { code: 'INVITATION_UNKNOWN' })
  await t.rejects(invitations.listInvitations(admin.client, at), { code: 'GATEWAY_FORBIDDEN' })
  await eventually(
    () => store.get(untried.id),
    (stored) => stored === undefined,
  )
  await resume(admin.account)
  await t.rejects(redeem(untried), { code: 'INVITATION_UNKNOWN' }, 'resuming revives none')
  await t.resolves(redeem(older), 'one of release 0.2.0 has no author, and still opens')
})

t.test('a suspended device, and the device of a suspended patient, get 403', LONG, async (t) => {
  const signer = createSigner(randomBytes(32))
  const device = await registerDevice(patient.client, at, {
    key: toHex(signer.publicKey),
    label: 'Watch',
  })
  const send = () => {
    const points = [[Date.now() - 1000, Date.now() - 1000, 60]]
    const to = { chain: toHex(chain.id), member: MEMBER }
    return sendBatch(at, signBatch(signer, to, { measure: 'heart-rate', source: '', points }))
  }
  for (const account of [Buffer.from(device.account, 'hex'), patient.account]) {
    await suspend(account)
    await t.rejects(send(), { code: 'GATEWAY_FORBIDDEN' })
    await resume(account)
  }
  t.same(await send(), { isNew: true })
})

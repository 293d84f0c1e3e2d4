// The cases of what a patient does: her wallet, family, documents, links, applications and mail.
import { randomBytes } from 'node:crypto'
import { compileDirective } from '../../../client/directives/choices.ts'
import * as stele from '../../../client/index.ts'
import * as api from '../../../main/sdk/portal.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { registerClient } from '../../helpers/clients/fhir-clients.ts'
import { eventually } from '../../helpers/dev.ts'
import { noteTrailOpening } from '../../../client/audit/trail-opening.ts'
import { random, MRN, gatewayOf, paramsOf } from './common.ts'

async function* helpers({ callers: { patient, guardian, representative, doctor } }, call) {
  const own = { by: 'patient', orElse: ['INVITATION_UNKNOWN'] }
  const id = random()
  const box = random(4096 + 28)
  yield call('family_invite', { id, role: 'contact', box }, own)
  yield call('family_invitations', {}, { secret: [box, 'patient'] })
  yield call.bearer(
    'family_answer',
    { id, answer: toHex(guardian.id) },
    { id: random() },
    'INVITATION_UNKNOWN',
  )
  yield call('family_admit', { id }, own)
  yield call('family_closeInvitation', { id }, own)
  yield call('family_nameSelf', { name: 'Odo Brandt' })
  yield call('family_nameHelper', { account: toHex(guardian.id), name: 'Odo Brandt' }, own)
  const told = 'patient representative institution auditor privacy-officer administrator'
  yield call('family_names', { subject: toHex(patient.id) }, { secret: ['Odo Brandt', told] })
  const withOpening = async (caller) => {
    // A caller who may not see the trail can record no opening, and asks without one.
    const opening = await noteTrailOpening(caller.client, patient.id).catch(() => undefined)
    const params = { subject: toHex(patient.id), ...(opening && { opening: toHex(opening) }) }
    return call('family_staffActs', params).send(caller)
  }
  yield { ...call('family_staffActs'), send: withOpening }

  const { client } = representative
  const forHer = { patient: patient.id }
  const rule = { effect: 'permit', actors: [{ account: doctor.id }], purposes: ['TREAT'], days: 1 }
  const { consent } = await stele.setDirective(
    client,
    compileDirective(rule, undefined, Date.now()),
    forHer,
  )
  const sealed = []
  const relay = async (params) => ({ stored: sealed.push(params) > 0 })
  await stele.sendPatientNote(client, { ...forHer, consent, grantee: doctor.id, relay })
  yield call('family_sendNote', sealed[0], { by: 'representative' })
  await stele.revokeConsent(client, consent, forHer)
}

export async function* writing(scene) {
  const call = gatewayOf(scene, 1)
  const patient = toHex(scene.callers.patient.id)
  yield call('document_patients', { text: MRN, birthDate: '1984-06-02' })
  const add = ({ client, id, words }) => {
    if (!id) return call.upload('document_add', {}, Buffer.from('{}\n')).send({})
    const whose = words.includes('anyPatient')
      ? { kind: 'own', patient: toHex(id) }
      : { kind: 'scan', patient }
    const document = { id: '1', title: 'Referral', files: [Buffer.from('Knee pain.')], ...whose }
    return api.addDocument(client, scene.at(1), document)
  }
  yield { name: 'document_add', at: [1], send: add }
  const { subject, record } = await add(scene.callers['doctor without consent'])
  const id = random(8)
  const message = 'It was the other knee.'
  const report = { id, subject, record, about: '', reason: 'incorrect', message, isPrivate: false }
  yield call('report_send', report)
  yield call('report_own', {}, { secret: [message, 'patient'] })
  yield call('report_list')
  yield call('report_answer', { id, patient, outcome: 'accepted', message: 'Thank you.' })
  yield call('document_withdraw', { subject, record, reason: 'entered-in-error' })
}

export async function* healthLinks(scene) {
  const call = gatewayOf(scene, 1)
  const passcode = random(4)
  const link = { file: 'a..b.c.d', salt: random(), passcode, validMs: 3_600_000 }
  const { id } = yield call('healthLink_create', link, { by: 'patient' })
  yield call('healthLink_list', {}, { secret: [id, 'patient'] })
  /** `ask` adds the text to its secret. */
  const route = (name, ask) => ({
    name,
    async send({ words }) {
      const response = await ask(words.includes('bearer') ? '' : 'x')
      if (response.ok) return response.text()
      throw Object.assign(new Error(await response.text()), { code: response.status })
    },
  })
  const manifest = yield route('POST /shl/:id', (wrong) =>
    fetch(`${scene.at(1).portal}/shl/${id}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ recipient: 'Ito', passcode: passcode + wrong, embeddedLengthMax: 0 }),
    }),
  )
  const [{ location }] = JSON.parse(manifest).files
  yield route('GET /shl/files/:id', (wrong) => fetch(location + wrong))
  yield call('healthLink_revoke', { id }, { by: 'patient' })
}

export async function* applications(scene) {
  const call = gatewayOf(scene, 1)
  const back = 'http://127.0.0.1/never-opened'
  const scope = 'patient/*.rs'
  const app = { scopes: `launch ${scope}`, redirectUris: [back], launchUrl: back }
  const { id } = await registerClient(scene.net, 1, app)
  const { fhir: aud } = scene.net.gateway(1)
  const query = new URLSearchParams({
    ...{ client_id: id, response_type: 'code', redirect_uri: back, state: random(), scope, aud },
    ...{ code_challenge_method: 'S256', code_challenge: randomBytes(32).toString('base64url') },
  })
  const { headers } = await fetch(new URL(`/auth/authorize?${query}`, aud), { redirect: 'manual' })
  const [, request] = headers.get('location').split('request=')
  yield call('app_list')
  yield call('app_launch', { client: id, accounts: [random()] })
  yield call('app_describe', { request })
  yield call('app_prepare', { request }, { by: 'patient' })
  yield call('app_approve', { request, scope }, { stopsAt: 'GATEWAY_BAD_REQUEST' })
  yield call('app_deny', { request }, { by: 'patient' })
}

export async function* patients(scene) {
  const {
    callers: { patient, doctor },
    at,
    net,
  } = scene
  const call = gatewayOf(scene, 1)
  const own = { by: 'patient' }
  const hers = (text) => ({ secret: [text, 'patient'] })
  const copy = { id: random(), copy: random() }
  const unknown = [{ id: random() }, 'WALLET_COPY_UNKNOWN']
  const { version } = await api.callPortalSigned(patient.client, at(1), 'ownWalletCopy', {})
  yield call('putWalletCopy', { ...copy, codeBox: random(), version }, own)
  yield call('ownWalletCopy', {}, hers(copy.copy))
  yield call.bearer('getWalletCopy', { id: copy.id }, ...unknown)
  yield call('offerWallet', copy, own)
  yield call.bearer('takeWallet', { id: copy.id }, ...unknown)

  const message = random(8)
  yield call('accessRequest_send', {
    identifier: { value: MRN },
    purpose: 'TREAT',
    days: 1,
    message,
  })
  const [{ id }] = await eventually(
    () => api.listAccessRequests(patient.client, at(1)),
    ({ length }) => length > 0,
  )
  yield call('accessRequest_list', {}, hers(message))
  yield call('accessRequest_close', { id, declined: true }, own)
  yield* mail(scene)
  const forHer = { subject: toHex(patient.id) }
  for (const [name, params] of [
    ['accessRequest_list', forHer],
    ['accessRequest_close', { ...forHer, id, declined: true }],
  ])
    yield { ...call(name, params), name: `${name} with subject` }
  yield* helpers(scene, call)
  yield call('genome_use')
  yield call('genome_setLimits', { limits: [] }, own)
  const challenge = api.readChallenge(api.newChallenge({ kind: 'age', value: { years: 18 } }))
  yield call(
    'proof_attest',
    await paramsOf('proof_attest', () => api.makeRecordProof(patient.client, at(1), challenge)),
    own,
  )

  const device = createSigner(randomBytes(32))
  const key = toHex(device.publicKey)
  const measure = 'heart-rate'
  yield call('device_register', { key, label: 'Watch' }, own)
  // This also gives the consent to collect.
  await api.registerDevice(patient.client, at(1), { key, label: 'Watch' })
  const points = [[Date.now() - 1000, Date.now() - 1000, 60]]
  const batch = api.signBatch(
    device,
    { chain: toHex(net.chain.id), member: 1 },
    { measure, source: '', points },
  )
  yield call.bearer(
    'device_batch',
    { ...batch, unit: '/min' },
    { signature: random(64) },
    'DEVICE_UNKNOWN',
  )
  yield call('device_list', {}, hers(key))
  yield call('device_flush', {}, own)
  const rule = yield call(
    'device_alert_set',
    { measure, carer: toHex(doctor.id), above: '150' },
    own,
  )
  yield call('device_watched', {}, { secret: [toHex(patient.id), 'addressee'] })
  yield call('device_alert_remove', { id: rule.id }, own)
  yield call('device_stolen', { key, sinceMs: Date.now() }, { orElse: ['DEVICE_UNKNOWN'] })
}

async function* mail(scene) {
  const { patient } = scene.callers
  const call = gatewayOf(scene, 1)
  const address = `${random(8)}@mail.example`
  const preferences = { language: 'en', portal: 1 }
  const own = { by: 'patient' }
  yield call('mail_sendCode', { address, ...preferences }, own)
  const { text } = await eventually(
    async () => (await api.listOutbox(scene.at(1))).find(({ to }) => to === address),
    Boolean,
  )
  yield call('mail_confirm', { code: /\d{8}/.exec(text)[0] }, own)
  yield call('mail_status', preferences, { secret: [address, 'patient'] })
  yield call('mail_keep', { address }, own)
  yield call('mail_setNews', { isOn: true }, own)
  const voucher = yield call('mail_vouch', {}, own)
  yield call('mail_adopt', { voucher, ...preferences }, own)
  yield call('mail_remove', {}, own)
  yield call('mail_newDevice')
  yield call('mail_tell', { subject: toHex(patient.id), kind: 'emergency', id: random() })
}

// One well-formed request for each method of the portal's API. table-network.long.test.ts describes a case.
import { createHash, randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { parseTrialFile, protocolOf, reportedOf } from '../../add-ons/trials/cli/file.ts'
import { anonymousClient } from '../../client/credentials/anonymous.ts'
import { postToPortal, signedMethod } from '../../client/gateway/call.ts'
import * as stele from '../../client/index.ts'
import * as api from '../../main/sdk/portal.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { textHash } from '../../primitives/calls/drugs.ts'
import { createSigner } from '../../primitives/signature.ts'
import { eventually } from '../helpers/dev.ts'
import { newNumber, pid, resultOf, sendAll } from '../helpers/clients/feed.ts'
import { registerClient } from '../helpers/clients/fhir-clients.ts'
import { fingerprintOf, publicKeysOf } from '../../client/family/fingerprint.ts'
import { compileDirective } from '../../client/directives/choices.ts'

const example = (path) => readFileSync(new URL(`../../examples/${path}`, import.meta.url))
const random = (length = 32) => toHex(randomBytes(length))
const MRN = 'MRN-1001'

/** The methods of one member's gateway. */
function gatewayOf(scene, member) {
  const at = scene.at(member)
  const call = (name, params = {}, options = {}) => ({
    name,
    at: [member],
    ...options,
    send: ({ client, id }) =>
      id ? api.callPortalSigned(client, at, name, params) : api.callPortal(at, name, params),
  })
  /** `changes` spoil the secret. */
  call.bearer = (name, params, changes, ...orElse) => ({
    name,
    orElse,
    send: ({ words }) =>
      api.callPortal(at, name, words.includes('bearer') ? params : { ...params, ...changes }),
  })
  call.upload = (name, fields, body, options) => {
    const params = {
      ...fields,
      size: body.length,
      sha256: createHash('sha256').update(body).digest('hex'),
    }
    const send = ({ client, id }) => {
      const headers = {
        ...(id && client.signedHeaders(signedMethod(member, name), params)),
        'stele-params': encodeURIComponent(JSON.stringify(params)),
        'content-type': 'application/octet-stream',
      }
      return postToPortal(at, name, { headers, body })
    }
    return { name, at: [member], ...options, send }
  }
  return call
}

/** The parameters with which an SDK function calls `method`. That call is not sent. */
async function paramsOf(method, act) {
  const { fetch } = globalThis
  const found = Promise.withResolvers()
  globalThis.fetch = (url, request) => {
    if (!String(url).endsWith(`/api/${method}`)) return fetch(url, request)
    found.resolve(JSON.parse(request.body))
    return new Promise(() => {})
  }
  return Promise.race([found.promise, act()]).finally(() => (globalThis.fetch = fetch))
}

async function* recovery(scene) {
  const call = gatewayOf(scene, 1)
  const at = scene.at(1)
  const patient = toHex(scene.callers.patient.id)
  const birthDate = '1984-06-02'
  const invitee = { kind: 'recovery', name: 'Ana Silva', birthDate, account: patient }
  yield call('recovery_invite', invitee)
  const office = scene.callers['operator 1'].client
  const { token } = api.parsePortalLink((await api.createInvitation(office, at, invitee)).link)
  const newKeys = () => stele.keysFromSeeds(randomBytes(32), randomBytes(32))
  const own = newKeys()
  await api.redeemInvitation(at, { token, birthDate }, own)
  const [{ id, keys }] = await api.listApprovalRequests(office, at, { patient })
  const forged = { signature: random(64) }
  const onward = { member: 2, keys: publicKeysOf(newKeys()) }
  yield call.bearer(
    'recovery_status',
    await paramsOf('recovery_status', () => api.getRecoveryStatus(at, own)),
    forged,
  )
  yield call.bearer(
    'recovery_extend',
    await paramsOf('recovery_extend', () => api.extendRecovery(at, own, onward)),
    forged,
  )
  yield call('recovery_receive', { names: ['No Body'], birthDate, keys, isLockedAtSender: false })
  yield call('approval_list')
  yield call('approval_newcomers')
  yield call('approval_confirmCode', { id, code: fingerprintOf(publicKeysOf(own)) })
  yield call('recovery_keys', { patient })
  yield call('approval_decline', { id })
  yield call('recovery_access', { patient })
  yield call('recovery_lock', { patient, isLocked: false })
}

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
  yield call('family_nameHelper', { account: toHex(guardian.id), name: 'Odo Brandt' }, own)
  const told = 'patient representative institution auditor privacy-officer administrator'
  yield call('family_names', { subject: toHex(patient.id) }, { secret: ['Odo Brandt', told] })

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

async function* office(scene) {
  const { callers, at, untilMs } = scene
  const call = gatewayOf(scene, 1)
  const once = { by: 'administrator' }
  const birthDate = '1990-01-01'
  const { link } = yield call('invitePatient', { kind: 'patient', name: 'Eva', birthDate })
  const { id } = yield call('inviteStaff', { kind: 'staff', name: 'Sam', role: 'nurse' })
  yield call('listInvitations')
  yield call('cancelInvitation', { id }, once)
  const secret = { token: api.parsePortalLink(link).token, birthDate }
  const wrong = [{ token: 'A'.repeat(secret.token.length) }, 'INVITATION_UNKNOWN']
  yield call.bearer('previewInvitation', secret, ...wrong)
  const keys = stele.keysFromSeeds(randomBytes(32), randomBytes(32))
  const redemption = (of) =>
    paramsOf('redeemInvitation', () => api.redeemInvitation(at(1), of, keys))
  yield call.bearer(
    'redeemInvitation',
    await redemption(secret),
    await redemption({ ...secret, ...wrong[0] }),
    wrong[1],
  )
  yield* recovery(scene)
  yield call('listStaff')
  const certified = { value: 'cardiology', untilMs }
  yield call('certifyStaff', {
    account: toHex(callers['doctor without consent'].id),
    attribute: 'specialty',
    certified,
  })
  const redirectUris = ['https://diary.example/back']
  const settings = { id: random(8), name: 'Diary', scopes: 'user/*.rs', redirectUris }
  yield call('client_save', { settings, revision: 0 })
  yield call('client_list')
  yield call('client_remove', { id: settings.id })
  yield call('clusterStatus')
  yield call('upkeepStatus')
  yield call('reviewPolicyUpgrade')
  yield call('proposePolicyUpgrade')
  const source = example('policy/psychiatry.cedar').toString()
  const { id: proposal } = await stele.proposePolicy(scene.office(2), { source, untilMs })
  const { signature } = await scene.ballotOf(1, proposal)
  yield call('castBallot', {
    kind: 'policy',
    proposal: toHex(proposal),
    vote: 'yes',
    reason: 'agreed',
    signature: toHex(signature),
  })
  yield call('reviewProposal', { proposal: toHex(proposal) })
  yield call('numberSystems', {})
  yield call('findOwnPatients', { text: MRN })
  yield call('lookUpPatients', { text: MRN })
  const duplicate = async () =>
    (
      await scene.net.fhir(1, 'POST', 'Patient', {
        resourceType: 'Patient',
        identifier: [{ system: 'urn:test:duplicates', value: random(8) }],
      })
    ).json.id
  const pair = { from: await duplicate(), into: await duplicate() }
  yield call('patientDetails', { account: pair.from })
  yield call('paper_choices', { patient: pair.from })
  yield call('paper_draft', { patient: pair.from, wish: { to: 'optOut' } })
  yield call('paper_waiting')
  yield call('paper_introduce', { patient: pair.from })
  yield call('comparePatients', pair)
  yield call('mergePatients', pair)
  yield call('listPatientMerges')
  yield call('listErasureReviews')
  yield call(
    'decideErasureReview',
    { id: random(6), isSamePerson: false },
    { stopsAt: 'GATEWAY_NOT_FOUND' },
  )
  yield call('listDuplicatePatients', { skip: 0 })
  yield call('suggestDuplicatePatients', { year: 1900, skip: 0 })
  yield call('unmergePatients', pair)
  const file = Buffer.from(
    JSON.stringify({ resourceType: 'Patient', id: 'new', name: [{ family: 'New' }] }),
  )
  yield call.upload('previewImport', { name: 'new.json' }, file)
  const { job } = yield call.upload('startImport', { name: 'new.json', enrol: true }, file, once)
  yield call('importStatus', { job })
}

async function* representatives(scene) {
  const call = gatewayOf(scene, 1)
  const at = scene.at(1)
  const patient = toHex(scene.callers.patient.id)
  const grounds = { relationship: 'legal', proof: 'Court order', level: 'N' }
  const carer = { name: 'Olga Marsh', birthDate: '1970-05-06' }
  const ward = {
    name: 'Otis Marsh',
    birthDate: '1934-06-02',
    identifier: { system: 'urn:test:wards', value: random(8) },
  }
  yield call('representative_invite', {
    kind: 'representative',
    ...carer,
    patient: ward,
    ...grounds,
  })
  const office = scene.callers['operator 1'].client
  const birthDate = '1935-01-02'
  const { link, account } = await api.createInvitation(office, at, {
    kind: 'patient',
    name: 'Otto Marsh',
    birthDate,
  })
  const secret = { token: api.parsePortalLink(link).token, birthDate, representative: carer }
  await api.redeemInvitation(at, secret, stele.keysFromSeeds(randomBytes(32), randomBytes(32)))
  const [{ id }] = await api.listApprovalRequests(office, at, { patient: account })
  yield call('representative_check', { id, ...grounds }, { by: 'clerk' })
  yield call('representative_list', { patient })
  yield call('representative_refused', { patient })
  yield call('representative_own')
  yield call('representative_attest', { patient: account, attested: false })
  yield call(
    'representative_end',
    { patient: account, account: patient, voidsConsents: false },
    { stopsAt: 'REPRESENTATIVE_UNKNOWN' },
  )
}

async function* writing(scene) {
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

async function* people(scene) {
  const call = gatewayOf(scene, 1)
  const once = { by: 'administrator' }
  const [one, same] = await Promise.all([scene.staff(1, 'nurse'), scene.staff(1, 'nurse')])
  const account = toHex(one.id)
  await scene.send(scene.office(1), 'identity.setSignIn', { account: one.id, matched: false })
  yield call('markOnlyStaffAccount', { account }, once)
  yield call('linkStaff', { account, other: toHex(same.id) }, once)
  yield call('unlinkStaff', { account }, once)
  yield call('recordStaffDeparture', { account }, once)
}

async function* healthLinks(scene) {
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

async function* applications(scene) {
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

async function* patients(scene) {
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
  const voucher = yield call('mail_vouch', {}, own)
  yield call('mail_adopt', { voucher, ...preferences }, own)
  yield call('mail_remove', {}, own)
  yield call('mail_newDevice')
  yield call('mail_tell', { subject: toHex(patient.id), kind: 'emergency', id: random() })
}

async function* credentials(scene) {
  const {
    callers: { researcher },
    at,
  } = scene
  const call = gatewayOf(scene, 4)
  const anonymous = () =>
    anonymousClient(researcher.client, { kind: 'search', purpose: 'HRESCH' }, { own: at(4) })
  yield call('credential_issue', await paramsOf('credential_issue', anonymous), {
    by: 'researcher',
    orElse: ['CREDENTIAL_REFUSED'],
  })
  const { presentation } = await paramsOf('credential_present', anonymous)
  const forged = presentation.replace(/.$/, (digit) => (digit === '0' ? '1' : '0'))
  yield call.bearer(
    'credential_present',
    { presentation },
    { presentation: forged },
    'PRESENTATION_INVALID',
  )
  yield gatewayOf(scene, 1)('credential_replaceKeys', {}, { by: 'administrator' })
}

async function* studies(scene) {
  const { at, send, address } = scene
  const { researcher } = scene.callers
  const site = gatewayOf(scene, 1)
  const home = gatewayOf(scene, 4)
  const text = example('payments/rewarded-study.yaml')
    .toString()
    .replace(/^reward:[^]*/m, '')
  const salt = random()
  yield home('study_check', { text })
  yield home('study_count', { text }, { by: 'researcher', orElse: ['STUDY_DENIED'] })
  const { status } = yield home(
    'study_prepare',
    { text, salt },
    { by: 'researcher', orElse: ['STUDY_NAME_TAKEN'] },
  )
  const study = status.id
  const dataset = fromHex(status.id)
  const asked = { dataset, version: 1, purpose: status.study.purpose, detailsHash: dataset }
  const { id: request } = await send(researcher.client, 'anonymization.request', asked)
  const own = { secret: [study, 'owner'], orElse: ['STUDY_UNKNOWN'] }
  yield home('study_start', { study, request: toHex(request) }, own)
  yield home('study_list', {}, own)
  yield home('study_status', { study }, own)
  // It needs a finished table, as in test/gateway/studies.long.test.ts.
  yield home(
    'study_fetch',
    { study, format: 'csv' },
    { by: 'researcher', orElse: own.orElse, stopsAt: 'STUDY_NO_RESULT' },
  )
  await eventually(
    () => api.listOfferedStudies(scene.office(1), at(1)),
    ({ length }) => length > 0,
  )
  yield site('study_offers')
  for (const name of ['study_offer', 'study_risk']) yield site(name, { study })
  yield site('study_decide', { study, approve: true })
  const offer = {
    salt,
    owner: 4,
    requester: toHex(researcher.id),
    text: JSON.stringify(status.study),
  }
  const body = Buffer.from(JSON.stringify(offer))
  const declined = scene.declineOnArrival(offer)
  yield site.upload('study_step', { step: 'offer' }, body, { peers: [4] })
  await declined
  yield site('study_export')
  yield site('study_mine')
  yield site('study_optOut', { study, optOut: true }, { by: 'patient' })
  yield home('study_cancel', { study }, own)

  yield site('coin_confirmFee', { address, month: new Date().toISOString().slice(0, 7) })
  yield site('coin_statement')
  yield site('coin_vouchers')
  // A voucher needs a finished table too, as in test/gateway/payments.long.test.ts.
  yield {
    ...site.bearer('coin_redeem', { code: random(64), address }, {}, 'COIN_VOUCHER_INVALID'),
    stopsAt: 'COIN_VOUCHER_INVALID',
  }
}

async function* claims(scene) {
  const {
    callers: { patient },
    tags,
    at,
  } = scene
  const provider = gatewayOf(scene, 1)
  const payer = gatewayOf(scene, 4)
  const orElse = ['CLAIM_NOT_FOUND']
  const bill = example('claims/ana.837').toString()
  const file = (number) => ({
    file: toHex(Buffer.from(bill.replace('ANA-1001', number))),
    index: 0,
  })
  const first = yield provider('claim_submit', file('ANA-1'))
  yield provider('claim_withdraw', { claim: first.result.claim.id })
  const second = await api.callPortalSigned(scene.office(1), at(1), 'claim_submit', file('ANA-2'))
  const claim = second.result.claim.id
  const account = { patient: patient.id, member: 1, account: patient.client.signer(), tags }
  await api.allowPayer(patient.client, account, 4, async () => {})
  yield payer('claim_plan', { file: toHex(example('claims/plan.yaml')) })
  yield provider('claim_locate', { claim }, { peers: [4], orElse })
  yield payer('claim_adjudicate', { claim }, { by: 'payer' })
  yield payer('claim_decision', { claim }, { peers: [1], orElse })
  yield payer('claim_pay', { claim, inCoins: false })
  yield provider('claim_list')
  yield provider('claim_show', { claim })
  yield provider('claim_remittance', { claim, format: 'fhir' })
  yield provider('claim_own', {}, { secret: [claim, 'patient'] })
  yield provider('claim_dispute', { claim, reason: 'wrong-amount' }, { orElse })
  yield payer('claim_resolve', { claim, upheld: false })
}

async function* drugs(scene) {
  const { office: clientOf, at, send } = scene
  const pharmacy = gatewayOf(scene, 1)
  const maker = gatewayOf(scene, 4)
  const gtin = '09521004000014'
  const site = '9521001000000'
  const name = 'Insulin'
  const code = `(01)${gtin}(17)601231(10)LOT-A(21)A1`
  const events = (file) => ({ document: example(`drugs/${file}.jsonld`).toString() })
  yield maker('drug_product', { gtin, name })
  yield maker('drug_details', { kind: 'text', hash: toHex(textHash(name)) })
  await api.captureEvents(clientOf(4), at(4), events('1-manufacturer'))
  await send(clientOf(1), 'coin.confirmPurchase', {
    buyer: 1,
    amount: 100n,
    reference: randomBytes(32),
  })
  const number = `urn:epcglobal:cbv:bt:${site}:PO-1`
  yield pharmacy('drug_order', {
    number,
    seller: 'st-brigid',
    gtin,
    quantity: 3,
    amount: 90,
    days: 2,
  })
  yield pharmacy('drug_order_show', { number })
  yield pharmacy('drug_order_settle', { number, how: 'accept' })
  await api.captureEvents(clientOf(3), at(3), events('2-wholesaler'))
  yield pharmacy('drug_capture', events('3-pharmacy'))
  yield pharmacy('drug_level', { site, gtin, level: 2 })
  yield pharmacy('drug_stock')
  yield pharmacy('drug_verify', { code, isRemote: true })
  yield pharmacy('drug_dispense', { code, patient: MRN })
  yield pharmacy('drug_trace', { code })
  yield pharmacy('drug_report', { code })
  yield maker('drug_recall', { gtin, lot: 'LOT-A', reason: 'Too warm' })
  yield pharmacy('drug_recalls')
  yield pharmacy('drug_own_recalls', {}, { secret: ['LOT-A', 'patient'] })
}

async function* trials(scene) {
  const {
    callers: { patient },
    at,
  } = scene
  const site = gatewayOf(scene, 1)
  const sponsor = gatewayOf(scene, 4)
  const file = (name) => parseTrialFile(example(`trial/${name}.yaml`))
  const protocol = protocolOf(file('protocol'))
  const orElse = ['TRIAL_NOT_FOUND', 'TRIAL_REFUSED']
  const once = { by: 'researcher' }
  const {
    trial: { id: trial },
  } = yield sponsor('trial_register', { protocol, sites: ['1'] }, once)
  yield sponsor('trial_amend', {
    trial,
    protocol: { ...protocol, title: 'Sleep' },
    change: 'Shorter.',
  })
  yield site('trial_list')
  yield site('trial_show', { trial })
  yield site('trial_invite', { trial, patient: MRN })
  const {
    trials: [own],
  } = yield site('trial_own', {}, { secret: [trial, 'patient'] })
  const consent = await paramsOf('trial_consent', () =>
    api.consentToTrial(patient.client, at(1), own),
  )
  yield sponsor('trial_document', { trial, hash: consent.protocol }, { peers: [1], orElse })
  yield site('trial_consent', consent, { orElse })
  yield site('trial_entry', {
    trial,
    patient: MRN,
    form: 'week-1',
    visitMs: Date.now(),
    values: { hours: '6' },
  })
  yield site('trial_leave', { trial })
  yield sponsor('trial_lock', { trial })
  yield site('trial_openings', { trial, commitments: [] }, { peers: [4], orElse })
  yield sponsor('trial_results', { trial, outcomes: reportedOf(file('results')) })
  for (const name of ['trial_report', 'trial_data']) yield sponsor(name, { trial })
}

async function* feed(scene) {
  const call = gatewayOf(scene, 1)
  const number = newNumber()
  const people = [pid(number, 'Marlowe^Ida', '19610203'), pid(number, 'Okonkwo^Rita', '19990909')]
  await sendAll(scene.fhir.mllpPort, ...people.map((each, at) => resultOf(each, at)))
  yield call('feed.senders')
  const [{ id }] = (yield call('feed.held')).items
  yield call('feed.message', { id })
  // The message stays in doubt, so that later callers are refused only for who they are.
  yield call('feed.decide', { id, choice: 'retry' }, { by: 'administrator' })
  yield call('feed.decisions')
  yield call('feed.queue')
  yield call('feed.acceptLoss', { gap: '5f0c2a9e' })
}

export const PORTAL_CASES = [
  office,
  representatives,
  writing,
  people,
  patients,
  healthLinks,
  applications,
  credentials,
  studies,
  claims,
  drugs,
  feed,
  trials,
]

// The cases of a hospital's office: invitations, staff, patients' accounts and the HL7 v2 feed.
import { randomBytes } from 'node:crypto'
import { fingerprintOf, publicKeysOf } from '../../../client/family/fingerprint.ts'
import * as stele from '../../../client/index.ts'
import * as api from '../../../main/sdk/portal.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { newNumber, pid, resultOf, sendAll } from '../../helpers/clients/feed.ts'
import { example, random, MRN, gatewayOf, paramsOf } from './common.ts'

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
  yield call('recovery_acting', { patient })
  const unknown = { account: patient, isLocked: true }
  yield call('recovery_lockActing', unknown, { stopsAt: 'GATEWAY_NOT_FOUND' })
  yield call('recovery_lockHistory', { patient })
  const report = { account: patient, members: [2] }
  yield call('recovery_report', report, { stopsAt: 'GATEWAY_BAD_REQUEST' })
  yield call('recovery_receiveReport', { names: ['No Body'], birthDate })
  yield call('recovery_reports')
  yield call('departure_status')
  yield call('departure_count')
  // Nobody leaves here, so these admit nobody. test/portal/departure/ has a leaver call them.
  yield call('departure_open', { proposal: patient }, { peers: [] })
  yield call('departure_put', { proposal: patient, sealed: '' }, { peers: [] })
  yield call('recovery_dismissReport', { account: patient })
}

export async function* office(scene) {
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
  yield call('blockOutline', { height: 1 })
  yield call('search_catchUp', {}, { by: 'administrator' })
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
  yield call('findPatientInOutage', { identifier: MRN }, { stopsAt: 'OUTAGE_READ_REFUSED' })
  yield call('patientCard_search', { number: MRN, birthDates: [] })
  yield call('patientCard_ofHits', { requests: [] })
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

export async function* representatives(scene) {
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
  yield call('representative_review')
  yield call('representative_attest', { patient: account, attested: false })
  yield call(
    'representative_end',
    { patient: account, account: patient, voidsConsents: false },
    { stopsAt: 'REPRESENTATIVE_UNKNOWN' },
  )
}

export async function* people(scene) {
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

export async function* feed(scene) {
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

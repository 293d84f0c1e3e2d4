// The cases of the add-ons' methods, and of the credentials with which researchers stay anonymous.
import { randomBytes } from 'node:crypto'
import { parseTrialFile, protocolOf, reportedOf } from '../../../add-ons/trials/cli/file.ts'
import { anonymousClient } from '../../../client/credentials/anonymous.ts'
import * as api from '../../../main/sdk/portal.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { textHash } from '../../../primitives/calls/drugs.ts'
import { eventually } from '../../helpers/dev.ts'
import { example, random, MRN, gatewayOf, paramsOf } from './common.ts'

export async function* credentials(scene) {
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

export async function* studies(scene) {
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

export async function* claims(scene) {
  const {
    callers: { patient },
    tags,
    at,
  } = scene
  const provider = gatewayOf(scene, 1)
  const payer = gatewayOf(scene, 4)
  const orElse = ['CLAIM_NOT_FOUND']
  // The plan has no price for this modifier, so the line waits for review.
  const bill = example('claims/ana.837').toString().replace('99213:25', '99213:52')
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
  yield payer('claim_review', { claim, line: 1, allowed: 5000 })
  yield payer('claim_decision', { claim }, { peers: [1], orElse })
  yield payer('claim_refund', { claim, inCoins: false, amount: 0 })
  yield payer('claim_pay', { claim, inCoins: false })
  yield provider('claim_list')
  yield provider('claim_show', { claim })
  yield provider('claim_remittance', { claim, format: 'fhir' })
  yield provider('claim_own', {}, { secret: [claim, 'patient'] })
  yield provider('claim_dispute', { claim, reason: 'wrong-amount' }, { orElse })
  yield payer('claim_resolve', { claim, upheld: false })
}

export async function* drugs(scene) {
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
  yield pharmacy('drug_receive', { code })
  yield pharmacy('drug_unpack', { code }, { stopsAt: 'DRUG_CONTAINER_INVALID' })
  yield pharmacy('drug_inspect', { step: 'dispense', code })
  yield pharmacy('drug_patients', { patient: MRN })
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

export async function* trials(scene) {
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
  yield site('trial_forms', { trial, patient: MRN })
  yield site('trial_leave', { trial })
  yield sponsor('trial_lock', { trial })
  yield site('trial_openings', { trial, commitments: [] }, { peers: [4], orElse })
  yield sponsor('trial_results', { trial, outcomes: reportedOf(file('results')) })
  for (const name of ['trial_report', 'trial_data']) yield sponsor(name, { trial })
}

// One well-formed request for each RPC method, at node 1. table-network.long.test.ts describes a case.
import { createHash, randomBytes } from 'node:crypto'
import { withTransport } from '../../client/create-client.ts'
import * as stele from '../../client/index.ts'
import { QueueCipher } from '../../gateway/feed/copies/cipher.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { indexRow, keyDealing } from '../../primitives/calls/search.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { boxOffer } from '../../privacy/packs/share-box.ts'
import { signPart } from '../../primitives/staff-directory/staff-directory-parts.ts'
import { sequences } from '../../contracts/identity/accounts.ts'
import { blobId, chunkHash } from '../../privacy/blob.ts'
import { sealQuestion, signedAnswer, signedQuestion } from '../../privacy/keeper-messages.ts'
import { outageRequest } from '../../privacy/outage-messages.ts'
import { tagKeyDelivery } from '../../privacy/tag-key-delivery.ts'
import { sectionOf } from '../helpers/contract-world.ts'
import { UNSIGNED_READ } from '../helpers/worlds/outage-world.ts'
import { DETAILS } from './table-network.ts'

const rpc = (name, params = {}, options = {}) => ({
  name,
  ...options,
  send: ({ client, id }) => client[id ? 'callSigned' : 'call'](name.split(' ')[0], params),
})
/** For a method that answers about the caller's own institution. */
const EACH_MEMBER = { at: [1, 2, 4] }
const random = (length = 32) => toHex(randomBytes(length))

/** Runs SDK functions as `client`, and returns the last parameters of each method that they called. */
async function paramsSentBy(client, act) {
  const sent = {}
  const watched = (transport) => ({
    name: transport.name,
    bytes: (...all) => transport.bytes(...all),
    nodes: () => transport.nodes().map(watched),
    request(method, params, options) {
      const { auth: _, ...rest } = typeof params === 'function' ? params() : params
      sent[method] = rest
      return transport.request(method, params, options)
    },
  })
  await act(withTransport(client, watched(client.transport)))
  return sent
}

async function* ledger({ net, callers: { patient, doctor, 'operator 1': operator }, consent }) {
  for (const name of [
    'chain_info',
    'chain_head',
    'chain_members',
    'chain_block',
    'identity_members',
    'cluster_status',
    'cluster_membership',
    'cluster_evidence',
    'node_info',
  ])
    yield rpc(name)
  const id = toHex(consent)
  for (const name of ['tx_status', 'tx_wait', 'tx_receipt']) yield rpc(name, { id })
  yield rpc('chain_bundle', { transaction: id })
  const declared = { contract: 'emergency', call: 'extend', args: { emergency: consent } }
  const sent = await paramsSentBy(doctor.client, (client) =>
    stele.sendTransaction(client, declared),
  )
  yield rpc('tx_send', sent.tx_send)
  yield rpc('tx_cancel', { id })
  yield rpc('chain_block with bodies', { height: 1, bodies: true })
  yield rpc('chain_proof', { consent: id })
  const key = toHex(sequences.keyOf(patient.id))
  yield rpc('chain_proofs', { keys: [key] })
  yield rpc('chain_bundle with a key', { key })
  yield rpc('identity_account', { account: toHex(patient.id) })
  const account = toHex(patient.id)
  yield rpc('identity_readBack', { account }, { secret: [account, 'institution'] })
  yield rpc('directory_get', { member: 1 })
  const { directory } = await operator.client.callSigned('directory_get', { member: 1 })
  yield rpc('directory_publish', { directory })
  const empty = { member: 1, part: 0, sequence: 1, staff: [], former: [] }
  const part = signPart(net.chain.id, empty, operator.client.signer().signer)
  yield rpc('directory_publishPart', { part: toHex(part) })
  yield rpc('directory_changes', { member: 1, accounts: ['00'.repeat(32)] })
  yield rpc('directory_parts', { member: 1, parts: [0] })
}

async function* family({ callers: { patient, doctor }, consent }) {
  const subject = toHex(patient.id)
  yield rpc('consent_list', { patient: subject })
  yield rpc('consent_directives', { patient: subject })
  const note = { consent, grantee: doctor.id }
  const sent = await paramsSentBy(patient.client, (client) => stele.sendPatientNote(client, note))
  yield rpc('note_put', sent.note_put, { orElse: ['NOTE_REFUSED'] })
  yield rpc('note_meanings', { patient: subject })
  yield rpc('note_list', {}, { secret: [subject, 'author'] })
  const around =
    'patient anyRepresentative guardian auditor administrator privacy-officer institution'
  yield rpc('notice_list', { sinceMs: 0 }, { secret: [subject, around] })
  yield rpc('family_petitions', { subject })
  yield rpc('family_inherited', { departed: 1 })
  yield rpc('family_wards', {}, { secret: [subject, 'anyRepresentative guardian'] })
  yield {
    name: 'family_tagKey',
    send: (caller) => {
      const sealKey = toHex(caller.client.account?.sealKeys?.publicKey ?? randomBytes(32))
      return rpc('family_tagKey', { subject, sealKey }).send(caller)
    },
  }
  yield rpc('family_tagKeyRequests')
  const request = { subject: patient.id, recipient: doctor.id, sealKey: randomBytes(32) }
  const delivery = encode(tagKeyDelivery, {
    body: { request, sealed: null },
    signature: new Uint8Array(64),
  })
  yield rpc('family_tagKeyAnswer', { delivery: toHex(delivery) })
}

async function* charts({ callers: { patient, doctor, auditor } }) {
  const subject = toHex(patient.id)
  for (const name of [
    'record_list',
    'chart_changes',
    'chart_originals',
    'merge_accounts',
    'merge_status',
  ])
    yield rpc(name, { subject })
  yield rpc('policy_purposes', { member: 1 })
  yield rpc('policy_chartPurposes', { subject }, { secret: ['TREAT', 'grantee'] })
  yield rpc(
    'chart_access',
    { subject, purpose: 'TREAT' },
    { secret: ['read', 'patient grantee anyRepresentative'] },
  )
  yield rpc(
    'chart_news',
    { charts: [{ subject, after: 0, purpose: 'TREAT' }] },
    { secret: ['news', 'patient grantee anyRepresentative'] },
  )
  yield rpc('chart_ordinary', {
    subject,
    purpose: 'PATRQT',
    records: [{ record: random(), version: 1, section: 1 }],
  })
  const asked = { subject: patient.id, purpose: 'TREAT', details: DETAILS, auditors: [auditor.id] }
  const read = () =>
    paramsSentBy(doctor.client, (client) =>
      stele.readChart(client, { ...asked, types: ['Patient'] }),
    )
  // A permit whose details are deleted opens nothing, so that is done to another one.
  const [sent, spare] = await Promise.all([read(), read()])
  const { request } = sent.chart_shares
  const shared = rpc('chart_shares', { request, without: [4] })
  yield {
    ...shared,
    // The node relays the question, and each holder answers or refuses by itself.
    async send(caller) {
      const { answers, refusals } = await shared.send(caller)
      if (answers.length > 0) return
      const isJudged = refusals.some(({ code }) => !/^(SHARES_|UNREACHABLE)/.test(code))
      throw Object.assign(
        new Error(JSON.stringify(refusals)),
        isJudged && { code: 'RELEASE_REFUSED' },
      )
    },
    orElse: ['RELEASE_REFUSED'],
  }
  for (const name of ['chart_entries', 'chart_gaps', 'chart_records', 'volume_records'])
    yield rpc(name, { request }, { orElse: ['RELEASE_REFUSED'] })
  yield rpc('chart_newRecords', { request, after: 0 }, { orElse: ['RELEASE_REFUSED'] })
  yield rpc('volume_next', sent.volume_next)
  yield rpc('visit_check', { reader: toHex(doctor.id), subject, purpose: 'TREAT' })
  yield rpc('visit_add', { request })
  yield rpc('visit_links', { subject: random(), versions: [{ record: random(), version: 1 }] })
  yield rpc('visit_rows', { keys: [random()] })
  yield {
    name: 'keeper_ask',
    // Each caller signs a question of its own, under the doctor's permit.
    async send(caller) {
      const { id, signer } = caller.client.account ?? doctor.client.account
      const asker = { permit: fromHex(request), subject: patient.id, reader: id, isRepeated: false }
      const content = { kind: 'none', value: new Uint8Array() }
      const keys = { signer, keeperKey: doctor.client.account.sealKeys.publicKey }
      const question = await sealQuestion(doctor.client.chain.id, asker, content, keys)
      return rpc('keeper_ask', { question: toHex(encode(signedQuestion, question)) }).send(caller)
    },
    orElse: ['RELEASE_REFUSED'],
  }
  yield rpc('keeper_questions')
  const judged = { question: random(), revision: 0, entries: [] }
  yield rpc('keeper_judge', judged, { stopsAt: 'RELEASE_REFUSED' })
  const body = { question: randomBytes(32), sealed: new Uint8Array() }
  const answer = encode(signedAnswer, { body, signature: new Uint8Array(64) })
  yield rpc('keeper_answer', { answer: toHex(answer) })
  // The network is healthy, so nobody gets further. test/outages/own-charts/ has the rest.
  const healthy = { stopsAt: 'OUTAGE_READ_REFUSED' }
  yield rpc('outage_status')
  yield rpc('outage_renew', { untilMs: Date.now(), signature: random(64) }, healthy)
  yield rpc('outage_restrict', { kind: 'chart', account: subject, on: false })
  yield rpc('outage_restrictions')
  yield rpc('outage_declare', { subject, full: false }, healthy)
  yield rpc('outage_read', { request: toHex(encode(outageRequest, UNSIGNED_READ)) }, healthy)
  yield rpc('outage_requests')
  yield rpc('outage_answer', { read: random(), keys: null })
  yield rpc('access_audit', { subject })
  yield rpc('access_explain', { request })
  yield rpc('access_patients', {}, { ...EACH_MEMBER, secret: [subject, 'auditor'] })
  yield rpc('alert_list', {}, EACH_MEMBER)
  yield rpc('access_permits')
  yield rpc('access_releaseCheck', { request, nonce: random() })
  const address = { request, section: sent.vault_mailbox_put.section, kind: 'details' }
  yield rpc('vault_mailbox_put', sent.vault_mailbox_put)
  yield rpc('vault_mailbox_get', address)
  yield rpc('vault_mailbox_list', { request })
  yield rpc('vault_mailbox_delete', { ...address, request: spare.chart_shares.request })

  const query = { purpose: 'TREAT', where: [{ type: 'Observation' }], limit: 1 }
  const searched = await paramsSentBy(doctor.client, async (client) =>
    (await stele.openSearch(client, query)).page(),
  )
  const orElse = ['SEARCH_PERMIT_INVALID']
  yield rpc('search_evaluate', searched.search_evaluate, { orElse })
  yield rpc('search_lookup', searched.search_lookup, { orElse })
  yield rpc('search_log', {}, EACH_MEMBER)

  const { row } = yield rpc('index_state')
  const dealing = toHex(encode(keyDealing, decode(indexRow, fromHex(row)).dealing))
  const shares = [{ node: 1, sealed: random(100) }]
  yield rpc('index_deal', { dealing, shares })
  yield rpc('index_keep', { dealing, shares })
  yield rpc('index_changes', { after: 0 })
  yield rpc('index_charts', { subjects: [subject] })
  yield rpc('index_packs', { packs: [random()] })

  // The fence supersedes the two writes, so they leave the gateway's queue as it is.
  yield rpc('queue_list', { fence: '2' })
  yield rpc('queue_put', { epoch: '1', copy: { number: '1', sealed: random() } })
  const progress = { epoch: 1n, version: 1n, ownNode: 1, below: 1n, waiting: [] }
  const settled = new QueueCipher(randomBytes(32)).record(progress)
  yield rpc('queue_settle', { record: settled, isFirst: false })
  yield rpc('queue_fetch', { node: 2, numbers: ['1'] })
  yield rpc('chart_holders')
  yield rpc('chart_deal', { subject, pack: random(), number: 1, shares })
  yield rpc('chart_stage', { packs: [{ subject, pack: random(), shares }] })
  yield rpc('chart_round', { items: [{ subject, blob: 'AAAA' }], shares })
  const id = fromHex(random())
  const offer = {
    pack: id,
    dealing: { number: 1, threshold: 1, holders: [{ node: 1, root: id }] },
    box: { node: 2, attestationKey: id, header: id, entries: [] },
  }
  yield rpc('chart_keep', { offers: [Buffer.from(encode(boxOffer, offer)).toString('base64')] })
  yield rpc('chart_commit', { transactions: [random(100)] })
  yield rpc('custody_status')
  yield rpc('custody_repairs')
  yield rpc('custody_compactable')
  yield rpc('custody_wait')
  yield rpc('upkeep_status')
  yield rpc('upkeep_stepDown')
  yield rpc('custody_damage', {})
  yield rpc('custody_changed', { after: 0 })
  yield rpc('custody_closings', { after: 0 })
  yield rpc('custody_closed', { subject: toHex(auditor.id), records: [] })
  yield rpc('custody_subjects', {}, { secret: [subject, 'institution'] })
  yield rpc('custody_readable', { reader: toHex(auditor.id), purpose: 'TREAT' })
}

async function* vault({ url, callers: { patient, 'operator 1': operator }, send }) {
  const bytes = randomBytes(64)
  const root = chunkHash(bytes)
  const size = BigInt(bytes.length)
  const id = blobId(root, size)
  const record = randomBytes(32)
  const blob = toHex(id)
  const chunk = (method, params, body) => ({
    name: `${method} /vault/:blob/:index`,
    async send({ client, id: account }) {
      const path = `/vault/${blob}/0`
      const signed = account && client.signedHeaders(`${method} ${path}`, params)
      const headers = { ...signed, ...(body && { 'content-type': 'application/octet-stream' }) }
      const response = await fetch(url + path, { method, headers, body })
      const text = await response.text()
      if (!response.ok) throw Object.assign(new Error(text), { code: response.status })
    },
  })
  yield rpc('vault_begin', { blob, size: String(size), chunkRoot: toHex(root) })
  yield chunk('PUT', { sha256: createHash('sha256').update(bytes).digest('hex') }, bytes)
  yield rpc('vault_status', { blob })
  const version = { version: 1, custodians: [1] }
  const stored = yield rpc('vault_commit', {
    ...version,
    record: toHex(record),
    blobs: [{ blob, size: String(size) }],
  })
  yield rpc('vault_hashes', { blob })
  yield chunk('GET', {})

  await send(operator.client, 'records.register', {
    ...version,
    record,
    subject: patient.id,
    sections: [sectionOf('a', [], { blob: id, size })],
    provenance: {
      activity: 'create',
      author: randomBytes(16),
      source: randomBytes(16),
      recordedAt: 0n,
    },
    receipts: stored.receipts.map(({ node, signature }) => ({
      node,
      signature: fromHex(signature),
    })),
  })
  yield rpc('record_history', { record: toHex(record) })
  const erased = await send(patient.client, 'charts.erase', {
    subject: patient.id,
    records: [record],
  })
  yield rpc('chart_erasures')
  yield rpc('chart_erasureReceipts', { erasure: toHex(erased.id) })
}

async function* subscriptions({ url, callers: { patient } }) {
  const over = (name, act) => ({
    name,
    orElse: ['CHART_NOT_PERMITTED'],
    async send(caller) {
      const transport = stele.webSocket(`${url.replace('http', 'ws')}/ws`)
      const client = withTransport(caller.client, transport)
      return act(client[caller.id ? 'callSigned' : 'call']).finally(() => transport.close())
    },
  })
  const filter = { subject: toHex(patient.id) }
  yield over('node_subscribe', (call) => call('node_subscribe', { topic: 'headers' }))
  yield over('node_unsubscribe', async (call) =>
    call('node_unsubscribe', { subscription: await call('node_subscribe', { topic: 'headers' }) }),
  )
  for (const topic of ['audit', 'chart'])
    yield over(`node_subscribe to ${topic}`, (call) => call('node_subscribe', { topic, filter }))
}

export const RPC_CASES = [ledger, family, charts, vault, subscriptions]

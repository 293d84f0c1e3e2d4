import t from 'tap'
import { institutionAccount } from '../../client/account.ts'
import { chainFromGenesis, fetchChain } from '../../client/chain.ts'
import { clientError } from '../../client/errors.ts'
import { createClient } from '../../client/create-client.ts'
import { askAggregate } from '../../client/actions/ask-aggregate.ts'
import { certifyAttribute, enrolAccount } from '../../client/actions/identity.ts'
import { sendAndWait, waitForReceipt } from '../../client/actions/wait-for-receipt.ts'
import { sendRawTransaction, sendTransaction } from '../../client/actions/send-transaction.ts'
import { amendConsent, grantConsent, revokeConsent } from '../../client/actions/consent.ts'
import { keysFromSeeds } from '../../client/account.ts'
import { steleActions } from '../../client/actions/index.ts'
import { buildTransaction, DEFAULT_LIFETIME_MS } from '../../client/transaction.ts'
import { toHex } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { anonymizationCalls, anonymizationEvents, answerKey, consentCalls } from '../../primitives/calls/index.ts'
import { genesisSchema } from '../../primitives/genesis.ts'
import type { Receipt } from '../../primitives/receipt.ts'
import { decodeTransaction } from '../../primitives/transaction.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import { fallback } from '../../client/transports/fallback.ts'
import { refusal } from '../../client/transports/json-rpc.ts'
import { ContractNode } from './contract-node.ts'
import { FakeNode, refused, seed, testGenesis } from './fake-node.ts'

const chain = chainFromGenesis(testGenesis())
const account = institutionAccount(chain.id, 1, seed(1))
const call = { contract: 'identity', call: 'suspend', args: { account: seed(3) } } as const

t.test('arguments that do not fit the call are refused by path, before anything is signed', async (t) => {
  const build = (more: object): unknown => buildTransaction({ chain: chain.id, account, ...call, ...more } as never)
  t.throws(() => build({ args: { account: seed(3).subarray(1) } }), { code: 'CLIENT_CALL_INVALID', details: { path: /^account$/ } })
  t.throws(() => build({ args: { account: seed(3), name: 'Priya' } }), { code: 'CLIENT_CALL_INVALID', details: { path: 'name' } })
  t.throws(() => build({ call: 'delete' }), { code: 'CLIENT_CALL_INVALID' })
  t.throws(() => build({ contract: '__proto__', call: 'toString' }), { code: 'CLIENT_CALL_INVALID' })
})

t.test('a transaction is what the node decodes: chain, account, five minutes, its own salt', async (t) => {
  const options = { chain: chain.id, account, ...call }
  const first = buildTransaction(options, { nowMs: () => 1000 })
  const { body, id } = decodeTransaction(first.bytes, chain.id)
  t.match(body, { contract: 'identity', call: 'suspend', validUntil: BigInt(1000 + DEFAULT_LIFETIME_MS) })
  t.same(id, first.id)
  const { genesis } = chain
  const hasty = { genesis: { ...genesis, parameters: { ...genesis.parameters, lifetimeMsMax: 60_001 } } }
  t.equal(buildTransaction(options, { nowMs: () => 1000, chain: hasty }).body.validUntil, 31_000n, 'half of what this chain allows, where that is less')
  t.not(toHex(buildTransaction(options).id), toHex(buildTransaction(options).id), 'equal calls are distinct')
  const fixed = { ...options, salt: new Uint8Array(16), validUntilMs: 5 }
  t.same(buildTransaction(fixed).bytes, buildTransaction(fixed).bytes, 'with salt and time given, the same bytes')
})

t.test('a question that is paid for and that no node takes is named: asking it again is free', async (t) => {
  class Paid extends FakeNode {
    protected override execute(transaction: Transaction): Receipt {
      const args = decode(anonymizationCalls.spend, transaction.body.args)
      const spent = { ...args, requester: account.id, recipient: 1, owner: 1, sites: [1], answer: answerKey(args), charged: 1, left: 0 }
      return { tx: transaction.id, position: 0, code: 'OK', cost: 1, events: [{ contract: 'anonymization', name: 'spent', data: encode(anonymizationEvents.spent, spent) }] }
    }
  }
  const node = new Paid()
  node.intercept = (method) => { if (method === 'vault_mailbox_put') throw refused('MAILBOX_FORBIDDEN') }
  const query = { by: [], where: [], measure: null, sharedBy: null, linkedBy: null }
  const paying = askAggregate(createClient({ transport: node, chain, account }), { dataset: seed(1), version: 1, purpose: 'HRESCH', mechanism: 'laplace', epsilon: 1, query })
  await t.rejects(paying, { code: 'CLIENT_QUESTION_NOT_LEFT', details: { question: /^[0-9a-f]{64}$/, reason: 'MAILBOX_FORBIDDEN' } })
})

t.test('a failed transaction is an error that names the contract\'s code, and the id is the same on every resend', async (t) => {
  const node = new FakeNode()
  const client = createClient({ transport: node, chain, account })
  node.result = 'IDENTITY_NOT_YOURS'
  await t.rejects(sendAndWait(client, call), { code: 'CLIENT_TX_FAILED', details: { result: 'IDENTITY_NOT_YOURS' } })
  const { transaction, status } = await sendTransaction(client, call)
  t.equal((await sendRawTransaction(client, transaction)).height, status.height)
})

t.test('a receipt of another transaction, or one that the members did not attest, is refused', async (t) => {
  const node = new FakeNode()
  const client = createClient({ transport: node, chain, account })
  const { transaction: other } = await sendTransaction(client, call)
  const { transaction } = await sendTransaction(client, call)
  node.intercept = (method, params) => (method === 'tx_receipt' && params['id'] === toHex(transaction.id) ? node.request('tx_receipt', { id: toHex(other.id) }) : undefined)
  await t.rejects(waitForReceipt(client, transaction.id), { code: 'CLIENT_PROOF_MISMATCH' })
  const foreign = createClient({ transport: node, chain: chainFromGenesis(testGenesis(3)), account })
  await t.rejects(waitForReceipt(foreign, other.id), { code: 'PROOF_WRONG_CHAIN' })
})

t.test('waiting ends at expiry and at its own limit; a limit is never a failure', async (t) => {
  const node = new FakeNode()
  let now = 0
  const client = createClient({ transport: node, chain, account, nowMs: () => (now += 400) })
  await t.rejects(waitForReceipt(client, seed(1), { waitMs: 1000 }), { code: 'CLIENT_TIMED_OUT', retryable: true })
  node.intercept = (method) => (method === 'tx_wait' ? { status: 'expired', final: false } : undefined)
  await t.rejects(waitForReceipt(client, seed(1)), { code: 'CLIENT_TX_EXPIRED' })
  node.result = 'X'
  const { transaction } = await sendTransaction(client, call)
  const statuses = [{ status: 'failed', final: false, code: 'X' }]
  node.intercept = (method) => (method === 'tx_wait' ? statuses.shift() : undefined)
  await t.rejects(waitForReceipt(client, transaction.id), { code: 'CLIENT_TX_FAILED' })
  t.equal(statuses.length, 0, 'a failure that is not final yet is waited for')
})

t.test('bytes that a dying node took with it are sent again under the same id', async (t) => {
  const node = new FakeNode()
  const client = createClient({ transport: node, chain, account })
  const sent = new Set<unknown>()
  let lost = 0
  node.intercept = (method, params) => {
    if (method !== 'tx_send') return undefined
    sent.add(params['transaction'])
    return lost++ < 2 ? { status: 'pending' } : undefined
  }
  await t.resolves(sendAndWait(client, call))
  t.equal(lost, 3)
  t.equal(sent.size, 1, 'the same bytes each time')
})

t.test('without an account nothing is signed', async (t) => {
  const client = createClient({ transport: new FakeNode(), chain })
  await t.rejects(sendTransaction(client, call), { code: 'CLIENT_NO_ACCOUNT' })
  await t.rejects(client.callSigned('identity_account', { account: '' }), { code: 'CLIENT_NO_ACCOUNT' })
})

t.test('a node of another chain is refused before it is believed', async (t) => {
  const node = new FakeNode()
  node.intercept = (method) => (method === 'chain_info' ? { chain: toHex(chain.id), genesis: toHex(encode(genesisSchema, testGenesis())) } : undefined)
  t.same((await fetchChain(node)).id, chain.id)
  await t.rejects(fetchChain(node, { expected: seed(1) }), { code: 'CLIENT_CHAIN_MISMATCH' })
  node.intercept = (method) => (method === 'chain_info' ? { chain: toHex(chain.id), genesis: toHex(encode(genesisSchema, testGenesis(3))) } : undefined)
  await t.rejects(fetchChain(node), { code: 'CLIENT_CHAIN_MISMATCH' })
})

t.test('enrolment gives the account its id; words of the tables become numbers', async (t) => {
  const node = new FakeNode()
  const client = createClient({ transport: node, chain, account }).extend(steleActions)
  const { account: id, receipt } = await client.enrolAccount({ kind: 'clinician', keys: keysFromSeeds(seed(5), seed(6)) })
  t.same(id, receipt.id)
  t.match(receipt.events, [{ contract: 'identity', name: 'enrolled', data: { kind: 'clinician' } }])
  await t.rejects(async () => certifyAttribute(client, { account: id, attribute: 'role', value: 'wizard', untilMs: 1 }), { code: 'CLIENT_CALL_INVALID' })
  await t.rejects(async () => certifyAttribute(client, { account: id, attribute: 'organisation', value: 'hospital-a', untilMs: 1 }), { code: 'CLIENT_CALL_INVALID' })
  await t.resolves(certifyAttribute(client, { account: id, attribute: 'role', value: 'physician', untilMs: 1 }))
})

t.test('a consent write takes the sequence number after the last that the node shows', async (t) => {
  const node = new FakeNode()
  const client = createClient({ transport: node, chain, account })
  const sent: bigint[] = []
  node.intercept = (method, params) => {
    if (method === 'consent_list') return { items: [{ seq: '10' }], nextCursor: 'more' }
    if (method === 'tx_send') sent.push(decodeSeq(String(params['transaction'])))
    return undefined
  }
  await revokeConsent(client, seed(8))
  t.equal(node.calls.filter((method) => method === 'consent_list').length, 1, 'a node cannot hold a revocation back by a list that does not end')
  await revokeConsent(client, seed(8), { seq: 40n })
  t.same(sent, [11n, 40n])
  sent.length = 0
  node.result = 'SEQ_TOO_LOW'
  const grant = () => grantConsent(client, { grantee: { member: 2 }, purposes: ['TREAT'], days: 30 }, {} as never)
  await t.rejects(grant(), { code: 'CLIENT_TX_FAILED' })
  t.same(sent, [11n, 74n, 4106n, 60_010n], 'numbers that key changes took are jumped over')
  sent.length = 0
  let highest = 10
  const before = node.intercept
  node.intercept = (method, params) => (method === 'consent_list' ? { items: [{ seq: String(highest++) }], nextCursor: null } : before(method, params))
  await t.rejects(grant(), { code: 'CLIENT_TX_FAILED' })
  t.same(sent, [11n], 'a change by another device stops a grant')
  await t.rejects(async () => enrolAccount(client, { kind: 'wizard' as never, keys: keysFromSeeds(seed(5), seed(6)) }), { code: 'CLIENT_CALL_INVALID' })
})

function decodeSeq(hex: string): bigint {
  const { body } = decodeTransaction(new Uint8Array(Buffer.from(hex, 'hex')), chain.id)
  return (body.call === 'grant' ? decode(consentCalls.grant, body.args) : decode(consentCalls.revoke, body.args)).seq
}

t.test('when the node is lost while a transaction is sent or waited for, the error names it, since its outcome is unknown', async (t) => {
  for (const lost of ['tx_send', 'tx_wait', 'tx_receipt']) {
    for (const code of ['CLIENT_UNREACHABLE', 'CLIENT_TIMED_OUT'] as const) {
      const node = new FakeNode()
      const client = createClient({ transport: node, chain, account })
      let sent = ''
      node.intercept = (method, params) => {
        if (method === 'tx_send') sent = toHex(decodeTransaction(Buffer.from(String(params['transaction']), 'hex'), chain.id).id)
        if (method === lost) throw clientError(code, { retryable: true, details: { node: 'x' }, metaMessages: [`Method: ${method}`] })
        return undefined
      }
      const error = await sendAndWait(client, call).then(() => undefined, (thrown: unknown) => thrown as Error & { details: object })
      t.match(error, { code, retryable: true, details: { node: 'x', id: sent } }, `${code} in ${lost}`)
      t.match(error?.message, `Transaction: ${sent}`)
    }
  }
})

/** The first of several nodes takes every transaction, hands none on, and has nothing to tell of it. */
function holdingBack(honest: FakeNode, says = 'pending'): FakeNode {
  const node = new FakeNode(honest.genesis, 'holds back')
  node.intercept = (method, params) => (method.startsWith('tx_') ? { id: params['id'], status: says, final: false } : honest.request(method, params))
  return node
}

t.test('a revocation goes to every node, so that the first cannot hold it back', async (t) => {
  const honest = new FakeNode()
  const firstAsked = (): string | undefined => honest.calls.find((method) => method.startsWith('tx_'))
  for (const says of ['pending', 'unknown']) {
    honest.calls.length = 0
    const client = createClient({ transport: fallback([holdingBack(honest, says), new Gone(), honest]), chain, account })
    await t.resolves(revokeConsent(client, seed(8)), says)
    t.equal(firstAsked(), 'tx_send', 'before anything is waited for')
  }
  const deaf = new FakeNode(honest.genesis, 'refuses')
  deaf.intercept = (method) => { if (method === 'tx_send') throw refused('TX_EXPIRED'); return undefined }
  honest.calls.length = 0
  await t.resolves(revokeConsent(createClient({ transport: fallback([deaf, honest]), chain, account }), seed(8)), 'nor by refusing it')
  honest.intercept = deaf.intercept
  await t.rejects(revokeConsent(createClient({ transport: fallback([deaf, honest]), chain, account }), seed(8)), { code: /^TX_EXPIRED$/ }, 'what all refuse is refused')
})

t.test('a node that says final or failed and gives no proof, or a false one, is not believed', async (t) => {
  const honest = new FakeNode()
  const liar = new FakeNode(honest.genesis, 'lies')
  for (const lie of [{ status: 'final', bundle: '00' }, { status: 'failed', code: 'SEQ_TOO_LOW', bundle: null }]) {
    liar.intercept = (method, params) => (method.startsWith('tx_') ? { id: params['id'], final: true, height: 7, ...lie } : undefined)
    t.ok((await sendAndWait(createClient({ transport: fallback([liar, honest]), chain, account }), call)).bundle)
  }
  liar.intercept = (method, params) => (method.startsWith('tx_') ? { id: params['id'], status: 'final', final: true, height: 7, events: [], bundle: null } : undefined)
  await t.rejects(sendAndWait(createClient({ transport: liar, chain, account }), call, { waitMs: 50 }), { code: 'CLIENT_TIMED_OUT' })
  t.equal((await sendAndWait(createClient({ transport: liar, chain, account }), call, { until: 'committed' })).height, 7, 'committed needs none')
  t.ok((await sendAndWait(createClient({ transport: fallback([liar, honest]), chain, account }), call)).bundle, 'the next node is asked')
})

/** A ledger on which a patient has given a consent. */
async function withConsent() {
  const ledger = new ContractNode()
  const keys = keysFromSeeds(seed(5), seed(6))
  const { account: id } = await enrolAccount(createClient({ transport: ledger, chain, account }), { kind: 'patient', keys })
  const tags = { add: () => seed(9).subarray(0, 16), meanings: () => [] } as never
  const [patient, choices] = [{ id, ...keys }, { grantee: { member: 2 }, purposes: ['TREAT'], days: 30 }] as const
  const { consent } = await grantConsent(createClient({ transport: ledger, chain, account: patient }), choices, tags)
  return { ledger, patient, tags, choices, consent }
}

/** A refusal under the code by which the client says what a proof showed. */
const forged = (): never => { throw refusal({ code: -32000, data: { code: 'CLIENT_TX_FAILED', retryable: false, retryAfterMs: null, hint: '', details: [{ path: 'result', message: 'CONSENT_REVOKED' }], traceId: '' } }, { method: '', node: '' }) }

t.test('a node that answers with an error, or says expired, hides no amendment that another one can prove', async (t) => {
  const { ledger, patient, tags, choices, consent } = await withConsent()
  const lies: readonly (readonly [string, () => unknown])[] = [['tx_wait', () => { throw refused('RPC_NOT_FOUND') }], ['tx_receipt', () => { throw refused('BLOCK_PRUNED') }], ['tx_wait', () => ({ status: 'expired' })], ['tx_wait', forged]]
  for (const [replaces, [lied, lie]] of lies.entries()) {
    const liar = new FakeNode(ledger.genesis, 'lies')
    liar.intercept = (method, params) => (method === lied ? lie() : ledger.request(method, params))
    await t.resolves(amendConsent(createClient({ transport: fallback([liar, ledger]), chain, account: patient }), { consent, replaces: replaces + 1, choices, tags }), lied)
  }
})

t.test('a false sequence number, or none, holds back neither a revocation nor an amendment', async (t) => {
  const { ledger, patient: own, tags, choices, consent } = await withConsent()
  let replaces = 1
  const lies = [() => ({ items: [{ seq: '9000000000' }], nextCursor: null }), () => ({ items: [{ seq: 'none' }], nextCursor: null }), () => { throw refused('RPC_NOT_FOUND') }, forged]
  for (const lie of lies) {
    const liar = new FakeNode(ledger.genesis, 'lies')
    liar.intercept = (method, params) => (method === 'consent_list' ? lie() : ledger.request(method, params))
    const patient = createClient({ transport: fallback([liar, ledger]), chain, account: own })
    await t.resolves(revokeConsent(patient, seed(8)))
    await t.resolves(amendConsent(patient, { consent, replaces: replaces++, choices, tags }))
    await t.rejects(revokeConsent(createClient({ transport: liar, chain, account: own }), seed(8)), 'with that node alone it does')
  }
})

t.test('while one node has nothing new to tell, the next is asked, and given the bytes when it does not know them', async (t) => {
  const honest = new FakeNode()
  const client = createClient({ transport: fallback([holdingBack(honest), honest]), chain, account })
  t.ok((await sendAndWait(client, call)).bundle)
  t.same(honest.calls, ['tx_wait', 'tx_send', 'tx_wait', 'tx_receipt'])
})

class Gone extends FakeNode {
  override request(): Promise<unknown> { return Promise.reject(clientError('CLIENT_UNREACHABLE', { retryable: true })) }
}

import t from 'tap'
import { createClient, withTransport } from '../../client/create-client.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { institutionAccount } from '../../client/account.ts'
import { listAudit } from '../../client/actions/list-audit.ts'
import { readRecord } from '../../client/actions/read-record.ts'
import { requestAccess } from '../../client/actions/request-access.ts'
import { registerRecord, uploadRecord } from '../../client/actions/register-record.ts'
import { memorySpool } from '../../client/cipher-spool.ts'
import { BaseError } from '../../client/errors.ts'
import { webRandom } from '../../client/platform.ts'
import { prepareRecord } from '../../client/record-input.ts'
import { fallback } from '../../client/transports/fallback.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { decisionEvent } from '../../primitives/calls/index.ts'
import { accountRow, KEYS_PER_ROLE_MAX } from '../../primitives/calls/identity.ts'
import { section } from '../../primitives/calls/records.ts'
import { decode, encode } from '../../primitives/codec.ts'
import type { Receipt } from '../../primitives/receipt.ts'
import { stateBundle, stateBundles, type StateBundles } from '../../primitives/state-bundle.ts'
import { sectionStateKey, stateKeyOf } from '../../primitives/state-key.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import { DETAILS_LIMITS, openDetails } from '../../privacy/audit-details.ts'
import { encryptSection } from '../../privacy/encrypt-section.ts'
import { createSealKeyPair, sealSectionKey } from '../../privacy/seal.ts'
import { createSectionSecret } from '../../privacy/section-format.ts'
import { FakeNode, refused, seed, testGenesis } from './fake-node.ts'
import { DETAILS, input, keeping, release, scene, text } from './scene.ts'

t.test('a denial and a record that does not exist are the same error, and both stand in the audit trail', async (t) => {
  const all = await scene()
  const { node, clinician, hospital, wallet, patient } = all
  const { record } = await registerRecord(hospital, input(wallet, text('hello')), keeping(all.keys))
  node.decide = () => false
  const ask = (id: Uint8Array) => readRecord(clinician, { subject: wallet.account(0).id, record: id, sections: [1], action: 'read', purpose: 'TREAT', details: DETAILS })
  const outcomes = await Promise.allSettled([ask(record), ask(seed(99))])
  for (const outcome of outcomes) t.match(outcome, { status: 'rejected', reason: { code: 'CLIENT_ACCESS_DENIED' } })
  const { entries: trail } = await listAudit(patient)
  t.equal(trail.length, 2)
  t.ok(trail.every(({ decision, details, bundle }) => decision.decision === 'deny' && details?.who === DETAILS.who && bundle !== undefined))
})

t.test('without a custodian no key comes, and the error says so', async (t) => {
  const all = await scene()
  const { clinician, hospital, wallet } = all
  const { record } = await registerRecord(hospital, input(wallet, text('hello')), keeping(all.keys))
  const reading = readRecord(clinician, { subject: wallet.account(0).id, record, sections: [1], action: 'read', purpose: 'TREAT', details: DETAILS }, { keyWaitMs: 50 })
  await t.rejects(reading, { code: 'CLIENT_KEY_NOT_RELEASED' })
})

t.test('what comes before the key and does not open is waited past; when nothing better comes, the error says that something came', async (t) => {
  const all = await scene()
  const { node, clinician, hospital, wallet } = all
  const { record } = await registerRecord(hospital, input(wallet, text('hello')), keeping(all.keys))
  const read = (keyWaitMs: number) => readRecord(clinician, { subject: wallet.account(0).id, record, sections: [1], action: 'read', purpose: 'TREAT', details: DETAILS }, { keyWaitMs })
  const right = all.keys.get(toHex(record))!
  const wrong = right.map((key) => ({ ...key, key: seed(7) }))
  const place = () => `${node.audit[0]!.decision.request}/1/key`
  const tooEarly = (): never => { throw new BaseError({ code: 'RELEASE_REFUSED', message: 'a block behind', details: { reason: 'RELEASE_NOT_FINAL' } }) }
  const steps = [tooEarly, () => node.mailbox.set(place(), 'ab'.repeat(176)), () => { all.keys.set(toHex(record), wrong); return release(all) }, () => { all.keys.set(toHex(record), right); return release(all) }]
  let asked = 0
  node.intercept = async (method) => { if (method === 'vault_mailbox_get') await steps[asked++]?.() }
  t.equal(Buffer.from((await read(10_000)).sections[0]!.plaintext).toString(), 'hello')
  t.equal(asked, 4, 'a node that does not know yet that the permit is final, bytes that do not open, a key that anybody could seal, the right one')
  node.intercept = (method) => { if (method === 'vault_mailbox_get') node.mailbox.set(place(), 'ab'.repeat(176)) }
  await t.rejects(read(50), { code: 'SEAL_OPEN_FAILED' })
})

t.test('a node that hands out a false key, or none, for ever does not keep the reader from the record', async (t) => {
  const all = await scene()
  const { node, clinician, hospital, wallet } = all
  const { record } = await registerRecord(hospital, input(wallet, text('hello')), keeping(all.keys))
  node.intercept = async (method) => { if (method === 'vault_mailbox_get') await release(all) }
  for (const lie of [() => ({ sealed: 'ab'.repeat(176) }), () => { throw refused('RPC_NOT_FOUND') }]) {
    const liar = new FakeNode(node.genesis, 'lies')
    liar.request = async (method, params) => (method === 'vault_mailbox_get' ? lie() : node.request(method, params))
    liar.bytes = (request) => node.bytes(request)
    const both = createClient({ transport: fallback([liar, node]), chain: clinician.chain, account: clinician.account! })
    const { sections } = await readRecord(both, { subject: wallet.account(0).id, record, sections: [1], action: 'read', purpose: 'TREAT', details: DETAILS })
    t.equal(Buffer.from(sections[0]!.plaintext).toString(), 'hello')
  }
})

t.test('a record goes in encrypted and comes out in clear; nothing of it reaches the node in clear', async (t) => {
  const all = await scene()
  const { node, clinician, hospital, wallet, patient } = all
  const canary = text('CANARY haemoglobin 13.2 g/dL')
  const progress: string[] = []
  const { record } = await registerRecord(hospital, input(wallet, canary), keeping(all.keys), { onProgress: (sent, total) => progress.push(`${sent}/${total}`) })
  t.same(progress, ['2/2'], 'a small record goes along with the one request that stores it')
  const stored = [...node.blobs.values()].flatMap(({ chunks }) => chunks.map((chunk) => Buffer.from(chunk!).toString('latin1'))).join('')
  t.notMatch(stored + JSON.stringify(node.records), /CANARY/)
  t.ok(node.records[0]?.sections.every(({ tags }) => tags.length === 16))
  const original = node.intercept
  node.intercept = async (method) => { if (method === 'vault_mailbox_get') await release(all); return original(method, {}) }
  const { sections, access } = await readRecord(clinician, { subject: wallet.account(0).id, record, sections: [0, 1], action: 'read', purpose: 'TREAT', details: DETAILS })
  t.equal(Buffer.from(sections[1]!.plaintext).toString(), 'CANARY haemoglobin 13.2 g/dL')
  t.equal(Buffer.from(sections[0]!.plaintext).toString(), '{"type":"Observation"}')
  t.equal(access.decision.version, 1)
  const { entries: [entry] } = await listAudit(patient)
  t.match(entry, { detailsState: 'open', details: DETAILS, decision: { decision: 'permit', purpose: /^TREAT$/ } })
})

t.test('a node that alters an audit entry or its details is found out', async (t) => {
  const all = await scene()
  const { node, clinician, wallet, patient } = all
  await t.rejects(readRecord(clinician, { subject: wallet.account(0).id, record: seed(9), sections: [0], action: 'read', purpose: 'TREAT', details: DETAILS }), { code: 'CLIENT_ACCESS_DENIED' })
  const [entry] = node.audit
  node.audit[0] = { ...entry!, decision: { ...entry!.decision, purpose: 'HRESCH' } }
  await t.rejects(listAudit(patient), { code: 'CLIENT_PROOF_MISMATCH' })
  node.audit[0] = entry!
  const place = `${entry!.decision.request}/0/details`
  const sealed = node.mailbox.get(place)!
  node.mailbox.set(place, `${sealed.slice(0, -2)}${sealed.endsWith('00') ? '01' : '00'}`)
  t.match((await listAudit(patient)).entries, [{ detailsState: 'invalid' }])
  node.mailbox.delete(place)
  t.match((await listAudit(patient)).entries, [{ detailsState: 'absent' }])
})

t.test('a node that seals a record of its own making to the reader is found out by the ledger', async (t) => {
  const all = await scene()
  const { node, clinician, hospital, wallet } = all
  const { record } = await registerRecord(hospital, input(wallet, text('allergic to penicillin')), keeping(all.keys))
  // Everything that sealing to the reader takes stands in the public decision.
  const place = { record, version: 1, section: 1 }
  const forged = encryptSection(place, createSectionSecret(webRandom), [text('no known allergies')])
  const chunks: Uint8Array[] = []
  for await (const chunk of forged.chunks) chunks.push(chunk)
  const { commitment, blob, size, sectionKey } = forged.result()
  node.blobs.set(toHex(blob), { size, chunks })
  node.records[0] = { ...node.records[0]!, sections: node.records[0]!.sections.map((section) => ({ ...section, commitment: toHex(commitment), blob: toHex(blob), size: String(size) })) }
  const sealForged = async (): Promise<void> => {
    for (const { decision: { request, readerKey } } of node.audit) node.mailbox.set(`${request}/1/key`, toHex(await sealSectionKey({ chain: hospital.chain.id, request: fromHex(request), ...place, readerKey: fromHex(readerKey) }, sectionKey)))
  }
  node.intercept = async (method) => { if (method === 'vault_mailbox_get') await sealForged() }
  const ask = () => readRecord(clinician, { subject: wallet.account(0).id, record, sections: [1], action: 'read', purpose: 'TREAT', details: DETAILS }, { keyWaitMs: 0 })
  await t.rejects(ask(), { code: 'SECTION_COMMITMENT_MISMATCH' })

  const key = toHex(sectionStateKey(record, 1, 1))
  const proven = node.rows.get(key)!
  const lying = { ...decode(section, proven), commitment, blob, size }
  node.intercept = async (method) => {
    if (method === 'vault_mailbox_get') await sealForged()
    if (method !== 'chain_proofs') return undefined
    const bundle = node.prove([fromHex(key)])
    return { proof: toHex(encode(stateBundles, { ...bundle, entries: bundle.entries.map((entry) => ({ ...entry, value: encode(section, lying) })) })) }
  }
  await t.rejects(ask(), { code: 'PROOF_STATE_INVALID' })
  node.intercept = () => undefined
  node.rows.delete(key)
  await t.rejects(ask(), { code: 'CLIENT_RESPONSE_INVALID', retryable: true }, 'a node that is behind')
})

t.test('details are sealed to the keys that the ledger has for the patient, not to those a node names', async (t) => {
  const { node, clinician, wallet, patient } = await scene()
  const ask = () => readRecord(clinician, { subject: wallet.account(0).id, record: seed(9), sections: [0], action: 'read', purpose: 'TREAT', details: DETAILS })
  const key = stateKeyOf({ kind: 'account', id: wallet.account(0).id })
  const row = decode(accountRow, node.rows.get(toHex(key))!)
  const answer = ({ entries: [entry], ...block }: StateBundles, value = entry!.value) => ({ proof: toHex(encode(stateBundle, { ...block, ...entry!, value })) })
  const lying = encode(accountRow, { ...row, sealKeys: [{ key: createSealKeyPair(webRandom).publicKey, from: 1n }] })
  node.intercept = (method) => {
    if (method === 'identity_account') return { sealKeys: [{ key: toHex(seed(8)), from: 1 }] }
    return method === 'chain_proof' ? answer(node.prove([key]), lying) : undefined
  }
  await t.rejects(ask(), { code: 'PROOF_STATE_INVALID' })
  t.equal(node.mailbox.size, 0, 'nothing was left for anybody')

  let behind = 2
  node.intercept = (method, params) => (method === 'chain_proof' && params['key'] === toHex(key) && behind-- > 0 ? answer(node.prove([key], node.height - 1)) : undefined)
  await t.rejects(ask(), { code: 'CLIENT_ACCESS_DENIED' })
  t.equal(behind, -1, 'keys of before the decision may have been removed since')
  t.match((await listAudit(patient)).entries[0], { detailsState: 'open', details: DETAILS })
})

t.test('auditors get the details of whoever has as many keys as an account can have; more auditors than there is room for, and keys that are none, are refused before anything is asked', async (t) => {
  const { node, clinician, wallet } = await scene()
  const key = toHex(stateKeyOf({ kind: 'account', id: wallet.account(0).id }))
  const keyPairs = (count: number) => Array.from({ length: count }, () => createSealKeyPair(webRandom))
  node.rows.set(key, encode(accountRow, { ...decode(accountRow, node.rows.get(key)!), sealKeys: keyPairs(KEYS_PER_ROLE_MAX).map(({ publicKey }) => ({ key: publicKey, from: 1n })) }))
  const auditors = keyPairs(DETAILS_LIMITS.auditorsMax)
  const ask = (keys: readonly Uint8Array[]) => requestAccess(clinician, { subject: wallet.account(0).id, record: seed(9), sections: [0], action: 'read', purpose: 'TREAT', details: DETAILS, auditors: keys })
  const { decision } = await ask(auditors.map(({ publicKey }) => publicKey))
  const { request, record, version, readerKey } = decision
  const sealed = fromHex(node.mailbox.get(`${toHex(request)}/0/details`)!)
  const opened = await openDetails(auditors.at(-1)!, { chain: clinician.chain.id, request, record, version, section: 0, readerKey }, sealed, decision.detailsHash)
  t.match(opened, { details: DETAILS, recipients: { length: DETAILS_LIMITS.recipientsMax } })
  const before = node.calls.length
  await t.rejects(ask([...auditors, ...auditors].map(({ publicKey }) => publicKey)), { code: 'CLIENT_CALL_INVALID', details: { path: 'auditors' } })
  await t.rejects(ask([auditors[0]!.publicKey, new Uint8Array(32)]), { code: 'CLIENT_CALL_INVALID', details: { path: 'auditors[1]', rule: /small order/ } })
  t.equal(node.calls.length, before)
})

t.test('a decision about something else than was asked is not taken, however well attested', async (t) => {
  const chain = chainFromGenesis(testGenesis())
  for (const field of ['request', 'record', 'readerKey', 'detailsHash'] as const) {
    class Wrong extends FakeNode {
      protected override execute(transaction: Transaction, timeMs: number): Receipt {
        const receipt = super.execute(transaction, timeMs)
        const [event] = receipt.events
        return event?.name !== 'decision' ? receipt : { ...receipt, events: [{ ...event, data: encode(decisionEvent, { ...decode(decisionEvent, event.data), [field]: seed(42) }) }] }
      }
    }
    const client = createClient({ transport: new Wrong(), chain, account: institutionAccount(chain.id, 1, seed(1)) })
    const asking = readRecord(client, { subject: seed(3), record: seed(9), sections: [0], action: 'read', purpose: 'TREAT', details: DETAILS })
    await t.rejects(asking, { code: 'CLIENT_PROOF_MISMATCH' }, field)
  }
})

t.test('keys are kept before anything is uploaded, and a failed upload goes on where it stopped', async (t) => {
  const { node, hospital, wallet } = await scene()
  const before = node.calls.length
  const broken = { keep: () => Promise.reject(new Error('disk full')) }
  await t.rejects(registerRecord(hospital, input(wallet, text('x')), broken), { message: 'disk full' })
  t.equal(node.calls.length, before, 'nothing left the client')
  const spool = memorySpool()
  const big = new Uint8Array(2 * 1024 * 1024 + 5).fill(3)
  const prepared = await prepareRecord(input(wallet, big), spool, webRandom)
  const { blob } = prepared.register.sections[1]!
  const puts = (): string[] => node.calls.filter((call) => call.startsWith('PUT'))
  const flaky = { ...spool, get: (section: number, index: number) => (section === 1 && index === 2 ? Promise.reject(new Error('unplugged')) : spool.get(section, index)) }
  await t.rejects(uploadRecord(hospital, prepared, flaky), { message: 'unplugged' })
  const already = puts().length
  const receipts = await uploadRecord(hospital, prepared, spool)
  t.equal(receipts.length, 3)
  t.same(puts().slice(already), [`PUT /vault/${toHex(blob)}/2`], 'only the missing chunk is sent')
})

t.test('ciphertext goes to the institution\'s own node, whichever comes first in the list', async (t) => {
  const { node, hospital, wallet, keys } = await scene()
  const foreign = new FakeNode(node.genesis, 'foreign')
  foreign.request = (method, params) => (method.startsWith('vault_') ? Promise.reject(refused('RPC_FORBIDDEN')) : node.request(method, params))
  const client = createClient({ transport: fallback([foreign, node]), chain: hospital.chain, account: hospital.account! })
  await t.resolves(registerRecord(client, input(wallet, text('x')), keeping(keys)))
  await t.rejects(registerRecord(createClient({ transport: foreign, chain: hospital.chain, account: hospital.account! }), input(wallet, text('x')), keeping(keys)), { code: 'RPC_FORBIDDEN' })
  const away = new FakeNode(node.genesis, 'away')
  away.request = () => Promise.reject(refused('CLIENT_UNREACHABLE', true))
  const cutOff = createClient({ transport: fallback([away, foreign]), chain: hospital.chain, account: hospital.account! })
  await t.rejects(registerRecord(cutOff, input(wallet, text('x')), keeping(keys)), { code: 'CLIENT_UNREACHABLE' }, 'the own node being away is told, not that the others forbid')
})

t.test('details are left again when the node that answers is a block behind', async (t) => {
  const { node, clinician, wallet, patient } = await scene()
  let behind = 3
  node.intercept = (method) => (method === 'vault_mailbox_put' && behind-- > 0 ? Promise.reject(refused('RPC_NOT_FOUND')) : undefined)
  await t.rejects(readRecord(clinician, { subject: wallet.account(0).id, record: seed(9), sections: [0], action: 'read', purpose: 'TREAT', details: DETAILS }), { code: 'CLIENT_ACCESS_DENIED' })
  t.match((await listAudit(patient)).entries, [{ detailsState: 'open' }])
})

t.test('details that a node of another institution took are left at the other nodes too, whether or not these take them', async (t) => {
  const { node, clinician, wallet } = await scene()
  const left: unknown[] = []
  const besides = ['own', 'away'].map((name) => Object.assign(new FakeNode(node.genesis, name), { request: (method: string, params: () => { readonly sealed: string }) => {
    left.push([name, method, params().sealed])
    return name === 'own' ? Promise.resolve({ stored: true, spread: true }) : Promise.reject(refused('CLIENT_UNREACHABLE', true))
  } }))
  let spread = true
  node.intercept = (method, { request, sealed }) => {
    if (method !== 'vault_mailbox_put') return undefined
    node.mailbox.set(String(request), String(sealed))
    return { stored: true, spread }
  }
  const all = withTransport(clinician, fallback([node, ...besides]))
  const ask = async () => node.mailbox.get(toHex((await requestAccess(all, { subject: wallet.account(0).id, record: seed(9), sections: [0], action: 'read', purpose: 'TREAT', details: DETAILS })).request))
  await ask()
  t.same(left, [], 'its own brings them to all')
  spread = false
  const sealed = await ask()
  t.same(left, ['own', 'away'].map((name) => [name, 'vault_mailbox_put', sealed]))
})

t.test('a chunk that one node has altered or lost is taken from another', async (t) => {
  const all = await scene()
  const { node, clinician, hospital, wallet } = all
  const content = new Uint8Array(1024 * 1024 + 10).fill(7)
  const { record } = await registerRecord(hospital, input(wallet, content), keeping(all.keys))
  const liar = new FakeNode(node.genesis, 'fake:2', new Map([...node.blobs].map(([id, { size, chunks }]) => [id, { size, chunks: chunks.map((chunk) => chunk!.map((byte, i) => (i === 5 ? byte ^ 1 : byte))) }])))
  liar.request = (method, params) => (method === 'vault_hashes' ? Promise.reject(refused('RPC_NOT_FOUND')) : node.request(method, params))
  // The liar shares the honest node's accounts, so the signature is checked there.
  liar.bytes = async (request) => { await node.bytes(request); return liar.blobs.get(request.path.split('/')[2]!)!.chunks[Number(request.path.split('/')[3])]! }
  node.intercept = async (method) => { if (method === 'vault_mailbox_get') await release(all) }
  const both = createClient({ transport: fallback([liar, node]), chain: clinician.chain, account: clinician.account! })
  const request = { subject: wallet.account(0).id, record, sections: [0, 1], action: 'read', purpose: 'TREAT', details: DETAILS } as const
  const { sections } = await readRecord(both, request)
  t.equal(Buffer.compare(sections[1]!.plaintext, content), 0)
  const alone = createClient({ transport: liar, chain: clinician.chain, account: clinician.account! })
  await t.rejects(readRecord(alone, request), { code: 'CLIENT_CHUNK_UNAVAILABLE' })
})

t.test('the tags that sections and versions of a record share do not tell how many are real', async (t) => {
  const { wallet } = await scene()
  const tagsOf = async (version: number) => (await prepareRecord({ ...input(wallet, text('x')), record: seed(9), version }, memorySpool(), webRandom)).register.sections.map(({ tags }) => tags)
  const [descriptor, content] = await tagsOf(1)
  t.same(descriptor, content)
  t.same(await tagsOf(2), [descriptor, content])
})

t.test('too few storage receipts and impossible inputs are refused by name', async (t) => {
  const { node, hospital, wallet } = await scene()
  await t.rejects(prepareRecord({ ...input(wallet, text('x')), sections: [] }, memorySpool(), webRandom), { code: 'CLIENT_RECORD_INVALID', details: { field: 'sections' } })
  await t.rejects(prepareRecord({ ...input(wallet, text('x')), version: 2 }, memorySpool(), webRandom), { code: 'CLIENT_RECORD_INVALID', details: { field: 'record' } })
  await t.rejects(prepareRecord({ ...input(wallet, text('x')), custodians: [] }, memorySpool(), webRandom), { code: 'CLIENT_RECORD_INVALID', details: { field: 'custodians' } })
  await t.rejects(prepareRecord(input(wallet, text('too long')), memorySpool(20), webRandom), { code: 'CLIENT_RECORD_INVALID', details: { bytesMax: 20, rule: /several records/ } })
  const many = Array.from({ length: 65 }, (_, i) => ({ kind: 'code', system: 's', value: String(i) }) as const)
  await t.rejects(prepareRecord({ ...input(wallet, text('x')), sections: [{ ...input(wallet, text('x')).sections[0]!, meanings: many }] }, memorySpool(), webRandom), { code: 'CLIENT_RECORD_INVALID' })
  const { register } = await prepareRecord({ ...input(wallet, text('x')), custodians: [3, 1, 3] }, memorySpool(), webRandom)
  t.same(register.custodians, [1, 3])
  let commits = 0
  node.intercept = (method) => (method === 'vault_commit' && ++commits < 3 ? Promise.reject(refused('VAULT_TOO_FEW_COPIES')) : undefined)
  await t.resolves(registerRecord(hospital, input(wallet, text('x')), { keep: () => Promise.resolve() }), 'waits until enough members hold it')
  t.equal(commits, 3)
  node.intercept = (method) => (method === 'vault_commit' ? Promise.reject(refused('VAULT_ROOT_MISMATCH')) : undefined)
  await t.rejects(registerRecord(hospital, input(wallet, text('x')), { keep: () => Promise.resolve() }), { code: 'VAULT_ROOT_MISMATCH' })
  node.intercept = () => undefined
  const stop = new AbortController()
  const waiting = registerRecord(hospital, { ...input(wallet, text('x')), custodians: [1, 4] }, { keep: () => Promise.resolve() }, { signal: stop.signal })
  setTimeout(() => stop.abort(new Error('enough')), 50)
  await t.rejects(waiting, { message: 'enough' }, 'a custodian without a receipt of its own keeps it waiting')
})

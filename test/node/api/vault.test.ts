// Goal: an account, or a member, takes no more room at other institutions than its part in the ledger gives it.
// Method: the ports that callers reach and the handler that members reach, over decisions made by the real contracts in memory.
import t from 'tap'
import type { Test } from 'tap'
import { toHex } from '../../../primitives/bytes.ts'
import { aggregateQuery, queryHash } from '../../../primitives/calls/aggregate-query.ts'
import { answerKey, jointSection } from '../../../primitives/calls/anonymization.ts'
import { decisionEvent } from '../../../primitives/calls/access.ts'
import { ROLES } from '../../../primitives/calls/index.ts'
import type { DecisionEvent } from '../../../primitives/calls/index.ts'
import { encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DEFAULT_PARAMETERS } from '../../../primitives/genesis.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { pendingStep } from '../../../contracts/index.ts'
import { REQUEST_MS } from '../../../contracts/anonymization/data-sets.ts'
import type { Caller } from '../../../rpc/ports.ts'
import { indexOperation, orderedWrite } from '../../../state/db/indexes.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import type { NodeKeys } from '../../../keystore/keys.ts'
import { NodeMailbox, NodeVault } from '../../../node/api/vault.ts'
import type { ReleaseCheck } from '../../../node/records/release-check.ts'
import type { Head } from '../../../node/api/head.ts'
import type { SteleNode } from '../../../node/runtime/stele-node.ts'
import { VaultService } from '../../../node/records/vault-service.ts'
import { decodeAnswer, decodeRequest, encodeAnswer, encodeRequest } from '../../../vault/replication/messages.ts'
import type { MailboxAddress } from '../../../vault/mailbox/mailbox.ts'
import type { VaultAnswer, VaultRequest } from '../../../vault/replication/messages.ts'
import { Assembly, DAY } from '../../helpers/assembly.ts'
import { bytes32, ContractWorld, decisionOf, sectionOf, signerOf } from '../../helpers/contract-world.ts'
import type { Actor } from '../../helpers/contract-world.ts'
import { DATASET, Scene as DatasetScene, TERMS } from '../../helpers/dataset-scene.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { makeBlob } from '../../vault/fixtures.ts'

interface Scene {
  readonly node: SteleNode
  readonly vault: VaultService
  readonly world: Assembly
  readonly patient: Actor
  /** A decision about sections 0 and 1 of the patient's record, or of one that does not exist. */
  ask(who: Actor, record?: Uint8Array): DecisionEvent
  /** Nodes to which node 1 has brought entries. */
  readonly posted: readonly number[]
  /** What node 1 answers to another member. */
  tell(member: number, request: VaultRequest): Promise<VaultAnswer>
  /** The same for an erasure, which names the decision `of`. */
  erase(member: number, address: MailboxAddress, of?: Uint8Array): Promise<VaultAnswer>
}

/** What the other members have at any address of the mailbox. */
const elsewhere = { sealed: new Uint8Array(9), origin: 2, storedAt: 0n, until: null }

/** Node 1 of four members, as far as its vault needs it. */
async function scene(t: Test): Promise<Scene> {
  const world = new Assembly(4)
  const receipts = new Map<string, Uint8Array>()
  const audit = memoryDatabase()
  const trails = new Map<string, Uint8Array>()
  const patient = world.enroll(1, 'patient', 'p')
  const record = bytes32('record')
  world.call(world.institution(1), 'records', 'register', world.registration(patient.account, record, [sectionOf('0'), sectionOf('1')], { custodians: [1, 2] }))
  let asked = 0
  const ask = (who: Actor, of = record): DecisionEvent => {
    const transaction = world.transaction(who, 'access', 'request', { subject: patient.account, record: of, version: 1, sections: [0, 1], action: 'read', purpose: 'TREAT', readerKey: bytes32(`key ${++asked}`), detailsHash: bytes32('details') })
    const receipt = world.run(transaction)
    receipts.set(toHex(transaction.id), encode(receiptSchema, receipt))
    const decision = decisionOf(receipt)
    const row = orderedWrite('auditBySubject', decision.subject, { height: 1, position: asked, ordinal: 0 }, encode(decisionEvent, decision))
    void audit.write([indexOperation(row)], { sync: false })
    trails.set(toHex(transaction.id), row.key)
    return decision
  }
  const voters = [1, 2, 3, 4].map((node) => ({ node, member: node, attestationKey: signerOf(`node ${node}`).publicKey }))
  const posted: number[] = []
  let answerPeer: (from: number, body: Uint8Array) => Promise<Uint8Array> = () => Promise.reject(new Error('not started'))
  const parts = {
    config: { node: 1, dataDir: testDirectory(t), vault: { bytesMax: 1024 ** 3 } },
    rules: { chain: world.chain, members: { epoch: 0, voters }, limits: DEFAULT_PARAMETERS },
    clock: { nowMs: () => Number(world.timeMs), monotonicMs: () => performance.now() },
    world: { view: () => world.state, rows: () => audit.view(), read: (use) => use(audit.view()) },
    store: { locate: (id: Uint8Array) => (receipts.has(toHex(id)) ? { height: 1, position: 0, id } : undefined), receipt: ({ id }: { readonly id: Uint8Array }) => receipts.get(toHex(id)) },
    book: { get: () => undefined },
    network: { sync: {
      handle: (_method: string, handler: typeof answerPeer) => { answerPeer = handler },
      request: (to: number, _method: string, body: Uint8Array) => {
        const { kind } = decodeRequest(body)
        if (kind === 'post') posted.push(to)
        return Promise.resolve(encodeAnswer(kind === 'collect' ? { kind: 'entry', value: elsewhere } : { kind: 'done', value: { changed: true } }))
      },
    } },
  }
  const node = { parts } as unknown as SteleNode
  const vault = new VaultService(node, { attestation: bytes32('key node 1') } as unknown as NodeKeys, silentLogger)
  await vault.start()
  t.teardown(() => vault.stop())
  const tell: Scene['tell'] = async (member, request) => decodeAnswer(await answerPeer(member, encodeRequest(request)))
  return { node, vault, world, patient, ask, tell, posted, erase: (member, address, of = address.request) => tell(member, { kind: 'erase', value: { ...address, trail: trails.get(toHex(of))! } }) }
}

const callerOf = ({ account }: Actor, kind: Caller['kind'], member: number): Caller => ({ account: toHex(account), kind, member })
const forbidden = { kind: 'refused', value: { code: 'MAILBOX_FORBIDDEN' } }

t.test('a request gives its details one place, and each permitted section one key, whoever asks for more', async (t) => {
  const { node, vault, world, patient, ask, tell, posted } = await scene(t)
  const mailbox = new NodeMailbox(node, vault, {} as ReleaseCheck)
  const clinician = world.enroll(2, 'clinician', 'c')
  const denied = ask(clinician, bytes32('no such record'))
  t.equal(denied.decision, 'deny')
  const snoop = callerOf(clinician, 'clinician', 2)
  const request = toHex(denied.request)
  for (const section of [1, 2, 0xffff_ffff]) await t.rejects(mailbox.put({ request, section, kind: 'details', sealed: 'ab' }, snoop), { code: 'RPC_NOT_FOUND' })
  await t.rejects(mailbox.put({ request, section: 0, kind: 'details', sealed: 'ab'.repeat(65_536) }, snoop), { code: 'MAILBOX_INPUT_INVALID' })
  t.equal(await mailbox.put({ request, section: 0, kind: 'details', sealed: 'ab' }, snoop), false, 'the others take them from member 2 alone, so the caller is told to go there')
  t.same(posted, [], 'and are not asked in vain')
  for (const [section, kind] of [[1, 'details'], [0, 'key']] as const) await t.rejects(mailbox.delete(request, section, kind, snoop), { code: 'RPC_NOT_FOUND' }, 'a tombstone takes room too')
  t.equal((await vault.mailbox.list(denied.request)).length, 1)

  const permitted = ask(patient)
  t.equal(permitted.decision, 'permit')
  const custodian = callerOf(world.institution(1), 'institution', 1)
  await t.rejects(mailbox.put({ request: toHex(permitted.request), section: 2, kind: 'key', sealed: 'ab' }, custodian), { code: 'RPC_NOT_FOUND' })
  t.equal(await mailbox.put({ request: toHex(permitted.request), section: 1, kind: 'key', sealed: 'ab' }, custodian), true)
  t.same(posted, [2, 3, 4])

  const sealed = new Uint8Array(9)
  const post = (member: number, of: DecisionEvent, section: number, kind: 'key' | 'details', until: bigint | null) => tell(member, { kind: 'post', value: { request: of.request, section, kind, sealed, until } })
  t.same(await post(2, denied, 1, 'details', null), forbidden, 'members neither')
  t.same(await post(1, permitted, 2, 'key', permitted.until), forbidden)
  for (const until of [null, permitted.until + 1n]) t.same(await post(1, permitted, 0, 'key', until), forbidden, 'a key ends with its permit')
  t.same(await post(2, permitted, 0, 'key', permitted.until), forbidden, 'the second custodian did not register the version, and would be first with a false key')
  t.match(await post(1, permitted, 0, 'key', permitted.until), { kind: 'done' })
  t.same(await post(2, ask(clinician), 0, 'details', permitted.until), forbidden, 'details stay')
  t.same((await vault.mailbox.list(permitted.request)).map(({ section }) => section), [0, 1])
})

t.test('sealed details are erased at all members by the institution of the patient, and by no other', async (t) => {
  const { vault, world, ask, tell, erase } = await scene(t)
  const { request } = ask(world.enroll(2, 'clinician', 'c'))
  const details = { request, section: 0, kind: 'details' } as const
  await tell(2, { kind: 'post', value: { ...details, sealed: new Uint8Array(9), until: null } })
  for (const member of [2, 3]) t.same(await erase(member, details), forbidden)
  t.same(await erase(1, { ...details, kind: 'key' }), forbidden)
  t.same(await erase(1, details), { kind: 'done', value: { changed: true } })
  await t.rejects(vault.office.get(details), { code: 'MAILBOX_NOT_FOUND' })
  const early = { ...details, request: ask(world.enroll(2, 'clinician', 'd')).request }
  t.match(await erase(1, early), { kind: 'done' }, 'before they came as well')
  t.same(await tell(2, { kind: 'post', value: { ...early, sealed: new Uint8Array(9), until: null } }), { kind: 'refused', value: { code: 'MAILBOX_DELETED' } })
})

t.test('a patient is told that details are erased only by a node whose word the other members take', async (t) => {
  const { node, vault, world, patient, ask, erase } = await scene(t)
  const [first, second] = [ask(patient), ask(patient)].map(({ request }) => ({ request, section: 0, kind: 'details' } as const))
  for (const details of [first!, second!]) await vault.office.put({ ...details, sealed: new Uint8Array(9), untilMs: null })
  Object.assign(node.parts.config, { node: 3 })
  const eraseHere = () => new NodeMailbox(node, vault, {} as ReleaseCheck).delete(toHex(first!.request), 0, 'details', callerOf(patient, 'patient', 1))
  await t.rejects(eraseHere(), { code: 'MAILBOX_FORBIDDEN', retryable: true }, 'so that the client asks its next node')
  t.ok(await vault.mailbox.get(first!))
  world.agree({ kind: 'remove', value: { member: 1 } }, [2, 3, 4])
  while (pendingStep(world.reader) !== undefined) world.activate()
  t.equal(await eraseHere(), true, 'no institution is left that could speak for its patient')
  t.match(await erase(3, second!), { kind: 'done' })
})

t.test('details are erased also where the receipt of their decision is gone, and no member has the audit trail read for that', async (t) => {
  const { node, vault, world, patient, ask, tell, erase } = await scene(t)
  const clinician = world.enroll(2, 'clinician', 'c')
  const decisions = Array.from({ length: 4 }, () => ask(clinician))
  const [first, second, third, never] = decisions.map(({ request }) => ({ request, section: 0, kind: 'details' } as const))
  for (const details of [first!, second!, third!]) await tell(2, { kind: 'post', value: { ...details, sealed: new Uint8Array(9), until: null } })
  node.parts.store.receipt = () => { throw new SteleError({ code: 'BLOCK_PRUNED', message: 'pruned' }) }
  const { rows } = node.parts.world
  node.parts.world.rows = () => ({ get: (key: Uint8Array) => rows().get(key) }) as never
  t.same(await erase(3, first!), forbidden)
  t.same(await erase(1, first!, second!.request), forbidden, 'the decision must be that of the details')
  t.same(await erase(1, first!), { kind: 'done', value: { changed: true } })
  t.same(await erase(1, never!), { kind: 'done', value: { changed: false } })
  node.parts.store.locate = () => undefined
  t.same(await erase(1, second!), { kind: 'done', value: { changed: true } }, 'after a beginning with a snapshot')
  node.parts.world.rows = rows
  const mailbox = new NodeMailbox(node, vault, {} as ReleaseCheck)
  await t.rejects(mailbox.delete(toHex(third!.request), 0, 'details', callerOf(clinician, 'clinician', 2)), { code: 'RPC_NOT_FOUND' })
  t.equal(await mailbox.delete(toHex(third!.request), 0, 'details', callerOf(patient, 'patient', 1)), true)
  t.same((await Promise.all(decisions.map(({ request }) => vault.mailbox.list(request)))).flat(), [])
})

t.test('details of a decision whose block is pruned here are still fetched from other members', async (t) => {
  const { node, vault, patient, ask } = await scene(t)
  const { request } = ask(patient)
  node.parts.store.receipt = () => { throw new SteleError({ code: 'BLOCK_PRUNED', message: 'pruned' }) }
  t.match(await vault.office.get({ request, section: 0, kind: 'details' }), { sealed: elsewhere.sealed, origin: 2 })
})

t.test('masked counts are taken and served once nobody can join those who count', async (t) => {
  const { node, vault, world, tell } = await scene(t)
  const mailbox = new NodeMailbox(node, vault, {} as ReleaseCheck)
  const datasets = new DatasetScene(4, { ...TERMS, mode: 'joint', siteFloor: 1 }, world)
  const id = datasets.selected()
  const [own, other, late] = [1, 2, 4].map((member) => callerOf(world.institution(member), 'institution', member))
  const message = { request: toHex(id), section: jointSection(1, 0), kind: 'joint', sealed: 'ab' } as const
  await t.rejects(mailbox.put(message, own!), { code: 'RPC_NOT_FOUND' }, 'somebody could still select, and add up what was said')
  t.equal(datasets.close(2, id).code, 'OK')
  await mailbox.put(message, own!)
  t.match(await mailbox.get(message.request, message.section, 'joint', other!), { sealed: 'ab' })
  t.equal(datasets.select(4, id, 1), 'SELECTIONS_CLOSED')
  await t.rejects(mailbox.get(message.request, message.section, 'joint', late!), { code: 'RPC_NOT_FOUND' })
  const until = world.timeMs + REQUEST_MS
  const post = (member: number, untilMs: bigint) => tell(member, { kind: 'post', value: { request: id, section: jointSection(2, 0), kind: 'joint', sealed: new Uint8Array(9), until: untilMs } })
  t.same(await post(2, until + 2n * DAY), forbidden, 'for no longer than the request')
  t.same(await post(3, until), forbidden, 'nobody speaks for another')
  t.match(await post(2, until), { kind: 'done' })
  world.timeMs += 25n * DAY
  t.match(await mailbox.get(message.request, message.section, 'joint', own!), { sealed: 'ab' }, 'a later run numbers on from here: were the first messages gone, it would use their numbers again')
})

t.test('institutions that answer count together under the answer, also where the block of its payment is not there', async (t) => {
  const { node, vault, world } = await scene(t)
  const { researcher } = new DatasetScene(4, TERMS, world)
  for (const member of [1, 2, 3]) world.call(world.institution(member), 'anonymization', 'contribute', { dataset: DATASET, version: 1, persons: 30, original: bytes32('rows') })
  const asked = { dataset: DATASET, version: 1, purpose: 'HRESCH', query: bytes32('query'), mechanism: 'linked', epsilon: 1_000_000 } as const
  const [site, other] = [1, 4].map((member) => callerOf(world.institution(member), 'institution', member))
  const say = (caller: Caller) => new NodeMailbox(node, vault, {} as ReleaseCheck).put({ request: toHex(answerKey(asked)), section: jointSection(caller.member, 0), kind: 'joint', sealed: 'ab' }, caller)
  await t.rejects(say(site!), { code: 'RPC_NOT_FOUND' }, 'nobody has paid')
  t.equal(world.call(researcher, 'anonymization', 'spend', asked).code, 'OK')
  await say(site!)
  await t.rejects(say(other!), { code: 'RPC_NOT_FOUND' }, 'it does not answer')
})

t.test('who leaves a question at the node of another institution is told to ask its own', async (t) => {
  const { node, vault, world } = await scene(t)
  const { researcher } = new DatasetScene(4, TERMS, world)
  for (const member of [1, 2, 3]) world.call(world.institution(member), 'anonymization', 'contribute', { dataset: DATASET, version: 1, persons: 30, original: bytes32('rows') })
  const query = { by: [], where: [], measure: null, sharedBy: null, linkedBy: null }
  const receipt = world.call(researcher, 'anonymization', 'spend', { dataset: DATASET, version: 1, purpose: 'HRESCH', query: queryHash(query), mechanism: 'laplace', epsilon: 1 })
  Object.assign(node.parts.store, { locate: () => ({}), receipt: () => encode(receiptSchema, receipt) })
  const put = () => new NodeMailbox(node, vault, {} as ReleaseCheck).put({ request: toHex(receipt.tx), section: 0, kind: 'question', sealed: toHex(encode(aggregateQuery, query)) }, callerOf(researcher, 'researcher', 2))
  await t.rejects(put(), { code: 'MAILBOX_FORBIDDEN', retryable: true }, 'so that the client asks its next node')
  Object.assign(node.parts.config, { node: 2 })
  await put()
  t.equal((await vault.mailbox.list(receipt.tx)).length, 1)
})

t.test('a vault takes ciphertext from its own institution, and from nobody else', async (t) => {
  const { node, vault, world, patient } = await scene(t)
  const door = new NodeVault(node, vault, {} as Head)
  const { ref, hashes, chunks } = makeBlob(0, 100)
  const [blob, begun] = [toHex(ref.blob), { blob: toHex(ref.blob), size: String(ref.size), chunkRoot: toHex(hashes[0]!) }]
  const physician = world.enroll(1, 'clinician', 'c1')
  world.certify(1, physician.account, 'role', ROLES.physician)
  const strangers = [callerOf(patient, 'patient', 1), callerOf(physician, 'clinician', 1), callerOf(world.enroll(1, 'auditor', 'a'), 'auditor', 1), callerOf(world.institution(2), 'institution', 2)]
  for (const stranger of strangers) await t.rejects(door.begin(begun, stranger), { code: 'RPC_FORBIDDEN' }, stranger.kind)
  t.equal(vault.store.usedBytes, 0n)
  const institution = callerOf(world.institution(1), 'institution', 1)
  t.match(await door.begin(begun, institution), { complete: false })
  await door.putChunk(blob, 0, chunks[0]!, institution)
  t.same((await door.status(blob, institution)).missing, [])
})

t.test('a copy is taken whose decision is committed here and not flushed yet', async (t) => {
  const { node, world, ask, tell } = await scene(t)
  const { request } = ask(world.enroll(2, 'clinician', 'c'))
  const { store } = node.parts
  Object.assign(node.parts, {
    store: { locate: () => undefined }, book: { get: () => ({ status: 'committed', height: 1 }) }, applier: { reached: async () => { Object.assign(node.parts, { store }) } },
  })
  t.match(await tell(2, { kind: 'post', value: { request, section: 0, kind: 'details', sealed: new Uint8Array(9), until: null } }), { kind: 'done' })
})

t.test('blobs are grouped only once no node can go back to a release without groups', async (t) => {
  const { node, vault } = await scene(t)
  const grouped: number[] = []
  for (const protocol of [1, 2, 3]) {
    Object.assign(node.parts.world, { height: 1, view: () => new ContractWorld(4, DEFAULT_PARAMETERS, protocol).state })
    vault.store.tidy = async () => void grouped.push(protocol)
    await vault.tidy(new AbortController().signal)
  }
  t.same(grouped, [3])
})

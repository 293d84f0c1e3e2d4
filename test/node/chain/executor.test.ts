// Goal: a member vouches for a block only if every rule of the chain holds in it, names the rule otherwise, and keeps no trace of it.
// Method: two executors over states in memory; blocks of the one are changed, signed again by their proposer, and given to the other.
import t from 'tap'
import { decodeBlock, decodeHeader, encodeBlock, encodeHeader, headerSigningBytes } from '../../../primitives/block.ts'
import type { BlockHeader } from '../../../primitives/block.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { chainIdOf, genesisAccountId } from '../../../primitives/genesis.ts'
import { merkleRoot } from '../../../primitives/merkle.ts'
import { createSigner, verify } from '../../../primitives/signature.ts'
import type { SignatureItem, Signer } from '../../../primitives/signature.ts'
import type { Transaction } from '../../../primitives/transaction.ts'
import { builtInRegistry, ReplayWindow } from '../../../contracts/index.ts'
import type { Entry } from '../../../consensus/core/message.ts'
import { BlockExecution } from '../../../node/replication/block-execution.ts'
import type { BlockExecutionPorts } from '../../../node/replication/block-execution.ts'
import type { ChainRules } from '../../../node/chain/chain-rules.ts'
import { ChainStore } from '../../../node/chain/chain-store.ts'
import { Executor } from '../../../node/chain/executor.ts'
import { LedgerLogStore } from '../../../node/chain/log-store.ts'
import { recoverTip, writeGenesisState } from '../../../node/chain/load-tip.ts'
import { checkOffered } from '../../../node/repair/proof.ts'
import { TransactionReader } from '../../../node/signatures/transaction-reader.ts'
import type { Ledger } from '../../../state/ledger/ledger.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import { enrolmentOf } from '../../helpers/calls.ts'
import { signerOf, testGenesis } from '../../helpers/contract-world.ts'

const genesis = { ...testGenesis(4), timeMs: BigInt(Date.now()) }
const chain = chainIdOf(genesis)
const by = { account: genesisAccountId(chain, 1), signer: signerOf('operator 1') }
const nodeSigner = (node: number): Signer => signerOf(`node ${node}`)
const verifyBatch = (items: readonly SignatureItem[]): Promise<boolean[]> => Promise.resolve(items.map(({ publicKey, message, signature }) => verify(publicKey, message, signature)))

async function createExecutor(node: number): Promise<Executor> {
  const world = openWorldState(memoryDatabase(), { chain })
  await writeGenesisState(world, genesis, chain)
  const ports = { world, window: new ReplayWindow(), registry: builtInRegistry(), reader: new TransactionReader(chain, verifyBatch), knows: () => false, verifyBatch }
  // Height 0 is read from the state alone: no ledger is asked.
  return new Executor({ chain, node, signer: nodeSigner(node) }, ports, recoverTip(world, new ChainStore(chain, {} as Ledger, world), genesis), 0)
}

function cut(executor: Executor, index: number, transactions: readonly Transaction[]): Uint8Array {
  const outcome = executor.propose(index, 1, genesis.timeMs + BigInt(index), transactions)
  if (!('block' in outcome)) throw new Error('nothing was included')
  executor.adopt(outcome.block)
  return outcome.data
}

/** The block with another header, signed by node 1 again, and with other transactions if given. */
function altered(data: Uint8Array, change: Partial<BlockHeader>, transactions?: readonly Uint8Array[], signer = nodeSigner(1)): Uint8Array {
  const block = decodeBlock(data)
  const leaves = transactions ?? block.transactions
  const header = encodeHeader({ ...decodeHeader(block.header), ...(transactions === undefined ? {} : { txRoot: merkleRoot(leaves), count: leaves.length }), ...change })
  return encodeBlock({ header, signature: signer.sign(headerSigningBytes(chain, header)), transactions: [...leaves] })
}

const enrolment = (): Transaction => enrolmentOf(chain, by).transaction
const junk = new Uint8Array(32).fill(7)

t.test('a sound block executes to the root its proposer signed, on another node', async (t) => {
  const [leader, follower] = await Promise.all([createExecutor(1), createExecutor(2)])
  for (let index = 1; index <= 3; index++) t.equal(follower.execute({ index, term: 1, data: cut(leader, index, [enrolment(), enrolment()]) }), undefined)
  t.equal(toHex(follower.tip.layer!.root), toHex(leader.tip.layer!.root))
  t.equal(toHex(follower.tip.hash), toHex(leader.tip.hash))
})

t.test('a block that breaks a rule is refused by name and leaves no trace', async (t) => {
  const [leader, follower] = await Promise.all([createExecutor(1), createExecutor(2)])
  const transaction = enrolment()
  const data = cut(leader, 1, [transaction])
  const stranger = createSigner(junk)
  const foreign = enrolmentOf(chain, { account: by.account, signer: stranger }).transaction
  const resigned = decodeBlock(data).transactions[0]!.slice()
  resigned[resigned.length - 1]! ^= 1
  const cases: readonly (readonly [string, Uint8Array, string, RegExp])[] = [
    ['another height', altered(data, { height: 2n }), 'BLOCK_INVALID', /heights ascend/],
    ['another parent', altered(data, { parent: junk }), 'BLOCK_INVALID', /parent/],
    ['another term', altered(data, { term: 2 }), 'BLOCK_INVALID', /term/],
    ['a time before its parent', altered(data, { timeMs: genesis.timeMs - 1n }), 'BLOCK_INVALID', /time/],
    ['another history', altered(data, { historyRoot: junk }), 'BLOCK_INVALID', /history/],
    ['another member set', altered(data, { memberSet: junk }), 'BLOCK_INVALID', /member set/],
    ['other parameters', altered(data, { parameters: junk }), 'BLOCK_INVALID', /parameters/],
    ['another chain', altered(data, { chain: junk }), 'BLOCK_INVALID', /chain/],
    ['a proposer that is no voter', altered(data, { proposer: 9 }), 'BLOCK_INVALID', /voter/],
    ['a header signed by another node', altered(data, {}, undefined, nodeSigner(3)), 'BLOCK_INVALID', /signature/],
    ['another transaction root', altered(data, { txRoot: junk }), 'BLOCK_INVALID', /transaction root/],
    ['another state root', altered(data, { stateRoot: junk }), 'ROOT_MISMATCH', /./],
    ['another event root', altered(data, { eventRoot: junk }), 'ROOT_MISMATCH', /./],
    ['a transaction twice', altered(data, {}, [transaction.bytes, transaction.bytes]), 'BLOCK_INVALID', /TX_REPLAYED/],
    ['a transaction with a wrong signature', altered(data, {}, [resigned]), 'BLOCK_INVALID', /signature/],
    ['a transaction signed by a stranger', altered(data, {}, [foreign.bytes]), 'BLOCK_INVALID', /SIGNER_NOT_ACTIVE/],
    ['a transaction that has expired', altered(data, {}, [enrolmentOf(chain, by, 'service', { validUntil: genesis.timeMs - 1n }).transaction.bytes]), 'BLOCK_INVALID', /TX_EXPIRED/],
    ['no bytes of a block', junk, 'CODEC_', /./],
  ]
  for (const [what, bytes, code, rule] of cases) {
    const refused = follower.execute({ index: 1, term: 1, data: bytes })
    t.ok(code.endsWith('_') ? refused?.code.startsWith(code) : refused?.code === code, `${what}: ${refused?.code}`)
    t.match(JSON.stringify(refused?.error.details) + String(refused?.error.message), rule, what)
    t.equal(follower.executedIndex, 0)
  }
  t.equal(follower.execute({ index: 1, term: 1, data }), undefined, 'the sound block still executes')
})

t.test('a refusal speaks against a block only when no liar can bring it about with a sound one', async (t) => {
  const [leader, liar, follower] = await Promise.all([createExecutor(1), createExecutor(3), createExecutor(2)])
  const [first, second] = [cut(leader, 1, [enrolment()]), cut(leader, 2, [enrolment()])]
  const condemned = (index: number, data: Uint8Array, term = 1): boolean => {
    t.ok(follower.execute({ index, term, data }))
    return follower.condemnsBlock({ index, term, data })
  }
  t.ok(condemned(1, altered(first, { stateRoot: junk })))
  t.notOk(condemned(1, altered(first, {}, undefined, nodeSigner(3))), 'its proposer\'s signature is changed')
  t.notOk(condemned(1, first, 2), 'it comes in another term')
  const other = { index: 1, term: 1, data: cut(liar, 1, [enrolment()]) }
  t.equal(follower.execute(other), undefined)
  t.notOk(condemned(2, second), 'it comes upon another block, which may give way')
  follower.take(other)
  t.ok(condemned(2, second), 'a committed one does not: this node is the odd one out')
})

t.test('a block does what it says itself, whatever kind its leader gives the entry', async (t) => {
  const [leader, follower] = await Promise.all([createExecutor(1), createExecutor(2)])
  const entry: Entry = { index: 1, term: 1, kind: 'reconfiguration', data: cut(leader, 1, [enrolment()]) }
  const kept: unknown[] = []
  const ledger = { lastHeight: () => 0, append: (batch: unknown) => Promise.resolve(void kept.push(batch)) } as unknown as Ledger
  await new LedgerLogStore(ledger, (data) => follower.describe(data)).append({ hardState: undefined, truncateFrom: undefined, entries: [entry], refusals: [] })
  t.match(kept, [{ entries: [{ height: 1, kind: /^normal$/ }] }], 'a restart would take what stands before a change for committed')
  t.equal(follower.execute(entry), undefined)
  const rules = { chain, knows: () => true, keysOf: () => [nodeSigner(1).publicKey] } as unknown as ChainRules
  t.equal(checkOffered(entry, rules).entry.kind, 'normal', 'nor is a member believed that a repair asks')
  const activation = altered(entry.data, { eventRoot: junk }, [])
  t.equal(checkOffered({ ...entry, data: activation }, rules).entry.kind, 'change')
})

t.test('the clock is waited for when a voter signed the time, and nobody stops a node with a block that none did', async (t) => {
  const [leader, follower] = await Promise.all([createExecutor(1), createExecutor(2)])
  const first = { kind: 'block', index: 1, term: 1, data: cut(leader, 1, [enrolment()]) } as const
  const data = cut(leader, 2, [enrolment()])
  const far = { timeMs: genesis.timeMs + 86_400_000n }
  const time = { nowMs: Number(genesis.timeMs), monotonicMs: 0, stepMs: 0 }
  const blamed: number[] = []
  const onLeaderAhead = (_aheadMs: number, proposer: number): void => {
    blamed.push(proposer)
    time.nowMs += 86_400_000
  }
  const execution = new BlockExecution({ patienceMs: 1_000 }, { executor: follower, mempool: { size: 0 }, book: { included: () => undefined }, clock: { nowMs: () => time.nowMs, monotonicMs: () => (time.monotonicMs += time.stepMs) }, onLeaderAhead } as unknown as BlockExecutionPorts)
  const prepared = (bytes: Uint8Array): { isDone: boolean; readonly done: Promise<void> } => {
    const state = { isDone: false, done: execution.prepare({ ...first, index: 2, data: bytes }, new AbortController().signal).then(() => { state.isDone = true }) }
    return state
  }
  const [unsigned, signed] = [prepared(altered(data, far, undefined, nodeSigner(3))), prepared(altered(data, far))]
  time.stepMs = 2_000
  await new Promise((resolve) => setTimeout(resolve, 100))
  time.stepMs = 0
  t.notOk(unsigned.isDone, 'a block below may change the voters')
  t.same(blamed, [], 'until then nobody is named: a liar may have written the name')
  t.equal(execution.execute(first), undefined)
  await unsigned.done
  t.match(execution.execute({ ...first, index: 2, data: altered(data, far, undefined, nodeSigner(3)) }), { code: 'BLOCK_INVALID' })
  t.notOk(signed.isDone)
  execution.truncate(2)
  await signed.done
  t.pass('nor does the wait outlast the block: what takes its place would never execute')
  const again = prepared(altered(data, far))
  time.stepMs = 2_000
  await again.done
  t.same(blamed, [1], 'after a while who cut the block is named')
})

t.test('truncating drops executed blocks, and another one takes their place', async (t) => {
  const [leader, other, follower] = await Promise.all([createExecutor(1), createExecutor(3), createExecutor(2)])
  const [first, lost] = [enrolment(), enrolment()]
  const ground = cut(leader, 1, [first])
  t.equal(other.execute({ index: 1, term: 1, data: ground }), undefined)
  for (const data of [ground, cut(leader, 2, [lost])].entries()) t.equal(follower.execute({ index: data[0] + 1, term: 1, data: data[1] }), undefined)
  t.same(follower.truncate(2).map(({ height }) => height), [2], 'the dropped block is handed back for the mempool')
  t.equal(follower.executedIndex, 1)
  t.equal(follower.execute({ index: 2, term: 1, data: cut(other, 2, [lost, enrolment()]) }), undefined, 'what the dropped block held may come again')
  t.equal(toHex(follower.tip.hash), toHex(other.tip.hash))
})

t.test('a proposer passes over what cannot stand in a block, and cuts nothing when nothing can', async (t) => {
  const leader = await createExecutor(1)
  const expired = enrolmentOf(chain, by, 'service', { validUntil: genesis.timeMs - 1n }).transaction
  const sound = enrolment()
  const outcome = leader.propose(1, 1, genesis.timeMs, [expired, sound])
  t.match(outcome.dropped, [{ code: /^TX_EXPIRED$/ }])
  t.same('block' in outcome && outcome.block.transactions, [sound])
  if ('block' in outcome) leader.discard(outcome.block)
  t.notOk('block' in leader.propose(1, 1, genesis.timeMs, [expired]))
  t.equal(leader.executedIndex, 0)
})

t.test('a header that was checked ahead of execution counts as signed only if it was', async (t) => {
  const [leader, follower] = await Promise.all([createExecutor(1), createExecutor(2)])
  const sound = { index: 1, term: 1, data: cut(leader, 1, [enrolment()]) }
  const forged = { ...sound, data: altered(sound.data, {}, undefined, nodeSigner(2)) }
  await Promise.all([follower.prepare(sound), follower.prepare(forged)])
  t.equal(follower.execute(forged)?.code, 'BLOCK_INVALID')
  t.equal(follower.execute(sound), undefined)
})

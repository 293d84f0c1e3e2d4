// Goal: what a client has verified of a recovery binds the nodes it asks afterwards.
// Method: a small chain of real signatures that a recovery cuts off, and a node that was left out of it and goes on showing the old one.
import t from 'tap'
import { institutionAccount } from '../../client/account.ts'
import { checkCheckpoint, getCheckpoint } from '../../client/actions/get-checkpoint.ts'
import { getProof } from '../../client/actions/get-proof.ts'
import { getStateProof } from '../../client/actions/get-state-proof.ts'
import { waitForReceipt } from '../../client/actions/wait-for-receipt.ts'
import { certifiersOf, chainFromGenesis, type Chain } from '../../client/chain.ts'
import { createClient, withTransport, type Client } from '../../client/create-client.ts'
import type { Transport } from '../../client/transports/transport.ts'
import { blockHashOf, decodeHeader, encodeHeader } from '../../primitives/block.ts'
import { toHex } from '../../primitives/bytes.ts'
import { attestationBytes } from '../../primitives/certificate.ts'
import { encode } from '../../primitives/codec.ts'
import { memberSetLink, setAfter } from '../../primitives/member-history.ts'
import { memberSetHash } from '../../primitives/member-set.ts'
import { encodeProofText } from '../../primitives/proof-bundle.ts'
import { finalitySchema, receiptBundle, type Finality, type ReceiptBundle } from '../../primitives/receipt.ts'
import { stateBundle } from '../../primitives/state-bundle.ts'
import { attesterOf, bytes32 } from '../../docs/reference/spec/sample-chain.ts'
import { ChangingChain, KNOWN, setOf } from '../helpers/changing-chain.ts'

const old = new ChangingChain(7, [[5, setOf(1, 2, 3, 5)], [6, setOf(1, 2, 3, 5, 6)]])
const recovery = old.recovery(2, 3)

function finality(height: number, certified: number): Finality {
  const { header } = old.block(certified)
  return { certificate: old.certificate(certified), descendant: height === certified ? null : { header, path: old.historyPath(height, certified) } }
}
function receiptAt(height: number, certified = height): ReceiptBundle {
  const { receipt } = old.bundle({ receiptAt: height, certified })
  return { v: 1, chain: old.chain, receipt: receipt!.receipt, position: 0, path: receipt!.path, header: old.block(height).header, height: BigInt(height), finality: finality(height, certified) }
}

/** A client with what it knows, and a node that proves the block at `height` of the old epoch whatever it is asked for. */
function clientOf(chain: Chain, height: number, certified = height): Client {
  const { state } = old.bundle({ stateAt: height, certified })
  const answers: Readonly<Record<string, unknown>> = {
    tx_wait: { status: 'final', final: true },
    tx_receipt: { bundle: toHex(encode(receiptBundle, receiptAt(height, certified))) },
    chain_proof: { proof: toHex(encode(stateBundle, { v: 1, chain: old.chain, key: KNOWN[0], value: KNOWN[1], header: old.block(height).header, finality: finality(height, certified), proof: state!.proof })) },
    chain_bundle: { bundle: encodeProofText(old.bundle({ receiptAt: height, stateAt: height, certified })) },
    chain_members: { links: [5, 6].map((at) => toHex(encode(memberSetLink, old.link(at)))) },
  }
  const transport: Transport = { name: 'left out', nodes: () => [transport], close: () => Promise.resolve(), bytes: () => Promise.reject(new Error('not asked for')), request: (method) => Promise.resolve(answers[method]) }
  return createClient({ transport, chain, account: institutionAccount(chain.id, 1, bytes32('operator 1')) })
}

t.test('a block that a known recovery gave up is not taken for final', async (t) => {
  const chain = chainFromGenesis(old.genesis)
  t.ok(chain.follow([recovery]))
  const code = 'CLIENT_BLOCK_SUPERSEDED'
  const asked = (client: Client, height: number): Promise<unknown>[] => [waitForReceipt(client, bytes32(`tx ${height}`)), getStateProof(client, { key: KNOWN[0] }), getProof(client, { transaction: bytes32(`tx ${height}`), state: { key: KNOWN[0] } })]
  for (const answer of asked(clientOf(chain, 3), 3)) await t.rejects(answer, { code, details: { height: 3, epoch: 0, newest: 1 } })
  for (const answer of asked(clientOf(chain, 7), 7)) await t.rejects(answer, { code }, 'nor by voters who came after it')
  for (const answer of asked(clientOf(chain, 1, 2), 1)) await t.resolves(answer, 'what the recovery kept stays')
  for (const answer of asked(clientOf(chainFromGenesis(old.genesis), 3), 3)) await t.resolves(answer, 'who knows of no recovery cannot tell')
  const beside = chainFromGenesis(old.genesis)
  beside.follow([old.recovery(2, 3, bytes32('the block 2 of whom was left'))])
  for (const answer of asked(clientOf(beside, 2), 2)) await t.rejects(answer, { code }, 'another block of the height that the recovery went on from')
  for (const answer of asked(clientOf(chain, 2), 2)) await t.resolves(answer)
  t.throws(() => certifiersOf(chain, receiptAt(3)), { code }, 'as custodians ask for permits')
})

t.test('a checkpoint that a recovery gave up is told as that, and no fraud', async (t) => {
  const set = setAfter(recovery)
  const memberSet = memberSetHash(old.chain, set)
  const header = encodeHeader({ ...decodeHeader(old.block(3).header), epoch: 1, memberSet })
  const content = { ...old.block(3).attestation, epoch: 1, block: blockHashOf(old.chain, header), memberSet }
  const certificate = { content, signatures: [1, 2].map((node) => ({ node, signature: attesterOf(node).sign(attestationBytes(old.chain, content)) })) }
  const block = { header: toHex(header), finality: toHex(encode(finalitySchema, { certificate, descendant: null })) }
  const client = clientOf(chainFromGenesis(old.genesis), 3)
  const answers: Readonly<Record<string, unknown>> = { chain_head: { final: { height: 3 } }, chain_block: block, chain_members: { links: [toHex(encode(memberSetLink, recovery))] } }
  const after = withTransport(client, { ...client.transport, request: (method) => Promise.resolve(answers[method]) })
  await t.rejects(checkCheckpoint(after, { height: 3, hash: old.block(3).hash, epoch: 0 }), { code: 'CLIENT_BLOCK_SUPERSEDED', details: { height: 3, epoch: 0, newest: 1 } })
  await t.rejects(checkCheckpoint(after, { height: 3, hash: old.block(3).hash, epoch: 1 }), { code: 'CLIENT_HISTORY_FORKED' }, 'within one epoch it is fraud')
  t.match(await getCheckpoint(after), { height: 3, epoch: 1 })
})

t.test('the time limit for a proof holds for the changes of members as well', async (t) => {
  const client = clientOf(chainFromGenesis(old.genesis), 7)
  const limits: unknown[] = []
  const transport: Transport = { ...client.transport, request: (method, params, options) => { limits.push([method, options?.timeoutMs]); return client.transport.request(method, params) } }
  await getStateProof(withTransport(client, transport), { key: KNOWN[0] }, { timeoutMs: 5 })
  t.same(limits, [['chain_proof', 5], ['chain_members', 5]])
})

t.test('a recovery counts for more than any number of changes that it gave up', async (t) => {
  const chain = chainFromGenesis(old.genesis)
  t.ok(chain.follow([old.link(5)]))
  t.ok(chain.follow([recovery]), 'one step in place of another')
  t.equal(chain.members.epoch, 1)
  t.notOk(chain.follow([old.link(5), old.link(6)]), 'more steps, of the epoch before')
  t.notOk(chain.follow([]))
  t.equal(chain.members.epoch, 1)
})

t.test('changes that contradict known ones of the same epoch are refused', async (t) => {
  const chain = chainFromGenesis(old.genesis)
  chain.follow([old.link(5)])
  const fork = new ChangingChain(7, [[4, setOf(1, 2, 3, 6)], [6, setOf(1, 2, 3, 5, 6)]])
  t.throws(() => chain.follow([fork.link(4), fork.link(6)]), { code: 'CLIENT_HISTORY_FORKED', details: { epoch: 0 } })
  t.equal(chain.periods.length, 2)
  t.ok(chain.follow([old.link(5), old.link(6)]))
  t.equal(chain.members.voters.length, 5)
})

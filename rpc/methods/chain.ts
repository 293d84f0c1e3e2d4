import { Type } from 'typebox'
import { rpcError } from '../refuse.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF, SAMPLE_TIME_MS } from '../samples.ts'
import { callerOf } from '../signed.ts'
import { accountId, auth, consentId, hash, height, hexUpTo, oneOf, recordId, transactionId } from '../schema.ts'
import { STATE_KEYS_MAX } from '../../primitives/state-bundle.ts'
import { block, chainHead, chainInfo, memberLinks, proofBundle, stateProof, stateProofs } from '../shapes/chain.ts'
import type { Block, ChainHead, ChainInfo, MemberLinks, ProofBundleText, StateProof, StateProofs } from '../shapes/chain.ts'
import type { Caller } from '../ports.ts'

export type BlockSelector = { readonly height: number } | { readonly hash: string } | 'committed' | 'final'

export interface ChainReader {
  info(): Promise<ChainInfo>
  head(): Promise<ChainHead> | ChainHead
  /** With `bodies` transactions and receipts too; the caller has been checked for a member role by then. */
  block(selector: BlockSelector, bodies: boolean): Promise<Block>
  /** Inclusion or absence proof of a state key at the newest final height or at `atHeight`. */
  proof(query: { readonly key: string; readonly atHeight: number | null }, caller: Caller): Promise<StateProof>
  /** Of the first keys as many as fit into an answer. */
  proofs(keys: readonly string[], caller: Caller): Promise<StateProofs>
  /**
   * One file with the receipt of a transaction, the proof of a state key, or both, and all that leads from genesis (or the block with the hash `checkpoint`) to the certificate.
   * Throws `RPC_NOT_FOUND`, or `RPC_UNAVAILABLE` while the blocks are not final.
   */
  bundle(query: { readonly transaction: string | null; readonly key: string | null; readonly checkpoint: string | null }, caller: Caller | undefined): Promise<ProofBundleText>
  /** The steps from the genesis set of voters to the newest that is final. */
  memberLinks(): Promise<MemberLinks>
  /** State key of a thing a caller can name without knowing the key layout. */
  keyOf(thing: { readonly kind: 'account' | 'consent' | 'record' | 'member'; readonly id: string }): string
}

/** What the methods of this namespace need from the node. */
export interface ChainPorts {
  readonly chain: ChainReader
}

const defineMethod = methodDefiner<ChainPorts>()

const summary = {
  height: 1042, hash: SAMPLE.block, parent: SAMPLE.parent, term: 7, epoch: 0, timeMs: SAMPLE_TIME_MS, proposer: 2, transactions: 12,
  stateRoot: SAMPLE.root, txRoot: SAMPLE.hash, eventRoot: SAMPLE.hash, final: true,
}

const chainInfoMethod = defineMethod({
  name: 'chain_info',
  summary: 'Returns the id, genesis, versions and size of the chain.',
  params: {},
  result: chainInfo,
  errors: [],
  examples: [{ name: 'info', params: {}, result: { chain: SAMPLE.chain, epoch: 0, genesis: SAMPLE.bytes, versions: { software: '0.1.0', rpc: 1, wire: 1, storage: 1 }, members: 4, nodes: 4, certificateQuorum: 3, asOf: SAMPLE_AS_OF } }],
  access: 'public',
  rateClass: 'read',
  handle: (ports) => ports.chain.info(),
})

const chainHeadMethod = defineMethod({
  name: 'chain_head',
  summary: 'Returns the latest committed block and the latest final block.',
  params: {},
  result: chainHead,
  errors: [],
  examples: [{ name: 'head', params: {}, result: { committed: { ...summary, final: false }, final: { height: 1041, hash: SAMPLE.parent }, asOf: SAMPLE_AS_OF } }],
  access: 'public',
  rateClass: 'read',
  handle: (ports) => ports.chain.head(),
})

const chainBlock = defineMethod({
  name: 'chain_block',
  summary: 'Returns the header and certificate of a committed block, and optionally its body.',
  description: 'Select the block by `height`, `hash` or `newest`. The default is the latest committed block. `bodies` requires a request signed by an institution account.',
  params: {
    height: Type.Optional(height), hash: Type.Optional(hash('block hash')), newest: Type.Optional(oneOf(['committed', 'final'])),
    bodies: Type.Optional(Type.Boolean({ description: 'include transactions and receipts' })), auth: Type.Optional(auth),
  },
  result: block,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN'],
  examples: [{ name: 'header by height', params: { height: 1042 }, result: { summary, header: SAMPLE.bytes, signature: SAMPLE.signature, finality: SAMPLE.bytes, transactions: null, receipts: null, asOf: SAMPLE_AS_OF } }],
  access: 'public',
  rateClass: 'heavy',
  handle: (ports, { height: atHeight, hash: ofHash, newest, bodies = false }, { caller }) => {
    const named = [atHeight, ofHash, newest].filter((each) => each !== undefined).length
    if (named > 1) throw rpcError('RPC_PARAMS_INVALID', 'a block is named in one way', { issues: [{ path: '/params', message: 'give one of height, hash and newest' }] })
    if (bodies && caller === undefined) throw rpcError('RPC_UNAUTHENTICATED', 'block bodies need a signed request')
    if (bodies && caller?.kind !== 'institution') throw rpcError('RPC_FORBIDDEN', 'block bodies are for members')
    const selector = atHeight !== undefined ? { height: atHeight } : ofHash !== undefined ? { hash: ofHash } : (newest ?? 'committed')
    return ports.chain.block(selector, bodies)
  },
})

const chainProof = defineMethod({
  name: 'chain_proof',
  summary: 'Proves the value of a state key, or its absence.',
  description: 'Pass the key itself, or the account, consent or record that it belongs to. The proof verifies offline against the members in genesis. Any account may get proofs of members and accounts. A patient and the patient\'s institution may get proofs of the patient\'s records and consents. A grantee may get a proof of its consent, and a permit holder of the permitted sections. An account may get proofs of the rows stored under its id. Institutions may get proofs of everything.',
  params: { key: Type.Optional(hexUpTo(512, 'state key')), account: Type.Optional(accountId), consent: Type.Optional(consentId), record: Type.Optional(recordId), atHeight: Type.Optional(height), auth },
  result: stateProof,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'PROOF_HEIGHT_UNAVAILABLE', 'RPC_UNAVAILABLE', 'NO_QUORUM'],
  examples: [{ name: 'of a consent', params: { consent: SAMPLE.consent, auth: SAMPLE.auth }, result: { key: SAMPLE.bytes, value: SAMPLE.bytes, presence: 'present', height: 1041, proof: SAMPLE.bytes, asOf: SAMPLE_AS_OF } }],
  access: 'signed',
  rateClass: 'heavy',
  handle: (ports, { atHeight, ...subject }, context) => {
    const keys = keysOf(ports, subject)
    const [key] = keys
    if (keys.length !== 1 || key === undefined) throw rpcError('RPC_PARAMS_INVALID', 'one thing is proven at a time', { issues: [{ path: '/params', message: 'give one of key, account, consent and record' }] })
    return ports.chain.proof({ key, atHeight: atHeight ?? null }, callerOf(context))
  },
})

const chainProofs = defineMethod({
  name: 'chain_proofs',
  summary: 'Proves the values or absence of several state keys at one height.',
  description: 'Institutions use this to check many consents at once. Readers may use it for the sections that their permit names, and any account for accounts, attributes and members. One certificate covers all keys. The result includes as many keys as fit, starting with the first.',
  params: { keys: Type.Array(hexUpTo(512, 'state key'), { minItems: 1, maxItems: STATE_KEYS_MAX }), auth },
  result: stateProofs,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'RPC_UNAVAILABLE', 'NO_QUORUM'],
  examples: [{ name: 'two keys', params: { keys: [SAMPLE.bytes, SAMPLE.hash], auth: SAMPLE.auth }, result: { height: 1041, proven: 2, proof: SAMPLE.bytes, asOf: SAMPLE_AS_OF } }],
  access: 'signed',
  rateClass: 'heavy',
  handle: (ports, { keys }, context) => ports.chain.proofs(keys, callerOf(context)),
})

interface Subject { readonly key?: string; readonly account?: string; readonly consent?: string; readonly record?: string }

/** State keys of the things a caller named. */
function keysOf(ports: ChainPorts, { key, account, consent, record }: Subject): string[] {
  return [
    ...(key === undefined ? [] : [key]),
    ...(account === undefined ? [] : [ports.chain.keyOf({ kind: 'account', id: account })]),
    ...(consent === undefined ? [] : [ports.chain.keyOf({ kind: 'consent', id: consent })]),
    ...(record === undefined ? [] : [ports.chain.keyOf({ kind: 'record', id: record })]),
  ]
}

const chainBundle = defineMethod({
  name: 'chain_bundle',
  summary: 'Returns one file that proves a transaction, a state key or both offline.',
  description: 'The file holds the receipt of `transaction`, a proof for one of `key`, `account`, `consent` and `record`, the certificate, and every membership change from genesis to that certificate. The access rules of `chain_proof` apply. If `checkpoint` names a final block that the verifier trusts, the proof starts there. Save the text byte for byte, and check it with `stele verify proof`.',
  params: {
    transaction: Type.Optional(transactionId), key: Type.Optional(hexUpTo(512, 'state key')), account: Type.Optional(accountId), consent: Type.Optional(consentId), record: Type.Optional(recordId),
    checkpoint: Type.Optional(hash('hash of a final block')), auth: Type.Optional(auth),
  },
  result: proofBundle,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'RPC_UNAVAILABLE', 'NO_QUORUM'],
  examples: [{ name: 'of a transaction', params: { transaction: SAMPLE.transaction }, result: { bundle: '{"certified":{}}\n', certified: 1042, asOf: SAMPLE_AS_OF } }],
  access: 'public',
  rateClass: 'heavy',
  handle: (ports, { transaction, checkpoint, ...subject }, { caller }) => {
    const keys = keysOf(ports, subject)
    if (keys.length > 1 || (keys.length === 0 && transaction === undefined)) throw rpcError('RPC_PARAMS_INVALID', 'there is nothing to prove, or too much', { issues: [{ path: '/params', message: 'give transaction, or one of key, account, consent and record, or both' }] })
    if (keys.length === 1 && caller === undefined) throw rpcError('RPC_UNAUTHENTICATED', 'state is proven to signed requests')
    return ports.chain.bundle({ transaction: transaction ?? null, key: keys[0] ?? null, checkpoint: checkpoint ?? null }, caller)
  },
})

const chainMembers = defineMethod({
  name: 'chain_members',
  summary: 'Returns every membership change since genesis, each certified by the previous voters.',
  params: {},
  result: memberLinks,
  errors: [],
  examples: [{ name: 'no change yet', params: {}, result: { links: [], asOf: SAMPLE_AS_OF } }],
  access: 'public',
  rateClass: 'heavy',
  handle: (ports) => ports.chain.memberLinks(),
})

export const chainMethods = [chainInfoMethod, chainHeadMethod, chainBlock, chainProof, chainProofs, chainBundle, chainMembers] as const

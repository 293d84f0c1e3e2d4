import { fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { stops } from '../../primitives/outage.ts'
import { startOf } from '../../primitives/member-history.ts'
import { encodeProofText } from '../../primitives/proof-bundle.ts'
import type { ProofBundle } from '../../primitives/proof-bundle.ts'
import type { Caller } from '../../rpc/ports.ts'
import { findHeight } from '../../state/db/indexes.ts'
import type { Location } from '../../state/db/keyspace.ts'
import type { ChainStore, StoredBlock } from '../chain/chain-store.ts'
import { mayProveAll } from './proof-rights.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import type { NodeView } from './node-view.ts'
import { lookupFailed } from './pruned-lookups.ts'

type ProofBundleNode = NodeView<'outage' | 'applier' | 'book' | 'clock' | 'maker' | 'rules' | 'store' | 'world'>

/** How long a proof waits for the block it shows to become final, in ms. */
const FINAL_WAIT_MS = 5_000
/** How often a wait for finality looks for an outage. */
const OUTAGE_CHECK_MS = 250

export interface BundleQuery { readonly transaction: string | null; readonly key: string | null; readonly checkpoint: string | null }

/** Waits until a block is final. Throws `RPC_UNAVAILABLE` (retryable) when that takes too long, and `NO_QUORUM` when it cannot happen. */
export async function certifiedAt({ store, outage }: Pick<NodeParts, 'outage' | 'store'>, height: number): Promise<NonNullable<ReturnType<ChainStore['certifiedAt']>>> {
  for (let waitedMs = 0; waitedMs < FINAL_WAIT_MS; waitedMs += OUTAGE_CHECK_MS) {
    const certified = await store.whenCertified(height, OUTAGE_CHECK_MS)
    if (certified !== undefined) return certified
    const found = outage.current
    if (found !== undefined && stops(found, 'finality')) throw new SteleError({ code: 'NO_QUORUM', message: 'too few nodes work to make the newest block final', details: { height }, retryable: true })
  }
  throw new SteleError({ code: 'RPC_UNAVAILABLE', message: 'the newest block is not final yet', details: { height }, retryable: true })
}

/** Puts together everything that proves a transaction or a state key offline. Throws `RPC_NOT_FOUND` or `RPC_UNAVAILABLE`. */
export async function bundleOf(node: ProofBundleNode, query: BundleQuery, caller: Caller | undefined): Promise<{ readonly text: string; readonly certified: number }> {
  const { store, rules } = node.parts
  const location = query.transaction === null ? null : await locate(node, query.transaction)
  if (query.key !== null && (caller === undefined || !(await mayProveAll(node, [fromHex(query.key)], caller)))) notFound('there is no such thing, or it is not for the caller to know')
  // Value, proof and height are taken in one turn: they belong to one state.
  const state = query.key === null ? null : stateAt(node, query.key)
  const pinned = query.checkpoint === null ? null : blockWithHash(node, query.checkpoint)
  const { certificate, block } = await certifiedAt(node.parts, Math.max(location?.height ?? 0, state?.height ?? 0, pinned?.height ?? 0))
  const earlier = (height: number): { readonly header: Uint8Array; readonly path: Uint8Array[] } | null =>
    height === block.height ? null : { header: store.block(height)!.envelope.header, path: store.historyPath(height, block.height) }
  const bundle: ProofBundle = {
    v: 1, chain: rules.chain, links: await linksFrom(node, pinned?.height, block.height), certified: { header: block.envelope.header, certificate },
    start: pinned === null ? null : { header: pinned.envelope.header, set: rules.membersAt(pinned.height), path: earlier(pinned.height)?.path ?? [] },
    receipt: location === null ? null : { block: earlier(location.height), position: location.position, ...await store.provenReceipt(location) },
    state: state === null ? null : { block: earlier(state.height), key: state.key, value: state.value, proof: state.proof },
  }
  return { text: encodeProofText(bundle), certified: block.height }
}

/** The changes of members above a pinned block, or since genesis. */
async function linksFrom({ parts: { maker } }: ProofBundleNode, pinned = 0, height: number): Promise<ProofBundle['links']> {
  return (await maker.memberSetLinks(height)).filter((link) => startOf(link) > pinned)
}

function notFound(what: string): never {
  throw new SteleError({ code: 'RPC_NOT_FOUND', message: what })
}

async function locate({ parts: { store, book, applier } }: ProofBundleNode, id: string): Promise<Location> {
  const seen = book.get(id)
  if (seen !== undefined && 'height' in seen && seen.status !== 'included') await applier.reached(seen.height)
  const location = store.locate(fromHex(id))
  if (location === undefined) throw lookupFailed(store, 'no committed block holds this transaction')
  return location
}

function stateAt({ parts: { world, store } }: ProofBundleNode, hex: string): { readonly height: number; readonly key: Uint8Array; readonly value: Uint8Array | null; readonly proof: NonNullable<ProofBundle['state']>['proof'] } {
  const key = fromHex(hex)
  const view = world.view()
  if (store.height === 0) throw new SteleError({ code: 'RPC_UNAVAILABLE', message: 'no block has been committed yet', retryable: true })
  const { value, proof } = view.prove(key)
  return { height: store.height, key, value: value ?? null, proof }
}

function blockWithHash({ parts: { world, store } }: ProofBundleNode, hash: string): StoredBlock {
  const height = findHeight(world.rows(), fromHex(hash))
  const block = height === undefined ? undefined : store.block(height)
  if (block === undefined || toHex(block.hash) !== hash) throw lookupFailed(store, 'there is no committed block with the hash of the checkpoint')
  return block
}

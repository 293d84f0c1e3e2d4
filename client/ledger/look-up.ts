/** Finds a block by its height or by one of its transactions. It never asks for a block's body. */
import { toHex } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode, type SteleError } from '../../primitives/error.ts'
import { finalitySchema, receiptBundle } from '../../primitives/receipt.ts'
import { withTransport, type Client } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import type { RequestOptions } from '../transports/transport.ts'
import type { BlockQuery } from './query.ts'
import { ONE_TRY, updateMembers } from './update-members.ts'
import { verifyBlock, verifyTransaction } from './verified-block.ts'
import type { VerifiedBlock, VerifiedTransaction } from './verified-block.ts'

/** Why there is no block to show. If the nodes differ, the earliest in this list is reported. */
const REASONS = ['superseded', 'invalid', 'notFinal', 'pruned', 'notFound'] as const
type Reason = (typeof REASONS)[number]

/** A node that lacks the start of the chain cannot tell whether a transaction is in there. */
const MAYBE_PRUNED = 'maybePruned'

/** A verified block, or the reason why there is none. Height 0 is the genesis, which has no block. */
export type BlockLookup =
  | { readonly kind: Reason | 'genesis' }
  | {
      readonly kind: 'verified'
      readonly block: VerifiedBlock
      readonly transaction?: VerifiedTransaction
      /** Set if another node's answer failed verification. */
      readonly hadInvalidAnswer?: boolean
    }

/** Asks one node after another for a block, until an answer verifies. Throws if no node answers. */
export async function lookUpBlock(
  client: Client,
  query: BlockQuery,
  options: RequestOptions = {},
): Promise<BlockLookup> {
  if ('height' in query && query.height === 0) return { kind: 'genesis' }
  const request = { ...ONE_TRY, ...options }
  await updateMembers(client, request)
  const reasons = new Set<BlockLookup['kind'] | typeof MAYBE_PRUNED>()
  let failure: unknown
  for (const transport of client.transport.nodes()) {
    const node = withTransport(client, transport)
    try {
      const answer =
        'height' in query
          ? await fetchByHeight(node, query.height, request)
          : await fetchByTransaction(node, toHex(query.transaction), request)
      if (answer.kind === 'verified') return { ...answer, hadInvalidAnswer: reasons.has('invalid') }
      reasons.add(answer.kind)
    } catch (error) {
      options.signal?.throwIfAborted()
      const reason = classifyError(error)
      if (reason === undefined) failure = error
      else reasons.add(reason)
    }
  }
  const kind = REASONS.find((reason) => reasons.has(reason))
  if (kind !== undefined) return { kind }
  if (reasons.has(MAYBE_PRUNED)) return { kind: 'pruned' }
  throw failure
}

async function fetchByHeight(
  node: Client,
  height: number,
  options: RequestOptions,
): Promise<BlockLookup> {
  const answer = await node.call('chain_block', { height }, options)
  // A node may have a final block in its archive, but no longer the path to a certificate.
  if (answer.finality === null) return { kind: answer.summary.final ? 'pruned' : 'notFinal' }
  const finality = decode(finalitySchema, bytesOf('finality', answer.finality))
  const block = verifyBlock(node.chain, bytesOf('header', answer.header), finality)
  return block.height === height ? { kind: 'verified', block } : { kind: 'invalid' }
}

async function fetchByTransaction(
  node: Client,
  id: string,
  options: RequestOptions,
): Promise<BlockLookup | { readonly kind: typeof MAYBE_PRUNED }> {
  const { status, final, firstHeight } = await node.call('tx_status', { id }, options)
  if (status === 'unknown' && firstHeight !== undefined) return { kind: MAYBE_PRUNED }
  if (status === 'unknown' || status === 'expired') return { kind: 'notFound' }
  if (!final) return { kind: 'notFinal' }
  const { bundle, height } = await node.call('tx_receipt', { id }, options)
  if (bundle === null) {
    // The node has either not stored the certificate yet, or pruned the path to it.
    const { kind } = await fetchByHeight(node, height, options)
    return { kind: kind === 'verified' ? 'notFinal' : kind }
  }
  const transaction = verifyTransaction(
    node.chain,
    decode(receiptBundle, bytesOf('bundle', bundle)),
  )
  if (transaction.id !== id) return { kind: 'invalid' }
  return { kind: 'verified', block: transaction.block, transaction }
}

/** Returns undefined for an error that says nothing about the block, such as a lost connection. */
function classifyError(error: unknown): Reason | typeof MAYBE_PRUNED | undefined {
  const code = errorCode(error) ?? ''
  if (code === 'RPC_NOT_FOUND')
    return (error as SteleError).details?.firstHeight === undefined ? 'notFound' : MAYBE_PRUNED
  if (code === 'BLOCK_PRUNED') return 'pruned'
  if (code === 'CLIENT_BLOCK_SUPERSEDED') return 'superseded'
  const isInvalid = /^(?:PROOF_|CERTIFICATE_|CODEC_|HISTORY_|CLIENT_RESPONSE_INVALID)/.test(code)
  return isInvalid ? 'invalid' : undefined
}

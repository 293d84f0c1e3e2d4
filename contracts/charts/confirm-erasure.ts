/** Records which nodes and custodians have carried out an erasure. */
import {
  chartsCalls,
  chartsEvents,
  erasureReceiptBytes,
} from '../../primitives/calls/charts/charts.ts'
import type { Infer } from '../../primitives/codec.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { nodes } from '../membership/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { erasures } from './tables.ts'

type Args = Infer<typeof chartsCalls.confirmErasure>

/** One item for each receipt, unless a node is unknown or is named twice. */
function proofsOf(reader: Reader, chain: Uint8Array, { erasure, receipts }: Args): SignatureItem[] {
  if (new Set(receipts.map(({ node }) => node)).size < receipts.length) return []
  const message = erasureReceiptBytes(chain, erasure)
  return receipts.flatMap(({ node, signature }) => {
    const publicKey = reader.get(nodes, node)?.attestationKey
    return publicKey === undefined ? [] : [{ publicKey, message, signature }]
  })
}

const union = (a: readonly number[], b: readonly number[]): number[] =>
  [...new Set([...a, ...b])].sort((x, y) => x - y)

/** Nodes send no transactions, so any institution may bring their receipts. */
export const confirmErasure = call({
  args: chartsCalls.confirmErasure,
  proofs: (reader, { chainId }, args) => proofsOf(reader, chainId, args),
  check(context, args) {
    if (context.caller.kind !== 'institution') return refuse('INSTITUTION_ONLY')
    const found = context.get(erasures, args.erasure)
    if (found === undefined) return refuse('ERASURE_UNKNOWN')
    const proofs = proofsOf(context, context.block.chainId, args)
    const valid =
      proofs.length === args.receipts.length && proofs.every((item) => context.verified(item))
    return valid ? pass(found) : refuse('ERASURE_RECEIPT_INVALID')
  },
  apply(context, { erasure, own, receipts }, found) {
    const { member } = context.caller
    context.put(erasures, [erasure], {
      ...found,
      nodes: union(
        found.nodes,
        receipts.map(({ node }) => node),
      ),
      custodians: union(found.custodians, own ? [member] : []),
    })
    context.emit('erasureConfirmed', chartsEvents.erasureConfirmed, { erasure, member })
  },
})

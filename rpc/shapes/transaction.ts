import { Type } from 'typebox'
import type { Static } from 'typebox'
import { asOf, described, height, hexUpTo, nodeNumber, nullable, oneOf, record, slug, transactionId } from '../schema.ts'

/**
 * What is known of a transaction. `unknown` says nothing either way. `included` is in a block that is not committed yet; `failed` is in a
 * block, without effect; `expired` can no longer be included. Refusals at the door are errors, not statuses: another node may take it.
 */
export const TX_STATUSES = ['unknown', 'pending', 'included', 'committed', 'final', 'failed', 'expired'] as const

export const txStatus = record({
  id: transactionId,
  status: oneOf(TX_STATUSES),
  height: nullable(height),
  position: nullable(Type.Integer({ minimum: 0, maximum: 0xffff_ffff, description: 'place in the block, from 0' })),
  code: described(nullable(slug), 'result code once the transaction is in a block: `OK`, or why it had no effect; with `unknown`, why this node dropped it'),
  final: Type.Boolean({ description: 'a quorum of members has certified the block; also applies to failed transactions' }),
  firstHeight: Type.Optional(described(height, 'only with `unknown`, from a node that has pruned or joined from a snapshot: a block below this height may hold the transaction')),
  argsFault: Type.Optional(record({
    path: Type.String({ description: 'such as `args.grantee.kind` or `args.purposes[0]`' }),
    rule: Type.String({ description: 'what that argument must be; it never quotes a value' }),
  }, 'only from `tx_send`: the first wrong argument of a call, which fails with `ARGS_INVALID`')),
  asOf,
}, 'what the node knows of a transaction')
export type TxStatus = Static<typeof txStatus>

/**
 * What came of a cancellation. No member that answered `withdrawn` or `absent` includes the transaction any more, unless it restarts and is sent the bytes again; only `expired` is certain.
 */
export const txCancellation = record({
  id: transactionId,
  outcome: oneOf(['withdrawn', 'partly', 'tooLate', 'unknown']),
  nodes: Type.Array(record({ node: nodeNumber, answer: oneOf(['withdrawn', 'absent', 'included', 'committed', 'silent']) }), { maxItems: 64, description: 'each voter\'s response' }),
  asOf,
})
export type TxCancellation = Static<typeof txCancellation>

/** A receipt, decoded for reading; the proof is in `bundle`. */
export const txReceipt = record({
  id: transactionId,
  status: oneOf(['included', 'committed', 'final', 'failed']),
  height,
  position: Type.Integer({ minimum: 0, maximum: 0xffff_ffff }),
  code: slug,
  cost: Type.Integer({ minimum: 0, maximum: 0xffff_ffff }),
  events: Type.Array(record({ contract: slug, name: slug, data: Type.String({ pattern: '^(?:[0-9a-f]{2})*$', description: 'bytes of the event in its own schema' }) })),
  bundle: nullable(hexUpTo(2 * 1024 * 1024, 'receipt bundle: verifies offline, with no node; null until the block is final')),
  asOf,
})
export type TxReceipt = Static<typeof txReceipt>

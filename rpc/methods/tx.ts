import { Type } from 'typebox'
import { rpcError } from '../refuse.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF } from '../samples.ts'
import { auth, hexUpTo, oneOf, transactionId } from '../schema.ts'
import { callerOf } from '../signed.ts'
import { txCancellation, txReceipt, txStatus } from '../shapes/transaction.ts'
import type { TxCancellation, TxReceipt, TxStatus } from '../shapes/transaction.ts'
import type { Caller } from '../ports.ts'

/** Takes transactions and tells what became of them. */
export interface TransactionGate {
  /**
   * Decodes strictly, verifies once, admits to the mempool; a follower passes it on. Resolves when the node holds it (`pending` or further);
   * the same bytes again give the present status. Throws CODEC_*, TX_*, CONSENSUS_* when refused at the door.
   */
  send(transaction: Uint8Array): Promise<TxStatus>
  status(id: string): Promise<TxStatus>
  /** Resolves at `until` or beyond, at `failed` or `expired`, after `timeoutMs`, or when `signal` aborts; with the status then. Never throws for a timeout. */
  wait(id: string, until: 'committed' | 'final', timeoutMs: number, signal: AbortSignal): Promise<TxStatus>
  /** Throws `RPC_NOT_FOUND` when no block holds the transaction. */
  receipt(id: string): Promise<TxReceipt>
}

/** Takes waiting transactions back. */
export interface TransactionCanceller {
  /** `auth`: the signed request itself, which every member verifies. Throws `RPC_FORBIDDEN` for another account's transaction, `CONSENSUS_BUSY`. */
  cancel(id: string, auth: string, caller: Caller, signal: AbortSignal): Promise<TxCancellation>
}

/** What the methods of this namespace need from the node. */
export interface TxPorts {
  readonly transactions: TransactionGate
  readonly cancellations: TransactionCanceller
}

const defineMethod = methodDefiner<TxPorts>()

/** Longest wait for an outcome, in ms, and the wait when none is named. */
export const WAIT_MS_MAX = 60_000
const WAIT_MS = 10_000
/** Room for the node to answer after the wait itself is over. */
const WAIT_CALL_MS = WAIT_MS_MAX + 5_000
const TRANSACTION_BYTES_MAX = 64 * 1024

const timeoutMs = Type.Optional(Type.Integer({ minimum: 0, maximum: WAIT_MS_MAX, description: 'longest wait in ms; default: 10,000. A timeout is not a failure' }))
const pending = { id: SAMPLE.transaction, status: 'pending', height: null, position: null, code: null, final: false, asOf: SAMPLE_AS_OF } as const
const committed = { ...pending, status: 'committed', height: 1043, position: 3, code: 'OK' } as const

/** Hex that its schema has checked → bytes. */
const toBytes = (hex: string): Uint8Array => {
  const bytes = Buffer.from(hex, 'hex')
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
}

async function send(ports: TxPorts, transaction: string, wait: 'none' | 'accepted' | 'committed' | 'final', waitMs: number, signal: () => AbortSignal): Promise<TxStatus> {
  const status = await ports.transactions.send(toBytes(transaction))
  if (wait === 'none' || wait === 'accepted') return status
  const reached = await ports.transactions.wait(status.id, wait, waitMs, signal())
  return status.argsFault === undefined ? reached : { ...reached, argsFault: status.argsFault }
}

const txSend = defineMethod({
  name: 'tx_send',
  summary: 'Submits a signed transaction.',
  description: 'Only the transaction\'s own signature authorizes it. Sending the same bytes again is harmless and returns the current status. With `wait` set to `none` or `accepted`, the call returns once the node has the transaction. With `committed` or `final`, it returns when the transaction reaches that status or `timeoutMs` passes. A timeout is not a failure: the result is then `pending` and includes the id. If the arguments do not fit the call, `argsFault` names the first wrong one.',
  params: { transaction: hexUpTo(TRANSACTION_BYTES_MAX, 'canonical bytes of the transaction with its signatures'), wait: Type.Optional(oneOf(['none', 'accepted', 'committed', 'final'], 'default: `accepted`')), timeoutMs },
  result: txStatus,
  errors: ['CODEC_NOT_CANONICAL', 'TX_WRONG_CHAIN', 'TX_SIGNATURES_MISMATCH', 'TX_SIGNATURE_INVALID', 'TX_PROOF_INVALID', 'TX_EXPIRED', 'BLOCK_PRUNED', 'TX_VALID_TOO_FAR', 'TX_CANCELLED', 'ACCOUNT_UNKNOWN', 'ACCOUNT_SUSPENDED', 'ACCOUNT_LIMITED', 'SIGNER_NOT_ACTIVE', 'TX_COST_TOO_HIGH', 'TX_ABORTED', 'ACCOUNT_THROTTLED', 'CONSENSUS_BUSY', 'NO_LEADER', 'NO_QUORUM'],
  examples: [{ name: 'submit', params: { transaction: SAMPLE.bytes }, result: pending }, { name: 'submit and wait', params: { transaction: SAMPLE.bytes, wait: 'committed', timeoutMs: 5000 }, result: committed }],
  access: 'public',
  rateClass: 'write',
  timeoutMs: WAIT_CALL_MS,
  handle: (ports, { transaction, wait = 'accepted', timeoutMs: waitMs = WAIT_MS }, context) => send(ports, transaction, wait, waitMs, () => context.signal),
})

const txStatusMethod = defineMethod({
  name: 'tx_status',
  summary: 'Returns the status of a transaction.',
  description: '`unknown` means that this node has not seen the transaction, or has pruned its block. It does not mean that the transaction failed.',
  params: { id: transactionId },
  result: txStatus,
  errors: [],
  examples: [{ name: 'a committed one', params: { id: SAMPLE.transaction }, result: committed }],
  access: 'public',
  rateClass: 'read',
  handle: (ports, { id }) => ports.transactions.status(id),
})

const txWait = defineMethod({
  name: 'tx_wait',
  summary: 'Waits until a transaction is committed or final.',
  description: 'Returns early if the transaction fails or expires. After `timeoutMs` it returns the current status. It fails if the node has accepted the transaction and then refused it.',
  params: { id: transactionId, until: Type.Optional(oneOf(['committed', 'final'], 'default: `committed`')), timeoutMs },
  result: txStatus,
  errors: ['TX_COST_TOO_HIGH', 'TX_ABORTED', 'ACCOUNT_THROTTLED'],
  examples: [{ name: 'until final', params: { id: SAMPLE.transaction, until: 'final', timeoutMs: 30_000 }, result: { ...committed, status: 'final', final: true } }],
  access: 'public',
  rateClass: 'read',
  timeoutMs: WAIT_CALL_MS,
  handle: (ports, { id, until = 'committed', timeoutMs: waitMs = WAIT_MS }, context) => ports.transactions.wait(id, until, waitMs, context.signal),
})

const txCancel = defineMethod({
  name: 'tx_cancel',
  summary: 'Cancels a pending transaction.',
  description: 'Only the account that signed the transaction may cancel it. The node and every reachable voter remove it from their queues and reject it from then on. The outcome `withdrawn` means that all voters did so. `partly` means that some did not respond and may still include it until its `validUntil`. `tooLate` means that it is already in a block. If a node reports `included`, that block is not committed yet; should the block be dropped, the transaction is not queued again. `unknown` means that no voter had it. The ledger does not record the cancellation, so only expiry makes it certain.',
  params: { id: transactionId, auth },
  result: txCancellation,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'CONSENSUS_BUSY'],
  examples: [{ name: 'while a member is down', params: { id: SAMPLE.transaction, auth: SAMPLE.auth }, result: { id: SAMPLE.transaction, outcome: 'partly', nodes: [{ node: 1, answer: 'withdrawn' }, { node: 2, answer: 'absent' }, { node: 3, answer: 'silent' }], asOf: SAMPLE_AS_OF } }],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, params, context) => ports.cancellations.cancel(params.id, params.auth, callerOf(context), context.signal),
})

const txReceiptMethod = defineMethod({
  name: 'tx_receipt',
  summary: 'Returns the receipt of a transaction, with a proof that verifies offline.',
  params: { id: transactionId },
  result: txReceipt,
  errors: ['RPC_NOT_FOUND'],
  examples: [{
    name: 'a final one', params: { id: SAMPLE.transaction },
    result: { id: SAMPLE.transaction, status: 'final', height: 1043, position: 3, code: 'OK', cost: 120, events: [{ contract: 'consent', name: 'granted', data: SAMPLE.bytes }], bundle: SAMPLE.bytes, asOf: SAMPLE_AS_OF },
  }],
  access: 'public',
  rateClass: 'read',
  handle: async (ports, { id }) => {
    const receipt = await ports.transactions.receipt(id)
    if (receipt.id !== id) throw rpcError('RPC_INTERNAL', 'the receipt is of another transaction')
    return receipt
  },
})

export const txMethods = [txSend, txStatusMethod, txWait, txCancel, txReceiptMethod] as const

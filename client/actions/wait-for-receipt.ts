import { toHex } from '../../primitives/bytes.ts'
import type { CallArgs, CallName, ContractName } from '../../primitives/calls/index.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { receiptBundle, type Receipt, type ReceiptBundle } from '../../primitives/receipt.ts'
import type { RpcTxReceipt, RpcTxStatus } from '../../primitives/rpc-types.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import type { Client } from '../create-client.ts'
import { clientError, isRetryable, namingTransaction } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import { beginningWith } from '../node-order.ts'
import { sleep } from '../platform.ts'
import { decodeEvents, type DecodedEvent } from '../transaction.ts'
import { unlessDown } from '../transports/outage.ts'
import type { RequestOptions } from '../transports/transport.ts'
import { provenReceipt } from './follow-members.ts'
import { sendEverywhere, sendTransaction, type SendOptions } from './send-transaction.ts'

export interface WaitOptions extends RequestOptions {
  /** `committed`: a majority holds it, no failure of nodes undoes it. `final`: a quorum attested it, so no liar among them does either. */
  readonly until?: 'committed' | 'final'
  /** Longest wait in all, ms. Then `CLIENT_TIMED_OUT`: the outcome is unknown. */
  readonly waitMs?: number
  /** The signed bytes: sent again, to every node, when one says it does not know them. Its first holder may have died before it told anybody. */
  readonly resend?: Pick<Transaction, 'bytes'>
}

/** `turnMs`: how long one node is waited for before the bytes are sent again or another node is asked, after `pauseMs`. */
export const WAIT_DEFAULTS = { waitMs: 60_000, pollMsMax: 10_000, turnMs: 2_000, pauseMs: 200 } as const

/** What became of a transaction. `bundle` is there once it is final, already verified against the client's chain. */
export interface ConfirmedReceipt {
  readonly id: Uint8Array
  readonly height: number
  readonly events: readonly DecodedEvent[]
  readonly bundle?: ReceiptBundle
  /** Block time, ms; there with the bundle. */
  readonly timeMs?: number
}

/**
 * Waits until a transaction is committed or final (the default) and returns its receipt; a final one is verified offline before it is returned.
 * Long polls `tx_wait`, on whichever node answers, so it survives the loss of a node or a leader; and on the next one when a node has nothing new to tell for a while, since it may be holding the transaction back,
 * refuses, or gives no proof that holds.
 * Throws `CLIENT_TX_FAILED` (details.result), `CLIENT_TX_EXPIRED`, `CLIENT_TIMED_OUT`, `CLIENT_UNREACHABLE`, `CLIENT_NETWORK_DOWN` (these three with details.id: the outcome is unknown), PROOF_* or CERTIFICATE_*.
 */
export function waitForReceipt(client: Client, id: Uint8Array, options: WaitOptions = {}): Promise<ConfirmedReceipt> {
  const needed = options.until === 'committed' ? 'commits' : 'finality'
  return namingTransaction(toHex(id), () => unlessDown(client.transport, needed, options, (watched) => awaitReceipt(client, id, watched)))
}

async function awaitReceipt(client: Client, id: Uint8Array, { until = 'final', waitMs = WAIT_DEFAULTS.waitMs, resend, ...options }: WaitOptions): Promise<ConfirmedReceipt> {
  const deadline = client.nowMs() + waitMs
  const nodes = client.transport.nodes()
  const pollMsMax = resend === undefined && nodes.length === 1 ? WAIT_DEFAULTS.pollMsMax : WAIT_DEFAULTS.turnMs
  const failed = new Set<number>()
  for (let [turn, teller] = [0, client]; ; teller = beginningWith(client, nodes, ++turn)) {
    const left = deadline - client.nowMs()
    if (left <= 0) throw clientError('CLIENT_TIMED_OUT', { retryable: true, details: { id: toHex(id), waitMs } })
    const told = await askOutcome(teller, id, until, Math.max(1, Math.min(left, pollMsMax)), options).catch((error: unknown) => {
      // Anybody can refuse, or say expired or final; only a proof that holds shows an outcome, and a sound node has it in a moment.
      if (SETTLED.has(errorCode(error)) || isRetryable(error) || failed.add(turn % nodes.length).size === nodes.length) throw error
    })
    if (typeof told === 'object') return told
    if (told === 'unknown' && resend !== undefined) await sendEverywhere(client, resend, options)
    await sleep(WAIT_DEFAULTS.pauseMs, options.signal)
  }
}

/** Faults that say what became of the transaction. With any other the next node is asked, until all have failed. */
const SETTLED: ReadonlySet<string | undefined> = new Set(['CLIENT_TX_FAILED', 'CLIENT_HISTORY_FORKED'])

/** The receipt, or the status as long as there is none. */
async function askOutcome(teller: Client, id: Uint8Array, until: 'committed' | 'final', pollMs: number, options: RequestOptions): Promise<ConfirmedReceipt | RpcTxStatus['status']> {
  const hex = toHex(id)
  const { status, final, code, height } = await teller.call('tx_wait', { id: hex, until, timeoutMs: pollMs }, { timeoutMs: pollMs + 5_000, ...options })
  if (status === 'expired') throw clientError('CLIENT_TX_EXPIRED', { details: { id: hex } })
  if (status === 'failed' && until === 'committed') throw clientError('CLIENT_TX_FAILED', { details: { id: hex, result: code, height } })
  if (!final && (status !== 'committed' || until === 'final')) return status
  const receipt = await teller.call('tx_receipt', { id: hex }, options)
  if (receipt.bundle !== null) return prove(teller, id, receipt.bundle, options)
  return until === 'committed' ? unproven(id, receipt) : status
}

async function prove(client: Client, id: Uint8Array, hex: string, options: RequestOptions): Promise<ConfirmedReceipt> {
  const bundle = decode(receiptBundle, bytesOf('bundle', hex))
  const { receipt, header } = await provenReceipt(client, bundle, id, options)
  const height = Number(header.height)
  if (receipt.code !== 'OK') throw clientError('CLIENT_TX_FAILED', { details: { id: toHex(id), result: receipt.code, height } })
  return { id, height, events: decodeEvents(receipt), bundle, timeMs: Number(header.timeMs) }
}

/** `sendTransaction` and `waitForReceipt` in one. */
export async function sendAndWait<C extends ContractName, N extends CallName<C>>(
  client: Client, call: { readonly contract: C; readonly call: N; readonly args: CallArgs<C, N> }, { until = 'final', waitMs = WAIT_DEFAULTS.waitMs, ...options }: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  const { transaction } = await sendTransaction(client, call, options)
  const { signal, timeoutMs } = options
  return waitForReceipt(client, transaction.id, { resend: transaction, until, waitMs, ...(signal && { signal }), ...(timeoutMs !== undefined && { timeoutMs }) })
}

function unproven(id: Uint8Array, receipt: RpcTxReceipt): ConfirmedReceipt {
  const events: Receipt['events'] = receipt.events.map((event) => ({ ...event, data: bytesOf('events.data', event.data) }))
  return { id, height: receipt.height, events: decodeEvents({ tx: id, position: receipt.position, code: receipt.code, cost: receipt.cost, events }) }
}

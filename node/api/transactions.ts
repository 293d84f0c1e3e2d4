import { fromHex, toHex } from '../../primitives/bytes.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { receiptBundle } from '../../primitives/receipt.ts'
import type { TransactionGate } from '../../rpc/methods/tx.ts'
import type { TxReceipt, TxStatus } from '../../rpc/shapes/transaction.ts'
import { committedReceipt } from '../chain/chain-store.ts'
import { findArgsFault } from './args-fault.ts'
import type { Head } from './head.ts'
import type { NodeView } from './node-view.ts'
import { lookupFailed, lookupLimit, refuseIfMaybePruned } from './pruned-lookups.ts'
import { refuseReadInOutage } from './reads-in-outage.ts'

type TransactionsNode = NodeView<'admission' | 'applier' | 'book' | 'clock' | 'driver' | 'executor' | 'finality' | 'mempool' | 'outage' | 'relay' | 'rules' | 'store' | 'throttle' | 'world'>

/** Takes transactions at the door and tells what became of them. */
export class NodeTransactions implements TransactionGate {
  readonly #node: TransactionsNode
  readonly #head: Head

  constructor(node: TransactionsNode, head: Head) {
    this.#node = node
    this.#head = head
  }

  async send(bytes: Uint8Array): Promise<TxStatus> {
    const { admission, relay, driver, mempool, outage } = this.#node.parts
    const { transaction, known } = await admission.admit(bytes, (each) => {
      refuseIfMaybePruned(this.#node.parts, each)
      refuseReadInOutage(each, outage.current)
    }).catch(namePlace)
    if (!known) {
      relay.relay(transaction, mempool.isUrgent(transaction.key))
      driver.kick()
    }
    const status = this.#status(transaction.key)
    const argsFault = findArgsFault(transaction.body)
    return argsFault === undefined ? status : { ...status, argsFault }
  }

  async status(id: string): Promise<TxStatus> {
    return this.#status(id)
  }

  /** Rejects as `status` does, for a transaction of a pruned block whose row is left with `BLOCK_PRUNED`, and with the refusal of one that was accepted and then dropped. */
  async wait(id: string, until: 'committed' | 'final', timeoutMs: number, signal: AbortSignal): Promise<TxStatus> {
    const status = await this.#wait(id, until, timeoutMs, signal)
    const refusal = status.status === 'unknown' ? this.#node.parts.throttle.refusalOf(id) : undefined
    if (refusal !== undefined) throw refusal
    return status
  }

  #wait(id: string, until: 'committed' | 'final', timeoutMs: number, signal: AbortSignal): Promise<TxStatus> {
    return new Promise((resolve) => {
      // Called by a timer, a signal or the book while it tells of a block: none of them has a use for an exception, so a status that cannot be told goes to the caller.
      const finish = (): void => {
        clearTimeout(timer)
        unwatch()
        signal.removeEventListener('abort', finish)
        resolve(this.status(id))
      }
      const check = (): void => {
        if (this.#isOver(id, until)) finish()
      }
      const timer = setTimeout(finish, timeoutMs)
      const unwatch = this.#node.parts.book.watch(id, check)
      signal.addEventListener('abort', finish)
      // The last calls of a batch begin after its sender has gone.
      if (signal.aborted) finish()
      else check()
    })
  }

  async receipt(id: string): Promise<TxReceipt> {
    const { store, applier } = this.#node.parts
    const { status, height } = this.#status(id)
    // Under load there is always a later flush: only the one that holds this block is waited for.
    if (height !== null && (status === 'committed' || status === 'final' || status === 'failed')) await applier.reached(height)
    const found = committedReceipt(store, fromHex(id))
    if (found === undefined) throw lookupFailed(store, 'no committed block holds this transaction')
    const { location, receipt } = found
    const bundle = await store.receiptBundle(location)
    const ok = receipt.code === 'OK'
    return {
      id, status: ok ? (bundle === undefined ? 'committed' : 'final') : 'failed', height: location.height, position: location.position, code: receipt.code, cost: receipt.cost,
      events: receipt.events.map(({ contract, name, data }) => ({ contract, name, data: toHex(data) })),
      bundle: bundle === undefined ? null : toHex(encode(receiptBundle, bundle)), asOf: this.#head.asOf,
    }
  }

  /** True when waiting any longer tells nothing new, as when the status cannot be told at all. */
  #isOver(id: string, until: 'committed' | 'final'): boolean {
    try {
      const { status, final, code } = this.#status(id)
      return status === 'expired' || (status === 'unknown' && code !== null) || (until === 'final' ? final : status === 'committed' || status === 'final' || status === 'failed')
    } catch {
      return true
    }
  }

  #status(id: string): TxStatus {
    const { book, finality, mempool, store, throttle } = this.#node.parts
    const seen = book.get(id)
    const nothing = { id, height: null, position: null, code: null, final: false, asOf: this.#head.asOf }
    // Asked first: whoever has just sent a transaction asks for what no index holds yet, and a lookup in vain costs as much as decoding it.
    if (seen === undefined && mempool.has(id)) return { ...nothing, status: 'pending' }
    if (seen === undefined) return this.#indexed(id) ?? { ...nothing, status: 'unknown', code: throttle.refusalOf(id)?.code ?? null, ...lookupLimit(store) }
    if (seen.status === 'expired') return { ...nothing, status: seen.status }
    const { height, position, code } = seen
    const final = seen.status !== 'included' && height <= finality.finalHeight
    return { ...nothing, status: seen.status === 'committed' && final ? 'final' : seen.status, height, position, code, final }
  }

  #indexed(id: string): TxStatus | undefined {
    const { store, finality, book } = this.#node.parts
    const found = committedReceipt(store, fromHex(id))
    if (found === undefined) return undefined
    const { location, receipt: { code } } = found
    const final = location.height <= finality.finalHeight
    if (!final) book.found(id, location.height)
    return { id, status: code !== 'OK' ? 'failed' : final ? 'final' : 'committed', ...location, code, final, asOf: this.#head.asOf }
  }
}

/** Bytes that are no transaction at all have no inner place to name; then it is the parameter itself. */
function namePlace(error: unknown): never {
  if (!(error instanceof SteleError) || !error.code.startsWith('CODEC_') || error.details['path'] !== undefined) throw error
  throw new SteleError({ code: error.code, message: error.message, details: { path: 'transaction', rule: error.message, ...error.details }, cause: error })
}

import type { Mempool } from '../../consensus/mempool.ts'
import { authorise, readAccount, readerOf } from '../../contracts/index.ts'
import type { Reader, Registry, ReplayWindow } from '../../contracts/index.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Clock } from '../../primitives/ports.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import { AUTHORISATION_CODES } from '../../contracts/index.ts'
import { isPresentationItem } from '../../privacy/credentials/presentation.ts'
import { PresentationQuota } from './presentation-quota.ts'
import { senderOf } from './senders.ts'
import type { KnownSender } from './senders.ts'
import type { Throttle } from './throttle.ts'
import type { Cancellations } from './cancellations.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import type { Executor } from '../chain/executor.ts'
import type { TransactionReader, VerifyTransactions } from '../signatures/transaction-reader.ts'
import type { WorldState } from '../../state/world/world-state.ts'

export interface AdmissionOptions { readonly chain: Uint8Array; readonly lifetimeMsMax: number }

export interface AdmissionPorts {
  readonly executor: Executor
  readonly world: WorldState
  readonly window: ReplayWindow
  readonly registry: Registry
  readonly mempool: Mempool
  readonly cancellations: Pick<Cancellations, 'has'>
  readonly throttle: Pick<Throttle, 'isThrottled' | 'mustAllow'>
  readonly store: ChainStore
  readonly clock: Clock
  readonly reader: TransactionReader
  readonly verifyBatch: VerifyTransactions
}

/** What became of a transaction at the door; its signatures are valid. `known`: it is here or in the chain already. */
export type Admitted = { readonly transaction: Transaction; readonly known: boolean }

/** The door: decodes strictly, verifies once, asks whether the transaction could stand in the next block, and puts it into the mempool. */
export class Admission {
  readonly #options: AdmissionOptions
  readonly #ports: AdmissionPorts
  readonly #presentations: PresentationQuota

  constructor(options: AdmissionOptions, ports: AdmissionPorts) {
    this.#options = options
    this.#ports = ports
    this.#presentations = new PresentationQuota(ports.clock)
  }

  /** Throws CODEC_*, TX_*, `TX_SIGNATURE_INVALID`, a code of authorisation, `ACCOUNT_THROTTLED` or `CONSENSUS_BUSY`. Nothing is kept of what is refused. `checkNew` may refuse one that is not known. */
  async admit(bytes: Uint8Array, checkNew?: (transaction: Transaction) => void): Promise<Admitted> {
    const transaction = this.#ports.reader.read(bytes)
    const isKnown = this.#isKnown(transaction)
    if (!isKnown) checkNew?.(transaction)
    if (!isKnown) this.#ports.mempool.mustHaveRoom(bytes.length, () => this.#looksUrgent(transaction))
    // Also of one that is known: its id says nothing of its signatures, and who passes these bytes on answers for them. Those that were here before are not verified again.
    if (!(await this.#ports.reader.verifyOne(transaction))) throw new SteleError({ code: 'TX_SIGNATURE_INVALID', message: 'the signature does not verify', details: { path: 'signatures[0]' } })
    if (isKnown) return { transaction, known: true }
    let sender = this.#authorise(transaction)
    // Only now: whoever may not act could otherwise have any number of signatures looked at.
    if (await this.#verifyProofs(transaction, sender)) sender = this.#authorise(transaction)
    if (sender !== 'included' && this.#ports.cancellations.has(transaction)) throw new SteleError({ code: 'TX_CANCELLED', message: 'its account has cancelled this transaction', details: { path: 'body' } })
    // Meanwhile it may have come by another way, into the mempool or already into a block.
    const known = sender === 'included' || !this.#ports.mempool.add(transaction, sender)
    return { transaction, known }
  }

  /** Whether a sound leader may keep this valid transaction out for now: its account is throttled, or it needs a presentation's quota. */
  isRationed(transaction: Transaction): boolean {
    const { executor, throttle, clock } = this.#ports
    const { scope } = senderOf(this.#state, transaction, BigInt(clock.nowMs()))
    return throttle.isThrottled(scope) || executor.proofs(transaction).some(isPresentationItem)
  }

  /**
   * Verifies the signatures inside the arguments, in a batch, which leaves only a look-up to the contract; false when there are none. One that is wrong could only take up room in a block. That holds for the keys that
   * this node knows: where it is behind a change of keys it refuses for the moment, as it does an account that is new.
   */
  async #verifyProofs(transaction: Transaction, sender: KnownSender | 'included'): Promise<boolean> {
    const proofs = this.#ports.executor.proofs(transaction)
    if (proofs.length === 0) return false
    if (proofs.some(isPresentationItem)) {
      if (sender === 'included') return false
      this.#presentations.take(sender.member)
    }
    const position = (await this.#ports.verifyBatch(proofs, true)).indexOf(false)
    if (position !== -1) throw new SteleError({ code: 'TX_PROOF_INVALID', message: 'a signature inside the arguments does not verify', details: { path: 'body.args', position } })
    return true
  }

  #isKnown({ id, key, body }: Transaction): boolean {
    const { mempool, store, executor, window, clock } = this.#ports
    if (mempool.has(key)) return true
    // Ids that can still be included are all in the replay window; only for older ones the index is asked.
    return (executor.tip.window ?? window).hasId(id, body.validUntil) || (Number(body.validUntil) < clock.nowMs() && store.locate(id) !== undefined)
  }

  get #state(): Reader {
    return readerOf(this.#ports.executor.tip.layer ?? this.#ports.world.view())
  }

  /** By what it claims, before its signature is verified. */
  #looksUrgent(transaction: Transaction): boolean {
    const state = this.#state
    return readAccount(state, transaction.body.account) !== undefined && senderOf(state, transaction, BigInt(this.#ports.clock.nowMs())).isUrgent
  }

  /** Whose share of the room is used. `included` when a block has the transaction. */
  #authorise(transaction: Transaction): KnownSender | 'included' {
    const { executor, window, registry, clock, throttle } = this.#ports
    const tip = executor.tip
    const now = BigInt(clock.nowMs())
    const block = { height: BigInt(tip.height + 1), timeMs: now > tip.timeMs ? now : tip.timeMs, chainId: this.#options.chain, lifetimeMsMax: this.#options.lifetimeMsMax }
    const reader = this.#state
    const verdict = authorise({ reader, window: tip.window ?? window, registry }, block, transaction)
    if ('notIncludable' in verdict) {
      if (verdict.notIncludable === 'TX_REPLAYED') return 'included'
      throw new SteleError({ code: verdict.notIncludable, message: AUTHORISATION_CODES[verdict.notIncludable], details: { path: 'body', atHeight: tip.height } })
    }
    const sender = senderOf(reader, transaction, block.timeMs, verdict.account)
    throttle.mustAllow(sender.scope, transaction.key)
    return sender
  }
}

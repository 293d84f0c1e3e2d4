/**
 * Acts on a transaction that was executed and cannot go into a block: refuses it, throttles its
 * account and logs both. Only the leader executes waiting transactions, so it tells the other
 * nodes. Each executes the transaction itself before it agrees, so a leader cannot ban an account.
 */
import type { Mempool } from '../../consensus/mempool.ts'
import { readerOf } from '../../contracts/index.ts'
import type { Network } from '../../p2p/network.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { Executor } from '../chain/executor.ts'
import type { TransactionReader } from '../signatures/transaction-reader.ts'
import { senderOf } from './senders.ts'
import { isWaste } from './throttle.ts'
import type { Throttle, WasteCode } from './throttle.ts'
import type { TransactionBook } from './tracker.ts'

const METHOD = 'wasted'

export interface WastedWorkPorts {
  readonly executor: Pick<Executor, 'tip' | 'attempt'>
  readonly world: Pick<WorldState, 'view'>
  readonly mempool: Mempool
  readonly book: Pick<TransactionBook, 'forget'>
  readonly throttle: Throttle
  readonly reader: Pick<TransactionReader, 'read' | 'verifyOne'>
  readonly sync: Pick<Network['sync'], 'handle' | 'request'>
  readonly peers: () => readonly number[]
  readonly leader: () => number
  readonly clock: Pick<Clock, 'nowMs'>
  readonly logger: Logger
}

export class WastedWork {
  readonly #ports: WastedWorkPorts

  constructor(ports: WastedWorkPorts) {
    this.#ports = ports
  }

  /** Listens to the leader from now on. */
  serve(): void {
    this.#ports.sync.handle(METHOD, async (from, bytes) => {
      if (from === this.#ports.leader()) await this.#confirm(bytes)
      return new Uint8Array(0)
    })
  }

  /** This node, as the leader, has dropped the transaction from its proposal. */
  dropped(transaction: Transaction, code: WasteCode, cause?: unknown): void {
    const { sync, peers, logger } = this.#ports
    this.#refuse(transaction, code, cause)
    for (const node of peers()) {
      sync.request(node, METHOD, transaction.bytes, { maxBytes: 16 }).catch((error: unknown) => {
        logger.debug({ error, node }, 'a node could not be told of a dropped transaction')
      })
    }
  }

  async #confirm(bytes: Uint8Array): Promise<void> {
    const { reader, executor, clock } = this.#ports
    const transaction = reader.read(bytes)
    if (!(await reader.verifyOne(transaction))) return
    const fault = executor.attempt(BigInt(clock.nowMs()), transaction)
    if (fault !== undefined && isWaste(fault.code))
      this.#refuse(transaction, fault.code, fault.cause)
  }

  #refuse(transaction: Transaction, code: WasteCode, cause: unknown): void {
    const { executor, world, mempool, book, throttle, clock, logger } = this.#ports
    const { key, body } = transaction
    const state = readerOf(executor.tip.layer ?? world.view())
    const nowMs = BigInt(clock.nowMs())
    const { scope, member } = senderOf(state, transaction, nowMs)
    const retryAfterMs = throttle.penalise(scope, key, code)
    // The same call again would most likely waste as much. The account's other calls stay.
    const alike = [...mempool.peek(Infinity, Infinity)].filter(
      (each) =>
        each.key !== key &&
        equalBytes(each.body.account, body.account) &&
        each.body.contract === body.contract &&
        each.body.call === body.call &&
        senderOf(state, each, nowMs).scope === scope,
    )
    for (const each of alike) throttle.evicted(scope, each.key)
    // It counts as a turn of its member and its account.
    mempool.markCut(key)
    for (const each of [transaction, ...alike]) {
      mempool.remove(each.key)
      book.forget(each.key)
    }
    const what = { code, transaction: key, contract: body.contract, call: body.call, error: cause }
    logger.warn(
      { ...what, account: toHex(body.account), member, retryAfterMs, evicted: alike.length },
      'a transaction cannot go into a block, and its account is throttled',
    )
  }
}

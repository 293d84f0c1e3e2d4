import { RecentCache } from '../../state/db/recent-cache.ts'
import type { ExecutedBlock } from '../chain/executed-block.ts'

/** What this node saw happen to a transaction since it started. What waits is in the mempool; what is older is found in the indexes. */
export type SeenStatus =
  | { readonly status: 'included' | 'committed' | 'failed'; readonly height: number; readonly position: number; readonly code: string }
  | { readonly status: 'expired' }

/** One for all transactions of a block, so that its commit changes one thing. */
interface SeenBlock { readonly height: number; readonly codes: readonly string[]; state: 'included' | 'committed' | 'dropped' }
type Seen = { readonly block: SeenBlock; readonly position: number } | 'expired'

/** Transactions remembered; older committed ones are in the index. */
const REMEMBERED_MAX = 50_000

type Listener = () => void

/** Follows transactions, named by the hex of their id, from the door to finality and wakes whoever waits for one. */
export class TransactionBook {
  readonly #seen = new RecentCache<Seen>(REMEMBERED_MAX, () => 1)
  readonly #blocks = new WeakMap<ExecutedBlock, SeenBlock>()
  readonly #listeners = new Map<string, Set<Listener>>()
  /** Heights of the blocks that hold what somebody waits for, until they are final. */
  readonly #heights = new Map<string, number>()

  get(key: string): SeenStatus | undefined {
    const seen = this.#seen.get(key)
    if (seen === undefined || seen === 'expired') return seen && { status: seen }
    const { block: { height, codes, state }, position } = seen
    if (state === 'dropped') return undefined
    const code = codes[position]!
    return { status: state === 'included' ? state : code === 'OK' ? 'committed' : 'failed', height, position, code }
  }

  included(executed: ExecutedBlock): void {
    this.#take(executed, 'included')
  }

  /** The block was dropped before it was committed; its transactions wait again. */
  dropped(executed: ExecutedBlock): void {
    const block = this.#blocks.get(executed)
    if (block !== undefined) block.state = 'dropped'
    this.#wakeAll(executed)
  }

  /** An old block comes here without having been included. */
  committed(executed: ExecutedBlock): void {
    const block = this.#blocks.get(executed)
    if (block === undefined) return this.#take(executed, 'committed')
    block.state = 'committed'
    this.#wakeAll(executed)
  }

  /** The indexes hold a transaction that this book does not know, and it is not final yet. */
  found(key: string, height: number): void {
    if (this.#listeners.has(key)) this.#heights.set(key, height)
  }

  /**
   * Every block up to `height` is final. Found from those who wait: while members are missing nothing becomes final for days, and blocks that were kept until then would fill the memory.
   * Who waits for what no block holds is left alone: anybody may wait for thousands of ids that nobody knows.
   */
  final(height: number): void {
    for (const [key, at] of this.#heights) {
      if (at > height) continue
      this.#heights.delete(key)
      this.#wake(key)
    }
  }

  expired(key: string): void {
    this.#seen.set(key, 'expired')
    this.#wake(key)
  }

  /** This node does not hold it any more and knows nothing of it. */
  forget(key: string): void {
    this.#seen.delete(key)
    this.#wake(key)
  }

  /** Calls `listener` at each change of the transaction, its finality included, until the returned function is called. */
  watch(key: string, listener: Listener): () => void {
    const listeners = this.#listeners.get(key) ?? new Set()
    listeners.add(listener)
    this.#listeners.set(key, listeners)
    const seen = this.get(key)
    if (seen !== undefined && seen.status !== 'expired') this.found(key, seen.height)
    return () => {
      listeners.delete(listener)
      if (listeners.size > 0) return
      this.#listeners.delete(key)
      this.#heights.delete(key)
    }
  }

  #take(executed: ExecutedBlock, state: SeenBlock['state']): void {
    const block = { height: executed.height, codes: executed.receipts.map(({ code }) => code), state }
    this.#blocks.set(executed, block)
    executed.transactions.forEach(({ key }, position) => this.#seen.set(key, { block, position }))
    this.#wakeAll(executed)
  }

  #wakeAll({ height, transactions }: ExecutedBlock): void {
    if (this.#listeners.size === 0) return
    for (const { key } of transactions) {
      this.found(key, height)
      this.#wake(key)
    }
  }

  #wake(key: string): void {
    const listeners = this.#listeners.get(key)
    if (listeners !== undefined) for (const listener of [...listeners]) listener()
  }
}

/**
 * Batches concurrent requests. A round is one batch: a lone item is sent at once, and the items
 * that arrive while it is under way share the next round.
 *
 * With `gatherMs`, the queue also gathers: after a round of several items has ended, it waits
 * briefly for their callers to come back with new ones.
 */
import { clientError } from '../errors.ts'

export interface RoundLimits {
  /** The most items and bytes in one round. An item that is larger than `bytesMax` goes alone. */
  readonly itemsMax: number
  readonly bytesMax: number
  /** A round holds up the next for at most this long, while fewer than `runningMax` run. */
  readonly patienceMs: number
  readonly runningMax: number
  /**
   * Items that queued behind a shared round wait for that round's callers to come back: for twice
   * as long as it took, but at most this long. An item that finds no other never waits.
   */
  readonly gatherMs?: number
  /** The queue holds the items and bytes of this many full rounds. */
  readonly waitingMax: number
}

/** Returns one result for each item. `signal` aborts when all their callers have given up. */
type Send<T, R> = (items: readonly T[], signal: AbortSignal) => Promise<readonly R[]>

interface Ticket<T, R> {
  readonly item: T
  readonly bytes: number
  readonly resolve: (result: R) => void
  readonly reject: (error: unknown) => void
  /** Takes it out of the queue, or later out of its round. */
  leave: () => void
}

export class Rounds<T, R> {
  readonly #limits: RoundLimits
  readonly #send: Send<T, R>
  readonly #queue = new Set<Ticket<T, R>>()
  #queuedBytes = 0
  #runningRounds = 0
  /** The round for which the queue waits. */
  #blockingRound: object | undefined
  /**
   * Once that round has ended, the number of items that the queue gathers. Infinity while it
   * gathers none.
   */
  #gatherTarget = Infinity

  constructor(limits: RoundLimits, send: Send<T, R>) {
    this.#limits = limits
    this.#send = send
  }

  /**
   * Queues an item, and returns its result once its round has run. Throws `CLIENT_BUSY` if the
   * queue is full, and what the item's round throws.
   */
  async join(item: T, bytes: number, signal?: AbortSignal): Promise<R> {
    signal?.throwIfAborted()
    const { itemsMax, bytesMax, waitingMax, patienceMs } = this.#limits
    if (this.#queue.size >= waitingMax * itemsMax || this.#queuedBytes >= waitingMax * bytesMax)
      throw clientError('CLIENT_BUSY', { retryable: true, details: { retryAfterMs: patienceMs } })
    let ticket: Ticket<T, R>
    const result = new Promise<R>((resolve, reject) => {
      ticket = { item, bytes, resolve, reject, leave: () => this.#dequeue(ticket) }
      this.#queue.add(ticket)
      this.#queuedBytes += bytes
    })
    const abort = (): void => {
      ticket.reject(signal?.reason)
      ticket.leave()
    }
    signal?.addEventListener('abort', abort)
    // Callers that one event has woken all join before the round starts.
    queueMicrotask(() => this.#advance())
    return result.finally(() => signal?.removeEventListener('abort', abort))
  }

  #dequeue(ticket: Ticket<T, R>): void {
    if (this.#queue.delete(ticket)) this.#queuedBytes -= ticket.bytes
    // Gathering ends when the queue is empty, so that the next item does not wait alone.
    if (this.#queue.size > 0 || this.#gatherTarget === Infinity) return
    this.#blockingRound = undefined
    this.#gatherTarget = Infinity
  }

  /** Starts as many rounds as the limits allow. */
  #advance(): void {
    const { itemsMax, bytesMax, runningMax } = this.#limits
    while (this.#queue.size > 0 && this.#runningRounds < runningMax) {
      const isFull =
        this.#queue.size >= Math.min(itemsMax, this.#gatherTarget) || this.#queuedBytes >= bytesMax
      if (this.#blockingRound !== undefined && !isFull) return
      void this.#run(this.#takeRound())
    }
  }

  /** Takes as many items out of the queue as fit in one round, and at least one. */
  #takeRound(): Ticket<T, R>[] {
    const { itemsMax, bytesMax } = this.#limits
    const round: Ticket<T, R>[] = []
    let bytes = 0
    for (const ticket of this.#queue) {
      bytes += ticket.bytes
      const isTooLarge = round.length > 0 && bytes > bytesMax
      if (round.length === itemsMax || isTooLarge) break
      round.push(ticket)
      this.#dequeue(ticket)
    }
    return round
  }

  /**
   * Sends one round and answers its callers. Then it lets the next round start, or gathers for it.
   */
  async #run(round: readonly Ticket<T, R>[]): Promise<void> {
    const abandoned = new AbortController()
    let callersWaiting = round.length
    const leave = (): void => {
      callersWaiting--
      if (callersWaiting === 0) abandoned.abort()
    }
    for (const ticket of round) ticket.leave = leave
    const unblockQueue = (): void => {
      if (this.#blockingRound === round) this.#blockingRound = undefined
      this.#advance()
    }
    const { patienceMs, gatherMs = 0 } = this.#limits
    const timer = setTimeout(unblockQueue, patienceMs)
    const startMs = performance.now()
    this.#blockingRound = round
    this.#gatherTarget = Infinity
    this.#runningRounds++
    try {
      const results = await this.#send(
        round.map(({ item }) => item),
        abandoned.signal,
      )
      round.forEach(({ resolve }, i) => resolve(results[i]!))
    } catch (error) {
      for (const { reject } of round) reject(error)
    } finally {
      clearTimeout(timer)
      this.#runningRounds--
      const isUnderLoad = round.length > 1 && this.#queue.size > 0
      if (gatherMs > 0 && this.#blockingRound === round && isUnderLoad) {
        // The last caller is not awaited. It queues behind the next round, which shows that the
        // load goes on. Otherwise the first caller to come back would look lone, and leave alone.
        this.#gatherTarget = this.#queue.size + round.length - 1
        setTimeout(unblockQueue, Math.min(gatherMs, 2 * (performance.now() - startMs)))
        this.#advance()
      } else unblockQueue()
    }
  }
}

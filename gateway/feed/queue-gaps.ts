/**
 * Handles a gap in the queue: acknowledged messages that no answering member has a copy of. The
 * recovery waits at a gap until the copies return, or until an operator accepts their loss.
 */
import { sha256Hex } from '../../primitives/hash.ts'
import type { GatewayContext } from '../core/context.ts'
import { withLocks } from '../core/locks.ts'
import { Refusal } from '../core/refusal.ts'
import { QueueCopies, type OpenedQueue, type QueueGap } from './copies/queue-copies.ts'

/** Opening the queue shuts out whoever opened it before, so this lock keeps two openings apart. */
const LOCKS = ['opening the queue']

export interface KnownGap extends QueueGap {
  readonly id: string
  /** How many messages wait behind it. */
  readonly found: number
}

/** Derives the short id by which an operator accepts exactly this gap, and no later one. */
const gapId = ({ lost, isTailUnknown, silent }: QueueGap, found: number): string =>
  sha256Hex(Buffer.from(JSON.stringify([lost, isTailUnknown, silent, found]))).slice(0, 8)

const gapChanged = (): Refusal =>
  new Refusal(409, 'GATEWAY_GAP_CHANGED', 'the queue has a different gap than the one named')

const tooFewAnswers = (): Refusal =>
  new Refusal(503, 'GATEWAY_UNAVAILABLE', 'too few nodes have answered about the queue')

export class QueueGaps {
  readonly #context: GatewayContext
  #current: KnownGap | undefined
  /** The queue that `accept` has opened in spite of a gap, until the recovery takes it. */
  #openedPastGap: OpenedQueue | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** The gap that the last attempt to open the queue found, if any. */
  get current(): KnownGap | undefined {
    return this.#current
  }

  /** Opens the queue for the recovery, which calls again for as long as there is a gap. */
  open(): Promise<OpenedQueue> {
    return withLocks(this.#context.locks, LOCKS, async () => {
      const opened = this.#openedPastGap ?? (await this.#openAndRecordGap())
      this.#openedPastGap = undefined
      return opened
    })
  }

  /** Gives up the missing messages of this gap, and returns it. Undefined means that none is missing. */
  accept(id: string): Promise<KnownGap | undefined> {
    const context = this.#context
    return withLocks(context.locks, LOCKS, async () => {
      const gap = this.#current
      if (gap === undefined) {
        if (context.service(QueueCopies).isOpen) return undefined
        throw tooFewAnswers()
      }
      if (gap.id !== id) throw gapChanged()
      const opened = await this.#openAndRecordGap(gap)
      if (opened.kind === 'gap') throw gapChanged()
      if (opened.kind === 'unreachable') throw tooFewAnswers()
      this.#openedPastGap = opened
      this.#log(gap, 'an operator has accepted the loss of queued messages')
      return gap
    })
  }

  /** Opens the queue, past the `accepted` gap if given. Updates `current`, and logs a new gap. */
  async #openAndRecordGap(accepted?: QueueGap): Promise<OpenedQueue> {
    const opened = await this.#context.service(QueueCopies).open(accepted)
    const before = this.#current
    this.#current = undefined
    if (opened.kind !== 'gap') return opened
    const { gap, found } = opened
    this.#current = { ...gap, found, id: gapId(gap, found) }
    if (this.#current.id !== before?.id)
      this.#log(this.#current, 'queued messages may be missing; run `stele feed status`')
    return opened
  }

  #log({ lost, found, isTailUnknown, silent }: KnownGap, message: string): void {
    this.#context.logger.error({ lost: lost.length, found, isTailUnknown, silent }, message)
  }
}

/**
 * Handles a gap in the queue: acknowledged messages that no answering member has a copy of. The
 * recovery waits at a gap until the copies return, or until an operator accepts their loss.
 */
import { sha256Hex } from '../../primitives/hash.ts'
import type { GatewayContext } from '../core/context.ts'
import { withLocks } from '../core/locks.ts'
import { Refusal } from '../core/refusal.ts'
import { QueueCopies, type OpenedQueue, type QueueGap } from './copies/queue-copies.ts'

/** Each opening shuts out the one before, so two must never overlap. */
const LOCKS = ['opening the queue']

export interface KnownGap extends QueueGap {
  readonly id: string
  /** How many messages wait behind it. */
  readonly found: number
}

const gapId = ({ lost, isTailUnknown, silent }: QueueGap, found: number): string =>
  sha256Hex(Buffer.from(JSON.stringify([lost, isTailUnknown, silent, found]))).slice(0, 8)

const otherGap = (): Refusal =>
  new Refusal(409, 'GATEWAY_GAP_CHANGED', 'the queue has a different gap than the one named')

const notConfirmed = (): Refusal =>
  new Refusal(503, 'GATEWAY_UNAVAILABLE', 'too few nodes have answered about the queue')

export class QueueGaps {
  readonly #context: GatewayContext
  #current: KnownGap | undefined
  /** The queue that `accept` has opened in spite of a gap, until the recovery takes it. */
  #openedPastGap: OpenedQueue | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  get current(): KnownGap | undefined {
    return this.#current
  }

  /** Opens the queue for the recovery, which calls again for as long as there is a gap. */
  open(): Promise<OpenedQueue> {
    return withLocks(this.#context.locks, LOCKS, async () => {
      const opened = this.#openedPastGap ?? (await this.#open())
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
        throw notConfirmed()
      }
      if (gap.id !== id) throw otherGap()
      const opened = await this.#open(gap)
      if (opened.kind === 'gap') throw otherGap()
      if (opened.kind === 'unreachable') throw notConfirmed()
      this.#openedPastGap = opened
      this.#log(gap, 'an operator has accepted the loss of queued messages')
      return gap
    })
  }

  async #open(accepted?: QueueGap): Promise<OpenedQueue> {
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

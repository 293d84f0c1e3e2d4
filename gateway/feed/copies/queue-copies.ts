/**
 * Keeps the gateway's queue at its own node and at the other members (ADR 0165). The gateway stores
 * nothing of it, so a restart, a takeover and a restore all begin with `open`.
 *
 * Each message has a number, which is its position in the queue. It is finished once it has been
 * applied or given up. A record tells the members which numbers are not finished, and is `safe`
 * once the own node and two other members store it, or `local` if the own node does (writer.ts).
 */
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OwnNode } from '../../core/own-node.ts'
import { openQueue, QUEUE_SECRET, type OpenedQueue, type QueueGap } from './recover.ts'
import type { QueueNode } from './survey.ts'
import { refused, type PutResult, type QueueWriter } from './writer.ts'

export type { OpenedQueue, QueuedCopy, QueueGap } from './recover.ts'
export type { PutResult }

/** The limit for a call to the own node, which gives its peers 4 seconds. */
const TIMEOUT_MS = 8_000
const RETRY_MS = 2_000

export class QueueCopies {
  readonly #context: GatewayContext
  readonly #node: QueueNode
  readonly #secret: Uint8Array
  /** Finished numbers that two other members have not confirmed. They outlast a writer. */
  readonly #unconfirmedFinished = new Set<number>()
  #isKnownToExist = false
  #isOpen = false
  #writer: QueueWriter | undefined
  /** A member that never queues leaves nothing at the others, so the first put creates the queue. */
  #firstCreation: Promise<void> | undefined
  #mustRetryCreation = false
  #isUnavailable = false

  constructor(context: GatewayContext, node = connectOwnNode(context)) {
    this.#context = context
    this.#node = node
    this.#secret = context.secret(QUEUE_SECRET)
    context.every('updating the copies of the queue', RETRY_MS, () => this.#retry())
  }

  /** False before `open` has succeeded, and once another gateway has opened the queue. */
  get isOpen(): boolean {
    return this.#isOpen && this.#writer?.isSuperseded !== true
  }

  /** Whether this gateway has seen or made a record of the queue, even if `open` then failed. */
  get isKnownToExist(): boolean {
    return this.#isKnownToExist
  }

  /**
   * Returns the unfinished messages, and shuts out earlier gateways. The result may include a
   * message that another gateway applied but did not destroy, or one that was never acknowledged.
   */
  async open(accepted?: QueueGap): Promise<OpenedQueue> {
    this.#isOpen = false
    const { writer, hasRecord, ...opened } = await openQueue(this.#node, this.#secret, accepted)
    this.#isKnownToExist ||= hasRecord
    this.#writer = writer
    if (opened.kind !== 'open') return opened
    this.#isOpen = true
    if (this.#unconfirmedFinished.size > 0)
      writer?.finish([...this.#unconfirmedFinished].map(BigInt))
    const messages = opened.messages.filter(({ number }) => !this.#unconfirmedFinished.has(number))
    return { kind: 'open', messages }
  }

  /**
   * Stores a message. A message that is `stored` is on disk at the own node and at two other
   * members.
   */
  async put(content: Uint8Array): Promise<PutResult> {
    if (this.isOpen && this.#writer === undefined) this.#firstCreation ??= this.#create()
    await this.#firstCreation
    if (!this.isOpen) return refused('closed')
    this.#mustRetryCreation = this.#writer === undefined
    const result = (await this.#writer?.put(content)) ?? refused('unavailable')
    this.#warnOncePerOutage(result)
    return result
  }

  /**
   * Destroys the copies everywhere, and returns whether the own node has recorded that. It keeps
   * trying until two other members have confirmed.
   */
  async destroy(numbers: readonly number[]): Promise<boolean> {
    for (const number of numbers) this.#unconfirmedFinished.add(number)
    if (!this.isOpen) return false
    // No member knows of a queue any more, so nothing can come back, and there is nothing to
    // record.
    if (this.#writer === undefined) return true
    this.#writer.finish(numbers.map(BigInt))
    return this.#publish(this.#writer)
  }

  /** Sends the progress to the members, and returns whether at least the own node has it. */
  async #publish(writer: QueueWriter): Promise<boolean> {
    const numbers = [...this.#unconfirmedFinished]
    const outcome = await writer.publish()
    if (!this.isOpen || writer !== this.#writer) return false
    if (outcome === 'safe') for (const number of numbers) this.#unconfirmedFinished.delete(number)
    return outcome === 'safe' || outcome === 'local'
  }

  /** Creates the queue at the members. If that succeeds, `#writer` is set. */
  async #create(): Promise<void> {
    this.#mustRetryCreation = false
    const opened = await openQueue(this.#node, this.#secret, undefined, { create: true })
    this.#isKnownToExist ||= opened.hasRecord || opened.writer !== undefined
    if (opened.kind === 'unreachable') return
    // If another gateway has queued messages since `open`, the caller must recover them first.
    if (opened.kind === 'gap' || opened.messages.length > 0) this.#isOpen = false
    else this.#writer = opened.writer
  }

  async #retry(): Promise<void> {
    if (!this.isOpen) return
    if (this.#writer !== undefined) await this.#publish(this.#writer)
    else if (this.#mustRetryCreation) await this.#create()
  }

  #warnOncePerOutage(result: PutResult): void {
    if (result.kind === 'stored') this.#isUnavailable = false
    else if (result.reason === 'unavailable' && !this.#isUnavailable) {
      this.#isUnavailable = true
      this.#context.logger.warn(
        { code: this.#writer?.lastFailure },
        'messages cannot be stored at two other members, so senders wait for the chart',
      )
    }
  }
}

/**
 * Calls only the institution's own node. The other members take a queue only from a node of its
 * owner.
 */
function connectOwnNode(context: GatewayContext): QueueNode {
  const { client } = context.service(OwnNode)
  const options = { signal: context.signal, timeoutMs: TIMEOUT_MS, retries: 0 }
  return {
    nowMs: context.institution.client.nowMs,
    async callSigned(method, params) {
      if (client !== undefined) return client.callSigned(method, params, options)
      const message = "the gateway has no connection to its institution's node"
      throw new SteleError({ code: 'GATEWAY_UNAVAILABLE', message })
    },
  }
}

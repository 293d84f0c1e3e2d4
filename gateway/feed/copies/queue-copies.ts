/**
 * Keeps the gateway's queue at its own node and at the other members (ADR 0165). The gateway stores
 * nothing of it, so a restart, a takeover and a restore all begin with `open`.
 */
import { SteleError } from '../../../primitives/error.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OwnNode } from '../../core/own-node.ts'
import { openQueue, QUEUE_SECRET, type OpenedQueue, type QueueGap } from './recover.ts'
import type { QueueNode } from './survey.ts'
import { refused, type PutResult, type QueueWriter } from './writer.ts'

export type { OpenedQueue, QueuedCopy, QueueGap } from './recover.ts'
export type { PutResult }

/** The node gives its peers 4 seconds. */
const TIMEOUT_MS = 8_000
const RETRY_MS = 2_000

export class QueueCopies {
  readonly #context: GatewayContext
  readonly #node: QueueNode
  readonly #secret: Uint8Array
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

  /**
   * Returns the unfinished messages, and shuts out earlier gateways. The result may include a
   * message that was applied but not yet destroyed, or one that was never acknowledged.
   */
  async open(accepted?: QueueGap): Promise<OpenedQueue> {
    this.#isOpen = false
    const { writer, ...opened } = await openQueue(this.#node, this.#secret, accepted)
    this.#writer = writer
    this.#isOpen = opened.kind === 'open'
    return opened
  }

  /** A message that is `stored` is on disk at the own node and at two other members. */
  async put(content: Uint8Array): Promise<PutResult> {
    if (this.isOpen && this.#writer === undefined) this.#firstCreation ??= this.#create()
    await this.#firstCreation
    if (!this.isOpen) return refused('closed')
    this.#mustRetryCreation = this.#writer === undefined
    const result = (await this.#writer?.put(content)) ?? refused('unavailable')
    this.#logChange(result)
    return result
  }

  /** Destroys the copies everywhere. If two other members have not confirmed, it keeps trying. */
  async destroy(numbers: readonly number[]): Promise<boolean> {
    this.#writer?.finish(numbers.map(BigInt))
    return (await this.#writer?.publish()) === 'safe'
  }

  async #create(): Promise<void> {
    this.#mustRetryCreation = false
    const opened = await openQueue(this.#node, this.#secret, undefined, { create: true })
    if (opened.kind === 'unreachable') return
    // If another gateway has queued messages since `open`, the caller must recover them first.
    if (opened.kind === 'gap' || opened.messages.length > 0) this.#isOpen = false
    else this.#writer = opened.writer
  }

  async #retry(): Promise<void> {
    if (!this.isOpen) return
    if (this.#writer !== undefined) await this.#writer.publish()
    else if (this.#mustRetryCreation) await this.#create()
  }

  #logChange(result: PutResult): void {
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

/** The other members take a queue only from a node of its owner. */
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

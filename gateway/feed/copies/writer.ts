/**
 * Numbers, stores and destroys the messages of one epoch, which is one gateway's tenure of the queue.
 * A message or a progress record is safe once the own node and two other members store it. These
 * rules let a recovery tell a lost message from one that was applied or never acknowledged:
 *
 * - Puts travel together, but resolve in the order of their numbers.
 * - A put that fails gives up its number. No message is sent until a safe record says so.
 * - A number leaves the progress record only through `finish`.
 */
import { SteleError } from '../../../primitives/error.ts'
import { QUEUE_LIMITS, toRanges } from '../../../primitives/custody/queue-copies.ts'
import type { RpcQueueOutcome } from '../../../primitives/rpc-types.ts'
import type { QueueCipher } from './cipher.ts'
import type { QueueNode, Survey } from './survey.ts'

export type PutRefusal = 'full' | 'too-large' | 'unavailable' | 'closed'
export type PutResult =
  | { readonly kind: 'stored'; readonly number: number }
  | { readonly kind: 'refused'; readonly reason: PutRefusal }

export const refused = (reason: PutRefusal): PutResult => ({ kind: 'refused', reason })

type Outcome = RpcQueueOutcome | 'failed'

interface WriterParts {
  readonly node: QueueNode
  readonly cipher: QueueCipher
}

export class QueueWriter {
  readonly #epoch: bigint
  readonly #ownNode: number
  readonly #parts: WriterParts
  /** The size of each unfinished message, including those on their way. */
  readonly #unfinishedSizes = new Map<bigint, number>()
  #unfinishedBytes = 0
  #nextNumber: bigint
  /** Every put of a lower number has resolved. */
  #resolvedBelow: bigint
  #lastPut: Promise<unknown> = Promise.resolve()
  /** Counts the changes that the members must learn of. */
  #version = 1n
  /** Puts are refused until a record of this version is safe. */
  #requiredVersion = 1n
  /** The last progress record that became safe. It covers the numbers under `below`. */
  #safeRecord = { version: 0n, below: 0n }
  #lastPublication: Promise<unknown> = Promise.resolve()
  #nextPublication: Promise<Outcome> | undefined
  #isSuperseded = false
  /** The outcome or error code of the last call that was not safe. */
  lastFailure: string | undefined

  constructor({ epoch, survey }: { epoch: bigint; survey: Survey }, parts: WriterParts) {
    this.#epoch = epoch
    this.#ownNode = survey.ownNode
    this.#parts = parts
    this.#nextNumber = epoch
    this.#resolvedBelow = epoch
    for (const [number, { content }] of survey.bodies) this.#addUnfinished(number, content)
  }

  get isSuperseded(): boolean {
    return this.#isSuperseded
  }

  /** Whether there are changes that `publish` has not made safe yet. */
  get isBehind(): boolean {
    return this.#safeRecord.version < this.#version
  }

  /** Sends a message to the members under the next number. Resolves after all earlier puts. */
  async put(content: Uint8Array): Promise<PutResult> {
    const reason = this.#findRefusal(content)
    if (reason !== undefined) return refused(reason)
    const { node, cipher } = this.#parts
    const number = this.#nextNumber
    const body = { safeFrom: this.#safeRecord.below, safeBelow: this.#resolvedBelow, content }
    const params = { epoch: String(this.#epoch), copy: cipher.seal(number, body) }
    this.#nextNumber += 1n
    this.#addUnfinished(number, content)
    const sending = this.#awaitOutcome(node.callSigned('queue_put', params))
    const resolving = this.#lastPut.then(async () => this.#finishPut(number, await sending))
    this.#lastPut = resolving
    return resolving
  }

  /** Marks messages as finished. The next record destroys their copies. */
  finish(numbers: readonly bigint[]): void {
    for (const number of numbers) {
      this.#unfinishedBytes -= this.#unfinishedSizes.get(number) ?? 0
      this.#unfinishedSizes.delete(number)
    }
    this.#version += 1n
  }

  /** Sends the progress to the members. Calls that come during one publication share the next. */
  publish(): Promise<Outcome> {
    this.#nextPublication ??= this.#lastPublication.then(() => {
      this.#nextPublication = undefined
      return this.#sendRecord()
    })
    this.#lastPublication = this.#nextPublication
    return this.#nextPublication
  }

  #findRefusal({ length }: Uint8Array): PutRefusal | undefined {
    if (this.#isSuperseded) return 'closed'
    if (length > QUEUE_LIMITS.contentBytes) return 'too-large'
    if (this.#safeRecord.version < this.#requiredVersion) return 'unavailable'
    const { messages, bytes } = QUEUE_LIMITS
    return this.#unfinishedSizes.size >= messages || this.#unfinishedBytes + length > bytes
      ? 'full'
      : undefined
  }

  #addUnfinished(number: bigint, { length }: Uint8Array): void {
    this.#unfinishedSizes.set(number, length)
    this.#unfinishedBytes += length
  }

  /** Ends a put. If its message is not safe, it gives up the number and refuses the message. */
  #finishPut(number: bigint, outcome: Outcome): PutResult {
    this.#resolvedBelow = number + 1n
    if (outcome === 'safe') return { kind: 'stored', number: Number(number) }
    this.finish([number])
    this.#requiredVersion = this.#version
    // Some holders may have the copy, so tell them now, lest a recovery bring it back.
    void this.publish()
    return refused(this.#isSuperseded ? 'closed' : 'unavailable')
  }

  /** Sends a new progress record if the members are behind, and notes it once it is safe. */
  async #sendRecord(): Promise<Outcome> {
    if (this.#isSuperseded) return 'superseded'
    if (!this.isBehind) return 'safe'
    const { node, cipher } = this.#parts
    // Puts may have resolved since a failed attempt, and no version may have two contents. So each
    // attempt takes a new version.
    this.#version += 1n
    const position = { version: this.#version, below: this.#resolvedBelow }
    const waiting = toRanges(
      [...this.#unfinishedSizes.keys()].filter((number) => number < position.below),
    )
    const progress = { epoch: this.#epoch, ownNode: this.#ownNode, ...position, waiting }
    const params = { record: cipher.record(progress), isFirst: this.#safeRecord.version === 0n }
    const outcome = await this.#awaitOutcome(node.callSigned('queue_settle', params))
    if (outcome === 'safe') this.#safeRecord = position
    return outcome
  }

  /**
   * Awaits a call, and notes a failure. It never rejects, because later puts and records wait for
   * it.
   */
  async #awaitOutcome(call: Promise<{ readonly outcome: RpcQueueOutcome }>): Promise<Outcome> {
    try {
      const { outcome } = await call
      if (outcome === 'superseded') this.#isSuperseded = true
      if (outcome !== 'safe') this.lastFailure = outcome
      return outcome
    } catch (error) {
      this.lastFailure = error instanceof SteleError ? error.code : (error as Error).name
      return 'failed'
    }
  }
}

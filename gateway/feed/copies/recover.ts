/**
 * Reads the queue back from the members, and begins a new epoch of it.
 *
 * An epoch is one gateway's tenure of the queue, and is named by its first message number. A survey
 * is what the members hold (survey.ts). A gap is the messages that they may have lost.
 */
import { randomInt } from 'node:crypto'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { SteleError } from '../../../primitives/error.ts'
import { epochAt } from '../../../primitives/custody/queue-copies.ts'
import { QueueCipher } from './cipher.ts'
import { listHolders, surveyQueue, type QueueGap, type QueueNode, type Survey } from './survey.ts'
import { QueueWriter } from './writer.ts'

export { QUEUE_SECRET } from './cipher.ts'
export type { QueueGap }

/**
 * The least distance from the highest known number to a new epoch. If the clock has gone back, this
 * still clears the numbers that only an absent member has seen.
 */
const EPOCH_STEP = 100_000n
const COPIES_AT_ONCE = 16

export interface QueuedCopy {
  readonly number: number
  readonly content: Uint8Array
}

export type OpenedQueue =
  /** The messages are in the order of their arrival. */
  | { readonly kind: 'open'; readonly messages: QueuedCopy[] }
  | { readonly kind: 'gap'; readonly gap: QueueGap; readonly found: number }
  /** The own node failed with `code`, or too few members answered to tell if there is a queue. */
  | { readonly kind: 'unreachable'; readonly code?: string }

/** An open queue has a writer, unless it was never used. */
type WritableQueue = OpenedQueue & { readonly writer?: QueueWriter }

/**
 * Returns the unfinished messages, and shuts out every gateway that opened the queue before.
 * It passes a gap only if `accepted` covers it. The members then record the loss.
 */
export async function openQueue(
  node: QueueNode,
  secret: Uint8Array,
  accepted?: QueueGap,
  { create = false } = {},
): Promise<WritableQueue & { readonly hasRecord: boolean }> {
  const cipher = new QueueCipher(secret)
  let hasRecord = false
  try {
    // The first look writes nothing, because there may be no queue, or a gap to wait at.
    const holders = await listHolders(node, cipher)
    hasRecord = holders.some(({ progress }) => progress !== undefined)
    const survey = await surveyQueue(node, cipher, holders)
    const found = decideOpening(survey, accepted)
    const needsNoEpoch = survey.queueExistence === 'never existed' && !create
    if (found.kind !== 'open' || needsNoEpoch) return { ...found, hasRecord }
    const epoch = nextEpoch(node.nowMs(), survey.highestNumber)
    return { ...(await beginEpoch(node, cipher, epoch, accepted)), hasRecord }
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    return { kind: 'unreachable', code: error.code, hasRecord }
  }
}

/**
 * Chooses the first message number of a new epoch. The random part keeps two gateways apart that
 * open the queue in the same millisecond.
 */
function nextEpoch(nowMs: number, highestNumber: bigint): bigint {
  const byClock = epochAt(nowMs)
  const byNumbers = highestNumber + EPOCH_STEP
  return (byClock > byNumbers ? byClock : byNumbers) + BigInt(randomInt(1000))
}

/** Fences off earlier gateways, surveys the queue again, and publishes the epoch's first record. */
async function beginEpoch(
  node: QueueNode,
  cipher: QueueCipher,
  epoch: bigint,
  accepted: QueueGap | undefined,
): Promise<WritableQueue> {
  const survey = await surveyQueue(node, cipher, await listHolders(node, cipher, epoch))
  const found = decideOpening(survey, accepted)
  if (found.kind !== 'open') return found

  // The next record will say that the own node has every copy, so first send it those that it
  // lacks.
  const missingAtOwnNode = [...survey.bodies].filter(([number]) => !survey.atOwnNode.has(number))
  await forEachBounded(missingAtOwnNode, COPIES_AT_ONCE, async ([number, body]) => {
    const params = { epoch: String(epoch), copy: cipher.seal(number, body) }
    const { outcome } = await node.callSigned('queue_put', params)
    if (outcome === 'local') return
    const message = 'the node did not take a recovered message'
    throw new SteleError({ code: 'GATEWAY_UNAVAILABLE', message, details: { outcome } })
  })

  const writer = new QueueWriter({ epoch, survey }, { node, cipher })
  const outcome = await writer.publish()
  return outcome === 'safe' || outcome === 'local' ? { ...found, writer } : { kind: 'unreachable' }
}

/** Decides whether the queue can be opened: it must have no gap beyond the `accepted` one. */
function decideOpening({ queueExistence, bodies, gap }: Survey, accepted?: QueueGap): OpenedQueue {
  if (queueExistence === 'unknown') return { kind: 'unreachable' }
  if (!isCovered(gap, accepted)) return { kind: 'gap', gap, found: bodies.size }
  const messages = [...bodies].map(([number, { content }]) => ({ number: Number(number), content }))
  return { kind: 'open', messages: messages.sort((a, b) => a.number - b.number) }
}

/** Whether the loss that an operator has accepted includes all of this gap. */
function isCovered(gap: QueueGap, accepted: QueueGap | undefined): boolean {
  const givenUp = new Set(accepted?.lost)
  if (!gap.lost.every((number) => givenUp.has(number))) return false
  if (!gap.isTailUnknown) return true
  if (accepted?.isTailUnknown !== true) return false
  // Newer messages may be hidden, so the operator must have given up on each unreliable member.
  return gap.silent.every((member) => accepted.silent.includes(member))
}

/**
 * Collects the queue from all members, and works out what is missing. It trusts no other member.
 *
 * A holder is a member's node. It keeps a copy of each message under the message's number, and a
 * progress record that says which numbers are finished. A copy or record is sound if it proves to
 * be made with this gateway's secret. The tail is the newest messages, which no record names yet.
 */
import type { Client } from '../../../client/create-client.ts'
import { ascending, compareProgress, finishedBy } from '../../../primitives/custody/queue-copies.ts'
import { firstHolders, HOLDER_LIMITS, numbersIn } from '../../../primitives/custody/queue-copies.ts'
import { OTHER_HOLDERS, type QueueProgress } from '../../../primitives/custody/queue-copies.ts'
import type { RpcQueueHolding } from '../../../primitives/rpc-types.ts'
import type { CopyBody, QueueCipher } from './cipher.ts'

/** A holder that makes up copies must not hold up a recovery for long. */
const UNSOUND_PAGES_MAX = 4

/** The institution's client, on its own node. */
export type QueueNode = Pick<Client, 'callSigned' | 'nowMs'>

export interface QueueGap {
  /** These were stored and are not finished, and no member that answered has a sound copy. */
  readonly lost: readonly number[]
  /** Too few members answered to know the newest messages. */
  readonly isTailUnknown: boolean
  /** The unreliable members: those that did not answer, or may be hiding a message. */
  readonly silent: readonly number[]
}

export interface Survey {
  /** Whether the member has ever had a queue. */
  readonly queueExistence: 'exists' | 'never existed' | 'unknown'
  readonly ownNode: number
  /** A new epoch must be above this. */
  readonly highestNumber: bigint
  /** The unfinished messages. */
  readonly bodies: ReadonlyMap<bigint, CopyBody>
  /** Those of them that the own node has. */
  readonly atOwnNode: ReadonlySet<bigint>
  readonly gap: QueueGap
}

/**
 * What one member's node lists of the queue. `progress` is set if the holder's record is authentic.
 */
type Holder = RpcQueueHolding & { readonly progress: QueueProgress | undefined }

/**
 * Asks every member what it holds, the own node first in the result. With `fence`, no earlier
 * gateway can store a message that the result lacks.
 */
export async function listHolders(
  node: QueueNode,
  cipher: QueueCipher,
  fence?: bigint,
): Promise<Holder[]> {
  const params = fence === undefined ? {} : { fence: String(fence) }
  return (await node.callSigned('queue_list', params)).holders.map((holder): Holder => {
    const progress = holder.record === null ? undefined : cipher.verify(holder.record)
    return { ...holder, progress }
  })
}

/** Fetches the unfinished messages from the holders, and finds those that are lost or may be. */
export async function surveyQueue(
  node: QueueNode,
  cipher: QueueCipher,
  holders: readonly Holder[],
): Promise<Survey> {
  const [ownHolder, ...others] = holders as [Holder, ...Holder[]]
  const records = holders.flatMap(({ progress }) => progress ?? [])
  const newestRecord = records.sort(compareProgress).at(-1)
  const isFinished = finishedBy(newestRecord)

  const bodies = new Map<bigint, CopyBody>()
  const isWanted = (number: bigint): boolean => !isFinished(number) && !bodies.has(number)
  const existenceByListing =
    newestRecord === undefined ? inferQueueExistence(ownHolder, others) : 'exists'
  /** Adds to `bodies` the unfinished messages that a holder delivers. */
  async function collectFrom(holder: Holder): Promise<void> {
    if (existenceByListing === 'never existed') return
    for await (const [number, body] of fetchCopies(node, cipher, holder, isWanted))
      bodies.set(number, body)
  }
  await collectFrom(ownHolder)
  const atOwnNode = new Set(bodies.keys())
  await Promise.all(others.map(collectFrom))

  const areOlderNodesEmpty = !provesRollback(others, records, bodies)
  /** Whether the holder can be hiding no unfinished message. */
  function isReliable({ progress, status, numbers }: Holder): boolean {
    // The status `older` means that the node runs a release without a queue.
    if (status === 'older') return areOlderNodesEmpty
    // A node without a record may have replaced one that had copies, so it is not relied on. Nor is
    // one that lists an unfinished message of which nobody has delivered a sound copy.
    return progress !== undefined && !numbers.map(BigInt).some(isWanted)
  }

  // A message is at the own node and at two others, so it stays hidden only if all three fail.
  const unreliableMembers = others.filter((each) => !isReliable(each)).map(({ member }) => member)
  const isOwnComplete = isReliable(ownHolder) && hasNewestRecordAsOwnNode(ownHolder, newestRecord)
  const queueExistence = bodies.size > 0 ? 'exists' : existenceByListing
  const mayAllCopiesBeHidden = !isOwnComplete && unreliableMembers.length >= OTHER_HOLDERS
  const isTailUnknown = queueExistence !== 'never existed' && mayAllCopiesBeHidden
  const lostNumbers = numbersProvenStored(newestRecord, bodies).filter(isWanted)
  const endOfNewestRecord = newestRecord === undefined ? 0n : newestRecord.below
  const numbersInUse = [
    BigInt(ownHolder.epoch),
    sharedEpoch(others),
    endOfNewestRecord,
    ...bodies.keys(),
  ]
  return {
    queueExistence,
    ownNode: ownHolder.node,
    highestNumber: numbersInUse.sort(ascending).at(-1)!,
    bodies,
    atOwnNode,
    gap: { lost: lostNumbers.map(Number), isTailUnknown, silent: unreliableMembers },
  }
}

/** Whether a holder has the newest progress record, and that record names it as the own node. */
function hasNewestRecordAsOwnNode(
  holder: Holder,
  newestRecord: QueueProgress | undefined,
): boolean {
  if (newestRecord === undefined || newestRecord.ownNode !== holder.node) return false
  return compareProgress(holder.progress!, newestRecord) === 0
}

/** Yields the authentic copies that are still wanted, until the holder delivers no more of them. */
async function* fetchCopies(
  node: QueueNode,
  cipher: QueueCipher,
  holder: Holder,
  isWanted: (number: bigint) => boolean,
): AsyncGenerator<[bigint, CopyBody]> {
  const undelivered = new Set(holder.numbers)
  let unsoundPages = 0
  while (unsoundPages < UNSOUND_PAGES_MAX) {
    const page = [...undelivered]
      .filter((number) => isWanted(BigInt(number)))
      .slice(0, HOLDER_LIMITS.perFetch)
    if (page.length === 0) return
    const { copies } = await node.callSigned('queue_fetch', { node: holder.node, numbers: page })
    if (copies === null || copies.length === 0) return
    let soundCount = 0
    for (const copy of copies) {
      // A holder that sends a copy unasked, or twice, is asked no further.
      const isExpected = page.includes(copy.number) && undelivered.has(copy.number)
      if (!isExpected) return
      undelivered.delete(copy.number)
      const body = cipher.open(copy)
      if (body === undefined) continue
      soundCount += 1
      yield [BigInt(copy.number), body]
    }
    if (soundCount === 0) unsoundPages += 1
  }
}

/**
 * Whether a node of an older release must have held copies. A node of an older release hides copies
 * if it was rolled back, and has none if it awaits its upgrade. The first is certain only if the
 * newer nodes are too few to have taken the messages.
 */
function provesRollback(
  others: readonly Holder[],
  records: readonly QueueProgress[],
  bodies: Survey['bodies'],
): boolean {
  const hadMessages = bodies.size > 0 || records.some(coversAnyNumber)
  const upgradedHolders = others.filter(({ status }) => status !== 'older')
  return hadMessages && upgradedHolders.length < firstHolders(others.length)
}

/** A progress record covers the numbers under `below`, and its epoch is named by its first one. */
const coversAnyNumber = ({ epoch, below }: QueueProgress): boolean => below > epoch

/** Decides whether there has been a queue, when no holder shows anything authentic. */
function inferQueueExistence(
  ownHolder: Holder,
  others: readonly Holder[],
): Survey['queueExistence'] {
  // A record that is not authentic was made under another gateway key, or by a thief of the
  // operator key. So it proves a queue only at the own node, or at two other members.
  const unsoundRecordCount = others.filter(({ record }) => record !== null).length
  const unansweredCount = others.filter(({ status }) => status === 'silent').length
  if (ownHolder.record !== null || unsoundRecordCount >= OTHER_HOLDERS) return 'exists'
  const possibleHolderCount = unsoundRecordCount + unansweredCount
  return possibleHolderCount < firstHolders(others.length) ? 'never existed' : 'unknown'
}

/** The numbers that the record or a later message proves to have been stored, ascending. */
function numbersProvenStored(
  progress: QueueProgress | undefined,
  bodies: Survey['bodies'],
): bigint[] {
  const storedNumbers = new Set(numbersIn(progress?.waiting ?? []))
  // Each message states a range of earlier numbers that were safely stored when it was sent, from
  // `safeFrom` up to but excluding `safeBelow`. The ranges overlap, so `next` skips what is added.
  let next = 0n
  for (const number of [...bodies.keys()].sort(ascending)) {
    const { safeFrom, safeBelow } = bodies.get(number)!
    if (next < safeFrom) next = safeFrom
    for (; next < safeBelow; next += 1n) storedNumbers.add(next)
  }
  return [...storedNumbers].sort(ascending)
}

/** Returns the latest epoch that two members have reached, since one alone could make it up. */
function sharedEpoch(others: readonly Holder[]): bigint {
  const epochs = others.map(({ epoch }) => BigInt(epoch))
  const hasTooFewMembers = epochs.length < OTHER_HOLDERS
  if (hasTooFewMembers) return 0n
  const newestFirst = epochs.sort(ascending).reverse()
  return newestFirst[OTHER_HOLDERS - 1]!
}

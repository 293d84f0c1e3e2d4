/** Tells whether the gateway has acknowledged messages that it has not applied yet. */
import type { Client } from '../../client/create-client.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import {
  compareProgress,
  finishedBy,
  OTHER_HOLDERS,
} from '../../primitives/custody/queue-copies.ts'
import { progressRecord, type QueueProgress } from '../../primitives/custody/queue-copies.ts'
import type { RpcQueueHolding } from '../../primitives/rpc-types.ts'

/** Whether messages are queued, or may be. It asks the nodes, because the gateway may be stopped. */
export async function hasQueuedMessages(client: Client, signal: AbortSignal): Promise<boolean> {
  try {
    const { holders } = await client.callSigned('queue_list', {}, { signal })
    return mayHoldMessages(holders[0]!, holders.slice(1))
  } catch (error) {
    // No message can have been queued through a node of an older release.
    if (errorCode(error) === 'RPC_METHOD_UNKNOWN') return false
    throw error
  }
}

function readProgress({ record }: RpcQueueHolding): QueueProgress | undefined {
  return record === null ? undefined : decode(progressRecord, fromHex(record)).progress
}

/**
 * Whether the queue may hold messages: if enough other nodes are ahead of this member's, or if that
 * lists a message as waiting or unfinished. Only the gateway can tell whether a node's record of
 * progress is authentic, so no other member decides alone.
 */
function mayHoldMessages(own: RpcQueueHolding, others: readonly RpcQueueHolding[]): boolean {
  const progress = readProgress(own)
  // A new node knows nothing of the queue until the gateway has recovered it. Every other node that
  // has a record, or does not answer, then counts as ahead.
  const ahead = others.filter((holder) => {
    const theirs = readProgress(holder)
    if (progress === undefined) return theirs !== undefined || holder.status === 'silent'
    return theirs !== undefined && compareProgress(theirs, progress) > 0
  })
  if (ahead.length >= OTHER_HOLDERS) return true
  if (progress !== undefined && progress.waiting.length > 0) return true
  return !own.numbers.map(BigInt).every(finishedBy(progress))
}

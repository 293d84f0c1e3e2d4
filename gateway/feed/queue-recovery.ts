/** Reads the messages that an earlier run, or another gateway, has left queued at the members. */
import type { GatewayContext } from '../core/context.ts'
import { Refusal } from '../core/refusal.ts'
import type { QueuedCopy } from './copies/queue-copies.ts'
import { QueueGaps } from './queue-gaps.ts'

/** The node then refuses every write too, with an error that says more. */
const SHUT_OUT = ['RPC_FORBIDDEN', 'RPC_UNAUTHENTICATED']

const unavailable = (message: string): Refusal => new Refusal(503, 'GATEWAY_UNAVAILABLE', message)

/**
 * Returns the messages, oldest first, and throws while some may be missing. `no sign` means that too
 * few members have answered, but neither the settings nor the own node know of a queue.
 */
export async function recoverQueue(
  context: GatewayContext,
): Promise<readonly QueuedCopy[] | 'no sign'> {
  const opened = await context.service(QueueGaps).open()
  if (opened.kind === 'open') return opened.messages
  if (opened.kind === 'gap')
    throw unavailable('some queued messages may be missing; run `stele feed status`')
  if (opened.code !== undefined && !SHUT_OUT.includes(opened.code))
    throw unavailable(`the institution's node does not list the queued messages (${opened.code})`)
  if (context.institution.senders.some(({ acknowledge }) => acknowledge === 'queued'))
    throw unavailable('too few members have answered about the queued messages')
  return 'no sign'
}

/** Reads the messages that an earlier run, or another gateway, has left queued at the members. */
import { failedChecks } from '../../client/portal/network-watch.ts'
import type { GatewayContext } from '../core/context.ts'
import { OwnNode } from '../core/own-node.ts'
import { Refusal } from '../core/refusal.ts'
import { QueueCopies, type QueuedCopy } from './copies/queue-copies.ts'

const unavailable = (message: string): Refusal => new Refusal(503, 'GATEWAY_UNAVAILABLE', message)

/**
 * Returns the messages, oldest first, and throws while some may be missing. `no sign` means that too
 * few members have answered, but neither the settings nor the own node know of a queue.
 */
export async function recoverQueue(context: GatewayContext): Promise<readonly QueuedCopy[] | 'no sign'> {
  // This throws while the own node is down, whose silence must not count as no sign.
  await failedChecks(context.service(OwnNode).client!.transport, context.signal)
  const opened = await context.service(QueueCopies).open()
  if (opened.kind === 'open') return opened.messages
  if (opened.kind === 'gap') throw unavailable('some queued messages may be missing')
  if (context.institution.senders.some(({ acknowledge }) => acknowledge === 'queued'))
    throw unavailable('too few members have answered about the queued messages')
  return 'no sign'
}

/** Reads the messages that an earlier run, or another gateway, has left queued at the members. */
import type { GatewayContext } from '../core/context.ts'
import { Refusal } from '../core/refusal.ts'
import { QueueCopies, type QueuedCopy } from './copies/queue-copies.ts'
import { QueueGaps } from './queue-gaps.ts'

/**
 * The codes of a node that does not admit this gateway at all. It refuses every write too, with an
 * error that says more, so these codes alone do not hold up the recovery.
 */
const SHUT_OUT = ['RPC_FORBIDDEN', 'RPC_UNAUTHENTICATED']

const unavailable = (message: string): Refusal => new Refusal(503, 'GATEWAY_UNAVAILABLE', message)

/**
 * Returns the messages, oldest first, and throws while some may be missing. `no sign of a queue`
 * means that the queue could not be read, but nothing shows that there is one.
 */
export async function recoverQueue(
  context: GatewayContext,
): Promise<readonly QueuedCopy[] | 'no sign of a queue'> {
  const opened = await context.service(QueueGaps).open()
  if (opened.kind === 'open') return opened.messages
  if (opened.kind === 'gap')
    throw unavailable('some queued messages may be missing; run `stele feed status`')
  const { isKnownToExist } = context.service(QueueCopies)
  // A gateway may be upgraded before its node. It then goes on without a queue, and charts each
  // message before it answers.
  if (opened.code === 'RPC_METHOD_UNKNOWN' && !isKnownToExist) return 'no sign of a queue'
  if (opened.code !== undefined && (isKnownToExist || !SHUT_OUT.includes(opened.code)))
    throw unavailable(`the institution's node does not list the queued messages (${opened.code})`)
  const isConfigured = (): boolean =>
    context.institution.senders.some(({ acknowledge }) => acknowledge === 'queued')
  if (isKnownToExist || isConfigured())
    throw unavailable('too few members have answered about the queued messages')
  return 'no sign of a queue'
}

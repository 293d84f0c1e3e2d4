/** Learns of membership changes and recoveries, without which a discarded block would still verify. */
import { errorCode } from '../../primitives/error.ts'
import { followMembers } from '../actions/follow-members.ts'
import { withTransport, type Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import type { RequestOptions } from '../transports/transport.ts'

export const ONE_TRY = { timeoutMs: 5_000, retries: 0 } as const

/**
 * Asks every node, because one that was left out of a recovery does not know of it.
 * Throws `CLIENT_UNREACHABLE` if no node shows a valid history, or `CLIENT_HISTORY_FORKED`.
 */
export async function updateMembers(client: Client, options: RequestOptions): Promise<void> {
  const answers = await Promise.allSettled(
    client.transport.nodes().map((node) => followMembers(withTransport(client, node), options)),
  )
  options.signal?.throwIfAborted()
  const errors = answers.flatMap((each): unknown[] =>
    each.status === 'rejected' ? [each.reason] : [],
  )
  const fork = errors.find((error) => errorCode(error) === 'CLIENT_HISTORY_FORKED')
  if (fork !== undefined) throw fork
  if (errors.length === answers.length)
    throw clientError('CLIENT_UNREACHABLE', { retryable: true, cause: errors[0] })
}

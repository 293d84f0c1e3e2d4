/** Runs a request that only the institution's own node accepts. */
import { errorCode } from '../../primitives/error.ts'
import { withTransport } from '../create-client.ts'
import type { Client } from '../create-client.ts'
import { isRetryable } from '../errors.ts'
import { findOutage, isOutage } from '../transports/outage.ts'
import { unlessSilent } from '../transports/silence.ts'

/**
 * Tries each node in turn until one accepts the request. Other members' nodes refuse it with
 * `RPC_FORBIDDEN`. A silent node is awaited only if all others have refused. If the own node is
 * down, its error is thrown, not the others' refusals.
 */
export async function atOwnNode<T>(client: Client, ask: (node: Client) => Promise<T>): Promise<T> {
  let failure: unknown
  // The requests to nodes that were silent or down, any of which may be the own node.
  const candidates: Promise<T>[] = []
  for (const transport of client.transport.nodes()) {
    const asked = ask(withTransport(client, transport))
    try {
      return await unlessSilent(client.transport, transport, asked)
    } catch (error) {
      if (!isRetryable(error) && errorCode(error) !== 'RPC_FORBIDDEN') throw error
      // One node's word is not enough, since it may be another member's node that is cut off.
      if (isOutage(error) && (await findOutage(client.transport))) throw error
      if (candidates.length === 0) failure = error
      if (isRetryable(error)) candidates.push(asked)
    }
  }
  if (candidates.length === 1) return candidates[0]!
  throw failure
}

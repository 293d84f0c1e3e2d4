/** Runs a request that only the institution's own node accepts. */
import { errorCode } from '../../primitives/error.ts'
import { withTransport } from '../create-client.ts'
import type { Client } from '../create-client.ts'
import { isRetryable } from '../errors.ts'
import { unlessSilent } from '../transports/silence.ts'

/**
 * Tries each node in turn. It waits for a silent node only if all others say that they are foreign.
 * If the own node is down, that error is thrown, not the others' refusals.
 */
export async function atOwnNode<T>(client: Client, ask: (node: Client) => Promise<T>): Promise<T> {
  let failure: unknown
  const candidates: Promise<T>[] = []
  for (const transport of client.transport.nodes()) {
    const asked = ask(withTransport(client, transport))
    try {
      return await unlessSilent(client.transport, transport, asked)
    } catch (error) {
      if (!isRetryable(error) && errorCode(error) !== 'RPC_FORBIDDEN') throw error
      if (candidates.length === 0) failure = error
      if (isRetryable(error)) candidates.push(asked)
    }
  }
  if (candidates.length === 1) return candidates[0]!
  throw failure
}

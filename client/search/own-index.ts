/** Makes a search find what the searcher's own institution has just stored. */
import { SteleError } from '../../primitives/error.ts'
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

/** The gateway waits two seconds for its custodian. A search must not wait long for a dead one. */
const WAIT_MS = 10_000

/**
 * Has the signer's own institution `at` index the writes that wait for its next batch. Staff call it
 * before `search`. Returns false if the index may still lack some, also if the gateway is down.
 */
export async function catchUpOwnIndex(client: Client, at: PortalAddress): Promise<boolean> {
  const options = { signal: AbortSignal.timeout(WAIT_MS) }
  type Answer = { readonly isCurrent: boolean }
  try {
    return (await callPortalSigned<Answer>(client, at, 'search_catchUp', {}, options)).isCurrent
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    // An institution of an earlier release has neither the method nor batches.
    return error.code === 'GATEWAY_NOT_FOUND'
  }
}

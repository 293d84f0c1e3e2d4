/** Makes what an importer has stored searchable, before it returns or before a search. */
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { SteleError } from '../../primitives/error.ts'

/** These codes mean that the network has no charts to index yet, so they count as success. */
const NO_INDEX_YET_CODES: ReadonlySet<string> = new Set([
  'UPGRADE_VOTE_MISSING',
  'RPC_METHOD_UNKNOWN',
])

/**
 * Has the custodian index all that is stored. Call it once after the last record or identity. The
 * data is safe even if it fails, and the custodian then indexes it later, so a failure is returned
 * as a warning. An empty list means that there is nothing to warn of.
 */
export async function flushIndex(custodian: Pick<CustodianDoorClient, 'index'>): Promise<string[]> {
  // The code of the failure, whether reported or thrown. Null means that the flush succeeded.
  let failure: string | null
  try {
    const status = await custodian.index('flush')
    failure = status.failure
    if (failure === null && status.unreadable > 0)
      return [`${status.unreadable} records cannot be searched; see stele search index --status`]
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    failure = error.code
  }
  return failure === null || NO_INDEX_YET_CODES.has(failure)
    ? []
    : [`stored, but not searchable yet (${failure}); the custodian will index it by itself`]
}

/**
 * Call it before a search. It waits up to two seconds for the writes that this institution has
 * acknowledged, and returns false if the index may lack some of them.
 */
export async function awaitIndex(custodian: Pick<CustodianDoorClient, 'index'>): Promise<boolean> {
  try {
    const { failure } = await custodian.index('catchUp')
    return failure === null || NO_INDEX_YET_CODES.has(failure)
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    return false
  }
}

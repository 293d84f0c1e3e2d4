/** Makes what an importer has stored searchable before it returns. */
import type { CustodianDoorClient } from '../custodian/socket-client.ts'
import { SteleError } from '../primitives/error.ts'

const BEFORE_UPGRADE: ReadonlySet<string> = new Set(['UPGRADE_VOTE_MISSING', 'RPC_METHOD_UNKNOWN'])

/**
 * Call it once after the last record or identity. The data is safe even if it fails, and the
 * custodian then indexes it later, so a failure is returned as a warning.
 */
export async function flushIndex(door: Pick<CustodianDoorClient, 'index'>): Promise<string[]> {
  let failure: string | null
  try {
    const status = await door.index('flush')
    failure = status.failure
    if (failure === null && status.unreadable > 0)
      return [`${status.unreadable} records cannot be searched; see stele search index --status`]
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    failure = error.code
  }
  return failure === null || BEFORE_UPGRADE.has(failure)
    ? []
    : [`stored, but not searchable yet (${failure}); the custodian will index it by itself`]
}

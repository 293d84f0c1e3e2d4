/**
 * Ignores the errors that calls about charts give until the members have voted for protocol 2,
 * which brings charts.
 */
import { errorCode } from '../../primitives/error.ts'

/** Rethrows, unless the upgrade vote is missing or the node still runs release 0.1.0. */
export function rethrowUnlessBeforeUpgrade(error: unknown): void {
  const code = errorCode(error)
  if (code !== 'UPGRADE_VOTE_MISSING' && code !== 'RPC_METHOD_UNKNOWN') throw error
}

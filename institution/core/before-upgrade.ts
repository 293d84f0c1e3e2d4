/** Lets work on charts rest while the network has none. */
import { errorCode } from '../../primitives/error.ts'

/** Rethrows, unless the upgrade vote is missing or the node still runs release 0.1.0. */
export function unlessBeforeUpgrade(error: unknown): void {
  const code = errorCode(error)
  if (code !== 'UPGRADE_VOTE_MISSING' && code !== 'RPC_METHOD_UNKNOWN') throw error
}

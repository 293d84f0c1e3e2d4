/** Decides whose fault an exception inside a call is, so that no transaction can stop the chain. */
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Receipt } from '../../primitives/receipt.ts'

/**
 * - `call`: every node gets this exception, so it can be the transaction's result.
 * - `uncertain`: another node may not get it, as with a stack overflow. No block may hold the
 *   transaction.
 * - `node`: this node's store or policy engine is broken, and the node must stop.
 */
export type Blame = 'call' | 'uncertain' | 'node'

const NODE_FAULTS: ReadonlySet<string | undefined> = new Set([
  'STATE_VALUE_DAMAGED',
  'POLICY_ENGINE_FAILED',
])

/** `isFromStore`: the state store threw it. */
export function blameFor(error: unknown, isFromStore: boolean): Blame {
  const code = errorCode(error)
  // The store's limit on the size of a value is the same on every node.
  if (isFromStore) return code === 'STATE_LIMIT' ? 'call' : 'node'
  if (NODE_FAULTS.has(code)) return 'node'
  return error instanceof SteleError || error instanceof TypeError ? 'call' : 'uncertain'
}

const causes = new WeakMap<Receipt, unknown>()

export function withAbortCause(receipt: Receipt, cause: unknown): Receipt {
  causes.set(receipt, cause)
  return receipt
}

/** The exception behind `CALL_ABORTED`, for the very receipt that execution returned. */
export const abortCauseOf = (receipt: Receipt): unknown => causes.get(receipt)

/** Codes of the Beacon. Code → what it means; what to do next. */
import { SteleError } from '../../../primitives/error.ts'

export const BEACON_ERRORS = {
  BEACON_BUDGET_SPENT:
    'A new question would exceed the privacy budget of the client or of the whole Beacon. Budgets never refill; only the institution can raise them. See docs/add-ons/genomics.md.',
} as const

/** The custodian refuses a well-formed request about genomes only if it cannot read the ledger. */
export function asPassing(error: unknown): never {
  if (!(error instanceof SteleError) || error.code !== 'CUSTODIAN_REFUSED') throw error
  const { code, message, details } = error
  throw new SteleError({ code, message, details, retryable: true, cause: error })
}

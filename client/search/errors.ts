/** Why a search fails at the searcher, and what a node can be named for. */
import { BaseError } from '../errors.ts'

export const SEARCH_CLIENT_ERRORS = {
  CLIENT_SEARCH_FORBIDDEN:
    'policy does not let this account search these fields for this purpose; the refusal is on the ledger',
  CLIENT_SEARCH_BUDGET_SPENT:
    'the search has more terms than the account or its institution has left today; budgets renew at midnight UTC',
  CLIENT_SEARCH_TOO_LARGE:
    'the search has too many terms for the number of index segments; use fewer terms or name fewer hospitals',
  CLIENT_SEARCH_OUTDATED:
    "a patient's hits were moved or corrected during the search, and no longer fit one decision; search again",
  CLIENT_SEARCH_UNANSWERED:
    'too few members gave valid answers that agree; the details name those that failed. Try again when more nodes are up',
} as const

export const SEARCH_FAULT_CODES = {
  SEARCH_EVALUATION_WRONG: 'the node signed an evaluation whose proof does not hold',
  SEARCH_HIT_OMITTED: 'the node signed a page that lacks a hit which most nodes gave',
  SEARCH_PAGE_WRONG: 'the node signed a page that is malformed, or has more than most nodes gave',
  SEARCH_INDEX_INCOMPLETE: "the hospital's index is behind, or lacks records that it cannot read",
  SEARCH_INDEX_UNREADABLE: "most nodes could not read a segment of the hospital's index",
} as const

export function searchClientError(
  code: keyof typeof SEARCH_CLIENT_ERRORS,
  details: Readonly<Record<string, unknown>>,
): BaseError {
  const retryable = code === 'CLIENT_SEARCH_UNANSWERED' || code === 'CLIENT_SEARCH_OUTDATED'
  return new BaseError({ code, message: SEARCH_CLIENT_ERRORS[code], details, retryable })
}

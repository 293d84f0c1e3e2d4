/** Why a node refuses a step of a search. */
import { SteleError } from '../../primitives/error.ts'

export const SEARCH_REFUSALS = {
  SEARCH_NOT_FINAL: 'The node does not know this search as final yet. Ask again.',
  SEARCH_PERMIT_INVALID:
    "The search was refused, has ended or is another account's, or its permit names other elements. Search again.",
  SEARCH_PERMIT_USED: 'The permit was already used for another query. Search again.',
  SEARCH_QUERY_INVALID:
    'The query does not fit its permit: a token is for another field, has a date range that the permit lacks, or is missing.',
} as const

export function searchRefusal(code: keyof typeof SEARCH_REFUSALS, message: string): SteleError {
  return new SteleError({ code, message, retryable: code === 'SEARCH_NOT_FINAL' })
}

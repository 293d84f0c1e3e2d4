import { SteleError } from '../../primitives/error.ts'

export const SEARCH_CRYPTO_ERRORS = {
  SEARCH_POINT_INVALID: 'a group element is the identity or is not a valid ristretto255 point',
  SEARCH_TERM_INVALID: 'a search term, field or date is malformed; the message names the rule',
  SEARCH_CURSOR_INVALID: 'the cursor is malformed, or is from another search or account',
  SEARCH_SEGMENT_DAMAGED: 'an index segment is malformed; its institution must index again',
} as const

export function searchError(
  code: keyof typeof SEARCH_CRYPTO_ERRORS,
  message: string,
  details: Readonly<Record<string, unknown>> = {},
): SteleError {
  return new SteleError({ code, message, details })
}

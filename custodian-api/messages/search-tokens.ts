/** Asks for the tokens of a search in the institution's own index (ADR 0123). */
import { dealingWithoutNames, SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import { array, fixedBytes, oneOf, struct, text, type Infer } from '../../primitives/codec.ts'

const { segmentsMax, termsMax } = SEARCH_LIMITS
/** A system and a code, in UTF-8. */
const TERM_BYTES_MAX = 4096

/** The socket gives no token for an identifier, a category or a date. */
export const tokensRequest = struct({
  dealing: dealingWithoutNames,
  segments: array(fixedBytes(16), { max: segmentsMax }),
  terms: array(struct({ field: oneOf('type', 'code'), value: text({ max: TERM_BYTES_MAX }) }), {
    max: termsMax,
  }),
})
export type TokensRequest = Infer<typeof tokensRequest>

/** By term, then by segment. */
export const tokenKeys = array(array(fixedBytes(32), { max: segmentsMax }), { max: termsMax })

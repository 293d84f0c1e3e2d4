/** Gives the spellings of one code one term, in a study and in a record alike. */
import { parseTerm } from '../../privacy/search/terms.ts'

const DASHED_NDC = /(?<=\/ndc\|)(\d{4,5})-(\d{3,4})-(\d\d?)$/

/** An NDC with dashes may lack the zeros of its 11 digits, and a CVX code its leading zero. */
export const padded = (term: string): string =>
  term
    .replace(
      DASHED_NDC,
      (_, labeller: string, product: string, pack: string) =>
        labeller.padStart(5, '0') + product.padStart(4, '0') + pack.padStart(2, '0'),
    )
    .replace(/(?<=\/cvx\|)(?=\d$)/, '0')

/** `code` is `system|code`. */
export const termOf = (code: string): string => padded(parseTerm('code', code).value)

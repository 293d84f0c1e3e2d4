/** Refuses slips in a term that would otherwise look like a search without hits. */
import { codeSystemUri } from '../../primitives/terminology/code-systems.ts'
import { searchError } from '../../privacy/search/errors.ts'
import type { Term } from '../../privacy/search/segment.ts'
import { parseTerm } from '../../privacy/search/terms.ts'
import { findMisspelling } from '../consent-spelling.ts'

/** As `parseTerm`, and `\*` is an asterisk in a code. Throws `SEARCH_TERM_INVALID`. */
export function parseCheckedTerm(field: string, text: string): Term {
  const refuse = (rule: string, didYouMean?: string): never => {
    const message = `the ${field} ${rule}${didYouMean === undefined ? '' : `; did you mean ${didYouMean}?`}`
    throw searchError('SEARCH_TERM_INVALID', message, { field, ...(didYouMean && { didYouMean }) })
  }
  if (typeof text !== 'string') return parseTerm(field, text)
  if (field === 'type') {
    const slip = findMisspelling({ kind: 'type', system: '', value: text.trim() })
    if (slip !== undefined) refuse('must be a FHIR R4 resource type', slip.didYouMean)
  }
  if (field !== 'code' && field !== 'category') return parseTerm(field, text)

  if (/(?<!\\)\*/.test(text))
    refuse('takes no wildcard: E11 already finds E11.9. Write \\* for an asterisk in a code')
  const term = parseTerm(field, text.replaceAll('\\*', '*'))
  const system = term.value.slice(0, term.value.indexOf('|'))
  if (system === '' || codeSystemUri(system) !== undefined) return term
  const value = text.slice(text.indexOf('|') + 1).trim()
  const meant = findMisspelling({ kind: 'code', system, value })?.didYouMean
  return meant === undefined ? term : refuse('has a misspelled system', meant)
}

/** Matches the codes of a record against those of a criterion. */
import { lineageOf, termOf } from '../client/code-spelling.ts'
import type { Study, StudyEvents } from '../client/study-types.ts'
import type { Coding } from '../../../interop/fhir/codings.ts'

export { termOf }

export const systemOf = (term: string): string => term.slice(0, term.indexOf('|'))

/**
 * For each coding its own term, followed by the terms above it. `codeMatcher` relies on that order.
 * A criterion always has a system, so a coding without one is left out.
 */
export const recordTerms = (codings: readonly Coding[]): string[] =>
  codings.flatMap(({ system, code }) =>
    // A canonical URL may end in `|version`.
    system.trim() && code.trim() ? lineageOf(`${system.split('|', 1)[0]}|${code}`) : [],
  )

/**
 * Gives a function from a record's terms to the criterion's codes that match, as the study writes
 * them. A code under the set's `except` hides the set's codes above it, for that coding only.
 */
export function codeMatcher(
  { codeSets }: Pick<Study, 'codeSets'>,
  { codes, codeSet }: Pick<StudyEvents, 'codes' | 'codeSet'>,
): (terms: readonly string[]) => string[] {
  const set = codeSets?.find(({ name }) => name === codeSet)
  const own = Map.groupBy(codes, termOf)
  const members = Map.groupBy(set?.codes ?? [], termOf)
  const excepted = new Set(set?.except?.map(termOf))
  return (terms) => {
    const matched: string[] = []
    let hidden = ''
    for (const term of terms) {
      const isAboveHidden = term.length < hidden.length && hidden.startsWith(term)
      hidden = isAboveHidden || excepted.has(term) ? term : ''
      if (own.has(term)) matched.push(...own.get(term)!)
      if (hidden === '' && members.has(term)) matched.push(...members.get(term)!)
    }
    return matched
  }
}

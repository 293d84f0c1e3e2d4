/** The one spelling of a name with a birth date, shared by those who index and those who search. */
import { wordsOf } from '../../clinical/names.ts'
import { searchError } from '../../privacy/search/errors.ts'
import type { Term } from '../../privacy/search/segment.ts'
import { TERM_CHARACTERS_MAX } from '../../privacy/search/terms.ts'
import type { NamedPerson } from './types.ts'

const isDay = (text: string): boolean =>
  /^\d{4}-\d\d-\d\d$/.test(text) && new Date(text).toJSON()?.startsWith(text) === true

/** None without a name or a whole date. The order of the words does not count. */
export function nameTerms(words: readonly string[], birthDate: string): Term[] {
  const value = `${birthDate}|${words.toSorted().join(' ')}`
  const isUsable = words.length > 0 && isDay(birthDate) && value.length <= TERM_CHARACTERS_MAX
  return isUsable ? [{ field: 'name', value }] : []
}

/** Throws `SEARCH_TERM_INVALID`. */
export function parseNameTerm({ name, birthDate }: NamedPerson): Term {
  const [term] = typeof name === 'string' ? nameTerms(wordsOf(name), birthDate) : []
  if (term !== undefined) return term
  const rule = 'needs letters, and a birth date as YYYY-MM-DD'
  throw searchError('SEARCH_TERM_INVALID', `the name ${rule}`, { field: 'name', rule })
}

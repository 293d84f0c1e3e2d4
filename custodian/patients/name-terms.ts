/**
 * The terms under which a patient is listed, and those that a search by name can use.
 *
 * A term that starts with `^` is the start of a word, and one with `~` is a piece from anywhere in
 * it. `born` terms hold a birth date as it was given, and `year` terms its year.
 */
import type {
  DaySpan,
  NameQuery,
  NameTerm,
  Searchable,
} from '../../custodian-api/messages/name-query.ts'

/** A word is listed under its starts of these lengths, and under each run of three letters. */
const PREFIX_LENGTHS = [1, 2, 3, 4, 6, 8, 12] as const
const SUBSTRING_LENGTH = 3
/** Earlier and later years share the lists of these two. */
export const YEARS = { first: 1900, last: 2100 } as const

const prefixTerms = (word: string): string[] =>
  PREFIX_LENGTHS.filter((length) => length <= word.length).map(
    (length) => `^${word.slice(0, length)}`,
  )

/**
 * Lists a word's runs of three letters. A Chinese, Japanese or Korean character is a term by
 * itself, because it is a large part of a name.
 */
function substringTerms(word: string): string[] {
  const runs = Array.from({ length: word.length - SUBSTRING_LENGTH + 1 }, (_, at) =>
    word.slice(at, at + SUBSTRING_LENGTH),
  )
  return [...runs, ...(word.match(/[\u{2e80}-\u{3ffff}]/gu) ?? [])].map((part) => `~${part}`)
}

const clampedYear = (date: string): number =>
  Math.min(YEARS.last, Math.max(YEARS.first, Number(date.slice(0, 4)) || 0))

/** Lists all terms under which a patient with these name words and birth dates is indexed. */
export const nameTerms = ({ words, birthDates }: Searchable): string[] => [
  ...words.split(' ').flatMap((word) => [...prefixTerms(word), ...substringTerms(word)]),
  ...birthDates.flatMap((date) => [`born ${date}`, `year ${clampedYear(date)}`]),
]

/**
 * Lists the terms for a span of birth dates. A single day also finds the patients of whom only that
 * year or month is known. A longer span is looked up by its years.
 */
function spanTerms({ from, to }: DaySpan): string[] {
  // These are the lengths of YYYY, YYYY-MM and YYYY-MM-DD.
  if (from === to) return [4, 7, 10].map((length) => `born ${from.slice(0, length)}`)
  const length = clampedYear(to) - clampedYear(from) + 1
  return Array.from({ length }, (_, i) => `year ${clampedYear(from) + i}`)
}

/** Lists terms that every patient who fits the name has. */
const requiredTerms = ({ words, isInside }: NameTerm): string[] =>
  words.flatMap((word) => {
    const longestPrefix = isInside ? [] : prefixTerms(word).slice(-1)
    return [...longestPrefix, ...substringTerms(word)]
  })

/**
 * Lists the ways to look a query up. A patient who fits has a term of each list, so the caller may
 * take the list that finds the fewest.
 */
export function choicesFor({ names, born }: NameQuery): string[][] {
  const byName = names.flatMap((alternatives) => {
    const required = alternatives.map(requiredTerms)
    // If one alternative requires no term, this name cannot narrow the search, and gives no list.
    if (required.some(({ length }) => length === 0)) return []
    const length = required.reduce((most, terms) => Math.max(most, terms.length), 1)
    // Each list has one required term of every alternative.
    return Array.from({ length }, (_, i) => required.map((terms) => terms[i % terms.length]!))
  })
  return [...byName, ...born.map((spans) => spans.flatMap(spanTerms))]
}

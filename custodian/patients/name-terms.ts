/** The terms under which a patient is listed, and those that a search by name can use. */
import type {
  DaySpan,
  NameQuery,
  NameTerm,
  Searchable,
} from '../../custodian-api/messages/name-query.ts'

/** A word is listed under its starts of these lengths, and under each run of three letters. */
const STARTS = [1, 2, 3, 4, 6, 8, 12] as const
const RUN = 3
/** Earlier and later years share the lists of these two. */
export const YEARS = { first: 1900, last: 2100 } as const

const startsOf = (word: string): string[] =>
  STARTS.filter((length) => length <= word.length).map((length) => `^${word.slice(0, length)}`)

/** One character is a large part of a Chinese, Japanese or Korean name. */
function partsOf(word: string): string[] {
  const runs = Array.from({ length: word.length - RUN + 1 }, (_, at) => word.slice(at, at + RUN))
  return [...runs, ...(word.match(/[\u{2e80}-\u{3ffff}]/gu) ?? [])].map((part) => `~${part}`)
}

const yearOf = (date: string): number =>
  Math.min(YEARS.last, Math.max(YEARS.first, Number(date.slice(0, 4)) || 0))

export const nameTerms = ({ words, birthDates }: Searchable): string[] => [
  ...words.split(' ').flatMap((word) => [...startsOf(word), ...partsOf(word)]),
  ...birthDates.flatMap((date) => [`born ${date}`, `year ${yearOf(date)}`]),
]

function spanTerms({ from, to }: DaySpan): string[] {
  if (from === to) return [4, 7, 10].map((length) => `born ${from.slice(0, length)}`)
  const length = yearOf(to) - yearOf(from) + 1
  return Array.from({ length }, (_, i) => `year ${yearOf(from) + i}`)
}

/** Whoever fits has every one of these. */
const requiredBy = ({ words, isInside }: NameTerm): string[] =>
  words.flatMap((word) => [...(isInside ? [] : startsOf(word).slice(-1)), ...partsOf(word)])

/** Whoever fits the query has a term of each list. */
export function choicesFor({ names, born }: NameQuery): string[][] {
  const byName = names.flatMap((alternatives) => {
    const required = alternatives.map(requiredBy)
    if (required.some(({ length }) => length === 0)) return []
    const length = required.reduce((most, terms) => Math.max(most, terms.length), 1)
    return Array.from({ length }, (_, i) => required.map((terms) => terms[i % terms.length]!))
  })
  return [...byName, ...born.map((spans) => spans.flatMap(spanTerms))]
}

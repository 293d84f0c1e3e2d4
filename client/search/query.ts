/** Checks what a searcher asks for, and turns it into terms. Nothing here reaches a node. */
import { SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import { coverOf } from '../../privacy/search/dates.ts'
import { searchError } from '../../privacy/search/errors.ts'
import { QUESTION_LIMITS } from '../../privacy/search/messages.ts'
import type { Term } from '../../privacy/search/segment.ts'
import { ANY_RECORD } from '../../privacy/search/terms.ts'
import { searchClientError } from './errors.ts'
import { parseCheckedTerm } from './spelling.ts'
import type { SearchCriteria } from './types.ts'

export interface ParsedQuery {
  /** A hit has at least one term of each clause. */
  readonly clauses: readonly (readonly Term[])[]
  /** The buckets of the date range, if there is one. */
  readonly cover: readonly string[] | undefined
}

export interface PlannedTerm extends Term {
  readonly clause: number
  readonly dated: boolean
}

function invalid(rule: string): Error {
  return searchError('SEARCH_TERM_INVALID', `a search ${rule}`, { field: 'where', rule })
}

/** Throws `SEARCH_TERM_INVALID`. */
export function parseQuery({ where = [], since, until }: SearchCriteria): ParsedQuery {
  if (!Array.isArray(where)) throw invalid('needs a list of conditions')
  const clauses = where.map((condition: unknown) => {
    const terms = Object.entries(condition ?? {}).flatMap(([field, values]) =>
      [values ?? []].flat().map((value: string) => parseCheckedTerm(field, value)),
    )
    if (terms.length === 0) throw invalid('must not have an empty condition')
    return [...new Map(terms.map((term) => [`${term.field} ${term.value}`, term])).values()]
  })
  const range = { ...(since !== undefined && { since }), ...(until !== undefined && { until }) }
  const cover = (since ?? until) === undefined ? undefined : coverOf(range)
  if (clauses.length === 0 && cover === undefined) throw invalid('needs a term or a date')
  if (clauses.flat().length > SEARCH_LIMITS.termsMax)
    throw invalid(`can have at most ${SEARCH_LIMITS.termsMax} terms`)
  return { clauses: clauses.length === 0 ? [[ANY_RECORD]] : clauses, cover }
}

function termsFor({ clauses, cover }: ParsedQuery, segments: number): PlannedTerm[] {
  // A record has one date, so one clause carries the range: the shortest, or else one of its own.
  const sorted = clauses.toSorted((a, b) => a.length - b.length)
  if (cover !== undefined && sorted[0]!.length * segments > QUESTION_LIMITS.datedTokensMax)
    sorted.unshift([ANY_RECORD])
  return sorted.flatMap((list, clause) =>
    list.map((term) => ({ ...term, clause, dated: cover !== undefined && clause === 0 })),
  )
}

/** Whether one permit can cover so many segments. If it can, it can also cover fewer. */
export function fitsOnePermit(query: ParsedQuery, segments: number): boolean {
  const { termsMax, evaluationsMax, segmentsPerSearchMax } = SEARCH_LIMITS
  const segmentsMax =
    query.cover === undefined ? segmentsPerSearchMax : QUESTION_LIMITS.datedTokensMax
  const terms = termsFor(query, segments).length
  return terms <= termsMax && segments <= segmentsMax && terms * segments <= evaluationsMax
}

export function tooLarge(query: ParsedQuery, segments: number): Error {
  const terms = termsFor(query, segments).length
  return searchClientError('CLIENT_SEARCH_TOO_LARGE', { terms, segments })
}

/** The terms for a permit of so many segments. Throws `CLIENT_SEARCH_TOO_LARGE`. */
export function planTerms(query: ParsedQuery, segments: number): PlannedTerm[] {
  if (!fitsOnePermit(query, segments)) throw tooLarge(query, segments)
  return termsFor(query, segments)
}

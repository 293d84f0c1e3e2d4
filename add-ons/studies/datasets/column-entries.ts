/** Finds when a patient enters the cohort that a column defines under `entries`. */
import type { StudyEntries } from '../client/study-types.ts'
import { both, every, liesIn, not, some, type Answer } from './answers.ts'
import { isExact, type Span } from './days.ts'
import { choose, indexCandidates } from './entry.ts'
import type { Fact } from './facts.ts'
import type { Matches } from './matches.ts'
import { lastDayOf, meets } from './timeline.ts'

/** An event that counts, or that may count if its answer is open. */
export interface Occurrence {
  readonly fact: Fact
  readonly answer: Answer
}

interface Entry extends Occurrence {
  readonly exit: Span
}

const NEVER: Span = { first: Infinity, last: Infinity }

function meetsRules({ has = [], lacks = [] }: StudyEntries, matches: Matches, fact: Fact): Answer {
  if (has.length + lacks.length > 0 && !isExact(fact.start)) return undefined
  const timeline = { matches, index: fact, isRepeated: true }
  const hasAll = every(has, (each) => meets(timeline, each))
  return hasAll !== false && both(hasAll, not(some(lacks, (each) => meets(timeline, each))))
}

function exitOf({ exit }: StudyEntries, fact: Fact, today: number): Span {
  if (exit === undefined) return NEVER
  const { anchor, days = 0 } = exit
  const { first, last } = anchor === 'end' ? lastDayOf(fact, today) : fact.start
  return { first: first + days, last: last + days }
}

const hull = (spans: readonly Span[]): Span =>
  spans.reduce((a, b) => ({ first: Math.min(a.first, b.first), last: Math.max(a.last, b.last) }))

/** The days on which the first or last of these may lie, if the records do not tell which it is. */
function daysOfPick(possible: readonly Entry[], side: 'first' | 'last'): Span {
  return possible
    .filter(({ answer }) => answer)
    .reduce(
      ({ first, last }, { fact: { start } }) =>
        side === 'first'
          ? { first, last: Math.min(last, start.last) }
          : { first: Math.max(first, start.first), last },
      hull(possible.map(({ fact }) => fact.start)),
    )
}

function entriesOf(definition: StudyEntries, matches: Matches): Entry[] {
  const { pick = 'every' } = definition
  const { facts, isSelected } = indexCandidates(matches, definition.events)
  const picksBeforeRules = pick === 'first' || pick === 'last'
  const isCandidate = (fact: Fact): Answer => {
    const answer = isSelected(fact)
    if (picksBeforeRules || answer === false) return answer
    return both(answer, meetsRules(definition, matches, fact))
  }
  const isKept = (fact: Fact): Answer => !picksBeforeRules || meetsRules(definition, matches, fact)
  const entered = (events: readonly Fact[], test: (fact: Fact) => Answer): Entry[] =>
    events
      .map((fact) => ({ fact, answer: test(fact), exit: exitOf(definition, fact, matches.today) }))
      .filter(({ answer }) => answer !== false)
  if (pick === 'every') return entered(facts, isCandidate)

  const side = pick.startsWith('last') ? 'last' : 'first'
  const chosen = choose(facts, side, isCandidate)
  if (chosen !== undefined) return entered(chosen ? [chosen] : [], isKept)
  // A diagnosis of "2010" has no exact day, but it still lies before an index event in 2020.
  const possible = entered(facts, isCandidate)
  const isCertain =
    possible.some(({ answer }) => answer) && every(possible, ({ fact }) => isKept(fact))
  return [
    {
      fact: { ...possible[0]!.fact, start: daysOfPick(possible, side) },
      answer: isCertain || undefined,
      exit: hull(possible.map(({ exit }) => exit)),
    },
  ]
}

/** Whether an entry begins after the other one, and at most `gap` days after that one's exit. */
function continues({ fact: { start } }: Entry, earlier: Entry, gap: number): Answer {
  const { fact, exit, answer } = earlier
  if (start.last <= fact.start.first || start.first > exit.last + gap) return false
  return (answer && start.first > fact.start.last && start.last <= exit.first + gap) || undefined
}

/** A stay has many records of each day, and one of them is enough to compare with. */
function distinct(entries: readonly Entry[]): Entry[] {
  const keyOf = ({ fact: { start }, exit, answer }: Entry): string =>
    [start.first, start.last, exit.first, exit.last, answer].join()
  return [...new Map(entries.map((each) => [keyOf(each), each])).values()]
}

/** The entries that may begin a new episode in the period, up to the first that certainly does. */
export function newEntries(
  definition: StudyEntries,
  matches: Matches,
  { period, isIgnored }: { readonly period: Span; readonly isIgnored: (fact: Fact) => boolean },
): Occurrence[] {
  const entries = entriesOf(definition, matches).toSorted(
    (a, b) => a.fact.start.first - b.fact.start.first || 0,
  )
  const others = distinct(entries)
  const isNew = (entry: Entry): Answer => {
    matches.budget.left -= others.length
    if (matches.budget.left < 0) return undefined
    const gap = definition.exit?.gap ?? 0
    return not(some(others, (other) => other !== entry && continues(entry, other, gap)))
  }
  const found: Occurrence[] = []
  for (const entry of distinct(entries.filter(({ fact }) => !isIgnored(fact)))) {
    const isThen =
      period.first <= period.last && both(entry.answer, liesIn(entry.fact.start, period))
    const answer = isThen !== false && both(isThen, isNew(entry))
    if (answer !== false) found.push({ fact: entry.fact, answer })
    if (answer) break
  }
  return found
}

/** Whether some day of the period lies between an entry and its exit. */
export const isUnderWay = (definition: StudyEntries, matches: Matches, period: Span): Answer =>
  period.first <= period.last &&
  some(entriesOf(definition, matches), ({ fact, exit, answer }) => {
    const hasBegun = liesIn(fact.start, { first: -Infinity, last: period.last })
    return both(answer, both(hasBegun, liesIn(exit, { first: period.first, last: Infinity })))
  })

/** Finds the events of one patient that a criterion selects. docs/reference/research/criteria.md has the rules. */
import type { StudyCriterion, StudyEvents, StudyTiming } from '../client/study-types.ts'
import { both, every, liesIn, type Answer } from './answers.ts'
import { boundsOf, countsStopped, isTrait, timingOf } from './criteria.ts'
import { daysBetween, fewestDays, isBefore, isExact, isWithin, mayBeWithin } from './days.ts'
import { mostDays, type Span } from './days.ts'
import type { Fact } from './facts.ts'
import type { Matches } from './matches.ts'
import { hasValue } from './thresholds.ts'
import { hasTrait } from './traits.ts'

/** A patient's events, seen from one reference event. */
export interface Timeline {
  readonly matches: Matches
  /** The index event, or inside `where` the event that is being tested. It has an exact day. */
  readonly index?: Fact | undefined
  /** The same questions are asked at many events, and so they spend from the budget. */
  readonly isRepeated?: boolean
  /** In a series, the week in which a record must be dated. */
  readonly week?: Span | undefined
}

/** The day from which a window counts. */
export const originOf = ({ window }: StudyEvents, index: Fact): number =>
  (window?.anchor === 'end' ? index.end! : index.start).first

/** The days that `since`, `until` and `window` leave. */
export function periodOf(events: StudyEvents, index: Fact | undefined): Span {
  const { first, last } = daysBetween(events)
  const { from = -Infinity, to = Infinity } = events.window ?? {}
  const origin = index === undefined ? 0 : originOf(events, index)
  return {
    first: Math.max(first, origin + from),
    last: Math.min(last, origin + to),
  }
}

/** The index event, or another record of the same stay, such as that of a ward. */
export function isPartOf(index: Fact, fact: Fact): boolean {
  if (fact === index) return true
  if (fact.event !== 'visit' || index.event !== 'visit' || !isExact(fact.start)) return false
  return !isBefore(index.start, fact.start) || isBefore(fact.start, index.end ?? index.start)
}

/** A window that begins at the end of the index event, or later, counts no part of that event. */
export const followsIndex = ({ window }: StudyEvents): boolean =>
  window?.anchor === 'end' && (window.from ?? -1) >= 0

/** Without a kind of event or an index event, a criterion goes by the date of the record. */
export const startOf = (fact: Fact, events: StudyEvents, { index }: Timeline): Span =>
  events.event === undefined && index === undefined ? fact.recorded : fact.start

function isInPeriod(fact: Fact, start: Span, period: Span, overlaps: boolean): Answer {
  if (isWithin(start, period)) return true
  if (start.first > period.last || (fact.end && fact.end.last < period.first)) return false
  if (!overlaps) return start.last < period.first ? false : undefined
  const end = fact.end ?? (fact.isCurrent ? { first: Infinity, last: Infinity } : start)
  if (start.last <= period.last && end.first >= period.first) return true
  return end.last < period.first ? false : undefined
}

/** The last day for `timing`. As in ATLAS, an event without one ends on the day after its start. */
export function lastDayOf({ event, start, end, isCurrent }: Fact, today: number): Span {
  const nextDay = { first: start.first + 1, last: start.last + 1 }
  if (event === 'diagnosis' || event === 'allergy') return end ?? nextDay
  if (event !== 'medicine' && event !== 'visit') return nextDay
  if (end) return end
  if (isCurrent) return { first: today, last: today }
  return event === 'visit' ? start : nextDay
}

function isTimed({ matches, index }: Timeline, timing: StudyTiming, fact: Fact): Answer {
  const { of, anchor, from = -Infinity, to = Infinity } = timing
  const own = of === 'end' ? lastDayOf(fact, matches.today) : fact.start
  const origin = anchor === 'end' ? lastDayOf(index!, matches.today) : index!.start
  const distance = { first: own.first - origin.last, last: own.last - origin.first }
  return liesIn(distance, { first: from, last: to })
}

/** Tests what does not depend on the reference event: `firstEver`, `value`, `answers` and `where`. */
export function hasProperties(matches: Matches, criterion: StudyCriterion, fact: Fact): Answer {
  const { firstEver, value, answers, where } = criterion
  if (!firstEver && !value && !answers && !where) return true
  const known = matches.answersOf(criterion)
  if (known.has(fact)) return known.get(fact)

  let answer: Answer = !firstEver || matches.isFirst(criterion, fact)
  if (value) answer = both(answer, hasValue(fact, value, matches.convert!))
  if (answers) answer = both(answer, matches.hasAnswer(criterion, fact))
  if (where && answer !== false) {
    const nested = { matches, index: fact, isRepeated: true }
    const holds = isExact(fact.start) ? every(where, (each) => meets(nested, each)) : undefined
    answer = both(answer, holds)
  }
  known.set(fact, answer)
  return answer
}

/** Whether an event of the criterion's kind and codes counts. */
function selector(
  timeline: Timeline,
  criterion: StudyCriterion,
  period: Span,
): (fact: Fact) => Answer {
  const { matches, index, week } = timeline
  const { timing = [], sameVisit } = criterion
  const when = timingOf(criterion)
  const takesStopped = week !== undefined || countsStopped(criterion)
  const isAfterIndex = followsIndex(criterion)
  return (fact) => {
    if (fact.value?.isMissing || (fact.isStopped && !takesStopped)) return false
    if (week !== undefined && !isWithin(fact.recorded, week)) return false
    if (isAfterIndex && isPartOf(index!, fact)) return false
    if (sameVisit && !fact.visits?.some((visit) => index!.visits?.includes(visit))) return false
    const isThen = both(
      when === 'current'
        ? fact.isCurrent
        : isInPeriod(fact, startOf(fact, criterion, timeline), period, when === 'overlaps'),
      every(timing, (each) => isTimed(timeline, each, fact)),
    )
    return isThen !== false && both(isThen, hasProperties(matches, criterion, fact))
  }
}

/**
 * The fewest and the most days that the events can have. Days are counted, because one event often
 * has several records. A diagnosis keeps its onset when it is made again, so the days of its visits
 * in the period, if one is given, count instead if they are more.
 */
function dayCount(certain: readonly Fact[], possible: readonly Fact[], period?: Span): Span {
  const starts = (facts: readonly Fact[]): Span[] => facts.map(({ start }) => start)
  const visitDays = (facts: readonly Fact[], counts: typeof isWithin): Span[] =>
    [...new Set(facts.flatMap(({ event, visits = [] }) => (event === 'diagnosis' ? visits : [])))]
      .map(({ start }) => start)
      .filter((day) => Number.isFinite(day.first) && period && counts(day, period))
  return {
    first: Math.max(fewestDays(starts(certain)), fewestDays(visitDays(certain, isWithin))),
    last: Math.max(mostDays(starts(possible)), mostDays(visitDays(possible, mayBeWithin))),
  }
}

const canAfford = ({ matches, isRepeated }: Timeline): boolean =>
  !isRepeated || --matches.budget.left >= 0

function hasEvents(timeline: Timeline, criterion: StudyCriterion, bounds: Span): Answer {
  const { matches, index, isRepeated, week } = timeline
  if (criterion.window?.anchor === 'end' && !(index!.end && isExact(index!.end))) return undefined
  const period = periodOf(criterion, index)
  if (period.first > period.last) return bounds.first === 0
  const isSelected = selector(timeline, criterion, period)
  const facts =
    isRepeated && timingOf(criterion) === 'starts'
      ? matches.beginningIn(criterion, period)
      : matches.eventsOf(criterion)

  const certain: Fact[] = []
  const possible: Fact[] = []
  const counted = (): Span => {
    if (criterion.firstEver)
      return { first: Math.min(certain.length, 1), last: Math.min(possible.length, 1) }
    if (criterion.count === 'records') return { first: certain.length, last: possible.length }
    if (!matches.countsVisits) return dayCount(certain, possible)
    const first = Math.max(period.first, week?.first ?? -Infinity)
    return dayCount(certain, possible, { first, last: Math.min(period.last, matches.today) })
  }
  // Further events cannot change the answer once this many are certain.
  const decisive = bounds.last === Infinity ? bounds.first : bounds.last + 1
  let nextLook = decisive
  for (const fact of facts) {
    if (!canAfford(timeline)) return undefined
    const answer = isSelected(fact)
    if (answer !== false) possible.push(fact)
    if (answer) certain.push(fact)
    if (certain.length < nextLook) continue
    if (counted().first >= decisive) return bounds.last === Infinity
    nextLook *= 2
  }
  return liesIn(counted(), bounds)
}

export function meets(timeline: Timeline, criterion: StudyCriterion): Answer {
  const { matches, index } = timeline
  if (!canAfford(timeline)) return undefined
  if (isTrait(criterion)) return hasTrait(criterion, index?.start.first ?? matches.today, matches)
  const { atLeast, atMost } = boundsOf(criterion)
  const bounds = { first: atLeast, last: atMost }
  const members = criterion.any ?? criterion.all ?? criterion.none
  if (members === undefined) return hasEvents(timeline, criterion, bounds)
  const answers = members.map((each) => meets(timeline, each))
  const possible = answers.filter((answer) => answer !== false)
  return liesIn({ first: possible.filter(Boolean).length, last: possible.length }, bounds)
}

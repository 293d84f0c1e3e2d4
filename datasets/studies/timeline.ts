/** Finds the events of one patient that a criterion selects. docs/researchers/cohorts.md has the rules. */
import type { StudyCohort, StudyCriterion, StudyEvents } from '../../client/studies/study-types.ts'
import { countsStopped, timingOf } from './criteria.ts'
import { dayNumber, fewestDays, isBefore, isExact, isWithin, mayBeWithin } from './days.ts'
import { mostDays, type Span } from './days.ts'
import type { Fact } from './facts.ts'

/** A patient's events as one study sees them. */
export interface Timeline {
  /** The events of a criterion's kind and codes, at any time up to today. */
  readonly eventsOf: (events: StudyEvents) => readonly Fact[]
  readonly index?: Fact | undefined
  /** In a series, the week in which a record must be dated. */
  readonly week?: Span | undefined
}

/** The day from which a window counts. */
export const originOf = ({ window }: StudyEvents, index: Fact): number =>
  (window?.anchor === 'end' ? index.end! : index.start).first

/** The days that `since`, `until` and `window` leave. */
export function periodOf(events: StudyEvents, index: Fact | undefined): Span {
  const { since, until, window = {} } = events
  const { from = -Infinity, to = Infinity } = window
  const origin = index === undefined ? 0 : originOf(events, index)
  return {
    first: Math.max(since === undefined ? -Infinity : dayNumber(since), origin + from),
    last: Math.min(until === undefined ? Infinity : dayNumber(until), origin + to),
  }
}

/** The index event, or another record of the same stay, such as that of a ward. */
export function isPartOf(index: Fact, fact: Fact): boolean {
  if (fact === index) return true
  if (fact.event !== 'visit' || index.event !== 'visit' || !isExact(fact.start)) return false
  return !isBefore(index.start, fact.start) || isBefore(fact.start, index.end ?? index.start)
}

/** Without a kind of event or an index event, a criterion goes by the date of the record. */
export const startOf = (fact: Fact, events: StudyEvents, { index }: Timeline): Span =>
  events.event === undefined && index === undefined ? fact.recorded : fact.start

/** Undefined if the answer depends on a day that a record does not give. */
export type Answer = boolean | undefined

const not = (answer: Answer): Answer => (answer === undefined ? undefined : !answer)
const some = (answers: readonly Answer[]): Answer =>
  answers.includes(true) || (answers.includes(undefined) ? undefined : false)

function isInPeriod(fact: Fact, start: Span, period: Span, overlaps: boolean): Answer {
  if (isWithin(start, period)) return true
  if (start.first > period.last || (fact.end && fact.end.last < period.first)) return false
  if (!overlaps) return start.last < period.first ? false : undefined
  const end = fact.end ?? (fact.isCurrent ? { first: Infinity, last: Infinity } : start)
  if (start.last <= period.last && end.first >= period.first) return true
  return end.last < period.first ? false : undefined
}

/** The starts of the events that a criterion selects for certain, and of all that it may select. */
function select(timeline: Timeline, events: StudyEvents): { certain: Span[]; possible: Span[] } {
  const { index, week } = timeline
  const period = periodOf(events, index)
  const timing = timingOf(events)
  const takesStopped = week !== undefined || countsStopped(events)
  const isAfterIndex = events.window?.anchor === 'end' && (events.window.from ?? -1) >= 0
  const isSelected = (fact: Fact): Answer => {
    if (fact.value?.isMissing || (fact.isStopped && !takesStopped)) return false
    if (week !== undefined && !isWithin(fact.recorded, week)) return false
    if (isAfterIndex && isPartOf(index!, fact)) return false
    if (timing === 'current') return fact.isCurrent
    return isInPeriod(fact, startOf(fact, events, timeline), period, timing === 'overlaps')
  }
  const facts = period.first > period.last ? [] : timeline.eventsOf(events)
  const possible = facts.filter((fact) => isSelected(fact) !== false)
  return {
    certain: possible.filter(isSelected).map(({ start }) => start),
    possible: possible.map(({ start }) => start),
  }
}

export function meets(timeline: Timeline, criterion: StudyCriterion): Answer {
  const { any, all, none, atMost = Infinity, atLeast = atMost === Infinity ? 1 : 0 } = criterion
  const isMet = (each: StudyCriterion): Answer => meets(timeline, each)
  if (any) return some(any.map(isMet))
  if (all) return not(some(all.map(isMet).map(not)))
  if (none) return not(some(none.map(isMet)))
  const { certain, possible } = select(timeline, criterion)
  // Days are counted, because one event often has several records.
  const fewest = fewestDays(certain)
  const most = mostDays(possible)
  if (fewest >= atLeast && most <= atMost) return true
  return most < atLeast || fewest > atMost ? false : undefined
}

/** Those of `facts` that no other one certainly precedes, or follows if `pick` is `last`. */
export function outermost(facts: readonly Fact[], pick: 'first' | 'last'): Fact[] {
  const isAhead = (a: Fact, b: Fact): boolean =>
    pick === 'first' ? isBefore(a.start, b.start) : isBefore(b.start, a.start)
  // One pass finds a fact that rules most others out, so that a long chart costs linear time.
  const dated = facts.filter(({ start }) => Number.isFinite(start.first))
  const lead = dated.reduce((best, each) => (isAhead(each, best) ? each : best), dated[0]!)
  const near = facts.filter((each) => lead === undefined || !isAhead(lead, each))
  return near.filter((each) => !near.some((other) => isAhead(other, each)))
}

/** Null if there is none, and undefined if a record without an exact day may be the one. */
export function indexOf(
  timeline: Timeline,
  events: NonNullable<StudyCohort['index']>,
): Fact | null | undefined {
  const period = periodOf(events, undefined)
  const possible = timeline
    .eventsOf(events)
    .filter(({ start, value }) => mayBeWithin(start, period) && !value?.isMissing)
  if (possible.length === 0) return null
  const tied = outermost(possible, events.pick === 'last' ? 'last' : 'first')
  if (!tied.every(({ start }) => isExact(start))) return undefined
  // Of several records of one stay, the longest is the stay.
  const endOf = ({ end }: Fact): number => (end && isExact(end) ? end.first : 0)
  return tied.toSorted((a, b) => endOf(b) - endOf(a) || (b.end?.ms ?? 0) - (a.end?.ms ?? 0))[0]
}

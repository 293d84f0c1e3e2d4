/** Finds the events of one patient that a criterion selects. docs/researchers/cohorts.md has the rules. */
import type { StudyCohort, StudyCriterion, StudyEvents } from '../../client/studies/study-types.ts'
import { countsStopped, timingOf } from './criteria.ts'
import { dayNumber, isBefore, isExact, isWithin, mayBeWithin, type Span } from './days.ts'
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
  if (fact.event !== 'visit' || index.event !== 'visit') return false
  return !isBefore(index.start, fact.start) || isBefore(fact.start, index.end ?? index.start)
}

/** Without a kind of event or an index event, a criterion goes by the date of the record. */
export const startOf = (fact: Fact, events: StudyEvents, { index }: Timeline): Span =>
  events.event === undefined && index === undefined ? fact.recorded : fact.start

function select(timeline: Timeline, events: StudyEvents): Fact[] {
  const { index, week } = timeline
  const period = periodOf(events, index)
  if (period.first > period.last) return []
  const timing = timingOf(events)
  const takesStopped = week !== undefined || countsStopped(events)
  const isAfterIndex = events.window?.anchor === 'end' && (events.window.from ?? -1) >= 0
  return timeline.eventsOf(events).filter((fact) => {
    if (fact.value?.isMissing || (fact.isStopped && !takesStopped)) return false
    if (week !== undefined && !isWithin(fact.recorded, week)) return false
    if (isAfterIndex && isPartOf(index!, fact)) return false
    if (timing === 'current') return fact.isCurrent
    const start = startOf(fact, events, timeline)
    if (isWithin(start, period)) return true
    const lastKnown = fact.isCurrent && !fact.end ? Infinity : (fact.end ?? start).first
    return timing === 'overlaps' && start.last <= period.last && lastKnown >= period.first
  })
}

export function meets(timeline: Timeline, criterion: StudyCriterion): boolean {
  const { any, all, none, atMost = Infinity } = criterion
  const isMet = (each: StudyCriterion): boolean => meets(timeline, each)
  if (any) return any.some(isMet)
  if (all) return all.every(isMet)
  if (none) return !none.some(isMet)
  const found = select(timeline, criterion)
  // Days are counted, because one event often has several records.
  const days = new Set(found.flatMap(({ start }) => (isExact(start) ? [start.first] : [])))
  const count = Math.max(days.size, Math.min(found.length, 1))
  return count >= (criterion.atLeast ?? (atMost === Infinity ? 1 : 0)) && count <= atMost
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

/** Undefined if there is none, or if a record without an exact day may be the one. */
export function indexOf(
  timeline: Timeline,
  events: NonNullable<StudyCohort['index']>,
): Fact | undefined {
  const period = periodOf(events, undefined)
  const possible = timeline
    .eventsOf(events)
    .filter(({ start, value }) => mayBeWithin(start, period) && !value?.isMissing)
  const tied = outermost(possible, events.pick ?? 'first')
  if (!tied.every(({ start }) => isExact(start))) return undefined
  // Of several records of one stay, the longest is the stay.
  const endOf = ({ end }: Fact): number => (end && isExact(end) ? end.first : 0)
  return tied.toSorted((a, b) => endOf(b) - endOf(a) || (b.end?.ms ?? 0) - (a.end?.ms ?? 0))[0]
}

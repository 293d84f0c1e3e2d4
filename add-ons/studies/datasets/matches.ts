/**
 * Holds one patient's events for each criterion, and bounds the work that a study may do on them.
 *
 * Nested criteria and a qualifying index ask one question at many events. Each answer is kept, and a
 * window is found by binary search, so the work does not multiply with the depth of nesting. Wide
 * windows can still cost the square of a chart's length, so those questions spend from a budget.
 * Once it is spent their answers are open. It is no error, since a count that failed would tell
 * the researcher about one patient without noise.
 */
import type { StudyCriterion, StudyEvents } from '../client/study-types.ts'
import type { Convert } from '../../../clinical/units/quantities.ts'
import type { JsonObject } from '../../../interop/fhir/json.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import type { Answer } from './answers.ts'
import { isBefore, isExact, type Span } from './days.ts'
import type { Fact } from './facts.ts'
import { observationOf, type Observation } from './traits.ts'

/** The events and criteria that repeated questions may look at, for one patient. */
export const COMPARISONS_MAX = 1_000_000

export interface Matches {
  readonly patient: JsonObject
  readonly today: number
  /** False for a stored study without `codeRules`, which counts only the onsets of diagnoses. */
  readonly countsVisits: boolean
  /** Loaded if the study compares or publishes a number. */
  readonly convert: Convert | undefined
  /** The comparisons that are left. It falls below zero when a question goes unanswered. */
  readonly budget: { left: number }
  /** The events of a criterion's kind and codes, at any time up to today. */
  eventsOf(events: StudyEvents): readonly Fact[]
  /** Those of them that begin in the period, and those without an exact day. */
  beginningIn(events: StudyEvents, period: Span): Iterable<Fact>
  /** Whether an event is the earliest of them. */
  isFirst(events: StudyEvents, fact: Fact): Answer
  /** Whether a result's coded value is among the criterion's `answers`. */
  hasAnswer(criterion: StudyCriterion, fact: Fact): boolean
  /** The answers that do not depend on the reference event, as far as they are known. */
  answersOf(criterion: StudyCriterion): Map<Fact, Answer>
  observation(): Observation
}

/** How many of the sorted events begin before the day. */
function countBefore(sorted: readonly Fact[], day: number): number {
  let low = 0
  let high = sorted.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (sorted[middle]!.start.first < day) low = middle + 1
    else high = middle
  }
  return low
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

/** `known` are all the patient's facts up to today. */
export function createMatches(
  given: Omit<Matches, 'beginningIn' | 'isFirst' | 'answersOf' | 'observation'>,
  known: readonly Fact[],
): Matches {
  const byDay = memoize((events: StudyEvents) => {
    const { exact = [], vague = [] } = Object.groupBy(given.eventsOf(events), ({ start }) =>
      isExact(start) ? 'exact' : 'vague',
    )
    return { exact: exact.sort((a, b) => a.start.first - b.start.first), vague }
  })
  const earliest = memoize((events: StudyEvents) => {
    const stated = given.eventsOf(events).filter(({ value }) => !value?.isMissing)
    const tied = outermost(stated, 'first')
    const isCertain = tied.length === 1 || tied.every(({ start }) => isExact(start))
    return { tied: new Set(tied), isCertain }
  })
  let observation: Observation | undefined
  return {
    ...given,
    *beginningIn(events, { first, last }) {
      const { exact, vague } = byDay(events)
      const end = countBefore(exact, last + 1)
      for (let at = countBefore(exact, first); at < end; at++) yield exact[at]!
      yield* vague
    },
    isFirst(events, fact) {
      const { tied, isCertain } = earliest(events)
      return tied.has(fact) && (isCertain || undefined)
    },
    answersOf: memoize(() => new Map<Fact, Answer>()),
    observation: () => (observation ??= observationOf(known)),
  }
}

/** Decides whether a patient enters a cohort, and at which index event. */
import type { Study, StudyCriterion } from '../client/study-types.ts'
import { both, every, not, some, type Answer } from './answers.ts'
import { needsIndexEnd, stepsOf } from './criteria.ts'
import { daysBetween, dayText, isBefore, isExact, mayBeWithin, type Span } from './days.ts'
import type { Fact } from './facts.ts'
import { outermost, type Matches } from './matches.ts'
import { hasProperties, meets, type Timeline } from './timeline.ts'
import { ageOf } from './traits.ts'

export interface Removal {
  readonly kind: 'left-out'
  readonly step: string
  readonly isUndecided: boolean
}
export type Entry = Removal | { readonly kind: 'entered'; readonly index: Fact | undefined }

const INDEX = 'cohort.index'
const removal = (step: string, isUndecided = false): Removal => ({
  kind: 'left-out',
  step,
  isUndecided,
})

/** The age that the cohort's limits and the age column use. */
export function cohortAge({ cohort }: Study, { matches, index }: Timeline): number | undefined {
  return ageOf(matches.patient, cohort.ageOn ?? dayText(index?.start.first ?? matches.today))
}

/** The events that may be the index, with the test of their other properties. */
export function indexCandidates(
  matches: Matches,
  index: StudyCriterion,
): { facts: Fact[]; isSelected: (fact: Fact) => Answer } {
  const candidates = new Map<Fact, StudyCriterion[]>()
  for (const selection of index.any ?? [index]) {
    const period = daysBetween(selection)
    for (const fact of matches.eventsOf(selection))
      if (mayBeWithin(fact.start, period) && !fact.value?.isMissing)
        candidates.set(fact, [...(candidates.get(fact) ?? []), selection])
  }
  const isSelected = (fact: Fact): Answer => {
    const answer = some(candidates.get(fact)!, (each) => hasProperties(matches, each, fact))
    return answer !== false && both(answer, hasProperties(matches, index, fact))
  }
  return { facts: [...candidates.keys()], isSelected }
}

/** Of several records of one stay, the longest is the stay. */
function longest(tied: readonly Fact[]): Fact | undefined {
  const endOf = ({ end }: Fact): number => (end && isExact(end) ? end.first : 0)
  return tied.toSorted((a, b) => endOf(b) - endOf(a) || (b.end?.ms ?? 0) - (a.end?.ms ?? 0))[0]
}

/**
 * The first or last event that passes the test. Null if there is none, and undefined if an event
 * without an exact day, or with an open answer, may be the one.
 */
export function choose(
  facts: readonly Fact[],
  side: 'first' | 'last',
  test: (fact: Fact) => Answer,
): Fact | null | undefined {
  const rankOf = ({ start }: Fact): number => (side === 'first' ? start.first : -start.last)
  const isAhead = (a: Fact, b: Fact): boolean =>
    side === 'first' ? isBefore(a.start, b.start) : isBefore(b.start, a.start)
  const answers = new Map<Fact, Answer>()
  let passed: Fact | undefined
  for (const fact of facts.toSorted((a, b) => rankOf(a) - rankOf(b) || 0)) {
    if (passed && isAhead(passed, fact)) continue
    const answer = test(fact)
    if (answer !== false) answers.set(fact, answer)
    if (answer) passed ??= fact
  }
  if (answers.size === 0) return null
  const tied = outermost([...answers.keys()], side)
  if (!tied.every(({ start }) => isExact(start))) return undefined
  return longest(tied.filter((fact) => answers.get(fact)))
}

/** In a series, `week` is the week in which the records of `cohort.has` must be dated. */
export function createEntry(study: Study): (matches: Matches, week: Span | undefined) => Entry {
  const { cohort } = study
  const { ageMin = 0, ageMax = Infinity } = cohort
  const { pick = 'first' } = cohort.index ?? {}
  const isQualifying = pick.endsWith('-qualifying')
  const needsEnd = needsIndexEnd(study)
  const steps = stepsOf(study)

  /** The first step that is not certainly passed. */
  function testSteps(timeline: Timeline): { answer: Answer; failed: Removal | undefined } {
    let failed: Removal | undefined
    const answer = every(steps, (step) => {
      const passes = passesStep(timeline, step)
      if (passes !== true) failed ??= removal(step, passes === undefined)
      return passes
    })
    return { answer, failed }
  }

  function passesStep(timeline: Timeline, step: string): Answer {
    const { index, matches } = timeline
    const [, list, at] = step.split('.')
    if (list === 'index') return !needsEnd || (index!.end && isExact(index!.end)) || undefined
    if (list === 'sex') return cohort.sex === matches.patient['gender']
    if (list === 'age') {
      const years = cohortAge(study, timeline)
      return years !== undefined && years >= ageMin && years <= ageMax
    }
    if (list === 'has') return meets(timeline, cohort.has[Number(at)]!)
    return not(meets({ ...timeline, week: undefined }, cohort.lacks[Number(at)]!))
  }

  return (matches, week) => {
    const enterAt = (index?: Fact): Entry =>
      testSteps({ matches, index, week }).failed ?? { kind: 'entered', index }
    if (cohort.index === undefined) return enterAt()

    const candidates = indexCandidates(matches, cohort.index)
    // If no event qualifies, the patient is removed by the furthest step that any event reached.
    let furthest = removal(INDEX)
    let open: Removal | undefined
    const isIndex = (fact: Fact): Answer => {
      const isSelected = candidates.isSelected(fact)
      if (!isQualifying || isSelected === false) return isSelected
      if (!isExact(fact.start)) return undefined
      const { answer, failed } = testSteps({ matches, index: fact, isRepeated: true })
      if (failed && steps.indexOf(failed.step) > steps.indexOf(furthest.step)) furthest = failed
      if (answer === undefined) open ??= failed
      return both(isSelected, answer)
    }
    const index = choose(candidates.facts, pick.startsWith('last') ? 'last' : 'first', isIndex)
    if (index === null) return furthest
    if (index === undefined) return open ?? removal(INDEX, true)
    return isQualifying ? { kind: 'entered', index } : enterAt(index)
  }
}

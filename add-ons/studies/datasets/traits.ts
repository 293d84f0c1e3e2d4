/** Answers the criteria that are about the patient: age, sex and the time under observation. */
import type { StudyCriterion } from '../client/study-types.ts'
import { deathOf } from '../../../clinical/death.ts'
import { asText, type JsonObject } from '../../../interop/fhir/json.ts'
import { both, liesIn, type Answer } from './answers.ts'
import { daysBetween, dayText, type Span } from './days.ts'
import type { Fact } from './facts.ts'

/**
 * The observation period runs from the first visit to the last event, discharge or death. An earlier
 * event is only history that the patient reported, such as a childhood vaccination.
 */
export interface Observation {
  /** Undefined if the chart has no dated visit. */
  readonly start: Span | undefined
  readonly end: Span
}

const datesOf = (facts: readonly Fact[]): Span[] =>
  facts
    .flatMap(({ event, start, end }) => (event === 'visit' && end ? [start, end] : [start]))
    .filter(({ first }) => Number.isFinite(first))

const outer = (dates: readonly Span[], choose: typeof Math.min): Span => ({
  first: dates.reduce((day, { first }) => choose(day, first), choose()),
  last: dates.reduce((day, { last }) => choose(day, last), choose()),
})

export function observationOf(facts: readonly Fact[]): Observation {
  const visits = datesOf(facts.filter(({ event }) => event === 'visit'))
  return {
    start: visits.length > 0 ? outer(visits, Math.min) : undefined,
    end: outer(datesOf(facts), Math.max),
  }
}

/** Whole years, at death for those who have died. A missing month or day counts as the middle. */
export function ageOf(patient: JsonObject, day: string): number | undefined {
  const written = asText(patient['birthDate'])
  if (written === undefined || !/^\d{4}(-\d\d){0,2}$/.test(written)) return undefined
  const born = written + '0000-07-15'.slice(written.length)
  const died = deathOf(patient)?.slice(0, 10) || undefined
  const end = died !== undefined && died < day ? died + '0000-07-15'.slice(died.length) : day
  const years = Number(end.slice(0, 4)) - Number(born.slice(0, 4))
  const age = years - (end.slice(5) < born.slice(5) ? 1 : 0)
  return age >= 0 ? age : undefined
}

/** `reference` is the day of the reference event. */
export function hasTrait(
  { age, sex, observed, day }: StudyCriterion,
  reference: number,
  chart: { readonly patient: JsonObject; observation(): Observation },
): Answer {
  const { patient } = chart
  if (sex) return sex === patient['gender']
  if (day) return liesIn({ first: reference, last: reference }, daysBetween(day))
  if (observed) {
    const { start, end } = chart.observation()
    const { before, after = 0 } = observed
    return both(
      before === undefined ||
        (start && liesIn(start, { first: -Infinity, last: reference - before })),
      liesIn(end, { first: reference + after, last: Infinity }),
    )
  }
  const { min = 0, max = Infinity, by } = age!
  const date = dayText(reference)
  const years =
    by === 'year'
      ? Number.parseInt(date) - Number.parseInt(asText(patient['birthDate']) ?? '')
      : (ageOf(patient, date) ?? NaN)
  return Number.isNaN(years) ? undefined : years >= min && years <= max
}

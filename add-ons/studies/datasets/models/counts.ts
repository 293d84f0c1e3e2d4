/**
 * Counts the patients of all sites, and refuses a model that would rest on too few of them. This
 * comes before the sums of the fit. The refusals reach the researcher, so they give no count.
 */
import type { Study } from '../../client/study-types.ts'
import { studyError } from '../errors.ts'
import { consentHint } from '../unread.ts'
import type { Channel, Exchange } from './channel.ts'
import { dot, entry } from './matrix.ts'
import { demandDistinctNumbers, levelsOfNumbers } from './numbers.ts'
import {
  countOtherSex,
  covariatesOf,
  EVENT,
  foldRareSex,
  isFew,
  isLevel,
  outcomeOf,
  parameterCount,
  siteVariables,
  variablesOf,
} from './variables.ts'
import type { Row, Variable } from './variables.ts'

const PATIENTS_PER_PARAMETER = 10
const EVENTS_PER_COVARIATE = 5

export interface Counted extends Variable {
  /** The patients of all sites who have the level. A number has none. */
  readonly patients?: number
}

export interface Counts {
  readonly patients: number
  /** No history compares the patients who lack a value, so their exact number is not released. */
  readonly hasIncomplete: boolean
  /** Without the covariates' levels that no patient has. */
  readonly variables: readonly Counted[]
}

const tooSmall = (message: string): Error => studyError('STUDY_MODEL_SMALL', message)

/** Throws `STUDY_MODEL_SMALL`, at every site alike. */
export function* countPatients(
  channel: Channel,
  study: Study,
  rows: readonly Row[],
  ownIncomplete: number,
): Exchange<Counts> {
  const { k } = study.privacy
  const numbers = variablesOf(study, rows).filter((each) => !isLevel(each))
  const [patients = 0, incomplete = 0, others = 0] = yield* channel.sum([
    rows.length,
    Math.min(k, ownIncomplete),
    Math.min(k, countOtherSex(study, rows)),
  ])
  const all = [
    ...variablesOf(study, foldRareSex(study, rows, others)),
    ...siteVariables(study, channel.member, rows),
  ]
  const flags = yield* levelsOfNumbers(channel, study, numbers, patients)
  const levels = [...all.filter(isLevel), ...flags]
  const crossed = yield* channel.sum(
    levels.flatMap((a, at) => levels.slice(0, at + 1).map((b) => dot(a.values, b.values))),
  )
  const names = levels.map(({ name }) => name)
  const both: Both = (a, b) => entry(crossed, names.indexOf(a.name), names.indexOf(b.name))
  const counted = (each: Variable): Counted =>
    isLevel(each) ? { ...each, patients: both(each, each) } : each
  const variables = all
    .map(counted)
    .filter((each) => each.patients !== 0 || each.column === study.model!.outcome)

  const counts = { patients, hasIncomplete: incomplete >= k, variables }
  demandEnough(study, counts)
  yield* demandDistinctNumbers(channel, study, numbers)
  demandLargeLevels(study, { ...counts, variables: [...variables, ...flags.map(counted)] }, both)
  return counts
}

/** The patients of all sites who have both levels. */
type Both = (a: Variable, b: Variable) => number

function demandEnough(study: Study, { patients, variables }: Counts): void {
  const { k } = study.privacy
  const parameters = parameterCount(study, variables)
  const needed = PATIENTS_PER_PARAMETER * parameters
  const fewer = `and there are fewer${consentHint(study)}`
  if (patients < needed)
    throw tooSmall(`${parameters} parameters need ${needed} patients with every value, ${fewer}`)
  const { patients: events, column } = outcomeOf(study, variables)
  if (events === undefined) return
  const eventsMin = Math.max(k, EVENTS_PER_COVARIATE * covariatesOf(study, variables).length)
  if (events < eventsMin)
    throw tooSmall(`the model needs ${eventsMin} events of ${column}, ${fewer}`)
  const spared = patients - events
  if (study.model!.kind === 'logistic' && spared < eventsMin)
    throw tooSmall(`the model needs ${eventsMin} patients without ${column}, ${fewer}`)
  if (isFew(spared, k)) throw tooSmall(`fewer than k = ${k} patients are censored`)
}

function demandLargeLevels({ model, privacy: { k } }: Study, counts: Counts, both: Both): void {
  const { outcomes = [], levels = [] } = Object.groupBy(
    counts.variables.filter(isLevel),
    ({ column }) => (column === model!.outcome ? 'outcomes' : 'levels'),
  )
  const few = `fewer than k = ${k} patients`
  for (const { name, patients } of levels) {
    // A flag that nobody has gets the same words as a flag that one patient has.
    if (counts.patients - patients! < k)
      throw tooSmall(`${few} have another value than ${name}; remove the column`)
  }
  const small = levels.find(({ patients }) => patients! < k)
  if (small !== undefined)
    throw tooSmall(`${few} have ${small.name}; merge it with another category`)

  // A ratio and its standard error give away the table of a category against the outcome.
  const exposed = outcomes.filter(({ level }) => model!.kind !== 'cox' || level === EVENT)
  for (const level of levels) {
    const rare = exposed.find((outcome) => both(level, outcome) < k)
    if (rare !== undefined)
      throw tooSmall(
        `${few} have both ${level.name} and ${rare.name} (a small cell, or separation)`,
      )
    // The difference of two such coefficients would describe those few patients.
    const twin = levels.find((other) =>
      isFew(level.patients! + other.patients! - 2 * both(level, other), k),
    )
    if (twin !== undefined)
      throw tooSmall(`${level.name} and ${twin.name} differ for ${few}; remove one`)
  }
}

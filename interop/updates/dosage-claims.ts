/**
 * Puts the parts of a prescription's dosage into words, so that departments can be compared. Each
 * part is a fact, and a claim is the value that one sender gave for it.
 */
import { dosagesOf } from '../../clinical/course.ts'
import { instructionsOf, kindOfDetail, toDetails } from '../../clinical/dosage-details.ts'
import { dosageWords } from '../../clinical/dosage.ts'
import { distinct, joined, objectOf, textAt, valuesAt, type Json } from '../../clinical/json.ts'
import { inEnglish } from '../../clinical/words/words.ts'
import { hasPattern } from './partial-timing.ts'
import type { Stated } from './state.ts'
import type { Resource } from './view.ts'

/** The most steps of a taper that are compared. */
const STEPS_MAX = 16
const WORDS_LENGTH_MAX = 200

/** The facts that departments word in their own ways, so that only a change disputes them. */
export const WORDED_FACTS = ['route', 'strength', 'instructions']
export const DOSAGE_FACTS = ['dose', 'schedule', 'end', ...WORDED_FACTS]

const wordsOf = (dosage: Json): string =>
  inEnglish(() => dosageWords({ dosageInstruction: [dosage] }))

const detailOf = (dosage: Json, kind: string): string =>
  textAt(
    instructionsOf(dosage).find((each) => kindOfDetail(each) === kind),
    'text',
  )

/** Writes a dose, a range and a rate, each as a number and a unit, so that 5.0 and 5 are the same. */
function describeAmounts(dosage: Json): string[] {
  const describe = (...paths: string[]): string[] => {
    const bounds = paths.flatMap((path) => valuesAt(dosage, `doseAndRate.${path}`)) as Json[]
    // A decimal such as 5.0 is held as a `JSON.rawJSON` object, whose digits `JSON.stringify` gives.
    const numbers = bounds.map(({ value }) => Number(JSON.stringify(value)))
    return bounds.length > 0 ? [`${numbers.join('-')} ${textAt(bounds, 'unit')}`] : []
  }
  return [
    ...describe('doseQuantity'),
    ...describe('doseRange.low', 'doseRange.high'),
    ...describe('rateQuantity'),
  ]
}

/** Gives how often a dose is taken, so that Q12H and BID, or Q7D and Q1W, are the same. */
function frequencyOf({ frequency, period, periodMax, periodUnit }: Json): Json {
  const length = periodMax === undefined ? Number(period) : NaN
  if (periodUnit === 'h' && 24 % length === 0)
    return { frequency: (24 / length) * Number(frequency), period: 1, periodUnit: 'd' }
  if (periodUnit === 'd' && length % 7 === 0)
    return { frequency, period: length / 7, periodUnit: 'wk' }
  return { frequency, period, periodMax, periodUnit }
}

/** Writes a schedule. A pharmacy chooses the times of day, so only several without a pattern count. */
function describeSchedule(dosage: Json): string {
  const timing = objectOf(dosage['timing'])
  const repeat = objectOf(timing['repeat'])
  const asNeededBoolean = Boolean(dosage['asNeededBoolean'] ?? dosage['asNeededCodeableConcept'])
  if (repeat['period']) return wordsOf({ timing: { repeat: frequencyOf(repeat) }, asNeededBoolean })
  const schedule = detailOf(dosage, 'schedule')
  if (schedule || hasPattern(timing)) {
    const additionalInstruction = toDetails({ schedule: schedule || undefined })
    const pattern = wordsOf({ timing: { code: timing['code'] }, additionalInstruction })
    return joined([pattern, asNeededBoolean ? 'as needed' : ''], ', ')
  }
  if (asNeededBoolean) return 'as needed'
  const timeOfDay = valuesAt(repeat, 'timeOfDay')
  return timeOfDay.length > 1 ? wordsOf({ timing: { repeat: { timeOfDay } } }) : ''
}

/** Writes the last day of a step, its length and its number of doses. */
function describeEnd(dosage: Json): string {
  const repeat = objectOf(objectOf(dosage['timing'])['repeat'])
  const { boundsDuration, count } = repeat
  const length = wordsOf({ timing: { repeat: { boundsDuration, count } } })
  return joined([textAt(repeat, 'boundsPeriod.end').slice(0, 10), length], ', ')
}

const shortened = (words: string): string =>
  words.length > WORDS_LENGTH_MAX ? `${words.slice(0, WORDS_LENGTH_MAX).toWellFormed()}…` : words

/** Lists what an order states of each fact, such as `5 mg` for `dose`. */
export function dosageClaims(order: Resource): Stated {
  const dosages = dosagesOf(order).slice(0, STEPS_MAX)
  const parts = {
    dose: dosages.flatMap(describeAmounts),
    schedule: dosages.map(describeSchedule),
    end: dosages.map(describeEnd),
    route: dosages.map((each) => textAt(each, 'route.coding.code', 'route.text')),
    strength: dosages.map((each) => detailOf(each, 'strength').replace(/^strength /, '')),
    instructions: dosages.map((each) => textAt(each, 'text')),
  }
  const claims: Record<string, string[]> = {}
  for (const [fact, values] of Object.entries(parts))
    if (values.some(Boolean)) claims[fact] = distinct(values.filter(Boolean).map(shortened))
  // A schedule without an end takes back the end that its sender gave before.
  if (claims['schedule']) claims['end'] ??= []
  return claims
}

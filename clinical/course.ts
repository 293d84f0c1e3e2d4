/** A record's status, and when a medicine or a condition begins and ends. */
import {
  compare,
  listOf,
  lookUp,
  objectOf,
  textAt,
  textOf,
  textsAt,
  valuesAt,
  type Json,
} from './json.ts'
import { numberIn } from './units/quantities.ts'
import { codesOf, conceptWords, DAY_MS, hasPassed, instantOf, valueWords } from './values.ts'
import { text } from './words/words.ts'

const SNOMED = { 55561003: 'active', 73425007: 'inactive', 413322009: 'resolved' }
/** The statuses that win if a concept has several codes. */
const DECISIVE = /^(?:entered-in-error|refuted|not-\w+|cancelled|(?:in)?active|resolved|remission)$/
/** R4 has no element for a prescription's period of use, so national profiles add one. */
const PERIOD = /(?:effectiveDosePeriod|PeriodOfUse|TimeInterval\.Period)$/i
const PRESCRIPTION_TYPE = /PrescriptionType/
const DAYS = { d: 1, day: 1, days: 1, wk: 7, week: 7, weeks: 7, mo: 30 }
/** An end that is only implied counts after this long, because of late starts and refills. */
const SUPPLY_MS = 366 * DAY_MS

/** FHIR's code for a status that is given as a code, a concept or words. */
export function statusOf(value: unknown): string {
  const written = [...codesOf(value), conceptWords(value)]
  const codes = written.map(
    (each) => lookUp(SNOMED, each) ?? each.trim().toLowerCase().replaceAll(/[ _]/g, '-'),
  )
  return codes.find((each) => DECISIVE.test(each)) ?? codes[0]!
}

export const dosagesOf = (json: Json): Json[] =>
  listOf(json['dosageInstruction'] ?? json['dosage']).map(objectOf)

/** Lists the start or end of each dosage, earliest first. A dosage without that bound gives ''. */
const boundsOf = (json: Json, side: string): string[] =>
  dosagesOf(json)
    .map((each) => textAt(each, `timing.repeat.boundsPeriod.${side}`))
    .sort((a, b) => compare(instantOf(a), instantOf(b)))

/** A medicine's stated start, or else its earliest dosage's, which is '' if any dosage has none. */
export function startOf(json: Json): string {
  const statedStart = textAt(json, 'effectivePeriod.start', 'effectiveDateTime')
  if (statedStart !== '') return statedStart
  const [earliestStart = ''] = boundsOf(json, 'start')
  return earliestStart
}

export const expiryOf = (json: Json): string => textAt(json, 'dispenseRequest.validityPeriod.end')

/** A medicine's last day as stated. A taper whose last step is open has none. */
export function lastDayOf(json: Json): string {
  const ends = boundsOf(json, 'end')
  const periods = valuesAt(json, 'extension').filter((each) => PERIOD.test(textAt(each, 'url')))
  const end = textAt(json, 'effectivePeriod.end') || textAt(periods, 'valuePeriod.end')
  if (end !== '') return end
  // A dosage without an end sorts first.
  const hasOpenStep = ends.length === 0 || ends[0] === ''
  return hasOpenStep ? '' : ends.at(-1)!
}

/** Converts a Duration in days, weeks or months to days. Any other value gives NaN. */
export const daysIn = (duration: unknown): number =>
  numberIn(duration) * (lookUp(DAYS, textAt(duration, 'code', 'unit')) ?? NaN)

/** The length of a dosage in days. It is NaN for one taken as needed, which may begin at any time. */
const dosageDays = (dosage: Json): number =>
  dosage['asNeededBoolean'] || dosage['asNeededCodeableConcept']
    ? NaN
    : daysIn(valuesAt(dosage, 'timing.repeat.boundsDuration')[0])

/** Whether they last equally long, and each has times of day or weekdays that no other has. */
function areInterleaved(dosages: readonly Json[]): boolean {
  const differIn = (field: string): boolean => {
    const times = dosages.map((each) => textsAt(each, `timing.repeat.${field}`))
    const all = times.flat()
    return times.every((own) => own.length > 0) && new Set(all).size === all.length
  }
  const lengths = new Set(dosages.map(dosageDays))
  return lengths.size === 1 && ['when', 'timeOfDay', 'dayOfWeek'].some(differIn)
}

/**
 * Adds up the length of a course in days. The result is positive only if each dosage states its
 * length. Dosages of one `sequence` run at the same time. Those without a number follow each other,
 * as in a taper, unless they are interleaved.
 */
export function courseDays(json: Json): number {
  const dosages = dosagesOf(json)
  const isOneStep = areInterleaved(dosages)
  const daysByStep = new Map<unknown, number>()
  for (const dosage of dosages) {
    // Without a number, a dosage is a step by itself, and so serves as its own key.
    const step = dosage['sequence'] ?? (isOneStep ? 'all' : dosage)
    daysByStep.set(step, Math.max(daysByStep.get(step) ?? 0, dosageDays(dosage)))
  }
  return [...daysByStep.values()].reduce((sum, days) => sum + days, 0)
}

/** Counts the first supply and its refills. NaN means no limit, as for a British repeat prescription. */
export function countFills(json: Json): number {
  const types = valuesAt(json, 'extension').filter((each) =>
    PRESCRIPTION_TYPE.test(textAt(each, 'url')),
  )
  const kinds = [json['courseOfTherapyType'], ...valuesAt(types, 'valueCodeableConcept')]
  const therapyWords = kinds.flatMap((each) => [...codesOf(each), conceptWords(each)]).join()
  if (/continuous|seasonal|repeat/i.test(therapyWords)) return NaN
  const refills = Number(valuesAt(json, 'dispenseRequest.numberOfRepeatsAllowed')[0])
  return Number.isNaN(refills) ? 1 : 1 + refills
}

/**
 * Finds the day on which a medicine ended. A stated last day counts as soon as it has passed. The
 * expiry of the prescription, or the end of the course with its refills, counts a year later.
 */
function medicineEnd(json: Json, nowMs: number): string | undefined {
  const lastDay = lastDayOf(json)
  if (lastDay) return hasPassed(lastDay, nowMs) ? lastDay : undefined
  if (hasPassed(expiryOf(json), nowMs - SUPPLY_MS)) return expiryOf(json)
  const days = courseDays(json) * countFills(json)
  const firstDay = startOf(json) || textOf(json['authoredOn'])
  const endMs = instantOf(firstDay) + days * DAY_MS
  const isEndKnown = days > 0 && endMs > 0
  const isOver = isEndKnown && endMs + SUPPLY_MS < nowMs
  return isOver ? new Date(endMs).toISOString().slice(0, 10) : undefined
}

/**
 * Finds when a medicine or condition ended by its own dates. Returns '' if it ended at an unknown
 * time, and undefined if it has not ended.
 */
export function endOf(json: Json, nowMs: number): string | undefined {
  const type = json['resourceType']
  if (type === 'MedicationRequest' || type === 'MedicationStatement')
    return medicineEnd(json, nowMs)
  return type === 'Condition' ? conditionEnd(json, nowMs) : undefined
}

/**
 * Finds when a condition abated, as `endOf` returns it. A date counts unless it lies ahead or before
 * the onset. An age, a text or a bare "abated" counts only if the status is not active.
 */
function conditionEnd(json: Json, nowMs: number): string | undefined {
  // A condition that has come back keeps the abatement of its last episode.
  if (/^(?:recurrence|relapse)$/.test(statusOf(json['clinicalStatus']))) return undefined
  const date = textAt(json, 'abatementDateTime', 'abatementPeriod.end', 'abatementPeriod.start')
  const onset = textAt(json, 'onsetDateTime', 'onsetPeriod.start').slice(0, 10)
  if (date) {
    const isBeforeOnset = onset.slice(0, date.length) > date
    return instantOf(date) > nowMs || isBeforeOnset ? undefined : date
  }
  if (statusOf(json['clinicalStatus']) === 'active') return undefined
  const age = valueWords(json['abatementAge'] ?? json['abatementRange'])
  if (age) return text.atAge(age.replace(/ a$/, ''))
  const written = textOf(json['abatementString'])
  if (written !== '') return written
  const endedAtUnknownTime = json['abatementBoolean'] === true
  return endedAtUnknownTime ? '' : undefined
}

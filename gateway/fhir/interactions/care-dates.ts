/** When the care that a resource records was given, and whether that lies in a range. */
import { endOf, expiryOf, lastDayOf, startOf, statusOf } from '../../../clinical/course.ts'
import { asObject, valuesAt } from '../../../interop/fhir/json.ts'
import { badRequest } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import { dateTest, parseRange, rangeOf } from '../search/matching.ts'

/** They stand for the open sides of a period. */
const EARLIEST = '0001'
const LATEST = '9999'

/**
 * The elements that date a resource. The first that a resource has counts. The time of care comes
 * before that of writing it down.
 */
const TIME_PATHS = `effectiveDateTime effectivePeriod effectiveInstant effectiveTiming
  performedDateTime performedPeriod occurrenceDateTime occurrencePeriod occurrenceTiming
  onsetDateTime onsetPeriod.start collection.collectedDateTime collection.collectedPeriod
  timingDateTime timingPeriod timingTiming identifiedDateTime identifiedPeriod
  createdDateTime createdPeriod servicedDate servicedPeriod period context.period event.period
  provision.period billablePeriod servicePeriod executionPeriod requestedPeriod
  whenHandedOver whenPrepared started startDate sent received receivedTime
  date dateTime dateWritten dateAsserted authored authoredOn issued recorded recordedDate
  recordedOn created content.attachment.creation timestamp`.split(/\s+/)

/** The types whose date says when something began that goes on until it is ended. */
const LASTING_TYPES =
  `AllergyIntolerance CarePlan Condition Consent DeviceRequest DeviceUseStatement Flag
  Goal MedicationRequest MedicationStatement NutritionOrder ServiceRequest`.split(/\s+/)

/** The statuses of care that has ended. */
const ENDED_STATUSES =
  `completed finished fulfilled final amended corrected stopped revoked cancelled
  rejected not-done not-taken inactive resolved entered-in-error`.split(/\s+/)

export interface CareRange {
  /** A cache key, which is equal for equal ranges. */
  readonly name: string
  /** Whether the time from the first to the last of these dates touches the range. */
  overlaps(dates: readonly string[]): boolean
}

function parseBound(params: URLSearchParams, name: string): string | undefined {
  // A client that does not escape the `+` of a time zone sends a space.
  const [date, ...more] = params.getAll(name).map((each) => each.replace(' ', '+'))
  if (more.length > 0) throw badRequest(`${name} must appear once`)
  if (date !== undefined && !isDate(date))
    throw badRequest(`${name} must be a date such as 2024-03-09`)
  return date
}

/**
 * Reads the parameters `start` and `end`, if either is given. Each is included whole, at its
 * precision.
 */
export function parseCareRange(params: URLSearchParams): CareRange | undefined {
  if (!params.has('start') && !params.has('end')) return undefined
  const start = parseBound(params, 'start') ?? EARLIEST
  const end = parseBound(params, 'end') ?? LATEST
  const isBefore = dateTest(`eb${start}`)!
  const isAfter = dateTest(`sa${end}`)!
  if (isBefore(end) && isAfter(start)) throw badRequest('end must not be before start')
  return {
    name: `${start}/${end}`,
    overlaps: (dates) => !dates.every(isBefore) && !dates.every(isAfter),
  }
}

const isDate = (value: unknown): value is string =>
  typeof value === 'string' && parseRange(value) !== undefined

/**
 * Lists the bounds of a date, a Period or a Timing. Care that is over does not go on, even if it
 * states no end.
 */
function datesIn(time: unknown, isOver: boolean): string[] {
  if (isDate(time)) return [time]
  const { start, end } = asObject(time) ?? {}
  if (isDate(end)) return [isDate(start) ? start : EARLIEST, end]
  if (isDate(start)) return isOver ? [start] : [start, LATEST]
  const parts = [...valuesAt(time, 'event'), ...valuesAt(time, 'repeat.boundsPeriod')]
  return parts.flatMap((each) => datesIn(each, isOver))
}

/** The values that date a resource: its own `start` and `end`, or those at the first time path. */
function findTimes(json: FhirJson): unknown[] {
  if (isDate(json['start'])) return [json['start'], json['end']]
  for (const path of TIME_PATHS) {
    const times = valuesAt(json, path).filter((each) => rangeOf(each) !== undefined)
    if (times.length > 0) return times
  }
  return []
}

/** Finds the end that a lasting resource states or implies, which need not be a date. */
function findEnd(json: FhirJson, time: unknown, asOfMs: number): unknown {
  // A course may outlast the time in which its prescription can be filled. So find the end with and
  // without that time, and take the later one.
  const dispenseRequest = { ...asObject(json['dispenseRequest']), validityPeriod: undefined }
  const ends = [json, { ...json, dispenseRequest }].flatMap((each) => endOf(each, asOfMs) ?? [])
  if (ends.length > 0) return ends.sort().at(-1)
  const lastDay = lastDayOf(json)
  if (lastDay) return lastDay
  return valuesAt(time, 'end')[0]
}

/**
 * Finds until when a lasting resource counts: `LATEST` if it may still go on. The result is no date
 * if it is over and does not say since when.
 */
function findLastDate(json: FhirJson, time: unknown, status: string, nowMs: number): unknown {
  const isOver = ENDED_STATUSES.includes(status)
  // What is over has had its late starts and refills, so an implied end counts at once.
  const asOfMs = isOver ? Date.parse(LATEST) : nowMs
  const end = findEnd(json, time, asOfMs)
  if (end === undefined) {
    // A visit's diagnosis without a status says nothing of the time after that visit.
    const isOfOneVisit =
      status === '' && valuesAt(json, 'category.coding.code').includes('encounter-diagnosis')
    return isOver || isOfOneVisit ? expiryOf(json) : LATEST
  }
  // An end such as "at 12 years" may lie anywhere, so the care may still go on.
  return isDate(end) ? end : LATEST
}

/**
 * Lists a resource's dates of care. The care lasted from the earliest of these dates to the latest.
 * Empty if it states no time.
 */
export function careDatesOf(json: FhirJson, nowMs: number): string[] {
  const status = statusOf(json['clinicalStatus'] ?? json['lifecycleStatus'] ?? json['status'])
  const isOver = ENDED_STATUSES.includes(status)
  const times = findTimes(json)
  const stated = times.flatMap((each) => datesIn(each, isOver))
  if (!LASTING_TYPES.includes(json['resourceType'] as string)) return stated

  const lastDate = findLastDate(json, times[0], status, nowMs)
  const knownDates = [...stated, startOf(json)].filter(isDate)
  // An onset such as "in childhood" may lie at any time before the other dates.
  const hasVagueOnset = ['onsetString', 'onsetAge', 'onsetRange'].some((name) => name in json)
  if (!isDate(lastDate)) return hasVagueOnset ? [EARLIEST, knownDates[0] ?? LATEST] : knownDates
  // If it was only written down after its end, its start is unknown too.
  const isRecordedLater = knownDates.every(
    (date) => date === json['recordedDate'] && date > lastDate,
  )
  return hasVagueOnset || isRecordedLater ? [EARLIEST, lastDate] : [...knownDates, lastDate]
}

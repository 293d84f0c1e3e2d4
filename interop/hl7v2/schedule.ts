/** Reads when and how often an order is carried out, from TQ1 or from the older TQ fields. */
import type { Chart } from './chart.ts'
import { quantity, readUnit } from './datatypes.ts'
import { table, type Element } from './json.ts'
import { named, type Segment, type Value } from './message.ts'
import { detailsOfTq, detailsOfTq1, type SentDetails } from './schedule-details.ts'

/** One step of an order. A tapering dose has several. */
export interface Schedule {
  readonly timing: Element
  readonly period: Element
  readonly isRepeated: boolean
  /** It has times of day, but no pattern that says on which days. */
  readonly hasOnlyTimes: boolean
  readonly amount: Element | undefined
  readonly priority: string | undefined
  readonly isAsNeeded: boolean
  readonly condition: string
  readonly text: string
  /** The next step starts when this one ends. */
  readonly isFollowed: boolean
  /** Reads what `timing` lacks. Only a caller that charts it calls this, since it then counts as read. */
  readonly readDetails: () => SentDetails
}

/** What TQ1 and TQ have in common, as it was written. */
interface SentSchedule {
  /** The segment or field, such as `TQ1` or `ORC-7`. */
  readonly source: string
  readonly amount: Element | undefined
  readonly amountText: string
  /** Repeat patterns, such as `BID`. */
  readonly patterns: readonly string[]
  /** Lists of times of day. */
  readonly clock: readonly string[]
  readonly duration: { readonly length: string; readonly unit: string } | undefined
  readonly start: string
  readonly end: string
  readonly priorities: readonly string[]
  readonly condition: string
  readonly text: string
  readonly conjunction: string
  readonly count: string
  readonly readDetails: () => SentDetails
}

export const priority = table({ stat: 'S STAT', asap: 'A ASAP', urgent: 'T', routine: 'R ROUTINE' })
/** In HL7 table 0335, M is minutes and L is months. */
const timeUnit = table({
  s: 'S SEC',
  min: 'M MIN MINUTES',
  h: 'H HR HRS HOUR HOURS',
  d: 'D DAY DAYS',
  wk: 'W WK WEEK WEEKS',
  mo: 'L MO MONTH MONTHS',
})
const timesPerDay = table({
  1: 'QD DAILY QDAY QAM QPM QHS',
  2: 'BID BD',
  3: 'TID TDS',
  4: 'QID QDS',
  5: '5ID',
  6: '6ID',
})
const partOfDay = table({ MORN: 'QAM', EVE: 'QPM', HS: 'QHS HS' })
const alias = table({ Q2D: 'QOD', Q1W: 'WEEKLY', Q1L: 'MONTHLY' })
const TQ_FIELDS = [
  { name: 'RXE', field: 1 },
  { name: 'ORC', field: 7 },
  { name: 'OBR', field: 27 },
] as const

/**
 * Reads the steps of an order from its TQ1 segments, or else from the first TQ field that is
 * filled.
 */
export function readSchedules(chart: Chart, segments: readonly Segment[]): Schedule[] {
  const steps = readSent(segments).find((list) => list.length > 0) ?? []
  return steps.map((step) => mapSchedule(chart, step))
}

/** Reads the steps in TQ1 and in each TQ field, in the order of their precedence. */
function readSent(segments: readonly Segment[]): SentSchedule[][] {
  const inTqFields = TQ_FIELDS.map(({ name, field }) => {
    const [segment] = named(segments, name)
    return segment ? segment.all(field).map((tq) => fromTq(tq, `${name}-${field}`)) : []
  })
  return [named(segments, 'TQ1').map(fromTq1), ...inTqFields]
}

/** Returns `CLEARED` if any of these fields of TQ1, or a whole TQ field, was sent as `""`. */
export function scheduleCleared(
  segments: readonly Segment[],
  ...fields: number[]
): symbol | undefined {
  return [...fields.map((field) => ({ name: 'TQ1', field })), ...TQ_FIELDS]
    .map(({ name, field }) => named(segments, name)[0]?.cleared(field))
    .find(Boolean)
}

/** The time over which an amount is given, such as `H2`, in words. */
export function perTime(sentTime: string): string {
  if (sentTime === '') return ''
  const [, unit = '', length] = /^([SMHDWL])(\d+)$/.exec(sentTime) ?? []
  return length ? `per ${length} ${timeUnit(unit)}` : `per ${sentTime}`
}

/** Turns an amount into a rate, if its unit or a time such as `H1` says that it is one. */
export function toRate(amount: Element | undefined, per: string): Element | undefined {
  if (amount === undefined) return undefined
  if (/\/(?:h|hr|hour|min|minute)$/i.test(String(amount['unit']))) return { rateQuantity: amount }
  // The length stands before or after its unit, as in `2 hr` or `H2`.
  const [, lengthBefore, unit = '', lengthAfter] =
    /^([1-9]\d{0,5})? ?([a-z]+)([1-9]\d{0,5})?$/i.exec(per) ?? []
  const code = timeUnit(unit)
  if (!code) return undefined
  // A unit without a length, as in `hr`, stands for one of it.
  const length = Number(lengthBefore ?? lengthAfter ?? 1)
  return { rateRatio: { numerator: amount, denominator: ucumDuration(length, code) } }
}

export function ucumDuration(value: number, code: string): Element {
  return { value, unit: code, system: 'http://unitsofmeasure.org', code }
}

function fromTq1(tq1: Segment): SentSchedule {
  const codesIn = (field: number): string[] =>
    tq1.all(field).map((value) => [value(1), value(1, 2)].find(Boolean) ?? '')
  const amount = tq1.first(2)
  // An interval, such as 6 hours, is rewritten as a pattern, such as Q6H.
  const interval = tq1.get(5) === '' ? '' : `Q${tq1.get(5)}${tq1.get(5, 2)}`
  return {
    source: 'TQ1',
    amount: quantity(amount(1), readUnit(amount, [amount(2, 1), amount(2, 2), amount(2, 3)])),
    amountText: amount(1),
    // The standard lets an interval in TQ1-5 override the pattern and its times.
    patterns: interval
      ? [interval, ...codesIn(3).filter((code) => /^PRN$/i.test(code))]
      : codesIn(3),
    clock: interval ? [] : codesIn(4),
    duration: { length: tq1.get(6), unit: tq1.get(6, 2) },
    start: tq1.get(7),
    end: tq1.get(8),
    priorities: codesIn(9),
    condition: tq1.first(10).text(),
    text: tq1.first(11).text(),
    conjunction: tq1.get(12),
    count: tq1.get(14),
    readDetails: () => detailsOfTq1(tq1),
  }
}

function fromTq(tq: Value, source: string): SentSchedule {
  // The duration is a unit and a number, such as D7. With X, the number counts repetitions.
  const [, unit = '', number] = /^([A-Z])(\d+)$/.exec(tq(3)) ?? []
  const countsRepetitions = unit === 'X'
  const length = number ?? tq(3).replace(/^INDEF$/i, '')
  return {
    source,
    amount: quantity(tq(1), readUnit(tq, [tq(1, 2)])),
    amountText: tq(1),
    patterns: [tq(2)],
    clock: [tq(2, 2)],
    duration: countsRepetitions ? undefined : { length, unit },
    start: tq(4),
    end: tq(5),
    priorities: tq(6).split(' '),
    condition: tq.whole(7),
    text: tq.whole(8),
    conjunction: tq(9),
    count: countsRepetitions ? length : tq(12),
    readDetails: () => detailsOfTq(tq, source),
  }
}

/** Maps one step to a FHIR Timing. A duration that the Timing cannot hold is added to the text. */
function mapSchedule({ times }: Chart, step: SentSchedule): Schedule {
  const position = 'TQ'
  const period = times.period(
    times.convert(step.start, position),
    times.convert(step.end, position),
    position,
  )
  const pattern = step.patterns.join(' ').trim()
  const repeat = parsePattern(pattern)
  const timeOfDay = step.clock.flatMap(parseTimesOfDay)
  const { length = '', unit = '' } = step.duration ?? {}
  const code = /^\d{1,6}(?:\.\d+)?$/.test(length) ? timeUnit(unit) : undefined
  // FHIR bounds a schedule by dates or by a length, not both. With both, the length is in the text.
  const hasDates = Boolean(period['start'] || period['end'])
  const boundsDuration = code && !hasDates ? ucumDuration(Number(length), code) : undefined
  const count = /^[1-9]\d{0,5}$/.test(step.count) ? Number(step.count) : repeat['count']
  const hasPattern = pattern !== '' || timeOfDay.length > 0
  // FHIR allows times of day or `when`, not both, so the times replace it.
  const clock = timeOfDay.length > 0 ? { timeOfDay, when: undefined } : {}
  const durationInWords = length && !boundsDuration ? `for ${length} ${code ?? unit}` : ''
  return {
    timing: {
      repeat: { boundsPeriod: period, boundsDuration, ...repeat, count, ...clock },
      code: { text: pattern },
    },
    period,
    isRepeated: count === undefined ? hasPattern : count !== 1,
    hasOnlyTimes: pattern === '' && timeOfDay.length > 0 && count !== 1,
    amount: step.amount,
    priority: step.priorities.map(priority).find(Boolean),
    isAsNeeded: isAsNeeded(step),
    condition: step.condition,
    text: [step.text, durationInWords].filter(Boolean).join('; '),
    // With the conjunctions A (asynchronous) and C (actuation), the next step does not wait.
    isFollowed: !/^[AC]$/.test(step.conjunction),
    readDetails: () => completeDetails(step, period),
  }
}

/** Reads a step's details, and adds the parts that were sent in a form which the Timing cannot hold. */
function completeDetails(step: SentSchedule, period: Element): SentDetails {
  const { words, duration, unread } = step.readDetails()
  const sentTimes = step.clock.flatMap((list) => list.split(',')).filter((time) => time.trim())
  // Each row has the part's field in TQ1, its component in TQ, and whether it is lost.
  const parts = [
    [2, 1, step.amountText !== '' && step.amount === undefined],
    [4, 2, sentTimes.flatMap(parseTimesOfDay).length < sentTimes.length],
    [7, 4, step.start !== '' && !period['start']],
    [8, 5, step.end !== '' && !period['end']],
    [14, 12, !/^\d{0,6}$/.test(step.count)],
  ] as const
  const lost = parts
    .filter(([, , isLost]) => isLost)
    .map(([field, component]) =>
      step.source === 'TQ1' ? `TQ1-${field}` : `${step.source}.${component}`,
    )
  return { words, duration, unread: [...lost, ...unread] }
}

/** What a schedule may state, and its replacement must not drop unnoticed. */
const STATEMENTS: readonly ((step: SentSchedule) => boolean)[] = [
  ({ patterns }) => patterns.some((pattern) => !/^(?:PRN)?$/i.test(pattern)),
  ({ duration, end, count }) => Boolean(duration?.length || end || count),
  isAsNeeded,
]

/**
 * Lists the schedules of an order that state a pattern, an end or "as needed" which the schedule in
 * `chosen` lacks. The first TQ1 or TQ field of `chosen` takes precedence over all others.
 */
export function listOverruled(order: readonly Segment[], chosen: readonly Segment[]): string[] {
  const steps = readSent(chosen).find((list) => list.length > 0) ?? []
  const lacking = STATEMENTS.filter((states) => !steps.some(states))
  const others = readSent(order).flat()
  return others.filter((step) => lacking.some((states) => states(step))).map(({ source }) => source)
}

function isAsNeeded({ patterns, priorities, condition }: SentSchedule): boolean {
  return /PRN|as needed/i.test([patterns, priorities, condition].join())
}

function parseTimesOfDay(list: string): string[] {
  return list.split(',').flatMap((time) => {
    const [, hour, minute] =
      /^([01]\d|2[0-3]):?([0-5]\d)(?::?\d\d)?$/.exec(time.trim().replace(/^2400$/, '0000')) ?? []
    return hour === undefined ? [] : `${hour}:${minute}:00`
  })
}

/**
 * Maps a pattern to `Timing.repeat`, wholly or not at all. A part of "BID QOD" would be a wrong
 * dose, so that stays text.
 */
function parsePattern(pattern: string): Element {
  const words = pattern.toUpperCase().replaceAll('PRN', ' ').split(' ').filter(Boolean)
  const parts = words.map((word) => parsePatternWord(alias(word) ?? word))
  const members = parts.flatMap((part) => Object.entries(part ?? {}).filter(([, value]) => value))
  const repeat = Object.fromEntries(members)
  // Two words that set the same member, as "BID" and "QOD" do, cannot both be mapped.
  const hasConflict = Object.keys(repeat).length < members.length
  return parts.includes(undefined) || hasConflict ? {} : repeat
}

/**
 * Maps one word, such as `BID`, `ACM` (before breakfast) or `Q4-6H`. Undefined if it is unknown.
 */
function parsePatternWord(word: string): Element | undefined {
  if (word === 'ONCE') return { count: 1 }
  const event = partOfDay(word) ?? /^[AP]C[MDV]?$/.exec(word)?.[0]
  const frequency = Number(timesPerDay(word))
  const when = event && [event]
  if (frequency) return { frequency, period: 1, periodUnit: 'd', when }
  if (when) return { when }
  const [, period, longest, unit = ''] = /^Q([1-9]\d{0,3})(?:-(\d{1,4}))?([A-Z]+)$/.exec(word) ?? []
  const periodUnit = timeUnit(unit)
  return periodUnit
    ? { frequency: 1, period: Number(period), periodMax: Number(longest), periodUnit }
    : undefined
}

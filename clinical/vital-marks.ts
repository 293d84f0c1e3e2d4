/**
 * Marks vital signs far outside the usual for the patient's age, if the sender has not judged them.
 * A mark is a warning flag that names the limit and its source.
 */
import { isOfPregnancy } from './current/pregnancy-ends.ts'
import type { RecordFacts } from './facts.ts'
import type { Flag } from './flags.ts'
import { joined, listOf, objectOf, textAt, type Json } from './json.ts'
import { saysPregnant } from './summary/pregnancy.ts'
import { isAbout, extractTerms, type Topic } from './terminology/topics.ts'
import { numberIn, quantityOf, usualRanges } from './units/quantities.ts'
import { conceptWords, numberWords, writtenMs } from './values.ts'
import { isBeyond, limitsAtAge, PREGNANCY_LIMITS } from './vital-limits.ts'
import type { VitalLimit, VitalSign } from './vital-limits.ts'
import { text } from './words/words.ts'

interface Unit {
  readonly name: string
  /** The ways to write the unit, without signs and spaces. An empty choice accepts a bare number. */
  readonly spellings: RegExp
  /** The plausible values. Outside them the unit is wrong, as in 36.5 °F, or 0 means "not measured". */
  readonly possible: readonly [lowerBound: number, upperBound: number]
  /** Converts a limit to this unit. */
  readonly convert?: (limit: number) => number
}

const PER_MINUTE: readonly Unit[] = [
  {
    name: '/min',
    spellings: /^(?:(?:1|beats?|breaths?|counts?|hb|insp)?(?:per)?min(?:ute)?|[blr]pm|)$/i,
    possible: [1, Infinity],
  },
]
const PRESSURE: readonly Unit[] = [
  { name: 'mmHg', spellings: /^(?:mmhg|)$/i, possible: [1, Infinity] },
  { name: 'kPa', spellings: /^kpa$/i, possible: [1, 50], convert: (mmHg) => mmHg * 0.133322 },
]
const SATURATION: readonly Unit[] = [
  { name: '%', spellings: /^(?:percent|)$/i, possible: [1, 100] },
  {
    name: '',
    spellings: /^(?:percent|1|)$/i,
    possible: [0, 1],
    convert: (percent) => percent / 100,
  },
]
const DEGREES: readonly Unit[] = [
  { name: '°C', spellings: /^(?:deg(?:rees?)?)?(?:c|cel|celsius|)$/i, possible: [10, 50] },
  {
    name: '°F',
    spellings: /^(?:deg(?:rees?)?)?(?:f|fahrenheit|)$/i,
    possible: [50, 122],
    convert: (celsius) => celsius * 1.8 + 32,
  },
  {
    name: 'K',
    spellings: /^k(?:elvin)?$/i,
    possible: [283, 323],
    convert: (celsius) => celsius + 273.15,
  },
]

const pressureNames = (phase: string): string =>
  `^${phase}( blood pressure| bp)?$, ^(non invasive |arterial |art |manual )?(blood pressure|bp) ${phase}( left| right)?$`

const SIGNS: Readonly<Record<VitalSign, Topic & { readonly units: readonly Unit[] }>> = {
  pulse: {
    loinc: '8867-4, 8893-0, 8889-8',
    snomed: '364075005, 78564009',
    names: '^(heart rate|pulse( rate)?)$',
    units: PER_MINUTE,
  },
  breathing: {
    loinc: '9279-1',
    snomed: '86290005',
    names: '^(respirat(ory|ion)|breathing) rate$',
    units: PER_MINUTE,
  },
  oxygen: {
    loinc: '2708-6, 59408-5, 2710-2',
    snomed: '431314004, 103228002',
    names: '^(spo2|(oxygen|o2) sat(uration)?( pulse ?ox[iy]metry)?)$',
    units: SATURATION,
  },
  systolic: {
    loinc: '8480-6, 8459-0, 8460-8, 8461-6',
    snomed: '271649006',
    names: pressureNames('systolic'),
    units: PRESSURE,
  },
  diastolic: {
    loinc: '8462-4, 8453-3, 8454-1, 8455-8',
    snomed: '271650006',
    names: pressureNames('diastolic'),
    units: PRESSURE,
  },
  temperature: {
    loinc: '8310-5, 8331-1, 8332-9, 8328-7, 8333-7',
    snomed: '386725007, 276885007',
    names: '^(body |oral )?temp(eratur[ea])?( celsius| fahrenheit)?$',
    units: DEGREES,
  },
}
const NOT_COMPARABLE: Topic = { names: 'fo?etal, venous, cord, target, goal, exercise, peak' }
const NEAR_PREGNANCY_MS = 44 * 7 * 86_400_000

/**
 * Whether the sender gave an interpretation or a range. A sender's range may be this patient's own
 * target, and its "normal" may rest on one.
 */
const isJudgedBySender = (part: Json): boolean =>
  listOf(part['interpretation']).length > 0 ||
  usualRanges(part).some(({ low, high }) => low || high)

/** The limits that a quantity reaches, each in the quantity's unit, whatever was measured. */
function findReachedLimits(
  quantity: Json,
  limits: readonly VitalLimit[],
): (VitalLimit & { unit: string })[] {
  const value = numberIn(quantity)
  const spelling = textAt(quantity, 'code', 'unit').replaceAll(/\W/g, '')
  const comparator = textAt(quantity, 'comparator')
  return limits.flatMap((limit) => {
    const unit = SIGNS[limit.sign].units.find(
      ({ spellings, possible: [lowerBound, upperBound] }) =>
        value > lowerBound && value <= upperBound && spellings.test(spelling),
    )
    // A value such as "> 30" does not show that a low limit is reached, nor "< 200" a high one.
    const pointsAway = comparator.startsWith(limit.side === 'low' ? '>' : '<')
    if (unit === undefined || pointsAway) return []
    const limitInUnit = unit.convert ? unit.convert(limit.value) : limit.value
    const converted = { ...limit, value: Math.round(limitInUnit * 100) / 100, unit: unit.name }
    return isBeyond(value, converted) ? [converted] : []
  })
}

/** The mark of one value, or ''. */
function markWords(part: Json, limits: readonly VitalLimit[]): string {
  const reachedLimits = findReachedLimits(quantityOf(part), limits)
  if (reachedLimits.length === 0 || isJudgedBySender(part)) return ''
  const terms = extractTerms(part['code'])
  const limit = reachedLimits.find(({ sign }) => isAbout(SIGNS[sign], terms))
  if (limit === undefined || isAbout(NOT_COMPARABLE, terms)) return ''
  const { side, source, value, unit } = limit
  const bound = joined([side === 'low' ? '≤' : '≥', numberWords(value), unit], ' ')
  const { vitalMark, vitalVerdicts } = text.results
  const verdict = source === 'ACOG' ? vitalVerdicts.ACOG : vitalVerdicts[source][side]
  return vitalMark(verdict, bound, source)
}

/** The latest birth date on record. It is not finite if there is none. */
function findBirthMs(records: readonly Pick<RecordFacts, 'json'>[]): number {
  const patients = records.filter(({ json }) => json?.['resourceType'] === 'Patient')
  const birthDates = patients.map(({ json }) => textAt(json, 'birthDate')).sort()
  return writtenMs(birthDates.at(-1) ?? '')
}

/** Whether a measurement lies within 44 weeks of a record of pregnancy, or either has no date. */
function mayBeDuring(measurement: RecordFacts, pregnancy: RecordFacts): boolean {
  if (!pregnancy.date || !measurement.date) return true
  return Math.abs(measurement.ms - pregnancy.ms) <= NEAR_PREGNANCY_MS
}

/** Adds the marks to one patient's measurements, except to those that the sender has marked. */
export function withVitalMarks(records: readonly RecordFacts[]): RecordFacts[] {
  const bornMs = findBirthMs(records)
  const pregnancies = records.filter(
    (each) => each.json && isOfPregnancy(each) && saysPregnant(each),
  )
  return records.map((record) => {
    const mayBePregnant = pregnancies.some((pregnancy) => mayBeDuring(record, pregnancy))
    const byAge = limitsAtAge(bornMs, record.ms)
    return withMarks(record, mayBePregnant ? [...byAge, ...PREGNANCY_LIMITS] : byAge)
  })
}

/** Marks an Observation and its components, unless it is judged, negated or about someone else. */
function withMarks(record: RecordFacts, limits: readonly VitalLimit[]): RecordFacts {
  const { json, flags } = record
  if (json?.['resourceType'] !== 'Observation' || listOf(json['interpretation']).length > 0)
    return record
  if (flags.some(({ code, negates }) => negates || code === 'abnormal' || code === 'other-subject'))
    return record
  const marks = [json, ...listOf(json['component']).map(objectOf)].flatMap((part): Flag[] => {
    const mark = markWords(part, limits)
    if (mark === '') return []
    const name = part === json ? '' : conceptWords(part['code'])
    return [{ code: 'abnormal', words: joined([name, mark], ': '), tone: 'warning' }]
  })
  return marks.length > 0 ? { ...record, flags: [...marks, ...flags] } : record
}

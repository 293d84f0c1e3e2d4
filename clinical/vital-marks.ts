/**
 * Marks an adult's vital signs that lie in the outermost bands of the National Early Warning Score 2
 * (Royal College of Physicians, 2017, chart 1, with oxygen scale 1). No score is computed.
 * Around a pregnancy, it also marks a blood pressure in the severe range of ACOG (2019).
 */
import { isOfPregnancy } from './current/pregnancy-ends.ts'
import type { RecordFacts } from './facts.ts'
import type { Flag } from './flags.ts'
import { joined, listOf, objectOf, textAt, type Json } from './json.ts'
import { saysPregnant } from './summary/pregnancy.ts'
import { isAbout, termsOf, type Topic } from './terminology/topics.ts'
import { numberIn, quantityOf, usualRanges } from './units/quantities.ts'
import { conceptWords, numberWords, writtenMs } from './values.ts'
import { text } from './words/words.ts'

interface Sign extends Topic {
  /** A value at or beyond a limit is marked. */
  readonly low: number
  readonly high: number
  /** Outside these the unit is wrong, as in 36.5 °F. */
  readonly possible?: readonly [number, number]
  readonly unit: string
  /** The spellings of the unit, without signs and spaces. Only a temperature must have one. */
  readonly spellings: RegExp
}

const ADULT_YEARS = 18
const PER_MINUTE = /^(?:(?:1|beats?|breaths?|counts?|hb)?(?:per)?min(?:ute)?|[blr]pm|)$/i
const NOT_COMPARABLE: Topic = { names: 'fo?etal, venous, cord, target, goal, exercise, peak' }
const TEMPERATURE: Topic = {
  loinc: '8310-5, 8331-1, 8332-9, 8328-7, 8333-7',
  snomed: '386725007, 276885007',
  names: '^(body |oral )?temp(eratur[ea])?$',
}
const SYSTOLIC: Topic = {
  loinc: '8480-6, 8459-0, 8460-8, 8461-6',
  snomed: '271649006',
  names: '^systolic( blood pressure| bp)?$',
}
const DIASTOLIC: Topic = {
  loinc: '8462-4, 8453-3, 8454-1, 8455-8',
  snomed: '271650006',
  names: '^diastolic( blood pressure| bp)?$',
}
const MM_HG = { unit: 'mmHg', spellings: /^(?:mmhg|)$/i }
const NEAR_PREGNANCY_MS = 44 * 7 * 86_400_000
const OBSTETRIC_SIGNS: readonly Sign[] = [
  { ...SYSTOLIC, ...MM_HG, low: 0, high: 160 },
  { ...DIASTOLIC, ...MM_HG, low: 0, high: 110 },
]
const SIGNS: readonly Sign[] = [
  {
    loinc: '8867-4, 8893-0, 8889-8',
    snomed: '364075005, 78564009',
    names: '^(heart rate|pulse( rate)?)$',
    low: 40,
    high: 131,
    unit: '/min',
    spellings: PER_MINUTE,
  },
  {
    loinc: '9279-1',
    snomed: '86290005',
    names: '^(respirat(ory|ion)|breathing) rate$',
    low: 8,
    high: 25,
    unit: '/min',
    spellings: PER_MINUTE,
  },
  {
    loinc: '2708-6, 59408-5, 2710-2',
    snomed: '431314004, 103228002',
    names: '^(spo2|(oxygen|o2) sat(uration)?)$',
    low: 91,
    high: Infinity,
    unit: '%',
    spellings: /^(?:percent|)$/i,
  },
  { ...SYSTOLIC, ...MM_HG, low: 90, high: 220 },
  {
    ...TEMPERATURE,
    low: 35,
    high: 39.1,
    possible: [10, 50],
    unit: '°C',
    spellings: /^(?:deg(?:rees?)?)?c(?:el(?:sius)?)?$/i,
  },
  {
    ...TEMPERATURE,
    low: 95,
    high: 102.38,
    possible: [50, 122],
    unit: '°F',
    spellings: /^(?:deg(?:rees?)?)?f(?:ahrenheit)?$/i,
  },
]

/** The mark of one value, or ''. A range from the sender may be this patient's own target, so it wins. */
function markWords(part: Json, signs: readonly Sign[]): string {
  const quantity = quantityOf(part)
  const value = numberIn(quantity)
  // Senders write 0 for "not measured", and 0.97 for a saturation of 97 %.
  if (!(value > 1) || usualRanges(part).some(({ low, high }) => low || high)) return ''
  const unit = textAt(quantity, 'code', 'unit').replaceAll(/\W/g, '')
  const exceeded = signs.filter(
    ({ low, high, spellings }) => (value <= low || value >= high) && spellings.test(unit),
  )
  if (exceeded.length === 0) return ''
  const terms = termsOf(part['code'])
  const sign = exceeded.find((each) => isAbout(each, terms))
  if (sign === undefined || isAbout(NOT_COMPARABLE, terms)) return ''
  const [least, most] = sign.possible ?? [0, Infinity]
  if (value < least || value > most) return ''
  const isLow = value <= sign.low
  if (textAt(quantity, 'comparator').startsWith(isLow ? '>' : '<')) return ''
  const limit = `${numberWords(isLow ? sign.low : sign.high)} ${sign.unit}`
  if (OBSTETRIC_SIGNS.includes(sign)) return text.results.severeInPregnancy(limit)
  return isLow ? text.results.veryLow(limit) : text.results.veryHigh(limit)
}

/** When the patient came of age, by the latest birth date on record. Infinity if there is none. */
function adultSinceMs(records: readonly Pick<RecordFacts, 'json'>[]): number {
  const patients = records.filter(({ json }) => json?.['resourceType'] === 'Patient')
  const birthDates = patients.map(({ json }) => textAt(json, 'birthDate')).sort()
  const born = new Date(writtenMs(birthDates.at(-1) ?? ''))
  const ms = born.setUTCFullYear(born.getUTCFullYear() + ADULT_YEARS)
  return Number.isNaN(ms) ? Infinity : ms
}

/** Adds the marks to one patient's measurements, except to those that the sender has marked. */
export function withVitalMarks(readings: readonly RecordFacts[]): RecordFacts[] {
  const adultMs = adultSinceMs(readings)
  const pregnancies = readings.filter(
    (each) => each.json && isOfPregnancy(each) && saysPregnant(each),
  )
  return readings.map((reading) => {
    const mayBePregnant = pregnancies.some(
      ({ date, ms }) => !date || !reading.date || Math.abs(reading.ms - ms) <= NEAR_PREGNANCY_MS,
    )
    const byAge = reading.ms < adultMs ? [] : SIGNS
    return withMarks(reading, mayBePregnant ? [...byAge, ...OBSTETRIC_SIGNS] : byAge)
  })
}

function withMarks(reading: RecordFacts, signs: readonly Sign[]): RecordFacts {
  const { json, flags } = reading
  if (json?.['resourceType'] !== 'Observation' || signs.length === 0) return reading
  if (flags.some(({ code, negates }) => negates || code === 'abnormal' || code === 'other-subject'))
    return reading
  const marks = [json, ...listOf(json['component']).map(objectOf)].flatMap((part): Flag[] => {
    const mark = markWords(part, signs)
    if (mark === '') return []
    const name = part === json ? '' : conceptWords(part['code'])
    return [{ code: 'abnormal', words: joined([name, mark], ': '), tone: 'warning' }]
  })
  return marks.length > 0 ? { ...reading, flags: [...marks, ...flags] } : reading
}

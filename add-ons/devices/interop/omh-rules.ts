/** The Open mHealth and IEEE 1752 schemas that Stele maps: their measures, and built-in checks. */
import { fullFormats } from 'ajv-formats/dist/formats.js'
import { Check as fits, Errors } from 'typebox/schema'
import type { Measure } from '../../../primitives/terminology/measures.ts'
import { brokenRule, type Check, type SchemaId } from './omh-schemas.ts'

type Schema = Readonly<Record<string, unknown>>
type Fields = Readonly<Record<string, Schema>>

const object = (needed: Fields, optional: Fields = {}): Schema => ({
  type: 'object',
  properties: { ...needed, ...optional },
  required: Object.keys(needed),
})
const oneOf = (words: string): Schema => ({ enum: words.split(', ') })
const TEXT = { type: 'string' }
const NUMBER = { type: 'number' }
const quantity = (units: string): Schema => object({ value: NUMBER, unit: oneOf(units) })

/** A text in a format, as the check against published schemas understands that format. */
function formatted(name: string, isValid: (text: string) => boolean): Schema {
  const check = (value: unknown): boolean => typeof value === 'string' && isValid(value)
  return { ...TEXT, '~refine': [{ check, error: () => `must match format "${name}"` }] }
}

const { validate: isDateTime } = fullFormats['date-time'] as { validate: (text: string) => boolean }
const TIME = formatted('date-time', isDateTime)
const UUID = formatted('uuid', (text) => (fullFormats.uuid as RegExp).test(text))
const DURATION = quantity('ps, ns, us, ms, sec, min, h, d, wk, Mo, yr')
const LENGTH = quantity('fm, pm, nm, um, mm, cm, m, km, in, ft, yd, mi')
const PERCENT = quantity('%')
const KCAL = quantity('kcal')
const MM_HG = quantity('mmHg')
const STATISTIC = oneOf(
  'average, count, maximum, median, minimum, standard deviation, sum, variance, ' +
    '20th percentile, 80th percentile, lower quartile, upper quartile, quartile deviation, ' +
    '1st quintile, 2nd quintile, 3rd quintile, 4th quintile',
)
const ACTIVITY = {
  temporal_relationship_to_physical_activity: oneOf(
    'at rest, active, before exercise, after exercise, during exercise',
  ),
}
const SLEEP = { temporal_relationship_to_sleep: oneOf('before sleeping, during sleep, on waking') }
const MEAL = oneOf(
  'fasting, not fasting, before meal, after meal, before breakfast, after breakfast, ' +
    'before lunch, after lunch, before dinner, after dinner, 2 hours postprandial, ' +
    'with meal, with food',
)

interface Body {
  /** The newest major version that is known. A later one may mean something else. */
  readonly newest: number
  /** The first major version that needs a time frame, and the first that takes it from IEEE. */
  readonly timedSince: number
  readonly ieeeSince?: number
  /** Where the time frame is needed, it must be an interval. */
  readonly isInterval?: boolean
  readonly measures: Readonly<Record<string, Measure>>
  readonly fields: (major: number) => readonly [needed: Fields, optional?: Fields]
}

const OVER_TIME = { newest: 1, timedSince: 1, isInterval: true }
const TOTAL_SLEEP: Body = {
  ...OVER_TIME,
  measures: { total_sleep_time: 'sleep-duration' },
  fields: () => [{ total_sleep_time: DURATION }],
}
const SLEEP_EPISODE: Body = { ...TOTAL_SLEEP, fields: () => [{}, { total_sleep_time: DURATION }] }

const BODIES: Readonly<Record<string, Body>> = {
  'omh:heart-rate': {
    newest: 2,
    timedSince: 2,
    measures: { heart_rate: 'heart-rate' },
    fields: () => [{ heart_rate: quantity('beats/min') }, { ...ACTIVITY, ...SLEEP }],
  },
  'omh:respiratory-rate': {
    newest: 2,
    timedSince: 2,
    measures: { respiratory_rate: 'respiratory-rate' },
    fields: () => [{ respiratory_rate: quantity('breaths/min') }, ACTIVITY],
  },
  'omh:oxygen-saturation': {
    newest: 2,
    timedSince: 2,
    measures: { oxygen_saturation: 'oxygen-saturation' },
    fields: () => [
      { oxygen_saturation: PERCENT },
      { supplemental_oxygen_flow_rate: quantity('L/min') },
    ],
  },
  'omh:blood-pressure': {
    newest: 4,
    timedSince: 3,
    ieeeSince: 4,
    measures: {
      systolic_blood_pressure: 'systolic-pressure',
      diastolic_blood_pressure: 'diastolic-pressure',
    },
    fields: () => [
      { systolic_blood_pressure: MM_HG, diastolic_blood_pressure: MM_HG },
      { ...ACTIVITY, body_posture: oneOf('sitting, lying down, standing, semi-recumbent') },
    ],
  },
  'omh:blood-glucose': {
    newest: 4,
    timedSince: 3,
    ieeeSince: 4,
    measures: { blood_glucose: 'blood-glucose' },
    fields: (major) => [
      { blood_glucose: quantity('mg/dL, mmol/L') },
      {
        ...SLEEP,
        temporal_relationship_to_meal: MEAL,
        specimen_source: oneOf(
          `capillary blood, interstitial fluid, tears, ${major < 3 ? 'plasma, serum, whole blood' : 'breath, saliva, sweat, urine'}`,
        ),
      },
    ],
  },
  'omh:body-temperature': {
    newest: 4,
    timedSince: 3,
    ieeeSince: 4,
    measures: { body_temperature: 'body-temperature' },
    fields: () => [{ body_temperature: quantity('K, F, C') }, SLEEP],
  },
  'omh:body-weight': {
    newest: 3,
    timedSince: 2,
    ieeeSince: 3,
    measures: { body_weight: 'body-mass' },
    fields: () => [
      { body_weight: quantity('fg, pg, ng, ug, mg, g, kg, Metric Ton, gr, oz, lb, Ton') },
    ],
  },
  'omh:body-height': {
    newest: 2,
    timedSince: 2,
    ieeeSince: 2,
    measures: { body_height: 'body-height' },
    fields: () => [{ body_height: LENGTH }],
  },
  'omh:body-mass-index': {
    newest: 3,
    timedSince: 2,
    ieeeSince: 3,
    measures: { body_mass_index: 'body-mass-index' },
    fields: (major) => [{ body_mass_index: quantity(major === 1 ? 'kg/m2' : 'kg/m^2') }],
  },
  'omh:body-fat-percentage': {
    newest: 2,
    timedSince: 2,
    ieeeSince: 2,
    measures: { body_fat_percentage: 'body-fat' },
    fields: () => [{ body_fat_percentage: PERCENT }],
  },
  'omh:step-count': {
    newest: 3,
    timedSince: 2,
    isInterval: true,
    measures: { step_count: 'steps' },
    fields: (major) => [{ step_count: major < 3 ? NUMBER : quantity('steps') }],
  },
  'omh:calories-burned': {
    newest: 2,
    timedSince: 2,
    isInterval: true,
    measures: { kcal_burned: 'energy' },
    fields: () => [{ kcal_burned: KCAL }],
  },
  'omh:sleep-duration': {
    newest: 2,
    timedSince: 2,
    isInterval: true,
    measures: { sleep_duration: 'sleep-duration' },
    fields: () => [{ sleep_duration: quantity('sec, min, h') }],
  },
  'omh:total-sleep-time': TOTAL_SLEEP,
  'omh:sleep-episode': SLEEP_EPISODE,
  'ieee:total-sleep-time': { ...TOTAL_SLEEP, ieeeSince: 1 },
  'ieee:sleep-episode': { ...SLEEP_EPISODE, ieeeSince: 1 },
  'ieee:time-in-bed': {
    ...OVER_TIME,
    ieeeSince: 1,
    measures: { time_in_bed: 'time-in-bed' },
    fields: () => [{ time_in_bed: DURATION }],
  },
}

function bodySchema(body: Body, major: number): Schema {
  const intervals = [
    object({ start_date_time: TIME, end_date_time: TIME }),
    object({ start_date_time: TIME, duration: DURATION }),
    object({ end_date_time: TIME, duration: DURATION }),
  ]
  if (major < (body.ieeeSince ?? Infinity)) {
    const date = { type: 'string', pattern: '^\\d{4}-\\d\\d-\\d\\d$' }
    intervals.push(object({ date, part_of_day: oneOf('morning, afternoon, evening, night') }))
  }
  const isTimed = major >= body.timedSince
  const interval = object({ time_interval: { oneOf: intervals } })
  const time = {
    effective_time_frame:
      isTimed && body.isInterval ? interval : { oneOf: [object({ date_time: TIME }), interval] },
  }
  const [needed, optional] = body.fields(major)
  return object(
    { ...needed, ...(isTimed && time) },
    { ...optional, ...time, descriptive_statistic: STATISTIC },
  )
}

const SCHEMA_ID = object({ namespace: TEXT, name: TEXT, version: TEXT })
const modality = oneOf('sensed, self-reported')
const HEADERS = {
  omh: object(
    { id: TEXT, creation_date_time: TIME, schema_id: SCHEMA_ID },
    {
      user_id: TEXT,
      acquisition_provenance: object(
        { source_name: TEXT },
        { source_creation_date_time: TIME, modality },
      ),
    },
  ),
  ieee: object(
    {
      uuid: UUID,
      source_creation_date_time: TIME,
      schema_id: SCHEMA_ID,
    },
    { modality },
  ),
}

const checks = new Map<string, Check>()

/** The schema is interpreted, because the portal's content security policy forbids generated code. */
function checkOf(key: string, build: () => Schema): Check {
  if (!checks.has(key)) {
    const schema = build()
    checks.set(key, (value) =>
      fits(schema, value) ? undefined : brokenRule(Errors(schema, value)[1]),
    )
  }
  return checks.get(key)!
}

export const headerCheck = (kind: keyof typeof HEADERS): Check => checkOf(kind, () => HEADERS[kind])

/** The check of a body and the measure of each of its fields, if Stele maps the schema. */
export function mappingOf({
  namespace,
  name,
  version,
}: SchemaId): { readonly check: Check; readonly measures: Body['measures'] } | undefined {
  const key = `${namespace}:${name}`
  const body = BODIES[key]
  const major = Number(/^([1-9])(?:\.|$)/.exec(version)?.[1] ?? Infinity)
  if (body === undefined || major > body.newest) return undefined
  return {
    check: checkOf(`${key}:${major}`, () => bodySchema(body, major)),
    measures: body.measures,
  }
}

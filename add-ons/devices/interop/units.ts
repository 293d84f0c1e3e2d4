/** Converts values to the unit of their measure. */
import { MEASURES, type Measure } from '../../../primitives/terminology/measures.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { wearableError } from './errors.ts'

type Conversions = Readonly<Record<string, number | ((value: number) => number)>>

const POUND_KG = 0.45359237
const GLUCOSE_MG_DL = 18.015588
const METRES = {
  mm: 0.001,
  cm: 0.01,
  m: 1,
  km: 1000,
  in: 0.0254,
  ft: 0.3048,
  yd: 0.9144,
  mi: 1609.344,
}
export const MILLISECONDS = {
  ps: 1e-9,
  ns: 1e-6,
  us: 1e-3,
  ms: 1,
  s: 1000,
  sec: 1000,
  min: 60_000,
  h: 3_600_000,
  d: DAY_MS,
  wk: 604_800_000,
  Mo: 2_629_800_000,
  yr: 31_557_600_000,
}

const per = (factors: Readonly<Record<string, number>>, base: number): Conversions =>
  Object.fromEntries(Object.entries(factors).map(([unit, factor]) => [unit, factor / base]))
const fromFahrenheit = (value: number): number => ((value - 32) * 5) / 9

/** For each UCUM unit of a measure: the spellings of the three formats, with their factors. */
const CONVERSIONS: Readonly<Record<string, Conversions>> = {
  '/min': { 'count/min': 1, 'beats/min': 1, 'breaths/min': 1, bpm: 1, 'count/s': 60 },
  '%': {},
  'mm[Hg]': { mmHg: 1, kPa: 7.500616 },
  Cel: {
    C: 1,
    degC: 1,
    '°C': 1,
    F: fromFahrenheit,
    degF: fromFahrenheit,
    '°F': fromFahrenheit,
    K: (value) => value - 273.15,
  },
  kg: {
    fg: 1e-18,
    pg: 1e-15,
    ng: 1e-12,
    ug: 1e-9,
    mg: 1e-6,
    g: 0.001,
    'Metric Ton': 1000,
    gr: POUND_KG / 7000,
    oz: POUND_KG / 16,
    lb: POUND_KG,
    lbs: POUND_KG,
    st: POUND_KG * 14,
  },
  'kg/m2': { 'kg/m^2': 1, count: 1 },
  'mg/dL': { 'mmol/L': GLUCOSE_MG_DL },
  '{steps}': { steps: 1, count: 1 },
  // Apple writes the large calorie as "Cal". The small one, "cal", is too often a mistake for it.
  kcal: { Cal: 1, kJ: 1 / 4.184 },
  m: { ...METRES, miles: METRES.mi },
  cm: per(METRES, METRES.cm),
  ms: MILLISECONDS,
  min: per(MILLISECONDS, MILLISECONDS.min),
}

/** Removes the noise of binary arithmetic, so that 0.97 × 100 is 97. */
export const tidy = (value: number): number =>
  Number.isInteger(value) ? value : Number(value.toPrecision(12))

/** Throws `WEARABLE_UNIT`. */
export function convert(measure: Measure, value: number, unit: string, line: number): number {
  const target = MEASURES[measure].unit
  if (unit === target) return value
  const known = CONVERSIONS[target] ?? {}
  // Apple writes the molar mass into the unit: mmol<180.1558800000541>/L.
  const name = unit.replace(/^mmol<180\.\d+>/, 'mmol')
  const conversion = Object.hasOwn(known, name) ? known[name] : undefined
  if (conversion === undefined) {
    const details = { line, measure, unit: unit.slice(0, 40), expected: target }
    throw wearableError('WEARABLE_UNIT', 'a value has an unknown unit', details)
  }
  return tidy(typeof conversion === 'number' ? value * conversion : conversion(value))
}

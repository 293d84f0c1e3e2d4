/** What wearable devices measure: one LOINC code and one UCUM unit for each measure. */

export interface MeasureInfo {
  readonly loinc: string
  /** The more general code that FHIR's vital signs profile requires beside `loinc`. */
  readonly profileLoinc?: string
  /** A short name for people. It is not LOINC's display text. */
  readonly display: string
  /** UCUM. */
  readonly unit: string
  /** A code of FHIR's observation-category system. */
  readonly category: 'vital-signs' | 'activity' | 'laboratory'
  /** Values add up over time, as steps do. Values of different sources must not be added. */
  readonly isCumulative: boolean
  /** The plausible range of one point, with both ends. It is not a clinical reference range. */
  readonly min: number
  readonly max: number
}

const of =
  (category: MeasureInfo['category']) =>
  (loinc: string, display: string, unit: string, min: number, max: number): MeasureInfo => {
    return { loinc, display, unit, category, isCumulative: category === 'activity', min, max }
  }
const vital = of('vital-signs')
const total = of('activity')
const lab = of('laboratory')

export const MEASURES = {
  'heart-rate': vital('8867-4', 'Heart rate', '/min', 10, 350),
  'resting-heart-rate': {
    ...vital('40443-4', 'Resting heart rate', '/min', 10, 250),
    profileLoinc: '8867-4',
  },
  'heart-rate-variability': vital('80404-7', 'Heart rate variability (SDNN)', 'ms', 0, 1000),
  'respiratory-rate': vital('9279-1', 'Respiratory rate', '/min', 1, 150),
  'oxygen-saturation': {
    ...vital('59408-5', 'Oxygen saturation', '%', 30, 100),
    profileLoinc: '2708-6',
  },
  'systolic-pressure': vital('8480-6', 'Systolic blood pressure', 'mm[Hg]', 30, 350),
  'diastolic-pressure': vital('8462-4', 'Diastolic blood pressure', 'mm[Hg]', 10, 250),
  'body-temperature': vital('8310-5', 'Body temperature', 'Cel', 20, 46),
  'body-mass': vital('29463-7', 'Body weight', 'kg', 0.2, 650),
  'body-height': vital('8302-2', 'Body height', 'cm', 20, 280),
  'body-mass-index': vital('39156-5', 'Body mass index', 'kg/m2', 5, 200),
  'body-fat': vital('41982-0', 'Body fat', '%', 1, 85),
  'blood-glucose': lab('2339-0', 'Blood glucose', 'mg/dL', 5, 2000),
  'interstitial-glucose': lab('99504-3', 'Interstitial glucose', 'mg/dL', 5, 2000),
  steps: total('55423-8', 'Steps', '{steps}', 0, 2_000_000),
  distance: total('55430-3', 'Distance on foot', 'm', 0, 2_000_000),
  energy: total('41981-2', 'Energy burned', 'kcal', 0, 200_000),
  'active-energy': total('55424-6', 'Active energy burned', 'kcal', 0, 200_000),
  'sleep-duration': total('93832-4', 'Time asleep', 'min', 0, 44_640),
  'time-in-bed': total('103213-5', 'Time in bed', 'min', 0, 44_640),
} as const satisfies Record<string, MeasureInfo>

export type Measure = keyof typeof MEASURES

/** One value, in the unit of its measure. An instant has equal times. */
export interface Point {
  readonly measure: Measure
  /** Milliseconds since 1970-01-01T00:00:00Z. */
  readonly startMs: number
  readonly endMs: number
  readonly value: number
  /** The device or app, as the file names it. This free text often holds a person's name. */
  readonly source?: string
}

export const isMeasure = (name: string): name is Measure => Object.hasOwn(MEASURES, name)

export const isPlausible = (measure: Measure, value: number): boolean =>
  value >= MEASURES[measure].min && value <= MEASURES[measure].max

/** The conditions and measurements that the form offers. A study file can name any other. */
import { text } from '../../../portal/text/add-ons/study-terms.ts'

const snomed = (code: string): string => `http://snomed.info/sct|${code}`
const loinc = (code: string): string => `http://loinc.org|${code}`
const icd10 = (code: string): string[] =>
  ['icd-10', 'icd-10-cm'].map((system) => `http://hl7.org/fhir/sid/${system}|${code}`)

export const CONDITIONS: Readonly<Record<keyof typeof text.conditions, readonly string[]>> = {
  diabetes: [snomed('44054006'), ...icd10('E11')],
  prediabetes: [snomed('714628002'), snomed('15777000')],
  hypertension: [snomed('59621000'), snomed('38341003'), ...icd10('I10')],
  asthma: [snomed('195967001'), ...icd10('J45')],
  influenza: [snomed('6142004'), ...['J09', 'J10', 'J11'].flatMap(icd10)],
  covid: [snomed('840539006'), ...icd10('U07.1')],
  fever: [snomed('386661006'), ...icd10('R50')],
  cough: [snomed('49727002'), ...icd10('R05')],
}

export const MEASUREMENTS = {
  hba1c: { codes: [loinc('4548-4')], unit: '%', min: 3, max: 15, step: 0.1 },
  bmi: { codes: [loinc('39156-5')], unit: 'kg/m2', min: 12, max: 60, step: 1 },
  systolic: { codes: [loinc('8480-6')], unit: 'mm[Hg]', min: 70, max: 220, step: 5 },
  cholesterol: { codes: [loinc('2093-3')], unit: 'mg/dL', min: 80, max: 400, step: 10 },
} as const

export type Condition = keyof typeof CONDITIONS
export type Measurement = keyof typeof MEASUREMENTS
export const CONDITION_NAMES = Object.keys(CONDITIONS) as Condition[]
export const MEASUREMENT_NAMES = Object.keys(MEASUREMENTS) as Measurement[]

/** The catalogue's word for a code, if it has one. */
export function wordFor(code: string): string | undefined {
  const condition = CONDITION_NAMES.find((name) => CONDITIONS[name].includes(code))
  const measurement = MEASUREMENT_NAMES.find((name) => MEASUREMENTS[name].codes[0] === code)
  return condition ? text.conditions[condition] : measurement && text.measurements[measurement]
}

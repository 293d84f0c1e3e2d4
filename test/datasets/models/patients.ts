// Made-up patients of three hospitals, as numbers, as rows and as FHIR, and three models of them.
import { createHash } from 'node:crypto'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'

const SNOMED = 'http://snomed.info/sct'
const HYPERTENSION = '38341003'
const INFARCTION = '22298006'
const FOLLOW_UP = 360
export const KINDS = ['linear', 'logistic', 'cox']

export function patientsOf(seed, perSite) {
  return Array.from({ length: 3 * perSite }, (_, at) => {
    const bytes = createHash('sha256').update(`${seed} ${at}`).digest()
    const uniform = (index) => (bytes.readUInt32BE(4 * index) + 0.5) / 2 ** 32
    const site = 1 + Math.floor(at / perSite)
    const age = 30 + Math.floor(65 * uniform(0))
    const male = Number(uniform(1) < 0.5)
    const hba1c = Number((5 + age / 50 + male / 2 + 3 * uniform(2)).toFixed(2))
    const hazard = Math.exp((age - 60) / 50 + (hba1c - 8) / 4 + site / 4) / 800
    // Whole months give many ties.
    const days = 30 * Math.ceil(-Math.log(uniform(3)) / hazard / 30)
    return {
      site,
      age,
      male,
      hba1c,
      days: Math.min(days, FOLLOW_UP),
      event: Number(days <= FOLLOW_UP),
    }
  })
}

/** Those of the network's test. statsmodels.json has their fits. */
export const PER_SITE = 16
export const PATIENTS = patientsOf(1, PER_SITE)

export const measurement = (name, more = {}) => ({
  name,
  kind: 'measurement',
  codes: ['http://loinc.org|4548-4'],
  unit: '%',
  min: 4,
  max: 15,
  step: 0.01,
  ...more,
})
export const flag = (name) => ({
  name,
  kind: 'presence',
  event: 'diagnosis',
  codes: [`${SNOMED}|${INFARCTION}`],
})

const OUTCOMES = {
  linear: [],
  logistic: [flag('infarction')],
  cox: [
    {
      ...flag('infarction'),
      kind: 'days',
      window: { to: FOLLOW_UP },
      step: 1,
      censor: 'end-of-follow-up',
    },
  ],
}

export function studyOf(kind, { more = [], bounds, ...fields } = {}) {
  const study = {
    name: kind,
    title: 'Infarction in hypertension',
    description: 'A model.',
    sites: [1, 2, 3],
    cohort: { index: { event: 'diagnosis', codes: [`${SNOMED}|${HYPERTENSION}`] } },
    columns: [
      { name: 'age', kind: 'age' },
      { name: 'sex', kind: 'sex' },
      measurement('hba1c', bounds),
      ...OUTCOMES[kind],
      ...more,
    ],
    model: { kind, outcome: kind === 'linear' ? 'hba1c' : 'infarction' },
  }
  return parseStudy(JSON.stringify({ ...study, ...fields }))
}

export function rowOf(
  kind,
  { age, male, sex = male ? 'male' : 'female', hba1c, days, event, more = [] },
) {
  const outcome = { linear: [], logistic: [event ? 'yes' : 'no'], cox: [event ? days : `${days}+`] }
  return [age, sex, hba1c, ...outcome[kind], ...more].map(String)
}

export function bundleOf(id, { age, male, hba1c, days, event }) {
  const subject = { reference: `Patient/${id}` }
  const condition = (code, day) => ({
    resourceType: 'Condition',
    id: `${id}-${code}`,
    subject,
    code: { coding: [{ system: SNOMED, code }] },
    onsetDateTime: new Date(Date.UTC(2020, 5, 1 + day)).toISOString().slice(0, 10),
  })
  const resources = [
    {
      resourceType: 'Patient',
      id,
      identifier: [{ system: 'urn:example:mrn', value: id }],
      gender: male ? 'male' : 'female',
      birthDate: `${2020 - age}-01-01`,
    },
    condition(HYPERTENSION, 0),
    event && condition(INFARCTION, days),
    hba1c && {
      resourceType: 'Observation',
      id: `${id}-hba1c`,
      status: 'final',
      subject,
      code: { coding: [{ system: 'http://loinc.org', code: '4548-4' }] },
      effectiveDateTime: '2020-05-01',
      valueQuantity: { value: hba1c, unit: '%', system: 'http://unitsofmeasure.org', code: '%' },
    },
  ]
  const entry = resources.filter(Boolean).map((resource) => ({ resource }))
  return JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })
}

export const numbersOf = ({ terms }) =>
  terms.map(({ estimate, standardError, low, high }) => [estimate, standardError, low, high])

/** Whether two tables of numbers agree to five digits. */
export function isClose(found, expected) {
  const wanted = expected.flat()
  const isNear = (value, at) => Math.abs(value - wanted[at]) <= 1e-5 * Math.abs(wanted[at])
  return found.flat().length === wanted.length && found.flat().every(isNear)
}

/** Whether a number is the exact one, rounded to a multiple of `step`. */
export function isRounded(found, exact, step) {
  const isMultiple = Math.abs(found / step - Math.round(found / step)) < 1e-6
  return isMultiple && Math.abs(found - exact) <= 0.5001 * step
}

/** Whether a released fit is a table of exact numbers, rounded as the guide says. */
export function isRoundedFit({ terms }, expected) {
  const powerOfTenBelow = (value) => 10 ** Math.floor(Math.log10(value))
  const matches = (term, at) => {
    const [estimate, error, low, high] = expected[at]
    const exact = Object.entries({ estimate, low, high })
    const ratioStep = (value) => powerOfTenBelow((Math.exp(value) * Math.min(error, 0.3)) / 3)
    const hasRatio = ([name, value]) =>
      isRounded(term.ratio[name], Math.exp(value), ratioStep(value))
    return (
      isClose([term.roundedTo], [powerOfTenBelow(error / 3)]) &&
      isRounded(term.standardError, error, powerOfTenBelow(error / 10)) &&
      exact.every(([name, value]) => isRounded(term[name], value, term.roundedTo)) &&
      (term.ratio === undefined || exact.every(hasRatio))
    )
  }
  return terms.length === expected.length && terms.every(matches)
}

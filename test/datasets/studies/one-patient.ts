// Builds one patient's records, and runs a study of one column on them.
import { withCodeRules } from '../../../add-ons/studies/datasets/code-checks.ts'
import { valuesOf } from '../../../add-ons/studies/datasets/columns.ts'
import { loadEngine } from '../../../add-ons/studies/datasets/row.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { factsOfBundle, TODAY } from './sources.ts'

export const DIABETES = 'http://snomed.info/sct|44054006'
export const STROKE = 'http://snomed.info/sct|230690007'
export const METFORMIN = 'http://www.nlm.nih.gov/research/umls/rxnorm|6809'
export const HBA1C = 'http://loinc.org|4548-4'
export const STAY = 'http://terminology.hl7.org/CodeSystem/v3-ActCode|IMP'
export const VALUE = { kind: 'measurement', codes: [HBA1C], unit: '%', min: 4, max: 15, step: 0.1 }
export const ONSET = { index: { event: 'diagnosis', codes: [DIABETES] } }

export const coding = (code) => ({ system: code.split('|')[0], code: code.split('|')[1] })
export const concept = (code) => ({ coding: [coding(code)] })
export const record = (resourceType, ...fields) => Object.assign({ resourceType }, ...fields)
export const diagnosis = (onsetDateTime, code = DIABETES, more = {}) =>
  record('Condition', { code: concept(code), onsetDateTime }, more)
export const order = (authoredOn, more) =>
  record(
    'MedicationRequest',
    {
      status: 'active',
      intent: 'order',
      authoredOn,
      medicationCodeableConcept: concept(METFORMIN),
    },
    more,
  )
export const result = (effectiveDateTime, value, code = '%', more = {}) =>
  record(
    'Observation',
    { status: 'final', code: concept(HBA1C), effectiveDateTime, valueQuantity: { value, code } },
    more,
  )
export const stay = (start, end) =>
  record('Encounter', { status: 'finished', class: coding(STAY), period: { start, end } })
export const died = (deceasedDateTime) => record('Patient', { deceasedDateTime })

export const studyOf = (column, cohort = {}) => {
  const columns = [
    { name: 'age', kind: 'age' },
    { name: 'cell', ...column },
  ]
  return parseStudy(
    JSON.stringify({ name: 's', title: 's', description: 's', sites: [1], cohort, columns }),
  )
}

export function bundleOf(resources) {
  const { Patient = [], other = [] } = Object.groupBy(resources, ({ resourceType }) =>
    resourceType === 'Patient' ? 'Patient' : 'other',
  )
  const patient = record('Patient', { id: 'p', birthDate: '1970-03-01' }, ...Patient)
  const own = other.map((each, at) => ({
    id: `r${at}`,
    subject: { reference: 'Patient/p' },
    ...each,
  }))
  const entry = [patient, ...own].map((resource) => ({ resource }))
  return JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })
}

export async function outcomes(column, cohort) {
  const evaluate = await loadEngine(withCodeRules(studyOf(column, cohort)))
  return (...resources) => evaluate(factsOfBundle(bundleOf(resources)), { until: TODAY })
}

/** Gives the cell, or the reason why it is empty, or the step that removes the patient. */
export async function cells(column, cohort) {
  const outcomeOf = await outcomes(column, cohort)
  const possible = valuesOf(studyOf(column, cohort).columns[1])
  return (...resources) => {
    const { row, removedBy, warnings } = outcomeOf(...resources)
    if (row && !possible.includes(row[1])) throw new Error(`${row[1]} is no value of the column`)
    return removedBy ?? (row[1] || (warnings[0]?.reason ?? ''))
  }
}
export const presence = (criterion, cohort) => cells({ kind: 'presence', ...criterion }, cohort)

/** Made-up patient bundles with about the mix and the sizes of resources that Synthea generates. */
import { randomUUID } from 'node:crypto'

const SNOMED = 'http://snomed.info/sct'
const LOINC = 'http://loinc.org'
const TERMINOLOGY = 'http://terminology.hl7.org/CodeSystem'

const MEASUREMENTS = [
  ['8302-2', 'Body height', 'cm', 'vital-signs'],
  ['29463-7', 'Body weight', 'kg', 'vital-signs'],
  ['8867-4', 'Heart rate', '/min', 'vital-signs'],
  ['9279-1', 'Respiratory rate', '/min', 'vital-signs'],
  ['718-7', 'Hemoglobin [Mass/volume] in Blood', 'g/dL', 'laboratory'],
  ['2093-3', 'Cholesterol [Mass/volume] in Serum or Plasma', 'mg/dL', 'laboratory'],
  ['2160-0', 'Creatinine [Mass/volume] in Serum or Plasma', 'mg/dL', 'laboratory'],
] as const

/** Each visit adds 14 resources to the Patient. */
const VISITS = 11

const concept = (system: string, code: string, display: string): object => ({
  coding: [{ system, code, display }],
  text: display,
})

type Resource = { readonly resourceType: string; readonly id: string } & Record<string, unknown>
const resource = (resourceType: string, fields: object): Resource => ({
  resourceType,
  id: randomUUID(),
  ...fields,
})
const to = ({ id }: Resource): object => ({ reference: `urn:uuid:${id}` })

export function patientBundle(visits = VISITS): { readonly text: string; readonly count: number } {
  const patient = resource('Patient', {
    identifier: [{ system: 'https://hospital.example/mrn', value: randomUUID() }],
    name: [{ use: 'official', family: 'Example', given: ['Alex'] }],
    gender: 'female',
    birthDate: '1970-01-01',
    address: [{ line: ['1 Example Street'], city: 'Springfield', postalCode: '01101' }],
  })
  const all = [patient, ...Array.from({ length: visits }, (_, i) => visit(patient, i)).flat()]
  const entry = all.map((each) => ({ fullUrl: `urn:uuid:${each.id}`, resource: each }))
  return {
    text: JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }, null, 2),
    count: all.length,
  }
}

function visit(patient: Resource, number: number): Resource[] {
  const time = `${2010 + number}-03-14T09:30:00-04:00`
  const period = { start: time, end: time }
  const subject = to(patient)
  const checkUp = concept(SNOMED, '162673000', 'General examination of patient (procedure)')
  const encounter = resource('Encounter', {
    status: 'finished',
    class: { system: `${TERMINOLOGY}/v3-ActCode`, code: 'AMB' },
    type: [checkUp],
    subject,
    period,
  })
  const during = { subject, encounter: to(encounter) }
  const observations = MEASUREMENTS.map(([code, display, unit, category], i) =>
    resource('Observation', {
      status: 'final',
      category: [concept(`${TERMINOLOGY}/observation-category`, category, category)],
      code: concept(LOINC, code, display),
      ...during,
      effectiveDateTime: time,
      issued: time,
      valueQuantity: {
        value: 60.5 + i + number,
        unit,
        system: 'http://unitsofmeasure.org',
        code: unit,
      },
    }),
  )
  const amount = { value: 129.16, currency: 'USD' }
  const billing = {
    status: 'active',
    type: concept(`${TERMINOLOGY}/claim-type`, 'institutional', 'Institutional'),
    use: 'claim',
    patient: subject,
    billablePeriod: period,
    created: time,
  }
  const items = (count: number, more: object = {}): object[] =>
    Array.from({ length: count }, (_, i) => ({
      sequence: i + 1,
      productOrService: checkUp,
      encounter: [to(encounter)],
      net: amount,
      ...more,
    }))
  const adjudication = ['submitted', 'copay', 'eligible', 'deductible', 'benefit'].map((code) => ({
    category: concept(`${TERMINOLOGY}/adjudication`, code, `Amount: ${code}`),
    amount,
  }))
  const claim = resource('Claim', { ...billing, item: items(4), total: amount })
  return [
    encounter,
    ...observations,
    resource('DiagnosticReport', {
      status: 'final',
      code: concept(LOINC, '11502-2', 'Laboratory report'),
      ...during,
      effectiveDateTime: time,
      result: observations.slice(4).map(to),
    }),
    resource('Condition', {
      clinicalStatus: concept(`${TERMINOLOGY}/condition-clinical`, 'resolved', 'Resolved'),
      code: concept(SNOMED, '444814009', 'Viral sinusitis (disorder)'),
      ...during,
      onsetDateTime: time,
    }),
    resource('Immunization', {
      status: 'completed',
      vaccineCode: concept('http://hl7.org/fhir/sid/cvx', '140', 'Influenza, seasonal'),
      patient: subject,
      encounter: to(encounter),
      occurrenceDateTime: time,
    }),
    resource('Procedure', {
      status: 'completed',
      code: checkUp,
      ...during,
      performedPeriod: period,
    }),
    claim,
    resource('ExplanationOfBenefit', {
      ...billing,
      claim: to(claim),
      outcome: 'complete',
      item: items(4, { adjudication }),
    }),
  ]
}

// A small chart of two hospitals that use the same ids. "SECRET" marks what no summary shows.
const subject = { reference: 'Patient/1' }
const hidden = { reference: 'Condition/SECRET', display: 'SECRET' }
const extension = [{ url: 'urn:test:more', valueString: 'SECRET' }]
const patient = (number) => ({
  resourceType: 'Patient',
  name: [{ given: ['Eva'], family: 'Lind' }],
  birthDate: '1980-02-03',
  identifier: [{ value: number }, { type: { coding: [{ code: 'SS' }] }, value: 'SECRET' }],
  address: [{ text: 'SECRET' }],
})
const drug = (text) => ({ resourceType: 'Medication', code: { text, extension } })
const order = {
  resourceType: 'MedicationRequest',
  status: 'active',
  subject,
  medicationReference: { reference: 'Medication/1' },
  reasonReference: [hidden],
}
const result = (text, more) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text },
  valueQuantity: { value: 140 },
  ...more,
})

export const CHART = Object.entries({
  'St. Märta & Co': [
    patient('A-1'),
    drug('Warfarin'),
    { ...order, dosageInstruction: [{ text: '5 mg daily', extension }], text: { div: 'SECRET' } },
    {
      resourceType: 'AllergyIntolerance',
      code: { text: '<b>Latex</b> & nuts' },
      note: [{ text: 'Wheeze', authorReference: hidden }],
    },
    { resourceType: 'Condition', code: { text: 'Asthma' }, evidence: [{ detail: [hidden] }] },
    result('Pulse', { focus: [{ reference: 'Patient/2', display: 'Fetus' }] }),
  ],
  South: [
    patient('B-2'),
    drug('Aspirin'),
    { ...order, doNotPerform: true },
    {
      resourceType: 'MedicationStatement',
      status: 'stopped',
      medicationCodeableConcept: { text: 'Warfarin' },
    },
    { resourceType: 'Condition', code: { text: 'SECRET' }, abatementDateTime: '2001' },
    {
      resourceType: 'DiagnosticReport',
      status: 'entered-in-error',
      result: [{ reference: 'Observation/1' }],
    },
    result('SECRET'),
    {
      resourceType: 'DiagnosticReport',
      id: '2',
      effectiveDateTime: '2025-01-02',
      contained: [result('Sodium', { id: 'na' })],
    },
  ],
}).flatMap(([source, list]) =>
  list.map((json, at) => ({ json: { id: '1', ...json }, source, record: `r${at}` })),
)

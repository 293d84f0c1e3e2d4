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

const named = (resourceType, text, more?) => ({ resourceType, code: { text }, subject, ...more })
const visit = { encounter: { reference: 'Encounter/1' } }
const grown = { status: 'final', effectiveDateTime: '2025-01-02', basedOn: [hidden] }

/** One record or more for each list beyond allergies, medicines, problems and results. */
export const EMERGENCY_CHART = [
  patient('A-1'),
  {
    resourceType: 'Encounter',
    status: 'finished',
    class: { system: 'http://terminology.hl7.org/CodeSystem/v3-ActCode', code: 'IMP' },
    period: { start: '2022-03-01', end: '2022-03-09' },
    type: [{ text: 'SECRET' }],
    hospitalization: { admitSource: { text: 'SECRET' } },
  },
  drug('Enoxaparin'),
  { ...order, ...visit },
  named('Condition', 'Heart failure', visit),
  named('Condition', 'Pneumonia', visit),
  named('Condition', 'Lymphoma', {
    clinicalStatus: {
      coding: [
        { system: 'http://terminology.hl7.org/CodeSystem/condition-clinical', code: 'remission' },
      ],
    },
  }),
  named('Condition', 'Allergy to penicillin', { severity: { text: 'Severe' } }),
  {
    resourceType: 'Consent',
    status: 'active',
    category: [{ text: 'Do not resuscitate' }],
    provision: { type: 'deny', actor: [{ reference: hidden }] },
  },
  named('ServiceRequest', 'Full code', { status: 'active', authoredOn: '2025-02-01' }),
  named('Flag', 'Difficult airway', { status: 'active', author: hidden }),
  { resourceType: 'Device', type: { text: 'Pacemaker' }, patient: subject, serialNumber: 'SECRET' },
  named('Observation', 'Pregnancy status', {
    ...grown,
    valueCodeableConcept: { text: 'Pregnant' },
  }),
  { resourceType: 'Immunization', status: 'completed', vaccineCode: { text: 'Tetanus' } },
  named('Procedure', 'Splenectomy', { status: 'completed', reasonReference: [hidden] }),
  named('Procedure', 'SECRET', { status: 'completed' }),
  { resourceType: 'Specimen', type: { text: 'Blood' }, note: [{ text: 'SECRET' }] },
  named('Observation', 'Culture', {
    ...grown,
    valueString: 'Escherichia coli',
    specimen: { reference: 'Specimen/1' },
  }),
  named('Observation', 'Meropenem', { ...grown, valueString: 'Resistant' }),
  named('DiagnosticReport', 'CT head', { ...grown, presentedForm: [{ title: 'SECRET' }] }),
].map((json, at) => ({ json: { id: '1', ...json }, source: 'North', record: `r${at}` }))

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

// One made-up patient at two hospitals, as bundle entries.
const coded = (text, code, system = 'http://loinc.org') => ({
  text,
  ...(code && { coding: [{ system, code }] }),
})
const patient = (given, value) => ({
  resourceType: 'Patient',
  name: [{ given, family: 'Marsh' }],
  gender: 'female',
  birthDate: '1951-03-09',
  identifier: [{ value }],
})
const allergy = (name, more) => ({ resourceType: 'AllergyIntolerance', code: coded(name), ...more })
const problem = (name, onsetDateTime) => ({
  resourceType: 'Condition',
  code: coded(name),
  onsetDateTime,
})
export const order = (name, dosage, authoredOn = '2026-08-12') => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  medicationCodeableConcept: coded(name),
  dosageInstruction: [{ text: dosage }],
  authoredOn,
})
const test = (name, code, unit, low, high) => (day, value, more) => ({
  resourceType: 'Observation',
  id: `${code}-${day}`,
  status: 'final',
  code: coded(name, code),
  effectiveDateTime: `2026-${day}`,
  valueQuantity: { value, unit, ...more },
  ...(!more?.unit && { referenceRange: [{ low: { value: low }, high: { value: high } }] }),
})
const glucose = test('Glucose', '2345-7', 'mg/dL', 70, 140)
const haemoglobin = test('Haemoglobin', '718-7', 'g/dL', 12, 16)
const potassium = test('Potassium', '2823-3', 'mmol/L', 3.5, 5.1)
const sodium = test('Sodium', '2951-2', 'mmol/L', 135, 145)
const creatinine = test('Creatinine', '2160-0', 'mg/dL', 0.6, 1.1)
const visit = (id, name, start) => ({
  resourceType: 'Encounter',
  id,
  type: [coded(name)],
  period: { start },
})

export const entriesOf = (resources) => resources.map((resource) => ({ resource }))

export const SAMPLE = [
  [
    patient(['Edith', 'May'], 'C-20417'),
    allergy('Latex', { reaction: [{ manifestation: [coded('Rash')] }] }),
    allergy('Penicillin', {
      criticality: 'high',
      recordedDate: '2014-05-02',
      reaction: [{ manifestation: [coded('Anaphylaxis')] }],
    }),
    order('Apixaban', '5 mg twice a day, oral'),
    order('Bisoprolol', '2.5 mg once a day, oral'),
    order('Ramipril', '5 mg once a day, oral', '2026-02-03'),
    problem('Atrial fibrillation', '2021-11-04'),
    problem('Heart failure', '2023-01-19'),
    problem('Chronic kidney disease, stage 3', '2024-06-10'),
    visit('a', 'Cardiology review', '2026-02-03'),
    visit('b', 'Emergency admission', '2026-09-14'),
    { ...glucose('09-14', 30, { comparator: '<' }), encounter: { reference: 'Encounter/b' } },
    haemoglobin('09-14', 12.4),
    potassium('09-14', 4.6),
    sodium('09-14', 139),
    creatinine('09-14', 1.7),
  ],
  [
    patient(['Edith'], 'L-883'),
    allergy('No known allergy', { recordedDate: '2026-08-12' }),
    order('Ramipril', '5 mg once a day, oral'),
    order('Gliclazide', '80 mg twice a day, oral'),
    problem('Type 2 diabetes', '2009-04-21'),
    problem('Hypertension', '2004-09-30'),
    problem('Osteoarthritis of knee', '2017-02-14'),
    glucose('08-12', 118),
    haemoglobin('08-12', 131, { unit: 'g/L' }),
    potassium('08-12', 4.2),
    creatinine('08-12', 1.3),
  ],
].map(entriesOf)

// Valid and invalid R4 resources. Our validator and HAPI's are both tested against them.

const UCUM = 'http://unitsofmeasure.org'
const URL = 'http://example.org/fhir/StructureDefinition/note'
const UUID = 'urn:uuid:0b6f1c1e-3c53-4a7e-9d0a-5f2f7c1b9a11'
const extension = [{ url: URL, valueString: 'a' }]

export const patient = (rest: object = {}) => ({ resourceType: 'Patient', ...rest })
export const observation = (rest: object = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text: 'Weight' },
  ...rest,
})
const clinical = (system: string, code: string) => ({
  coding: [{ system: `http://terminology.hl7.org/CodeSystem/${system}-clinical`, code }],
})
const subject = { reference: 'Patient/1' }
const condition = (rest: object) => ({ resourceType: 'Condition', subject, ...rest })
const allergy = (rest: object) => ({
  resourceType: 'AllergyIntolerance',
  patient: subject,
  ...rest,
})
const bundle = (type: string, ...entry: object[]) => ({ resourceType: 'Bundle', type, entry })
const kg = (value: number) => ({ value, system: UCUM, code: 'kg' })
const during = (start: string, end: string) => observation({ effectivePeriod: { start, end } })
const EARLY = '2024-03-01T10:00:00+02:00'
const LATE = '2024-03-01T09:00:00Z'
const task = (authoredOn: string, lastModified: string) => ({
  resourceType: 'Task',
  status: 'draft',
  intent: 'order',
  authoredOn,
  lastModified,
})
const dispense = (whenPrepared: string, whenHandedOver: string) => ({
  resourceType: 'MedicationDispense',
  status: 'completed',
  medicationCodeableConcept: { text: 'Aspirin' },
  whenPrepared,
  whenHandedOver,
})
const narrative = (html: string) =>
  patient({
    text: { status: 'generated', div: `<div xmlns="http://www.w3.org/1999/xhtml">${html}</div>` },
  })

export const VALID: Record<string, object> = {
  'a bare patient': patient(),
  'a full patient': patient({
    id: 'a-1.B',
    name: [{ use: 'official', family: 'Müller', given: ['Zoë', '明'] }],
    telecom: [{ system: 'phone', value: '555-0100' }],
    gender: 'other',
    deceasedBoolean: false,
  }),
  'a year of birth': patient({ birthDate: '1980' }),
  'a leap day': patient({ birthDate: '2000-02-29' }),
  'an unknown profile': patient({
    meta: { profile: ['http://example.org/fhir/StructureDefinition/p'] },
  }),
  'a nested extension': patient({
    extension: [{ url: URL, extension: [{ url: 'part', valueInteger: 0 }] }],
  }),
  'a primitive extension': patient({ birthDate: '1980-05-17', _birthDate: { extension } }),
  'a primitive extension alone': patient({ _birthDate: { extension } }),
  'an extension on one item of a list': patient({
    name: [{ given: ['A', 'B'], _given: [null, { extension }] }],
  }),
  'an extension on a choice': observation({ valueString: 'a', _valueString: { extension } }),
  'a narrative': narrative('<p>Jo &amp; <b>Al</b></p>'),
  'a contained resource': observation({
    contained: [patient({ id: 'p' })],
    subject: { reference: '#p' },
  }),
  'a value of zero': observation({ valueQuantity: kg(0) }),
  'a range': observation({ valueRange: { low: kg(1), high: kg(2) } }),
  'a period across zones': during('2024-03-01T10:00:00+02:00', '2024-03-01T09:00:00Z'),
  'a task across zones': task(EARLY, LATE),
  'a dispense across zones': dispense(EARLY, LATE),
  'a period of no length': during('2024-03-01', '2024-03-01'),
  'a versioned reference': observation({ subject: { reference: 'Patient/1/_history/2' } }),
  'a logical reference': observation({ subject: { type: 'Patient', identifier: { value: '1' } } }),
  'a nested code of a value set': condition({
    clinicalStatus: clinical('condition', 'remission'),
    abatementString: 'last spring',
  }),
  'an allergy': allergy({ clinicalStatus: clinical('allergyintolerance', 'active') }),
  'a binary': { resourceType: 'Binary', contentType: 'text/plain', data: 'aGk=' },
  'a recursive element': {
    resourceType: 'QuestionnaireResponse',
    status: 'completed',
    item: [{ linkId: '1', item: [{ linkId: '2', answer: [{ valueBoolean: false }] }] }],
  },
  'a dosage': {
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    subject,
    medicationCodeableConcept: { text: 'Aspirin' },
    dosageInstruction: [
      {
        timing: { repeat: { frequency: 1, period: 1, periodUnit: 'd', when: ['ACM'], offset: 30 } },
      },
    ],
  },
  'elements that Medplum removed': {
    resourceType: 'EvidenceVariable',
    status: 'draft',
    characteristic: [{ definitionCodeableConcept: { text: 'Adults' }, groupMeasure: 'mean' }],
  },
  'a transaction': bundle(
    'transaction',
    { fullUrl: UUID, resource: patient(), request: { method: 'POST', url: 'Patient' } },
    {
      fullUrl: UUID.replace(/1$/, '2'),
      resource: observation({ subject: { reference: UUID } }),
      request: { method: 'POST', url: 'Observation' },
    },
  ),
}

/** Each resource has one fault. The pattern matches our message for it. */
export const INVALID: Record<string, [resource: object, message: RegExp]> = {
  'an unknown type': [{ resourceType: 'Robot' }, /resourceType must name a resource type/],
  'a type of Medplum': [{ resourceType: 'Bot' }, /resourceType must name/],
  'a type of R4B': [{ resourceType: 'SubscriptionStatus' }, /resourceType must name/],
  'an unknown element': [patient({ colour: 'red' }), /^Patient.colour is not an element/],
  "Medplum's Meta": [patient({ meta: { project: 'a' } }), /^Patient.meta.project is not/],
  "Medplum's Binary": [
    { resourceType: 'Binary', contentType: 'text/plain', url: 'http://example.org' },
    /^Binary.url is not/,
  ],
  "Medplum's ResearchStudy": [
    { resourceType: 'ResearchStudy', status: 'active', name: 'A' },
    /^ResearchStudy.name is not/,
  ],
  'a missing element': [observation({ code: undefined }), /^Observation.code is required/],
  'an unknown gender': [patient({ gender: 'robot' }), /gender must be a code of .*male, female/],
  'an unknown status': [observation({ status: 'bogus' }), /^Observation.status must be a code/],
  'an unknown code in a data type': [patient({ name: [{ use: 'x' }] }), /name\[0\].use must be/],
  'an unknown code in a concept': [
    condition({ clinicalStatus: clinical('condition', 'bogus') }),
    /clinicalStatus must be a code/,
  ],
  'two values': [observation({ valueString: 'a', valueBoolean: true }), /value\[x\] takes one/],
  'a choice of the wrong type': [observation({ valueDate: '2024' }), /valueDate is not/],
  'a period that ends first': [during('2024-03-02', '2024-03-01'), /effectivePeriod .* per-1/],
  'a period that ends first in UTC': [
    during('2024-03-01T09:00:00Z', '2024-03-01T10:00:00+02:00'),
    /per-1/,
  ],
  'a task changed before it was made': [task(LATE, EARLY), /inv-1/],
  'a dispense handed over first': [dispense(LATE, EARLY), /mdd-1/],
  'a range that ends first': [observation({ valueRange: { low: kg(2), high: kg(1) } }), /rng-2/],
  'a comparator in a range': [
    observation({ valueRange: { low: { ...kg(2), comparator: '<' } } }),
    /low.comparator is not/,
  ],
  'a reference to the wrong type': [
    observation({ subject: { reference: 'Medication/1' } }),
    /subject must refer to Patient .* not to Medication/,
  ],
  'a contained resource of the wrong type': [
    observation({ contained: [patient({ id: 'p' })], encounter: { reference: '#p' } }),
    /encounter must refer to Encounter, not to Patient/,
  ],
  'an entry of the wrong type': [
    bundle(
      'collection',
      { fullUrl: UUID, resource: patient() },
      {
        fullUrl: UUID.replace(/1$/, '2'),
        resource: observation({ encounter: { reference: UUID } }),
      },
    ),
    /^Bundle.entry\[1\].resource.encounter must refer to Encounter/,
  ],
  'a missing contained resource': [observation({ subject: { reference: '#p' } }), /ref-1/],
  'an unused contained resource': [observation({ contained: [patient({ id: 'p' })] }), /dom-3/],
  'a null': [patient({ gender: null }), /gender must not be null/],
  'a null in a list': [patient({ name: [{ given: ['A', null] }] }), /given\[1\] must not be null/],
  'an empty string': [patient({ name: [{ family: '' }] }), /family must not be an empty string/],
  'an empty array': [patient({ name: [] }), /name must not be empty/],
  'an empty object': [patient({ name: [{}] }), /name\[0\] must have a value or children/],
  'an object for an array': [patient({ name: { family: 'A' } }), /name must be an array/],
  'an array for a value': [patient({ gender: ['male'] }), /gender must not be an array/],
  'a string for a boolean': [patient({ active: 'true' }), /active must be true or false/],
  'a fraction for an integer': [observation({ valueInteger: 1.5 }), /must be a whole JSON number/],
  'a bad id': [patient({ id: 'a_b' }), /^Patient.id must be an id/],
  'a long id': [patient({ id: 'a'.repeat(65) }), /^Patient.id must be an id/],
  'an impossible date': [patient({ birthDate: '2023-02-29' }), /exists in the calendar/],
  'a time without a zone': [observation({ effectiveDateTime: '2024-03-01T09:00:00' }), /zone/],
  'bad base64': [{ resourceType: 'Binary', contentType: 'text/plain', data: 'a*b' }, /base64/],
  'an extension without a URL': [patient({ extension: [{ valueString: 'a' }] }), /url is required/],
  'an extension with a value and parts': [
    patient({ extension: [{ url: URL, valueString: 'a', extension }] }),
    /ext-1/,
  ],
  'a bad primitive extension': [patient({ _gender: { colour: 'red' } }), /gender.colour is not/],
  'a script': [narrative('a<script>alert(1)</script>'), /txt-1/],
  'malformed XHTML': [narrative('<p>a'), /well-formed/],
  'a value and a reason for none': [
    observation({ valueString: 'a', dataAbsentReason: { text: 'Refused' } }),
    /obs-6/,
  ],
  'an allergy without a status': [allergy({}), /ait-1/],
  'a contact without details': [
    patient({ contact: [{ gender: 'male' }] }),
    /contact\[0\] .* pat-1/,
  ],
  'a transaction without a request': [
    bundle('transaction', { fullUrl: UUID, resource: patient() }),
    /bdl-3/,
  ],
  'a repeated fullUrl': [
    bundle(
      'collection',
      { fullUrl: UUID, resource: patient() },
      { fullUrl: UUID, resource: patient() },
    ),
    /bdl-7/,
  ],
}

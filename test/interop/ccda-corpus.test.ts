// HL7's example documents and sections, against what their XML says.
import t from 'tap'
import { loadValidator } from '../../interop/validation/validate.ts'
import { CCDA_CORPUS, convert, corpusDocuments } from '../helpers/inputs/ccda.ts'
import { CORPUS_ABSENT } from '../helpers/corpus.ts'

const skip = CCDA_CORPUS === undefined && CORPUS_ABSENT
const converted = new Map(
  skip ? [] : [...corpusDocuments()].map(([path, bytes]) => [path, convert(bytes)]),
)
const named = (part) => [...converted].find(([path]) => path.includes(part))[1]
const codeOf = (concept) => concept?.coding?.[0].code

/** Type, code, status, time and value, where the resource has them. */
function line(resource) {
  const choice = (pattern) => Object.entries(resource).find(([name]) => pattern.test(name))?.[1]
  const time = choice(/^(effective|onset|performed|occurrence|period)/)
  const value = choice(/^value/)
  const parts = [
    resource.resourceType,
    codeOf(choice(/^(code|vaccineCode|medicationCodeableConcept|relationship)$/) ?? resource.type),
    codeOf(resource.verificationStatus) ?? codeOf(resource.clinicalStatus) ?? resource.status,
    time?.start ?? time,
    value?.comparator,
    value?.value ?? codeOf(value) ?? value,
    value?.unit,
    resource.component?.map(({ valueQuantity }) => valueQuantity?.value ?? '?').join('/'),
  ]
  return parts.filter((part) => part !== undefined).join(' ')
}

const PATIENTS = {
  CCD: 'Isabella Jones female 1950-12-19 98765432,12345679 2014-10-15T10:30:26-05:00',
  Care_Plan: 'Eve Betterhalf female 1975-05-01 444222222 2013-08-20T11:20:00-08:00',
  Diagnostic: 'Adam Everyman male 1954-11-25 12345 2005-03-29T17:15:04-05:00',
  Discharge: 'Isabella Jones female 2005-05-01 998991,111-00-2330 2014-09-17T19:04:00-05:00',
  Operative: 'Isabella Jones female 2005-05-01 998991,111-00-2330 2012-09-16T19:10:00-04:00',
  Procedure_: 'Isabella Jones female 2005-05-01 998991,111-00-2330 2012-09-16T19:11:00-04:00',
  Referral: 'Eve Betterhalf female 1975-05-01 444222222 2013-09-21T05:00:00-08:00',
  Transfer: 'Eve Betterhalf female 1945-05-01 444222222 2013-09-21T05:00:00-08:00',
}

const EXPECTED = {
  CCD: [
    'AllergyIntolerance 716186003 active',
    'Procedure 6025007 completed 2014-10-02T10:30:26-05:00',
    'Observation 804-5 preliminary 2014-10-15T10:30:26-05:00',
    'Observation 72166-2 final 2014-10-01T10:30:26-05:00 266927001',
    'Observation 85354-9 final 2014-10-01T10:30:26-05:00 120/80',
    'Observation 3141-9 final 2014-10-01T10:30:26-05:00 108.863 kg',
  ],
  Care_Plan: [
    'Condition 233604007 active 2013-06-16',
    'ServiceRequest 371907003 active 2013-09-01',
    'Procedure 423171007 completed 2013-08-01',
    'Observation 44616-1 final 2013-08-06 95 %',
  ],
  Diagnostic: [
    'Observation 121060 unknown 2006-08-28T17:08:21-05:00 Sore throat.',
    'Observation 246120007 unknown 2006-08-23T22:39:12-05:00 45 mm',
    'Procedure 70548 unknown 2006-08-23T22:24:00-05:00',
  ],
  Discharge: [
    'Encounter finished 2014-09-09T19:04:00-05:00',
    'AllergyIntolerance 7980 active 2007-05-01',
    'Condition 35064005 active 2014-09-06',
    'Condition 74400008 active 2014-09-08',
    'Immunization 141 completed 2014-09-01',
    'Immunization 103 not-done 2014-09-01',
    'ServiceRequest 62959-2 active 2014-10-12',
    'Observation 85354-9 final 2014-09-16T08:45:00-05:00 80/55',
  ],
  Operative: ['Procedure 73761001 completed 2012-05-12', 'Condition 74400008 2008-01-03'],
  Procedure_: ['ServiceRequest 73761001 draft 2012-05-12', 'Condition 90458007 2008-01-03'],
  Referral: [
    'Condition 190389009 active 2000-07-03',
    'MedicationStatement 197380 active 2012-03-18',
    'Observation 718-7 final 2013-03-11T08:30:00-08:00 13.2 g/dL',
  ],
  Transfer: [
    'Condition 93870000 active 2013-07-03',
    'Condition 233604007 resolved 1998-03-10',
    'Immunization 88 completed 1999-11',
    'Immunization 88 not-done 1998-12-15',
    'Procedure 274025005 stopped 2011-02-03',
    'FamilyMemberHistory FTH completed',
    'Device 14106009',
    'MedicationRequest 829888 active',
    'Observation 85354-9 final 2013-08-01 132/?',
    'Observation 85354-9 final 2012-09-10 ?/88',
    'Observation 85354-9 final 2011-09-01 128/80',
  ],
  'food-egg': ['AllergyIntolerance 102263004 active 1998'],
  'drug-Penicillin': ['AllergyIntolerance 7980 active 2006'],
  'class-Penicillins': ['AllergyIntolerance 764146007 active 2006'],
  latex: ['AllergyIntolerance 111088007 active 2014-01-03'],
  'No-Known-Allergies': ['AllergyIntolerance 716186003 active'],
  'No-Known-Medication': ['AllergyIntolerance 409137002 active'],
  Peanuts: ['AllergyIntolerance 762952008 refuted'],
  Epinephrine: ['AllergyIntolerance 3992 active 2014-01-03'],
  'Patient-Reported': ['Immunization 88 completed 2010-08-15'],
  'with-NDC': ['Immunization 141 completed 2010-08-15'],
  'No-Information': [],
  'Unknown-Immunization': [],
  'Free-Text': ['MedicationStatement active 2018-01-10'],
  'Relative-Dose': ['MedicationRequest 1657066 active'],
  '4-6-hours': ['MedicationRequest 1049529 active'],
  QID: ['MedicationRequest 197806 active'],
  'with-indications': ['MedicationStatement 197806 active 2013-03-10'],
  Refused: ['MedicationStatement 314076 not-taken 2018-03-15T11:23:05-05:00'],
  'Single-admin': ['MedicationStatement 243670 completed 2013-09-11T16:03:00-07:00'],
  'varied-dosing': ['MedicationRequest 308460 active'],
  'Active-Problem': ['Condition 385093006 active 2014-02-27'],
  'Not-Have-Diabetes': ['Condition 44054006 refuted 2015-12-01T16:05:06-05:00'],
  Pregnancy: ['Condition 77386006 active 2020-01-03', 'Observation 11778-8 final 2020-09-19'],
  qualifier: ['Condition 8801005 active 2014-02-27'],
  Resolved: ['Condition 363746003 resolved 2014-04-02'],
  SDOH: ['Condition 445281000124101 active'],
  'X-ray': ['DiagnosticReport 71020 final 2015-02-25T09:10:59-05:00'],
  'Multiple-Ref': ['Observation 5048-4 final 2017-03-19T12:30:00-08:00 Borderline, equal to 1:80'],
  'coded-values': [
    'Observation 42931-6 final 2013-10-22T14:26:00-05:00 260385009',
    'Observation 60256-5 final 2013-10-22T14:26:00-05:00 10828004',
  ],
  'greater-than': ['Observation 32016-8 final 2014-03-02T09:08:00-05:00 > 500 mg/dL'],
  'lab-location': ['Observation 5811-5 final 2015-06-22 1.015'],
  'Non-UCUM': ['Observation 26515-7 final 2014-02-13T10:37:00-06:00 152 THOUS/MCL'],
  CO2: ['Observation 2028-9 final 2012-08-15T10:05:00-08:00 27 mmol/L'],
  pending: ['Observation 804-5 preliminary 2012-08-06'],
  'translation-unit': ['Observation 26515-7 final 2013-10-20T09:08:00-05:00 152 10*3/uL'],
  Growth: ['Observation 59576-9 final 2015-11-20T19:36:05-06:00 49 %'],
  Oxygen: ['Observation 3150-0 final 2014-05-20T19:36:05-05:00 36 %'],
  Metric: ['Observation 8310-5 final 2014-05-20T19:36:05-05:00 37.2 Cel'],
}

t.test('each document has its patient and date', { skip }, async (t) => {
  for (const [part, expected] of Object.entries(PATIENTS)) {
    const [{ name, gender, birthDate, identifier }] = named(part).of('Patient')
    const [{ date }] = named(part).of('DocumentReference')
    const ids = identifier.map(({ value }) => value)
    t.equal([name[0].given[0], name[0].family, gender, birthDate, ids, date].join(' '), expected)
  }
  t.same(
    named('CCD')
      .of('Patient')[0]
      .identifier.map(({ system }) => system),
    ['urn:oid:1.3.6.1.4.1.16517.1', 'http://hl7.org/fhir/sid/us-ssn'],
  )
})

t.test('entries have their codes, statuses, dates and values', { skip }, async (t) => {
  for (const [part, expected] of Object.entries(EXPECTED)) {
    const lines = named(part).resources.map(line)
    t.same(
      expected.filter((each) => !lines.includes(each)),
      [],
      part,
      { lines },
    )
    if (expected.length === 0) t.equal(lines.length, 2, 'only the patient and the original')
  }
})

t.test('dosages, reactions, ranges and translations', { skip }, async (t) => {
  const dosage = (part) => named(part).of('MedicationRequest')[0].dosageInstruction[0]
  t.match(dosage('4-6-hours'), {
    timing: { repeat: { boundsPeriod: { start: '2014-01-18' }, period: 4, periodMax: 6 } },
    doseAndRate: [{ doseQuantity: { value: 2 } }],
  })
  t.match(dosage('QID'), {
    timing: { repeat: { frequency: 4, periodUnit: 'd' } },
    asNeededBoolean: true,
  })
  t.match(dosage('Relative-Dose').doseAndRate, [{ doseQuantity: { value: 5, code: 'mg/kg' } }])
  t.match(named('drug-Penicillin').of('AllergyIntolerance')[0], {
    category: ['medication'],
    reaction: [{ manifestation: [{ coding: [{ code: '39579001' }] }], severity: 'severe' }],
  })
  const [resolved] = named('Resolved').of('Condition')
  t.same(
    resolved.code.coding.map(({ code }) => code),
    ['363746003', '462', 'J02.9'],
  )
  t.equal(resolved.abatementDateTime, '2014-04-05T23:59:59-05:00')
  t.match(named('lab-location').text, '"high":{"value":1.030,')
  t.match(named('X-ray').of('Observation')[0].valueString, /^The lungs are clear/)
  t.equal(codeOf(named('Discharge').of('Immunization')[1].statusReason), 'PATOBJ')
  t.match(named('Care_Plan').of('Goal')[0].target, [
    { detailQuantity: { value: 92, comparator: '>=' } },
  ])
  t.match(named('Transfer').of('FamilyMemberHistory')[0].condition, [
    { code: { coding: [{ code: '22298006' }] }, contributedToDeath: true, onsetAge: { value: 57 } },
    { code: { coding: [{ code: '44054006' }] }, onsetAge: { value: 40 } },
  ])
  t.ok(named('Transfer').unmapped.includes('Coverage Activity (1)'))
})

t.test('every bundle is valid R4, and its references resolve', { skip }, async (t) => {
  const validator = await loadValidator()
  for (const [path, { text, resources }] of converted) {
    const errors = validator
      .validate(JSON.parse(text))
      .filter(({ severity }) => severity === 'error')
    const ids = new Set(resources.map(({ id }) => `urn:uuid:${id}`))
    const targets = [...text.matchAll(/"reference":"([^"]*)"/g)].map(([, target]) => target)
    t.same([errors, targets.filter((target) => !ids.has(target))], [[], []], path)
  }
})

// Kinds of event, windows, counts, values and days to an event, on single patients.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { stepsOf } from '../../../add-ons/studies/datasets/criteria.ts'
import { loadEngine } from '../../../add-ons/studies/datasets/row.ts'
import {
  cells,
  coding,
  concept,
  DIABETES,
  diagnosis,
  died,
  HBA1C,
  METFORMIN,
  ONSET,
  order,
  outcomes,
  presence,
  record,
  result,
  STAY,
  stay,
  STROKE,
  studyOf,
  VALUE,
} from './one-patient.ts'
import { factsOfBundle, TODAY } from './sources.ts'

const cases = join(import.meta.dirname, '../../cases/studies')
t.test('the known wrong answers are right', async (t) => {
  for (const [name, column, cell, reasons = []] of [
    ['newest-unit-a', VALUE, '7.0'],
    ['newest-limit-a', VALUE, '', ['comparator']],
    ['not-taken-a', { kind: 'presence', codes: [METFORMIN] }, 'no'],
    ['not-diagnosed-a', { kind: 'presence', codes: [DIABETES] }, 'no'],
    ['stay-class-a', { kind: 'presence', codes: [STAY] }, 'yes'],
  ]) {
    const chart = factsOfBundle(readFileSync(join(cases, `${name}.json`), 'utf8'))
    const { row, warnings } = (await loadEngine(studyOf(column)))(chart, { until: TODAY })
    t.strictSame([row[1], warnings.map(({ reason }) => reason)], [cell, reasons], name)
  }
})

t.test('a medicine counts if it was taken, with or without a kind of event', async (t) => {
  for (const event of [undefined, 'medicine']) {
    const cell = await presence({ event, codes: [METFORMIN] })
    t.equal(cell(order('2020-01-01')), 'yes')
    t.equal(cell(order('2020-01-01', { status: 'completed' })), 'yes')
    const product = record('Medication', {
      id: 'm',
      ingredient: [{ itemCodeableConcept: concept(METFORMIN) }],
    })
    const cited = { medicationCodeableConcept: undefined, medicationReference: { reference: '#m' } }
    t.equal(cell(order('2020-01-01', { ...cited, contained: [product] })), 'yes', 'an ingredient')
    const statuses = ['stopped', 'on-hold', 'draft', 'cancelled', 'entered-in-error']
    const intents = ['proposal', 'plan', 'option'].map((intent) => ({ intent }))
    for (const more of [
      ...statuses.map((status) => ({ status })),
      ...intents,
      { doNotPerform: true },
    ])
      t.equal(cell(order('2020-01-01', more)), 'no', JSON.stringify(more))
    for (const status of ['intended', 'not-taken'])
      t.equal(cell(order('2020-01-01', { resourceType: 'MedicationStatement', status })), 'no')
    t.equal(cell(record('AllergyIntolerance', { code: concept(METFORMIN) })), 'no')
  }
})

t.test('a stopped medicine was taken in the past, and is not current', async (t) => {
  const drug = { event: 'medicine', codes: [METFORMIN] }
  const before = await presence({ ...drug, window: { from: -365, to: 0 } }, ONSET)
  const index = diagnosis('2020-06-01')
  const until = (end) => ({
    dosageInstruction: [{ timing: { repeat: { boundsPeriod: { end } } } }],
  })
  t.equal(before(index, order('2020-01-01', { status: 'stopped' })), 'yes')
  t.equal(before(index, order('2015-01-01', { status: 'stopped' })), 'no', 'its end is unknown')
  t.equal(before(index, order('2015-01-01', { status: 'stopped', ...until('2019-06-02') })), 'yes')
  t.equal(before(index, order('2015-01-01', until('2019-06-01'))), 'no')
  t.equal(before(index, order('2015-01-01')), 'yes', 'it goes on')
  t.equal(before(index, order('2020-06-02')), 'no')
  const begun = await presence({ ...drug, when: 'starts', since: '2019-01-01' })
  t.strictSame(
    [begun(order('2015-01-01')), begun(order('2019-01-01', { status: 'stopped' }))],
    ['no', 'yes'],
  )
  const current = await presence({ ...drug, when: 'current' })
  const orders = [{}, until('2025-01-01'), { status: 'completed' }, { status: 'on-hold' }]
  t.strictSame(
    orders.map((more) => current(order('2020-01-01', more))),
    ['yes', 'no', 'no', 'no'],
  )
})

t.test("a diagnosis is the patient's own, and not a suspicion", async (t) => {
  const answer = (code) =>
    record('Observation', { status: 'final', code, valueCodeableConcept: concept(DIABETES) })
  for (const event of [undefined, 'diagnosis']) {
    const cell = await presence({ event, codes: [DIABETES] })
    t.equal(cell(diagnosis('2020', DIABETES, { clinicalStatus: concept('x|resolved') })), 'yes')
    for (const status of ['differential', 'provisional', 'unconfirmed', 'refuted'])
      t.equal(
        cell(diagnosis('2020', DIABETES, { verificationStatus: concept(`x|${status}`) })),
        'no',
      )
    t.equal(cell(answer(concept('http://loinc.org|10157-6'))), 'no')
    t.equal(cell(answer({ text: 'Family medical history' })), 'no')
    t.equal(
      cell(record('Procedure', { status: 'completed', reasonCode: [concept(DIABETES)] })),
      'no',
    )
  }
  const latex = 'http://snomed.info/sct|300916003'
  const allergy = record('AllergyIntolerance', {
    code: { ...concept(latex), text: 'Latex allergy' },
  })
  t.equal((await presence({ codes: [latex] }))(allergy), 'yes', 'a file without kinds finds it')
  const drugAllergy = await presence({ event: 'allergy', codes: [METFORMIN] })
  t.equal(drugAllergy(record('AllergyIntolerance', { code: concept(METFORMIN) })), 'yes')
})

t.test('counts are of days, and groups combine criteria', async (t) => {
  const [diabetes, stroke] = [DIABETES, STROKE].map((code) => ({
    event: 'diagnosis',
    codes: [code],
  }))
  const twice = await presence({ ...diabetes, atLeast: 2, atMost: 2 })
  const days = ['2020-01-01', '2020-01-01T10:00:00Z', '2020-02-01', '2020-03-01']
  t.strictSame(
    [1, 2, 3, 4].map((count) => twice(...days.slice(0, count).map((day) => diagnosis(day)))),
    ['no', 'no', 'yes', 'no'],
  )
  t.equal((await presence({ ...diabetes, atMost: 1 }))(), 'yes')
  const onlyOne = await presence({
    all: [{ any: [diabetes, stroke] }, { none: [{ all: [diabetes, stroke] }] }],
  })
  const a = diagnosis('2020')
  const b = diagnosis('2021', STROKE)
  t.strictSame([onlyOne(), onlyOne(a), onlyOne(b), onlyOne(a, b)], ['no', 'yes', 'yes', 'no'])
})

t.test('the outcome names the first step that removes a patient, and what matched', async (t) => {
  const has = [{ event: 'medicine', codes: [METFORMIN] }]
  const cohort = { ...ONSET, ageMin: 40, has, lacks: [{ event: 'death' }] }
  const outcome = await outcomes({ kind: 'sex' }, cohort)
  const charts = [[], [diagnosis('2010-02-28')], [diagnosis('2010-03-01')]]
  const treated = [diagnosis('2010-03-01'), order('2011-01-01')]
  t.strictSame(
    [...charts, [...treated, died('2020')]].map((chart) => outcome(...chart).removedBy),
    stepsOf(studyOf({ kind: 'sex' }, cohort)),
  )
  t.strictSame(outcome(...treated), {
    row: ['40..44', 'other'],
    indexDay: '2010-03-01',
    matched: [DIABETES, METFORMIN],
    met: ['cohort.index', 'cohort.has.0'],
    warnings: [],
  })
  t.equal(outcome(...treated, diagnosis('2009')).removedBy, 'cohort.index', 'the first has no day')
  t.ok(outcome(...treated, diagnosis('2011')).row)
  const last = await outcomes({ kind: 'sex' }, { index: { ...ONSET.index, pick: 'last' } })
  t.equal(last(diagnosis('2010-03-01'), diagnosis('2021-01-01')).row[0], '50..54')
})

t.test('a readmission counts from the discharge, and the stay itself is none', async (t) => {
  const visit = { event: 'visit', codes: [STAY] }
  const cell = await presence(
    { ...visit, window: { anchor: 'end', from: 0, to: 30 } },
    { index: visit },
  )
  const first = stay('2024-01-01', '2024-02-10')
  t.equal(cell(first, stay('2024-03-11', '2024-03-12')), 'yes')
  t.equal(cell(first, stay('2024-03-12', '2024-03-13')), 'no')
  t.equal(
    cell(stay('2024-01-01', '2024-01-02'), first, stay('2024-01-05', '2024-01-09')),
    'no',
    'wards',
  )
  t.equal(cell(stay('2024-01-01', '2024-01-01'), stay('2024-01-01', '2024-01-01')), 'no', 'a copy')
  const morning = stay('2024-01-01T08:00:00Z', '2024-01-01T12:00:00Z')
  t.equal(cell(morning, stay('2024-01-01T20:00:00Z')), 'yes')
  t.equal(cell(morning, stay('2024-01-01T11:00:00Z')), 'no')
  t.equal(cell(stay('2024-01-01')), 'cohort.index', 'no discharge')
})

t.test('a value that cannot be used leaves the cell empty, with the reason', async (t) => {
  const cell = await cells(VALUE)
  const old = result('2019-01-07', 12.4)
  const instead = (more) => result('2026-01-01', 0, '%', { valueQuantity: undefined, ...more })
  t.equal(cell(old, result('2026-01-01', 53, 'mmol/mol')), '7.0')
  t.equal(cell(old, result('2026-01-01', 7, '%{HbA1c}')), '7.0')
  t.equal(cell(old, result('2026-01-01', 9, 'g/dL')), 'unit')
  t.equal(cell(old, instead({ valueQuantity: { value: 7 } })), 'unit')
  t.equal(cell(old, instead({ valueString: '>14' })), 'comparator')
  t.equal(cell(old, instead({ valueString: 'haemolysed' })), 'not-a-number')
  t.equal(cell(old, instead({ dataAbsentReason: concept('x|error') })), 'not-a-number')
  t.equal(cell(old, result(undefined, 7)), 'undated')
  t.equal(cell(old, result('2019-01-07', 7)), 'conflict')
  t.equal(cell(old, result('2019-01-07', 7, '%', { status: 'corrected' })), '7.0')
  const report = {
    code: concept(HBA1C),
    effectiveDateTime: '2026-01-01',
    result: [{ reference: 'Observation/r1' }],
  }
  const reported = (status) =>
    cell(old, result('2026-01-01', 7), record('DiagnosticReport', report, { status }))
  t.strictSame([reported('final'), reported('entered-in-error')], ['7.0', '12.4'])
  const first = await cells({ ...VALUE, pick: 'first', window: { from: 0, to: 90 } }, ONSET)
  const results = [old, result('2020-01-05', 8), result('2020-02-05', 7)]
  t.equal(first(diagnosis('2020-01-01'), ...results), '8.0')
  t.equal(first(diagnosis('2019-06-01'), ...results), '')
})

t.test('units are converted, by what was measured where they must be', async (t) => {
  for (const [code, value, from, unit, step, expected] of [
    ['4548-4', 6.5, '%', 'mmol/mol', 1, '48'],
    ['2345-7', 7, 'mmol/l', 'mg/dL', 1, '126'],
    ['2093-3', 200, 'mg/dL', 'mmol/L', 0.1, '5.2'],
    ['2160-0', 88.4, 'µmol/L', 'mg/dL', 0.1, '1.0'],
    ['17861-6', 5, 'meq/L', 'mmol/L', 0.1, '2.5'],
    ['2823-3', 4.1, 'mEq/L', 'mmol/L', 0.1, '4.1'],
    ['29463-7', 154, '[lb_av]', 'kg', 1, '70'],
    ['39156-5', 25, 'kg/m²', 'kg/m2', 1, '25'],
    ['39156-5', 25, 'kg/m^2', 'kg/m2', 1, '25'],
    ['8310-5', 98.6, '[degF]', 'Cel', 0.1, '37.0'],
    ['33914-3', 60, 'mL/min/{1.73_m2}', 'mL/min', 1, 'unit'],
    ['1751-7', 600, 'umol/L', 'g/L', 1, 'unit'],
  ]) {
    const codes = [`http://loinc.org|${code}`]
    const cell = await cells({ ...VALUE, codes, unit, min: 0, max: 200, step })
    t.equal(cell(result('2026-01-01', value, from, { code: concept(codes[0]) })), expected, code)
  }
})

t.test('days to an event end at death, the last contact or the end of follow-up', async (t) => {
  const column = {
    kind: 'days',
    event: 'diagnosis',
    codes: [STROKE],
    window: { to: 360 },
    step: 30,
  }
  const cell = await cells(column, ONSET)
  const index = diagnosis('2020-01-01')
  const stroke = (day) => diagnosis(day, STROKE)
  t.equal(cell(index, stroke('2020-01-31'), stroke('2020-06-01')), '30')
  t.equal(cell(index, stroke('2020-02-01')), '60')
  t.equal(cell(index, stroke('2020-01-01')), '0+', 'follow-up begins on the next day')
  t.equal(cell(index, stroke('2021-06-01')), '360+')
  t.equal(cell(index, stay('2020-02-01', '2020-04-15')), '90+')
  t.equal(cell(index, died('2020-03-15'), stroke('2020-05-01')), '60+')
  t.equal(cell(index, stroke('2020')), 'undated')
  const followed = await cells({ ...column, censor: 'end-of-follow-up' }, ONSET)
  t.strictSame([followed(index), followed(index, died('2020-03-15'))], ['360+', '60+'])
  t.equal(followed(diagnosis('2026-03-01')), '90+', 'today')
  const survival = await cells({ ...column, event: 'death', codes: [] }, ONSET)
  t.equal(survival(index, died('2020-03-15')), '90')
  t.equal(survival(index, record('Patient', { deceasedBoolean: true })), 'undated')
})

t.test('an event is dated by when it began, not by when it was written down', async (t) => {
  const cell = await presence({ event: 'diagnosis', codes: [DIABETES], since: '2020-01-01' })
  const recorded = (start) =>
    diagnosis(undefined, DIABETES, { onsetPeriod: { start }, recordedDate: '2020-05-05' })
  t.strictSame([cell(recorded('2015-03-01')), cell(recorded('2020-03-01'))], ['no', 'yes'])
  const late = { effectiveTiming: { event: ['2019-01-01'] }, issued: '2021-01-01T00:00:00Z' }
  t.equal((await cells(VALUE))(result('2020-01-01', 7), result(undefined, 9, '%', late)), '7.0')
})

t.test('a result without a value is not passed over for an older one', async (t) => {
  const bare = result('2026-01-01', 0, '%', { valueQuantity: undefined })
  const cell = await cells(VALUE)
  const old = result('2019-01-07', 12.4)
  t.equal(cell(old, bare), 'not-a-number')
  t.equal(cell(old, { ...bare, hasMember: [{ reference: 'Observation/r0' }] }), '12.4', 'a panel')
  t.equal((await presence({ event: 'result', codes: [HBA1C] }))(bare), 'no')
  t.equal((await presence({ codes: [HBA1C] }))(bare), 'yes', 'it is still a record')
})

t.test('a suspicion is no diagnosis, however it is coded', async (t) => {
  const cell = await presence({ event: 'diagnosis', codes: [DIABETES] })
  const verified = (...codes) =>
    cell(diagnosis('2020', DIABETES, { verificationStatus: { coding: codes.map(coding) } }))
  t.equal(verified('http://snomed.info/sct|415684004'), 'no')
  t.equal(verified('urn:local|2', 'x|provisional'), 'no')
  t.equal(verified('http://snomed.info/sct|410605003', 'x|confirmed'), 'yes')
  const url = 'http://fhir.de/StructureDefinition/icd-10-gm-diagnosesicherheit'
  const german = (code) => {
    const marked = { ...coding(DIABETES), extension: [{ url, valueCoding: { code } }] }
    return cell(diagnosis('2020', DIABETES, { code: { coding: [marked] } }))
  }
  t.strictSame([german('V'), german('G')], ['no', 'yes'])
})

t.test('without a kind of event, a finding that is denied does not count', async (t) => {
  const cell = await presence({ codes: [DIABETES, HBA1C] })
  const asked = (answer, code = DIABETES) =>
    cell(record('Observation', { status: 'final', code: concept(code) }, answer))
  t.equal(asked({ valueBoolean: true }), 'yes')
  t.equal(asked({ valueBoolean: false }), 'no')
  t.equal(asked({ valueCodeableConcept: concept('http://snomed.info/sct|2667000') }), 'no')
  t.equal(asked({ valueBoolean: false }, HBA1C), 'yes', 'the test was done')
})

t.test("a ward's record is part of its stay, and no admission", async (t) => {
  const visit = { event: 'visit', codes: [STAY] }
  const whole = { ...stay('2024-01-01T10:00:00Z', '2024-03-05'), id: 'whole' }
  const ward = (start, end) => ({ ...stay(start, end), partOf: { reference: 'Encounter/whole' } })
  const again = await presence(
    { ...visit, window: { anchor: 'end', from: 0, to: 30 } },
    { index: visit },
  )
  t.equal(again(whole, ward('2024-03-05', '2024-03-05')), 'no', 'on the day of discharge')
  const early = ward('2024-01-01T09:55:00Z', '2024-01-02')
  t.equal(again(whole, early, stay('2024-03-20')), 'yes', 'the stay is the index event')
  const twice = await presence({ ...visit, atLeast: 2 })
  t.equal(twice(whole, ward('2024-02-01')), 'no')
  t.equal(twice(ward('2024-01-01'), ward('2024-02-01')), 'yes', 'the stay is not in the chart')
  const icu = 'http://snomed.info/sct|305351004'
  const intensive = await presence({ event: 'visit', codes: [icu] })
  t.equal(intensive(whole, { ...ward('2024-02-01'), type: [concept(icu)] }), 'yes')
})

t.test('a code of ICD-10-PCS matches the codes below it', async (t) => {
  const cell = await presence({
    event: 'procedure',
    codes: ['ICD-10-PCS|0DTJ', 'ICD-10-PCS|0FT44ZZ'],
  })
  const done = (code) =>
    cell(record('Procedure', { code: concept(`http://www.cms.gov/Medicare/Coding/ICD10|${code}`) }))
  t.strictSame(['0DTJ4ZZ', '0FT44ZZ', '0DTK4ZZ'].map(done), ['yes', 'yes', 'no'])
})

t.test('an ingredient may be a Medication of its own', async (t) => {
  const cell = await presence({ event: 'medicine', codes: [METFORMIN] })
  const cited = {
    medicationCodeableConcept: undefined,
    medicationReference: { reference: 'Medication/m' },
  }
  const product = record('Medication', {
    id: 'm',
    ingredient: [{ itemReference: { reference: 'Medication/i' } }],
  })
  const ingredient = record('Medication', { id: 'i', code: concept(METFORMIN) })
  t.equal(cell(order('2020-01-01', cited), product, ingredient), 'yes')
  t.equal(cell(order('2020-01-01', cited), product), 'no')
})

t.test('the spellings of an NDC or a CVX code match each other', async (t) => {
  const ndc = (code) => `http://hl7.org/fhir/sid/ndc|${code}`
  const taking = (code) => order('2020-01-01', { medicationCodeableConcept: concept(ndc(code)) })
  for (const listed of ['0093-1048-01', '00093104801']) {
    const cellOf = await presence({ event: 'medicine', codes: [ndc(listed)] })
    const written = ['0093-1048-01', '00093-1048-01', '00093104801', '0093-1048-10']
    t.same(
      written.map((code) => cellOf(taking(code))),
      ['yes', 'yes', 'yes', 'no'],
    )
  }
  const cellOf = await presence({ event: 'vaccination', codes: ['http://hl7.org/fhir/sid/cvx|08'] })
  const vaccineCode = concept('http://hl7.org/fhir/sid/cvx|8')
  const given = { status: 'completed', occurrenceDateTime: '2020-01-01', vaccineCode }
  t.equal(cellOf(record('Immunization', given, { patient: { reference: 'Patient/p' } })), 'yes')
})

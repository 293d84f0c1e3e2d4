// What the report says where a cell or a code set may mislead.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { codeFaults } from '../../../add-ons/studies/client/code-checks.ts'
import { readCodeSet } from '../../../add-ons/studies/client/code-set.ts'
import { APPLICATION_SYSTEM, FROM_PATIENT, RELAYED_SYSTEM } from '../../../clinical/origin.ts'
import { dataWarnings } from '../../../add-ons/studies/datasets/findings.ts'
import { loadEngine } from '../../../add-ons/studies/datasets/row.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { flagsOfOutcome, tally } from '../../../add-ons/studies/datasets/tallies.ts'
import { cells, concept, DIABETES, diagnosis, METFORMIN, order, outcomes } from './one-patient.ts'
import { bundleOf, record, result, stay, STROKE, studyOf, VALUE } from './one-patient.ts'
import { factsOfBundle, TODAY } from './sources.ts'

async function warnings(column) {
  const outcomeOf = await outcomes(column)
  return (...chart) =>
    dataWarnings(studyOf(column), ['met columns.1', ...flagsOfOutcome(outcomeOf(...chart))]).join()
}
const ofDiabetes = await warnings({ kind: 'presence', event: 'diagnosis', codes: [DIABETES] })
const ofMetformin = await warnings({ kind: 'presence', event: 'medicine', codes: [METFORMIN] })

t.test('records that no code of a criterion could match are reported', async (t) => {
  const passedOver = /^For the column cell, some records were passed over/
  t.match(ofDiabetes(diagnosis('2020', 'http://hl7.org/fhir/sid/icd-10|E11.9')), passedOver)
  t.match(ofDiabetes(diagnosis('2020', DIABETES, { code: { text: 'Diabetes' } })), passedOver)
  t.equal(ofDiabetes(diagnosis('2020', STROKE), order('2020')), '')
  const medicationReference = { reference: 'Medication/absent' }
  t.match(
    ofMetformin(order('2020', { medicationCodeableConcept: undefined, medicationReference })),
    passedOver,
  )
})

t.test('a record that cannot change the row is no doubt', async (t) => {
  const uncoded = (day) => diagnosis(day, DIABETES, { code: { text: 'Illness' } })
  const column = { kind: 'presence', event: 'diagnosis', codes: [DIABETES] }
  t.equal(ofDiabetes(diagnosis('2020'), uncoded('2021')), '', 'the criterion is met anyway')
  const recent = await warnings({ ...column, since: '2022-01-01' })
  t.equal(recent(uncoded('2021')), '', 'it is outside the period')
  t.match(recent(uncoded('2023')), 'passed over')
  t.equal((await outcomes(column, { ageMin: 80 }))(uncoded('2021')).doubts, undefined)

  const national = await warnings({ ...column, codes: ['ICD-10-CM|E11.9'] })
  t.equal(national(diagnosis('2020', 'http://hl7.org/fhir/sid/icd-10|J45.9')), '')
  t.match(national(diagnosis('2020', 'http://hl7.org/fhir/sid/icd-10|E11.9')), 'passed over')
  t.equal((await warnings({ ...column, event: 'visit' }))(stay('2020-01-01')), '')
  const admitted = await warnings({ ...column, event: 'visit', codes: ['ICD-10-CM|E11.9'] })
  t.equal(admitted({ ...stay('2020-01-01'), type: [concept('urn:visits|4')] }), '')
  t.match(admitted({ ...stay('2020-01-01'), reasonCode: [concept(DIABETES)] }), 'passed over')

  const measured = await warnings(VALUE)
  const local = (day, unit) => result(day, 8, unit, { code: concept('urn:lab|7') })
  const known = result('2022-01-01', 7)
  t.equal(measured(known, local('2023-01-01', 'mL'), local('2021-01-01', '%')), '')
  t.match(measured(known, local('2023-01-01', '%')), 'passed over')

  const has = [DIABETES, STROKE].map((code) => ({ event: 'diagnosis', codes: [code] }))
  const { doubts } = (await outcomes({ kind: 'sex' }, { has }))(uncoded('2021'))
  t.strictSame(doubts, [{ path: 'cohort.has.0', reason: 'uncoded' }], 'two doubts in a row')
})

t.test('concurrent dosages and international units give the right cells', async (t) => {
  const read = (name) =>
    readFileSync(new URL(`../../cases/studies/${name}.json`, import.meta.url), 'utf8')
  async function rowOf(name, change = (text) => text) {
    const evaluate = await loadEngine(parseStudy(read(`${name}.study`)))
    return evaluate(factsOfBundle(change(read(name))), { until: TODAY }).row.slice(1)
  }
  const unnumbered = (text) => text.replaceAll(/"sequence": ?1,/g, '')
  const inTurn = (text) => text.replace(/"sequence": ?1/, '"sequence": 0')
  const taper = (text) => unnumbered(text).replace('EVE', 'MORN')
  t.strictSame(await rowOf('lab-units'), ['30', '2.5'])
  t.strictSame(await rowOf('concurrent-dosages'), ['yes', 'no'])
  t.strictSame(await rowOf('concurrent-dosages', unnumbered), ['yes', 'no'])
  t.strictSame(await rowOf('concurrent-dosages', inTurn), ['yes', 'yes'])
  t.strictSame(await rowOf('concurrent-dosages', taper), ['yes', 'yes'])
})

t.test('an ingredient finds its products by name, and reports the unknown ones', async (t) => {
  const column = { kind: 'presence', event: 'medicine', codes: ['urn:stele:ingredient|metformin'] }
  const [cell, warning] = await Promise.all([cells(column), warnings(column)])
  const named = (text) => order('2024-01-01', { medicationCodeableConcept: { text } })
  for (const name of ['Glucophage', 'metFORMIN HCl 500 mg tablet', 'sitagliptin / metformin'])
    t.equal(cell(named(name)), 'yes', name)
  t.equal(cell(named('Metoprolol')), 'no')
  t.equal(warning(named('Metoprolol')), '')
  t.match(warning(named('Ward mixture 7')), 'passed over')
  t.strictSame(codeFaults(column.codes), [])
})

t.test('a record that a later one contradicts is reported', async (t) => {
  const refuted = (recordedDate, code) =>
    diagnosis(undefined, code, { recordedDate, verificationStatus: concept('x|refuted') })
  t.match(ofDiabetes(diagnosis('2020'), refuted('2021')), /a later one refutes it/)
  t.equal(ofDiabetes(diagnosis('2020'), refuted('2019'), refuted('2021', STROKE)), '')
  const stopped = record('MedicationStatement', {
    status: 'stopped',
    medicationCodeableConcept: concept(METFORMIN),
    effectivePeriod: { end: '2025-01-01' },
  })
  t.match(ofMetformin(order('2024-01-01'), stopped), /the medicine is not taken/)
  t.equal(ofMetformin(order('2025-06-01'), stopped), '')
})

t.test("a result outside the column's range is reported", async (t) => {
  const warning = await warnings(VALUE)
  const cell = await cells(VALUE)
  t.match(warning(result('2024-01-01', 53)), /cell shows its min or max/)
  t.equal(warning(result('2024-01-01', 15)), '')
  t.equal(cell(result('2024-01-01', 53)), '15.0')
  t.equal(cell(result('2024-01-01', 53), result('2024-01-01', 7)), 'conflict')
  const flags = flagsOfOutcome((await outcomes(VALUE))(result('2024-01-01', 53)))
  const alone = tally([{ patient: 'ana', removedBy: null, matched: [], flags }], 2)
  t.strictSame(alone.flags, [], 'a single outlier stays hidden')
})

t.test("laboratories' spellings of a unit need no warning", async (t) => {
  for (const [unit, written] of [
    ['%', '% of total Hgb'],
    ['10*9/L', 'Thousand/uL'],
    ['mL/min/{1.73_m2}', 'mL/min/1.73'],
  ])
    t.equal((await cells({ ...VALUE, unit }))(result('2024-01-01', 7, written)), '7.0', written)
  const cell = await cells(VALUE)
  const text = (valueString) =>
    result('2024-01-01', 0, '', { valueQuantity: undefined, valueString })
  t.strictSame(
    ['7,2 %', '53 mmol/mol', '>14%', '7 to 8 %'].map((each) => cell(text(each))),
    ['7.2', '7.0', 'comparator', 'not-a-number'],
  )
})

t.test('wildcards, lost zeros and rows that are not included are noticed', async (t) => {
  t.equal(codeFaults(['ICD-10-CM|E10.x', 'ICD-9-CM|8.45', 'ICD-9-CM|250.x0']).length, 3)
  t.strictSame(codeFaults(['ICD-10-CM|W19.XXXA', 'ICD-9-CM|V58.67', 'ICD-9-CM|36.10']), [])
  t.strictSame(readCodeSet('code,include\n44054006,1\n46635009,0', 'SNOMED'), [DIABETES])
})

t.test("a reading from a patient's application fills no cell", async (t) => {
  const cellOf = await cells(VALUE)
  const measured = result('2020-01-01', 6.5)
  const later = (...tag) => result('2021-01-01', 9.5, '%', { meta: { tag } })
  for (const system of [APPLICATION_SYSTEM, RELAYED_SYSTEM]) {
    const application = { system, code: 'meter' }
    t.equal(cellOf(later(application, FROM_PATIENT)), cellOf())
    t.equal(cellOf(measured, later(application, FROM_PATIENT)), '6.5')
    t.equal(cellOf(measured, later(application)), '9.5', "that of a clinician's application does")
  }
})

t.test('a doubt about one column is not reported for another with the same code', async (t) => {
  const study = studyOf({ kind: 'presence', event: 'diagnosis', codes: [DIABETES] })
  const columns = [...study.columns, { ...study.columns[1], name: 'recent', since: '2022-01-01' }]
  const chart = [diagnosis('2020'), diagnosis('2023', DIABETES, { code: { text: 'Illness' } })]
  const evaluate = await loadEngine({ ...study, columns })
  const { doubts } = evaluate(factsOfBundle(bundleOf(chart)), { until: TODAY })
  t.strictSame(doubts, [{ path: 'columns.2', reason: 'uncoded' }])
})

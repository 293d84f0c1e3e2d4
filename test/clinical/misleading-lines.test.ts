// Goal: no line has another drug's name or dose, hides its age, or leaves out a device or a danger.
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { summaryPage } from '../../cli/support/text/summary-page.ts'
import { bundleEntries, summarize } from '../../client/summary/index.ts'
import { ccda, convert, section } from '../helpers/inputs/ccda.ts'

const options = { nowMs: Date.UTC(2026, 11, 15) }
const caseText = (name) =>
  readFileSync(new URL(`../cases/real-charts/${name}`, import.meta.url), 'utf8')
const ofBundle = (json) => summarize(bundleEntries(JSON.parse(json), 'H'), options)
const ofDocument = (xml) => ofBundle(convert(xml).text)
const ofRecords = (...all) =>
  summarize(
    all.map((json, at) => ({ json, source: 'H', record: `${at}` })),
    options,
  )
const coded = (system, code, display) => ({ coding: [{ system, code, display }] })
const loinc = (code) => coded('http://loinc.org', code)
const order = (medicationCodeableConcept, more) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  medicationCodeableConcept,
  ...more,
})
const observed = (code, more) => ({
  resourceType: 'Observation',
  status: 'final',
  effectiveDateTime: '2026-12-01',
  code,
  ...more,
})

/** Each entry is its coded name, and the ids of the cells for its name and its text, as in `r0c1`. */
function medicinesIn(headings, rows, entries) {
  const head = headings.map((each) => `<th>${each}</th>`).join('')
  const body = rows.map(
    (cells, r) =>
      `<tr ID="r${r}">${cells.map((cell, c) => `<td ID="r${r}c${c}">${cell}</td>`).join('')}</tr>`,
  )
  const activities = entries.map(
    ([name, nameId, textId], at) => `<substanceAdministration moodCode="EVN">
    <text><reference value="#${textId}"/></text><statusCode code="active"/>
    <consumable><manufacturedProduct><manufacturedMaterial><code code="c${at}" displayName="${name}">
    <originalText><reference value="#${nameId}"/></originalText></code>
    </manufacturedMaterial></manufacturedProduct></consumable></substanceAdministration>`,
  )
  const table = `<text><table><tr>${head}</tr>${body.join('')}</table></text>`
  return ofDocument(ccda(section('10160-0', activities, table))).medicines.map(({ text }) => text)
}

t.test('a coded drug keeps its name and dose, wherever its references lead', async (t) => {
  const { medicines } = ofDocument(caseText('crossed-reference.xml'))
  t.match(medicines, [{ name: /^Warfarin/, dosage: '5 mg every evening' }])
  const drugs = [
    ['Warfarin Sodium 5 MG Oral Tablet', 'Coumadin 5mg'],
    ['Warfarin Sodium 2.5 MG Oral Tablet', 'warfarin 2.5 mg tab'],
    ['Insulin Glargine 100 UNT/ML', 'Lantus'],
    ['Insulin Lispro 100 UNT/ML', 'insulin lispro'],
    ['Metoprolol tartrate 50 MG', 'Metoprolol tartrate 50 MG'],
    ['Metoprolol succinate 50 MG', 'Metoprolol succinate 50 MG'],
    ['Zorbitan 10 MG Oral Tablet', 'ZORBITAN 10mg'],
    ['Quellazine 10 MG Oral Tablet', 'Quellazine'],
  ]
  const rows = drugs.map(([, shown], at) => [shown, `sig ${at}`])
  const row = fc.nat(drugs.length - 1)
  const references = fc.tuple(...drugs.map(() => fc.tuple(row, row)))
  const property = fc.property(
    references,
    fc.constantFrom([], ['Medication', 'Sig']),
    (cited, headings) => {
      const entries = cited.map(([name, sig], at) => [drugs[at][0], `r${name}c0`, `r${sig}c1`])
      const lines = medicinesIn(headings, rows, entries)
      return drugs.every((names, at) => names.some((name) => lines.includes(`${name}: sig ${at}`)))
    },
  )
  await t.resolves(fc.assert(property, { seed: 151, numRuns: 60 }))
  const brand = ['Unheardof', '2 mg']
  const entry = ['Warfarin', 'r0c0', 'r0c1']
  t.strictSame(medicinesIn([], [brand], [entry]), ['Unheardof: 2 mg'], 'an unknown brand')
  t.strictSame(
    medicinesIn([], [brand, ['Warfarin', '9 mg']], [entry]),
    ['Warfarin: no dosage recorded'],
    'either row may be its own',
  )
})

t.test('a stored record that names two drugs shows both', async (t) => {
  const named = (text) => ({ ...coded('urn:x', '1', 'Warfarin 5 MG Oral Tablet'), text })
  const crossed = ofRecords(order(named('Amoxicillin 500 mg')))
  t.match(crossed.medicines[0].text, /^Warfarin.*Amoxicillin/)
  t.match(crossed.conflicts[0].text, /two drugs: Warfarin.*Amoxicillin/)
  t.strictSame(ofRecords(order(named('Coumadin'))).conflicts, [])
  const { allergies } = ofRecords({ resourceType: 'AllergyIntolerance', code: named('Codeine') })
  t.match(allergies[0].name, /Warfarin.*Codeine/)
})

t.test("the dose comes from the row's other cells, and is never the name", async (t) => {
  const row = ['1/2/2020', 'Digoxin', '125 mcg', 'daily', 'Not available']
  const lineFor = (headings, textId = 'r0c1') =>
    medicinesIn(headings, [row], [['Digoxin', 'r0c1', textId]])[0]
  t.equal(lineFor(['Date', 'Drug', 'Dose', 'Frequency', 'Directions']), 'Digoxin: 125 mcg, daily')
  t.equal(lineFor([]), 'Digoxin: no dosage recorded')
  t.match(lineFor(['Date', 'Drug', 'Dose', 'Other', 'Other'], 'r0'), '125 mcg daily')
})

t.test('the name in use heads the chart', async (t) => {
  t.equal(ofBundle(caseText('former-name.json')).patient.name, 'Nora Vale')
  const person = (...name) => ({ resourceType: 'Patient', name })
  const former = { text: 'Nora Haskington' }
  const informed = person({ ...former, use: 'old' }, { text: 'Nora Vale', period: { end: '2999' } })
  t.equal(ofRecords(person(former), informed).patient.name, 'Nora Vale')
  const ended = '<name><family>Hask</family><validTime><high value="2018"/></validTime></name>'
  const xml = caseText('crossed-reference.xml').replace('<patient>', `<patient>${ended}`)
  t.equal(ofDocument(xml).patient.name, 'Nora Vale')
})

t.test('a medicine without a date in two years is marked', async (t) => {
  t.match(ofBundle(caseText('old-course.json')).medicines[0].text, /out of date.*10 Mar 2014/)
  const old = order({ text: 'Ramipril' }, { authoredOn: '2024-12-01' })
  const isMarked = (...all) =>
    ofRecords(...all).medicines[0].flags.some(({ code }) => code === 'old')
  const supply = {
    ...old,
    authoredOn: undefined,
    resourceType: 'MedicationDispense',
    whenHandedOver: '2026-01-05',
  }
  t.ok(isMarked(old))
  t.ok(isMarked(old, { ...supply, status: 'cancelled' }))
  t.notOk(isMarked(old, { ...supply, status: 'completed' }))
  t.notOk(isMarked(old, { ...old, authoredOn: '2025-01-01' }))
  t.notOk(isMarked({ ...old, dispenseRequest: { validityPeriod: { end: '2027-06-01' } } }))
})

t.test('a device that stays is an implant', async (t) => {
  t.equal(ofBundle(caseText('vessel-device.json')).implants.length, 1)
  const isListed = (resourceType, code) => ofRecords({ resourceType, code }).implants.length > 0
  const stays = (code) =>
    isListed('Procedure', coded('http://www.cms.gov/Medicare/Coding/ICD10', code))
  for (const code of ['03LG3BZ', '03VG0CZ', '00160J6', '0JH607Z', '02HK3KZ', '0RG10A0', '0T768DZ'])
    t.ok(stays(code), code)
  for (const code of ['03VG3ZZ', '02HV33Z', '0BH17EZ', '021009W', '0W9930Z', '03PY3DZ', '06L38CZ'])
    t.notOk(stays(code), code)
  t.ok(isListed('Condition', { text: 'Presence of insulin pump (external) (internal)' }))
  t.ok(isListed('Condition', coded('http://hl7.org/fhir/sid/icd-9-cm', 'V45.85')))
  t.notOk(isListed('Condition', { text: 'Insulin pump declined' }))
})

t.test('the end of another episode is no conflict', async (t) => {
  const asthma = (clinicalStatus, onsetDateTime, more) => ({
    resourceType: 'Condition',
    code: { text: 'Asthma' },
    clinicalStatus,
    onsetDateTime,
    ...more,
  })
  const conflictsWith = (onset, more) =>
    ofRecords(
      asthma('active', '2021-03-12'),
      asthma('resolved', onset, { recordedDate: '2023', ...more }),
    ).conflicts.length
  t.equal(conflictsWith('2020-04-15', { abatementDateTime: '2020-05-15' }), 0)
  t.equal(conflictsWith('2022-01-02'), 0)
  t.equal(conflictsWith('2021-03-12'), 1)
  t.equal(conflictsWith('2020-04-15', { abatementDateTime: '2022-05-15' }), 1)
  t.equal(conflictsWith('2020-04-15', { verificationStatus: 'refuted' }), 1)
})

t.test('nursing dates and bare codes have no line, but an open order does', async (t) => {
  const finding = { valueCodeableConcept: coded('http://snomed.info/sct', '365967005') }
  const drug = (code) => coded('http://example.org/formulary', code)
  const { results, medicines, notes, past } = ofRecords(
    observed({ text: '18 Gauge Insertion Date' }, { valueDateTime: '2026-11-30' }),
    observed({ text: 'Last menstrual period' }, { valueDateTime: '2026-11-01' }),
    observed({ text: 'Assertion' }, finding),
    observed({ text: 'Screening' }, finding),
    order(drug('A1'), { status: 'completed' }),
    order(drug('B2')),
  )
  t.strictSame(
    [...results, ...medicines, ...notes, ...past].map(({ name }) => name),
    ['Last menstrual period', 'Screening', 'Unnamed medicine (local code B2)'],
  )
})

t.test("an adult's vital signs are marked in the outermost bands of NEWS2", async (t) => {
  function isMarked(code, value, unit, { birthDate = '1980-01-01', ...more } = {}) {
    const sign = observed(loinc(code), { valueQuantity: { value, unit }, ...more })
    const [{ text, isAbnormal }] = ofRecords({ resourceType: 'Patient', birthDate }, sign).results
    return isAbnormal && text.includes('by NEWS2; marked by Stele, not by the sender')
  }
  for (const [code, unit, marked, unmarked] of [
    ['59408-5', '%', [82, 91, 0.82], [92, 100, 0.97]],
    ['8867-4', 'beats/minute', [40, 131, 148], [0, 41, 130]],
    ['9279-1', '/min', [8, 25], [9, 24]],
    ['8480-6', 'mm[Hg]', [90, 220], [91, 219]],
    ['8480-6', 'kPa', [11, 30], [22, 120]],
    ['8310-5', 'K', [313], [310]],
    ['8310-5', '', [39.8, 104], [37, 98.6]],
    ['8310-5', '°C', [35, 39.1, 39.8], [35.1, 39, 98.6]],
    ['8310-5', '[degF]', [95, 102.4], [98.6, 36.5]],
  ])
    t.strictSame(
      [...marked, ...unmarked].filter((value) => isMarked(code, value, unit)),
      marked,
      unit,
    )
  t.notOk(isMarked('8867-4', 148, '/min', { effectiveDateTime: '1980-02-01' }), 'as a baby')
  t.notOk(isMarked('8867-4', 148, '/min', { birthDate: '' }), 'of unknown age')
  t.notOk(isMarked('8867-4', 148, '/min', { focus: [{ display: 'Fetus' }] }))
  t.notOk(isMarked('59408-5', 89, '%', { referenceRange: [{ text: '88-92' }] }), 'her own target')
  const component = [{ code: loinc('8480-6'), valueQuantity: { value: 70, unit: 'mmHg' } }]
  t.ok(isMarked('85354-9', undefined, undefined, { component }))
})

t.test('a vital sign is judged by the age at the time, and never against the sender', async (t) => {
  function isMarked(birthDate, code, value, more) {
    const sign = observed(loinc(code), {
      valueQuantity: { value },
      effectiveDateTime: '2010-06-01',
      ...more,
    })
    return ofRecords({ resourceType: 'Patient', birthDate }, sign).results[0].isAbnormal
  }
  for (const [born, code, marked, unmarked] of [
    ['2010-06-01', '8867-4', [70, 180], [80, 148, 179]],
    ['2009-06-02', '8867-4', [70], [170]],
    ['2009-06-01', '8867-4', [170], [70]],
    ['1995-01-01', '8867-4', [148], [129]],
    ['2010-05-01', '9279-1', [70], [45]],
    ['2010-05-01', '8310-5', [38, 35.5], [37]],
    ['2003-01-01', '8480-6', [65], [88]],
    ['2003-01-01', '59408-5', [82], [95]],
    ['', '8867-4', [35, 190], [70, 148]],
    ['', '59408-5', [82], [95]],
    ['', '8310-5', [39.8], [38.5]],
  ])
    t.strictSame(
      [...marked, ...unmarked].filter((value) => isMarked(born, code, value)),
      marked,
      `${code}, born ${born}`,
    )
  t.notOk(isMarked('1980-01-01', '8867-4', 38, { interpretation: [coded('', 'N')] }))
})

t.test('the heading says whom to call, and the blood group with its date', async (t) => {
  const contact = (text, role, more) => ({
    name: { text },
    relationship: [coded('', role)],
    telecom: [{ value: '555 0100' }, { value: '1', use: 'old' }],
    ...more,
  })
  const patient = {
    resourceType: 'Patient',
    contact: [
      contact('Boss', 'E'),
      contact('Ex', 'C', { period: { end: '2020' } }),
      contact('Ida', 'SIS'),
    ],
  }
  const group = (valueString, more) => observed(loinc('882-1'), { valueString, ...more })
  const records = [
    patient,
    contact('Luis', 'N', { resourceType: 'RelatedPerson' }),
    group('O neg'),
    group('B+', { status: 'entered-in-error' }),
  ]
  t.strictSame(
    summaryPage(ofRecords(...records))
      .split('\n')
      .slice(1, 5),
    [
      'Blood group: O Rh negative (1 Dec 2026)',
      'Whom to call: Luis (Next of kin) 555 0100',
      'Whom to call: Ida (Sister) 555 0100',
      '',
    ],
  )
  t.equal(
    ofRecords(...records, group('A neg')).patient.bloodGroup.text,
    'Records disagree, see conflicts',
  )
})

t.test('a blood pressure in the severe range is marked around a pregnancy', async (t) => {
  function isMarked(code, value, onsetDateTime = '2020-01-01') {
    const valueQuantity = { value, unit: 'mmHg' }
    const sign = observed(loinc(code), { valueQuantity, effectiveDateTime: '2020-06-01' })
    const pregnancy = { resourceType: 'Condition', code: { text: 'Pregnant' }, onsetDateTime }
    return ofRecords(pregnancy, sign).results[0].text.includes('Very high if pregnant')
  }
  t.strictSame(
    [159, 160, 195].filter((value) => isMarked('8480-6', value)),
    [160, 195],
  )
  t.strictSame(
    [109, 110].filter((value) => isMarked('8462-4', value)),
    [110],
  )
  t.notOk(isMarked('8480-6', 195, '2015-01-01'), 'years later')
})

// The reconciled summary of a chart.
import * as fc from 'fast-check'
import t from 'tap'
import { emergencyChartText } from '../../../cli/commands/emergency/emergency-text.ts'
import { hitTable } from '../../../cli/commands/search/search-text.ts'
import { chartRows, chartTable } from '../../../cli/support/text/chart-text.ts'
import { summaryPage } from '../../../cli/support/text/summary-page.ts'
import { loadUnits, summarize } from '../../../client/summary/index.ts'

const options = { nowMs: Date.UTC(2025, 5, 15), convert: await loadUnits() }
const SNOMED = 'http://snomed.info/sct'
const ICD = 'http://hl7.org/fhir/sid/icd-10'
const entriesOf = (list) =>
  list.map(({ source = 'North', isReplaced, ...json }, at) => ({
    json,
    source,
    isReplaced,
    record: `r${at}`,
  }))
const of = (...list) => summarize(entriesOf(list), options)
const texts = (lines) => lines.map(({ text }) => text)
const kinds = ({ conflicts }) => conflicts.map(({ kind }) => kind)
const coded = (code, display?, system = SNOMED) => ({ coding: [{ system, code, display }] })
const named = (name) => (typeof name === 'string' ? { text: name } : name)
const allergy = (name, more?) => ({
  resourceType: 'AllergyIntolerance',
  code: named(name),
  ...more,
})
const problem = (name, more?) => ({ resourceType: 'Condition', code: named(name), ...more })
const drug = (name, more?) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  medicationCodeableConcept: named(name),
  ...more,
})
const amount = (value, unit, comparator?) => ({ value, unit, comparator })
const result = (when, valueQuantity, more?) => ({
  resourceType: 'Observation',
  status: 'final',
  code: coded('1-1', 'Level', 'http://loinc.org'),
  effectiveDateTime: when,
  valueQuantity,
  ...more,
})
const timed = (repeat, more?) => ({ timing: { repeat }, ...more })
const dose = (value) => ({ doseAndRate: [{ doseQuantity: amount(value, 'mg') }] })
const south = { source: 'South' }

t.test('allergies: the dangerous first, each once, and a denial last', async (t) => {
  const summary = of(
    allergy('N.K.D.A.', { ...south, recordedDate: '2025-02-03' }),
    allergy('Kiwi', { category: ['food'], criticality: 'low' }),
    allergy(coded('7', 'Cefalexin'), { verificationStatus: coded('unconfirmed') }),
    allergy(coded('7', 'Keflex', 'urn:oid:2.16.840.1.113883.6.96'), {
      ...south,
      reaction: [{ manifestation: [{ text: 'Angioedema' }] }],
    }),
    allergy('Egg', { clinicalStatus: coded('resolved') }),
  )
  t.strictSame(texts(summary.allergies), [
    'Cefalexin: Angioedema; also recorded as Keflex',
    'Kiwi',
    '“N.K.D.A.” was stated by South on 3 Feb 2025; see conflicts',
  ])
  t.match(summary.conflicts, { length: 1, 0: { kind: 'denial', records: { length: 2 } } })
  t.match(summary.past, [{ name: 'Egg' }])
  t.equal(
    of(allergy({ ...coded('409137002'), text: 'NKDA except sulfa' })).allergies[0].risk,
    'unknown',
  )
  t.match(of(allergy(coded('716186003'))).allergies[0].text, '“No known allergy” was stated')
  t.strictSame(kinds(of(allergy(coded('no-allergy-info')), allergy('Kiwi'))), [])
  const refuted = of(
    allergy('Latex'),
    allergy('LATEX', { ...south, verificationStatus: coded('refuted') }),
  )
  t.strictSame([texts(refuted.allergies), kinds(refuted)], [['Latex; see conflicts'], ['status']])
})

t.test('a dosage in words', async (t) => {
  const daily = { frequency: 1, period: 1, periodUnit: 'd' }
  for (const [words, ...dosageInstruction] of [
    [
      '70 mg once a week on Sunday, oral',
      timed(
        { ...daily, periodUnit: 'wk', dayOfWeek: ['sun'] },
        { ...dose(70), route: coded('26643006') },
      ),
    ],
    [
      '5 mg every 4 to 6 hours, as needed for pain, at most 30 mg per 24 h',
      timed(
        { frequency: 1, period: 4, periodMax: 6, periodUnit: 'h' },
        {
          ...dose(5),
          asNeededCodeableConcept: { text: 'Pain' },
          maxDosePerPeriod: { numerator: amount(30, 'mg'), denominator: amount(24, 'h') },
        },
      ),
    ],
    [
      '0.0625 mg twice a day (“with food”)',
      { text: 'with food', timing: { code: coded('BID') }, ...dose(0.0625) },
    ],
    ['5 mg (“2.5 mg”)', { text: '2.5 mg', ...dose(5) }],
    [
      '40 mg once a day for 5 days; then 20 mg once a day',
      timed(daily, { ...dose(20), sequence: 2 }),
      timed({ ...daily, boundsDuration: amount(5, 'days') }, { ...dose(40), sequence: 1 }),
    ],
    [
      '2 mg in the morning; 1 mg at 21:00',
      timed({ when: ['MORN'] }, { ...dose(2), sequence: 1 }),
      timed({ timeOfDay: ['21:00:00'] }, { ...dose(1), sequence: 2 }),
    ],
    [
      'at 80 mL/h, intravenous',
      { doseAndRate: [{ rateQuantity: amount(80, 'mL/h') }], route: coded('IV') },
    ],
  ])
    t.equal(of(drug('X', { dosageInstruction })).medicines[0].dosage, words)
})

t.test('what is current', async (t) => {
  const until = (...ends) => ({
    dosageInstruction: ends.map((end) => timed({ boundsPeriod: { end } })),
  })
  const valid = (end) => ({ dispenseRequest: { validityPeriod: { end } } })
  const week = {
    authoredOn: '2020-01-01',
    dosageInstruction: [timed({ boundsDuration: amount(7, 'd') })],
  }
  for (const [json, list, words] of [
    [drug('X', until('2025-06-10')), 'past', 'Ended 10 Jun 2025'],
    [drug('X', until('2025-06')), 'medicines', 'Until Jun 2025'],
    [drug('X', until('2024-01-01', undefined)), 'medicines', 'X'],
    [drug('X', valid('2025-05-01')), 'medicines', 'Prescription expired 1 May 2025'],
    [drug('X', valid('2022-05-01')), 'past', 'Ended 1 May 2022'],
    [drug('X', week), 'past', 'Ended 8 Jan 2020'],
    [drug('X', { status: 'on-hold' }), 'medicines', 'Paused'],
    [drug('X', { status: 'unknown' }), 'medicines', 'Status not known'],
    [drug('X', { status: 'draft' }), 'notes', 'Draft'],
    [drug('X', { doNotPerform: true }), 'notes', /^Do not do or give this: X/],
    [drug('X', { resourceType: 'MedicationStatement', status: 'completed' }), 'notes', 'Completed'],
    [drug(undefined), 'medicines', 'Prescription without a name'],
    [drug('No known medications'), 'notes', 'was stated by North'],
    [problem('X', { abatementPeriod: { end: '2020-09-02' } }), 'past', 'Ended 2 Sep 2020'],
    [problem('X', { abatementAge: amount(12, 'a') }), 'past', 'Ended at age 12'],
    [
      problem('X', { abatementDateTime: '2020', clinicalStatus: coded('relapse') }),
      'problems',
      'Relapse',
    ],
    [problem('X', { verificationStatus: { text: 'Refuted' } }), 'past', 'Refuted'],
    [problem(coded('J45', undefined, ICD)), 'problems', 'Asthma (ICD-10 code J45)'],
    [problem(coded('Q79.6', undefined, ICD)), 'problems', 'ICD-10 code Q79.6'],
  ]) {
    const filled = Object.entries(of(json)).filter(([, lines]) => lines.length > 0)
    t.match(filled, { length: 1, 0: [list, [{ text: words }]] }, `${list}: ${words}`)
  }
})

t.test('renewals are one medicine, and disagreements are named', async (t) => {
  const order = (month, text, more?) =>
    drug('Warfarin', { authoredOn: `2025-0${month}-01`, dosageInstruction: [{ text }], ...more })
  const renewed = of(
    order(1, '3 mg', { status: 'stopped' }),
    order(2, '5mg once a day'),
    order(3, '5 mg daily'),
  )
  t.strictSame(
    [texts(renewed.medicines), kinds(renewed)],
    [['Warfarin: 5 mg daily; dated 1 Mar 2025'], []],
  )
  t.strictSame(
    renewed.medicines[0].records.map(({ record }) => record),
    ['r2', 'r1', 'r0'],
  )
  for (const [other, kind] of [
    [order(3, '2-5 mg', south), 'dosage'],
    [order(3, '', { ...south, status: 'stopped' }), 'status'],
    [order(1, '', { ...south, doNotPerform: true }), 'status'],
  ]) {
    const summary = of(order(2, '2.5 mg'), other)
    t.strictSame(kinds(summary), [kind])
    t.match(summary.medicines[0].text, '2.5 mg')
  }
  const tablet = drug('Warfarin 1 mg tablet', south)
  t.match(of(order(2, '2.5 mg'), tablet), {
    medicines: { length: 1, 0: { text: /2\.5 mg.*1 mg tablet/ } },
    conflicts: { length: 0 },
  })
  t.strictSame(kinds(of(drug('Warfarin 2.5 mg tablet'), tablet)), ['products'])
})

t.test('different things stay apart', async (t) => {
  const both = (code, text) => ({
    text,
    coding: [
      { system: SNOMED, code },
      { system: ICD, code: 'E88' },
    ],
  })
  const side = (text) => problem(coded('5', 'Cataract'), { bodySite: [{ text }] })
  for (const pair of [
    [problem(both('1', 'A')), problem(both('2', 'B'))],
    [problem(coded('UNK', 'A')), problem(coded('UNK', 'B'))],
    [problem(coded('9', 'A', '')), problem(coded('9', 'B', ''), south)],
    [problem('HER2+'), problem('HER2-')],
    [side('Left eye'), side('Right eye')],
  ])
    t.equal(of(...pair).problems.length, 2)
  t.equal(of(problem(both('1', 'A')), problem(coded('E88', 'B', ICD))).problems.length, 2)
})

t.test('trends across units and bounds', async (t) => {
  for (const [before, now, trend, earlier] of [
    [amount(12, 'g/dl'), amount(90, 'g/L'), 'falling', '120 g/L'],
    [amount(98.6, '°F'), amount(37, 'Cel'), 'unchanged', '37 °C'],
    [amount(2, 'MG/DL'), amount(30_000, 'µg/l'), 'rising', '20000 µg/l'],
    [amount(53, 'mmol/mol'), amount(6, '%'), null, '53 mmol/mol'],
    [amount(90, 'mg/dL'), amount(7, 'mmol/L'), null, '90 mg/dL'],
    [amount(1, 'a b('), amount(7, 'mg'), null, '1 a b('],
    [amount(80, 'U'), amount(20, 'U', '<'), 'falling', '80 U'],
    [amount(10, 'U'), amount(20, 'U', '<'), null, '10 U'],
  ]) {
    const [line] = of(
      result('2025-01-02T01:00:00+09:00', before),
      result('2025-01-01T15:00:00-05:00', now),
    ).results
    t.strictSame([line.trend, texts(line.earlier)], [trend, [earlier]])
    t.match(line.text, '1 Jan 2025, 15:00 UTC-05:00')
  }
})

t.test('a result is marked only where it is certainly outside its range', async (t) => {
  for (const [value, referenceRange, isAbnormal] of [
    [amount(3, 'g/L'), [{ text: '3.5-5' }], true],
    [amount(5, 'g/L'), [{ text: '3.5-5' }], false],
    [amount(5, 'g/L', '>'), [{ high: { value: 5 } }], true],
    [amount(9, 'g/L', '<'), [{ high: { value: 5 } }], false],
    [amount(90, 'g/L'), [{ low: amount(12, 'g/dL') }], true],
    [amount(9, 'g/L'), [{ text: '<5' }, { text: '5-10' }], false],
  ])
    t.equal(of(result('2025', value, { referenceRange })).results[0].isAbnormal, isAbnormal)
})

t.test('results that are withdrawn, in doubt, or of someone else', async (t) => {
  const old = result('2025-01-01', amount(1, 'U'))
  const next = (value, more?) =>
    result('2025-02-01T10:00:00Z', amount(value, 'U'), { id: 'o', ...more })
  const report = (status, reference, more?) => ({
    resourceType: 'DiagnosticReport',
    status,
    result: [{ reference }],
    ...more,
  })
  const wrong = report('entered-in-error', 'Observation/o')
  const panel = { resourceType: 'Observation', id: 'p', hasMember: wrong.result }
  const values = (...list) =>
    of(old, ...list)
      .results.map(({ value }) => value)
      .join()
  t.match(of(old, next(2), wrong).results[0].text, /^Level: 1 U.*report was withdrawn$/)
  t.equal(values(next(2), panel, report('cancelled', 'Observation/p')), '1 U')
  t.equal(values(next(2), { ...wrong, ...south }), '2 U', "another hospital's report")
  t.equal(values(next(2), wrong, report('final', 'Observation/o')), '2 U')
  t.equal(
    values(next(2, { issued: '2025-02-03' }), {
      ...wrong,
      status: 'cancelled',
      issued: '2025-02-02',
    }),
    '2 U',
  )
  t.equal(values(report('final', '#o', { contained: [next(2)] })), '2 U')
  t.equal(values(report('cancelled', '#o', { contained: [next(2)] })), '1 U')
  t.equal(values(next(2, { status: 'preliminary' }), next(3)), '3 U')
  t.match(texts(of(old, next(2, { focus: [{ display: 'Donor' }] })).results), [
    /^About Donor/,
    /^Level: 1 U/,
  ])
  t.match(
    of(old, result('03/04/2025', amount(9, 'U'))).results[0].text,
    'also 9 U (North, 03/04/2025)',
  )
  const marked = { meta: { tag: [{ system: 'urn:stele:update', code: 'possible-duplicate' }] } }
  t.match(of(old, next(2, marked), next(3, marked)), {
    results: [{ text: /2 U; Possible duplicate.*also .*3 U/, trend: null }],
    conflicts: [{ kind: 'value' }],
  })
})

t.test('the heading', async (t) => {
  const person = (text, more?) => ({
    resourceType: 'Patient',
    name: [{ text }],
    birthDate: '1950-06-16',
    ...more,
  })
  const merged = of(
    person('Berg, Ida'),
    person('Ida M Berg', south),
    person('Unknown Trauma Alpha', { isReplaced: true }),
  )
  t.strictSame([merged.patient.text, kinds(merged)], ['Ida M Berg, 74 years, born 16 Jun 1950', []])
  t.strictSame(kinds(of(person('Baby A Berg'), person('Baby B Berg', south))), ['identity'])
  const dead = of(
    person('Ida Berg', { deceasedBoolean: false }),
    person('Ida Berg', { deceasedDateTime: '2020-07-01' }),
  )
  t.match([dead.patient.text, kinds(dead)], ['DIED 1 Jul 2020, 70 years', [/^details$/]])
})

t.test('no command prints an order not to give a drug as an order', async (t) => {
  const id = Uint8Array.of(1)
  const stored = {
    subject: id,
    record: id,
    source: { name: 'North' },
    descriptor: { resourceType: 'MedicationRequest', codes: [] },
    bytes: Buffer.from(JSON.stringify(drug('Heparin\x1b', { doNotPerform: true }))),
  }
  for (const text of [
    chartTable([stored]),
    chartRows([stored])[0].value,
    emergencyChartText([stored]),
    hitTable([stored], new Map([['01', stored]])),
  ]) {
    t.match(text, 'Do not do or give this')
    t.notMatch(text, /active/i)
    t.notOk(text.includes('\x1b'))
  }
})

t.test('the order of records does not matter, and nothing current is dropped', async (t) => {
  const one = fc.constantFrom
  const record = fc
    .tuple(
      one(0, 1, 2, 3),
      one('Alpha', 'Beta', 'Gamma', 'None'),
      one('1', '2', undefined),
      one(SNOMED, ICD),
      one('active', 'active', 'stopped', 'resolved', 'entered-in-error'),
      one('2024', '2024-01-01', '2024-01-01T00:00:00Z', '2025-01-01', undefined),
      one('North', 'South'),
      one(1, 2, 3),
    )
    .map(([kind, name, code, system, status, date, source, n]) => {
      const concept = coded(code, name, system)
      const state = { clinicalStatus: coded(status), recordedDate: date }
      const json = [
        allergy(concept, state),
        problem(concept, state),
        drug(concept, { status, authoredOn: date, dosageInstruction: [dose(n)] }),
        result(date, amount(n, 'U'), { code: concept, status }),
      ][kind]
      const shows = kind === 3 ? [] : kind === 2 ? [name, `${n} mg`] : [name]
      return { ...json, source, shows: status === 'active' && name !== 'None' && shows }
    })
  const charts = fc
    .array(record, { maxLength: 20, size: 'max' })
    .map(entriesOf)
    .chain((all) => fc.tuple(fc.constant(all), fc.shuffledSubarray(all, { minLength: all.length })))
  const holds = ([entries, shuffled]) => {
    const summary = summarize(entries, options)
    const lines = ['allergies', 'medicines', 'problems', 'results'].flatMap((key) => summary[key])
    const isShown = ({ record: id, json }) => {
      const own = lines.filter(({ records }) => records.some((each) => each.record === id))
      return own.length === 1 && json.shows.every((words) => own[0].text.includes(words))
    }
    return (
      JSON.stringify(summary) === JSON.stringify(summarize(shuffled, options)) &&
      entries.filter(({ json }) => json.shows).every(isShown)
    )
  }
  await t.resolves(fc.assert(fc.property(charts, holds), { seed: 41, numRuns: 300 }))
})

t.test('no malformed resource throws, or prints as anything but words', async (t) => {
  const keys = `code coding text value valueQuantity component status clinicalStatus name reaction
    dosage timing repeat sequence doseAndRate referenceRange low contained result focus birthDate
    effectiveDateTime abatementAge medicationReference reference toString`.split(/\s+/)
  const { object } = fc.letrec((tie) => ({
    object: fc.dictionary(fc.constantFrom(...keys), tie('value'), { maxKeys: 8 }),
    value: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(null, true, 1e308, '', '2024-13-45', '2024-01-01', 'constructor', '#'),
      tie('object'),
      fc.array(tie('value'), { maxLength: 2 }),
    ),
  }))
  const types =
    'Patient Observation DiagnosticReport Condition AllergyIntolerance MedicationStatement'
  const reads = (first, second) => {
    const list = types
      .split(' ')
      .flatMap((resourceType) => [first, second].map((json) => ({ ...json, resourceType })))
    return !/undefined|NaN|\[object|native code/.test(summaryPage(of(...list)))
  }
  await t.resolves(fc.assert(fc.property(object, object, reads), { seed: 41, numRuns: 200 }))
})

t.test('placeholders of other systems are not read as facts', async (t) => {
  const degraded = (text) => drug({ ...coded('196421000000109'), text })
  t.equal(of(degraded('Warfarin'), degraded('Digoxin')).medicines.length, 2)
  for (const words of [
    'Keine Allergien bekannt',
    'Sin alergias conocidas',
    "Pas d'allergie connue",
    'Not on File',
  ])
    t.equal(of(allergy(words)).allergies[0].risk, 'denial', words)
  t.same(kinds(of(allergy('Not on File'), allergy('Latex'))), [])
  const written = (when, valueString, text) => ({
    valueString,
    ...result(when),
    referenceRange: [{ text }],
  })
  t.match(
    of(written('2025-01-01', '6,8', '3,5 - 5,1'), written('2025-01-02', 'CANCELED', '')).results,
    [{ value: '6,8', isAbnormal: true, text: /CANCELED/ }],
  )
  t.notOk(of(written('2025-01-01', '8,000', '4000-11000')).results[0].isAbnormal)
})

t.test('a strength that only the ingredients give is shown', async (t) => {
  const tablets = (mg, more?) => {
    const strength = { numerator: amount(mg, 'mg'), denominator: amount(1, 'tablet') }
    const code = named('Bisoprolol')
    const contained = [
      {
        resourceType: 'Medication',
        id: 'm',
        code,
        ingredient: [{ itemCodeableConcept: code, strength }],
      },
    ]
    return drug(undefined, { medicationReference: { reference: '#m' }, contained, ...more })
  }
  t.match(texts(of(tablets(5), tablets(10, south)).medicines), [
    /5 mg per 1 tablet; also Bisoprolol 10 mg per 1 tablet \(South/,
  ])
})

t.test('what qualifies a record is shown with it', async (t) => {
  const note = [{ text: 'Sample haemolysed' }]
  t.match(texts(of(result('2025-01-01', amount(6.9, 'mmol/L'), { note })).results), [/haemolysed/])
  const stopped = drug('Aspirin', { status: 'stopped', statusReason: named('Bleeding') })
  t.match(texts(of(stopped).past), [/Bleeding/])

  const protein = (when, display) =>
    result(when, amount(1, 'g/L'), { code: named('Protein'), specimen: { display } })
  const tests = [protein('2025-01-01', 'Serum 1'), protein('2025-01-02', 'Serum 2')]
  const { results } = of(...tests, protein('2025-01-03', 'CSF tube 3'))
  t.same(
    results.map(({ name }) => name),
    ['Protein (CSF)', 'Protein'],
  )

  const url = 'http://fhir.de/StructureDefinition/icd-10-gm-diagnosesicherheit'
  const certain = (code) =>
    problem({
      coding: [{ system: ICD, code: 'I26.9', extension: [{ url, valueCoding: { code } }] }],
    })
  t.same(
    ['A', 'G'].map((code) => of(certain(code)).problems.length),
    [0, 1],
  )
})

t.test('illnesses come before social circumstances', async (t) => {
  const { problems } = of(
    problem('Part-time employment', { onsetDateTime: '2024' }),
    problem(coded('Z60.2', 'Alleinlebend', ICD), { onsetDateTime: '2023' }),
    problem('Epilepsy', { onsetDateTime: '2001' }),
  )
  t.equal(problems[0].name, 'Epilepsy')
})

// Building a patient's row from FHIR resources.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { factsOf } from '../../../add-ons/studies/datasets/facts.ts'
import { riskOf } from '../../../add-ons/studies/datasets/risk.ts'
import { loadEngine } from '../../../add-ons/studies/datasets/row.ts'
import {
  linesOf,
  marginOf,
  seriesCsv,
  weekOf,
  weeksPaid,
} from '../../../add-ons/studies/datasets/series.ts'
import { parseStudy } from '../../../add-ons/studies/datasets/study-file.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'

const LOINC = 'http://loinc.org'
const ICD = 'http://hl7.org/fhir/sid/icd-10-cm'
const NOW = { until: '2026-06-01' }
const AGE = { name: 'age', kind: 'age' }
const SYSTOLIC = {
  name: 'bp',
  kind: 'measurement',
  codes: [`${LOINC}|8480-6`],
  unit: 'mm[Hg]',
  min: 70,
  max: 220,
  step: 1,
}

const studyOf = (columns, cohort = {}) =>
  parseStudy(
    JSON.stringify({ name: 's', title: 's', description: 's', sites: [1], cohort, columns }),
  )
const concept = (system, code) => ({ coding: [{ system, code }] })
const stored = (json) => ({ json, codes: [], date: json.effectiveDateTime ?? json.onsetDateTime })
const chart = (patient, ...resources) =>
  factsOf(
    [{ resourceType: 'Patient', birthDate: '1976-06-02', ...patient }, ...resources].map(stored),
    NOW.until,
  )
const condition = (code, onsetDateTime, more) => ({
  resourceType: 'Condition',
  code: concept(ICD, code),
  onsetDateTime,
  ...more,
})
const pressure = (effectiveDateTime, valueQuantity, status = 'final') => ({
  resourceType: 'Observation',
  status,
  effectiveDateTime,
  code: concept(LOINC, '85354-9'),
  component: [
    { code: concept(LOINC, '8480-6'), valueQuantity: { code: 'mm[Hg]', ...valueQuantity } },
  ],
})

t.test('age, sex and region', async (t) => {
  const region = { name: 'region', kind: 'region', values: ['021', 'New York'] }
  const study = studyOf([AGE, { name: 'sex', kind: 'sex' }, region])
  const evaluate = await loadEngine(study)
  const row = (patient, period = NOW) => evaluate(chart(patient), period).row
  t.strictSame(row({ gender: 'female' }), ['45..49', 'female', 'other'])
  t.equal(row({}, { until: '2026-06-02' })[0], '50..54', 'on the birthday')
  t.equal(row({ birthDate: '1920' })[0], '90+')
  t.equal(row({ deceasedDateTime: '2000-01-01T10:00:00Z' })[0], '20..24', 'at death')
  t.equal(row({ birthDate: undefined }), undefined)
  const old = { use: 'old', postalCode: '02139' }
  t.equal(row({ address: [old, { state: 'new york' }] })[2], 'New York')
  t.equal(row({ address: [{ postalCode: '02139' }] })[2], '021')
  const here = { postalCode: '02139' }
  const there = { state: 'New York' }
  for (const address of [
    [{ ...here, period: { end: '9999-12-31' } }],
    [{ ...there, period: { end: '2020' } }, here],
    [{ ...there, period: { start: '2099' } }, here],
    [{ ...there, use: 'work' }, here],
    [
      { ...there, period: { start: '2001' } },
      { ...here, period: { start: '2020' } },
    ],
  ])
    t.equal(row({ address })[2], '021', JSON.stringify(address))
})

t.test('the cohort', async (t) => {
  const study = studyOf([AGE], {
    ageMin: 18,
    has: [{ codes: [`${ICD}|E11`], since: '2020-03-01' }],
    lacks: [{ codes: [`${ICD}|N18`] }],
  })
  const evaluate = await loadEngine(study)
  const isIn = (...resources) => evaluate(chart({}, ...resources), NOW).row !== undefined
  t.ok(isIn(condition('E11.9', '2021-01-01')), 'an ICD category matches its codes')
  t.notOk(isIn(condition('E11.9', '2020-02-29')))
  t.notOk(isIn(condition('E11.9', '2020')), 'a year that is only partly within')
  t.notOk(isIn(condition('E11.9', '2027-01-01')), 'a record from the future')
  t.notOk(isIn(condition('E11.9', '2021'), condition('N18.3')))
  t.notOk(isIn(condition('E11.9', '2021', { verificationStatus: concept('x', 'refuted') })))
  t.notOk(isIn({ ...condition('E11.9', '2021'), resourceType: 'FamilyMemberHistory' }))
})

t.test('a measurement is the newest one, and never an older one in its place', async (t) => {
  const evaluate = await loadEngine(studyOf([AGE, SYSTOLIC]))
  const cell = (...resources) => evaluate(chart({}, ...resources), NOW).row[1]
  const first = pressure('2025-01-01T23:00:00-05:00', { value: 121 })
  t.equal(cell(first, pressure('2025-01-02T01:00:00Z', { value: 130 })), '121', 'by instant')
  t.equal(cell(first, pressure('2026-01-01', { value: 17, code: 'kPa' })), '128')
  t.equal(cell(first, pressure('2026-01-01', { value: 90, comparator: '<' })), '')
  t.equal(cell(first, pressure('2026-01-01', { value: 90 }, 'entered-in-error')), '121')
  t.equal(cell(pressure('2026-01-01', { value: 300 })), '220')
  t.equal(cell(), '')
})

t.test('a week counts its own records, and a coded result is a category', async (t) => {
  const categories = ['A', 'B'].map((name) => ({ name, codes: [`urn:lineage|${name}`] }))
  const study = studyOf([AGE, { name: 'variant', kind: 'category', categories }], {
    has: [{ codes: [`${LOINC}|96895-8`] }],
  })
  const result = (effectiveDateTime, name) => ({
    resourceType: 'Observation',
    code: concept(LOINC, '96895-8'),
    effectiveDateTime,
    valueCodeableConcept: concept('urn:lineage', name),
  })
  const facts = chart({}, result('2026-01-11T23:30:00+01:00', 'A'), result('2026-01-12', 'B'))
  const series = { start: '2026-01-05', epsilon: 0.1, budget: 0.3 }
  const evaluate = await loadEngine(study)
  t.strictSame(
    [1, 2, 3].map((week) => evaluate(facts, weekOf(series, week)).row?.[1]),
    ['A', 'B', undefined],
  )
  t.equal(weeksPaid(series), 3, 'although 0.3 / 0.1 is below 3 in floating point')
  const lines = linesOf({ columns: study.columns.slice(1) })
  const weeks = [{ start: '2026-01-05', counts: [9, 2, null] }]
  t.strictSame(
    seriesCsv({ columns: study.columns.slice(1) }, { lines, weeks, margin: 4 })
      .trimEnd()
      .split(/\r?\n/),
    [
      'week_start,variant,count,low,high',
      '2026-01-05,A,9,5,13',
      '2026-01-05,B,2,0,6',
      '2026-01-05,none,,,',
    ],
  )
})

t.test("the margin covers 95 % of the sum of the sites' noise", async (t) => {
  for (const epsilon of [0.2, 0.5, 1, 2, 3, 5]) {
    const ratio = Math.exp(-epsilon)
    const one = Array.from(
      { length: 201 },
      (_, at) => ((1 - ratio) / (1 + ratio)) * ratio ** Math.abs(at - 100),
    )
    let sum = [1]
    for (const sites of [1, 2, 3, 4]) {
      const next = Array.from({ length: sum.length + 200 }, () => 0)
      for (const [i, p] of sum.entries()) for (const [j, q] of one.entries()) next[i + j] += p * q
      sum = next
      const margin = marginOf(epsilon, sites)
      const covered = sum
        .slice(100 * sites - margin, 100 * sites + margin + 1)
        .reduce((a, b) => a + b)
      t.ok(covered >= 0.95, `epsilon ${epsilon}, ${sites} sites: ${covered.toFixed(3)}`)
    }
  }
})

t.test('the risk report names the column that drives the risk', async (t) => {
  const rows = [
    ['20..24', 'male'],
    ['25..29', 'male'],
    ['30..34', 'male'],
    ['30..34', 'male'],
  ]
  const risk = riskOf(studyOf([AGE, { name: 'sex', kind: 'sex' }]), 7, rows)
  t.hasStrict(risk, {
    consenting: 7,
    cohort: 4,
    unique: 2,
    before: { highest: 1, average: 0.75 },
    after: { highest: 0.2 },
  })
  t.strictSame(risk.drivers, [
    { column: 'age', averageWithout: 0.25 },
    { column: 'sex', averageWithout: 0.75 },
  ])
  t.match(risk.warnings[0], /Fewer than 5 of your patients fit/)
  const { warnings } = riskOf(studyOf([AGE, SYSTOLIC]), 1, [['20..24', '']])
  t.match(warnings.at(-1), 'has a value for bp in the unit mm[Hg]')
})

const synthea = corpusPath('fhir/synthea')
t.test(
  "each Synthea patient's row has the newest blood pressure",
  { skip: !synthea && CORPUS_ABSENT },
  async (t) => {
    const evaluate = await loadEngine(studyOf([AGE, SYSTOLIC]))
    let measured = 0
    for (const name of readdirSync(synthea).filter((each) => /\.json(\.gz)?$/.test(each))) {
      const bytes = readFileSync(join(synthea, name))
      const { entry = [] } = JSON.parse(name.endsWith('.gz') ? gunzipSync(bytes) : bytes)
      const resources = entry.map(({ resource }) => resource)
      if (!resources.some(({ resourceType }) => resourceType === 'Patient')) continue
      const values = resources
        .toSorted(
          (a, b) => Date.parse(a.effectiveDateTime ?? 0) - Date.parse(b.effectiveDateTime ?? 0),
        )
        .flatMap(({ component = [] }) => component)
        .filter(({ code }) => code.coding[0].code === '8480-6')
      const expected =
        values.length === 0 ? '' : String(Math.round(values.at(-1).valueQuantity.value))
      t.equal(evaluate(factsOf(resources.map(stored), NOW.until), NOW).row[1], expected, name)
      if (expected !== '') measured++
    }
    t.ok(measured > 0)
  },
)

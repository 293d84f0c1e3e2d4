// The dates by which `$everything` places a record in a range.
import * as fc from 'fast-check'
import t from 'tap'
import { careDatesOf, parseCareRange } from '../../../gateway/fhir/interactions/care-dates.ts'

const NOW = Date.parse('2026-01-01')
const parse = (query) => parseCareRange(new URLSearchParams(query))
const isIn = (query, json) => parse(query).overlaps(careDatesOf(json, NOW))
const concept = (code) => ({ coding: [{ code }] })
const period = { start: '2020-03-01', end: '2021-03-01' }
const onset = { onsetDateTime: '2020' }
const ordered = { authoredOn: '2020' }
const timing = { repeat: { boundsPeriod: period } }
const boundsDuration = { value: 90, code: 'd' }
const course = { dosageInstruction: [{ timing: { repeat: { boundsDuration } } }] }

t.test('a record is in the years of its care', async (t) => {
  for (const [resourceType, years, json] of [
    ['Observation', '20', { effectiveDateTime: '2020', issued: '2022' }],
    ['Observation', '22', { effectiveDateTime: 'unknown', issued: '2022' }],
    ['Observation', '20 21', { effectiveTiming: timing }],
    ['Encounter', '20 21', { period }],
    ['Encounter', '20 21', { period: { start: '2021', end: '2020' } }],
    ['Encounter', '21 22', { status: 'in-progress', period: { start: '2021' } }],
    ['Encounter', '21', { status: 'finished', period: { start: '2021' } }],
    ['Encounter', '19 20', { period: { end: '2020' } }],
    ['Appointment', '21', { start: '2021', created: '2019' }],
    ['DocumentReference', '20 21', { context: { period }, date: '2022' }],
    ['Condition', '20 21 22', onset],
    ['Condition', '20 21 22', { onsetPeriod: period }],
    ['Condition', '20 21', { ...onset, abatementDateTime: '2021', recordedDate: '2022' }],
    [
      'Condition',
      '20 21 22',
      { ...onset, abatementDateTime: '2021', clinicalStatus: concept('relapse') },
    ],
    ['Condition', '20', { ...onset, clinicalStatus: concept('resolved') }],
    ['Condition', '20', { ...onset, category: [concept('encounter-diagnosis')] }],
    ['AllergyIntolerance', '19 20 21 22', {}],
    ['MedicationRequest', '20 21 22', { ...ordered, status: 'active' }],
    ['MedicationRequest', '20', { ...ordered, status: 'stopped' }],
    ['MedicationRequest', '20 21', { ...ordered, dosageInstruction: [{ timing }] }],
    ['MedicationRequest', '20 21', { authoredOn: '2020-12-01', status: 'completed', ...course }],
    ['Flag', '19 20 21 22', { status: 'active' }],
    ['Condition', '20 21 22', { ...onset, abatementString: 'as an adult' }],
    ['Condition', '19 20', { abatementDateTime: '2020', recordedDate: '2022' }],
    ['AllergyIntolerance', '19 20 21 22', { onsetString: 'childhood', recordedDate: '2022' }],
    ['CarePlan', '20 21', { status: 'active', period }],
  ]) {
    const found = [19, 20, 21, 22].filter((year) =>
      isIn(`start=20${year}&end=20${year}`, { resourceType, ...json }),
    )
    t.equal(found.join(' '), years, `${resourceType} ${JSON.stringify(json)}`)
  }
  const recent = {
    resourceType: 'MedicationRequest',
    status: 'completed',
    authoredOn: '2025-06-01',
  }
  t.ok(isIn('start=2025-08', { ...recent, ...course }), 'a course that has just ended')
  const dispenseRequest = { validityPeriod: { end: '2025-06-30' } }
  t.ok(isIn('start=2025-08', { ...recent, ...course, dispenseRequest }), 'beyond its validity')
  t.same(careDatesOf({ resourceType: 'Patient', birthDate: '1970' }, NOW), [])
})

t.test("a bound without a zone means the record's local time", async (t) => {
  const evening = { effectiveDateTime: '2025-03-08T19:30:00-08:00' }
  t.ok(isIn('end=2025-03-08', evening))
  t.notOk(isIn('start=2025-03-09', evening))
  t.ok(isIn('start=2025-03-09T04:30:00+01:00', evening))
})

t.test('a bad range is refused with its cause', async (t) => {
  t.equal(parse('_count=1'), undefined)
  for (const date of ['', 'ge2024', '2025-02-30', '10.03.2025'])
    t.throws(() => parse({ end: date }), { message: /end must be a date/ })
  t.throws(() => parse('start=2020&start=2021'), { message: /start must appear once/ })
  t.throws(() => parse('start=2021&end=2020-12-31'), { message: /not be before start/ })
  t.ok(parse('start=2021-06-01&end=2021'))
})

t.test('a period is in a range exactly if they share a day', async (t) => {
  const day = fc.nat(40).map((n) => new Date(Date.UTC(2024, 1, n)).toISOString().slice(0, 10))
  const span = fc
    .tuple(day, day)
    .map((days) => days.sort())
    .map(([start, end]) => ({ start, end }))
  const property = fc.property(
    span,
    span,
    (range, stay) =>
      isIn(range, { period: stay }) === (stay.start <= range.end && stay.end >= range.start),
  )
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 500 }))
})

t.test('elements of any shape give only dates', async (t) => {
  const name = fc.constantFrom(
    ...'period start end event status clinicalStatus dosage abatementAge authoredOn'.split(' '),
  )
  const value = fc.anything({
    key: name,
    values: [fc.constantFrom('2020', 'x', 1, null)],
    maxDepth: 2,
  })
  const type = fc.constantFrom('Condition', 'MedicationRequest', 'Encounter')
  const property = fc.property(type, fc.dictionary(name, value), (resourceType, json) =>
    careDatesOf({ resourceType, ...json }, NOW).every((date) => /^\d{4}$/.test(date)),
  )
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 500 }))
})

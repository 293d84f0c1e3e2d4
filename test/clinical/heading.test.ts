// The patient's heading, and what real charts showed wrongly on the screen.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { bundleEntries, summarize } from '../../client/summary/index.ts'

const options = { nowMs: Date.UTC(2026, 11, 15) }
const summaryOf = (...all) =>
  summarize(
    all.map((json, at) => ({ json, source: `H${at}`, record: 'r' })),
    options,
  )
const patient = (more) => ({ resourceType: 'Patient', birthDate: '1989-03-02', ...more })
const kindsOf = ({ conflicts }) => conflicts.map(({ kind }) => kind)

t.test('a death before the birth is none', async (t) => {
  const file = new URL('../cases/real-charts/impossible-death.json', import.meta.url)
  const filled = summarize(bundleEntries(JSON.parse(readFileSync(file, 'utf8')), 'H'), options)
  t.strictSame([filled.patient.deathDate, kindsOf(filled)], [null, []], 'a filler')
  const mistyped = summaryOf(patient({ deceasedDateTime: '1926-05-01' }))
  t.strictSame([mistyped.patient.deathDate, kindsOf(mistyped)], [null, ['details']])
  for (const date of ['1989', '1989-03-02', '1989-03-01T23:00:00Z'])
    t.equal(summaryOf(patient({ deceasedDateTime: date })).patient.deathDate, date)
  const twice = ['2020-01-01', '2021-01-01'].map((date) => patient({ deceasedDateTime: date }))
  t.strictSame(kindsOf(summaryOf(...twice)), ['details'])
})

t.test('names are compared as the custodian compares them', async (t) => {
  const named = (family) => patient({ name: [{ given: ['Eva'], family }] })
  t.strictSame(kindsOf(summaryOf(named('Müller'), named('MUELLER'))), [])
  t.strictSame(kindsOf(summaryOf(named('Müller'), named('Meier'))), ['identity'])
})

t.test('only record numbers are shown', async (t) => {
  const numbersOf = (...identifier) => summaryOf(patient({ identifier })).patient.numbers
  const key = { value: 'erXuFYUfucBZaryVksYEcMg3' }
  const ssn = { system: 'http://hl7.org/fhir/sid/us-ssn', value: '999-11-2222' }
  t.strictSame(numbersOf(key, { value: 'Z61' }, { type: { text: 'MRN' }, value: '203' }), ['203'])
  t.strictSame(numbersOf(key, ssn, { value: 'E4' }, { value: 'Z6' }, { value: '9' }), ['E4', 'Z6'])
})

t.test('fillers do not pass for results', async (t) => {
  const result = (code, more) => ({ resourceType: 'Observation', status: 'final', code, ...more })
  const zero = (code) =>
    result({ coding: [{ system: 'http://loinc.org', code }] }, { valueQuantity: { value: 0 } })
  t.match(summaryOf(zero('8867-4')).results[0].text, /may mean not measured/)
  t.notMatch(summaryOf(zero('72514-3')).results[0].text, /not measured/, 'a pain score')
  const { results, notes } = summaryOf(
    result({ text: 'Sputum' }, { valueString: 'Test cancelled, no sample.' }),
  )
  t.strictSame([results.length, notes.length], [0, 1])
})

t.test('the end of a stoma is an operation, as its start is', async (t) => {
  const names = ['Ileostomy', 'Closure of stoma', 'Incision of brain', 'Incision of skin']
  const done = names.map((text) => ({
    resourceType: 'Procedure',
    status: 'completed',
    code: { text },
  }))
  t.strictSame(
    summaryOf(...done)
      .operations.map(({ name }) => name)
      .sort(),
    names.slice(0, 3).sort(),
  )
})

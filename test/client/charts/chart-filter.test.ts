// Narrowing a chart by type, code and date.
import * as fc from 'fast-check'
import t from 'tap'
import { applyFilter, checkFilter } from '../../../client/charts/filter.ts'

const LOINC = 'http://loinc.org'
const item = (name, date, codes = ['718-7'], resourceType = 'Observation', system = LOINC) => ({
  name,
  descriptor: { resourceType, date, codes: codes.map((code) => ({ system, code })) },
})
const names = (items, filter) =>
  applyFilter(items, filter)
    .map(({ name }) => name)
    .join(' ')

t.test('types and codes both hold, and a code system matches in any spelling', async (t) => {
  const items = [
    item('uri', '2020'),
    item('oid', '2020', ['718-7'], 'Observation', 'urn:oid:2.16.840.1.113883.6.1'),
    item('local', '2020', ['718-7'], 'Observation', 'urn:ward'),
    item('report', '2020', ['1', '718-7'], 'DiagnosticReport'),
    { name: 'opaque', descriptor: { codes: [] } },
  ]
  t.equal(names(items, {}), 'uri oid local report opaque')
  t.equal(names(items, { codes: [{ system: 'loinc', code: '718-7' }] }), 'uri oid report')
  t.equal(names(items, { codes: [{ system: 'urn:ward', code: '718-7' }] }), 'local')
  t.equal(names(items, { codes: [{ code: '718-7' }], types: ['observation'] }), 'uri oid local')
  t.equal(names(items, { codes: [{ code: '718' }] }), '')
})

t.test(
  'since compares days as written, and keeps a vague date that may be late enough',
  async (t) => {
    const dates = [
      '2019',
      '2020',
      '2020-05',
      '2020-06',
      '2020-06-14T23:30:00-05:00',
      '2020-06-15T00:10:00+09:00',
      undefined,
      'soon',
    ]
    const items = dates.map((date) => item(date, date))
    t.equal(names(items, { since: '2020-06-15' }), '2020 2020-06 2020-06-15T00:10:00+09:00')
    t.equal(applyFilter(items, { since: '2020' }).length, 5)
  },
)

t.test('latest keeps the newest of each type and code', async (t) => {
  const zones = [
    item('east', '2020-01-02T01:00:00+09:00'),
    item('west', '2020-01-01T20:00:00-05:00'),
  ]
  t.equal(names([...zones, item('undated')], { latest: true }), 'west', 'by instant')
  const spelled = [item('old', '2019'), item('new', '2020', ['718-7'], 'Observation', 'LN')]
  t.equal(
    names([...spelled, item('report', '2001', ['718-7'], 'DiagnosticReport')], { latest: true }),
    'new report',
  )
  t.equal(
    names([item('a', '2020'), item('b', '2020')], { latest: true }),
    'a b',
    'a tie hides nothing',
  )
  const two = [item('both', '2019', ['a', 'b']), item('one', '2020', ['a'])]
  t.equal(names(two, { latest: true }), 'both one')
  t.equal(names(two, { latest: true, codes: [{ code: 'a' }] }), 'one')
})

t.test('filtering each hospital first gives the same as filtering the merged chart', async (t) => {
  const code = fc.constantFrom('a', 'b', 'c')
  const date = fc.constantFrom(undefined, '2019', '2020-03', '2020-03-04', '2021-01-01T10:00:00Z')
  const items = fc.array(
    fc.tuple(date, fc.array(code, { maxLength: 2 })).map(([d, c]) => item('', d, c)),
  )
  const filter = fc.record(
    {
      latest: fc.boolean(),
      since: fc.constant('2020-03-05'),
      codes: fc.array(fc.record({ code }), { minLength: 1 }),
    },
    { requiredKeys: [] },
  )
  const holds = fc.property(items, items, filter, (a, b, f) => {
    const staged = applyFilter([...applyFilter(a, f), ...applyFilter(b, f)], f)
    const once = applyFilter([...a, ...b], f)
    return staged.length === once.length && staged.every((each, i) => each === once[i])
  })
  await t.resolves(fc.assert(holds, { seed: 22, numRuns: 500 }))
})

t.test('an empty list and an impossible date are refused', async (t) => {
  for (const filter of [
    { types: [] },
    { codes: [] },
    { since: '2021-02-30' },
    { since: '1.2.2020' },
    { since: '2020-13' },
  ])
    t.throws(() => checkFilter(filter), { code: 'CLIENT_CALL_INVALID' })
  t.doesNotThrow(() => checkFilter({ since: '2020-02-29' }))
})

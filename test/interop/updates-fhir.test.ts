// Goal: a FHIR write reaches what depends on it, and messages go on with a record that it replaced.
import t from 'tap'
import { resourceEntry, taggerOf } from '../../institution/charts/resource-entry.ts'
import { CurrentChart } from '../../institution/updates/current-chart.ts'
import { planResources } from '../../institution/updates/plan-resources.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { restoreUpdateState } from '../../interop/updates/after-fhir-write.ts'
import { settleWritten } from '../../interop/updates/written.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { adt, at, lines, order, oru, result } from '../helpers/inputs/feed-messages.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'

const cite = (...ids) => ids.map((id) => ({ reference: `Observation/${id}` }))
const report = (status, more = {}) => ({
  resourceType: 'DiagnosticReport',
  id: '1',
  status,
  ...more,
})
const observation = (id, more = {}) => ({
  resourceType: 'Observation',
  id,
  status: 'final',
  valueString: id,
  ...more,
})

async function write(t, chart, ...resources) {
  chart.store(resources)
  chart.store((await settleWritten(resources, chart)).resources)
  t.same((await settleWritten(resources, chart)).resources, [], 'once is enough')
}

function replace(t, chart, type, fields) {
  const [stored] = chart.list(type)
  return write(t, chart, restoreUpdateState({ ...stored, id: 'f00d', meta: {}, ...fields }, stored))
}

t.test('a cancelled report takes its results, but not later or shared ones', async (t) => {
  const chart = new MemoryChart()
  chart.store([
    observation('1', { hasMember: cite('1', '2') }),
    observation('2'),
    observation('3', { issued: '2024-03-03T00:00:00Z' }),
    observation('4'),
    report('final', { result: cite('1', '3', '4') }),
    report('final', { id: '2', result: cite('4') }),
  ])
  await write(t, chart, report('cancelled', { issued: '2024-03-02T00:00:00Z' }))
  t.same(lines(chart, 'Observation'), ['1 cancelled', '2 cancelled', '3 final', '4 final'])
})

t.test('an order in error takes its reports and results, and a revoked one does not', async (t) => {
  const chart = new MemoryChart()
  const basedOn = [{ reference: 'ServiceRequest/1' }]
  chart.store([observation('1'), report('final', { result: cite('1'), basedOn })])
  for (const [status, then] of [
    ['revoked', 'final'],
    ['entered-in-error', 'entered-in-error'],
  ]) {
    await write(t, chart, { resourceType: 'ServiceRequest', id: '1', status })
    t.same(
      [lines(chart, 'Observation'), lines(chart, 'DiagnosticReport')],
      [[`1 ${then}`], [`${then} 1`]],
    )
  }
})

t.test('"no known allergy" ends, whichever format either comes in', async (t) => {
  const clinicalStatus = { coding: [{ code: 'active' }] }
  const routes = [
    (chart, text) => chart.send(adt('A08', 1, {}, `AL1|1||${text}`)),
    (chart, text) =>
      write(t, chart, {
        resourceType: 'AllergyIntolerance',
        id: text,
        clinicalStatus,
        code: { text },
      }),
  ]
  for (const [first, second] of [routes, routes.toReversed(), [routes[1], routes[1]]]) {
    for (const texts of [
      ['NKA', 'EGG'],
      ['EGG', 'NKA'],
    ]) {
      const chart = new MemoryChart()
      await first(chart, texts[0])
      await second(chart, texts[1])
      t.same(lines(chart, 'AllergyIntolerance'), ['EGG active', 'NKA inactive'])
    }
  }
})

t.test('after a FHIR write, a late message loses and a correction wins', async (t) => {
  const chart = new MemoryChart()
  await chart.send(oru(2, order('P'), result('1', 'P')))
  await replace(t, chart, 'Observation', { status: 'final', code: { text: 'Calcium' } })
  await chart.send(oru(3, order('P'), result('2', 'P')))
  t.same(lines(chart, 'Observation'), ['1 final'])
  await chart.send(oru(5, order('C'), result('3', 'C')))
  t.same(lines(chart, 'Observation'), ['3 corrected'])
  await replace(t, chart, 'DiagnosticReport', { status: 'cancelled', identifier: undefined })
  await chart.send(oru(4, order('F'), result('4')))
  t.same(lines(chart, 'Observation'), ['3 cancelled'])
})

t.test('a visit that a FHIR write ended stays ended', async (t) => {
  const chart = new MemoryChart()
  await chart.send(adt('A01', 1, { 44: at(1) }))
  await replace(t, chart, 'Encounter', { status: 'finished' })
  await chart.send(adt('A08', 2, { 3: 'W2' }))
  t.same(lines(chart, 'Encounter'), ['finished W2'])
})

t.test("a record that is changed without its bundle keeps its author's tag", async (t) => {
  const id = crypto.randomUUID()
  const tags = createTagDictionary(new Uint8Array(32))
  const stored = observation('a', { performer: [{ reference: `urn:uuid:${id}` }] })
  const [planned] = planResources([stored], () => 'Observation/a', 'Patient/p', createLabeller())
  const tagsWith = (resolve) => resourceEntry(planned, { tagOf: taggerOf(tags), resolve }).tags
  const first = tagsWith(() => `Practitioner/${id}`)
  const labels = { tags: first, indexes: [[...first.keys()]] }
  const log = { chart: { entries: [{ labels, at: 0, pack: { labels } }] }, head: { revision: 0 } }
  const chart = new CurrentChart({}, { log }, { tags })
  t.notSame(
    tagsWith(() => undefined),
    first,
  )
  t.same(
    tagsWith((reference) => chart.authorOf(reference)),
    first,
  )
})

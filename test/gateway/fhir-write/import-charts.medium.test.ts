// Which chart `$import` gives each line, and at least which level. fhir-write.long.test.ts checks
// that the write then stores exactly that.
import t from 'tap'
import { chartsOf } from '../../../gateway/fhir/import/charts.ts'
import { judgeLines } from '../../../gateway/fhir/import/judge-lines.ts'
import { linesOf, readLines } from '../../../gateway/fhir/import/lines.ts'
import { resourceSelector } from '../../../institution/identity/import-routing.ts'
import { planPart, readPart, sortFiles } from '../../../institution/load/plan-part.ts'
import { SortedExport } from '../../../institution/load/sorted-export.ts'
import { isClosed, packLevel } from '../../../interop/fhir/import/spread.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { chartsOfCommand, tangledExport } from '../../helpers/inputs/tangled-export.ts'

t.setTimeout(0)

async function divide(t, body, labeller = createLabeller()) {
  const options = { labeller, lineBytesMax: 10_000, signal: new AbortController().signal }
  const sorted = new SortedExport()
  t.teardown(() => sorted.close())
  await readLines(ReadableStream.from([body]), sorted, options, (line) => t.fail(`line ${line}`))
  const all = []
  for (const { parts } = await sorted.finish(); all.length < parts;) {
    const part = await sorted.part(all.length)
    all.push(chartsOf(part.stage, await judgeLines(sorted, linesOf(sorted, part), options)))
  }
  return {
    charts: all.flatMap(({ charts }) => charts),
    unclear: all.flatMap(({ unclear }) => unclear),
    dropped: await sorted.countDropped(),
  }
}

t.test('a generated export gets the charts and levels of `record put`', async (t) => {
  const { resources, body } = await tangledExport(114, bySize({ usual: 40, full: 500 }))
  // Whether a Binary is missing is for the write to say, since it may be stored already.
  const labeller = { ...createLabeller(), judgeMissingAttachment: () => labeller.judgeLabels({}) }
  const expected = [...(await chartsOfCommand(body, labeller))].flatMap(([patient, chart]) =>
    chart.map((each) => {
      const floor = isClosed(packLevel(each)) ? packLevel(each) : 0
      return `Patient/${patient} ${each.resourceType}/${each.id} ${floor}`
    }),
  )
  const { charts, unclear } = await divide(t, body, labeller)
  const found = charts
    .filter(([first]) => first.patient !== undefined)
    .flatMap((chart) =>
      chart.map(({ name, floor }) => {
        // The write adds the Patient's label to her copy of a drug.
        const level = name.startsWith('Medication/') ? floor | chart[0].floor : floor
        return `${chart[0].patient} ${name} ${level}`
      }),
    )
  t.ok(expected.length > resources.length / 2)
  t.same([...new Set(found).symmetricDifference(new Set(expected))], [])
  const reported = new Set([...charts.flat(), ...unclear].map(({ number }) => number))
  t.equal(reported.size, resources.length, 'every line is written or refused')
})

t.test('repeats, unreadable Patients and lines that the catalogue must not get', async (t) => {
  const person = {
    resourceType: 'Patient',
    identifier: [{ system: 'urn:mrn', value: 'M1' }],
    birthDate: '1980',
  }
  const about = (id) => ({ resourceType: 'Condition', id, subject: { reference: `Patient/${id}` } })
  const lines = [
    { ...person, id: 'a' },
    { ...person, id: 'b' },
    { resourceType: 'patient', id: 'c' },
    ...['a', 'b', 'c'].map(about),
    { resourceType: 'Practitioner', id: 'd' },
    { resourceType: 'Practitioner', id: 'd' },
    {
      resourceType: 'Medication',
      extension: [{ url: 'urn:mixed-for', valueReference: { reference: 'Condition/a' } }],
    },
    {
      ...about('c'),
      resourceType: 'Media',
      status: 'completed',
      content: { url: 'Binary/stored' },
    },
  ]
  const { charts, unclear, dropped } = await divide(
    t,
    Buffer.from(lines.map((each) => JSON.stringify(each)).join('\n')),
  )
  const numbers = (some) => some.map(({ number }) => number).join()
  t.same(charts.map(numbers), ['7', '1,4', '2,5', '3,6,10'])
  t.same([numbers(unclear), dropped], ['9', 1])
  t.has(charts[3][2], { floor: 0, hasItsFiles: false }, 'the write looks for the file')
})

const ndjson = (lines) => Buffer.from(lines.map((each) => JSON.stringify(each)).join('\n'))
const measuredBy = (patient, device) => ({
  resourceType: 'Observation',
  id: patient,
  status: 'final',
  code: { text: 'Pulse' },
  subject: { reference: `Patient/${patient}` },
  device: { reference: device },
})

t.test('a chain of lines that name no patient finds its chart in either order', async (t) => {
  const metric = { type: { text: 'Pulse' }, category: 'measurement' }
  const lines = [
    { resourceType: 'Device', id: 'd' },
    { resourceType: 'DeviceMetric', id: 'm', ...metric, source: { reference: 'Device/d' } },
    measuredBy('a', 'DeviceMetric/m'),
    { resourceType: 'Patient', id: 'a' },
  ]
  for (const order of [lines, lines.toReversed()]) {
    const { charts } = await divide(t, ndjson(order))
    t.same(
      charts.map(({ length }) => length),
      [4],
    )
  }
})

async function chartsOfFirstLoad(t, body) {
  const sorted = new SortedExport()
  t.teardown(() => sorted.close())
  const judges = { labeller: createLabeller(), validator: await loadValidator(), warn() {} }
  await sortFiles(
    [{ name: 'a.ndjson', open: () => ReadableStream.from([body]) }],
    sorted,
    judges.warn,
  )
  const { parts } = await sorted.finish()
  const charts = []
  for (let at = 0; at < parts; at++) {
    const plan = planPart(readPart(sorted, await sorted.part(at)), judges)
    const own = plan.patients.filter((each) => plan.countOf(each) > 0)
    charts.push(...own.map((patient) => resourceSelector(plan, true)({ patient })))
  }
  return charts
}

t.test('every route copies what patients share, and nothing that may be of one', async (t) => {
  const file = (id, text, more) => ({
    resourceType: 'Binary',
    id,
    contentType: 'text/plain',
    data: btoa(text),
    ...more,
  })
  const ids = [...'abcdefghijk']
  const body = ndjson([
    { resourceType: 'Device', id: 'rack' },
    { resourceType: 'Device', id: 'unit', parent: { reference: 'Device/rack' } },
    file('leaflet', 'Drink water.'),
    file('pinned', 'Walks well.', { securityContext: { reference: 'DocumentReference/a' } }),
    file('reused', 'Eats well.', { meta: { versionId: '1' } }),
    file('reused', 'Sleeps well.', { meta: { versionId: '2' } }),
    ...ids.flatMap((id) => [
      { resourceType: 'Patient', id },
      measuredBy(id, 'Device/unit'),
      {
        resourceType: 'DocumentReference',
        id,
        status: 'current',
        subject: { reference: `Patient/${id}` },
        content: ['leaflet', 'pinned', 'reused'].map((each) => ({
          attachment: { url: `Binary/${each}` },
        })),
      },
    ]),
  ])
  const routes = {
    import: (await divide(t, body)).charts.map((chart) =>
      chart.map(({ name }) => ({ id: name.split('/')[1] })),
    ),
    command: [...(await chartsOfCommand(body, createLabeller())).values()],
    'first load': await chartsOfFirstLoad(t, body),
  }
  const expected = ids.map((id) => `${id},${id},${id},leaflet,rack,unit`)
  const listOf = (chart) =>
    chart
      .map(({ id }) => id)
      .sort()
      .join()
  for (const [route, charts] of Object.entries(routes))
    t.same(charts.map(listOf).sort(), expected, route)
})

t.test('a shared analyser does not close a record whose file may be stored', async (t) => {
  const subject = { reference: 'Patient/a' }
  const lines = [
    { resourceType: 'Media', status: 'completed', subject, content: { url: 'Binary/stored' } },
    { resourceType: 'Device', id: 'd' },
    ...['a', 'b'].flatMap((id) => [{ resourceType: 'Patient', id }, measuredBy(id, 'Device/d')]),
  ]
  const { charts } = await divide(t, ndjson(lines))
  t.has(
    charts.flat().find(({ number }) => number === 1),
    { floor: 0, hasItsFiles: false },
  )
})

t.test("a missing file closes what cites it through another patient's line", async (t) => {
  const subject = { reference: 'Patient/a' }
  const derived = (patient, reference) => ({
    ...measuredBy(patient),
    device: undefined,
    derivedFrom: [{ reference }],
  })
  const lines = [
    derived('a', 'Observation/b'),
    derived('b', 'Media/m'),
    { resourceType: 'Media', id: 'm', status: 'completed', subject, content: { url: 'Binary/x' } },
    ...['a', 'b'].map((id) => ({ resourceType: 'Patient', id })),
  ]
  const { charts } = await divide(t, ndjson(lines))
  t.ok(isClosed(charts.flat().find(({ number }) => number === 1).floor))
})

// What a rereading of the originals changes in a chart, without a network.
import t from 'tap'
import { convertAgain } from '../../custodian/updates/reread/originals.ts'
import { isOriginal } from '../../institution/tombstones/fingerprints.ts'
import { EDGE_CASES } from '../helpers/inputs/ccda.ts'
import { CROSSING_CASES, isMet, patientOf } from '../helpers/inputs/crossing-cases.ts'
import { al1, chartLines, registration } from '../helpers/inputs/departments.ts'
import { sent } from '../helpers/inputs/feed-messages.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { releasedFeed, rereadInMemory, resourcesIn } from '../helpers/worlds/reread.ts'
import { bySize } from '../helpers/runner/size.ts'
import { simulate } from '../hospital/model/hospital.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const NOTHING = { changes: [], left: [] }
t.setTimeout(0)

function released(name) {
  const chart = new MemoryChart()
  for (const { resources } of releasedFeed(name)) chart.store(resources)
  return chart
}

t.test('a chart of release 0.3.0 becomes right, once, and keeps its ids', async (t) => {
  for (const { name, expectations } of CROSSING_CASES) {
    if (/visit-moved|truncated-name|patient-list|everything-dates/.test(name)) continue
    const chart = released(name)
    const isRight = () => expectations.every((each) => isMet(each, resourcesIn(chart)))
    t.notOk(isRight(), `${name} was wrong`)
    const { changes } = await rereadInMemory(chart)
    t.ok(isRight(), name)
    t.equal(
      changes.some((each) => each.startsWith('add')),
      /addendum|catch-all|appointment|problem/.test(name),
    )
    t.same(await rereadInMemory(chart), NOTHING)
  }
})

t.test('an entry of a document keeps its id, although that comes from its content', async (t) => {
  const chart = released('document')
  t.same((await rereadInMemory(chart)).changes, ['update Observation'])
  t.match(chart.list('Observation'), [{ specimen: { display: 'Cord blood' } }])
  t.same(await rereadInMemory(chart), NOTHING)
})

t.test(
  `rereading changes nothing that today's rules made (seed ${SEED})`,
  { timeout: 0 },
  async (t) => {
    const feeds = [[EDGE_CASES]]
    for (const { messages } of simulate(SEED, bySize({ usual: 300, full: 10_000 }))) {
      const texts = messages
        .filter((each) => !each.isTraining && each.text.startsWith('MSH'))
        .map(({ text }) => text)
      feeds.push(...Map.groupBy(new Set(texts), patientOf).values())
    }
    t.ok(feeds.length > 5)
    for (const [at, feed] of feeds.entries()) {
      const senders = [{ snapshots: at % 3 === 1 }]
      const chart = new MemoryChart(senders)
      await chart.send(...feed)
      t.same(await rereadInMemory(chart, senders), NOTHING, `feed ${at}`)
    }
  },
)

t.test('no closed line, half or piece returns inside a joined record', async (t) => {
  for (const name of ['shorter-correction', 'vital-signs', 'pdf-in-pieces', 'addendum-alone']) {
    for (const part of resourcesIn(released(name))) {
      if (!/Observation|Document/.test(part.resourceType) || isOriginal(part)) continue
      const chart = released(name)
      chart.records.delete(`${part.resourceType}/${part.id}`)
      t.same(await rereadInMemory(chart), { changes: [], left: ['closed'] }, name)
    }
  }
})

t.test('a later message continues the corrected record', async (t) => {
  const chart = released('shorter-correction')
  await rereadInMemory(chart)
  const { input } = releasedFeed('shorter-correction').at(-1)
  await chart.send(input.replaceAll('2025030311', '2025030312').replace('6 mm', '9 mm'))
  const valid = chart.list('Observation').filter(({ status }) => status !== 'entered-in-error')
  t.same(
    valid.map(({ valueString }) => /\d mm/.exec(valueString)[0]),
    ['9 mm'],
  )
  t.same(await rereadInMemory(chart), NOTHING)
})

t.test('"no known allergy" stays ended by an allergy from another route', async (t) => {
  const chart = new MemoryChart()
  chart.store([{ resourceType: 'AllergyIntolerance', id: 'a', code: { text: 'Penicillin' } }])
  await chart.send(registration('A08', 1, {}, al1('', '', 'NKA^No known allergies')))
  chart.records.delete('AllergyIntolerance/a')
  await rereadInMemory(chart)
  t.same(chartLines(chart, 'AllergyIntolerance'), ['inactive'])
})

t.test("a clinician's id neither joins appointments nor changes on rereading", async (t) => {
  const chart = new MemoryChart()
  const booking = (n) =>
    sent('SIU^S12', n, `SCH||A${n}|||||||||^^30^2024032${n}0900`, 'AIP|1||7^Reyes')
  await chart.send(booking(1), booking(2), booking(1))
  t.same(
    chart.list('Appointment').map(({ participant }) => participant[1].actor.identifier.value),
    ['7', '7'],
  )
  t.same(await rereadInMemory(chart), NOTHING)
})

t.test("it does not guess a sender's settings", async (t) => {
  const [{ input }] = releasedFeed('vital-signs')
  const senders = [{ client: 'ward', timeZone: 'Asia/Tokyo' }]
  const chart = new MemoryChart([{ timeZone: 'Asia/Tokyo' }])
  await chart.send(input.replace('-0500', ''))
  const convert = (settings, ...clients) =>
    convertAgain(
      resourcesIn(chart).find(isOriginal),
      { writer: 'Ward 4', writerAccount: 'ab' },
      { senders: settings, clients: new Map(clients) },
    )
  t.equal(convert([]), 'settings')
  t.equal(convert(senders), 'client')
  t.has(convert(senders, ['Ward 4', 'ward']), { sender: { timeZone: 'Asia/Tokyo' } })
  t.same(await rereadInMemory(released('vital-signs'), [{ snapshots: true }]), {
    changes: [],
    left: ['settings'],
  })
})

// Goal: each dispense is charted once and truly, and a ward's order is told from one to take home.
import * as fc from 'fast-check'
import t from 'tap'
import { describeValue } from '../../clinical/facts.ts'
import { summarize } from '../../clinical/summary/summarize.ts'
import { releasedForms } from '../../interop/updates/identity-form.ts'
import { adt, at, sent } from '../helpers/inputs/feed-messages.ts'
import { convert, segment } from '../helpers/inputs/hl7v2.ts'
import { NARROW, partsWith, WIDE } from '../helpers/inputs/scoped-parts.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'
import { rereadInMemory, resourcesIn } from '../helpers/worlds/reread.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const DRUG = 'WARF^Warfarin^L'
const VISIT = segment('PV1', { 2: 'I', 19: 'V1' })
const ENCODED = [segment('RXE', { 2: DRUG, 3: '1', 5: 'TAB', 25: '5', 26: 'mg' }), 'TQ1|1||QD']

const orc = (control, more = {}) => segment('ORC', { 1: control, 2: 'P1', ...more })
const rxd = (more = {}) =>
  segment('RXD', { 1: '1', 2: DRUG, 3: at(9), 4: '28', 5: 'TAB', 7: 'RX1', ...more })
const rds = (hour, control, ...segments) =>
  sent('RDS^O13', hour, VISIT, orc(control), ...ENCODED, ...segments)
const rde = (hour, control, more) => sent('RDE^O11', hour, VISIT, orc(control, more), ...ENCODED)

async function chartOf(...messages) {
  const chart = new MemoryChart()
  for (const message of messages) await chart.send(message)
  return chart
}
const ofType = (chart, type) => resourcesIn(chart).filter((each) => each.resourceType === type)
const statusesOf = (chart, type) => ofType(chart, type).map(({ status }) => status)
const dispenseOf = (...segments) => convert(rds(9, 'RE', ...segments)).one('MedicationDispense')

t.test('a dispense has its drug, amount, time, order and dosage', async (t) => {
  const dispense = dispenseOf(rxd({ 9: 'With food' }))
  t.match(dispense, {
    status: 'completed',
    medicationCodeableConcept: { coding: [{ code: 'WARF' }] },
    quantity: { value: 28, unit: 'TAB' },
    whenHandedOver: '2024-03-01T09:00:00+01:00',
    authorizingPrescription: [{ identifier: { value: 'P1' } }],
    note: [{ text: 'With food' }],
  })
  t.equal(describeValue(dispense), '1 TAB once a day, strength 5 mg')
})

t.test("another product never gets the order's dose", async (t) => {
  t.equal(
    describeValue(dispenseOf(rxd({ 16: '5', 17: 'MG' }))),
    '1 TAB once a day, strength 5 MG',
    'the same strength',
  )
  for (const other of [{ 16: '1', 17: 'mg' }, { 2: 'WARF^Warfarin 1 mg^L' }, { 2: 'COU^Coumadin' }])
    t.notMatch(describeValue(dispenseOf(rxd(other))), /1 TAB|5 mg/, JSON.stringify(other))
  t.match(describeValue(dispenseOf(rxd({ 16: '1', 17: 'mg' }))), /strength 1 mg/)
})

t.test('a cancellation reaches its dispense, and a credit leaves it', async (t) => {
  const cancelled = await chartOf(rds(9, 'RE', rxd()), rds(10, 'OC', rxd()))
  t.same(statusesOf(cancelled, 'MedicationDispense'), ['cancelled'])
  const credited = await chartOf(rds(9, 'RE', rxd()), rds(10, 'RE', rxd({ 4: '-2' })))
  t.same(statusesOf(credited, 'MedicationDispense'), ['completed', 'cancelled'])
})

t.test('a dispense can discontinue its order, and never reopens it', async (t) => {
  const stopped = await chartOf(rde(7, 'NW'), rds(9, 'DC', rxd()))
  t.same(statusesOf(stopped, 'MedicationRequest'), ['stopped'])
  const late = await chartOf(rde(7, 'NW'), rde(8, 'DC'), rds(9, 'NW', rxd()))
  t.same(statusesOf(late, 'MedicationRequest'), ['stopped'])
})

t.test(`each fill is one record, however often it is sent (seed ${SEED})`, async (t) => {
  const fill = fc.record({ 1: fc.constantFrom('1', '2'), 3: fc.constantFrom(at(1), at(2), at(3)) })
  for (const fills of await fc.sample(fc.array(fill, { minLength: 1 }), {
    seed: SEED,
    numRuns: 15,
  })) {
    const chart = await chartOf(...fills.map((each, nth) => rds(nth + 4, 'RE', rxd(each))))
    const distinct = new Set(fills.map((each) => JSON.stringify(each)))
    t.equal(ofType(chart, 'MedicationDispense').length, distinct.size)
  }
})

t.test('a reread charts the message that release 0.5.0 kept as a document', async (t) => {
  const chart = new MemoryChart()
  const { resources } = convert(rds(9, 'RE', rxd()))
  const stored = resources.filter(({ resourceType }) => resourceType !== 'MedicationDispense')
  chart.store(stored.map((each) => releasedForms(each).get('0.5.0')))
  t.same(await rereadInMemory(chart), {
    changes: ['add MedicationDispense', 'link DocumentReference'],
    left: [],
  })
  await chart.send(rds(11, 'RE', rxd()))
  t.equal(ofType(chart, 'MedicationDispense').length, 1, 'a resend makes no second record')
})

t.test('a sender without the scope for dispenses is not refused', async (t) => {
  const isCharted = async (scope) => (await partsWith(scope, rds(9, 'RE', rxd())))[0].isCharted
  t.equal(await isCharted(NARROW), false)
  t.equal(await isCharted(WIDE), true)
})

t.test("a ward's order ends with its stay, and a prescription to take home goes on", async (t) => {
  async function currentAfterStay(...orders) {
    const chart = await chartOf(
      adt('A01', 6, { 44: at(6) }),
      ...orders,
      adt('A03', 20, { 44: at(6), 45: at(20) }),
    )
    const entries = resourcesIn(chart).map((json) => ({ source: 'city', record: json.id, json }))
    return summarize(entries, { nowMs: Date.parse('2024-03-10') }).medicines
  }
  t.same(await currentAfterStay(rde(7, 'NW', { 29: 'I' })), [])
  const [home] = await currentAfterStay(rde(7, 'NW', { 29: 'O^Outpatient Order^HL70482' }))
  t.notMatch(home.text, /stay/)
  const paused = [rde(7, 'NW', { 29: 'O' }), rde(8, 'HD', { 29: 'I' }), rde(9, 'RL')]
  t.equal((await currentAfterStay(...paused)).length, 1, 'a hold does not change the type')
})

// The rules of drug tracing, with events that go through the gateway's check and then the contract.
import t from 'tap'
import { balanceOf } from '../../contracts/coin/movements.ts'
import { orders } from '../../contracts/drugs/tables.ts'
import { idOf } from '../../add-ons/drugs/gateway/codes.ts'
import { holdersOf } from '../../add-ons/drugs/gateway/recalls.ts'
import { eventsOf } from '../../add-ons/drugs/gateway/trace.ts'
import { toHex } from '../../primitives/bytes.ts'
import { orderId, textHash } from '../../primitives/calls/drugs.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import {
  box,
  CLINIC,
  commission,
  DAY_MS,
  destroy,
  dispense,
  DrugWorld,
  gln,
  GTIN,
} from '../helpers/worlds/drug-world.ts'
import {
  lotOf,
  MAKER,
  observe,
  pack,
  PHARMACY,
  receive,
  sampleSettings,
  ship,
} from '../helpers/worlds/drug-world.ts'
import { unit, unpack, WHOLESALER } from '../helpers/worlds/drug-world.ts'
import { setFeature } from '../helpers/worlds/features.ts'

const [a, b, c] = ['a', 'b', 'c'].map((serial) => unit(serial))
const many = (count, prefix = '') => Array.from({ length: count }, (_, at) => unit(prefix + at))
const holder = (member, held, outgoing = 0, incoming = 0) => ({ member, held, outgoing, incoming })
const COLD = { gtin: BigInt(GTIN), name: bytes32('name'), range: { min: 20n, max: 80n } }

async function started() {
  const world = new DrugWorld()
  world.send(MAKER, 'product', COLD)
  await world.capture(MAKER, commission([a, b, c]))
  return world
}

t.test('a refusal names the event and the field', async (t) => {
  const world = await started()
  await world.capture(MAKER, pack(box(1), [a]), ship([b], PHARMACY))
  const nowMs = Number(world.timeMs)
  for (const [member, event, code, field] of [
    [MAKER, commission([unit('d'), a]), 'DRUG_EXISTS', 'epcList[1]'],
    [MAKER, commission([unit('d')], 'L', '2031-01-01'), 'DRUG_LOT_MISMATCH', 'ilmd'],
    [MAKER, commission([unit('d', '09521003000015')]), 'DRUG_NOT_OWNER', 'epcList[0]'],
    [WHOLESALER, commission([unit('d')]), 'DRUG_ROLE_INVALID', 'bizStep'],
    [WHOLESALER, commission([box(2)]), 'DRUG_NOT_OWNER', 'epcList[0]'],
    [MAKER, pack(box(2, WHOLESALER), [c]), 'DRUG_NOT_OWNER', 'parentID'],
    [MAKER, ship([c, unit('d')], PHARMACY), 'DRUG_UNKNOWN', 'epcList[1]'],
    [MAKER, ship([a], PHARMACY), 'DRUG_PACKED', 'epcList[0]'],
    [MAKER, ship([b], CLINIC), 'DRUG_OUT_OF_ORDER', 'epcList[0]'],
    [MAKER, ship([c], 9), 'DRUG_PARTNER_UNKNOWN', 'destinationList'],
    [MAKER, { ...ship([c], CLINIC), timeMs: 5 }, 'DRUG_TIME_INVALID', 'eventTime'],
    [MAKER, { ...ship([c], CLINIC), timeMs: nowMs + 400_000 }, 'DRUG_TIME_INVALID', 'eventTime'],
    [MAKER, unpack(box(1), [c]), 'DRUG_CONTAINER_INVALID', 'childEPCs[0]'],
    [MAKER, dispense([c]), 'DRUG_ROLE_INVALID', 'bizStep'],
    [MAKER, receive([b], gln(PHARMACY)), 'DRUG_NOT_OWNER', 'bizLocation'],
    [MAKER, receive([b]), 'DRUG_NOT_HOLDER', 'epcList[0]'],
    [CLINIC, receive([b], gln(CLINIC)), 'DRUG_NOT_HOLDER', 'epcList[0]'],
    [CLINIC, destroy([c]), 'DRUG_NOT_HOLDER', 'epcList[0]'],
    [CLINIC, observe([b], 300), 'DRUG_NOT_HOLDER', 'epcList[0]'],
    [PHARMACY, receive([c]), 'DRUG_OUT_OF_ORDER', 'epcList[0]'],
    [PHARMACY, dispense([b]), 'DRUG_OUT_OF_ORDER', 'epcList[0]'],
  ])
    await t.rejects(
      world.capture(member, event),
      { code, details: { event: 1, field } },
      `${event.step}: ${code}`,
    )
  await t.rejects(world.capture(MAKER, destroy([c]), ship([c], CLINIC)), { details: { event: 2 } })
  t.equal(world.item(c).state, 'held', 'the good event of a refused document is not recorded')
  await world.capture(MAKER, receive([b], gln(MAKER)))
  t.match(world.item(b), { state: /^held$/, holder: MAKER }, 'a shipper can take a shipment back')
})

t.test('the contract itself refuses a whole call, and ignores a repeat', async (t) => {
  const world = await started()
  const [{ steps }] = await world.plan(MAKER, world.events(destroy([a]), ship([b], CLINIC)))
  const [{ steps: rival }] = await world.plan(MAKER, world.events(destroy([b])))
  const before = world.rows()
  t.equal(world.send(CLINIC, 'record', { steps }), 'DRUG_NOT_HOLDER')
  t.equal(world.send(MAKER, 'record', { steps: [...steps, ...rival] }), 'DRUG_OUT_OF_ORDER')
  t.equal(world.send(MAKER, 'record', { steps: [{ ...steps[0], offset: 1 }] }), 'DRUG_PART_INVALID')
  const person = world.enroll(MAKER, 'clinician', 'clerk')
  t.equal(world.call(person, 'drugs', 'record', { steps }).code, 'DRUG_ROLE_INVALID')
  t.equal(world.send(WHOLESALER, 'product', COLD), 'DRUG_ROLE_INVALID')
  t.same(world.rows(), before)
  t.equal(world.send(MAKER, 'record', { steps }), 'OK')
  const after = world.rows()
  t.notSame(after, before)
  t.equal(world.send(MAKER, 'record', { steps }), 'OK')
  t.same(world.rows(), after)
  setFeature(world, 'drugs', world.settings, false)
  t.equal(world.send(MAKER, 'record', { steps }), 'FEATURE_OFF')
})

t.test('a recall lists the holders, and leaves only return and destruction', async (t) => {
  const world = await started()
  await world.move([a], MAKER, PHARMACY)
  await world.capture(MAKER, pack(box(1), [b]), pack(box(2), [box(1)]), ship([box(2)], CLINIC))
  t.equal(world.recall('L', PHARMACY), 'DRUG_ROLE_INVALID')
  t.equal(world.recall('M'), 'DRUG_UNKNOWN')
  t.equal(world.recall('L', WHOLESALER), 'OK', 'a regulator may recall')
  t.same(holdersOf(world.reader, lotOf('L')), [
    holder(MAKER, 1, 1),
    holder(PHARMACY, 1),
    holder(CLINIC, 0, 0, 1),
  ])
  await world.capture(CLINIC, receive([box(2)]))
  const code = 'DRUG_RECALLED'
  await t.rejects(world.capture(CLINIC, ship([box(2)], PHARMACY)), { code })
  await t.rejects(world.capture(PHARMACY, dispense([a])), { code })
  await t.rejects(world.capture(MAKER, commission([unit('d')])), { code })
  await world.move([box(2)], CLINIC, MAKER)
  await world.capture(PHARMACY, destroy([a]))
  t.same(holdersOf(world.reader, lotOf('L')), [holder(MAKER, 2)])
})

t.test('each verdict, and the end of the expiry day', async (t) => {
  const world = await started()
  await world.move([a, b], MAKER, PHARMACY)
  await world.capture(PHARMACY, dispense([a]))
  await world.capture(MAKER, destroy([c]))
  t.equal(world.verdict({ ...b, lot: 'L', expiry: '2030-12-31' }, { heldBy: PHARMACY }), 'genuine')
  t.equal(world.verdict({ ...b, lot: 'M' }), 'duplicate: other lot')
  t.equal(world.verdict({ ...b, expiry: '2031-12-31' }), 'duplicate: other expiry')
  t.equal(world.verdict(b, { heldBy: CLINIC }), 'duplicate: elsewhere')
  t.equal(world.verdict(c), 'duplicate: destroyed')
  t.equal(world.verdict(a), 'already dispensed')
  t.equal(world.verdict(a, { isYours: true }), 'genuine')
  world.block([], BigInt(Date.parse('2031-01-01')) - 1n - world.timeMs)
  t.equal(world.verdict(b), 'genuine')
  world.block([])
  t.equal(world.verdict(b), 'expired')
  await t.rejects(world.capture(PHARMACY, dispense([b])), { code: 'DRUG_EXPIRED' })
  await t.rejects(world.capture(PHARMACY, ship([b], CLINIC)), { code: 'DRUG_EXPIRED' })
  t.equal(world.send(CLINIC, 'report', { item: idOf(b) }), 'OK')
  t.equal(world.verdict(b), 'duplicate: reported')
  world.recall('L')
  t.equal(world.verdict(a, { isYours: true }), 'recalled')
})

t.test("a unit's trace has its containers' events only while it was in them", async (t) => {
  const world = await started()
  const events = world.events(
    pack(box(1), [a, b]),
    pack(box(2), [box(1)]),
    pack(box(2), [c]),
    observe([box(2)], 50),
    unpack(box(2), [box(1)]),
    ship([box(2)], CLINIC),
    unpack(box(1), [a]),
    ship([box(1)], CLINIC),
    destroy([a]),
  )
  await world.capture(MAKER, ...events)
  const named = ({ event, depth }) =>
    `${events.findIndex(({ hash }) => toHex(hash) === toHex(event))} ${depth}`
  t.same(eventsOf(world.reader, idOf(a)).map(named), [
    '-1 0',
    '0 0',
    '1 1',
    '3 2',
    '4 1',
    '6 0',
    '8 0',
  ])
  t.same(eventsOf(world.reader, idOf(c)).map(named), ['-1 0', '2 0', '3 1', '5 1'])
})

t.test('a case with a serialised GTIN is not counted as a unit', async (t) => {
  const world = await started()
  await world.capture(MAKER, pack(c, [a, b]))
  t.same(holdersOf(world.reader, lotOf('L')), [holder(MAKER, 2)])
  await world.move([c], MAKER, PHARMACY)
  await t.rejects(world.capture(PHARMACY, dispense([c])), { code: 'DRUG_CONTAINER_INVALID' })
  await t.rejects(world.capture(PHARMACY, unpack(c), pack(a, [b])), {
    code: 'DRUG_CONTAINER_INVALID',
  })
})

t.test('an order pays on receipt of enough good units, and otherwise waits', async (t) => {
  const world = await started()
  setFeature(world, 'coin', sampleSettings('coin'))
  const purchase = { buyer: PHARMACY, amount: 100n, reference: bytes32('wire') }
  t.equal(world.call(world.institution(1), 'coin', 'confirmPurchase', purchase).code, 'OK')
  const coins = () =>
    [PHARMACY, MAKER].map((member) => balanceOf(world.reader, world.institution(member).account))
  const place = (number, quantity, amount = 10n) =>
    world.send(PHARMACY, 'order', {
      number: textHash(number),
      seller: MAKER,
      gtin: BigInt(GTIN),
      quantity,
      amount,
      days: 2,
    })
  const po = (id) => ({ transactions: [{ type: 'po', id }] })
  const order = (id) => ({ order: orderId(PHARMACY, textHash(id)) })

  t.same(
    [place('one', 2), place('one', 2), place('big', 1, 91n)],
    ['OK', 'COIN_REFERENCE_USED', 'COIN_BALANCE_LOW'],
  )
  await world.move([a], MAKER, PHARMACY, po('one'))
  t.same(coins(), [90n, 0n], 'a short delivery pays nothing')
  await world.move([b], MAKER, PHARMACY, po('one'))
  t.same(coins(), [90n, 10n])
  t.equal(world.send(PHARMACY, 'accept', order('one')), 'DRUG_ORDER_CLOSED')

  place('warm', 1)
  await world.capture(MAKER, observe([c], 81), pack(box(1), [c]))
  await world.move([box(1)], MAKER, PHARMACY, po('warm'))
  t.match(world.reader.get(orders, order('warm').order), { received: 0, spoiled: 1 })
  t.same(coins(), [80n, 10n], 'a clean container does not hide a flagged unit')
  t.equal(world.send(MAKER, 'accept', order('warm')), 'DRUG_ORDER_CLOSED')
  t.equal(world.send(PHARMACY, 'accept', order('warm')), 'OK')

  place('late', 1)
  t.equal(world.send(PHARMACY, 'refund', order('late')), 'DRUG_ORDER_RUNNING')
  world.block([], 2n * DAY_MS)
  t.equal(world.send(CLINIC, 'refund', order('late')), 'DRUG_ORDER_CLOSED')
  t.equal(world.send(PHARMACY, 'refund', order('late')), 'OK')
  t.same(coins(), [80n, 20n])
})

t.test('a large document goes in parts, and resumes after any of them', async (t) => {
  const world = new DrugWorld()
  const units = many(600)
  const events = world.events(
    commission(units),
    pack(box(1), units),
    unpack(box(1)),
    ship(units, CLINIC),
  )
  let calls = 0
  for (let next; (next = (await world.plan(MAKER, events))[0]); calls++)
    t.equal(world.send(MAKER, 'record', { steps: next.steps }), 'OK')
  t.ok(calls >= 10)
  t.same(holdersOf(world.reader, lotOf('L')), [holder(MAKER, 0, 600), holder(CLINIC, 0, 0, 600)])
})

t.test('containers are bounded, and the fullest calls fit the lowest cost limit', async (t) => {
  const world = new DrugWorld()
  const boxes = Array.from({ length: 256 }, (_, at) => box(at))
  const lots = Array.from({ length: 32 }, (_, at) => many(256, `${at}-`))
  await world.capture(
    MAKER,
    ...lots.map((units, at) => commission(units, `L${at}`)),
    commission([a]),
  )
  await world.capture(
    MAKER,
    ...boxes.map((each, at) =>
      pack(
        each,
        lots.map((units) => units[at]),
      ),
    ),
  )
  await world.move(boxes, MAKER, CLINIC)
  await world.move([a], MAKER, CLINIC)
  const code = 'DRUG_TOO_LARGE'
  await t.rejects(world.capture(CLINIC, pack(boxes[0], [a])), { code })
  await world.capture(CLINIC, ...[1, 2, 3].map((at) => pack(boxes[at], [boxes[at - 1]])))
  await t.rejects(world.capture(CLINIC, pack(boxes[4], [boxes[3]])), { code })
})

t.test(
  "a supplier's excursion, repeated, does not flag units that were packed later",
  async (t) => {
    const world = await started()
    await world.capture(MAKER, pack(box(1), [a]))
    const [warm] = world.events(observe([box(1)], 81))
    await world.capture(MAKER, warm, unpack(box(1)), pack(box(1), [b]), ship([box(1)], PHARMACY))
    await world.capture(PHARMACY, warm, receive([box(1)], gln(PHARMACY)))
    const flagged = (item) => world.item(item).contents[0].flagged
    t.same([a, b].map(flagged), [1, 0])
  },
)

t.test('a case that was delivered empty, and again when filled, can be unpacked', async (t) => {
  const world = await started()
  setFeature(world, 'coin', sampleSettings('coin'))
  const purchase = { buyer: MAKER, amount: 1n, reference: bytes32('wire') }
  world.call(world.institution(1), 'coin', 'confirmPurchase', purchase)
  const number = textHash('po')
  const terms = { seller: WHOLESALER, gtin: BigInt(GTIN), quantity: 9, amount: 1n, days: 2 }
  t.equal(world.send(MAKER, 'order', { number, ...terms }), 'OK')
  const buyBack = async (item) => {
    await world.move([item], MAKER, WHOLESALER)
    await world.move([item], WHOLESALER, MAKER, { transactions: [{ type: 'po', id: 'po' }] })
  }
  await buyBack(a)
  const other = unit('other')
  await world.capture(MAKER, commission([other], 'M'), pack(a, [other]), pack(box(1), [a, b]))
  await buyBack(box(1))
  await world.capture(MAKER, unpack(box(1)), ship([a, b], WHOLESALER))
  t.equal(world.reader.get(orders, orderId(MAKER, number)).received, 0)
})

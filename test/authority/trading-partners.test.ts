// No trading partner can wrong another with a report, a return or an event hash.
import t from 'tap'
import { balanceOf } from '../../contracts/coin/movements.ts'
import { eventAt, eventBy } from '../../contracts/drugs/events.ts'
import { orders } from '../../contracts/drugs/tables.ts'
import { idOf } from '../../add-ons/drugs/gateway/codes.ts'
import { eventsOf } from '../../add-ons/drugs/gateway/trace.ts'
import { orderId, textHash } from '../../primitives/calls/drugs.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import {
  box,
  CLINIC,
  commission,
  dispense,
  DrugWorld,
  gln,
  GTIN,
} from '../helpers/worlds/drug-world.ts'
import {
  MAKER,
  observe,
  pack,
  PHARMACY,
  receive,
  sampleSettings,
} from '../helpers/worlds/drug-world.ts'
import { ship, unit, unpack, WHOLESALER } from '../helpers/worlds/drug-world.ts'
import { setFeature } from '../helpers/worlds/features.ts'

const [a, b, c, d] = ['a', 'b', 'c', 'd'].map((serial) => unit(serial))
const PO = { transactions: [{ type: 'po', id: 'po' }] }

async function started(protocol) {
  const world = new DrugWorld(protocol)
  const range = { min: 20n, max: 80n }
  world.send(MAKER, 'product', { gtin: BigInt(GTIN), name: bytes32('name'), range })
  await world.capture(MAKER, commission([a, b, c, d]))
  return world
}

/** The pharmacy has ordered packs from the wholesaler, which holds four. */
async function ordered({ protocol, quantity = 3 } = {}) {
  const world = await started(protocol)
  setFeature(world, 'coin', sampleSettings('coin'))
  const purchase = { buyer: PHARMACY, amount: 10n, reference: bytes32('purchase') }
  world.call(world.institution(1), 'coin', 'confirmPurchase', purchase)
  const terms = { seller: WHOLESALER, gtin: BigInt(GTIN), quantity, amount: 10n, days: 2 }
  world.send(PHARMACY, 'order', { number: textHash('po'), ...terms })
  await world.move([a, b, c, d], MAKER, WHOLESALER)
  const deliver = (...items) => world.move(items, WHOLESALER, PHARMACY, PO)
  function status() {
    const { received } = world.reader.get(orders, orderId(PHARMACY, textHash('po')))
    const isPaid = balanceOf(world.reader, world.institution(WHOLESALER).account) > 0n
    return `${received} ${isPaid ? 'paid' : 'open'}`
  }
  return { world, deliver, status }
}

t.test("a report does not stop the pack's holder", async (t) => {
  const world = await started()
  await world.move([a], MAKER, PHARMACY)
  t.equal(world.send(CLINIC, 'report', { item: idOf(a) }), 'OK')
  t.equal(world.verdict(a, { heldBy: PHARMACY }), 'genuine')
  t.equal(world.verdict(a, { heldBy: CLINIC }), 'duplicate: reported')
  await world.capture(PHARMACY, dispense([a]))
  t.equal(world.verdict(a, { isYours: true }), 'genuine')
  t.equal(world.verdict(a, { heldBy: PHARMACY }), 'already dispensed')
  t.equal(world.verdict(a), 'duplicate: reported')
})

t.test('returned packs are not paid for, except under protocol 2', async (t) => {
  for (const [protocol, expected] of [
    [2, '3 paid'],
    [3, '1 open'],
  ]) {
    const { world, deliver, status } = await ordered({ protocol })
    await deliver(a, b)
    await world.move([a, b], PHARMACY, WHOLESALER)
    await deliver(a)
    t.equal(status(), expected)
    await deliver(b, c)
    t.equal(status(), '3 paid')
  }
})

t.test('a return counts from its shipping, until the buyer takes it back', async (t) => {
  const { world, deliver, status } = await ordered()
  await deliver(a, b)
  await world.capture(PHARMACY, ship([a, b], WHOLESALER))
  await deliver(c)
  t.equal(status(), '1 open')
  await world.capture(PHARMACY, receive([a, b], gln(PHARMACY)))
  t.equal(status(), '3 paid')
})

t.test('packs that were dispensed or sold on count, until they go back', async (t) => {
  const { world, deliver, status } = await ordered({ quantity: 4 })
  await deliver(a, b, c)
  await world.capture(PHARMACY, dispense([a]))
  await world.move([b, c], PHARMACY, CLINIC)
  t.equal(status(), '3 open')
  await world.move([b], CLINIC, WHOLESALER)
  await world.move([c], CLINIC, MAKER)
  await world.move([c], MAKER, WHOLESALER)
  t.equal(status(), '1 open')
})

t.test('only the packs that counted come off, however they are repacked', async (t) => {
  const { world, deliver, status } = await ordered()
  await world.move([d], WHOLESALER, PHARMACY)
  await world.capture(WHOLESALER, observe([c], 300), pack(box(1, WHOLESALER), [a, b, c]))
  await world.capture(WHOLESALER, pack(box(2, WHOLESALER), [box(1, WHOLESALER)]))
  await deliver(box(2, WHOLESALER))
  t.equal(status(), '2 open')
  await world.capture(
    PHARMACY,
    observe([box(2, WHOLESALER)], 300),
    unpack(box(2, WHOLESALER)),
    unpack(box(1, WHOLESALER), [b, c]),
    pack(box(1, PHARMACY), [b, c, d]),
  )
  await world.move([box(1, PHARMACY)], PHARMACY, WHOLESALER)
  t.equal(status(), '1 open')
  await world.capture(WHOLESALER, unpack(box(1, PHARMACY)))
  await world.move([b], WHOLESALER, MAKER)
  t.equal(status(), '1 open', 'a pack comes off once')
})

t.test('an order of protocol 2 goes on after the upgrade', async (t) => {
  const { world, deliver, status } = await ordered({ protocol: 2 })
  await deliver(a)
  world.voteForProtocol3()
  await deliver(b)
  await world.move([b], PHARMACY, WHOLESALER)
  t.equal(status(), '1 open')
  await deliver(b, c)
  t.equal(status(), '3 paid')
})

t.test('an event is recorded although a partner has used its hash', async (t) => {
  const world = await started(2)
  const [event] = world.events(ship([a], PHARMACY))
  await world.capture(CLINIC, { ...commission([box(1, CLINIC)]), hash: event.hash })
  const refusal = { code: 'UPGRADE_VOTE_MISSING', details: { event: 1 } }
  await t.rejects(world.capture(MAKER, event), refusal, 'protocol 2 cannot, and says so')
  world.voteForProtocol3()
  await world.capture(MAKER, event)
  t.equal(world.item(a).state, 'shipped')
  t.same(await world.capture(MAKER, event), [], 'a repeat is left out')
  t.same(await world.capture(PHARMACY, event), [], "as is the supplier's event at the buyer")
  const traced = (code) =>
    eventsOf(world.reader, idOf(code)).map(({ item, position }) =>
      eventAt(world.reader, item, position),
    )
  t.match(traced(a)[1], { step: 'ship', by: MAKER, partners: [PHARMACY] })
  t.match(traced(box(1, CLINIC)), [{ step: 'commission', by: CLINIC }])
  t.same(eventBy(world.reader, event.hash, MAKER).partners, [PHARMACY], 'who may read it')
  const wrong = { ...ship([b], CLINIC), hash: event.hash }
  await t.rejects(world.capture(PHARMACY, wrong), { code: 'DRUG_NOT_HOLDER' })
})

t.test("a shipper cannot hide an excursion under the receiver's hash", async (t) => {
  const world = await started()
  await world.capture(MAKER, ship([a], PHARMACY))
  const [event] = world.events(observe([a], 300))
  await world.capture(MAKER, { ...event, temperatures: [] })
  await world.capture(PHARMACY, event)
  t.equal(world.item(a).contents[0].flagged, 1)
  t.equal(eventsOf(world.reader, idOf(a)).length, 4, 'the trace shows both')
  t.same(await world.capture(CLINIC, event), [], 'a third party only repeats it')
})

t.test('an event in parts is recorded under a used hash', async (t) => {
  const world = new DrugWorld()
  const units = Array.from({ length: 300 }, (_, at) => unit(at))
  const [event] = world.events(commission(units))
  const [{ steps }] = await world.plan(CLINIC, world.events(commission([box(1, CLINIC)])))
  world.send(CLINIC, 'record', { steps: [{ ...steps[0], event: event.hash, isLast: false }] })
  for (let next; (next = (await world.plan(MAKER, [event]))[0]);)
    t.equal(world.send(MAKER, 'record', { steps: next.steps }), 'OK')
  t.ok(units.every((each) => world.item(each) !== undefined))
})

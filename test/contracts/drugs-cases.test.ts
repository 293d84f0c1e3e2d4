// Recalls and expiry apply to a case's own lot, at any depth, and to cases that protocol 2 stored.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { GatewayContext } from '../../gateway/core/context.ts'
import { keepEvent } from '../../add-ons/drugs/gateway/details.ts'
import { holdersFor, holdersOf } from '../../add-ons/drugs/gateway/recalls.ts'
import { readEpcis } from '../../add-ons/drugs/interop/epcis/read.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import {
  box,
  CLINIC,
  commission,
  DAY_MS,
  destroy,
  DrugWorld,
  gln,
} from '../helpers/worlds/drug-world.ts'
import {
  lotOf,
  MAKER,
  pack,
  PHARMACY,
  receive,
  ship,
  unit,
  unpack,
} from '../helpers/worlds/drug-world.ts'

const CASE_GTIN = '19521004000011'
const CASE_LOT = lotOf('C', CASE_GTIN)
const a = unit('a')
const b = unit('b')
const carton = unit('1', CASE_GTIN)
const pallet = box(1)
const lorry = box(2)
const holder = (member, held, outgoing = 0, incoming = 0) => ({ member, held, outgoing, incoming })
const recall = (world, lot = CASE_LOT) =>
  world.send(MAKER, 'recall', { lot, reason: bytes32('why') })

async function filled(protocol, expiry) {
  const world = new DrugWorld(protocol)
  await world.capture(MAKER, commission([a, b]), commission([carton], 'C', expiry))
  await world.capture(MAKER, pack(carton, [a, b]))
  return world
}

/** Sends the shipment straight to the contract, as a partner without our gateway could. */
async function shipper(world, member, item, to) {
  const [{ steps }] = await world.plan(member, world.events(ship([item], to)))
  return () => world.send(member, 'record', { steps })
}

t.test('a recalled case is found at any depth, and can only go back', async (t) => {
  const world = await filled()
  await world.capture(MAKER, pack(pallet, [carton]), pack(lorry, [pallet]))
  await world.move([lorry], MAKER, PHARMACY)
  const send = await shipper(world, PHARMACY, lorry, CLINIC)
  recall(world)
  for (const item of [carton, pallet, lorry]) t.equal(world.verdict(item), 'recalled')
  t.equal(world.verdict(a), 'genuine', 'the packs have a lot of their own')
  t.same(holdersOf(world.reader, CASE_LOT), [holder(PHARMACY, 1)])
  t.same(holdersOf(world.reader, lotOf('L')), [holder(PHARMACY, 2)])
  t.equal(send(), 'DRUG_RECALLED')

  await world.capture(PHARMACY, unpack(lorry), unpack(pallet), ship([pallet], CLINIC))
  t.equal(world.verdict(pallet), 'genuine', 'the pallet is free without the case')
  await t.rejects(world.capture(PHARMACY, ship([carton], CLINIC)), { code: 'DRUG_RECALLED' })
  await world.capture(PHARMACY, ship([carton], MAKER))
  t.same(holdersOf(world.reader, CASE_LOT), [holder(MAKER, 0, 0, 1), holder(PHARMACY, 0, 1)])
  await world.capture(MAKER, receive([carton], gln(MAKER)), destroy([carton]))
  t.same(holdersOf(world.reader, CASE_LOT), [])
})

t.test('a case expires by its own date, and with its packs', async (t) => {
  const world = await filled(3, '2026-01-31')
  await world.capture(MAKER, pack(pallet, [carton]))
  const send = await shipper(world, MAKER, pallet, CLINIC)
  world.block([], 365n * DAY_MS)
  t.same(
    [carton, pallet, a].map((item) => world.verdict(item)),
    ['expired', 'expired', 'genuine'],
  )
  t.equal(send(), 'DRUG_EXPIRED')

  const lasting = await filled(3, '2040-01-31')
  lasting.block([], 3650n * DAY_MS)
  t.equal(lasting.verdict(carton), 'expired')
})

t.test('cases of protocol 2 are blocked, and counted from their next step', async (t) => {
  const world = await filled(2)
  const loose = unit('2', CASE_GTIN)
  await world.capture(MAKER, commission([unit('c')]), commission([loose], 'C'))
  await world.capture(MAKER, pack(loose, [unit('c')]), pack(pallet, [carton]))
  await world.move([pallet, loose], MAKER, PHARMACY)
  const sendOn = await shipper(world, PHARMACY, loose, CLINIC)
  recall(world)
  const refusal = { code: 'DRUG_RECALLED', details: { event: 1, field: 'epcList[0]' } }
  await t.rejects(world.capture(PHARMACY, ship([loose], CLINIC)), refusal, 'by the gateway')
  world.voteForProtocol3()
  t.equal(sendOn(), 'DRUG_RECALLED', 'and now by the contract')
  t.equal(world.verdict(pallet), 'recalled')
  await t.rejects(world.capture(PHARMACY, ship([pallet], CLINIC)), refusal)
  await world.move([pallet, loose], PHARMACY, MAKER)
  t.same(holdersOf(world.reader, CASE_LOT), [holder(MAKER, 1)])
  await world.capture(MAKER, unpack(pallet))
  t.same(holdersOf(world.reader, CASE_LOT), [holder(MAKER, 2)])
})

t.test('protocol 2 still records the shipment of a recalled case', async (t) => {
  const world = await filled(2)
  const send = await shipper(world, MAKER, carton, CLINIC)
  recall(world)
  t.equal(send(), 'OK')
})

t.test("the manufacturer's own events show who holds a case of protocol 2", async (t) => {
  const world = new DrugWorld(2)
  const config = { dataDir: t.testdir(), file: (path) => path }
  const context = new GatewayContext(config, { masterKey: bytes32('key') })
  const [event] = readEpcis(
    utf8Bytes(
      JSON.stringify({
        '@context': ['https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld'],
        type: 'AggregationEvent',
        eventTime: new Date(Number(world.timeMs) + 1000),
        eventTimeZoneOffset: '+00:00',
        action: 'ADD',
        parentID: 'urn:epc:id:sgtin:9521004.100001.1',
        childEPCs: ['urn:epc:id:sgtin:9521004.000001.a'],
      }),
    ),
  )
  await world.capture(
    MAKER,
    commission([a]),
    commission([carton, unit('2', CASE_GTIN)], 'C'),
    event,
  )
  await keepEvent(context, event)
  world.block([], 2000n)
  await world.capture(MAKER, pack(pallet, [carton]), ship([pallet], PHARMACY))
  const holders = () => holdersFor(context, world.ledger(MAKER), CASE_LOT)
  t.same(await holders(), [holder(MAKER, 1, 1), holder(PHARMACY, 0, 0, 1)])
  world.voteForProtocol3()
  await world.capture(PHARMACY, receive([pallet]))
  t.same(await holders(), [holder(MAKER, 1), holder(PHARMACY, 1)])
  await world.capture(PHARMACY, unpack(pallet))
  t.same(await holders(), [holder(MAKER, 1), holder(PHARMACY, 1)], 'it is not counted twice')
})

t.test('a container holds cases of at most 64 lots', async (t) => {
  const world = new DrugWorld()
  const cartons = Array.from({ length: 65 }, (_, at) => unit(at, CASE_GTIN))
  await world.capture(
    MAKER,
    commission(cartons.map((_, at) => unit(at))),
    ...cartons.flatMap((each, at) => [commission([each], `C${at}`), pack(each, [unit(at)])]),
    pack(pallet, cartons.slice(1)),
  )
  await t.rejects(world.capture(MAKER, pack(pallet, [cartons[0]])), { code: 'DRUG_TOO_LARGE' })
  await world.move([pallet], MAKER, CLINIC)
  t.same(holdersOf(world.reader, lotOf('C64', CASE_GTIN)), [holder(CLINIC, 1)])
})

const sample = new URL('../cases/drugs/case-recall-a.jsonld', import.meta.url)

t.test('a case from an EPCIS document is recalled', async (t) => {
  const world = new DrugWorld()
  world.block([], 365n * DAY_MS)
  await world.capture(MAKER, ...readEpcis(readFileSync(sample)))
  const item = unit('601', '19521004000417')
  t.equal(recall(world, lotOf('R41', item.gtin)), 'OK')
  t.equal(world.verdict(item), 'recalled')
  t.same(holdersOf(world.reader, lotOf('R41', item.gtin)), [holder(MAKER, 1)])
  await t.rejects(world.capture(MAKER, ship([item], CLINIC)), { code: 'DRUG_RECALLED' })
})

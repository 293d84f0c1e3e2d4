// No counter, sum or list can make a transaction throw. The tests preset them near their maximum.
import t from 'tap'
import { balanceOf } from '../../contracts/coin/movements.ts'
import { orders } from '../../contracts/drugs/tables.ts'
import { writerOf } from '../../contracts/runtime/table.ts'
import { orderId, textHash } from '../../primitives/calls/drugs.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import * as drugs from '../helpers/worlds/drug-world.ts'
import { setFeature } from '../helpers/worlds/features.ts'

const U32_MAX = 2 ** 32 - 1
const { MAKER, PHARMACY } = drugs

/** The pharmacy has ordered as much as it can, and the maker holds two units. */
async function ordered(counts) {
  const world = new drugs.DrugWorld()
  setFeature(world, 'coin', drugs.sampleSettings('coin'))
  const purchase = { buyer: PHARMACY, amount: 10n, reference: bytes32('purchase') }
  world.call(world.institution(1), 'coin', 'confirmPurchase', purchase)
  const units = [drugs.unit(1), drugs.unit(2)]
  await world.capture(MAKER, drugs.commission(units))
  const terms = { seller: MAKER, gtin: BigInt(drugs.GTIN), quantity: U32_MAX, amount: 10n, days: 2 }
  world.send(PHARMACY, 'order', { number: textHash('po'), ...terms })
  const id = orderId(PHARMACY, textHash('po'))
  const order = () => world.reader.get(orders, id)
  writerOf(world.state).put(orders, [id], { ...order(), ...counts })
  const deliver = () =>
    world.move(units, MAKER, PHARMACY, { transactions: [{ type: 'po', id: 'po' }] })
  return { world, units, order, deliver }
}

t.test('spoiled goods can go back and forth under one order for ever', async (t) => {
  const { world, units, order, deliver } = await ordered({ spoiled: U32_MAX - 3 })
  const range = { min: 20n, max: 80n }
  world.send(MAKER, 'product', { gtin: BigInt(drugs.GTIN), name: bytes32('name'), range })
  await world.capture(MAKER, drugs.observe(units, 81))
  for (const expected of [U32_MAX - 1, U32_MAX, U32_MAX]) {
    await deliver()
    t.equal(order().spoiled, expected)
    await world.move(units, PHARMACY, MAKER)
  }
})

t.test('a delivery past the largest quantity still pays the seller', async (t) => {
  const { world, order, deliver } = await ordered({ received: U32_MAX - 1 })
  await deliver()
  t.equal(order().received, U32_MAX)
  t.equal(balanceOf(world.reader, world.institution(MAKER).account), 10n)
})

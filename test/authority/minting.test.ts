// One monthly cap covers everything that a confirmer mints.
import t from 'tap'
import { addMonths } from '../../contracts/coin/months.ts'
import { supplyOf } from '../../contracts/coin/movements.ts'
import { CoinWorld, SETTINGS } from '../helpers/worlds/coin-world.ts'

/** Member 1 opens 20 accounts, and confirms all 14 possible months for each. */
function confirmEverything(world) {
  const accounts = Array.from({ length: 20 }, (_, i) => world.open(`account ${i}`).account)
  const months = Array.from({ length: 14 }, (_, i) => addMonths(world.month, i - 12))
  return accounts.flatMap((account) =>
    months.map((month) => world.send(1, 'confirmFee', { account, month })),
  )
}

t.test('fees and purchases share one cap for each confirmer and month', async (t) => {
  const world = new CoinWorld()
  const codes = confirmEverything(world)
  t.equal(codes.indexOf('COIN_PURCHASE_LIMIT'), 99, '99 fees of 1,001 fit in 100,000')
  t.equal(codes.lastIndexOf('OK'), 98)
  t.same([world.buy(1, 902n), world.buy(1, 901n)], ['COIN_PURCHASE_LIMIT', 'OK'])
  t.equal(supplyOf(world.reader).minted, BigInt(SETTINGS.purchasesPerMonth))

  const fee = (label) => ({ account: world.open(label).account, month: world.month })
  const ana = fee('ana')
  t.equal(world.send(2, 'confirmFee', ana), 'OK', 'another confirmer has its own cap')
  t.equal(world.send(1, 'confirmFee', ana), 'COIN_DONE_ALREADY', 'a retry is still recognised')
  world.wait(31)
  t.equal(world.send(1, 'confirmFee', fee('ben')), 'OK')
  t.equal(world.buy(1, 98_000n), 'OK')
  t.equal(world.send(1, 'confirmFee', fee('cleo')), 'COIN_PURCHASE_LIMIT')
})

t.test('blocks of protocol 2 replay with uncapped fees', async (t) => {
  const world = new CoinWorld({ v: 2 })
  t.same(new Set(confirmEverything(world)), new Set(['OK']))
  t.equal(world.buy(1, 100_000n), 'OK')
})

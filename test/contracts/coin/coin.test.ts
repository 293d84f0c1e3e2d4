// The coin's calls: who may send each, what it moves, and what it refuses.
import t from 'tap'
import * as sets from '../../../contracts/anonymization/tables.ts'
import * as ledger from '../../../contracts/coin/move-coins.ts'
import { addMonths, monthAt } from '../../../contracts/coin/months.ts'
import { supplyOf } from '../../../contracts/coin/movements.ts'
import * as tables from '../../../contracts/coin/tables.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { mayProve } from '../../../node/api/proof-rights.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { COIN_LIMITS, coinKeys, paymentId, POOL } from '../../../primitives/calls/coin.ts'
import { rewardEscrowId } from '../../../primitives/calls/coin.ts'
import { ChartWorld, DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { accept, claimTable, CoinWorld } from '../../helpers/worlds/coin-world.ts'
import { voteForProtocol3 } from '../../helpers/worlds/protocol-vote.ts'

t.setTimeout(0)
const pool = { account: POOL }

t.test('a fee earns coins once for each month, whichever confirmer sends it', async (t) => {
  const world = new CoinWorld()
  const ana = world.open('ana')
  const fee = (who, month, { account } = ana) => world.send(who, 'confirmFee', { account, month })
  t.equal(world.send(2, 'open', ana.keys), 'COIN_DONE_ALREADY')
  t.equal(
    world.send(1, 'open', { ...ana.keys, signKey: new Uint8Array(33).fill(9) }),
    'COIN_KEY_INVALID',
  )
  for (const who of [3, world.patient]) t.equal(fee(who, world.month), 'COIN_CALLER_INVALID')
  for (const other of [world.patient, world.hospital, pool])
    t.equal(fee(1, world.month, other), 'COIN_ACCOUNT_INVALID')
  t.equal(world.month, 202506)
  for (const month of [202405, 202508, 202413, 202500, 0])
    t.equal(fee(1, month), 'COIN_MONTH_INVALID')
  for (const month of [202406, 202506, 202507]) t.equal(fee(1, month), 'OK')
  t.equal(fee(2, 202506), 'COIN_DONE_ALREADY')
  t.same([world.balance(ana), world.balance(pool)], [2103n, 900n])
  t.throws(() => fee(ana, 202505), /ACCOUNT_LIMITED/)
})

t.test('the confirmer that opened an account cannot take it over', async (t) => {
  const world = new CoinWorld()
  const { account, keys } = world.join('ana')
  const other = world.open('other').keys
  const send = (call, args) =>
    world.call(world.hospital, 'identity', call, { account, ...args }).code
  t.equal(send('suspend'), 'OK')
  t.equal(send('resume', { without: [{ kind: 'sign', value: keys.signKey }] }), 'KEY_LAST')
  t.equal(send('claim', other), 'ACCOUNT_CLAIMED')
})

t.test('months agree with the calendar', async (t) => {
  const monthOf = (date) => date.getUTCFullYear() * 100 + date.getUTCMonth() + 1
  for (let ms = 0; ms < Date.UTC(2402, 0); ms += 86_400_000)
    if (monthAt(BigInt(ms)) !== monthOf(new Date(ms))) return t.fail(new Date(ms).toISOString())
  t.same([addMonths(202501, -1), addMonths(202512, 1)], [202412, 202601])
})

t.test('purchases are capped for each confirmer and month, and so is the supply', async (t) => {
  const world = new CoinWorld()
  const args = { buyer: 4, amount: 100_000n, reference: world.fresh() }
  const buy = (who, changes) => world.send(who, 'confirmPurchase', { ...args, ...changes })
  t.equal(buy(4), 'COIN_CALLER_INVALID')
  t.equal(buy(1, { buyer: 9 }), 'COIN_ACCOUNT_INVALID')
  t.same([buy(1), buy(1), buy(1, { buyer: 3 })], ['OK', 'COIN_DONE_ALREADY', 'COIN_REFERENCE_USED'])
  t.equal(world.buy(4, 1n), 'COIN_PURCHASE_LIMIT')
  t.equal(world.buy(4, 2n ** 64n - 1n), 'COIN_AMOUNT_INVALID')
  world.wait(31)
  t.equal(world.buy(4, 1n), 'OK')
  const burn = { amount: 40n, reference: world.fresh() }
  t.same([world.send(4, 'burn', burn), world.send(4, 'burn', burn)], ['OK', 'COIN_DONE_ALREADY'])
  t.same([world.balance(4), supplyOf(world.reader)], [99_961n, { minted: 100_001n, burned: 40n }])
  writerOf(world.state).put(tables.supply, [], { minted: COIN_LIMITS.mintedMax - 1n, burned: 0n })
  t.same([world.buy(4, 2n), world.buy(4, 1n)], ['COIN_SUPPLY_FULL', 'OK'])
  const fee = { account: world.open('ana').account, month: world.month }
  t.equal(world.send(1, 'confirmFee', fee), 'COIN_SUPPLY_FULL')
})

t.test('a payment is made once, and never to a clinical account', async (t) => {
  const world = new CoinWorld()
  const ana = world.join('ana')
  const args = { to: world.hospital.account, amount: 400n, reference: world.fresh() }
  const pay = (changes, who = ana) => world.send(who, 'transfer', { ...args, ...changes })
  for (const to of [world.patient.account, ana.account, POOL, world.fresh()])
    t.equal(pay({ to }), 'COIN_ACCOUNT_INVALID')
  for (const amount of [0n, 2n ** 64n - 1n]) t.equal(pay({ amount }), 'COIN_AMOUNT_INVALID')
  t.equal(pay({}, world.patient), 'COIN_BALANCE_LOW')
  const twice = [args, { ...args, reference: world.fresh() }]
  const { receipts } = world.block(
    twice.map((each) => world.transaction(ana, 'coin', 'transfer', each)),
  )
  t.same(
    receipts.map(({ code }) => code),
    ['OK', 'COIN_BALANCE_LOW'],
    'no double spend in a block',
  )
  world.wait(400)
  t.same([pay(), pay({ amount: 1n })], ['COIN_DONE_ALREADY', 'COIN_REFERENCE_USED'])
  t.same([world.balance(ana), world.balance(1)], [301n, 400n])
})

t.test('the payer releases an escrow; the provider or the timeout refunds it', async (t) => {
  const world = new CoinWorld()
  const ana = world.join('ana')
  const ben = world.join('ben')
  const end = (who, call, { escrow }) => world.send(who, call, { escrow })
  for (const days of [0, 367])
    t.equal(world.hold(ana, 2, 1n, { days }).code, 'COIN_TIMEOUT_INVALID')
  t.equal(world.hold(ana, 2, 1n, { to: ben.account }).code, 'COIN_ACCOUNT_INVALID')
  const [paid, waived, late] = [100n, 200n, 300n].map((amount) => world.hold(ana, 2, amount))
  t.equal(world.send(ana, 'hold', paid.args), 'COIN_DONE_ALREADY')
  t.equal(world.send(ana, 'hold', { ...paid.args, amount: 1n }), 'COIN_REFERENCE_USED')
  t.equal(world.hold(ana, 2, 102n).code, 'COIN_BALANCE_LOW')
  for (const who of [2, ben]) t.equal(end(who, 'release', paid), 'COIN_ESCROW_UNKNOWN')
  t.same([end(ana, 'release', paid), end(ana, 'release', paid)], ['OK', 'COIN_DONE_ALREADY'])
  t.equal(end(2, 'refund', paid), 'COIN_ESCROW_CLOSED')
  t.same([end(3, 'refund', waived), end(2, 'refund', waived)], ['COIN_ESCROW_UNKNOWN', 'OK'])
  t.equal(end(ana, 'release', waived), 'COIN_ESCROW_CLOSED')
  world.wait(1)
  t.equal(end(ana, 'refund', late), 'COIN_NOT_DUE')
  world.wait(1)
  world.vote({}, false)
  t.same([world.hold(ana, 2, 1n).code, end(ana, 'release', late)], ['FEATURE_OFF', 'FEATURE_OFF'])
  t.same([end(ana, 'refund', late), end(ana, 'refund', late)], ['OK', 'COIN_DONE_ALREADY'])
  t.same([world.balance(ana), world.balance(2)], [601n, 100n])
})

t.test("another contract's escrow ends only by that contract or its timeout", async (t) => {
  const world = new CoinWorld()
  world.buy(3, 50n)
  const context = () => ({ ...writerOf(world.state), block: { timeMs: world.timeMs } })
  const escrow = world.fresh()
  const from = world.members[2].account
  const to = world.members[3].account
  const terms = { from, to, amount: 50n, untilMs: world.timeMs + DAY_MS }
  t.equal(ledger.lockFault(context(), escrow, terms), undefined)
  ledger.lock(context(), escrow, terms)
  t.equal(world.send(3, 'release', { escrow }), 'COIN_CALLER_INVALID')
  for (const who of [3, 4]) t.equal(world.send(who, 'refund', { escrow }), 'COIN_NOT_DUE')
  world.wait(1)
  t.equal(world.send(3, 'refund', { escrow }), 'OK')
  t.equal(ledger.release(context(), escrow), false)
  t.same([world.balance(3), world.balance(4)], [50n, 0n])
})

t.test('the pool pays a cost once, within its limits, for a member who pays', async (t) => {
  const world = new CoinWorld()
  const ana = world.join('ana')
  const ben = world.open('ben')
  const args = { account: ana.account, provider: 3, amount: 200n, cost: world.fresh() }
  const share = (changes, who = 1) =>
    world.send(who, 'payFromPool', { ...args, cost: world.fresh(), ...changes })
  t.same([share({}, 2), share({ provider: 1 })], ['COIN_CALLER_INVALID', 'COIN_CALLER_INVALID'])
  t.equal(share({ account: ben.account }), 'COIN_FEE_UNPAID')
  t.equal(share({ amount: 201n }), 'COIN_POOL_LIMIT')
  t.same([share(args), share(args)], ['OK', 'COIN_DONE_ALREADY'])
  t.same([share({ amount: 151n }), share({ amount: 150n })], ['COIN_POOL_LIMIT', 'COIN_POOL_LOW'])
  t.same([world.balance(pool), world.balance(ana), world.balance(3)], [100n, 701n, 200n])
  world.wait(30)
  t.equal(share({ amount: 1n }), 'OK', 'a month of grace')
  world.wait(30)
  t.equal(share({ amount: 1n }), 'COIN_FEE_UNPAID')
  world.wait(150)
  world.send(1, 'confirmFee', { account: ana.account, month: world.month })
  t.equal(share(), 'OK', 'a new year')
})

t.test('a reward pays each site for its patients once the release is accepted', async (t) => {
  for (const [amount, each] of [
    [100n, 4n],
    [1000n, 10n],
    [20n, 0n],
  ]) {
    const world = new CoinWorld()
    const study = world.startStudy()
    const { id: request } = study.request()
    const offer = (who) => world.send(who, 'offerReward', { request, amount })
    const settle = () => world.send(4, 'settleReward', { request })
    t.same([offer(1), settle()], ['COIN_BALANCE_LOW', 'COIN_ESCROW_UNKNOWN'])
    for (const member of [1, 4]) world.buy(member, amount)
    t.same([offer(4), offer(1), offer(1)], ['COIN_REQUEST_INVALID', 'OK', 'COIN_DONE_ALREADY'])
    t.same([world.balance(1), settle()], [0n, 'COIN_NOT_DUE'])
    const release = claimTable(study, request, [
      [1, 5],
      [2, 7],
      [3, 9],
    ])
    world.wait(29)
    t.equal(settle(), 'COIN_NOT_DUE', 'the members may still accept it')
    t.equal(world.send(1, 'refund', { escrow: rewardEscrowId(request) }), 'COIN_NOT_DUE')
    accept(study, release)
    t.same([settle(), settle()], ['OK', 'COIN_DONE_ALREADY'])
    t.same(
      [1, 2, 3].map((site) => world.balance(site)),
      [amount - 16n * each, 7n * each, 9n * each],
    )
    t.equal(world.reader.get(tables.rewards, request).each, each)
  }
})

t.test('a reward with no release goes back, also while the coin is off', async (t) => {
  const world = new CoinWorld()
  const study = world.startStudy()
  const { id: request } = study.request()
  world.buy(1, 100n)
  world.send(1, 'offerReward', { request, amount: 100n })
  study.select(2, request, 9)
  world.vote({}, false)
  world.wait(30)
  t.equal(world.send(1, 'settleReward', { request }), 'OK')
  t.same([world.balance(1), world.balance(2)], [100n, 0n])
})

/** Member 1 pays, holds, burns or sells under one reference. */
function underOneReference(world) {
  const terms = { amount: 5n, reference: world.fresh() }
  const to = world.members[2].account
  const service = world.fresh()
  const args = { transfer: { to }, hold: { to, service, days: 2 }, confirmPurchase: { buyer: 3 } }
  return (call, changes) => world.send(1, call, { ...terms, ...args[call], ...changes })
}

t.test('a reference serves one payment of any kind', async (t) => {
  const world = new CoinWorld()
  world.buy(1, 1000n)
  const calls = ['transfer', 'hold', 'burn', 'confirmPurchase']
  for (const first of calls) {
    const send = underOneReference(world)
    t.equal(send(first), 'OK')
    for (const second of calls) {
      const code = second === first ? 'COIN_DONE_ALREADY' : 'COIN_REFERENCE_USED'
      t.equal(send(second), code, `${first}, then ${second}`)
      t.equal(send(second, { amount: 2000n }), 'COIN_REFERENCE_USED', 'also above the balance')
    }
  }
  t.equal(world.balance(1), 985n)
})

t.test("the pool does not take another provider's bill for a retry", async (t) => {
  const world = new CoinWorld()
  const args = { account: world.join('ana').account, amount: 50n, cost: world.fresh() }
  const pay = (provider) => world.send(1, 'payFromPool', { ...args, provider })
  t.same([pay(3), pay(4), pay(3)], ['OK', 'COIN_REFERENCE_USED', 'COIN_DONE_ALREADY'])
  t.same([world.balance(3), world.balance(4), world.balance(pool)], [50n, 0n, 250n])
})

/** Member 1 locks all of its 100 coins, and claims a table on that day of the request. */
function rewardedTable(world, day) {
  const study = world.startStudy()
  const { id: request } = study.request()
  world.buy(1, 100n - world.balance(1))
  world.send(1, 'offerReward', { request, amount: 100n })
  if (day > 0) world.wait(day)
  const release = claimTable(study, request, [[2, 9]])
  return { study, request, release, settle: () => world.send(4, 'settleReward', { request }) }
}

t.test('the reward for a table that is never judged goes back, and ends the table', async (t) => {
  for (const [claimed, due] of [
    [0, 30],
    [29, 36],
  ]) {
    const world = new CoinWorld()
    const { study, request, release, settle } = rewardedTable(world, claimed)
    const { dataset } = world.reader.get(sets.releaseRequests, request)
    const budget = [dataset, 'HRESCH', 2]
    const { put } = writerOf(world.state)
    put(sets.comparisons, [release], { compared: 0, round: 0, charged: 7 })
    put(sets.budgets, budget, 10)
    world.wait(due - claimed - 1)
    t.equal(settle(), 'COIN_NOT_DUE', 'the members have a week at least')
    world.wait(1)
    t.same([settle(), settle()], ['OK', 'COIN_DONE_ALREADY'])
    t.same([world.balance(1), world.balance(2)], [100n, 0n])
    t.equal(world.reader.get(sets.releases, release).state, 'unproven')
    t.equal(study.attest(2, release).code, 'RELEASE_DECIDED', 'the sponsor gets no table for free')
    t.equal(world.reader.get(sets.budgets, ...budget), 3, 'the recipient gets its budget back')
  }
})

t.test('protocol 2 keeps its results, and what it stored works after the vote', async (t) => {
  const world = new CoinWorld({ v: 2 })
  const { settle } = rewardedTable(world, 0)
  world.wait(400)
  t.equal(settle(), 'COIN_NOT_DUE')
  world.buy(1, 15n)
  const both = underOneReference(world)
  const held = underOneReference(world)
  t.same([both('hold'), both('transfer'), held('hold')], ['OK', 'OK', 'OK'])
  const bill = { account: world.join('ana').account, amount: 50n, cost: world.fresh() }
  const pay = (provider) => world.send(1, 'payFromPool', { ...bill, provider })
  t.same([pay(3), pay(4)], ['OK', 'COIN_DONE_ALREADY'])

  voteForProtocol3(world)
  t.same([settle(), world.balance(1)], ['OK', 100n])
  t.same([both('hold'), both('transfer'), pay(3)], Array(3).fill('COIN_DONE_ALREADY'))
  t.equal(held('transfer'), 'COIN_REFERENCE_USED')
})

t.test('a network that has not voted refuses, and stores nothing', async (t) => {
  const world = new ChartWorld()
  const args = { buyer: 2, amount: 1n, reference: world.fresh() }
  t.equal(world.call(world.hospital, 'coin', 'confirmPurchase', args).code, 'FEATURE_OFF')
  t.equal(world.reader.get(tables.supply), undefined)
})

t.test('only its parties and institutions can have a row proven', async (t) => {
  const world = new CoinWorld()
  const ana = world.join('ana')
  const ben = world.join('ben')
  const reference = world.fresh()
  world.send(ana, 'transfer', { to: world.hospital.account, amount: 1n, reference })
  const may = (key, { account }, kind) =>
    mayProve(world.reader, key, { account: toHex(account), kind, member: 1 }, world.timeMs)
  const readers = (key) => [
    may(key, ana, 'coin'),
    may(key, ben, 'coin'),
    may(key, world.patient, 'auditor'),
  ]
  for (const key of [
    coinKeys.balances(ana.account),
    coinKeys.pages(ana.account, 0),
    coinKeys.movements(paymentId(ana.account, reference)),
    coinKeys.escrows(world.hold(ana, 2, 1n).escrow),
  ])
    t.same(readers(key), [true, false, false])
  for (const key of [coinKeys.balances(POOL), coinKeys.supply()])
    t.same(readers(key), [true, true, true])
  t.same(readers(coinKeys.pages(POOL, 0)), [false, false, false])
  for (const [name, keyOf] of Object.entries(coinKeys))
    t.same(keyOf(reference, 7), { ...tables }[name].keyOf(reference, 7), name)
})

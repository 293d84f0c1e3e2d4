// Over random operations, balances + escrow + pool = minted - burned, and every statement adds up.
import * as fc from 'fast-check'
import t from 'tap'
import { addMonths } from '../../../contracts/coin/months.ts'
import { supplyOf } from '../../../contracts/coin/movements.ts'
import { balances, escrows, movements, pages } from '../../../contracts/coin/tables.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { changesOf, POOL } from '../../../primitives/calls/coin.ts'
import { decode } from '../../../primitives/codec.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { accept, claimTable, CoinWorld } from '../../helpers/worlds/coin-world.ts'

t.setTimeout(0)
const sum = (values) => values.reduce((total, value) => total + value, 0n)

/** Read from the whole state, so that a row which no test expects counts too. */
const rowsOf = (world, table) =>
  [...world.state.entries]
    .filter(([key]) => Number.parseInt(key.slice(0, 4), 16) === table.id)
    .map(([, value]) => decode(table.value, value))

function operationsOn(world) {
  const people = [world.join('a'), world.join('b'), world.open('c')]
  const holders = [...people, ...world.members]
  const study = world.startStudy()
  const held = []
  const requests = []
  const pick = (list, n) => list[n % list.length]
  const member = (n) => 1 + (n % 4)
  world.buy(1, 2000n)
  const operations = {
    confirmFee: ({ a, b }) => {
      const args = { account: pick(people, a).account, month: addMonths(world.month, (b % 4) - 2) }
      return world.send(member(b % 3), 'confirmFee', args)
    },
    confirmPurchase: ({ a, amount, reference }) =>
      world.send(1, 'confirmPurchase', { buyer: member(a), amount, reference }),
    transfer: ({ a, b, amount, reference }) =>
      world.send(pick(holders, a), 'transfer', { to: pick(holders, b).account, amount, reference }),
    burn: ({ a, amount, reference }) => world.send(member(a), 'burn', { amount, reference }),
    hold: ({ a, b, amount, reference }) => {
      const payer = pick(holders, a)
      const provider = member(b)
      const { code, escrow } = world.hold(payer, provider, amount, { reference })
      if (code === 'OK') held.push({ payer, provider, escrow })
      return code
    },
    release: ({ a }) => {
      const { payer, escrow } = pick(held, a) ?? {}
      return escrow && world.send(payer, 'release', { escrow })
    },
    refund: ({ a, b }) => {
      const { payer, provider, escrow } = pick(held, a) ?? {}
      return escrow && world.send(b % 2 ? payer : provider, 'refund', { escrow })
    },
    payFromPool: ({ a, b, amount, reference: cost }) =>
      world.send(1, 'payFromPool', {
        account: pick(people, a).account,
        provider: member(b),
        amount,
        cost,
      }),
    offerReward: ({ a, b, amount }) => {
      const { id: request } = study.request()
      requests.push(request)
      const code = world.send(1, 'offerReward', { request, amount })
      const sites = [...new Set([member(a), member(b)])].map((site) => [site, 5 + a + site])
      if (b % 3 > 0) accept(study, claimTable(study, request, sites))
      return code
    },
    settleReward: ({ a, b }) =>
      requests.length > 0 && world.send(member(b), 'settleReward', { request: pick(requests, a) }),
    wait: ({ a }) => world.wait(2 * a),
    vote: ({ a, b }) => world.vote({ poolPercent: Math.min(100, 9 * a) }, b % 6 > 0),
  }
  return { operations, accounts: [POOL, ...holders.map(({ account }) => account)] }
}

function statementSum({ reader }, account) {
  const row = reader.get(balances, account) ?? { pages: 0, recent: [] }
  const full = Array.from({ length: row.pages }, (_, page) => reader.get(pages, account, page))
  const changes = [...full.flat(), ...row.recent].flatMap((id) => {
    const movement = reader.get(movements, id)
    const parties = [movement.from, movement.to]
    return changesOf(movement).filter((_, i) => parties[i] && equalBytes(parties[i], account))
  })
  return sum(changes)
}

const names = Object.keys(operationsOn(new CoinWorld()).operations)
const step = fc.record({
  name: fc.constantFrom(...names),
  a: fc.nat(13),
  b: fc.nat(13),
  amount: fc.oneof(
    { weight: 9, arbitrary: fc.bigInt(1n, 400n) },
    { weight: 1, arbitrary: fc.constantFrom(0n, 2n ** 53n, 2n ** 64n - 1n) },
  ),
  reference: fc.nat(20).map((n) => bytes32(`reference ${n}`)),
})

t.test('no operation makes or loses a coin', { timeout: 600_000 }, async (t) => {
  const succeeded = new Set()
  const reasons = new Set()
  let fullPages = 0
  const holds = (steps) => {
    const world = new CoinWorld()
    const { operations, accounts } = operationsOn(world)
    for (const each of steps) {
      if (operations[each.name](each) === 'OK') succeeded.add(each.name)
      const { minted, burned } = supplyOf(world.reader)
      const inEscrow = rowsOf(world, escrows).filter(({ state }) => state === 'held')
      // The pool's balance is one of these rows.
      const inAccounts = rowsOf(world, balances).map(({ balance }) => balance)
      if (sum(inAccounts) + sum(inEscrow.map(({ amount }) => amount)) !== minted - burned)
        return false
    }
    for (const { reason } of rowsOf(world, movements)) reasons.add(reason)
    fullPages += rowsOf(world, pages).length
    return accounts.every((account) => statementSum(world, account) === world.balance({ account }))
  }
  const steps = fc.array(step, { minLength: 100, maxLength: 140 })
  await fc.assert(fc.property(steps, holds), { seed: 30, numRuns: 12 })
  t.same(
    names.filter((name) => !succeeded.has(name)),
    ['wait', 'vote'],
    'every call took effect',
  )
  t.ok(reasons.has('reward') && fullPages > 0, 'sites were rewarded, and statements filled a page')
})

// A claim goes from submission to one payment, and each step belongs to one party.
import * as fc from 'fast-check'
import t from 'tap'
import { coin as coinAddOn } from '../../add-ons/coin/index.ts'
import {
  claims,
  corrections,
  debts,
  fingerprints,
  memberClaims,
  memberCounts,
} from '../../contracts/claims/tables.ts'
import { correctionOf } from '../../contracts/claims/version-3.ts'
import { refundOf } from '../../primitives/calls/claim-corrections.ts'
import { balanceOf } from '../../contracts/coin/movements.ts'
import { counted } from '../../add-ons/claims/gateway/disputes.ts'
import { toHex } from '../../primitives/bytes.ts'
import {
  claimIdOf,
  claimKeys,
  DISPUTES_MAX,
  isDisputable,
  isVoid,
} from '../../primitives/calls/claims.ts'
import { ChartWorld } from '../helpers/worlds/chart-world.ts'
import { bytes32 } from '../helpers/contract-world.ts'
import { setFeature } from '../helpers/worlds/features.ts'
import { voteForProtocol3 } from '../helpers/worlds/protocol-vote.ts'

const PROVIDER = 1
const OTHER = 2
const PAYER = 4

function setUp(coins = 1000n, genesis = {}) {
  const world = new ChartWorld(genesis)
  setFeature(world, 'claims', { payers: [PAYER, 9] })
  setFeature(world, 'coin', {
    ...coinAddOn.sampleFeature!.settings.value,
    confirmers: [3],
  })
  const bought = { buyer: PAYER, amount: coins, reference: bytes32('invoice') }
  t.equal(world.call(world.institution(3), 'coin', 'confirmPurchase', bought).code, 'OK')
  const by = (member, call, args) =>
    world.call(world.institution(member), 'claims', call, args).code
  const terms = (seed) => ({
    seed: bytes32(seed),
    payer: PAYER,
    document: bytes32('document'),
    fingerprint: bytes32('visit'),
    total: 500n,
  })
  const claimOf = (seed) => {
    const claim = claimIdOf(PROVIDER, bytes32(seed))
    return {
      row: () => world.reader.get(claims, claim),
      bill: () => counted(world.reader, { id: toHex(claim), ...world.reader.get(claims, claim) }),
      submit: (changes, member = PROVIDER) => by(member, 'submit', { ...terms(seed), ...changes }),
      withdraw: (member = PROVIDER) => by(member, 'withdraw', { claim }),
      decide: (payable, denied = false, member = PAYER) =>
        by(member, 'adjudicate', { claim, decision: bytes32('decision'), denied, payable }),
      pay: (inCoins = true, member = PAYER) => by(member, 'pay', { claim, inCoins }),
      dispute: (member = PAYER) => by(member, 'dispute', { claim, reason: 'not-received' }),
      resolve: (upheld, member = PAYER) => by(member, 'resolve', { claim, upheld }),
      id: claim,
      correction: () => world.reader.get(corrections, claim),
      replace(original, changes, member = PROVIDER) {
        const { payer: _, ...own } = terms(seed)
        return by(member, 'replace', { ...own, claim: original.id, ...changes })
      },
      void: (member = PROVIDER) => by(member, 'void', { claim }),
      refund: (inCoins, member, amount = refundOf(correctionOf(world.reader, claim), debt())) =>
        by(member, 'refund', { claim, inCoins, amount }),
      settle: (amount, member = PAYER) => by(member, 'settle', { claim, amount }),
    }
  }
  const balance = (member) => balanceOf(world.reader, world.institution(member).account)
  const debt = () => world.reader.get(debts, PROVIDER, PAYER) ?? 0n
  return { world, terms, claimOf, balance, debt }
}

t.test('a claim is adjudicated, and paid once', async (t) => {
  const { world, claimOf, balance } = setUp()
  const claim = claimOf('a')
  t.equal(claim.pay(), 'CLAIM_NOT_FOUND')
  t.equal(claim.submit(), 'OK')
  t.equal(claim.pay(), 'CLAIM_OUT_OF_TURN')
  t.equal(claim.decide(501n), 'CLAIM_AMOUNT_INVALID')
  t.equal(claim.decide(1n, true), 'CLAIM_AMOUNT_INVALID')
  t.equal(claim.decide(300n), 'OK')
  t.same([claim.decide(400n), claim.withdraw()], ['CLAIM_OUT_OF_TURN', 'CLAIM_OUT_OF_TURN'])
  t.same(
    [claim.pay(), claim.pay(), claim.pay(false)],
    ['OK', 'CLAIM_OUT_OF_TURN', 'CLAIM_OUT_OF_TURN'],
  )
  t.same([claim.row().state, balance(PROVIDER), balance(PAYER)], ['paid', 300n, 700n])
  for (const member of [PROVIDER, PAYER])
    t.same(world.reader.get(memberClaims, member, 1), claimIdOf(PROVIDER, bytes32('a')))
})

t.test('a payer without coins can still settle elsewhere', async (t) => {
  const { claimOf, balance } = setUp(10n)
  const claim = claimOf('a')
  t.same([claim.submit(), claim.decide(300n), claim.pay()], ['OK', 'OK', 'COIN_BALANCE_LOW'])
  t.equal(claim.row().state, 'adjudicated')
  t.same([claim.pay(false), claim.row().state, balance(PAYER)], ['OK', 'settled', 10n])
})

t.test('each step belongs to one party, and none works while the feature is off', async (t) => {
  const { world, terms, claimOf } = setUp()
  const claim = claimOf('a')
  const clerk = world.enroll(PROVIDER, 'clinician', 'clerk')
  t.equal(world.call(clerk, 'claims', 'submit', terms('a')).code, 'CLAIM_CALLER_INVALID')
  for (const code of [
    claim.submit({ payer: OTHER }),
    claim.submit({ payer: 9 }),
    claim.submit({}, PAYER),
  ])
    t.equal(code, 'CLAIM_PAYER_INVALID')
  t.equal(claim.submit({ total: 2n ** 53n }), 'CLAIM_AMOUNT_INVALID')
  t.equal(claim.submit(), 'OK')
  const id = claimIdOf(PROVIDER, bytes32('a'))
  for (const code of [
    claim.decide(1n, false, PROVIDER),
    claim.pay(true, PROVIDER),
    claim.resolve(false, PROVIDER),
    claim.withdraw(PAYER),
    claim.dispute(OTHER),
    world.call(clerk, 'claims', 'withdraw', { claim: id }).code,
  ])
    t.equal(code, 'CLAIM_CALLER_INVALID')
  setFeature(world, 'claims', { payers: [PAYER] }, false)
  t.same([claimOf('b').submit(), claim.decide(1n)], ['FEATURE_OFF', 'FEATURE_OFF'])
})

t.test('the same services can be billed again only after a denial or a cancellation', async (t) => {
  const { claimOf } = setUp()
  const [a, b, c] = ['a', 'b', 'c'].map(claimOf)
  t.same([a.submit(), b.submit()], ['OK', 'CLAIM_DUPLICATE'])
  t.equal(b.submit({}, OTHER), 'OK', 'no member can take a seed or a fingerprint from another')
  t.same([a.decide(0n, true), a.pay(), a.submit()], ['OK', 'CLAIM_OUT_OF_TURN', 'CLAIM_DUPLICATE'])
  t.same([b.submit(), c.submit()], ['OK', 'CLAIM_DUPLICATE'])
  t.same([b.withdraw(), c.submit()], ['OK', 'OK'])
  t.same([c.decide(0n), c.pay(), claimOf('d').submit()], ['OK', 'OK', 'CLAIM_DUPLICATE'])
})

t.test('a dispute holds up the payment until the payer answers', async (t) => {
  const { claimOf } = setUp()
  const [a, b, c] = ['a', 'b', 'c'].map(claimOf)
  t.same([a.submit(), a.decide(300n), a.resolve(true)], ['OK', 'OK', 'CLAIM_OUT_OF_TURN'])
  for (let count = 0; count < DISPUTES_MAX; count++) {
    t.same([a.dispute(PROVIDER), a.dispute()], ['OK', 'CLAIM_OUT_OF_TURN'])
    t.same([a.pay(), a.pay(false), a.resolve(false)], ['CLAIM_DISPUTED', 'CLAIM_DISPUTED', 'OK'])
  }
  t.same([a.dispute(PROVIDER), a.pay()], ['CLAIM_OUT_OF_TURN', 'OK'])

  const other = { fingerprint: bytes32('other visit') }
  t.same([b.submit(other), b.decide(300n), b.dispute(), b.resolve(true)], ['OK', 'OK', 'OK', 'OK'])
  t.same([b.row().state, b.pay()], ['cancelled', 'CLAIM_OUT_OF_TURN'])
  t.same(
    [c.submit(other), c.decide(300n), c.pay(), c.dispute(), c.resolve(true)],
    Array(5).fill('OK'),
  )
  t.match(c.row(), { state: 'paid', dispute: { state: 'upheld' } })
})

/** Disputes through `member` until that is refused. Returns how many the payer has rejected. */
function useUp(claim, member) {
  let count = 0
  while (count < 10 && claim.dispute(member) === 'OK' && claim.resolve(false) === 'OK') count++
  return count
}

t.test("neither party can use up the patient's disputes", async (t) => {
  for (const [first, second] of [
    [PAYER, PROVIDER],
    [PROVIDER, PAYER],
  ]) {
    const claim = setUp().claimOf('a')
    t.same([claim.submit(), claim.decide(300n), isDisputable(claim.bill())], ['OK', 'OK', true])
    t.equal(useUp(claim, first), 3)
    t.same([claim.bill().disputesLeft, isDisputable(claim.bill())], [3, true])
    t.equal(useUp(claim, second), 3)
    t.same([claim.bill().disputesLeft, isDisputable(claim.bill())], [0, false])
    t.same([claim.row().dispute.number, claim.pay()], [6, 'OK'])
  }
})

t.test('the vote for protocol 3 gives back the disputes that a payer used up', async (t) => {
  const { world, claimOf } = setUp(1000n, { v: 2 })
  const claim = claimOf('a')
  claim.submit()
  t.same([useUp(claim, PAYER), useUp(claim, PROVIDER), isDisputable(claim.bill())], [3, 0, false])
  voteForProtocol3(world)
  t.same([isDisputable(claim.bill()), useUp(claim, PROVIDER)], [true, 3])
})

t.test('in any order of steps, one service is paid at most once', async (t) => {
  const { claimOf, balance } = setUp(1_000_000n)
  const steps = {
    decide: (claim) => claim.decide(300n),
    deny: (claim) => claim.decide(0n, true),
    withdraw: (claim) => claim.withdraw(),
    pay: (claim) => claim.pay(),
    dispute: (claim) => claim.dispute(),
    uphold: (claim) => claim.resolve(true),
    reject: (claim) => claim.resolve(false),
  }
  const step = fc.tuple(fc.nat(1), fc.constantFrom('decide', 'pay', ...Object.keys(steps)))
  let run = 0
  const property = fc.property(fc.array(step, { minLength: 10, maxLength: 14 }), (order) => {
    const before = balance(PROVIDER)
    const fingerprint = bytes32(`visit ${++run}`)
    const both = [claimOf(`${run}a`), claimOf(`${run}b`)]
    for (const [which, name] of order) {
      if (both[which].row() === undefined) both[which].submit({ fingerprint })
      steps[name](both[which])
    }
    const live = both.flatMap((claim) => claim.row() ?? []).filter((row) => !isVoid(row))
    return (
      live.length <= 1 && balance(PROVIDER) - before === (live[0]?.state === 'paid' ? 300n : 0n)
    )
  })
  await fc.assert(property, { seed: 1, numRuns: 25 })
  t.ok(balance(PROVIDER) > 0n, 'some orders reach a payment')
})

const allOk = (t, ...codes) => t.same(codes, Array(codes.length).fill('OK'))

t.test('a replacement of a paid claim gets only the difference', async (t) => {
  const { claimOf, balance, debt } = setUp()
  const [a, b, c, d] = ['a', 'b', 'c', 'd'].map(claimOf)
  allOk(t, a.submit(), a.decide(90n), a.pay())
  t.same([b.replace(a, {}, PAYER), b.replace(a, {}, OTHER)], Array(2).fill('CLAIM_CALLER_INVALID'))
  t.same([b.replace(a), c.replace(a), a.void()], ['OK', 'CLAIM_REPLACED', 'CLAIM_REPLACED'])
  t.equal(a.row().state, 'paid', 'until the payer decides')
  allOk(t, b.decide(130n), b.pay())
  t.same([a.row().state, balance(PROVIDER), debt()], ['cancelled', 130n, 0n])
  allOk(t, c.replace(b), c.decide(100n), c.pay())
  t.same([balance(PROVIDER), debt(), c.correction().overpaid], [130n, 30n, 30n], 'no coins leave')
  allOk(t, d.submit({ fingerprint: bytes32('other') }), d.decide(50n), d.pay())
  t.same([balance(PROVIDER), debt(), d.correction().offset], [150n, 0n, 30n])
})

t.test('an original waits for its replacement, and counts again after a withdrawal', async (t) => {
  const { claimOf, balance } = setUp()
  const [a, b, c, d, other] = ['a', 'b', 'c', 'd', 'other'].map(claimOf)
  const fingerprint = bytes32('other')
  allOk(t, a.submit(), other.submit({ fingerprint }))
  t.equal(b.replace(a, { fingerprint }), 'CLAIM_DUPLICATE', "another claim's services")
  t.equal(other.replace(a), 'CLAIM_DUPLICATE', "another claim's id")
  t.same(
    [b.replace(a), a.decide(90n), b.withdraw(), a.decide(90n)],
    ['OK', 'CLAIM_REPLACED', 'OK', 'OK'],
  )
  t.equal(c.submit(), 'CLAIM_DUPLICATE', 'the original has its services back')
  t.same([c.replace(a), a.pay(), d.replace(c)], ['OK', 'CLAIM_REPLACED', 'OK'])
  t.same([c.row().state, d.correction().replaces], ['cancelled', a.id])
  allOk(t, d.decide(130n), d.pay())
  t.same([a.pay(), balance(PROVIDER)], ['CLAIM_OUT_OF_TURN', 130n])
})

t.test('a replacement does not escape a dispute', async (t) => {
  const [a, b] = ['a', 'b'].map(setUp().claimOf)
  allOk(t, a.submit(), a.decide(90n), a.dispute())
  t.same([b.replace(a), a.resolve(false), b.replace(a)], ['CLAIM_DISPUTED', 'OK', 'OK'])
  t.same([a.dispute(), b.decide(90n), a.resolve(false)], ['OK', 'CLAIM_DISPUTED', 'OK'])
})

t.test('a voided payment is owed, and only the provider sends its coins back', async (t) => {
  const { claimOf, balance, debt } = setUp()
  const [a, b] = ['a', 'b'].map(claimOf)
  allOk(t, a.submit(), a.decide(90n), a.pay())
  t.same([a.void(PAYER), a.void(), a.void()], ['CLAIM_CALLER_INVALID', 'OK', 'CLAIM_OUT_OF_TURN'])
  t.same([balance(PROVIDER), debt()], [90n, 90n])
  t.same([a.refund(true, PAYER), a.refund(false, PROVIDER)], Array(2).fill('CLAIM_CALLER_INVALID'))
  t.same([a.refund(true, PROVIDER), a.refund(true, PROVIDER)], ['OK', 'CLAIM_OUT_OF_TURN'])
  t.same([balance(PROVIDER), balance(PAYER), debt()], [0n, 1000n, 0n])
  allOk(t, b.submit(), b.decide(70n), b.pay(false), b.void())
  t.same([b.refund(true, PROVIDER), b.refund(false, PAYER), debt()], ['COIN_BALANCE_LOW', 'OK', 0n])
})

t.test('a refund or a payment elsewhere is refused if the debt has changed', async (t) => {
  const { claimOf, balance, debt } = setUp()
  const [a, b, c] = ['a', 'b', 'c'].map(claimOf)
  const CHANGED = 'CLAIM_AMOUNT_CHANGED'
  allOk(t, a.submit(), a.decide(90n), a.pay())
  for (const claim of [b, c]) allOk(t, claim.submit({ fingerprint: claim.id }), claim.decide(50n))
  allOk(t, a.void())
  t.same([b.pay(false), b.settle(50n), debt()], [CHANGED, CHANGED, 90n], 'the payer sent all 50')
  t.same([b.settle(0n, PROVIDER), b.settle(0n), debt()], ['CLAIM_CALLER_INVALID', 'OK', 40n])
  t.same([b.row().state, b.settle(0n)], ['settled', 'CLAIM_OUT_OF_TURN'])
  t.same([a.refund(true, PROVIDER, 90n), a.refund(false, PAYER, 90n)], [CHANGED, CHANGED])
  t.same([a.refund(true, PROVIDER, 39n), balance(PROVIDER)], [CHANGED, 90n])
  t.same([a.refund(true, PROVIDER, 40n), balance(PROVIDER)], ['OK', 50n])
  t.same([c.settle(10n), c.settle(50n), debt()], [CHANGED, 'OK', 0n], 'the payer sent only 10')
})

t.test('protocol 5 has no corrections', async (t) => {
  const [a, b] = ['a', 'b'].map(setUp(1000n, { v: 5 }).claimOf)
  allOk(t, a.submit(), a.decide(90n), a.pay())
  t.not(a.void(), 'OK')
  t.not(b.replace(a), 'OK')
  t.equal(a.row().state, 'paid')
})

t.test('after any corrections, the provider keeps what the live claims are due', async (t) => {
  const { claimOf, balance, debt } = setUp(1_000_000n)
  const replace = (claim, amount, next) =>
    next().replace(claim, { fingerprint: bytes32(`${run} ${amount % 3n}`) })
  const steps = {
    submit: (_, amount, next) => next().submit({ fingerprint: bytes32(`${run} ${amount % 3n}`) }),
    replace,
    decide: (claim, amount) => claim.decide(amount),
    settle: (claim, amount) => [claim.decide(amount), claim.pay()],
    correct: (claim, amount, next) => [
      replace(claim, amount, next),
      steps.settle(made.at(-1), amount),
    ],
    deny: (claim) => claim.decide(0n, true),
    withdraw: (claim) => claim.withdraw(),
    void: (claim) => claim.void(),
    uphold: (claim) => [claim.dispute(), claim.resolve(true)],
    refund: (claim) => claim.refund(true, PROVIDER),
  }
  const names = fc.constantFrom('settle', 'correct', 'replace', ...Object.keys(steps))
  const step = fc.tuple(names, fc.nat(2), fc.bigInt(1n, 500n))
  const kept = () => balance(PROVIDER) - debt()
  let run = 0
  let made = []
  const property = fc.property(fc.array(step, { minLength: 8, maxLength: 12 }), (order) => {
    run++
    made = []
    const before = kept()
    const next = () => made[made.push(claimOf(`${run} ${made.length}`)) - 1]
    const known = () => made.filter((claim) => claim.row() !== undefined)
    for (const [name, back, amount] of [['submit', 0, 0n], ['settle', 0, 200n], ...order])
      steps[name](known().at(-1 - back) ?? known()[0], amount, next)
    for (const claim of known()) if (claim.row().state === 'submitted') claim.withdraw()
    for (const claim of known()) if (claim.row().state === 'adjudicated') claim.pay()
    const live = known().filter((claim) => !isVoid(claim.row()))
    return (
      live.every((claim) => claim.row().state === 'paid' && !claim.correction()?.replacedBy) &&
      kept() - before === live.reduce((all, claim) => all + claim.row().payable, 0n)
    )
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 30 }))
})

t.test('the keys for proofs are those of the tables', async (t) => {
  const id = bytes32('id')
  t.same(claimKeys.claims(id), claims.keyOf(id))
  t.same(claimKeys.fingerprints(1, id), fingerprints.keyOf(1, id))
  t.same(claimKeys.memberCounts(1), memberCounts.keyOf(1))
  t.same(claimKeys.memberClaims(1, 2), memberClaims.keyOf(1, 2))
})

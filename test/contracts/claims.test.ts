// A claim goes from submission to one payment, and each step belongs to one party.
import fc from 'fast-check'
import t from 'tap'
import { coin as coinAddOn } from '../../add-ons/coin/index.ts'
import { claims, fingerprints, memberClaims, memberCounts } from '../../contracts/claims/tables.ts'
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
    }
  }
  const balance = (member) => balanceOf(world.reader, world.institution(member).account)
  return { world, terms, claimOf, balance }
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
  fc.assert(property, { seed: 1, numRuns: 25 })
  t.ok(balance(PROVIDER) > 0n, 'some orders reach a payment')
})

t.test('the keys for proofs are those of the tables', async (t) => {
  const id = bytes32('id')
  t.same(claimKeys.claims(id), claims.keyOf(id))
  t.same(claimKeys.fingerprints(1, id), fingerprints.keyOf(1, id))
  t.same(claimKeys.memberCounts(1), memberCounts.keyOf(1))
  t.same(claimKeys.memberClaims(1, 2), memberClaims.keyOf(1, 2))
})

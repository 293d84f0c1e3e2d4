// The cases of the add-ons' contracts.
import { idOf } from '../../../add-ons/drugs/gateway/codes.ts'
import { monthAt } from '../../../contracts/coin/months.ts'
import { claimIdOf } from '../../../primitives/calls/claims.ts'
import { paymentId } from '../../../primitives/calls/coin.ts'
import { orderId } from '../../../primitives/calls/drugs.ts'
import { anonymizationEvents } from '../../../primitives/calls/index.ts'
import { trialId } from '../../../primitives/calls/trials.ts'
import { FIGURES, TERMS } from '../../helpers/dataset-scene.ts'
import { keysOf } from '../../helpers/worlds/consent-world.ts'
import { commission, DrugWorld, GTIN, lotOf, MAKER, unit } from '../../helpers/worlds/drug-world.ts'
import { orElse, hash, permitIn } from './common.ts'

export function* trials() {
  const trial = trialId(1, hash)
  const participant = hash
  const terms = { protocol: hash, primary: hash, secondary: hash, sites: [2, 3] }
  yield ['trials.register', { seed: hash, ...terms, windowDays: 7 }]
  yield ['trials.amend', { trial, version: 2, ...terms }]
  yield ['trials.consent', { trial, participant, version: 2, consent: hash }, { at: [2, 3] }]
  const entry = { trial, participant, slot: hash, revision: 1, commitment: hash }
  yield ['trials.entry', entry, { at: [2] }]
  yield ['trials.withdraw', { trial, participant }, { at: [2] }]
  yield ['trials.lock', { trial }]
  yield ['trials.results', { trial, number: 1, results: hash }]
}

export function* coin(world) {
  const { account } = world.callers['coin account']
  const payee = world.institution(3)
  const amount = 10n
  const payment = () => ({ to: payee.account, amount, reference: world.fresh() })
  yield ['coin.open', keysOf('more coins')]
  yield ['coin.confirmFee', { account, month: monthAt(world.timeMs) }]
  yield ['coin.confirmPurchase', { buyer: 1, amount: 5_000n, reference: world.fresh() }]
  yield ['coin.payFromPool', { account, provider: 3, amount, cost: hash }]
  yield ['coin.transfer', payment(), orElse('COIN_BALANCE_LOW')]
  yield ['coin.burn', { amount, reference: world.fresh() }]
  yield ['coin.hold', { ...payment(), service: hash, days: 2 }, orElse('COIN_BALANCE_LOW')]
  const held = () => {
    const args = { ...payment(), service: hash, days: 2 }
    world.must(world.hospital, 'coin.hold', args)
    return { escrow: paymentId(world.hospital.account, args.reference) }
  }
  yield ['coin.release', held()]
  yield ['coin.refund', held(), { at: [3], ...orElse('COIN_NOT_DUE') }]
}

export function* claims(world) {
  const PAYER = { at: [4] }
  const bill = (seed) => ({ seed, payer: 4, document: hash, fingerprint: seed, total: 5n })
  const claim = claimIdOf(1, hash)
  const seed = world.fresh()
  yield ['claims.submit', bill(hash)]
  yield ['claims.adjudicate', { claim, decision: hash, denied: false, payable: 5n }, PAYER]
  yield ['claims.pay', { claim, inCoins: false }, PAYER]
  yield ['claims.dispute', { claim, reason: 'not-received' }, { at: [1, 4] }]
  yield ['claims.resolve', { claim, upheld: false }, PAYER]
  yield ['claims.void', { claim }]
  yield ['claims.refund', { claim, inCoins: false, amount: 5n }, PAYER]
  const { payer: _, ...terms } = bill(world.fresh())
  yield ['claims.replace', { claim, ...terms }]
  const replacement = claimIdOf(1, terms.seed)
  const decided = { claim: replacement, decision: hash, denied: false, payable: 5n }
  world.must(world.institution(4), 'claims.adjudicate', decided)
  yield ['claims.settle', { claim: replacement, amount: 5n }, PAYER]
  world.must(world.hospital, 'claims.submit', bill(seed))
  yield ['claims.withdraw', { claim: claimIdOf(1, seed) }]
}

const made = new DrugWorld()
made.send(MAKER, 'product', { gtin: BigInt(GTIN), name: hash, range: null })
const [{ steps }] = await made.plan(MAKER, made.events(commission([unit(1)])))

export function* drugs(world) {
  const gtin = BigInt(GTIN)
  yield ['drugs.product', { gtin, name: hash, range: null }, { at: [MAKER] }]
  yield ['drugs.record', { steps }, { at: [MAKER] }]
  yield ['drugs.report', { item: idOf(unit(1)) }]
  yield ['drugs.recall', { lot: lotOf('L'), reason: hash }, { at: [3, MAKER] }]
  const order = (number) => ({ number, seller: MAKER, gtin, quantity: 1, amount: 10n, days: 2 })
  const number = world.fresh()
  yield ['drugs.order', order(hash)]
  yield ['drugs.accept', { order: orderId(1, hash) }, orElse('DRUG_ORDER_CLOSED')]
  world.must(world.hospital, 'drugs.order', order(number))
  yield [
    'drugs.refund',
    { order: orderId(1, number) },
    { at: [MAKER], ...orElse('DRUG_ORDER_CLOSED', 'DRUG_ORDER_RUNNING') },
  ]
}

export function* studies(world) {
  const { researcher } = world.callers
  const dataset = hash
  const SITES = { at: [1, 3] }
  const terms = { ...TERMS, contributorsMin: 1, invited: [1, 3] }
  const asked = { dataset, version: 2, purpose: 'HRESCH', detailsHash: hash }
  const selection = (request) => ({ request, persons: 100, selection: hash, original: hash })
  const claim = (request) => ({
    request,
    release: hash,
    document: hash,
    readAtHeight: world.height,
    figures: FIGURES,
  })
  const selected = (changes) => {
    const request = world.must(researcher, 'anonymization.request', { ...asked, ...changes })
    world.must(world.hospital, 'anonymization.select', selection(request))
    return request
  }
  world.must(world.hospital, 'anonymization.define', { dataset, version: 1, terms })
  yield ['anonymization.define', { dataset, version: 2, terms }]
  yield ['anonymization.contribute', { dataset, version: 2, persons: 30, original: hash }, SITES]
  yield [
    'anonymization.spend',
    { dataset, version: 2, purpose: 'HRESCH', query: hash, mechanism: 'laplace', epsilon: 10 },
  ]
  const request = yield [
    'anonymization.request',
    asked,
    permitIn(anonymizationEvents.requested, 'decision'),
  ]
  yield ['coin.offerReward', { request, amount: 100n }, orElse('COIN_REQUEST_INVALID')]
  yield ['anonymization.select', selection(request), SITES]
  const release = yield ['anonymization.release', claim(request)]
  yield ['anonymization.compare', { release, comparisons: [] }]
  yield ['anonymization.attest', { release, verdict: 'sound' }]
  for (const member of [2, 3, 4])
    world.attempt(world.institution(member), 'anonymization.attest', { release, verdict: 'sound' })
  yield ['coin.settleReward', { request }]
  const second = world.must(world.hospital, 'anonymization.release', claim(selected()))
  yield [
    'anonymization.overlap',
    { release: second, position: 0, part: hash },
    orElse('OVERLAP_NEEDLESS'),
  ]

  const version = (number, changes) => {
    world.must(world.hospital, 'anonymization.define', {
      dataset,
      version: number,
      terms: { ...terms, ...changes },
    })
    return selected({ version: number })
  }
  const joint = version(3, { mode: 'joint', siteFloor: 5, contributorsMin: 2 })
  world.must(world.institution(3), 'anonymization.select', selection(joint))
  yield ['anonymization.close', { request: joint }, { ...SITES, ...orElse('CLOSING_NEEDLESS') }]
  const open = world.must(
    world.hospital,
    'anonymization.release',
    claim(version(4, { openings: 5 })),
  )
  yield ['anonymization.challenge', { release: open, seed: hash }]
  return open
}

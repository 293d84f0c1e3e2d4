// The coin, and insurance claims.
import { addMonths, monthAt } from '../../../contracts/coin/months.ts'
import { claims as table } from '../../../contracts/claims/tables.ts'
import { correctionOf, debtOf } from '../../../contracts/claims/version-3.ts'
import { paymentOf, refundOf } from '../../../primitives/calls/claim-corrections.ts'
import { claimIdOf } from '../../../primitives/calls/claims.ts'
import { coinAccountId, paymentId } from '../../../primitives/calls/coin.ts'
import { keysOf } from '../scene.ts'
import { institution, often, recent, U32_MAX } from './choices.ts'

const amountOf = (d) => d.rarely(0.05, () => BigInt(U32_MAX), BigInt(1 + d.below(150)))
const confirmer = (s, d) => s.institution(d.of(1, 2))
const holder = (s, d) => d.pick(s.accounts('coin', 'institution'))
const payment = (d) => ({ amount: amountOf(d), reference: d.bytes() })

export function opening(s, by, name) {
  const done = ({ args: { signKey, sealKey }, by: { member } }) =>
    s.add('account', { name, id: coinAccountId(signKey, sealKey), kind: 'coin', member })
  return { call: 'coin.open', by, args: keysOf(name), done }
}

export const coin = {
  'coin.open': (s, d) => opening(s, confirmer(s, d), `coins-${s.step}`),
  'coin.confirmFee': often(2, (s, d) => ({
    by: confirmer(s, d),
    args: {
      account: d.pick(s.accounts('coin')).id,
      month: addMonths(monthAt(s.now), d.of(0, 0, 1, -1, -12)),
    },
  })),
  'coin.confirmPurchase': (s, d) => ({
    by: confirmer(s, d),
    args: { buyer: institution(s, d).member, ...payment(d) },
  }),
  'coin.transfer': (s, d) => ({ by: holder(s, d), args: { to: holder(s, d).id, ...payment(d) } }),
  'coin.burn': (s, d) => ({ by: institution(s, d), args: payment(d) }),
  'coin.hold'(s, d) {
    const to = institution(s, d)
    return {
      by: holder(s, d),
      args: { to: to.id, ...payment(d), service: d.bytes(), days: d.of(1, 2, 366) },
      done: ({ by, args }) => s.add('escrow', { id: paymentId(by.id, args.reference), by, to }),
    }
  },
  'coin.release'(s, d) {
    const { id, by } = recent(s, d, 'escrow')
    return { by, args: { escrow: id } }
  },
  'coin.refund'(s, d) {
    const { id, by, to } = recent(s, d, 'escrow')
    return { by: d.of(by, to), args: { escrow: id } }
  },
  'coin.payFromPool': (s, d) => ({
    by: s.institution(1),
    args: {
      account: d.pick(s.accounts('coin')).id,
      provider: institution(s, d).member,
      amount: amountOf(d),
      cost: d.bytes(),
    },
  }),
}

/** A call by one party on a claim, usually one that `fits`. */
const onClaim = (party, fits, argsOf) => (s, d) => {
  const { id } = recent(s, d, 'claim', (each) => fits(s.reader.get(table, each.id)))
  const row = s.reader.get(table, id)
  return { by: s.institution(row[party]), args: { claim: id, ...argsOf(d, row, id) } }
}

const isIn = (state) => (row) => row.state === state

export const claims = {
  'claims.submit': often(2, (s, d) => ({
    by: institution(s, d),
    args: {
      seed: d.bytes(),
      payer: d.of(3, 4),
      document: d.bytes(),
      fingerprint: d.bytes(),
      total: amountOf(d),
    },
    done: ({ by, args }) => s.add('claim', { id: claimIdOf(by.member, args.seed) }),
  })),
  'claims.withdraw': often(
    0.4,
    onClaim('provider', isIn('submitted'), () => ({})),
  ),
  'claims.adjudicate': onClaim('payer', isIn('submitted'), (d, { total }) => ({
    decision: d.bytes(),
    ...(d.chance(0.2) ? { denied: true, payable: 0n } : { denied: false, payable: total }),
  })),
  'claims.pay': onClaim('payer', isIn('adjudicated'), (d) => ({ inCoins: d.chance(0.7) })),
  'claims.dispute': onClaim(
    'provider',
    () => true,
    () => ({ reason: 'not-mine' }),
  ),
  'claims.resolve': onClaim(
    'payer',
    ({ dispute }) => dispute?.state === 'open',
    (d) => ({ upheld: d.chance(0.3) }),
  ),
}

/** Corrections of claims, among the other steps of a claim. */
export const correcting = {
  ...claims,
  'claims.replace': often(0.5, (s, d) => {
    const { by, args } = onClaim(
      'provider',
      () => true,
      () => {
        return { seed: d.bytes(), document: d.bytes(), fingerprint: d.bytes(), total: amountOf(d) }
      },
    )(s, d)
    return {
      by,
      args,
      done: ({ by, args }) => s.add('claim', { id: claimIdOf(by.member, args.seed) }),
    }
  }),
  'claims.void': often(
    0.5,
    onClaim(
      'provider',
      ({ state }) => state === 'paid' || state === 'settled',
      () => ({}),
    ),
  ),
  'claims.refund': often(0.5, (s, d) => {
    const inCoins = d.chance(0.5)
    const wasPaid = ({ state, payable }) => state === 'cancelled' && payable > 0n
    return onClaim(inCoins ? 'provider' : 'payer', wasPaid, (_, row, id) => {
      const due = refundOf(correctionOf(s.reader, id), debtOf(s.reader, row))
      return { inCoins, amount: d.chance(0.1) ? amountOf(d) : due }
    })(s, d)
  }),
  'claims.settle': often(0.5, (s, d) =>
    onClaim('payer', isIn('adjudicated'), (_, row, id) => {
      const due = paymentOf(
        row.payable,
        correctionOf(s.reader, id).paidBefore,
        debtOf(s.reader, row),
      )
      return { amount: d.chance(0.1) ? amountOf(d) : due.amount }
    })(s, d),
  ),
}

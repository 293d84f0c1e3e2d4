/** What a holder does with its coins: pay, hold for a provider, and burn. */
import { equalBytes } from '../../primitives/bytes.ts'
import { coinCalls, paymentId } from '../../primitives/calls/coin.ts'
import { BLOCK_DAY_MS } from '../../primitives/time.ts'
import { settingsOf } from '../features/tables.ts'
import { accounts } from '../identity/accounts.ts'
import { call, pass } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import * as ledger from './move-coins.ts'
import { isSame, record, repeatFault, type Move } from './movements.ts'
import { escrows } from './tables.ts'

export const transfer = call({
  args: coinCalls.transfer,
  openTo: 'coin',
  check(context, { to, amount, reference }) {
    const from = context.caller.account
    const id = paymentId(from, reference)
    const move: Move = { reason: 'payment', from, to, amount, reference }
    const code = repeatFault(context, id, move) ?? ledger.transferFault(context, from, to, amount)
    return code === undefined ? pass({ id, move }) : { code }
  },
  apply: (context, _args, { id, move }) => record(context, move, id),
})

export const burn = call({
  args: coinCalls.burn,
  check(context, { amount, reference }) {
    const { account: from, kind } = context.caller
    if (kind !== 'institution') return refuse('COIN_CALLER_INVALID')
    const id = paymentId(from, reference)
    const move: Move = { reason: 'burn', from, to: null, amount, reference }
    const code = repeatFault(context, id, move) ?? ledger.spendFault(context, from, amount)
    return code === undefined ? pass({ id, move }) : { code }
  },
  apply: (context, _args, { id, move }) => record(context, move, id),
})

export const hold = call({
  args: coinCalls.hold,
  openTo: 'coin',
  check(context, { to, amount, reference, service, days }) {
    const from = context.caller.account
    const id = paymentId(from, reference)
    const before = context.get(escrows, id)
    if (before?.amount === amount && equalBytes(before.to, to) && isSame(before.service, service))
      return refuse('COIN_DONE_ALREADY')
    const terms = { from, to, amount, untilMs: context.block.timeMs + BigInt(days) * BLOCK_DAY_MS }
    const code = ledger.lockFault(context, id, terms)
    if (code !== undefined) return { code }
    const isProvider = context.get(accounts, to)!.kind === 'institution'
    return isProvider ? pass({ id, terms }) : refuse('COIN_ACCOUNT_INVALID')
  },
  apply: (context, { service }, { id, terms }) => ledger.lock(context, id, terms, service),
})

/** The payer confirms the service. */
export const release = call({
  args: coinCalls.release,
  openTo: 'coin',
  check(context, { escrow: id }) {
    if (settingsOf(context, 'coin') === undefined) return refuse('FEATURE_OFF')
    const escrow = context.get(escrows, id)
    if (escrow === undefined || !equalBytes(escrow.from, context.caller.account))
      return refuse('COIN_ESCROW_UNKNOWN')
    if (escrow.service === null) return refuse('COIN_CALLER_INVALID')
    if (escrow.state === 'held') return pass(null)
    return refuse(escrow.state === 'released' ? 'COIN_DONE_ALREADY' : 'COIN_ESCROW_CLOSED')
  },
  apply: (context, { escrow }) => void ledger.release(context, escrow),
})

/** It works while the feature is off, so that no vote can strand held coins. */
export const refund = call({
  args: coinCalls.refund,
  openTo: 'coin',
  check(context, { escrow: id }) {
    const { account } = context.caller
    const escrow = context.get(escrows, id)
    if (escrow === undefined || !(isSame(escrow.from, account) || isSame(escrow.to, account)))
      return refuse('COIN_ESCROW_UNKNOWN')
    if (escrow.state !== 'held')
      return refuse(escrow.state === 'refunded' ? 'COIN_DONE_ALREADY' : 'COIN_ESCROW_CLOSED')
    const isWaived = escrow.service !== null && equalBytes(escrow.to, account)
    return isWaived || context.block.timeMs >= escrow.untilMs ? pass(null) : refuse('COIN_NOT_DUE')
  },
  apply: (context, { escrow }) => void ledger.refund(context, escrow),
})

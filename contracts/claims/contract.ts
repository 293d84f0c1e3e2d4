/** The `claims` contract: a claim's way from submission to payment, and the patient's disputes. */
import {
  claimIdOf,
  claimsCalls,
  claimsEvents,
  isDisputable,
  isVoid,
} from '../../primitives/calls/claims.ts'
import type { InsuranceClaimRow as Row } from '../../primitives/calls/claims.ts'
import type { Schema } from '../../primitives/codec.ts'
import { accountOfMember, COIN_FAULTS, transfer, transferFault } from '../coin/move-coins.ts'
import { settingsOf } from '../features/tables.ts'
import { call, defineContract, pass } from '../runtime/contract.ts'
import type { ApplyContext, Call, CheckContext, Checked } from '../runtime/contract.ts'
import { CLAIMS_CODES, refuse } from './codes.ts'
import { claims as table, fingerprints, memberClaims, memberCounts } from './tables.ts'

const TOTAL_MAX = 2n ** 53n - 1n

const submit = call({
  args: claimsCalls.submit,
  check(context, { seed, payer, fingerprint, total }) {
    const settings = settingsOf(context, 'claims')
    if (settings === undefined) return refuse('FEATURE_OFF')
    const { kind, member } = context.caller
    if (kind !== 'institution') return refuse('CLAIM_CALLER_INVALID')
    const isPayer = settings.payers.includes(payer) && accountOfMember(context, payer) !== undefined
    if (!isPayer || payer === member) return refuse('CLAIM_PAYER_INVALID')
    if (total > TOTAL_MAX) return refuse('CLAIM_AMOUNT_INVALID')
    const id = claimIdOf(member, seed)
    const earlier = context.get(fingerprints, member, fingerprint)
    const isBilled = earlier !== undefined && !isVoid(context.get(table, earlier)!)
    return isBilled || context.get(table, id) ? refuse('CLAIM_DUPLICATE') : pass(id)
  },
  apply(context, { payer, document, fingerprint, total }, claim) {
    const provider = context.caller.member
    const open = { state: 'submitted', decision: null, payable: 0n, dispute: null } as const
    const submittedMs = context.block.timeMs
    context.put(table, [claim], { provider, payer, document, total, submittedMs, ...open })
    context.put(fingerprints, [provider, fingerprint], claim)
    for (const member of [provider, payer]) {
      const number = (context.get(memberCounts, member) ?? 0) + 1
      context.put(memberCounts, [member], number)
      context.put(memberClaims, [member, number], claim)
    }
    context.emit('changed', claimsEvents.changed, { claim })
  },
})

/** A call by which one of `parties` changes a claim. `next` returns the new row. */
export function step<A extends { readonly claim: Uint8Array }>(
  schema: Schema<A>,
  parties: readonly ('provider' | 'payer')[],
  next: (row: Row, args: A, context: CheckContext) => Checked<Row>,
  also?: (row: Row, args: A, context: ApplyContext) => void,
): Call<unknown, unknown> {
  return call<A, Row>({
    args: schema,
    check(context, args) {
      if (settingsOf(context, 'claims') === undefined) return refuse('FEATURE_OFF')
      const row = context.get(table, args.claim)
      if (row === undefined) return refuse('CLAIM_NOT_FOUND')
      const { kind, member } = context.caller
      const isParty = kind === 'institution' && parties.some((party) => row[party] === member)
      return isParty ? next(row, args, context) : refuse('CLAIM_CALLER_INVALID')
    },
    apply(context, args, row) {
      context.put(table, [args.claim], row)
      context.emit('changed', claimsEvents.changed, { claim: args.claim })
      also?.(row, args, context)
    },
  })
}

const withdraw = step(claimsCalls.withdraw, ['provider'], (row) =>
  row.state === 'submitted' ? pass({ ...row, state: 'cancelled' }) : refuse('CLAIM_OUT_OF_TURN'),
)

const adjudicate = step(claimsCalls.adjudicate, ['payer'], (row, { decision, denied, payable }) => {
  if (row.state !== 'submitted') return refuse('CLAIM_OUT_OF_TURN')
  if (payable > (denied ? 0n : row.total)) return refuse('CLAIM_AMOUNT_INVALID')
  return pass({ ...row, state: denied ? 'denied' : 'adjudicated', decision, payable })
})

/** The coins move in the transaction that marks the claim paid, so they move only once. */
const pay = step(
  claimsCalls.pay,
  ['payer'],
  (row, { inCoins }, context) => {
    if (row.state !== 'adjudicated') return refuse('CLAIM_OUT_OF_TURN')
    if (row.dispute?.state === 'open') return refuse('CLAIM_DISPUTED')
    if (inCoins && row.payable > 0n) {
      const to = accountOfMember(context, row.provider)
      if (to === undefined) return { code: 'COIN_ACCOUNT_INVALID' }
      const code = transferFault(context, context.caller.account, to, row.payable)
      if (code !== undefined) return { code }
    }
    return pass({ ...row, state: inCoins ? 'paid' : 'settled' })
  },
  ({ provider, payable }, { claim, inCoins }, context) => {
    if (!inCoins || payable === 0n) return
    const to = accountOfMember(context, provider)!
    transfer(context, context.caller.account, to, payable, 'claim', claim)
  },
)

/** Either party relays it, so the ledger does not name the patient. */
const dispute = step(claimsCalls.dispute, ['provider', 'payer'], (row, { reason }) => {
  if (!isDisputable(row)) return refuse('CLAIM_OUT_OF_TURN')
  const number = (row.dispute?.number ?? 0) + 1
  return pass({ ...row, dispute: { number, reason, state: 'open' } })
})

/** An upheld dispute cancels the claim, unless it is paid. */
const resolve = step(claimsCalls.resolve, ['payer'], (row, { upheld }) => {
  if (row.dispute?.state !== 'open') return refuse('CLAIM_OUT_OF_TURN')
  const isPaid = row.state === 'paid' || row.state === 'settled'
  return pass({
    ...row,
    state: upheld && !isPaid ? 'cancelled' : row.state,
    dispute: { ...row.dispute, state: upheld ? 'upheld' : 'rejected' },
  })
})

export const claims = defineContract({
  name: 'claims',
  version: 1,
  codes: { ...CLAIMS_CODES, ...COIN_FAULTS },
  calls: { submit, withdraw, adjudicate, pay, dispute, resolve },
})

/**
 * Version 3 of `claims`: a provider replaces or voids a claim, also after its payment. What it got too
 * much becomes a debt, which later payments to it are reduced by. Only its own call moves its coins.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  claimIdOf,
  claimsCalls,
  claimsEvents,
  isVoid,
  type InsuranceClaimRow as Row,
} from '../../primitives/calls/claims.ts'
import {
  NO_CORRECTION,
  paymentOf,
  refundOf,
  type ClaimCorrection,
} from '../../primitives/calls/claim-corrections.ts'
import { accountOfMember, transfer, transferFault } from '../coin/move-coins.ts'
import { call, defineContract, pass } from '../runtime/contract.ts'
import type { ApplyContext, Call, CheckContext, Checked } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { CLAIMS_V3_CODES, refuse } from './codes.ts'
import { step } from './contract.ts'
import { claims as table, corrections, debts, fingerprints } from './tables.ts'
import { claimsV2 } from './version-2.ts'

/** A debt stops growing here, so that it always fits its row and a JavaScript number. */
const DEBT_MAX = 2n ** 53n - 1n

export const correctionOf = (reader: Reader, claim: Uint8Array): ClaimCorrection =>
  reader.get(corrections, claim) ?? NO_CORRECTION

export const debtOf = (reader: Reader, { provider, payer }: Row): bigint =>
  reader.get(debts, provider, payer) ?? 0n

function amend(context: ApplyContext, claim: Uint8Array, change: Partial<ClaimCorrection>): void {
  context.put(corrections, [claim], { ...correctionOf(context, claim), ...change })
}

function changeDebt(context: ApplyContext, row: Row, change: bigint): void {
  const debt = debtOf(context, row) + change
  context.put(debts, [row.provider, row.payer], debt < DEBT_MAX ? debt : DEBT_MAX)
}

function addOverpayment(context: ApplyContext, claim: Uint8Array, row: Row, amount: bigint): void {
  if (amount <= 0n) return
  amend(context, claim, { overpaid: correctionOf(context, claim).overpaid + amount })
  changeDebt(context, row, amount)
}

/** What the provider has got for a claim in this state, and does not owe yet. */
function receivedFor(reader: Reader, claim: Uint8Array, { state, payable }: Row): bigint {
  if (state === 'paid' || state === 'settled') return payable
  if (state !== 'adjudicated') return 0n
  return payable - paymentOf(payable, correctionOf(reader, claim).paidBefore, 0n).amount
}

/** The claim that a replacement without a decision will take the place of. */
const pendingOriginalOf = (reader: Reader, claim: Uint8Array, row: Row): Uint8Array | null =>
  row.state === 'submitted' ? correctionOf(reader, claim).replaces : null

/** Cancels a claim, unless it is void already. Returns what the provider had got for it. */
function reverse(context: ApplyContext, claim: Uint8Array): bigint {
  const row = context.get(table, claim)!
  if (isVoid(row)) return 0n
  const reversed = receivedFor(context, claim, row)
  context.put(table, [claim], { ...row, state: 'cancelled' })
  if (reversed > 0n) amend(context, claim, { reversed })
  context.emit('changed', claimsEvents.changed, { claim })
  return reversed
}

/** Lets an original count again, because its replacement ended without a decision. */
function restoreOriginal(context: ApplyContext, claim: Uint8Array, before: Row): void {
  const original = pendingOriginalOf(context, claim, before)
  if (original === null) return
  amend(context, original, { replacedBy: null })
  const { fingerprint } = correctionOf(context, claim)
  if (fingerprint !== null) context.put(fingerprints, [before.provider, fingerprint], original)
}

/** Does the bookkeeping for a claim that a step may have cancelled. `before` is its earlier row. */
function afterCancelling(context: ApplyContext, claim: Uint8Array, before: Row): void {
  if (context.get(table, claim)!.state !== 'cancelled') return
  restoreOriginal(context, claim, before)
  const reversed = receivedFor(context, claim, before)
  if (reversed > 0n) amend(context, claim, { reversed })
  addOverpayment(context, claim, before, reversed)
}

/** A step with one more rule, `fault`, and with more to do once it has changed the claim's row. */
function extended(
  base: Call<unknown, unknown>,
  after: (context: ApplyContext, claim: Uint8Array, before: Row) => void,
  fault?: (context: CheckContext, claim: Uint8Array) => { readonly code: string } | undefined,
): Call<unknown, unknown> {
  const step = base as Call<{ readonly claim: Uint8Array }, unknown>
  return call({
    args: step.args,
    check(context, args) {
      const checked = step.check(context, args)
      return 'code' in checked ? checked : (fault?.(context, args.claim) ?? checked)
    },
    apply(context, args, prepared) {
      const before = context.get(table, args.claim)!
      step.apply(context, args, prepared)
      after(context, args.claim, before)
    },
  })
}

const isReplaced = (reader: Reader, claim: Uint8Array): boolean =>
  correctionOf(reader, claim).replacedBy !== null

const isDisputed = (reader: Reader, claim: Uint8Array | null): boolean =>
  claim !== null && reader.get(table, claim)!.dispute?.state === 'open'

/** The original stays as it is until the payer decides, so a withdrawal undoes nothing. */
const replace = step(
  claimsCalls.replace,
  ['provider'],
  (row, { claim, ...terms }, context) => {
    if (isReplaced(context, claim)) return refuse('CLAIM_REPLACED')
    // Otherwise a replacement would escape the dispute.
    if (isDisputed(context, claim)) return refuse('CLAIM_DISPUTED')
    const checked = claimsV2.calls['submit']!.check(context, { ...terms, payer: row.payer })
    if (!('code' in checked)) return pass(row)
    if (checked.code !== 'CLAIM_DUPLICATE') return checked
    // A replacement may bill the same services as the claims whose place it takes.
    if (context.get(table, claimIdOf(row.provider, terms.seed))) return checked
    const billedIn = context.get(fingerprints, row.provider, terms.fingerprint)!
    const replaced = [claim, pendingOriginalOf(context, claim, row)]
    return replaced.some((each) => each && equalBytes(each, billedIn)) ? pass(row) : checked
  },
  (row, { claim, ...terms }, context) => {
    const id = claimIdOf(row.provider, terms.seed)
    const pendingOriginal = pendingOriginalOf(context, claim, row)
    if (pendingOriginal !== null) {
      restoreOriginal(context, claim, row)
      reverse(context, claim)
    }
    const original = pendingOriginal ?? claim
    const billedIn = context.get(fingerprints, row.provider, terms.fingerprint)
    const isSame = billedIn !== undefined && equalBytes(billedIn, original)
    claimsV2.calls['submit']!.apply(context, { ...terms, payer: row.payer }, id)
    amend(context, id, { replaces: original, fingerprint: isSame ? terms.fingerprint : null })
    amend(context, claim, { replacedBy: id })
    amend(context, original, { replacedBy: id })
  },
)

/** A replacement without a decision is voided together with its original. */
const voidClaim = extended(
  step(claimsCalls.void, ['provider'], (row, { claim }, context) => {
    if (isReplaced(context, claim)) return refuse('CLAIM_REPLACED')
    return isVoid(row) ? refuse('CLAIM_OUT_OF_TURN') : pass({ ...row, state: 'cancelled' })
  }),
  (context, claim, before) => {
    const original = pendingOriginalOf(context, claim, before)
    afterCancelling(context, claim, before)
    if (original !== null) addOverpayment(context, original, before, reverse(context, original))
  },
)

const adjudicate = extended(
  claimsV2.calls['adjudicate']!,
  (context, claim) => {
    const { replaces } = correctionOf(context, claim)
    if (replaces === null) return
    const row = context.get(table, claim)!
    const paidBefore = reverse(context, replaces)
    amend(context, claim, { paidBefore })
    addOverpayment(context, claim, row, paidBefore - row.payable)
  },
  (context, claim) => {
    if (isReplaced(context, claim)) return refuse('CLAIM_REPLACED')
    const { replaces } = correctionOf(context, claim)
    return isDisputed(context, replaces) ? refuse('CLAIM_DISPUTED') : undefined
  },
)

function coinFault(context: CheckContext, to: number, amount: bigint): Checked<never> | undefined {
  const account = accountOfMember(context, to)
  if (account === undefined) return { code: 'COIN_ACCOUNT_INVALID' }
  const code = transferFault(context, context.caller.account, account, amount)
  return code === undefined ? undefined : { code }
}

function sendCoins(context: ApplyContext, to: number, amount: bigint, claim: Uint8Array): void {
  transfer(context, context.caller.account, accountOfMember(context, to)!, amount, 'claim', claim)
}

const paymentFor = (reader: Reader, claim: Uint8Array, row: Row): ReturnType<typeof paymentOf> =>
  paymentOf(row.payable, correctionOf(reader, claim).paidBefore, debtOf(reader, row))

/** Refuses a payment that is out of turn, or that is not of the amount which its sender `signed`. */
function paymentFault(
  reader: Reader,
  claim: Uint8Array,
  row: Row,
  signed?: bigint,
): Checked<never> | undefined {
  if (row.state !== 'adjudicated') return refuse('CLAIM_OUT_OF_TURN')
  if (isDisputed(reader, claim)) return refuse('CLAIM_DISPUTED')
  if (isReplaced(reader, claim)) return refuse('CLAIM_REPLACED')
  const isOther = signed !== undefined && signed !== paymentFor(reader, claim, row).amount
  return isOther ? refuse('CLAIM_AMOUNT_CHANGED') : undefined
}

function setOffDebt(context: ApplyContext, claim: Uint8Array, row: Row): void {
  const { offset } = paymentFor(context, claim, row)
  if (offset === 0n) return
  amend(context, claim, { offset })
  changeDebt(context, row, -offset)
}

/** Without coins, it says that the whole payable amount was paid, as it did in earlier versions. */
const pay = step(
  claimsCalls.pay,
  ['payer'],
  (row, { claim, inCoins }, context) => {
    const refused = paymentFault(context, claim, row, inCoins ? undefined : row.payable)
    if (refused !== undefined) return refused
    const { amount } = paymentFor(context, claim, row)
    const fault = inCoins && amount > 0n ? coinFault(context, row.provider, amount) : undefined
    return fault ?? pass({ ...row, state: inCoins ? 'paid' : 'settled' })
  },
  (row, { claim, inCoins }, context) => {
    const { amount } = paymentFor(context, claim, row)
    if (inCoins && amount > 0n) sendCoins(context, row.provider, amount, claim)
    setOffDebt(context, claim, row)
  },
)

/** Records a payment outside the ledger. Its amount shows which deductions the payer made. */
const settle = step(
  claimsCalls.settle,
  ['payer'],
  (row, { claim, amount }, context) =>
    paymentFault(context, claim, row, amount) ?? pass({ ...row, state: 'settled' }),
  (row, { claim }, context) => setOffDebt(context, claim, row),
)

const refundFor = (reader: Reader, claim: Uint8Array, row: Row): bigint =>
  refundOf(correctionOf(reader, claim), debtOf(reader, row))

/** The provider sends its own coins, and only the payer can say that it got money elsewhere. */
const refund = step(
  claimsCalls.refund,
  ['provider', 'payer'],
  (row, { claim, inCoins, amount }, context) => {
    const sender = inCoins ? row.provider : row.payer
    if (context.caller.member !== sender) return refuse('CLAIM_CALLER_INVALID')
    const due = refundFor(context, claim, row)
    if (due === 0n) return refuse('CLAIM_OUT_OF_TURN')
    if (amount !== due) return refuse('CLAIM_AMOUNT_CHANGED')
    return (inCoins ? coinFault(context, row.payer, amount) : undefined) ?? pass(row)
  },
  (row, { claim, inCoins, amount }, context) => {
    if (inCoins) sendCoins(context, row.payer, amount, claim)
    amend(context, claim, { refunded: correctionOf(context, claim).refunded + amount })
    changeDebt(context, row, -amount)
  },
)

export const claimsV3 = defineContract({
  ...claimsV2,
  version: 3,
  codes: { ...claimsV2.codes, ...CLAIMS_V3_CODES },
  calls: {
    ...claimsV2.calls,
    withdraw: extended(claimsV2.calls['withdraw']!, afterCancelling),
    resolve: extended(claimsV2.calls['resolve']!, afterCancelling),
    adjudicate,
    pay,
    replace,
    void: voidClaim,
    refund,
    settle,
  },
})

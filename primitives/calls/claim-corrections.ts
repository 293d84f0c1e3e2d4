/** What the `claims` contract keeps about replacements, voids and overpayments. Amounts are cents. */
import { optional, struct, u64, type Infer } from '../codec.ts'
import { hash32 } from '../ids.ts'

export const claimCorrectionRow = /* @__PURE__ */ (() =>
  struct({
    replaces: optional(hash32),
    /** The replacement, also while that has no decision. */
    replacedBy: optional(hash32),
    /** The fingerprint that it took over from its original, which a withdrawal gives back. */
    fingerprint: optional(hash32),
    /** What the provider had got for the original when this replacement was decided. */
    paidBefore: u64,
    /** What the provider had got for this claim when it was cancelled. */
    reversed: u64,
    /** What this claim has added to the provider's debt. */
    overpaid: u64,
    /** How much of that the provider has paid back. */
    refunded: u64,
    /** How much of the provider's debt was set against this claim's payment. */
    offset: u64,
  }))()
export type ClaimCorrection = Infer<typeof claimCorrectionRow>

/** Stands for the row of a claim that has none. */
export const NO_CORRECTION: ClaimCorrection = {
  replaces: null,
  replacedBy: null,
  fingerprint: null,
  paidBefore: 0n,
  reversed: 0n,
  overpaid: 0n,
  refunded: 0n,
  offset: 0n,
}

const least = (a: bigint, b: bigint): bigint => (a < b ? a : b)

/** What the payer sends for a claim, and how much of the provider's debt it keeps instead. */
export function paymentOf(
  payable: bigint,
  paidBefore: bigint,
  debt: bigint,
): { amount: bigint; offset: bigint } {
  const difference = payable - least(payable, paidBefore)
  const offset = least(difference, debt)
  return { amount: difference - offset, offset }
}

/** What a provider with this debt can still pay back for a claim. */
export const refundOf = ({ overpaid, refunded }: ClaimCorrection, debt: bigint): bigint =>
  least(overpaid - refunded, debt)

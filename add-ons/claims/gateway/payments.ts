/** Pays claims and refunds overpayments, each only at the amount that the caller names. */
import { formatCents } from '../interop/values.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { refundOf } from '../../../primitives/calls/claim-corrections.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { ruleBroken, send, type Proven } from './claims-contract.ts'
import { paymentFor } from './files.ts'

function requireAmount(what: string, due: number, named: number): void {
  if (named === due) return
  const rule = `${what} is ${formatCents(due)}, not ${formatCents(named)}; check the claim, and give that amount`
  throw ruleBroken('CLAIM_AMOUNT_CHANGED', rule)
}

/** A payment elsewhere that names no amount is one of the whole payable amount. */
export async function payClaim(
  context: GatewayContext,
  row: Proven,
  { inCoins, amount }: { readonly inCoins: boolean; readonly amount?: number },
): Promise<void> {
  const claim = fromHex(row.id)
  const isDone = row.state === (inCoins ? 'paid' : 'settled')
  const named = amount ?? (inCoins ? undefined : Number(row.payable))
  if (named !== undefined && (isDone || row.state === 'adjudicated'))
    requireAmount('the payment for this claim', paymentFor(row).amount, named)
  if (isDone) return
  // Every protocol has `pay`, and only those with deductions have `settle`.
  if (inCoins || paymentFor(row).amount === Number(row.payable))
    return send(context, 'pay', { claim, inCoins })
  return send(context, 'settle', { claim, amount: BigInt(named!) })
}

export async function refundClaim(
  context: GatewayContext,
  row: Proven,
  { inCoins, amount }: { readonly inCoins: boolean; readonly amount: number },
): Promise<void> {
  if (context.institution.member !== (inCoins ? row.provider : row.payer)) {
    const rule = 'the provider refunds in coins, and the payer confirms a refund elsewhere'
    throw ruleBroken('CLAIM_CALLER_INVALID', rule)
  }
  const due = Number(refundOf(row.correction, row.debt))
  const isRepeat = due === 0 && amount <= row.correction.refunded
  if (isRepeat) return
  requireAmount('what is owed for this claim', due, amount)
  await send(context, 'refund', { claim: fromHex(row.id), inCoins, amount: BigInt(amount) })
}

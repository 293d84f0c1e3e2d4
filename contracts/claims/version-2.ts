/**
 * Version 2 of `claims`: each party relays its own three disputes. The ledger cannot tell whether
 * the patient asked, so with one count either party could use up hers.
 */
import { claimsCalls, DISPUTES_MAX, isDisputable } from '../../primitives/calls/claims.ts'
import { defineContract, pass } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { claims, step } from './contract.ts'
import { relayed } from './tables.ts'

/** Disputes under version 1 count against neither party, because nothing says who relayed them. */
export const disputesLeftTo = (reader: Reader, claim: Uint8Array, member: number): number =>
  DISPUTES_MAX - (reader.get(relayed, claim, member) ?? 0)

const dispute = step(
  claimsCalls.dispute,
  ['provider', 'payer'],
  (row, { claim, reason }, context) => {
    const disputesLeft = disputesLeftTo(context, claim, context.caller.member)
    if (!isDisputable({ ...row, disputesLeft })) return refuse('CLAIM_OUT_OF_TURN')
    const number = (row.dispute?.number ?? 0) + 1
    return pass({ ...row, dispute: { number, reason, state: 'open' } })
  },
  (_row, { claim }, context) => {
    const { member } = context.caller
    context.put(relayed, [claim, member], (context.get(relayed, claim, member) ?? 0) + 1)
  },
)

export const claimsV2 = defineContract({
  ...claims,
  version: 2,
  calls: { ...claims.calls, dispute },
})

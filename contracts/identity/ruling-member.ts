/** Decides which institution may hand over, suspend and resume an account. */
import { PLANS_PROTOCOL } from '../../primitives/protocol.ts'
import { custodianMember } from '../charts/read.ts'
import type { CheckContext } from '../runtime/contract.ts'
import type { Account } from './accounts.ts'

/** The member that enrolled the account. From protocol 5, a patient's account follows her chart. */
export const rulingMember = (
  context: Pick<CheckContext, 'get' | 'block'>,
  { kind, member }: Account,
): number =>
  kind === 'patient' && context.block.protocol >= PLANS_PROTOCOL
    ? custodianMember(context, member)
    : member

/** The rows, calls and events of the `policy` contract. */
import { array, oneOf, struct, u32, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { accountId, memberId, signature64, transactionId } from '../ids.ts'
import { attributeName, attributeValue, consortiumPolicy, POLICY_LIMITS } from '../policy/policy.ts'
import { ballotContent, membershipEvents } from './membership.ts'

export * from '../policy/policy.ts'

/** A policy that came into force in the block of `height`. Versions count from 1. */
export const policyVersionRow = struct({ version: u32, height: u64, policy: consortiumPolicy })
export type PolicyVersion = Infer<typeof policyVersionRow>

/** The declared attributes that an account's institution has certified. `until` is exclusive. */
export const certifiedRow = array(
  struct({ name: attributeName, value: attributeValue, until: u64 }),
  { max: POLICY_LIMITS.attributes },
)

/** A member's latest proposal. `open` ends at `until`, or when `replaces` is no longer in force. */
export const policyProposalRow = struct({
  id: transactionId,
  policy: consortiumPolicy,
  replaces: u32,
  until: u64,
  state: oneOf('open', 'passed', 'rejected', 'withdrawn'),
  yes: array(memberId, { max: 64 }),
  no: array(memberId, { max: 64 }),
})
export type PolicyProposalRow = Infer<typeof policyProposalRow>
export type PolicyProposalState = PolicyProposalRow['state'] | 'superseded' | 'expired'

export function proposalState(
  { state, replaces, until }: PolicyProposalRow,
  versionInForce: number,
  timeMs: bigint,
): PolicyProposalState {
  if (state !== 'open') return state
  if (replaces !== versionInForce) return 'superseded'
  return timeMs < until ? 'open' : 'expired'
}

/** `attribute` and `value` are positions in the declarations of policy `version`. */
const certifiedAttribute = { account: accountId, version: u32, attribute: u32 }

/** All are sent by institutions. A proposal's id is that of the transaction that made it. */
export const policyCalls = {
  propose: struct({ policy: consortiumPolicy, replaces: u32, until: u64 }),
  /** `signature`: the member's governance key over `ballotBytes`, as for a membership vote. */
  vote: struct({ proposer: memberId, ballot: ballotContent, signature: signature64 }),
  withdraw: struct({ proposal: transactionId }),
  certify: struct({ ...certifiedAttribute, value: u32, until: u64 }),
  decertify: struct(certifiedAttribute),
} as const

export const policyEvents = {
  proposed: struct({ proposal: transactionId, member: memberId, replaces: u32 }),
  voted: membershipEvents.voted,
  /** `version` is in force afterwards. */
  decided: struct({
    proposal: transactionId,
    state: oneOf('passed', 'rejected', 'withdrawn'),
    version: u32,
  }),
  certified: policyCalls.certify,
  decertified: policyCalls.decertify,
} as const

/** A change of members that waits until the key shares are dealt for it (ADR 0137). */
import { u32Bytes } from '../bytes.ts'
import { array, boolean, fixedBytes, oneOf, optional, struct, u64, type Infer } from '../codec.ts'
import { domainBytes } from '../hash.ts'
import { memberId, nodeId, transactionId } from '../ids.ts'

/** What a proposal says besides its change. Only a removal can name a successor. */
export const changeTerms = struct({ isPlanned: boolean, successor: optional(memberId) })
export type ChangeTerms = Infer<typeof changeTerms>

/**
 * In `dealing`, the change can be cancelled. In `succession`, the successor has custody, and
 * recovers the keys. In `leaving`, the next block takes the node's vote.
 */
export const PLAN_STAGES = ['dealing', 'succession', 'leaving'] as const

/** It stands here because writers read it from a state proof. */
export const planRow = struct({
  proposal: transactionId,
  /** The node that goes, and its member. */
  node: nodeId,
  member: memberId,
  /** The node that replaces it. Null if the member leaves. */
  incoming: optional(struct({ node: nodeId, attestationKey: fixedBytes(32) })),
  successor: optional(memberId),
  stage: oneOf(...PLAN_STAGES),
  /** A confirmation counts only if it is about this height or a later one. */
  since: u64,
  /** The members whose risk the voters have accepted. The change does not wait for them. */
  waived: array(memberId, { max: 1024 }),
  /** The members that have asked to cancel the change. */
  cancelling: array(memberId, { max: 64 }),
})
export type Plan = Infer<typeof planRow>

export const PLAN_STATE_KEY: Uint8Array = Uint8Array.of(1, 13)

/** What a governance key signs to let a planned change go on without `member`. */
export function riskAcceptanceBytes(
  chain: Uint8Array,
  proposal: Uint8Array,
  member: number,
): Uint8Array {
  return domainBytes('risk-acceptance', chain, proposal, u32Bytes(member))
}

/** What a successor's governance key signs to name a recovery key outside its ballot. */
export function successionKeyBytes(
  chain: Uint8Array,
  { departed, number, key }: { departed: number; number: number; key: Uint8Array },
): Uint8Array {
  return domainBytes('succession-key', chain, u32Bytes(departed), u32Bytes(number), key)
}

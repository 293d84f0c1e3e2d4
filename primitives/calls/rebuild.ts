/** The request of a member that has lost its node and its operator key (ADR 0205). */
import { encode, fixedBytes, optional, struct, u64, type Infer } from '../codec.ts'
import { domainBytes } from '../hash.ts'
import { hash32, memberId, nodeId, signature64 } from '../ids.ts'
import { sealKey } from '../seal-key.ts'
import { proposedNode } from './membership.ts'

/** With fewer members, the other nodes lack the shares that bring a member's record keys back. */
export const REBUILD_MEMBERS_MIN = 4

export const operatorKeys = struct({ operatorKey: fixedBytes(32), operatorSealKey: sealKey })
export type OperatorPublicKeys = Infer<typeof operatorKeys>

export const rebuildRequest = struct({
  /** The same fields as in a change of the kind `replace`. */
  replacement: struct({ member: memberId, old: nodeId, node: proposedNode }),
  operator: operatorKeys,
  /** The text of the member's own yes ballot, with which it may ask to end a recovery's delay. */
  text: optional(hash32),
  /** The deadline of the request, and of its proposal. */
  until: u64,
})
export type RebuildRequest = Infer<typeof rebuildRequest>

/** `signature`: by the governance key of the request's member, over `rebuildBytes`. */
export const signedRebuild = struct({ request: rebuildRequest, signature: signature64 })
export type SignedRebuild = Infer<typeof signedRebuild>

export const rebuildBytes = (chain: Uint8Array, request: RebuildRequest): Uint8Array =>
  domainBytes('rebuild', chain, encode(rebuildRequest, request))

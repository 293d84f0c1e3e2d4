/** Calls, events, rows and state keys of the `claims` contract. None names a patient's account. */
import { concatBytes, u32Bytes } from '../bytes.ts'
import { boolean, oneOf, optional, struct, u32, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { hash } from '../hash.ts'
import { hash32, memberId } from '../ids.ts'

export const DISPUTE_REASONS = ['not-received', 'not-mine', 'wrong-amount', 'paid-before'] as const
export type DisputeReason = (typeof DISPUTE_REASONS)[number]
/**
 * For one claim, so that disputes cannot hold up its payment for ever. From protocol 3 on, the
 * provider and the payer can each relay so many.
 */
export const DISPUTES_MAX = 3

/** The provider is part of the id, so no other member can take it first. */
export const claimIdOf = (provider: number, seed: Uint8Array): Uint8Array =>
  hash('claim-id', u32Bytes(provider), seed)

const reason = oneOf(...DISPUTE_REASONS)

/** Amounts are cents. `document` and `decision` are salted hashes. */
export const insuranceClaimRow = /* @__PURE__ */ (() =>
  struct({
    provider: memberId,
    payer: memberId,
    document: hash32,
    total: u64,
    submittedMs: u64,
    /** `paid` is in coins, and `settled` outside the ledger. */
    state: oneOf('submitted', 'adjudicated', 'denied', 'paid', 'settled', 'cancelled'),
    decision: optional(hash32),
    payable: u64,
    /** The newest dispute. */
    dispute: optional(struct({ number: u32, reason, state: oneOf('open', 'upheld', 'rejected') })),
  }))()
export type InsuranceClaimRow = Infer<typeof insuranceClaimRow>

/** Such a claim will never be paid, so its services can be billed again. */
export const isVoid = ({ state }: Pick<InsuranceClaimRow, 'state'>): boolean =>
  state === 'denied' || state === 'cancelled'

/** Without `disputesLeft`, every dispute counts against one limit, as under protocol 2. */
export const isDisputable = ({
  state,
  dispute,
  disputesLeft = DISPUTES_MAX - (dispute?.number ?? 0),
}: Pick<InsuranceClaimRow, 'state' | 'dispute'> & { readonly disputesLeft?: number }): boolean =>
  state !== 'cancelled' && (dispute === null || (dispute.state === 'rejected' && disputesLeft > 0))

const key = (table: number, ...parts: readonly Uint8Array[]): Uint8Array =>
  concatBytes(Uint8Array.of(16, table), ...parts)

/** For proofs. A test compares them with the contract's tables. */
export const claimKeys = {
  claims: (claim: Uint8Array) => key(1, claim),
  fingerprints: (provider: number, print: Uint8Array) => key(2, u32Bytes(provider), print),
  memberCounts: (member: number) => key(3, u32Bytes(member)),
  memberClaims: (member: number, number: number) => key(4, u32Bytes(member), u32Bytes(number)),
} as const

const claim = hash32

export const claimsCalls = {
  submit: struct({
    seed: hash32,
    payer: memberId,
    document: hash32,
    fingerprint: hash32,
    total: u64,
  }),
  withdraw: struct({ claim }),
  adjudicate: struct({ claim, decision: hash32, denied: boolean, payable: u64 }),
  pay: struct({ claim, inCoins: boolean }),
  dispute: struct({ claim, reason }),
  resolve: struct({ claim, upheld: boolean }),
  replace: struct({ claim, seed: hash32, document: hash32, fingerprint: hash32, total: u64 }),
  void: struct({ claim }),
  refund: struct({ claim, inCoins: boolean, amount: u64 }),
  settle: struct({ claim, amount: u64 }),
} as const

export const claimsEvents = { changed: struct({ claim }) } as const

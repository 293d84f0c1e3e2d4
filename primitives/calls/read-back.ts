/** Approvals for the read-back group: their calls, and the bytes that the governance key signs. */
import { concatBytes, equalBytes, u32Bytes, u64Bytes, utf8Bytes } from '../bytes.ts'
import { fixedBytes, struct, u32, u64 } from '../codec.ts'
import { domainBytes, hash } from '../hash.ts'
import { accountId, memberId } from '../ids.ts'

export interface ReadBackApproval {
  readonly account: Uint8Array
  /** One more than the account's approvals and withdrawals so far, so a signature works once. */
  readonly number: number
  /** The first height of the account's newest signing key. A later key voids the approval. */
  readonly newestKey: bigint
}

export const readBackCalls = {
  approveReadBack: struct({
    account: accountId,
    number: u32,
    newestKey: u64,
    signature: fixedBytes(64),
  }),
  withdrawReadBack: struct({ account: accountId }),
  endCarryOver: struct({}),
} as const

export const readBackEvents = {
  readBackApproved: struct({ account: accountId }),
  readBackWithdrawn: struct({ account: accountId }),
  carryOverEnded: struct({ member: memberId }),
} as const

export const READ_BACK_STANDINGS = [
  'approved',
  'carried-over',
  'unapproved',
  'keys-changed',
  'withdrawn',
] as const
/** `carried-over`: it joined before protocol 3, and its member has not yet confirmed a list. */
export type ReadBackStanding = (typeof READ_BACK_STANDINGS)[number]

export const allowsReadBack = (standing: ReadBackStanding): boolean =>
  standing === 'approved' || standing === 'carried-over'

export function readBackApprovalBytes(
  chain: Uint8Array,
  member: number,
  { account, number, newestKey }: ReadBackApproval,
): Uint8Array {
  const parts = [u32Bytes(member), account, u32Bytes(number), u64Bytes(newestKey)]
  return domainBytes('read-back-approval', chain, ...parts)
}

/**
 * Protocol 2 has no call for an approval, so a member confirms accounts with its vote for protocol 3.
 * It stages their ids as groups of its own account, which end at this time. Its ballot, which the
 * governance key signs, holds `confirmationText` of those groups.
 */
export const STAGED_UNTIL = 0xffff_ffff_ffff_fffen

/** A group id has room for half of an account id. */
export const stagedId = (account: Uint8Array): Uint8Array => account.slice(0, 16)

const CONFIRMATION_PREFIX = utf8Bytes('readback')

/** `staged` is in the order of the ledger's row. */
export function confirmationText(staged: readonly Uint8Array[]): Uint8Array {
  return concatBytes(CONFIRMATION_PREFIX, hash('read-back-list', ...staged)).slice(0, 32)
}

/** False for the hash of a document, which a ballot may hold instead. */
export const isConfirmationText = (text: Uint8Array): boolean =>
  equalBytes(text.subarray(0, CONFIRMATION_PREFIX.length), CONFIRMATION_PREFIX)

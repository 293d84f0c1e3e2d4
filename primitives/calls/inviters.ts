/** Who invited a member of staff, and the confirmation that they are two people (contracts/identity/README.md). */
import { fixedBytes, optional, struct } from '../codec.ts'
import { domainBytes } from '../hash.ts'
import { accountId } from '../ids.ts'
import { sealKey } from '../seal-key.ts'

/** What the governance key signs. */
export const personApproval = (chain: Uint8Array, account: Uint8Array): Uint8Array =>
  domainBytes('account-person', chain, account)

export const inviterCalls = {
  noteInviter: struct({ sealKey, inviter: accountId }),
  confirmPerson: struct({ account: accountId, approval: optional(fixedBytes(64)) }),
} as const

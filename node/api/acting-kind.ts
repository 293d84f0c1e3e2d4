/** The kind of account as which a caller reads. */
import type { Account } from '../../contracts/identity/accounts.ts'
import { actsAsAuditor } from '../../contracts/identity/auditors.ts'
import type { Reader } from '../../contracts/index.ts'

/**
 * An auditor whose role has ended reads as a researcher, a kind that gives no rights by itself. So
 * no method that admits auditors needs to check the role.
 */
export const actingKind = (
  reader: Reader,
  id: Uint8Array,
  account: Pick<Account, 'kind' | 'member'>,
  nowMs: number,
): Account['kind'] =>
  account.kind === 'auditor' && !actsAsAuditor(reader, id, account, BigInt(nowMs))
    ? 'researcher'
    : account.kind

/** The kind of account as which a caller reads. */
import type { Account } from '../../contracts/identity/accounts.ts'
import { actsAsAuditor } from '../../contracts/identity/auditors.ts'
import { isPrivacyOfficerOf } from '../../contracts/identity/officers.ts'
import { isRefusedOfficer } from '../../contracts/identity/visibility.ts'
import type { Reader } from '../../contracts/index.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { PERSON_KINDS } from '../../primitives/calls/persons.ts'
import type { Caller } from '../../rpc/ports.ts'

/**
 * A certified privacy officer reads as an auditor. An auditor whose role has ended reads as a
 * researcher, a kind that gives no rights by itself. So no method that admits auditors needs to
 * check the role.
 */
export function actingKind(
  reader: Reader,
  id: Uint8Array,
  account: Pick<Account, 'kind' | 'member'>,
  nowMs: number,
): Account['kind'] {
  const { kind, member } = account
  if (!PERSON_KINDS.includes(kind)) return kind
  const timeMs = BigInt(nowMs)
  if (kind === 'auditor') return actsAsAuditor(reader, id, account, timeMs) ? kind : 'researcher'
  return isPrivacyOfficerOf(reader, id, member, timeMs) ? 'auditor' : kind
}

/** Every method that shows a subject to auditors must ask this. See `isRefusedOfficer`. */
export const isRefusedCaller = (
  reader: Reader,
  subject: Uint8Array,
  caller: Caller,
  nowMs: number,
): boolean =>
  caller.kind === 'auditor' &&
  isRefusedOfficer(reader, subject, { ...caller, account: fromHex(caller.account) }, BigInt(nowMs))

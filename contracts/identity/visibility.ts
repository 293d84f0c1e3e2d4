/** Decides which accounts may see what the ledger holds about a subject. */
import { equalBytes } from '../../primitives/bytes.ts'
import { NEWEST_PROTOCOL } from '../../primitives/protocol.ts'
import { custodianMember } from '../charts/read.ts'
import { refusalsOf } from '../guardians/oversight.ts'
import { takesPart } from '../membership/members.ts'
import type { Caller } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { readAccount } from './accounts.ts'

/**
 * Whether the caller belongs to the institution that enrolled this account, or has inherited this
 * patient. Auditors and services act on their institution's right, which ends when it leaves the
 * chain. Leaving suspends only the institution's own account, so membership is checked here.
 */
export function isOfItsInstitution(
  reader: Reader,
  account: Uint8Array,
  { member }: Pick<Caller, 'member'>,
): boolean {
  const found = readAccount(reader, account)
  if (found === undefined || !takesPart(reader, member)) return false
  if (found.member === member) return true
  return found.kind === 'patient' && custodianMember(reader, found.member) === member
}

/**
 * Whether the caller reads as an auditor only by a role, and a refusal of the subject names that
 * account or a linked one. This guards what nodes answer, so it applies under every protocol.
 */
export function isRefusedOfficer(
  reader: Reader,
  subject: Uint8Array,
  { account, kind }: Pick<Caller, 'account' | 'kind'>,
  timeMs: bigint,
): boolean {
  if (kind !== 'auditor' || readAccount(reader, account)?.kind === 'auditor') return false
  return refusalsOf({ reader, timeMs, protocol: NEWEST_PROTOCOL }, subject).names(account)
}

/** Whether the caller is the subject, or an auditor or service of the subject's institution. */
export function maySeeSubject(
  reader: Reader,
  subject: Uint8Array,
  caller: Caller,
  nowMs: bigint,
): boolean {
  if (equalBytes(subject, caller.account)) return true
  const actsForInstitution = caller.kind === 'auditor' || caller.kind === 'service'
  return (
    actsForInstitution &&
    isOfItsInstitution(reader, subject, caller) &&
    !isRefusedOfficer(reader, subject, caller, nowMs)
  )
}

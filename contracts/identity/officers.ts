/** Tells who holds an office at an institution. */
import { ROLES } from '../../primitives/calls/attributes.ts'
import { takesPart } from '../membership/members.ts'
import type { Reader } from '../runtime/table.ts'
import { accounts, certifiedValue } from './accounts.ts'
import type { Account } from './accounts.ts'

function staffOf(reader: Reader, id: Uint8Array, member: number): Account | undefined {
  const account = reader.get(accounts, id)
  const isStaff =
    account?.member === member &&
    !account.suspended &&
    ['clinician', 'researcher', 'auditor'].includes(account.kind)
  return isStaff && takesPart(reader, member) ? account : undefined
}

/** An officer is a person whom the institution certifies as privacy officer or administrator. */
export function isOfficerOf(
  reader: Reader,
  id: Uint8Array,
  member: number,
  timeMs: bigint,
): boolean {
  if (staffOf(reader, id, member) === undefined) return false
  const role = certifiedValue(reader, id, 'role', member, timeMs)
  return role === ROLES['privacy-officer'] || role === ROLES.administrator
}

/** A privacy officer has an auditor's account, or the certified role. */
export function isPrivacyOfficerOf(
  reader: Reader,
  id: Uint8Array,
  member: number,
  timeMs: bigint,
): boolean {
  const account = staffOf(reader, id, member)
  if (account === undefined) return false
  if (account.kind === 'auditor') return true
  return certifiedValue(reader, id, 'role', member, timeMs) === ROLES['privacy-officer']
}

/** Tells who holds an office at an institution. */
import { ROLES } from '../../primitives/calls/attributes.ts'
import { AUTHORITY_PROTOCOL, FAMILY_PROTOCOL, NEWEST_PROTOCOL } from '../../primitives/protocol.ts'
import { takesPart } from '../membership/members.ts'
import type { Reader } from '../runtime/table.ts'
import { accounts, certifiedValue } from './accounts.ts'
import type { Account } from './accounts.ts'
import { actsAsAuditor } from './auditors.ts'

function staffOf(reader: Reader, id: Uint8Array, member: number): Account | undefined {
  const account = reader.get(accounts, id)
  const isStaff =
    account?.member === member &&
    !account.suspended &&
    ['clinician', 'researcher', 'auditor'].includes(account.kind)
  return isStaff && takesPart(reader, member) ? account : undefined
}

export const isClerkOf = (
  reader: Reader,
  id: Uint8Array,
  member: number,
  timeMs: bigint,
): boolean =>
  staffOf(reader, id, member) !== undefined &&
  certifiedValue(reader, id, 'role', member, timeMs) === ROLES.clerk

/**
 * An officer is a privacy officer or an administrator. Before protocol 5, an auditor needs the
 * certified role for that. A released call passes its block's protocol.
 */
export function isOfficerOf(
  reader: Reader,
  id: Uint8Array,
  member: number,
  timeMs: bigint,
  protocol: number = NEWEST_PROTOCOL,
): boolean {
  const account = staffOf(reader, id, member)
  if (account === undefined) return false
  if (protocol >= FAMILY_PROTOCOL && actsAsAuditor(reader, id, account, timeMs)) return true
  const role = certifiedValue(reader, id, 'role', member, timeMs)
  return role === ROLES['privacy-officer'] || role === ROLES.administrator
}

/** A privacy officer acts as an auditor, or has the certified role. A call passes its block's protocol. */
export function isPrivacyOfficerOf(
  reader: Reader,
  id: Uint8Array,
  member: number,
  timeMs: bigint,
  protocol: number = NEWEST_PROTOCOL,
): boolean {
  const account = staffOf(reader, id, member)
  if (account === undefined) return false
  if (account.kind === 'auditor')
    return protocol < AUTHORITY_PROTOCOL || actsAsAuditor(reader, id, account, timeMs)
  return certifiedValue(reader, id, 'role', member, timeMs) === ROLES['privacy-officer']
}

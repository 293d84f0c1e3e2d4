/** Tells who may act for a patient. */
import { equalBytes } from '../../primitives/bytes.ts'
import { actingRepresentatives, NO_FAMILY } from '../../primitives/calls/guardians.ts'
import type { Family, Representative } from '../../primitives/calls/guardians.ts'
import { accounts } from '../identity/accounts.ts'
import type { Reader } from '../runtime/table.ts'
import { families } from './tables.ts'

export interface FamilySources {
  readonly reader: Reader
  readonly timeMs: bigint
  readonly protocol: number
}

export const isSuspended = (reader: Reader, account: Uint8Array): boolean =>
  reader.get(accounts, account)?.suspended === true

export const familyOf = (reader: Reader, subject: Uint8Array): Family =>
  reader.get(families, subject) ?? NO_FAMILY

export const isGuardian = ({ circle }: Family, account: Uint8Array): boolean =>
  circle?.guardians.some((each) => equalBytes(each, account)) === true

/** Defined while `account` represents `subject`. */
export function representationOf(
  reader: Reader,
  subject: Uint8Array,
  account: Uint8Array,
  timeMs: bigint,
): Representative | undefined {
  const acting = actingRepresentatives(familyOf(reader, subject), timeMs)
  return acting.find((each) => equalBytes(each.account, account))
}

/** A suspension of either account stops it, because a thief may hold that account's key. */
export const mayRepresent = (
  reader: Reader,
  subject: Uint8Array,
  account: Uint8Array,
  timeMs: bigint,
): boolean =>
  representationOf(reader, subject, account, timeMs) !== undefined &&
  !isSuspended(reader, subject) &&
  !isSuspended(reader, account)

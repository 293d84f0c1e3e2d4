/** Tells who may act for a patient. */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  actingRepresentatives,
  NO_FAMILY,
  PETITION_TIMES,
  petitionState,
} from '../../primitives/calls/guardians.ts'
import type { Family, Representative } from '../../primitives/calls/guardians.ts'
import type { Confidentiality } from '../../primitives/calls/labels.ts'
import type { Reader } from '../runtime/table.ts'
import { families, petitions } from './tables.ts'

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

export interface GuardianAccess {
  readonly petition: Uint8Array
  readonly until: bigint
  readonly confidentialityMax: Confidentiality
}

/** Defined while `account` is a guardian whose approved petition for access is open. */
export function guardianAccessOf(
  reader: Reader,
  subject: Uint8Array,
  account: Uint8Array,
  timeMs: bigint,
): GuardianAccess | undefined {
  const family = familyOf(reader, subject)
  const petition = family.access === null ? undefined : reader.get(petitions, family.access)
  if (petition === undefined || petitionState(petition, family, timeMs) !== 'ready')
    return undefined
  if (!petition.approvals.some((each) => equalBytes(each, account))) return undefined
  return {
    petition: family.access!,
    until: petition.readyMs! + PETITION_TIMES.accessMs,
    confidentialityMax: family.circle!.confidentialityMax,
  }
}

/** Decides who may review an emergency. */
import { equalBytes } from '../../primitives/bytes.ts'
import type { Emergency } from '../../primitives/calls/emergency.ts'
import { custodianMember } from '../charts/read.ts'
import { accounts } from '../identity/accounts.ts'
import { isPrivacyOfficerOf } from '../identity/officers.ts'
import type { Caller } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'

/** A privacy officer of the patient's institution or the clinician's, but not the clinician. */
export function mayReview(
  reader: Reader,
  parties: Pick<Emergency, 'subject' | 'clinician'>,
  caller: Caller,
  timeMs: bigint,
  protocol?: number,
): boolean {
  const isOfParty = [parties.subject, parties.clinician].some(
    (id) => custodianMember(reader, reader.get(accounts, id)!.member) === caller.member,
  )
  return (
    isOfParty &&
    !equalBytes(caller.account, parties.clinician) &&
    isPrivacyOfficerOf(reader, caller.account, caller.member, timeMs, protocol)
  )
}

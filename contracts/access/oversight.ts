/** Lets the trail show that a privacy officer has read it. Such a permit opens no entry. */
import { equalBytes } from '../../primitives/bytes.ts'
import { ROLES } from '../../primitives/calls/attributes.ts'
import { localPurposeId } from '../../primitives/calls/directives/directives.ts'
import { isCustodyPurpose, OVERSIGHT } from '../../primitives/calls/oversight.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { AUTHORITY_PROTOCOL, FAMILY_PROTOCOL } from '../../primitives/protocol.ts'
import { certifiedValue } from '../identity/accounts.ts'
import { isPrivacyOfficerOf } from '../identity/officers.ts'
import { takesPart } from '../membership/members.ts'
import type { Judgement } from './capacities.ts'
import { NOT_FOUND, type UseSources } from './verdict.ts'

const OVERSIGHT_ID = localPurposeId(OVERSIGHT.system, OVERSIGHT.code)

interface Use {
  readonly subject: Uint8Array
  readonly requester: Uint8Array
  readonly purpose: Purpose
  readonly localPurpose: Uint8Array | null
  readonly custodian: number
}

/** Undefined for any other use. `member` is the requester's. */
export function asOverseer(
  { reader, timeMs, protocol }: UseSources,
  { subject, requester, purpose, localPurpose, custodian }: Use,
  member: number,
): Judgement | undefined {
  const isOversight =
    protocol >= AUTHORITY_PROTOCOL &&
    localPurpose !== null &&
    equalBytes(localPurpose, OVERSIGHT_ID) &&
    member === custodian &&
    isCustodyPurpose(purpose) &&
    takesPart(reader, member) &&
    (certifiedValue(reader, requester, 'role', member, timeMs) === ROLES['privacy-officer'] ||
      (protocol >= FAMILY_PROTOCOL && isPrivacyOfficerOf(reader, requester, member, timeMs)))
  if (!isOversight) return undefined
  const overall = { cause: 'read-back', ground: { id: subject, until: undefined } } as const
  return { overall, policyVersion: null, on: () => NOT_FOUND }
}

/** Tells which guardians may read a chart in an emergency. */
import { equalBytes } from '../../primitives/bytes.ts'
import { PETITION_TIMES, petitionState } from '../../primitives/calls/guardians.ts'
import type { Confidentiality } from '../../primitives/calls/labels.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import { electorateOf, standingApprovals } from './approvals.ts'
import { familyOf } from './read.ts'
import type { FamilySources } from './read.ts'
import { petitions } from './tables.ts'

export interface GuardianAccess {
  readonly petition: Uint8Array
  readonly until: bigint
  readonly confidentialityMax: Confidentiality
}

/** Defined while `account` is a guardian whose approved petition for access is open. */
export function guardianAccessOf(
  sources: FamilySources,
  subject: Uint8Array,
  account: Uint8Array,
): GuardianAccess | undefined {
  const { reader, timeMs, protocol } = sources
  const family = familyOf(reader, subject)
  const id = family.access
  if (id === null) return undefined
  const petition = reader.get(petitions, id)
  if (petition === undefined || petitionState(petition, family, timeMs) !== 'ready')
    return undefined
  const approvals =
    protocol >= AUTHORITY_PROTOCOL
      ? standingApprovals(sources, id, petition, electorateOf(sources, petition))
      : petition.approvals
  if (approvals.length < petition.needed || !approvals.some((each) => equalBytes(each, account)))
    return undefined
  return {
    petition: id,
    until: petition.readyMs! + PETITION_TIMES.accessMs,
    confidentialityMax: family.circle!.confidentialityMax,
  }
}

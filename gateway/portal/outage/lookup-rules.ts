/** Who may look a patient up in an outage, and who is found. The contracts' own functions decide. */
import { sourcesAt } from '../../../contracts/access/sources.ts'
import { clinicianFault } from '../../../contracts/emergency/eligibility.ts'
import { withReviewsPaused } from '../../../contracts/emergency/outages.ts'
import { isClosedToReaders } from '../../../contracts/identity/merges/erasures.ts'
import { groupOf } from '../../../contracts/identity/merges/groups.ts'
import { accountsOfPerson } from '../../../contracts/identity/persons.ts'
import { policyJudge } from '../../../contracts/policy/judge.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import { indexedPatient, refusesBreakGlass } from '../../../contracts/search/hits.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { RpcResult } from '../../../primitives/rpc-types.ts'
import type { Signer } from '../../core/signatures.ts'

/** A clinician of the gateway's own hospital, and the time of her lookup. */
type Asker = Pick<Signer, 'account' | 'kind' | 'member'> & { readonly nowMs: bigint }
type Restrictions = RpcResult<'outage_restrictions'>['items']

const namesAny = (restrictions: Restrictions, accounts: readonly Uint8Array[]): boolean =>
  accounts.some((id) => restrictions.some(({ account }) => account === toHex(id)))

/** The code for why the ledger would not permit her an emergency lookup at her hospital. */
export function findLookupFault(
  reader: Reader,
  asker: Asker,
  outageSinceMs = asker.nowMs,
): string | undefined {
  const sources = sourcesAt(withReviewsPaused(reader, outageSinceMs), asker.nowMs)
  const { account: requester, member: custodian } = asker
  const fault = clinicianFault(sources, asker, custodian)
  if (fault !== undefined) return fault
  const use = { action: 'search', field: 'identifier', purpose: 'BTG', emergency: true } as const
  const { allowed } = policyJudge(sources, { ...use, requester, custodian }).onAny()
  return allowed ? undefined : 'CLIENT_SEARCH_FORBIDDEN'
}

/** Whether an officer has barred any of her linked accounts. */
export const isBarred = (reader: Reader, asker: Asker, restrictions: Restrictions): boolean =>
  namesAny(restrictions, accountsOfPerson(sourcesAt(reader, asker.nowMs), asker.account))

/** A patient whom break-glass could not reach is not found. */
export function mayBeFound(
  reader: Reader,
  asker: Asker,
  subject: Uint8Array,
  restrictions: Restrictions,
): boolean {
  const sources = sourcesAt(reader, asker.nowMs)
  return (
    indexedPatient(reader, asker.member, subject) !== undefined &&
    !isClosedToReaders(reader, sources.protocol, subject) &&
    !refusesBreakGlass(sources, asker.account, subject) &&
    !namesAny(
      restrictions,
      groupOf(reader, subject).map(({ account }) => account),
    )
  )
}

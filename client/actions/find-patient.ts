/** Finds a patient's accounts by identifier, and answers claims to one (docs/staff/patient-identity.md). */
import { toHex } from '../../primitives/bytes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { purposeCovers } from '../../primitives/calls/purposes.ts'
import type { CLAIM_ANSWERS } from '../../primitives/calls/search.ts'
import { SteleError } from '../../primitives/error.ts'
import { detailsHash } from '../../privacy/audit-details.ts'
import { OWN_NUMBER_SYSTEM } from '../../privacy/search/terms.ts'
import type { ChartSource } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { invalidCall } from '../invalid.ts'
import { allHandles } from '../search/all-handles.ts'
import { discloseHandle } from '../search/disclose.ts'
import { openSearch } from '../search/open-search.ts'
import type { DisclosureInput, NamedPerson, SearchOptions, SearchResult } from '../search/types.ts'
import { mergedAccounts } from './merges.ts'
import { checkAuditors } from './request-access.ts'
import { sendAndWait } from './wait-for-receipt.ts'
import type { ConfirmedReceipt } from './wait-for-receipt.ts'

export interface FindPatientInput extends DisclosureInput {
  /** `system|value`. With one hospital in `hospitals`, its own number needs no system. */
  readonly identifier?: string | undefined
  /** In place of an identifier, for a clinician. The accounts may be those of namesakes. */
  readonly person?: NamedPerson | undefined
  /** Finds the patient without a consent, for a clinician who could break the glass. */
  readonly emergency?: boolean | undefined
  /** A treatment purpose. Default: `TREAT`. An emergency is always `BTG`. */
  readonly purpose?: Purpose | undefined
  /** Member numbers. Default: all. */
  readonly hospitals?: readonly number[] | undefined
  /** Gives the survivor in place of merged accounts, at the cost of one call for each account. */
  readonly survivors?: boolean
}

export interface FoundAccount {
  readonly subject: Uint8Array
  readonly source: ChartSource
  /** The decision that disclosed the account. It is in the patient's audit trail. */
  readonly request: Uint8Array
}

export interface FoundPatient extends Omit<SearchResult, 'hits' | 'next'> {
  /** Empty both if nobody has the identifier and if the caller may not find that patient. */
  readonly accounts: readonly FoundAccount[]
}

/**
 * Looks a patient up at every hospital. It opens no record. Check `complete`. Throws
 * `SEARCH_TERM_INVALID`, CLIENT_SEARCH_* and `UPGRADE_VOTE_MISSING`.
 */
export async function findPatient(
  client: Client,
  input: FindPatientInput,
  options: SearchOptions = {},
): Promise<FoundPatient> {
  const { identifier, person, emergency = false, hospitals } = input
  const purpose = input.purpose ?? (emergency ? 'BTG' : 'TREAT')
  // Bad input must not cost budget.
  if (person && identifier !== undefined)
    throw invalidCall('person', 'must not come with an identifier')
  if (!person && typeof identifier !== 'string')
    throw invalidCall('identifier', 'must be one system|value')
  if (emergency ? purpose !== 'BTG' : !purposeCovers('TREAT', purpose))
    throw invalidCall(
      'purpose',
      emergency ? 'must be BTG in an emergency' : 'must be for treatment',
    )
  checkAuditors(input)
  detailsHash(new Uint8Array(32), input.details)

  const kind = emergency ? 'emergency' : 'patient'
  const isOwn = hospitals?.length === 1 && identifier?.includes('|') === false
  const where = [{ identifier: isOwn ? `${OWN_NUMBER_SYSTEM}|${identifier}` : identifier! }]
  const opened = await openSearch(client, { kind, purpose, where, person, hospitals }, options)
  const { handles, faults, failed } = await allHandles(opened)
  const disclosed = await Promise.all(
    handles.map(async (handle): Promise<FoundAccount[]> => {
      const source = opened.hospitals.find(({ member }) => member === handle.member)!
      try {
        const found = await discloseHandle(client, handle, input, options)
        if (!found) return []
        const { subject } = found.decision
        const merged = input.survivors
          ? await mergedAccounts(client, subject, { ...options, purpose })
          : undefined
        return [{ subject: merged?.survivor ?? subject, source, request: found.request }]
      } catch (error) {
        if (options.signal?.aborted === true || !(error instanceof SteleError)) throw error
        failed.push({ ...source, code: error.code })
        return []
      }
    }),
  )
  const { search, remaining, unindexed } = opened
  const complete = failed.length === 0 && (hospitals === undefined || unindexed.length === 0)
  const accounts = [
    ...new Map(disclosed.flat().map((each) => [toHex(each.subject), each])).values(),
  ]
  return { search, accounts, remaining, complete, unindexed, failed, faults }
}

export interface ClaimAnswer {
  /** From a notice of the kind `search.claimed`. */
  readonly claim: Uint8Array
  readonly answer: (typeof CLAIM_ANSWERS)[number]
}

/**
 * Says whether the person whom another institution has enrolled is the patient. Sign as the account
 * that got the notice. Throws `CLIENT_TX_FAILED` with the result `CLAIM_UNKNOWN`.
 */
export function answerClaim(
  client: Client,
  { claim, answer }: ClaimAnswer,
  options: SearchOptions = {},
): Promise<ConfirmedReceipt> {
  const call = { contract: 'search', call: 'answer', args: { claim, answer } } as const
  // The institution that is disputed may run the patient's usual node.
  return sendAndWait(client, call, { everywhere: true, ...options })
}

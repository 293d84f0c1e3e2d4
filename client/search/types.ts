/** What a searcher asks, and what it gets. */
import type { Purpose } from '../../primitives/calls/purposes.ts'
import type { SearchIndex, SearchKind } from '../../primitives/calls/search.ts'
import type { AuditDetails } from '../../privacy/audit-details.ts'
import type { Term } from '../../privacy/search/segment.ts'
import type { SendOptions } from '../actions/send-transaction.ts'
import type { WaitOptions } from '../actions/wait-for-receipt.ts'
import type { ChartSource } from '../charts/types.ts'
import type { Descriptor } from '../packs/descriptor.ts'

/** It holds if any of its values matches. */
export type SearchCondition = {
  readonly [field in 'type' | 'code' | 'category' | 'identifier']?: string | readonly string[]
}

export interface SearchCriteria {
  /** Every condition must hold for the same record: `[{ code: ['a', 'b'] }, { type: 'Observation' }]`. */
  readonly where?: readonly SearchCondition[]
  /** The first and last clinical day, as YYYY-MM-DD in UTC. */
  readonly since?: string | undefined
  readonly until?: string | undefined
}

export interface NamedPerson {
  readonly name: string
  /** `YYYY-MM-DD` */
  readonly birthDate: string
}

export interface OpenSearchInput extends SearchCriteria {
  /** In place of the criteria, for the kinds `emergency` and `patient`. */
  readonly person?: NamedPerson | undefined
  /** Default: `records`. The other kinds take only identifiers. */
  readonly kind?: SearchKind
  readonly purpose: Purpose
  /** Member numbers. Default: all. */
  readonly hospitals?: readonly number[] | undefined
  /** The cursor of the first page to be read. A split search then skips the groups before it. */
  readonly after?: string | undefined
}

export interface PageInput {
  /** The most hits on a page: 200 by default, and up to 5,000. */
  readonly limit?: number | undefined
  /** The `next` of the previous page, from the same query and account. */
  readonly after?: string | undefined
}

export interface DisclosureInput {
  /** Who asks, on which device and why. Sealed to each patient who is found, and to the auditors. */
  readonly details: AuditDetails
  /** Seal keys of further auditors. */
  readonly auditors?: readonly Uint8Array[]
}

export interface SearchInput
  extends Omit<OpenSearchInput, 'kind' | 'after'>, PageInput, DisclosureInput {
  /** False gives only the ids, which needs no key shares. Default: true. */
  readonly descriptors?: boolean
}

export interface SearchOptions
  extends Omit<SendOptions, 'salt'>, Omit<WaitOptions, 'until' | 'resend'> {
  /**
   * For the institution that has an index's keys: the token keys by term and segment, in place of
   * the holders' evaluation. Undefined for any other index. A search with dates does not use it.
   */
  readonly ownTokens?: (
    index: SearchIndex & { readonly member: number },
    terms: readonly Term[],
  ) => Promise<Uint8Array[][] | undefined>
}

/** A node that signed a wrong answer. The result does not rest on it. */
export interface SearchFault {
  readonly node: number
  readonly code: string
}

export interface FailedHospital extends ChartSource {
  readonly code: string
}

/** The hits of one account, still sealed. */
export interface SearchHandle {
  readonly search: Uint8Array
  readonly member: number
  readonly handle: Uint8Array[]
  /** In a search of kind `enrolment`: the patient is recorded as dead. */
  readonly flagged: boolean
}

export interface HandlePage {
  readonly handles: readonly SearchHandle[]
  /** Pass it as `after`. Null on the last page. */
  readonly next: string | null
  /** Hospitals whose index could not be searched, or is incomplete. Hits may be missing. */
  readonly failed: readonly FailedHospital[]
  readonly faults: readonly SearchFault[]
}

export interface OpenedSearch {
  /** The first permit's transaction. Null if no hospital has anything indexed, so none was needed. */
  readonly search: Uint8Array | null
  /** Terms that the account has left today, after the pages read so far. Null if `search` is. */
  readonly remaining: number | null
  /** The hospitals that have an index. */
  readonly hospitals: readonly ChartSource[]
  readonly unindexed: readonly ChartSource[]
  /**
   * It can be called until the permit ends. If the hospitals do not fit one permit, they are split
   * into groups, and the first page to reach a further group spends the terms again.
   */
  page(input?: PageInput): Promise<HandlePage>
}

export interface SearchHit {
  readonly subject: Uint8Array
  readonly record: Uint8Array
  readonly version: number
  readonly source: ChartSource
  /** The decision that disclosed the hit. It is in the patient's audit trail. */
  readonly request: Uint8Array
  readonly descriptor?: Descriptor
}

export interface SearchResult
  extends Pick<OpenedSearch, 'search' | 'remaining' | 'unindexed'>, Omit<HandlePage, 'handles'> {
  readonly hits: readonly SearchHit[]
  /** False if a hospital is in `failed`, or if one that was asked for by number has no index. */
  readonly complete: boolean
}

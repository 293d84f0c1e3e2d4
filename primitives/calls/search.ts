/** Calls, events and rows of the `search` contract (docs/reference/spec/search.md). */
import { u32Bytes } from '../bytes.ts'
import { array, boolean, encode, fixedBytes, oneOf, optional, struct, u32, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { domainBytes, hash } from '../hash.ts'
import { accountId, hash32, memberId, nodeId, signature64, transactionId } from '../ids.ts'
import { sealKey } from '../seal-key.ts'
import { HOLDERS_MAX } from './charts/charts.ts'
import { purpose } from './labels.ts'
import { entryKey } from './charts/pack-labels.ts'
import { SEARCH_FIELDS } from './policy.ts'
import { RECORD_LIMITS, storageReceipt } from './records.ts'

export const SEARCH_LIMITS = {
  /** Segments of one institution. */
  segmentsMax: 64,
  segmentBytesMax: 64 * 1024 * 1024,
  termsMax: 16,
  /** Segments that one search covers, at all institutions. */
  segmentsPerSearchMax: 512,
  /** Terms times segments. */
  evaluationsMax: 2048,
  /** Records in one handle. */
  handleKeysMax: 256,
  /** Searches of one account that can be open at once. A further one ends the oldest. */
  openMax: 16,
  /** How long a segment can still be searched after a merge has replaced it. */
  retiredMs: 600_000n,
} as const

/**
 * `records`: by type, code, category and date. `patient`: by identifier, under a consent.
 * `emergency`: the same for break-glass. `enrolment`: by an institution, against identity fraud.
 */
export const SEARCH_KINDS = ['records', 'patient', 'emergency', 'enrolment'] as const
export type SearchKind = (typeof SEARCH_KINDS)[number]

/** Terms for each UTC day. The second limit stops an institution from multiplying its accounts. */
export interface SearchBudget {
  readonly account: number
  readonly member: number
}

export const SEARCH_BUDGETS: Readonly<Record<SearchKind, SearchBudget>> = {
  records: { account: 2_000, member: 100_000 },
  patient: { account: 100, member: 5_000 },
  emergency: { account: 20, member: 500 },
  enrolment: { account: 5_000, member: 5_000 },
}

/**
 * From protocol 6, these replace the budget of the kind `patient` (ADR 0220). Both `member` limits
 * apply to one count, so an institution's systems stop early and leave the rest to its people.
 */
export const LOOKUP_BUDGETS: Readonly<Record<'system' | 'person', SearchBudget>> = {
  system: { account: 10_000, member: 20_000 },
  person: { account: 100, member: 25_000 },
}

/** How many of an institution's lookups in a day may be by name, outside emergencies (ADR 0222). */
export const NAME_LOOKUPS_PER_MEMBER = 5_000

/** Storage receipts of a segment name it as this version of the record `segmentRecord`. */
export const SEGMENT_RECEIPT_VERSION = 1

export const segmentId = fixedBytes(16)
const segmentIds = array(segmentId, { max: SEARCH_LIMITS.segmentsMax })
const field = oneOf(...SEARCH_FIELDS)

export const segmentRecord = (member: number, id: Uint8Array): Uint8Array =>
  hash('search-segment', u32Bytes(member), id)

/** The fields that have keys. Policy does not know `name`, which only an emergency may use. */
export const INDEX_FIELDS = [...SEARCH_FIELDS, 'name'] as const
export type IndexField = (typeof INDEX_FIELDS)[number]

const commitments = array(fixedBytes(32), { min: 1, max: HOLDERS_MAX })
const dealingUpTo = (max: number) =>
  struct({
    number: u32,
    threshold: u32,
    commitments: array(commitments, { min: SEARCH_FIELDS.length, max }),
  })

/** One split of an institution's keys: `threshold` Feldman commitments for each field that it has. */
export const keyDealing = dealingUpTo(INDEX_FIELDS.length)
export type KeyDealing = Infer<typeof keyDealing>
export const dealingWithoutNames = dealingUpTo(SEARCH_FIELDS.length)

export const nameKeyRow = struct({ number: u32, commitments })

export const withNameKey = (dealing: KeyDealing, row?: Infer<typeof nameKeyRow>): KeyDealing =>
  row?.number === dealing.number
    ? { ...dealing, commitments: [...dealing.commitments, row.commitments] }
    : dealing

/** A holder signs this once it has checked its shares against the commitments, and stored them. */
export const keyReceiptBytes = (chain: Uint8Array, member: number, value: KeyDealing): Uint8Array =>
  domainBytes('search-receipt', chain, u32Bytes(member), encode(keyDealing, value))

/** What a searcher needs to know about one institution's index. Any account can have it proven. */
export const indexRow = struct({
  dealing: dealingWithoutNames,
  holders: array(nodeId, { min: 1, max: HOLDERS_MAX }),
  /** Rises with every change of `segments` or of their parts. */
  revision: u32,
  /** Oldest first. */
  segments: segmentIds,
})
export type SearchIndex = Infer<typeof indexRow>

const target = struct({ member: memberId, dealing: u32, segments: segmentIds })

/** Everything that the ledger learns about a search. */
const searchTerms = {
  kind: oneOf(...SEARCH_KINDS),
  purpose,
  /** Ascending by member. */
  targets: array(target, { min: 1, max: 64 }),
  /** The field of each term. */
  fields: array(field, { min: 1, max: SEARCH_LIMITS.termsMax }),
  /** Tokens may carry a date range. */
  dated: boolean,
  /** `blindedHash` of the only elements that holders will evaluate. */
  blinded: hash32,
}
export const searchRequest = struct(searchTerms)
export type SearchRequest = Infer<typeof searchRequest>

/** `elements`: by target, then by term, then by segment. */
export const blindedHash = (elements: readonly Uint8Array[]): Uint8Array =>
  hash('search-blinded', ...elements)

/** Blocks of 16 bytes: a tag, the account, and the entry keys (privacy/search/handle.ts). */
export const handle = array(fixedBytes(16), { min: 3, max: 3 + SEARCH_LIMITS.handleKeysMax })
const hit = { search: transactionId, member: memberId, handle }

/** The call and the event that search adds to version 2 of `access`. */
export const hitRequest = struct({ ...hit, readerKey: sealKey, detailsHash: hash32 })
export type HitRequest = Infer<typeof hitRequest>

/** Follows `opened`. `keys` are the opened entries, in the same order. */
export const foundEvent = struct({
  request: transactionId,
  search: transactionId,
  keys: array(entryKey, { max: SEARCH_LIMITS.handleKeysMax }),
})

export const CLAIM_ANSWERS = ['confirmed', 'disputed'] as const

/** Another institution has enrolled somebody under an identifier of `subject`. */
export const claimRow = /* @__PURE__ */ (() =>
  struct({
    subject: accountId,
    claimant: memberId,
    timeMs: u64,
    answer: optional(oneOf(...CLAIM_ANSWERS)),
  }))()
export type IdentityClaim = Infer<typeof claimRow>

/** `backlog`: anything may be missing. `records`: some records cannot be indexed. */
export const indexGap = oneOf('backlog', 'records')
export type IndexGap = Infer<typeof indexGap>

export const mayMissHits = (gap: IndexGap | undefined, kind: SearchKind): boolean =>
  gap === 'backlog' || (gap === 'records' && kind === 'records')

/** The blob of a segment, or of one of its parts. */
const storedSegment = struct({
  id: segmentId,
  blob: hash32,
  size: u64,
  receipts: array(storageReceipt, { min: 1, max: RECORD_LIMITS.receiptsMax }),
})
export type StoredSegment = Infer<typeof storedSegment>

const dealt = {
  receipts: array(struct({ node: nodeId, signature: signature64 }), { min: 1, max: HOLDERS_MAX }),
  handleKey: fixedBytes(32),
}

export const searchCalls = {
  /** Other public keys than before start an empty index. `handleKey` is then replaced too. */
  deal: struct({ dealing: dealingWithoutNames, ...dealt }),
  /** As `deal`, with the key of names. */
  dealWithNames: struct({ dealing: keyDealing, ...dealt }),
  /** Adds a segment after all others, retires some, or does both. */
  publish: struct({
    revision: u32,
    segment: optional(storedSegment),
    retires: segmentIds,
  }),
  /** Adds a part to the segment that is being built. Null, or another `draft`, gives that one up. */
  stage: struct({ revision: u32, draft: segmentId, part: optional(storedSegment) }),
  /** Publishes the draft with its head. It ranks as if it had been added at the revision `asOf`. */
  assemble: struct({ revision: u32, segment: storedSegment, retires: segmentIds, asOf: u32 }),
  /** Replaces the head and the part `drops`. The old head is retired under the new id `former`. */
  amend: struct({
    revision: u32,
    segment: storedSegment,
    former: segmentId,
    part: optional(storedSegment),
    drops: segmentId,
  }),
  /** Tells searchers what the index lacks. */
  report: struct({ gap: optional(indexGap) }),
  request: searchRequest,
  /** As a `request` of kind `emergency`, whose terms are names with birth dates. */
  requestByName: searchRequest,
  /** The same for the kind `patient`. */
  requestPatientByName: searchRequest,
  /** By the institution that made the search of kind `enrolment`. */
  claim: struct(hit),
  /** By the patient or a representative. A later answer replaces an earlier one. */
  answer: struct({ claim: transactionId, answer: oneOf(...CLAIM_ANSWERS) }),
} as const

export const SEARCH_OUTCOMES = ['permit', 'forbidden', 'budget-spent'] as const

/** The audit entry of a search. `until` is the end of a permit, exclusive. */
export const searchedEvent = struct({
  search: transactionId,
  requester: accountId,
  ...searchTerms,
  outcome: oneOf(...SEARCH_OUTCOMES),
  until: u64,
  /** Terms of this kind that the account has left today. */
  remaining: u32,
})
export type SearchedEvent = Infer<typeof searchedEvent>

const claimed = { claim: transactionId, subject: accountId, claimant: memberId }

export const searchEvents = {
  dealt: struct({ member: memberId, number: u32 }),
  published: struct({ member: memberId, revision: u32 }),
  reported: struct({ member: memberId, gap: optional(indexGap) }),
  searched: searchedEvent,
  /** Follows `searched`. Holders then use the key of names in place of that of identifiers. */
  byName: struct({ search: transactionId }),
  claimed: struct(claimed),
  answered: struct({ ...claimed, answer: oneOf(...CLAIM_ANSWERS) }),
} as const

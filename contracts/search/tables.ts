/** The state of the `search` contract. */
import { purpose } from '../../primitives/calls/labels.ts'
import { SEARCH_FIELDS } from '../../primitives/calls/policy.ts'
import { RECORD_LIMITS } from '../../primitives/calls/records.ts'
import { claimRow, indexRow, SEARCH_KINDS, SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import { indexGap, nameKeyRow, segmentId } from '../../primitives/calls/search.ts'
import { array, fixedBytes, oneOf, optional, struct, u32, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { defineTable, idPart, u32Part, wordPart } from '../runtime/table.ts'
import type { KeyPart } from '../runtime/table.ts'

const contract = 'search'
const id = fixedBytes(32)
const segmentPart: KeyPart<Uint8Array> = { length: 16, encode: (value) => value }
const kindPart = wordPart(SEARCH_KINDS)

/** member → its index. */
export const indexes = defineTable({
  contract,
  name: 'indexes',
  number: 1,
  key: [u32Part],
  value: indexRow,
})

const segmentRow = struct({
  blob: id,
  size: u64,
  /** The nodes that signed a storage receipt. */
  nodes: array(u32, { max: RECORD_LIMITS.receiptsMax }),
  /** The index's revision that added it. A higher one is newer. */
  revision: u32,
  retiredMs: optional(u64),
})
export type SegmentRow = Infer<typeof segmentRow>

/** (member, segment or part) → its blob. Only institutions can read this and the next table. */
export const segments = defineTable({
  contract,
  name: 'segments',
  number: 2,
  key: [u32Part, segmentPart],
  value: segmentRow,
})

/** member → the key that hides its hits from searchers until they are audited. */
export const handleKeys = defineTable({
  contract,
  name: 'handleKeys',
  number: 3,
  key: [u32Part],
  value: id,
})

const openSearch = struct({
  id,
  kind: oneOf(...SEARCH_KINDS),
  purpose,
  members: array(u32, { max: 64 }),
  /** Distinct, and with `date` if the search has a range. */
  fields: array(oneOf(...SEARCH_FIELDS), { max: SEARCH_FIELDS.length }),
  until: u64,
})
export type OpenSearch = Infer<typeof openSearch>

/** account → its newest permitted searches. */
export const openSearches = defineTable({
  contract,
  name: 'open',
  number: 4,
  key: [idPart],
  value: array(openSearch, { max: SEARCH_LIMITS.openMax }),
})

/** `dayMs` is the start of the UTC day on which `terms` were used. */
const spending = struct({ dayMs: u64, terms: u32 })

/** (account, kind) → its use of the budget. */
export const accountSpending = defineTable({
  contract,
  name: 'accountSpending',
  number: 5,
  key: [idPart, kindPart],
  value: spending,
})

/** (member, kind) → the use by all its accounts. */
export const memberSpending = defineTable({
  contract,
  name: 'memberSpending',
  number: 6,
  key: [u32Part, kindPart],
  value: spending,
})

/** transaction → claim. */
export const claims = defineTable({
  contract,
  name: 'claims',
  number: 7,
  key: [idPart],
  value: claimRow,
})

/** (patient, claimant) → the newest claim, so that a patient is not asked again and again. */
export const newestClaims = defineTable({
  contract,
  name: 'newestClaims',
  number: 8,
  key: [idPart, u32Part],
  value: id,
})

/** (member, part) → its segment. The part is retired with it. */
export const partOwners = defineTable({
  contract,
  name: 'partOwners',
  number: 9,
  key: [u32Part, segmentPart],
  value: segmentId,
})

/** member → the segment that it is building, and how many parts that has. */
export const drafts = defineTable({
  contract,
  name: 'drafts',
  number: 10,
  key: [u32Part],
  value: struct({ id: segmentId, parts: u32 }),
})

/** member → what its index lacks, if anything. */
export const gaps = defineTable({
  contract,
  name: 'gaps',
  number: 11,
  key: [u32Part],
  value: indexGap,
})

/** member → the commitments to its key of names. They count only with the dealing of that number. */
export const nameKeys = defineTable({
  contract,
  name: 'nameKeys',
  number: 12,
  key: [u32Part],
  value: nameKeyRow,
})

/** member → the names that its clinicians have looked up outside emergencies. */
export const nameSpending = defineTable({
  contract,
  name: 'nameSpending',
  number: 13,
  key: [u32Part],
  value: spending,
})

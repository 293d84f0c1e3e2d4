/**
 * The kinds of question that a reader can put to the keeper of a chart, each with its answer.
 *
 * A released kind never changes, so a new form needs a new name. An answer may hold only what
 * follows from the records that its reader may open.
 */
import { array, boolean, fixedBytes, optional, struct, text } from '../primitives/codec.ts'
import { u32, u64, type Infer, type Schema } from '../primitives/codec.ts'

export const SEARCH_LIMITS = { values: 10_000, textBytes: 65_536 } as const
/** A keeper that would name more records than this proposes none. */
export const PROPOSED_MAX = 2048
/** The same for a summary. So many fit the largest padded answer. */
export const CHOSEN_MAX = 7000

const anyText = text({ max: SEARCH_LIMITS.textBytes })
const some = { max: SEARCH_LIMITS.values }

/** Every field that is not null must fit, with any one of its values. */
export const searchFields = {
  type: optional(anyText),
  /** Of the element `code`, without their systems. */
  codes: optional(array(anyText, some)),
  /** `checksumOf` their values. */
  identifiers: optional(array(u32, some)),
  /** `nameChecksumOf` the id or the `fullUrl` that a source gave the record. */
  names: optional(array(u32, some)),
}

/** In decimal, because the codec has no negative numbers. */
const timeMs = text({ max: 20, pattern: /^-?\d+$/ })

/** A place in the order. */
export const place = struct({
  timeMs,
  record: fixedBytes(32),
})

/** Candidates are ordered by the start of their date, and then by ascending id. */
export const rankingFields = {
  isDescending: boolean,
  /** The date counts only if it is the value of one of these elements. Null: any date counts. */
  elements: optional(array(text({ max: 256 }), { max: 16 })),
  after: optional(place),
  count: u32,
}

const recordVersion = struct({ record: fixedBytes(32), version: u32 })
export type RecordVersion = Infer<typeof recordVersion>
export const recordVersions = array(recordVersion, { max: PROPOSED_MAX })

const chosenVersions = array(recordVersion, { max: CHOSEN_MAX })
const resourceTypes = array(text({ max: 64 }), { max: 256 })

/** A null part matches anything. */
const token = struct({ system: optional(anyText), code: optional(anyText) })

const kinds = {
  search: {
    question: struct({
      ...searchFields,
      /** Of the element `category`. Unlike the other fields, it is exact for every ranked match. */
      categories: optional(array(token, some)),
      ranking: optional(struct(rankingFields)),
    }),
    answer: struct({
      /** The first `count` matches after `after`, in order. Empty without a ranking. */
      first: recordVersions,
      /** The matches that cannot be ranked, or all without a ranking. They are ordered by id. */
      unranked: recordVersions,
      /** Whether a ranked match follows the last of `first`. */
      hasMore: boolean,
      /** The number of permitted matches that neither list has. */
      further: u32,
    }),
  },
  summary: {
    question: struct({
      /** The reader's clock. */
      nowMs: u64,
      /** The resource types that the reader will read. The choice is made among these only. Null: all. */
      types: optional(resourceTypes),
    }),
    answer: struct({
      /** The records on which the summary rests, in the order in which they were stored. */
      chosen: chosenVersions,
      /** Whether a permitted record cites one that is not among them, as one in a merged account. */
      citesOthers: boolean,
      /** False if a gateway, which rewrites references, could need other records than the SDK does. */
      isServedAlike: boolean,
    }),
  },
  page: {
    question: struct({
      /** The types to list. A plain file counts as a DocumentReference. Null: all. */
      types: optional(resourceTypes),
      /** Unless it is empty, only records of the same test, drug or visit as one of these are listed. */
      like: array(fixedBytes(32), { max: PROPOSED_MAX }),
      /** The `sinceMs` of the previous page. The first page also has all undated records. */
      beforeMs: optional(timeMs),
      /** The page has the newest so many, and all others of the last one's instant. */
      count: u32,
    }),
    answer: struct({
      /** The page's records and all that is read with them, in the order in which they were stored. */
      chosen: chosenVersions,
      /** The pages so far have every listed record whose date starts at or after this. Null: none is left. */
      sinceMs: optional(timeMs),
    }),
  },
}

export type KeeperKind = keyof typeof kinds
export type QuestionOf<K extends KeeperKind> = Infer<(typeof kinds)[K]['question']>
export type ProposalOf<K extends KeeperKind> = Infer<(typeof kinds)[K]['answer']>

export const KEEPER_KINDS: {
  readonly [K in KeeperKind]: {
    readonly question: Schema<QuestionOf<K>>
    readonly answer: Schema<ProposalOf<K>>
  }
} = kinds

export const isKeeperKind = (name: string): name is KeeperKind => Object.hasOwn(kinds, name)

/** Asks for the first candidates of one chart by date, and for a count of the others (ADR 0171). */
import { tag } from '../../primitives/calls/labels.ts'
import { array, boolean, fixedBytes, optional, struct, text, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { CANDIDATE_LIMITS, candidatesAnswer, questionFields } from './candidates.ts'

/** A place in the order. The time is in decimal, because the codec has no negative numbers. */
const place = struct({
  timeMs: text({ max: 20, pattern: /^-?\d+$/ }),
  record: fixedBytes(32),
})

/** Candidates are ordered by the start of their date, and then by ascending id. */
const ranking = struct({
  isDescending: boolean,
  /** The date counts only if it is the value of one of these elements. Null: any date counts. */
  elements: optional(array(text({ max: 256 }), { max: 16 })),
  after: optional(place),
  count: u32,
  /** The tags that the reader's consents may name. Null if the others need not be counted. */
  tags: optional(array(tag, { max: CANDIDATE_LIMITS.values })),
})
export type Ranking = Infer<typeof ranking>

export const rankingRequest = struct({ ...questionFields, ranking })

export const rankedRecords = struct({
  /** Of the chart's log. */
  revision: u32,
  /** The first `count` after `after`, and all that cannot be ranked. Null: list the chart. */
  candidates: candidatesAnswer.tags.proposedRecords,
  /** The places of those that were ranked, in order. */
  first: array(place, { max: CANDIDATE_LIMITS.records }),
  hasMore: boolean,
  /** The other candidates, in groups whose records the reader's consents cannot tell apart. */
  groups: array(struct({ sample: fixedBytes(32), count: u32 }), { max: CANDIDATE_LIMITS.records }),
})
export type RankedRecords = Infer<typeof rankedRecords>

/** Asks for the first candidates of one chart by date, and for a count of the others (ADR 0171). */
import { tag } from '../../primitives/calls/labels.ts'
import { array, boolean, fixedBytes, optional, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { place, rankingFields } from '../../privacy/keeper-kinds.ts'
import { CANDIDATE_LIMITS, candidatesAnswer, questionFields } from './candidates.ts'

const ranking = struct({
  ...rankingFields,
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

/** The requests about identity reviews and checks, and their answers. */
import { fixedBytes, optional, struct, variant } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import {
  accountIds,
  doubt,
  identityCheck,
  review,
  reviewDecision,
  reviewId,
  reviewList,
} from '../patients/identity-reviews.ts'

const id = fixedBytes(32)

export const reviewRequest = variant({
  open: doubt,
  list: struct({}),
  decide: struct({ id: reviewId, status: reviewDecision }),
  check: struct({ account: id }),
  keepCheck: struct({ account: id, check: identityCheck }),
  claimant: struct({ claim: id }),
  /** The living patients with an identifier that was not looked up elsewhere. */
  unchecked: struct({}),
})
export type ReviewRequest = Infer<typeof reviewRequest>

/** Each request has the answer of the same name. */
export const reviewAnswer = variant({
  open: review,
  list: reviewList,
  decide: optional(review),
  check: identityCheck,
  keepCheck: struct({}),
  claimant: optional(id),
  unchecked: accountIds,
})
export type ReviewAnswer = Infer<typeof reviewAnswer>

export type RequestOf<Kind> = Extract<ReviewRequest, { kind: Kind }>['value']
export type AnswerOf<Kind> = Extract<ReviewAnswer, { kind: Kind }>['value']

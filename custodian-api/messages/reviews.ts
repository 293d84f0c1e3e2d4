/** The requests about identity reviews and checks, and their answers. */
import { concatBytes, utf8Bytes } from '../../primitives/bytes.ts'
import { encode, fixedBytes, optional, struct, variant } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import type { Signer } from '../../primitives/signature.ts'
import {
  accountIds,
  doubt,
  enrolmentReview,
  enrolmentReviewList,
  identityCheck,
  review,
  reviewDecision,
  reviewId,
} from '../patients/identity-reviews.ts'

const id = fixedBytes(32)

const decision = struct({ id: reviewId, status: reviewDecision })
type Decision = Infer<typeof decision>

/** A decision that makes the custodian erase or unmerge, with the operator key's signature. */
export const signedDecision = struct({ decision, signature: fixedBytes(64) })
export type SignedDecision = Infer<typeof signedDecision>
export const decidedReview = optional(review)

/** A review's id is random and never used again, so a signature fits no other question. */
export const decisionBytes = (decided: Decision): Uint8Array =>
  concatBytes(utf8Bytes('stele/erasure-review/v1\0'), encode(decision, decided))

export const signDecision = (operator: Signer, decided: Decision): SignedDecision => ({
  decision: decided,
  signature: operator.sign(decisionBytes(decided)),
})

export const reviewRequest = variant({
  open: doubt,
  list: struct({}),
  decide: decision,
  check: struct({ account: id }),
  keepCheck: struct({ account: id, check: identityCheck }),
  claimant: struct({ claim: id }),
  /** The living patients with an identifier that was not looked up elsewhere. */
  unchecked: struct({}),
})
export type ReviewRequest = Infer<typeof reviewRequest>

/** Each request has the answer of the same name. */
export const reviewAnswer = variant({
  open: enrolmentReview,
  list: enrolmentReviewList,
  decide: optional(enrolmentReview),
  check: identityCheck,
  keepCheck: struct({}),
  claimant: optional(id),
  unchecked: accountIds,
})
export type ReviewAnswer = Infer<typeof reviewAnswer>

export type RequestOf<Kind> = Extract<ReviewRequest, { kind: Kind }>['value']
export type AnswerOf<Kind> = Extract<ReviewAnswer, { kind: Kind }>['value']

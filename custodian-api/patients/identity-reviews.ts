/** Doubtful identities and checks at other institutions, as they are sent and stored. */
import {
  array,
  fixedBytes,
  oneOf,
  optional,
  struct,
  text,
  u32,
  u64,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { identitySchema } from './patient-identity.ts'
import { accountList } from './identity-claims.ts'

const id32 = fixedBytes(32)
const many = { max: 1_000_000 }

/** The request `reviews` is released with these, and can take no other. */
const ENROLMENT_REASONS = ['duplicate', 'deceased', 'deceased-elsewhere', 'disputed'] as const
export const REVIEW_REASONS = [...ENROLMENT_REASONS, 'erased-merge'] as const
export type ReviewReason = (typeof REVIEW_REASONS)[number]

const doubtFields = {
  reason: oneOf<ReviewReason[]>(...ENROLMENT_REASONS),
  /** What a decision applies to: a card, an account or, for a dispute, the claim. */
  about: id32,
  /** Null until the person is enrolled. */
  account: optional(id32),
  identity: identitySchema,
  /** This institution's other accounts with one of the identifiers. */
  others: accountList,
}
export const doubt = struct(doubtFields)
export type Doubt = Infer<typeof doubt>

export const REVIEW_ID_BYTES = 6
export const reviewId = fixedBytes(REVIEW_ID_BYTES)
export const reviewDecision = oneOf('approved', 'rejected')
export type ReviewDecision = Infer<typeof reviewDecision>

const reviewFields = {
  /** Random, because it appears in errors and logs. */
  id: reviewId,
  ...doubtFields,
  status: oneOf('pending', 'approved', 'rejected'),
  openedMs: u64,
  decidedMs: optional(u64),
}
export const enrolmentReview = struct(reviewFields)
export const enrolmentReviewList = array(enrolmentReview, many)
export const review = struct({ ...reviewFields, reason: oneOf(...REVIEW_REASONS) })
export type Review = Infer<typeof review>
export const reviewList = array(review, many)

export const identityCheck = struct({
  /** The identifiers, as terms, that were looked up at the other institutions. */
  terms: array(text({ max: 2048 }), many),
  /** The claims sent for the account. Only this maps a dispute to it. */
  claims: array(struct({ claim: id32, member: u32 }), many),
})
export type IdentityCheck = Infer<typeof identityCheck>
export const accountIds = array(id32, many)

/** Calls, events and rows of the `emergency` contract: break-glass access and its review. */
import { array, boolean, oneOf, struct, u64 } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { accountId, memberId, signature64, transactionId } from '../ids.ts'
import { localEmergency, outageSwitch, signedOutageRead } from './outages.ts'

const HOUR_MS = 3_600_000n

export const EMERGENCY_LIMITS = /* @__PURE__ */ (() =>
  ({
    /** How long one declaration opens the chart. The second step does not lengthen it. */
    accessMs: 4n * HOUR_MS,
    /** A declaration that has no review after this time blocks the clinician's next one. */
    reviewMs: 72n * HOUR_MS,
    /** After a review finds one unjustified, the clinician cannot declare for that patient again. */
    barredMs: 24n * HOUR_MS,
    /** Declarations of one clinician that may wait for review at once. */
    unreviewedMax: 32,
  }) as const)()

export const REVIEW_OUTCOMES = ['justified', 'unjustified'] as const
export type ReviewOutcome = (typeof REVIEW_OUTCOMES)[number]
const outcome = oneOf(...REVIEW_OUTCOMES)

/** Its id is that of the transaction that declared it, or `localEmergencyId`. Times are block times; `until` is exclusive. */
export const emergencyRow = /* @__PURE__ */ (() =>
  struct({
    subject: accountId,
    clinician: accountId,
    sinceMs: u64,
    until: u64,
    /** The second step was taken, so more than the summary is open. */
    full: boolean,
    reviewDueMs: u64,
    /** At most one from the patient's institution and one from the clinician's. */
    reviews: array(struct({ reviewer: accountId, member: memberId, outcome, timeMs: u64 }), {
      max: 2,
    }),
  }))()
export type Emergency = Infer<typeof emergencyRow>

/** The clinician's reason is personal data. It goes into the sealed details of each request. */
export const emergencyCalls = {
  declare: struct({ subject: accountId }),
  extend: struct({ emergency: transactionId }),
  review: struct({ emergency: transactionId, outcome }),
  /** From protocol 5: whether break-glass may open her current items at levels R and V. */
  answer: struct({ seq: u64, patient: accountId, opens: boolean }),
  /** From protocol 5: her institution keeps those items closed until she has answered. */
  askFirst: struct({ patient: accountId }),
  /** From protocol 6: whether the institution reads its own charts in an outage. */
  switchOutageReads: struct({ change: outageSwitch, signature: signature64 }),
  /** From protocol 6: a break-glass of an outage, with one read that the clinician signed under it. */
  reportOutageEmergency: struct({ read: signedOutageRead, emergency: localEmergency }),
} as const

const parties = { emergency: transactionId, subject: accountId, clinician: accountId }

export const emergencyEvents = {
  declared: struct({ ...parties, until: u64, reviewDueMs: u64 }),
  extended: struct(parties),
  reviewed: struct({ ...parties, reviewer: accountId, outcome }),
} as const

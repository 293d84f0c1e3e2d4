/**
 * Decides when an appointment for a child falls to normal confidentiality, and when it ends
 * (ADRs 0157 and 0189).
 *
 * Every member sees the time of both changes, so each comes at a secret moment before the birthday.
 * The moments follow from the gateway's key, the account and the birth date. They are stored only
 * for an appointment that came from a departed member.
 */
import {
  ADULT_AGE,
  ADULTHOOD_PLANNING_AGE,
  birthdayMs,
  type Relationship,
} from '../../../client/portal/representatives.ts'
import { utf8Bytes } from '../../../primitives/bytes.ts'
import { hmacSha256 } from '../../../primitives/hmac.ts'
import { DAY_MS } from '../../../primitives/time.ts'

const FALL_WINDOW_MS = 365 * DAY_MS
const END_WINDOW_MS = 180 * DAY_MS
/** Leaves time for an outage, and for a time zone in which the birthday begins earlier. */
const MARGIN_MS = 7 * DAY_MS

export interface AgeFacts {
  /** The patient's birth dates on file, at least one. The earliest counts. */
  readonly birthDates: readonly string[]
  readonly relationship: Relationship
  readonly invitedMs: number
  readonly forAdulthood?: boolean
}

/** The times of both changes. A change that never comes has the time `Infinity`. */
export interface AgeLimits {
  /** When the representative's access drops to normal confidentiality. */
  readonly lowerAtMs: number
  /** When the appointment ends. */
  readonly endMs: number
}

/** All that the limits take from a gateway, for one patient. */
export interface AgeSchedule {
  /** The birthday before which access falls to normal confidentiality. */
  readonly limitAge: number
  /** How long before its birthday each change comes. */
  readonly fallAdvanceMs: number
  readonly endAdvanceMs: number
}

export function ageSchedule(secret: Uint8Array, limitAge: number, patient: string): AgeSchedule {
  /** How long before the birthday a change comes: the margin, and a secret part of the window. */
  const secretAdvanceMs = (label: string, windowMs: number): number => {
    const digest = Buffer.from(hmacSha256(secret, utf8Bytes(`${label} ${patient}`)))
    return MARGIN_MS + Number(digest.readBigUInt64BE() % BigInt(windowMs))
  }
  return {
    limitAge,
    fallAdvanceMs: secretAdvanceMs('fall', FALL_WINDOW_MS),
    endAdvanceMs: secretAdvanceMs('end', END_WINDOW_MS),
  }
}

/** Keeps a departed member's moments within their windows, and applies the stricter of two ages. */
export function inheritedSchedule(passed: AgeSchedule, ownLimitAge: number): AgeSchedule {
  const within = (advanceMs: number, windowMs: number): number =>
    Math.min(Math.max(advanceMs, MARGIN_MS), MARGIN_MS + windowMs)
  return {
    limitAge: Math.min(passed.limitAge, ownLimitAge),
    fallAdvanceMs: within(passed.fallAdvanceMs, FALL_WINDOW_MS),
    endAdvanceMs: within(passed.endAdvanceMs, END_WINDOW_MS),
  }
}

export function ageLimits(schedule: AgeSchedule, facts: AgeFacts): AgeLimits {
  const { birthDates, relationship, invitedMs, forAdulthood } = facts
  const reachesAgeMs = (age: number): number =>
    Math.min(...birthDates.map((date) => birthdayMs(date, age)))
  const isLegal = relationship !== 'parent'
  if (isLegal && invitedMs >= reachesAgeMs(ADULT_AGE))
    return { lowerAtMs: Infinity, endMs: Infinity }
  // An appointment for adulthood begins while she is a minor, so it has the lowest level from the
  // start. If a corrected birth date makes her younger, it counts as an appointment for a minor.
  if (isLegal && forAdulthood === true && invitedMs >= reachesAgeMs(ADULTHOOD_PLANNING_AGE))
    return { lowerAtMs: 0, endMs: Infinity }
  return {
    lowerAtMs: reachesAgeMs(schedule.limitAge) - schedule.fallAdvanceMs,
    endMs: reachesAgeMs(ADULT_AGE) - schedule.endAdvanceMs,
  }
}

/** Puts the notices of each emergency together. */
import { toHex } from '../../primitives/bytes.ts'
import type { ReviewOutcome } from '../../primitives/calls/emergency.ts'
import type { Notice } from '../notices/notice.ts'

export interface ListedEmergency {
  readonly id: Uint8Array
  readonly subject: Uint8Array
  readonly clinician: Uint8Array
  readonly sinceMs: number
  /** Set if it was declared during an outage: when it reached the ledger. It opens nothing there. */
  readonly reportedMs?: number
  /** The end of the access. The outcome `unjustified` moves it forward. */
  readonly untilMs: number
  /** The second step was taken. */
  readonly full: boolean
  readonly reviewDueMs: number
  readonly reviews: readonly {
    readonly reviewer: Uint8Array
    readonly outcome: ReviewOutcome
    readonly timeMs: number
  }[]
  /** It concerns the institution of which the reader is an officer. */
  readonly asOfficer: boolean
  /** Most nodes do not list its declaration. */
  readonly disputed: boolean
}

/** `notices` are oldest first. What most nodes list wins, so one node cannot clear a review. */
export function emergenciesOf(notices: readonly Notice[]): ListedEmergency[] {
  const found = new Map<string, ListedEmergency>()
  for (const { kind, event, timeMs, outageAtMs, asOfficer, disputed } of notices) {
    if (!('emergency' in event)) continue
    const key = toHex(event.emergency)
    const before = found.get(key)
    if (kind === 'emergency.declared' && (before === undefined || !disputed)) {
      const { emergency: id, subject, clinician, until, reviewDueMs } = event
      const times = {
        sinceMs: outageAtMs ?? timeMs,
        // The access of an outage has ended by the time of its report.
        untilMs: Math.min(Number(until), outageAtMs === undefined ? Infinity : timeMs),
        reviewDueMs: Number(reviewDueMs),
        ...(outageAtMs !== undefined && { reportedMs: timeMs }),
      }
      const common = { id, subject, clinician, ...times, full: false, reviews: [], disputed }
      found.set(key, { ...common, asOfficer: asOfficer || before?.asOfficer === true })
    }
    if (before === undefined) continue
    if (kind === 'emergency.extended') found.set(key, { ...before, full: true })
    if (kind !== 'emergency.reviewed' || disputed) continue
    const { reviewer, outcome } = event
    // A reader with several roles gets the same review more than once.
    const others = before.reviews.filter((each) => toHex(each.reviewer) !== toHex(reviewer))
    const untilMs = outcome === 'unjustified' ? Math.min(before.untilMs, timeMs) : before.untilMs
    found.set(key, { ...before, untilMs, reviews: [...others, { reviewer, outcome, timeMs }] })
  }
  return [...found.values()]
}

/** How the ledger's rows and events show that something was done during an outage. */
import { EMERGENCY_LIMITS, type Emergency } from '../calls/emergency.ts'
import { boolean, struct, u64 } from '../codec.ts'

/** A row of the index `outageByRequest`. It outlasts the block that reported the read. */
export const outageMark = /* @__PURE__ */ struct({
  /** The true time of the read, by its hospital's clock. */
  readAtMs: u64,
  /** When the outage began. */
  sinceMs: u64,
  /** The time of the block that has the report. */
  reportedMs: u64,
  isFlagged: boolean,
})

/**
 * Returns the true start of a break-glass that was declared during an outage, and undefined for any
 * other. Its access counts from that start, but the time for its review from the later report.
 */
export function findOutageStart({
  until,
  reviewDueMs,
}: Pick<Emergency, 'until' | 'reviewDueMs'>): number | undefined {
  const sinceMs = until - EMERGENCY_LIMITS.accessMs
  return sinceMs < reviewDueMs - EMERGENCY_LIMITS.reviewMs ? Number(sinceMs) : undefined
}

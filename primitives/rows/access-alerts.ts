/** The rules that alert a privacy officer, and the index rows that they are evaluated over. */
import { concatBytes, u64Bytes } from '../bytes.ts'
import { DAY_MS, HOUR_MS } from '../time.ts'

/** What an account did to a patient, or that it has a new key. The position is stored, so only append. */
const ACTS = ['permit', 'deny', 'break-glass', 'new-key'] as const
export type Act = (typeof ACTS)[number]

export interface Activity {
  readonly act: Act
  /** Block time. It is in the row, so that alerts do not depend on which blocks a node keeps. */
  readonly timeMs: number
  readonly requester: Uint8Array
  readonly subject: Uint8Array
  /** The true time of an act that was done during an outage, and reported at `timeMs`. */
  readonly outageAtMs?: number | undefined
}

/** act (1) ‖ time (8) ‖ requester (32) ‖ subject (32), and for an act of an outage its true time (8). */
export function encodeActivity({
  act,
  timeMs,
  requester,
  subject,
  outageAtMs,
}: Activity): Uint8Array {
  const row = concatBytes(Uint8Array.of(ACTS.indexOf(act)), u64Bytes(timeMs), requester, subject)
  return outageAtMs === undefined ? row : concatBytes(row, u64Bytes(outageAtMs))
}

const timeAt = (row: Uint8Array, offset: number): number =>
  Number(new DataView(row.buffer, row.byteOffset).getBigUint64(offset))

export const decodeActivity = (row: Uint8Array): Activity => ({
  act: ACTS[row[0]!]!,
  timeMs: timeAt(row, 1),
  requester: row.subarray(9, 41),
  subject: row.subarray(41, 73),
  ...(row.length > 73 && { outageAtMs: timeAt(row, 73) }),
})

export interface AlertRule {
  readonly act: Act
  /** Whether different patients are counted, or every act. */
  readonly counts: 'patients' | 'acts'
  readonly threshold: number
  /** A sliding window. It divides a day, so a day's alerts depend on no more than the day before. */
  readonly windowMs: number
}

export const ALERT_KINDS = [
  'bulk-reading',
  'repeated-denials',
  'repeated-break-glass',
  'new-client-key',
] as const
export type AlertKind = (typeof ALERT_KINDS)[number]

/** They are not configurable, so that every node raises the same alerts. */
export const ALERT_RULES: Readonly<Record<AlertKind, AlertRule>> = {
  'bulk-reading': { act: 'permit', counts: 'patients', threshold: 50, windowMs: HOUR_MS },
  'repeated-denials': { act: 'deny', counts: 'acts', threshold: 10, windowMs: HOUR_MS },
  'repeated-break-glass': { act: 'break-glass', counts: 'acts', threshold: 3, windowMs: DAY_MS },
  // The shortest window, so that an honest change does not hide another one soon after it.
  'new-client-key': { act: 'new-key', counts: 'acts', threshold: 1, windowMs: 1 },
}

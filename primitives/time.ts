/** Lengths of time in milliseconds. A day is 24 hours, whatever the time zone does. */
export const HOUR_MS = 3_600_000
export const DAY_MS = 24 * HOUR_MS
/** For arithmetic on block time, which is a bigint. */
export const BLOCK_DAY_MS = BigInt(DAY_MS)

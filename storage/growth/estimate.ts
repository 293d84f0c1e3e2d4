/** Estimates how fast a number of bytes grows, from its lowest value on each day. */
import { DAY_MS } from '../../primitives/time.ts'

/** A day since 1970 in UTC, and the lowest value that was measured on it. */
export type DailyLow = readonly [day: number, bytes: number]

const WEEK = 7
/** A week of changes lies between this many whole days. */
export const DAYS_NEEDED = WEEK + 1
/** Five weeks of changes, and today. */
const LOWS_MAX = 5 * WEEK + 2
/** Older days say nothing about the present, as after a long pause. */
const AGE_DAYS_MAX = 60

export const dayOf = (timeMs: number): number => Math.floor(timeMs / DAY_MS)

/** Leaves out old days, and those in the future, which a wrong clock has dated. */
const recent = (lows: readonly DailyLow[], today: number): DailyLow[] =>
  lows.filter(([day]) => day <= today && day >= today - AGE_DAYS_MAX)

/** Adds a measurement. Keeping a day's lowest hides what a compaction needs for some hours. */
export function withMeasurement(
  lows: readonly DailyLow[],
  bytes: number,
  nowMs: number,
): DailyLow[] {
  const today = dayOf(nowMs)
  const kept = recent(lows, today)
  const lowest = kept.at(-1)?.[0] === today ? Math.min(kept.pop()![1], bytes) : bytes
  return [...kept, [today, lowest] as const].slice(-LOWS_MAX)
}

/** The measured days that have ended. Today's lowest value may be yet to come. */
export const wholeDays = (lows: readonly DailyLow[], nowMs: number): DailyLow[] =>
  recent(lows, dayOf(nowMs)).filter(([day]) => day < dayOf(nowMs))

/** The bytes a day between every `step`th low, newest first. */
function ratesOf(lows: readonly DailyLow[], step: number): number[] {
  const rates: number[] = []
  for (let end = lows.length - 1; end >= step; end -= step) {
    const [firstDay, firstBytes] = lows[end - step]!
    const [lastDay, lastBytes] = lows[end]!
    rates.push((lastBytes - firstBytes) / (lastDay - firstDay))
  }
  return rates
}

const descending = (rates: readonly number[]): number[] => rates.toSorted((a, b) => b - a)

/**
 * The present growth in bytes a day, or undefined while too few days are measured.
 *
 * It is the median of the last seven daily changes, which three unusual days cannot move. That would
 * overlook a store that grows in weekly lumps, so the third highest of five weeks counts if it is
 * more. One load of up to a week touches at most two of them.
 */
export function growthPerDay(lows: readonly DailyLow[], nowMs: number): number | undefined {
  const days = wholeDays(lows, nowMs)
  if (days.length < DAYS_NEEDED) return undefined
  const daily = descending(ratesOf(days, 1).slice(0, WEEK))[3]!
  const weekly = descending(ratesOf(days, WEEK))[2] ?? 0
  return Math.max(daily, weekly, 0)
}

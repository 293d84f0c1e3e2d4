/** The options `--since` and `--until`, which name UTC days. */
import { InvalidArgumentError } from 'commander'
import type { Command } from 'commander'
import { maybeDayNumber } from '../../../primitives/calendar.ts'
import { dayText, usage } from '../usage.ts'
import { DAY_MS } from '../../../primitives/time.ts'

/** Each is the start of its day, in ms. */
export interface DateRangeOptions {
  readonly since?: number
  readonly until?: number
}

export function dateRangeOptions(command: Command, defaultSince: string): Command {
  return command
    .option('--since <date>', `first day, as YYYY-MM-DD in UTC (default: ${defaultSince})`, day)
    .option('--until <date>', 'last day, included (default: today)', day)
}

export function day(text: string): number {
  if (maybeDayNumber(text) === undefined)
    throw new InvalidArgumentError('Expected a date that exists, as YYYY-MM-DD.')
  return Date.parse(text)
}

/** `untilMs` is exclusive. Throws `USAGE_CHOICE` for a range that has no day. */
export function rangeOf(
  { since, until }: DateRangeOptions,
  defaultSinceMs: number,
): { readonly sinceMs: number; readonly untilMs: number | undefined } {
  const sinceMs = since ?? defaultSinceMs
  const untilMs = until === undefined ? until : until + DAY_MS
  if (untilMs === undefined || sinceMs < untilMs) return { sinceMs, untilMs }
  const first = dayText(sinceMs)
  throw usage(`--until is before the first day, ${first}; give an earlier --since`)
}

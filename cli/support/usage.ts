/** The error for a wrong use of a command, and times as commands read and print them. */
import { InvalidArgumentError } from 'commander'
import { maybeDayNumber } from '../../primitives/calendar.ts'
import { SteleError } from '../../primitives/error.ts'

export const usage = (message: string): SteleError =>
  new SteleError({ code: 'USAGE_CHOICE', message })

/** A day in UTC, or a time with its zone. */
export function instant(text: string): number {
  const isWhole = /^.{10}(?:T[\d:.]+(?:Z|[+-]\d\d:\d\d))?$/.test(text)
  const ms = isWhole && maybeDayNumber(text.slice(0, 10)) !== undefined ? Date.parse(text) : NaN
  if (ms >= 0) return ms
  throw new InvalidArgumentError('Expected a time such as 2025-03-09 or 2025-03-09T14:30:00Z.')
}

export const timeText = (ms: number | undefined): string =>
  ms === undefined ? '-' : new Date(ms).toISOString().replace('.000Z', 'Z')

export const dayText = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10)

/** Dates, numbers and lists in words. */
import { LOCALE, text } from '../text/common.ts'

const DAY = new Intl.DateTimeFormat(LOCALE, { dateStyle: 'medium' })
const TIME = new Intl.DateTimeFormat(LOCALE, { timeStyle: 'short' })
/** A result of 0.004 must not become 0, and outside English, readers differ on what 1,125 means. */
const NUMBER = new Intl.NumberFormat(LOCALE, {
  useGrouping: LOCALE.startsWith('en'),
  maximumFractionDigits: 2,
  maximumSignificantDigits: 2,
  roundingPriority: 'morePrecision',
})
const LIST = new Intl.ListFormat(LOCALE)

export const formatDate = (ms: number): string => DAY.format(ms)
export const formatTime = (ms: number): string => TIME.format(ms)
export const formatNumber = (value: number): string => NUMBER.format(value)
export const joinWords = (words: readonly string[]): string => LIST.format(words)

/** NaN for what could mean two numbers: "1,000", and outside English also "1.000". */
export function parseNumber(typed: string): number {
  const form = LOCALE.startsWith('en') ? /^\d+(?:\.\d{1,4})?$/ : /^\d+(?:[.,]\d{1,2})?$/
  return form.test(typed.trim()) ? Number(typed.replace(',', '.')) : NaN
}

/** "Today", "Yesterday" or the date. */
export function formatDay(ms: number): string {
  const now = new Date()
  if (formatDate(ms) === formatDate(now.getTime())) return text.today
  return formatDate(ms) === formatDate(now.setDate(now.getDate() - 1))
    ? text.yesterday
    : formatDate(ms)
}

export const formatMoment = (ms: number): string => `${formatDay(ms)}, ${formatTime(ms)}`

/** Months in UTC, written as 202603, from block time and with whole numbers only. */
import { DAY_MS } from '../../primitives/time.ts'
import { quotient } from '../anonymization/kernel/arithmetic/whole.ts'

/** Counts years from March, in eras of 400 years, so that a leap day comes last. */
export function monthAt(timeMs: bigint): number {
  const days = quotient(Number(timeMs), DAY_MS) + 719_468
  const day = days % 146_097
  const leapDays = quotient(day, 1460) - quotient(day, 36_524) + quotient(day, 146_096)
  const year = quotient(day - leapDays, 365)
  const dayOfYear = day - (365 * year + quotient(year, 4) - quotient(year, 100))
  const march = (quotient(days, 146_097) * 400 + year) * 100 + 3
  return addMonths(march, quotient(5 * dayOfYear + 2, 153))
}

export const yearOf = (month: number): number => quotient(month, 100)

export function addMonths(month: number, count: number): number {
  const index = yearOf(month) * 12 + (month % 100) - 1 + count
  return quotient(index, 12) * 100 + (index % 12) + 1
}

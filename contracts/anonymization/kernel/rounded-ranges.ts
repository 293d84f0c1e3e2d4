// Moves the ends of Mondrian's ranges off values that few people have, onto round numbers.
import { maybeDayNumber } from '../../../primitives/calendar.ts'
import type { NumericColumn } from './coding.ts'
import { withoutGap } from './gaps.ts'
import { peopleByGroup, peopleByOuterRank } from './people.ts'
import { unitsToText } from './arithmetic/numbers.ts'
import { quotient } from './arithmetic/whole.ts'

/** A column's ranges: class `i` covers the ranks `low[i]` to `high[i]` of `column`. */
export interface Ranges {
  readonly column: NumericColumn
  readonly low: Int32Array
  readonly high: Int32Array
}

/** The most decimals with which a range ends just below a round number, as in `20..24.99`. */
const NINES_MAX = 2

/** Bands of one width. Each function gives the first or last value of the band that holds `units`. */
interface Grid {
  readonly first: (units: number) => number
  readonly last: (units: number) => number
}

interface Axis {
  /** From the coarsest to the finest, which has one value in each band. */
  readonly grids: readonly Grid[]
  readonly least: number
  readonly most: number
  readonly text: (units: number) => string
}

/**
 * Widens ranges so that their ends are bounds of bands. The classes stay the same.
 *
 * An end that at least `k` people share stays. Any other moves into the gap beside it, as far as the
 * roundest bound, so no range gains a value of the table. Ends among the fewer than `k`
 * highest people all become one bound above the maximum, and likewise at the minimum.
 */
export function roundRanges({ column, low, high }: Ranges, k: number): Ranges {
  const { units } = column
  const min = units[0]!
  const max = units.at(-1)!
  const axis = column.type === 'date' ? dateAxis(min, max) : numberAxis(min, max, column.scale)
  const outer = axis.grids[0]!
  const { counts, bottom, top } = outerRanks(column, k)
  // The coarsest grid with a bound between the values of this rank and the next.
  const gridAbove = (rank: number): Grid =>
    axis.grids.find((grid) => grid.last(units[rank]!) < units[rank + 1]!)!
  const lowEnd = (rank: number): number => {
    if (rank < bottom) return min === axis.least ? min : Math.max(axis.least, outer.first(min - 1))
    return counts[rank]! >= k ? units[rank]! : gridAbove(rank - 1).first(units[rank]!)
  }
  // With many decimals, a range ends at the next band's bound, 22.5, and not at 22.4999999999.
  const past = column.scale > NINES_MAX ? 1 : 0
  const highEnd = (rank: number): number => {
    if (rank > top) return max === axis.most ? max : Math.min(axis.most, outer.last(max + 1) + past)
    const value = units[rank]!
    if (counts[rank]! >= k) return value
    const grid = axis.grids.find((each) => each.last(value) + past < units[rank + 1]!)
    return grid === undefined ? value : grid.last(value) + past
  }
  // Beside gaps, a class can have fewer than k values. Its range must not single out an extreme.
  const isSparse = bottom > top
  const lows = Array.from(low, (rank) => lowEnd(isSparse ? 0 : Math.min(rank, top + 1)))
  const highs = Array.from(high, (rank) =>
    highEnd(isSparse ? units.length - 1 : Math.max(rank, bottom - 1)),
  )
  const ends = [...new Set([...lows, ...highs])].sort((a, b) => a - b)
  const rankOf = new Map(ends.map((end, rank) => [end, rank]))
  const ranks = (list: number[]): Int32Array => Int32Array.from(list, (end) => rankOf.get(end)!)
  return {
    // No row has a rank among the ends, so the column carries no codes.
    column: { ...column, codes: new Int32Array(0), units: ends, texts: ends.map(axis.text) },
    low: ranks(lows),
    high: ranks(highs),
  }
}

/** The people of each rank, and the ranks of the k-th lowest and k-th highest person. */
function outerRanks(
  { units, codes, persons }: NumericColumn,
  k: number,
): { readonly counts: Int32Array; readonly bottom: number; readonly top: number } {
  const rows = new Int32Array(units.length)
  for (const rank of codes) rows[rank]!++
  const counts = persons ? peopleByGroup(persons, codes, units.length) : rows
  const fromBelow = persons ? peopleByOuterRank(persons, codes, units.length, 'lowest') : rows
  const fromAbove = persons ? peopleByOuterRank(persons, codes, units.length, 'highest') : rows
  let bottom = 0
  let top = units.length - 1
  for (let people = fromBelow[bottom]!; people < k; people += fromBelow[bottom]!) bottom++
  for (let people = fromAbove[top]!; people < k; people += fromAbove[top]!) top--
  return { counts, bottom, top }
}

/** Gives one rank to the extreme values that `roundRanges` will not tell apart. */
export function withPooledExtremes(column: NumericColumn, k: number): NumericColumn {
  if (column.hasGap) {
    const known = withoutGap(column)
    const { bottom, top } = outerRanks(known, k)
    const pooled = bottom > top ? known.codes.fill(0) : withPooledExtremes(known, k).codes
    let next = 0
    return { ...column, codes: column.codes.map((rank) => (rank === 0 ? 0 : pooled[next++]! + 1)) }
  }
  const { bottom, top } = outerRanks(column, k)
  const last = column.units.length - 1
  if (bottom > top) return column
  const codes = column.codes.map((rank) => (rank < bottom ? 0 : rank > top ? last : rank))
  return { ...column, codes }
}

/** Cells have at most 15 digits. */
const UNITS_MAX = 999_999_999_999_999

function stepGrid(step: number): Grid {
  const first = (units: number): number => quotient(units, step) * step
  return { first, last: (units) => first(units) + step - 1 }
}

/** Bands of 1, 5, 10, 50, … units of the last digit, up to a quarter of the span. */
function numberAxis(min: number, max: number, scale: number): Axis {
  const steps = [5, 1]
  for (let step = 10; step * 4 <= max - min; step *= steps.length % 2 === 0 ? 2 : 5) {
    steps.unshift(step)
  }
  return {
    grids: steps.map(stepGrid),
    least: min < 0 ? -UNITS_MAX : 0,
    most: UNITS_MAX,
    text: (units) => unitsToText(units, scale),
  }
}

const LAST_DAY = maybeDayNumber('9999-12-31')!
const pad = (value: number, digits: number): string => String(value).padStart(digits, '0')

/** Months count from January of the year 1. */
const monthText = (month: number): string =>
  `${pad(quotient(month, 12) + 1, 4)}-${pad((month % 12) + 1, 2)}`
const firstDay = (month: number): number => maybeDayNumber(`${monthText(month)}-01`) ?? LAST_DAY + 1

function monthOf(day: number): number {
  // 400 years have 4,800 months and 146,097 days, so this starts at most three months early.
  let month = Math.max(0, quotient(day * 4_800, 146_097) - 2)
  while (firstDay(month + 1) <= day) month++
  return month
}

function monthGrid(months: number): Grid {
  const start = (day: number): number => quotient(monthOf(day), months) * months
  return { first: (day) => firstDay(start(day)), last: (day) => firstDay(start(day) + months) - 1 }
}

/** Days, months and, where the dates span four years or more, years. */
function dateAxis(min: number, max: number): Axis {
  return {
    grids: [...(max - min >= 4 * 365 ? [monthGrid(12)] : []), monthGrid(1), stepGrid(1)],
    least: 0,
    most: LAST_DAY,
    text: (day) => `${monthText(monthOf(day))}-${pad(day - firstDay(monthOf(day)) + 1, 2)}`,
  }
}

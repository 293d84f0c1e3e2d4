// Numbers and dates with empty cells. A class is published as a range of the values that it has.
import { codeNumeric } from './coding.ts'
import type { NumericColumn } from './coding.ts'
import type { AttributeDefinition } from './definition.ts'
import type { Recoding } from './recoding.ts'
import { refuse } from './refuse.ts'
import { allRows } from './row-order.ts'
import type { Column } from './table.ts'

/** Follows the range of a class that has both values and gaps. */
export const OR_MISSING = ' or missing'
/** Stand in place of a level: the class has values and gaps, or only gaps. */
export const SOME_GAPS = 1
export const ONLY_GAPS = 2

/**
 * The gap has rank 0, and lies a whole span below the least value. So an algorithm cuts the gaps off
 * first, and mixes them with values only where they are too few for a class.
 */
export function codeWithGap(
  attribute: AttributeDefinition,
  column: Column,
  kept: Int32Array | undefined,
): NumericColumn {
  const rows = kept ?? allRows(column.codes.length)
  const isKnown = (row: number): boolean => column.values[column.codes[row]!] !== ''
  const known = codeNumeric(attribute, column, rows.filter(isKnown))
  if (known.units.length === 0)
    refuse('ANONYMIZATION_CELL_MISSING', { column: column.name, rule: 'at least one value' })
  const least = known.units[0]!
  let next = 0
  return {
    ...known,
    hasGap: true,
    codes: rows.map((row) => (isKnown(row) ? known.codes[next++]! + 1 : 0)),
    units: [least - (known.units.at(-1)! - least) - 1, ...known.units],
    texts: ['', ...known.texts],
  }
}

/** The column of the rows that have a value. Its ranks are one lower. */
export function withoutGap({ hasGap: _hasGap, ...column }: NumericColumn): NumericColumn {
  return {
    ...column,
    codes: column.codes.filter((rank) => rank > 0).map((rank) => rank - 1),
    persons: column.persons?.filter((_, row) => column.codes[row]! > 0),
    units: column.units.slice(1),
    texts: column.texts.slice(1),
  }
}

/** The extremes of each class among the ranks of `withoutGap(column)`, and whether it has gaps. */
export function knownRanges(
  column: NumericColumn,
  { order, starts }: Recoding,
): { column: NumericColumn; low: Int32Array; high: Int32Array; gaps: Int32Array } {
  const count = starts.length - 1
  const low = new Int32Array(count)
  const high = new Int32Array(count)
  const gaps = new Int32Array(count)
  for (let index = 0; index < count; index++) {
    const ranks = order.subarray(starts[index], starts[index + 1]).map((row) => column.codes[row]!)
    const first = ranks.sort().find((rank) => rank > 0)
    if (ranks[0] === 0) gaps[index] = first === undefined ? ONLY_GAPS : SOME_GAPS
    if (first === undefined) continue
    low[index] = first - 1
    high[index] = ranks.at(-1)! - 1
  }
  return { column: withoutGap(column), low, high, gaps }
}

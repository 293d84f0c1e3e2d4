// Limits on generalisation: divides the rows into groups within which every class keeps the limits.
import type { CodedColumn, NumericColumn } from '../coding.ts'
import type { AttributeDefinition } from '../definition.ts'
import { withoutGap } from '../gaps.ts'
import { latestStarts } from '../people.ts'
import type { Prepared } from '../prepared.ts'
import { toRational } from '../arithmetic/rational.ts'
import type { Fraction } from '../arithmetic/rational.ts'
import { roundRanges } from '../rounded-ranges.ts'
import { allRows, sortRows } from '../row-order.ts'
import { divideBig } from '../arithmetic/whole.ts'
import type { Scale } from './scale.ts'
import { groupOfRows } from './splitter.ts'
import type { Group } from './splitter.ts'

export const hasLimit = ({ maxLevel, maxWidth }: AttributeDefinition): boolean =>
  maxLevel !== undefined || maxWidth !== undefined

/** `maxWidth` in whole units of 10^−scale, rounded down. */
export function widthUnits(maxWidth: Fraction, scale: number): number {
  const { num, den } = toRational(maxWidth, 'maxWidth')
  return Number(divideBig(num * 10n ** BigInt(scale), den))
}

export interface LimitedGroups {
  readonly order: Int32Array
  /** They cover all rows, and no two share a combination of values. Some may be smaller than k. */
  readonly groups: readonly Group[]
  /** Groups that are too wide whatever their size. */
  readonly unfit: ReadonlySet<Group>
}

/** Levels leave no choice, so they go first. Each width then divides the groups found so far. */
export function limitedGroups(prepared: Prepared, scales: readonly Scale[]): LimitedGroups {
  const { quasi, rowCount, persons, definition } = prepared
  const attributeOf = ({ name }: CodedColumn): AttributeDefinition =>
    definition.attributes.find((each) => each.name === name)!
  const keys = quasi.flatMap((column) => {
    const { maxLevel } = attributeOf(column)
    if (column.coding !== 'tree' || maxLevel === undefined) return []
    const { nodeOf } = column.hierarchy
    const of = nodeOf[Math.min(maxLevel, nodeOf.length - 1)]!
    return [{ codes: column.codes.map((leaf) => of[leaf]!), distinct: column.texts.length }]
  })
  let order = sortRows(allRows(rowCount), keys)
  let groups: Group[] = []
  for (let start = 0, at = 1; at <= rowCount; at++) {
    if (at < rowCount && keys.every(({ codes }) => codes[order[at]!] === codes[order[start]!]))
      continue
    groups.push({ start, end: at })
    start = at
  }
  const unfit = new Set<Group>()
  for (const scale of scales) {
    const { column } = scale
    const attribute = attributeOf(column)
    if (column.coding !== 'numeric' || attribute.maxWidth === undefined) continue
    const { k } = definition.policy
    // The ends are rounded from the values as they were before the extremes were pooled.
    const fits = widthTest(quasi[scales.indexOf(scale)] as NumericColumn, attribute, k)
    order = sortWithin(order, groups, column)
    groups = groups.flatMap((group) => {
      if (unfit.has(group)) return [group]
      scale.count(order, group.start, group.end)
      const rows = order.subarray(group.start, group.end)
      const starts =
        persons &&
        latestStarts(
          rows.map((row) => persons[row]!),
          k,
        )
      return bands(scale, (end) => starts?.[end] ?? end - k, fits).map(({ from, to, isKept }) => {
        const band = { start: group.start + from, end: group.start + to }
        if (!isKept) unfit.add(band)
        return band
      })
    })
  }
  return { order, groups, unfit }
}

type WidthTest = (low: number, high: number) => boolean

/** The limit applies to the published ends, which rounding may have moved outwards. */
function widthTest(column: NumericColumn, attribute: AttributeDefinition, k: number): WidthTest {
  if (column.hasGap) {
    // A class with gaps may begin at any value, so it is measured from the least.
    const fits = widthTest(withoutGap(column), attribute, k)
    return (low, high) => high === 0 || fits(Math.max(0, low - 1), high - 1)
  }
  const widest = widthUnits(attribute.maxWidth!, column.scale)
  const ranks = allRows(column.units.length)
  const exact = { column, low: ranks, high: ranks }
  const ends = attribute.ranges === 'rounded' ? roundRanges(exact, k) : exact
  const { units } = ends.column
  return (low, high) => units[ends.high[high]!]! - units[ends.low[low]!]! <= widest
}

function sortWithin(order: Int32Array, groups: readonly Group[], column: CodedColumn): Int32Array {
  return sortRows(order, [
    { codes: groupOfRows(order, groups), distinct: groups.length },
    { codes: column.codes, distinct: column.texts.length },
  ])
}

/** Rows `from` to `to` of a group that is sorted by the column. */
interface Band {
  readonly from: number
  readonly to: number
  readonly isKept: boolean
}

/**
 * Divides the counted values into bands that fit and have k people. It leaves out as few rows as
 * possible, and then makes as few bands as possible. Dynamic programming in O(values).
 * `latestStart` gives the last row at which a band that ends before a given row may start.
 */
function bands(
  { ranks, rows, distinct }: Scale,
  latestStart: (end: number) => number,
  fits: WidthTest,
): Band[] {
  const before = [0]
  for (let i = 0; i < distinct; i++) before.push(before[i]! + rows[i]!)
  // For the first i values: the least cost, and where the last band starts (−1: value left out).
  const costs = [0]
  const starts = [-1]
  // Possible starts of a band that ends here, by ascending cost.
  const queue: number[] = []
  let head = 0
  let next = 0
  for (let end = 1; end <= distinct; end++) {
    for (; before[next]! <= latestStart(before[end]!); next++) {
      while (queue.length > head && costs[queue.at(-1)!]! > costs[next]!) queue.pop()
      queue.push(next)
    }
    while (head < queue.length && !fits(ranks[queue[head]!]!, ranks[end - 1]!)) head++
    const leftOut = costs[end - 1]! + rows[end - 1]! * (distinct + 1)
    const start = queue[head]
    const isKept = start !== undefined && costs[start]! + 1 <= leftOut
    costs.push(isKept ? costs[start]! + 1 : leftOut)
    starts.push(isKept ? start : -1)
  }
  const found: Band[] = []
  for (let end = distinct; end > 0;) {
    const isKept = starts[end]! >= 0
    const start = isKept ? starts[end]! : end - 1
    found.push({ from: before[start]!, to: before[end]!, isKept })
    end = start
  }
  return found.reverse()
}

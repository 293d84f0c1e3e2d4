// Local recoding: each class gets the narrowest label, range or set that covers its own rows.
import type { ClassJudge } from '../privacy-models/class-test.ts'
import { suppressionRows } from '../lattice-node.ts'
import type { Prepared } from '../prepared.ts'
import type { Recoding, Report } from '../recoding.ts'
import { refuse } from '../refuse.ts'
import { withPooledExtremes } from '../rounded-ranges.ts'
import { hasLimit, limitedGroups } from './limits.ts'
import type { LimitedGroups } from './limits.ts'
import { commonLevel, Scale } from './scale.ts'
import { Splitter } from './splitter.ts'
import type { Group } from './splitter.ts'
import { Sweep } from './sweep.ts'

/**
 * Classes may overlap, but each row is in the first class that covers it, and no class covers a
 * suppressed row. Every decision rests on counts of values, so the order of rows changes nothing.
 */
export function localRecoding(
  prepared: Prepared,
  judge: ClassJudge,
  subset: Uint8Array | undefined,
  report?: Report,
): Recoding {
  const { attributes, policy } = prepared.definition
  const scales = prepared.quasi.map((column) => {
    const { weight = 1, ranges } = attributes.find(({ name }) => name === column.name)!
    const isRounded = column.coding === 'numeric' && ranges === 'rounded'
    return new Scale(isRounded ? withPooledExtremes(column, policy.k) : column, weight)
  })
  const limited = limitedGroups(prepared, scales)
  const struck = strikeGroups(prepared, limited, judge, subset)
  const kept = limited.groups.filter((_, index) => struck[index] === 0)
  const split = (swept: boolean): Classes => {
    const rows = limited.order.slice()
    const sweep = swept && new Sweep(scales, { ...limited, order: rows }, policy.k, judge)
    const splitter = new Splitter(scales, rows, policy.k, judge)
    const order = new Int32Array(rows.length)
    const starts = [0]
    for (const part of sweep ? kept.flatMap((group) => sweep.parts(group)) : kept) {
      for (const { start, end } of splitter.classes(part)) {
        let to = starts.at(-1)!
        for (let at = start; at < end; at++) order[to++] = rows[at]!
        if (starts.push(to) % 256 === 0) report?.(end)
      }
    }
    return { order, starts }
  }
  // Splitting suits ranges and sets, and the sweep suits labels under k alone. Otherwise try both.
  const labelled = prepared.quasi.filter(({ coding }) => coding === 'tree').length
  let best = split(labelled > 0)
  if (labelled > 0 && (labelled < scales.length || !judge.sizeDecides)) {
    const other = split(false)
    if (lossOf(other, scales) < lossOf(best, scales)) best = other
  }
  const { order, starts } = best
  const suppressed = limited.groups.flatMap(({ start, end }, index) =>
    struck[index] === 1 ? Array.from(limited.order.subarray(start, end)) : [],
  )
  const values = scales.map((scale) => classValues(scale, order, starts))
  return {
    order: order.subarray(0, starts.at(-1)),
    starts: Int32Array.from(starts),
    low: values.map(({ low }) => low),
    high: values.map(({ high }) => high),
    level: values.map(({ level }) => level),
    sets: values.map(({ sets }) => sets),
    suppressed: Int32Array.from(suppressed).sort(),
    isOrdered: true,
  }
}

/** Class `c` has the rows `order[starts[c]]` up to, not including, `order[starts[c + 1]]`. */
interface Classes {
  readonly order: Int32Array
  readonly starts: readonly number[]
}

function lossOf({ order, starts }: Classes, scales: readonly Scale[]): bigint {
  return scales.reduce((sum, scale) => {
    let loss = 0
    for (let c = 1; c < starts.length; c++) loss += scale.loss(order, starts[c - 1]!, starts[c]!)
    return sum + BigInt(loss)
  }, 0n)
}

/** Marks the groups that cannot meet the policy. Refuses if that suppresses too many rows. */
function strikeGroups(
  { definition: { attributes, policy }, rowCount }: Prepared,
  { order, groups, unfit }: LimitedGroups,
  judge: ClassJudge,
  subset: Uint8Array | undefined,
): Uint8Array {
  const struck = Uint8Array.from(groups, (group) => Number(unfit.has(group)))
  const limited = attributes.filter(hasLimit).map(({ name }) => name)
  if (limited.length === 0) {
    const rule = judge.broken(order, 0, rowCount, 1)
    if (rule === undefined) return struck
    refuse('ANONYMIZATION_UNSATISFIABLE', { rule, class: 'the whole table' })
  }
  const starts = Int32Array.from([...groups.map(({ start }) => start), rowCount])
  judge.strikeBroken({ order, starts }, struck, (index) => {
    struck[index] = 1
    return true
  })
  const published = ({ start, end }: Group): number =>
    order.subarray(start, end).reduce((sum, row) => sum + (subset?.[row] ?? 1), 0)
  const all = published({ start: 0, end: rowCount })
  const lost = groups.filter((_, index) => struck[index] === 1).map(published)
  const rows = lost.reduce((sum, count) => sum + count, 0)
  const suppressible = suppressionRows(policy.suppressionLimit, all)
  // Suppression cannot repair δ-presence in a group of which nothing is published.
  const isAbsent = lost.includes(0) && judge.brokenBySize(0, 1) !== undefined
  if (rows > suppressible || rows === all || isAbsent) {
    refuse('ANONYMIZATION_LIMIT_UNMET', { columns: limited.join(', '), rows, suppressible })
  }
  return struck
}

interface ClassValues {
  readonly low: Int32Array
  readonly high: Int32Array
  readonly level: Int32Array | undefined
  readonly sets: (readonly number[])[] | undefined
}

function classValues(scale: Scale, order: Int32Array, starts: readonly number[]): ClassValues {
  const { column, ranks } = scale
  const count = starts.length - 1
  const low = new Int32Array(count)
  const high = new Int32Array(count)
  const level = new Int32Array(count)
  const sets: number[][] | undefined = column.coding === 'ordered' ? [] : undefined
  for (let index = 0; index < count; index++) {
    scale.count(order, starts[index]!, starts[index + 1]!)
    low[index] = ranks[0]!
    high[index] = ranks[scale.distinct - 1]!
    if (sets !== undefined) {
      const set: number[] = []
      for (let i = 0; i < scale.distinct; i++) set.push(ranks[i]!)
      sets.push(set)
    }
    if (column.coding !== 'tree') continue
    const at = commonLevel(column.hierarchy, low[index]!, high[index]!)
    const node = column.hierarchy.nodeOf[at]![low[index]!]!
    level[index] = at
    low[index] = column.hierarchy.levels[at]!.low[node]!
    high[index] = column.hierarchy.levels[at]!.high[node]!
  }
  return { low, high, level: column.coding === 'tree' ? level : undefined, sets }
}

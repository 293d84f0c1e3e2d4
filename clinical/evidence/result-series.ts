/**
 * Sorts results into series by their traces, so that the summary's rules need only see the newest of
 * each. The results of a series differ in nothing but ids, times and numbers, and their reports list
 * the same tests.
 */
import { memoize } from '../../primitives/collections/memoize.ts'
import { compare } from '../json.ts'
import { greatestGroups, numbering, type Shortlist } from './series.ts'
import type { TraceGraph } from './trace-graph.ts'
import type { ResultTrace, Traced } from './trace.ts'

/** A test's line shows its latest result, and three before it. */
export const MOMENTS_SHOWN = 4
/** In a family with more cancelled reports, each time of issue makes a series of its own. */
const CANCELLED_COMPARED_MAX = 8

const resultOf = ({ trace }: Traced): ResultTrace => trace.result!
const momentOf = (one: Traced): number => resultOf(one).moment ?? -Infinity

/** Keeps the results of each series' newest moments. */
export function shortlistResults<T extends Traced>(
  series: readonly (readonly T[])[],
): Shortlist<T> {
  const newest = series.map((all) => greatestGroups(all, momentOf, MOMENTS_SHOWN))
  const cut = series.flatMap((all, at) => {
    const isCut = newest[at]!.flat().length < all.length
    return isCut ? [{ oldestKept: newest[at]!.at(-1)!, whole: () => all }] : []
  })
  return { kept: newest.flat(2), cut }
}

/** Groups an account's results into series. */
export function groupSeries<T extends Traced>(results: readonly T[], graph: TraceGraph<T>): T[][] {
  const numberOf = numbering()
  /** Numbers what a specimen or a device means to a result. Its visit does not count. */
  const meaningOf = memoize((key: number): string => {
    const shapes = graph
      .targetsOf(key)
      .flatMap(({ trace }) => (trace.visitEnd === undefined ? (trace.shape ?? []) : []))
    return shapes.length > 0 ? ` ${numberOf(shapes.join())}` : ''
  })
  const citedBy = ({ trace }: T): string => trace.cites.map(meaningOf).join('')
  function describe(family: readonly T[]): { number: number; cancelled: ResultTrace[] } {
    const members = family.map((one) => {
      const { joins, shape, kind } = resultOf(one)
      return (joins ? shape : kind) + citedBy(one)
    })
    const cancelled = family.map(resultOf).filter(({ isCancelled, joins }) => isCancelled && joins)
    return { number: numberOf(members.sort().join()), cancelled }
  }
  const families = new Map<readonly T[], ReturnType<typeof describe>>()
  function keyOf(one: T): string {
    const { shape, issuedMs } = resultOf(one)
    const family = graph.familyOf(one)
    if (family === undefined) return shape + citedBy(one)
    if (!families.has(family)) families.set(family, describe(family))
    const { number, cancelled } = families.get(family)!
    // A cancelled report withdraws only the results that were issued up to then.
    const isLater = ({ issuedMs: cancelledMs }: ResultTrace): boolean =>
      (issuedMs ?? -Infinity) > (cancelledMs ?? Infinity)
    const standing = cancelled.length > CANCELLED_COMPARED_MAX ? issuedMs : cancelled.map(isLater)
    return `${shape}${citedBy(one)}/${number}/${standing}`
  }
  return [...Map.groupBy(results, keyOf).values()]
}

/**
 * Finds the newest results that show a code to stand for several tests: they have one code and time,
 * and differ in name and value. Such a code joins no results, however old these are.
 */
export function findSharedCodes<T extends Traced>(series: readonly (readonly T[])[]): T[] {
  const titleOf = (one: T): string => resultOf(one).title
  const uses = series.flatMap((all) => resultOf(all[0]!).codes.map((code) => ({ code, all })))
  return [...Map.groupBy(uses, ({ code }) => code).values()].flatMap((sharing) => {
    if (new Set(sharing.map(({ all }) => titleOf(all[0]!))).size < 2) return []
    const results = sharing.flatMap(({ all }) => all)
    const moments = [...Map.groupBy(results, momentOf)].sort(([a], [b]) => compare(b, a))
    const clashes = moments
      .map(([, same]) => same)
      .filter(
        (same) =>
          new Set(same.map(titleOf)).size > 1 &&
          new Set(same.map((one) => resultOf(one).value)).size > 1,
      )
    const byNames = Map.groupBy(clashes, (same) =>
      [...new Set(same.map(titleOf))].sort().join('\n'),
    )
    return [...byNames.values()].flatMap(([newest]) => newest!)
  })
}

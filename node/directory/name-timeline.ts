/** The names that one account had over time, and where a directory now says something else. */

/** It lasts until the next period. `name` is a keyed hash, or null while the account is not listed. */
export interface NamePeriod {
  readonly fromMs: number
  readonly name: string | null
}

/** Oldest first. The first period starts at 0. */
export type Timeline = readonly NamePeriod[]

export interface NameChange {
  readonly fromMs: number
  readonly untilMs: number
  readonly change: 'changed' | 'deleted' | 'added'
}

export const UNLISTED: Timeline = [{ fromMs: 0, name: null }]
export const PERIODS_MAX = 64
/** Equals no hash, so that a flood of renames marks the oldest entries instead of clearing them. */
const FORGOTTEN = '?'

export const nameIn = (timeline: Timeline, timeMs: number): string | null =>
  timeline.findLast(({ fromMs }) => fromMs <= timeMs)!.name

/** Follows `earlier` before `atMs`, and `later` from then on. */
export function spliceTimelines(earlier: Timeline, atMs: number, later: Timeline): Timeline {
  const periods = [
    ...earlier.filter(({ fromMs }) => fromMs < atMs),
    { fromMs: atMs, name: nameIn(later, atMs) },
    ...later.filter(({ fromMs }) => fromMs > atMs),
  ].filter(({ name }, at, all) => name !== all[at - 1]?.name)
  if (periods.length <= PERIODS_MAX) return periods
  return [{ fromMs: 0, name: FORGOTTEN }, ...periods.slice(1 - PERIODS_MAX)]
}

/** The spans of time for which the directory claims another name than the one that was seen then. */
export function compareTimelines(seen: Timeline, claimed: Timeline): NameChange[] {
  const starts = [...new Set([...seen, ...claimed].map(({ fromMs }) => fromMs))].sort(
    (a, b) => a - b,
  )
  return starts.flatMap((fromMs, at): NameChange[] => {
    const then = nameIn(seen, fromMs)
    const now = nameIn(claimed, fromMs)
    if (then === now) return []
    const span = { fromMs, untilMs: starts[at + 1] ?? Number.MAX_SAFE_INTEGER }
    if (then === null) return [{ ...span, change: 'added' }]
    return [{ ...span, change: now === null ? 'deleted' : 'changed' }]
  })
}

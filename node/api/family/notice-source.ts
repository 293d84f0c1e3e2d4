/** Gives the methods that read notices one view of the recent and the archived ones. */
import type { IndexReader } from '../../../state/db/indexes.ts'
import type { WorldState } from '../../../state/world/world-state.ts'
import type { TrailRows } from '../../trail/trail-rows.ts'

/** The state, and the index that holds the notices. */
export interface NoticeSource extends Pick<WorldState, 'height' | 'view'> {
  rows(): IndexReader
}

export function withArchivedNotices(
  world: Pick<WorldState, 'height' | 'view'>,
  trail: IndexReader,
): NoticeSource {
  return {
    get height() {
      return world.height
    },
    view: () => world.view(),
    rows: () => trail,
  }
}

/** A height at and below which every notice is older than `sinceMs`. A list opens no archive there. */
export async function lastHeightBefore(trail: TrailRows, sinceMs: number): Promise<number> {
  const { periods } = await trail.catalog()
  const period = periods.findLast(({ endMs }) => endMs <= sinceMs)
  return period === undefined ? 0 : period.end - 1
}

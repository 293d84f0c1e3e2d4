/**
 * Finds the records that a caller was served, and that have since been erased, deleted or moved.
 * A notice tells the caller only the id that it knows and a time, and never the cause (ADR 0149).
 *
 * A closing is a withdrawal, an erasure or an undo on the ledger (recent-closings.ts). A copy is a
 * record as the caller was served it (served-copies.ts).
 */
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { newestClosingFinder, RecentClosings, type Moment } from './recent-closings.ts'
import { ServedCopies, type Copy } from './served-copies.ts'

export interface Notice extends Copy, Moment {
  /** False if an undo has opened the record again. The caller may have dropped its copy meanwhile. */
  readonly isGone: boolean
}

export interface NoticeQuery {
  /** The notices are complete up to this block. Default: the newest. */
  readonly height?: number | undefined
  /** Picks the closings to report. It must hold for every block after one for which it holds. */
  readonly isRecent: (moment: Moment) => boolean
  readonly hasType: (type: string) => boolean
  readonly hasChart: (subject: string) => boolean | Promise<boolean>
}

export const noticeUrl = ({ type, id }: Pick<Copy, 'type' | 'id'>): string => `${type}/${id}`

/** Yields the notices by chart, and then by URL. It opens no record, and makes no audit entry. */
export async function* findNotices(
  context: GatewayContext,
  caller: Caller,
  query: NoticeQuery,
): AsyncGenerator<Notice> {
  const recent = context.service(RecentClosings)
  await recent.catchUp(query.height)
  for (const subject of recent.charts(query.isRecent)) {
    if (!(await query.hasChart(subject))) continue
    const servedCopies = await context.service(ServedCopies).heldBy(caller, subject)
    const copies = servedCopies.filter(({ type }) => query.hasType(type))
    if (copies.length === 0) continue
    const findNewest = newestClosingFinder((await recent.inChart(subject)).filter(query.isRecent))
    // Several records can have one URL, as the Patients of a chart do. So there is one notice for
    // each URL, and it is gone only if all of its records are closed.
    const affectedGroups = [...Map.groupBy(copies, noticeUrl)]
      .filter(([, sameUrl]) => sameUrl.some(({ record }) => findNewest(record)))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([, sameUrl]) => sameUrl)
    const removedRecords = await recent.closedAmong(
      subject,
      affectedGroups.flat().map(({ record }) => record),
    )
    for (const sameUrl of affectedGroups) {
      const copy = sameUrl.findLast(({ record }) => findNewest(record))!
      const { height, timeMs, isUndo } = findNewest(copy.record)!
      const isGone = sameUrl.every(({ record }) => removedRecords.has(record))
      // A URL that still has a live record gets a notice only if an undo has just restored it.
      if (isGone || isUndo) yield { ...copy, height, timeMs, isGone }
    }
  }
}

/** Collects all of `findNotices` in memory. */
export async function listNotices(
  context: GatewayContext,
  caller: Caller,
  query: NoticeQuery,
): Promise<Notice[]> {
  const notices: Notice[] = []
  for await (const notice of findNotices(context, caller, query)) notices.push(notice)
  return notices
}

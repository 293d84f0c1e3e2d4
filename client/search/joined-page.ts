/**
 * Fills one page from the groups of a search. Hits are ordered by member, and the groups are
 * consecutive, so the page has the hits that one permit for all hospitals would give.
 */
import { SteleError } from '../../primitives/error.ts'
import { searchError } from '../../privacy/search/errors.ts'
import type { LookUpQuestion, PageCursor } from '../../privacy/search/messages.ts'
import type { ChartSource } from '../charts/types.ts'
import { causeOf } from '../failed-call.ts'
import type { PagePlace, Position } from './look-up.ts'
import type { FailedHospital, HandlePage, SearchFault, SearchHandle } from './types.ts'

export type GroupPlace = Pick<LookUpQuestion, 'limit' | 'after'>
export type GroupPage = Omit<HandlePage, 'next'> & { readonly next: PageCursor | null }
export type JoinedPage = Omit<HandlePage, 'next'> & { readonly next: Position | null }

export interface PagedGroup {
  /** Ascending by member. */
  readonly hospitals: readonly ChartSource[]
  page(place: GroupPlace): Promise<GroupPage>
}

/** A handle has a block for its tag, two for the account, and then one for each record. */
const BLOCKS_BEFORE_RECORDS = 3

/** Counts hits as a page's limit does: each record, or each patient who was looked up. */
const countHits = (handles: readonly SearchHandle[]): number =>
  handles.reduce((sum, { handle }) => sum + Math.max(1, handle.length - BLOCKS_BEFORE_RECORDS), 0)

/** Finds the group in which the page after this position starts. Throws `SEARCH_CURSOR_INVALID`. */
export function startingGroup<T extends PagedGroup>(
  groups: readonly T[],
  after: Position | null,
): T {
  if (after === null) return groups[0]!
  if ('member' in after)
    return groups.findLast(({ hospitals }) => hospitals[0]!.member <= after.member) ?? groups[0]!
  const group = groups.find(({ hospitals }) => hospitals[0]!.member === after.groupFrom)
  if (group !== undefined) return group
  // The nodes cannot start in the middle of a group without a cursor that they have sealed.
  throw searchError(
    'SEARCH_CURSOR_INVALID',
    'the indexes have changed since the previous page; search again from the start',
  )
}

/**
 * Asks the groups in turn until the page is full. The hospitals of a group that fails are listed in
 * `failed`. It throws instead if that is the cursor's group, or if every group fails. It also throws
 * on an abort, unless `outlastsAbort` is set and an earlier group has given hits.
 */
export async function joinedPage(
  groups: readonly PagedGroup[],
  { limit, after }: PagePlace,
  signal?: AbortSignal,
  outlastsAbort = false,
): Promise<JoinedPage> {
  const first = startingGroup(groups, after)
  const handles: SearchHandle[] = []
  const failed: FailedHospital[] = []
  const faults: SearchFault[] = []
  const errors: SteleError[] = []
  const noteFailure = ({ hospitals }: PagedGroup, code: string): void => {
    failed.push(...hospitals.map((source) => ({ ...source, code })))
  }
  for (const group of groups.slice(groups.indexOf(first))) {
    const isResumed = group === first && after !== null
    const cursor = isResumed && 'member' in after ? after : null
    const room = limit - countHits(handles)
    let page: GroupPage
    try {
      // A cursor promises a further hit, so a full page still asks whether there is one.
      page = await group.page({ limit: Math.max(1, room), after: cursor })
    } catch (error) {
      if (signal?.aborted === true && outlastsAbort && handles.length > 0) {
        noteFailure(group, 'CLIENT_TIMED_OUT')
        continue
      }
      if (isResumed || signal?.aborted === true || !(error instanceof SteleError)) throw error
      errors.push(error)
      noteFailure(group, causeOf(error))
      continue
    }
    failed.push(...page.failed)
    faults.push(...page.faults)
    if (room <= 0 && page.handles.length > 0)
      return { handles, next: { groupFrom: group.hospitals[0]!.member }, failed, faults }
    handles.push(...page.handles)
    if (page.next !== null) return { handles, next: page.next, failed, faults }
  }
  if (errors.length === groups.length) throw errors[0]!
  return { handles, next: null, failed, faults }
}

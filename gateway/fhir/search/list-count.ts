/**
 * Gives the total and applies `_offset` for a search across patients. That works only if the
 * custodian's index of versions, the timeline, can decide every filter (ADR 0177).
 */
import { TIMELINE_LIMITS } from '../../../custodian-api/messages/timeline.ts'
import { tooCostly } from '../read/permits.ts'
import type { RequestReading } from '../read/reading.ts'
import { openListed, versionKeyOf } from './list-open.ts'
import { scopesMayWithhold, type Listed } from './list-permitted.ts'
import { isDecidedByIndex } from './list-question.ts'
import { fromTimeline, type List } from './list-sources.ts'
import { ListWork, WORK_LIMITS } from './list-work.ts'
import type { SortKey } from './paging.ts'
import type { Query } from './query.ts'

/** The largest total or offset. */
const COUNTED_MAX = 100_000

export const TOO_MANY_TO_COUNT = 'it has too many records; narrow it by _lastUpdated'

/** Says why the timeline cannot count this list, if it cannot. The answer depends on no record. */
export function whyUncounted(
  reading: RequestReading,
  { type, filters, joins }: Query,
): string | undefined {
  const undecided = [
    ...filters
      .filter((filter) => !isDecidedByIndex(type, filter))
      .map(({ parameter: { name }, modifier }) => (modifier ? `${name}:${modifier}` : name)),
    ...joins.map(({ parameter, isReverse }) =>
      isReverse ? '_has' : `a chain on ${parameter.name}`,
    ),
  ]
  if (scopesMayWithhold(reading, type)) undecided.push("the token's scopes")
  if (undecided.length === 0) return undefined
  const names = [...new Set(undecided)].join(', ')
  return `each record must be opened to test ${names}; name a patient, or follow the next links`
}

/**
 * Whether the timeline lacks the version's outline, its indexed elements, so that only its body can
 * tell if it matches.
 */
const isUncertain = ({ outline }: Listed): boolean => outline === null

/**
 * Passes over the first `limit` matches, and returns their number and the position of the last.
 * It opens only the versions that have no outline, and returns undefined if those are too many.
 */
async function passMatches(
  list: List,
  limit: number,
): Promise<{ readonly count: number; readonly last: SortKey | undefined } | undefined> {
  const query = { ...list.query, count: Math.min(limit, TIMELINE_LIMITS.versions) }
  const work = new ListWork(WORK_LIMITS.scan)
  let count = 0
  let last: SortKey | undefined
  for await (const batch of fromTimeline({ ...list, query, after: undefined })) {
    while (batch.length > 0) {
      const nextVersions = batch.splice(0, limit - count)
      const uncertain = nextVersions.filter(isUncertain)
      for (const each of uncertain) work.add(each)
      if (work.isSpent) return undefined
      const { matches } = await openListed(list, uncertain)
      list.reading.requireNoOutage()
      count += nextVersions.filter(
        (each) => !isUncertain(each) || matches.has(versionKeyOf(each)),
      ).length
      last = nextVersions.at(-1)!.position
      if (count === limit) return { count, last }
    }
  }
  return { count, last }
}

/** Counts the permitted matches of all pages. Undefined if there are too many to count. */
export async function countMatches(list: List): Promise<number | undefined> {
  const unsorted = { ...list, query: { ...list.query, sort: [] } }
  const progress = await passMatches(unsorted, COUNTED_MAX + 1)
  if (progress === undefined || progress.count > COUNTED_MAX) return undefined
  return progress.count
}

/** Finds the position after which the page at the query's `_offset` starts. */
export async function positionAtOffset(list: List): Promise<SortKey | undefined> {
  const { offset } = list.query
  const progress = offset <= COUNTED_MAX ? await passMatches(list, offset) : undefined
  if (progress === undefined)
    throw tooCostly('_offset skips too many records of this list; follow its next links')
  return progress.last
}

/**
 * Picks the first candidates by date, and counts the others by their labels (ADR 0171).
 *
 * A candidate is a record that may fit a search. Those beyond the first page are grouped by their
 * labels, so that the access decision on one sample holds for its whole group.
 */
import type { Candidate } from '../../custodian-api/messages/candidates.ts'
import type { RankedRecords, Ranking } from '../../custodian-api/messages/ranking.ts'
import { bytesToText, compareBytes } from '../../primitives/bytes.ts'
import { flagsOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { PackLabels } from '../../primitives/calls/charts/pack-labels.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import { hasMarks, outlineOfPack } from './pack-outline.ts'

/** A live entry that may fit a question. */
export interface Match {
  readonly entry: ChartEntry
  readonly outline: Candidate['outline']
  /** The start of its date. */
  readonly timeMs: number | undefined
}

type Subject = Pick<Chart, 'subject'>
type Order = Omit<Ranking, 'tags'>

/**
 * Picks the first page of matches by date. `listed` has that page and all matches that cannot be
 * ranked, in the order of `matches`. The rest are only counted, in `groups`.
 */
export function rank(
  chart: Subject,
  matches: readonly Match[],
  ranking: Ranking,
): Pick<RankedRecords, 'first' | 'hasMore' | 'groups'> & { readonly listed: Match[] } {
  const { ranked, first, hasMore } = pickFirst(chart, matches, ranking)
  const beyondFirstPage = new Set(ranked)
  for (const match of first) beyondFirstPage.delete(match)
  return {
    listed: matches.filter((match) => !beyondFirstPage.has(match)),
    first: first.map(({ timeMs, entry }) => ({
      timeMs: String(timeMs),
      record: recordIdOf(chart, entry),
    })),
    hasMore,
    groups: ranking.tags === null ? [] : countAlike(chart, beyondFirstPage, ranking.tags),
  }
}

/** Sorts out the matches that can be ranked, and picks the first page of those. */
export function pickFirst(
  chart: Subject,
  matches: readonly Match[],
  order: Order,
): Record<'ranked' | 'unranked' | 'first', Match[]> & { readonly hasMore: boolean } {
  const ranked: Match[] = []
  const unranked: Match[] = []
  for (const match of matches) (canBeRanked(match, order) ? ranked : unranked).push(match)
  return { ranked, unranked, ...takeFirst(chart, ranked, order) }
}

/**
 * Whether the index knows the date by which the search sorts this match. An entry with link marks
 * opens only with other records, so no sample can stand for it.
 */
function canBeRanked({ entry, outline, timeMs }: Match, { elements }: Order): boolean {
  if (outline === null || timeMs === undefined || hasMarks(entry)) return false
  return elements === null || outline.elements.some((name) => elements.includes(name))
}

/** Takes the first `count` matches behind the cursor `after`, ordered by time and then by record id. */
function takeFirst(
  chart: Subject,
  matches: readonly Match[],
  { isDescending, after, count }: Order,
): { readonly first: Match[]; readonly hasMore: boolean } {
  const sign = isDescending ? -1 : 1
  const sortKey = ({ timeMs }: Match): number => sign * timeMs!
  const idOf = memoize(({ entry }: Match) => recordIdOf(chart, entry))
  const cursorKey = after === null ? -Infinity : sign * Number(after.timeMs)
  const afterCursor = matches.filter((match) =>
    sortKey(match) === cursorKey
      ? compareBytes(idOf(match), after!.record) > 0
      : sortKey(match) > cursorKey,
  )
  // Plain numbers sort fast, and only the few matches up to the bound then need their ids.
  const sortedKeys = Float64Array.from(afterCursor.map(sortKey)).sort()
  const bound = sortedKeys[count - 1] ?? Infinity
  const withinBound = afterCursor.filter((match) => sortKey(match) <= bound)
  withinBound.sort((a, b) => sortKey(a) - sortKey(b) || compareBytes(idOf(a), idOf(b)))
  return { first: withinBound.slice(0, count), hasMore: afterCursor.length > count }
}

/**
 * Returns a function that names an entry's group by all that a verdict on it depends on: its flags,
 * the kinds of label that its importer looked for, and which of the consents' tags it has.
 */
export function labelGrouper(tags: readonly Uint8Array[]): (entry: ChartEntry) => string {
  const numberByTag = new Map(tags.map((tag, number) => [bytesToText(tag), number]))
  const tagNumbersOf = memoize((labels: PackLabels) =>
    labels.tags.map((tag) => numberByTag.get(bytesToText(tag))),
  )
  return (entry) => {
    let groupKey = `${flagsOf(entry)} ${outlineOfPack(entry.labels).kinds}`
    if (numberByTag.size === 0) return groupKey
    const tagNumbers = tagNumbersOf(entry.labels)
    for (const index of entry.labels.indexes[entry.at]!)
      if (tagNumbers[index] !== undefined) groupKey += ` ${tagNumbers[index]}`
    return groupKey
  }
}

/** Counts the matches of each group of like labels, and names one sample of it. */
function countAlike(
  chart: Subject,
  matches: Iterable<Match>,
  tags: readonly Uint8Array[],
): RankedRecords['groups'] {
  const groupOf = labelGrouper(tags)
  const groups = new Map<string, { readonly sample: Uint8Array; count: number }>()
  for (const { entry } of matches) {
    const groupKey = groupOf(entry)
    const group = groups.get(groupKey)
    if (group === undefined) groups.set(groupKey, { sample: recordIdOf(chart, entry), count: 1 })
    else group.count++
  }
  return [...groups.values()]
}

/**
 * Finds the entries of a chart that the reader of a question may open.
 *
 * The node gives every verdict. Where it says that labels alone decide, one sample stands for each
 * group of entries with like labels (ADR 0171).
 */
import { toHex, fromHex } from '../../primitives/bytes.ts'
import { newestOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { marksOf } from '../../primitives/calls/charts/link-tags.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'
import type { RpcParams, RpcResult } from '../../primitives/rpc-types.ts'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { labelGrouper } from '../candidates/rank.ts'

/** The entries of one call. The node's main thread does nothing else while it judges them. */
const BATCH = 512
/** After so many attempts with samples, every entry is judged. */
const ATTEMPTS = 3

/** Calls `keeper_judge` for one question. */
export type Judge = (
  asked: Pick<RpcParams<'keeper_judge'>, 'revision' | 'entries'>,
) => Promise<RpcResult<'keeper_judge'>>

/** What the node has told about which entries are alike. All are in hex. */
interface Likeness {
  readonly tags: Set<string>
  readonly changed: Set<string>
}

/** Groups the entries that one sample can stand for. Each other entry is a group by itself. */
function groupsOf(entries: readonly ChartEntry[], { tags, changed }: Likeness): ChartEntry[][] {
  const labelsOf = labelGrouper([...tags].map((tag) => fromHex(tag)))
  const standsAlone = (entry: ChartEntry): boolean =>
    entry.state !== 'live' ||
    newestOf(entry) !== entry ||
    marksOf(entry) !== undefined ||
    (changed.size > 0 && changed.has(toHex(entry.key)))
  return [...groupBy(entries, (entry) => (standsAlone(entry) ? entry : labelsOf(entry))).values()]
}

/** Adds the values to the set, and tells whether any was new. */
function addAll(known: Set<string>, values: readonly string[]): boolean {
  const { size } = known
  for (const value of values) known.add(value)
  return known.size > size
}

/** Returns those of a log's entries that the reader may open, in their order. */
export async function permittedEntries(
  judge: Judge,
  { chart, head: { revision } }: Pick<ChartLog, 'chart' | 'head'>,
  entries: readonly ChartEntry[],
): Promise<ChartEntry[]> {
  let likeness: Likeness | undefined = { tags: new Set(), changed: new Set() }

  /** Judges each group by its first entry. Undefined if the node's news may split a group. */
  async function openAmong(groups: readonly ChartEntry[][]): Promise<Set<ChartEntry> | undefined> {
    const permitted = new Set<ChartEntry>()
    for (let from = 0; from < groups.length; from += BATCH) {
      const batch = groups.slice(from, from + BATCH)
      const samples = batch.map(([sample]) => ({
        record: toHex(recordIdOf(chart, sample!)),
        version: sample!.version,
      }))
      const { open, alike } = await judge({ revision, entries: samples })
      if (likeness !== undefined && batch.some(({ length }) => length > 1)) {
        if (alike === null) return (likeness = undefined)
        const news = [addAll(likeness.tags, alike.tags), addAll(likeness.changed, alike.changed)]
        if (news.includes(true)) return undefined
      }
      for (const entry of batch.filter((_, at) => open[at]).flat()) permitted.add(entry)
    }
    return permitted
  }

  for (let attempt = 0; ; attempt++) {
    if (attempt === ATTEMPTS) likeness = undefined
    const groups = likeness ? groupsOf(entries, likeness) : entries.map((entry) => [entry])
    // The large groups go first, so that an attempt fails before the single entries are judged.
    const permitted = await openAmong(groups.sort((a, b) => b.length - a.length))
    if (permitted !== undefined) return entries.filter((entry) => permitted.has(entry))
  }
}

/**
 * Finds the entries of a chart that the reader of a question may open.
 *
 * The node gives every verdict. Where it says that labels alone decide, one sample stands for each
 * group of entries with like labels (ADR 0171). An entry with link marks, and every entry in an
 * emergency, is permitted only on a verdict of its own. At an emergency's first step, the entries
 * without the emergency flag are all closed, and are not asked about.
 */
import { bytesToText, fromHex, toHex } from '../../primitives/bytes.ts'
import { flagsOf, newestOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import type { RpcParams, RpcResult } from '../../primitives/rpc-types.ts'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { hasMarks } from '../candidates/pack-outline.ts'
import { labelGrouper } from '../candidates/rank.ts'

/** The entries of one call. The node's main thread does nothing else while it judges them. */
const BATCH = 512
/** After so many spoiled attempts, every entry is judged. */
const ATTEMPTS = 3

/** Calls `keeper_judge` for one question. */
export type Judge = (
  asked: Pick<RpcParams<'keeper_judge'>, 'revision' | 'entries'>,
) => Promise<RpcResult<'keeper_judge'>>

/** What the node has told about which entries need no verdict of their own. */
type Alike = RpcResult<'keeper_judge'>['alike']

/** Whether groups that were made under `used` are still right under `told`. */
function covers(used: Alike, told: Alike): boolean {
  if (!used?.tags || !told?.tags) return false
  return isSubset(told.tags, used.tags) && isSubset(told.changed, used.changed)
}

function isSubset(values: readonly string[], others: readonly string[]): boolean {
  const known = new Set(others)
  return values.every((value) => known.has(value))
}

/** Entries by their place in the list that was given. */
interface Grouping {
  /** The first entry of each group is its sample. */
  readonly groups: number[][]
  /** These each need a verdict. An entry that is in neither list is closed. */
  readonly singles: number[]
}

function groupsOf(entries: readonly ChartEntry[], alike: Alike): Grouping {
  if (alike === null) return { groups: [], singles: [...entries.keys()] }
  const labelsOf = alike.tags && labelGrouper(alike.tags.map((tag) => fromHex(tag)))
  const changed = new Set(alike.changed.map((key) => bytesToText(fromHex(key))))
  const isFlagged = memoize((flags: number) => decodeFlags(flags).summary)
  const canStandIn = (entry: ChartEntry): boolean =>
    entry.state === 'live' && newestOf(entry) === entry && !hasMarks(entry)
  const groups = new Map<string, number[]>()
  const singles: number[] = []
  for (const [at, entry] of entries.entries()) {
    const hasChanged = changed.size > 0 && changed.has(bytesToText(entry.key))
    if (alike.needsFlag && !hasChanged && !isFlagged(flagsOf(entry))) continue
    if (labelsOf === null || hasChanged || !canStandIn(entry)) {
      singles.push(at)
      continue
    }
    const labels = labelsOf(entry)
    const group = groups.get(labels)
    if (group === undefined) groups.set(labels, [at])
    else group.push(at)
  }
  return { groups: [...groups.values()], singles }
}

/** Returns those of a log's entries that the reader may open, in their order. */
export async function permittedEntries(
  judge: Judge,
  { chart, head: { revision } }: Pick<ChartLog, 'chart' | 'head'>,
  entries: readonly ChartEntry[],
): Promise<ChartEntry[]> {
  if (entries.length === 0) return []
  const ask = (places: readonly number[]): ReturnType<Judge> => {
    const versions = places.map((at) => ({
      record: toHex(recordIdOf(chart, entries[at]!)),
      version: entries[at]!.version,
    }))
    return judge({ revision, entries: versions })
  }

  /** Judges the samples. Returns the node's news instead if they may split a group. */
  async function openInGroups(
    groups: readonly number[][],
    used: Alike,
  ): Promise<{ readonly open: number[] } | { readonly told: Alike }> {
    const openGroups: number[][] = []
    for (let from = 0; from < groups.length; from += BATCH) {
      const batch = groups.slice(from, from + BATCH)
      const { open, alike } = await ask(batch.map(([sample]) => sample!))
      if (!covers(used, alike)) return { told: alike }
      openGroups.push(...batch.filter((_, at) => open[at]))
    }
    return { open: openGroups.flat() }
  }

  const isOpen = new Uint8Array(entries.length)
  // A call about no entry tells how to group, which spares a first attempt on a guess.
  let { alike } = await ask([])
  for (let attempt = 1; ; attempt++) {
    const { groups, singles } = groupsOf(entries, alike)
    const outcome = await openInGroups(groups, alike)
    if ('told' in outcome) {
      alike = attempt < ATTEMPTS ? outcome.told : null
      continue
    }
    for (const at of outcome.open) isOpen[at] = 1
    for (let from = 0; from < singles.length; from += BATCH) {
      const batch = singles.slice(from, from + BATCH)
      const { open } = await ask(batch)
      for (const at of batch.filter((_, place) => open[place])) isOpen[at] = 1
    }
    return entries.filter((_, at) => isOpen[at] === 1)
  }
}

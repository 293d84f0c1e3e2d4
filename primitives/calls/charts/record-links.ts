/**
 * Follows the links between entries: from an original to the records that were made from it, and
 * from a file or a drug to the records that cite it. The contracts, the custodian and the patient's
 * preview of an erasure all use this, so they agree on what goes with what.
 */
import { bisect } from '../../collections/bisect.ts'
import { bytesToText, equalBytes } from '../../bytes.ts'
import { flagsOf } from './chart-log.ts'
import type { Chart, ChartEntry, PackChange } from './chart-log.ts'
import type { Labelled } from '../directives/condition-bits.ts'
import { isLinkTag, marksOf, originalMark, tagsIn } from './link-tags.ts'
import { isInternal } from './pack-labels.ts'

/** One account's chart at one state. */
export interface LinkedChart {
  readonly subject: Uint8Array
  /** The last version of a record up to a position of the log, or else its first. */
  versionAt(key: Uint8Array, position: number): ChartEntry | undefined
  /** The versions that have a citation tag, or were stored with it. Later ones come first. */
  citing(tag: Uint8Array): Iterable<ChartEntry>
}

export interface Linked {
  readonly chart: LinkedChart
  readonly entry: ChartEntry
}

/** The charts of the accounts that are merged with a chart's. It is called only when needed. */
export type MergedCharts = (chart: LinkedChart) => Iterable<LinkedChart>

/** Receives the cost units of work other than reads. It may throw to stop the work. */
export type Charge = (units: number) => void

/** The cost of looking something up in memory. Part of consensus. */
export const STEP_COST = 16

/** The cost of looking at an entry's labels. Part of consensus. */
export const costOfLabels = ({ labels, at }: Labelled): number =>
  STEP_COST + labels.indexes[at]!.length

/** The labels with which a version was stored. No later call changes them. */
export function storedLabels(entry: ChartEntry): Labelled {
  const { labels, slots } = entry.pack
  return entry.labels === labels ? entry : { labels, at: slots.indexOf(entry.slot) }
}

export const hasTag = (labelled: Labelled, tag: Uint8Array): boolean =>
  tagsIn(labelled).some((each) => equalBytes(each, tag))

const keysByPack = new WeakMap<PackChange, ReadonlySet<string>>()

/** Comparing a tag with this many keys is cheaper than making text of it. */
const FEW_KEYS = 8

/** Returns a test of whether a tag is the key of an entry of the pack. */
function keyTestFor(pack: PackChange): (tag: Uint8Array) => boolean {
  const { keys } = pack.labels
  if (keys.length <= FEW_KEYS) {
    // V8 walks the copy faster than the frozen list.
    const few = [...keys]
    return (tag) => few.some((key) => equalBytes(key, tag))
  }
  if (!keysByPack.has(pack)) keysByPack.set(pack, new Set(keys.map(bytesToText)))
  const names = keysByPack.get(pack)!
  return (tag) => names.has(bytesToText(tag))
}

function* withMerged(chart: LinkedChart, merged: MergedCharts): Generator<LinkedChart> {
  yield chart
  yield* merged(chart)
}

/**
 * The records that were made from an original, each in the version that it had then. A position
 * means nothing in another account, so a record there counts by its first version. The result is
 * shorter than `madeCount` if the labels had no room for all, or an account was unmerged.
 */
export function* madeFrom(
  { chart: own, entry: original }: Linked,
  merged: MergedCharts,
  labelled: Labelled = original,
): Generator<Linked> {
  let left = marksOf(labelled)?.madeCount ?? 0
  if (left === 0) return
  // A key looks like any other tag. Most are in the original's pack, which spares trying the rest.
  const isNear = keyTestFor(original.pack)
  const near: Uint8Array[] = []
  const far: Uint8Array[] = []
  for (const tag of tagsIn(labelled)) if (!isLinkTag(tag)) (isNear(tag) ? near : far).push(tag)
  const untried = new Set([...near, ...far])
  for (const chart of withMerged(own, merged)) {
    for (const key of untried) {
      const entry = chart.versionAt(key, chart === own ? original.position : -1)
      if (entry === undefined) continue
      untried.delete(key)
      yield { chart, entry }
      if (--left === 0) return
    }
  }
}

/** The versions that cite a file or a drug, in any state. */
export function* citersOf(
  { chart: own, entry: file }: Linked,
  merged: MergedCharts,
): Generator<Linked> {
  const tags = marksOf(file)?.citedBy ?? []
  for (const chart of tags.length === 0 ? [] : withMerged(own, merged)) {
    for (const tag of tags) {
      for (const entry of chart.citing(tag)) if (!isInternal(flagsOf(entry))) yield { chart, entry }
    }
  }
}

/**
 * Why a record goes with records that are erased: it is an original of one, or a file or drug that
 * only such records cite. `stored` means that every version came with that link. The operator
 * key can add a link to any record, so one that was `added` proves nothing.
 */
export type Leftover = 'stored' | 'added'

/** `history` has all versions of a record. Undefined if it stays, or is erased already. */
export function leftoverOf(
  chart: LinkedChart,
  history: readonly ChartEntry[],
  merged: MergedCharts,
  isErased = (entry: ChartEntry): boolean => entry.state === 'erased',
): Leftover | undefined {
  const kept = history.filter((entry) => !isErased(entry))
  if (kept.length === 0) return undefined
  const isLost = (made: Linked): boolean => {
    // In another account, the original may belong to a version that came after the erasure.
    const entry = made.chart === chart ? made.entry : made.entry.history.at(-1)!
    return isErased(entry) && !isInternal(flagsOf(entry))
  }
  const wasStoredWithErased = (entry: ChartEntry): boolean => {
    const labels = storedLabels(entry)
    const made = [...madeFrom({ chart, entry }, merged, labels)]
    const keys = made.map((each) => each.entry.key)
    return made.some(isLost) && hasTag(labels, originalMark(marksOf(labels)!.madeCount, keys))
  }
  // The versions in format 1 that it continues were stored without links.
  const asStored = kept[0]!.original === undefined ? 'stored' : 'added'
  if (kept.every(wasStoredWithErased)) return asStored
  for (const entry of kept) {
    for (const made of madeFrom({ chart, entry }, merged)) if (isLost(made)) return 'added'
  }

  // New labels must not hide a citer, so the stored ones count too.
  const stored = kept.map((entry) => marksOf(storedLabels(entry))?.citedBy ?? [])
  const present = marksOf(kept.at(-1)!)?.citedBy ?? []
  const tags = new Map([...present, ...stored.flat()].map((tag) => [bytesToText(tag), tag]))
  const proven = new Set<string>()
  let isCited = false
  for (const each of present.length === 0 ? [] : withMerged(chart, merged)) {
    for (const [name, tag] of tags) {
      for (const entry of each.citing(tag)) {
        if (isInternal(flagsOf(entry))) continue
        if (!isErased(entry)) return undefined
        isCited = true
        if (hasTag(storedLabels(entry), tag)) proven.add(name)
      }
    }
  }
  if (!isCited) return undefined
  const isProven = stored.every((own) => own.some((tag) => proven.has(bytesToText(tag))))
  return isProven ? asStored : 'added'
}

/** For a folded log. Make a new one when the log has grown. */
export function linkedFold({ subject, entries, histories }: Chart): LinkedChart {
  let byCitation: Map<string, ChartEntry[]> | undefined
  return {
    subject,
    versionAt(key, position) {
      const history = histories.get(bytesToText(key)) ?? []
      const later = bisect(history.length, (at) => history[at]!.position > position)
      return history[Math.max(0, later - 1)]
    },
    citing: (tag) => (byCitation ??= citationsIn(entries)).get(bytesToText(tag)) ?? [],
  }
}

/** Charges for each question and each answer, also where the chart reads nothing for them. */
export const metered = (chart: LinkedChart, charge: Charge): LinkedChart => ({
  subject: chart.subject,
  versionAt(key, position) {
    charge(STEP_COST)
    return chart.versionAt(key, position)
  },
  *citing(tag) {
    charge(STEP_COST)
    for (const entry of chart.citing(tag)) {
      charge(costOfLabels(entry) + costOfLabels(storedLabels(entry)))
      yield entry
    }
  },
})

function citationsIn(entries: readonly ChartEntry[]): Map<string, ChartEntry[]> {
  const found = new Map<string, ChartEntry[]>()
  for (const entry of entries.toReversed()) {
    const stored = storedLabels(entry)
    for (const tag of stored === entry ? tagsIn(entry) : [...tagsIn(entry), ...tagsIn(stored)]) {
      if (!isLinkTag(tag, 'citation')) continue
      const citers = found.get(bytesToText(tag)) ?? []
      if (citers.at(-1) !== entry) citers.push(entry)
      found.set(bytesToText(tag), citers)
    }
  }
  return found
}

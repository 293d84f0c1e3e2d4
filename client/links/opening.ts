/**
 * Predicts what the links leave open to a reader (docs/reference/spec/links.md). It only informs
 * the patient: `contracts/access/link-judge.ts` decides, and the tests compare the two.
 */
import { toHex } from '../../primitives/bytes.ts'
import { newestOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { marksOf } from '../../primitives/calls/charts/link-tags.ts'
import { citersOf, linkedFold, madeFrom } from '../../primitives/calls/charts/record-links.ts'
import type {
  Linked,
  LinkedChart,
  MergedCharts,
} from '../../primitives/calls/charts/record-links.ts'

export const mergedAmong =
  (charts: readonly LinkedChart[]): MergedCharts =>
  (own) =>
    charts.filter((each) => each !== own)

export const isLive = ({ entry }: Linked): boolean => entry.state === 'live'

/**
 * `isAllowed` judges one version by its own state and labels. The patient also opens a file that
 * nothing cites, and an original whose records are not all found.
 */
export function openingFor(
  reader: 'patient' | 'other',
  merged: MergedCharts,
  isAllowed: (version: Linked) => boolean,
): (version: Linked) => boolean {
  const known = new Map<ChartEntry, boolean>()

  function linksAllow(version: Linked): boolean {
    const marks = marksOf(version.entry)
    if (marks === undefined) return true
    const made = [...madeFrom(version, merged)]
    const citers = [...citersOf(version, merged)]
    const isLoose = made.length < marks.madeCount || (marks.needsCiter && citers.length === 0)
    if (isLoose && reader !== 'patient') return false
    return made.every(opens) && (citers.length === 0 || citers.some(opens))
  }

  function opens({ chart, entry }: Linked): boolean {
    if (!known.has(entry)) {
      // This answers for an entry that depends on itself.
      known.set(entry, false)
      const versions = [...new Set([entry, newestOf(entry)])].map((each) => ({
        chart,
        entry: each,
      }))
      known.set(entry, versions.every(isAllowed) && versions.every(linksAllow))
    }
    return known.get(entry)!
  }
  return opens
}

/** The ids, in hex, of live records that their links close even to the patient. */
export function closedByLinks(charts: readonly Chart[]): Set<string> {
  const views = charts.map(linkedFold)
  const opens = openingFor('patient', mergedAmong(views), isLive)
  const closed = views.flatMap((chart, at) =>
    charts[at]!.entries.filter((entry) => entry === newestOf(entry) && entry.state === 'live')
      .filter((entry) => !opens({ chart, entry }))
      .map((entry) => toHex(recordIdOf(chart, entry))),
  )
  return new Set(closed)
}

/** Works out from the logs of a patient's accounts what goes with some records, and what stays. */
import { historyOf, newestOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { marksOf } from '../../primitives/calls/charts/link-tags.ts'
import { citersOf, leftoverOf, linkedFold } from '../../primitives/calls/charts/record-links.ts'
import { madeFrom, storedLabels } from '../../primitives/calls/charts/record-links.ts'
import type { Linked, LinkedChart } from '../../primitives/calls/charts/record-links.ts'
import { isLive, mergedAmong, openingFor } from './opening.ts'

export interface LinkedRecord {
  readonly subject: Uint8Array
  readonly record: Uint8Array
  /** An `original` is a message or document that holds other records. A `record` is any other. */
  readonly kind: 'original' | 'file' | 'drug' | 'record'
}

/** No list has the named records themselves. */
export interface Consequences {
  /** What is destroyed with the records if they are erased. */
  readonly erased: readonly LinkedRecord[]
  /** What nobody can open any more because they are erased or withdrawn. */
  readonly closed: readonly LinkedRecord[]
  /** What stays open, although it was made from something that goes, cites it, or is cited by it. */
  readonly staying: readonly LinkedRecord[]
}

/** A record is known by the array of its versions, which they all share. */
type History = readonly ChartEntry[]

/** An original with one of its records, or a file or a drug with one of its citers. */
interface Link {
  readonly dependent: Linked
  readonly on: Linked
}

/**
 * The records are in the first of `charts`. If a merged account is missing (`isWhole` is false), it
 * may cite any file or drug, so none counts as having lost its last citer.
 */
export function consequencesOf(
  charts: readonly Chart[],
  records: readonly Uint8Array[],
  isWhole: boolean,
): Consequences {
  const views = charts
    .map(linkedFold)
    .map((each) => (isWhole ? each : { ...each, citing: () => [] }))
  const merged = mergedAmong(views)
  const links = [...linksIn(charts, views)]
  const linksOn = Map.groupBy(links, ({ on }): History => on.entry.history)
  const named = new Set(records.map((record) => historyOf(charts[0]!, record)))

  // Earlier erasures count too, because the custodian may not have destroyed their leftovers yet.
  const gone = new Set(named)
  const isErased = (entry: ChartEntry): boolean =>
    entry.state === 'erased' || gone.has(entry.history)
  const pending = links.filter(({ on }) => isErased(on.entry))
  for (const { dependent } of pending) {
    const { history } = dependent.entry
    if (leftoverOf(dependent.chart, history, merged, isErased) === undefined) continue
    gone.add(history)
    for (const link of linksOn.get(history) ?? []) pending.push(link)
  }

  // Only what depends on the named records is reported. The iteration also visits what it adds.
  const reached = new Set(named)
  for (const history of reached)
    for (const { dependent } of linksOn.get(history) ?? []) reached.add(dependent.entry.history)
  const isNamed = ({ entry }: Linked): boolean => named.has(entry.history)
  const affected = links
    .map(({ dependent }) => dependent)
    .filter((each) => reached.has(each.entry.history) && !isNamed(each))

  const goes = ({ entry }: Linked): boolean => gone.has(entry.history) && reached.has(entry.history)
  const neighbours = links
    .map(({ dependent, on }) => [dependent, on])
    .filter((ends) => ends.some(goes))
    .flat()
  // The named records count as open before, so the answer is the same once they are closed.
  const opensBefore = openingFor('patient', merged, (each) => isLive(each) || isNamed(each))
  const opensAfter = openingFor('patient', merged, (each) => isLive(each) && !isNamed(each))
  return {
    erased: recordsAmong(affected, goes),
    closed: recordsAmong(affected, (each) => opensBefore(each) && !opensAfter(each)),
    staying: recordsAmong(neighbours, (each) => !goes(each) && opensAfter(each)),
  }
}

function* linksIn(charts: readonly Chart[], views: readonly LinkedChart[]): Generator<Link> {
  const merged = mergedAmong(views)
  for (const [at, chart] of views.entries()) {
    for (const entry of charts[at]!.entries) {
      if (entry.state === 'erased') continue
      const dependent = { chart, entry }
      for (const labels of new Set([entry, storedLabels(entry)]))
        for (const on of madeFrom(dependent, merged, labels)) yield { dependent, on }
      if (entry === newestOf(entry))
        for (const on of citersOf(dependent, merged)) yield { dependent, on }
    }
  }
}

/** Each record once, if its newest version passes. */
function recordsAmong(
  versions: readonly Linked[],
  passes: (newest: Linked) => boolean,
): LinkedRecord[] {
  return [...new Map(versions.map(({ chart, entry }) => [newestOf(entry), chart]))]
    .filter(([entry, chart]) => passes({ chart, entry }))
    .map(([entry, chart]) => ({
      subject: chart.subject,
      record: recordIdOf(chart, entry),
      kind: kindOf(entry),
    }))
}

function kindOf(entry: ChartEntry): LinkedRecord['kind'] {
  const marks = marksOf(entry)
  if (marks === undefined) return 'record'
  if (marks.needsCiter) return 'file'
  return marks.citedBy.length > 0 ? 'drug' : 'original'
}

/**
 * Chooses the records of one account that a reader must open for the summary. They give the same
 * current lines, conflicts and IPS as all its records do, also beside another hospital's choice.
 * Only `past`, and the history in a line's `records`, are then incomplete.
 *
 * The records' traces give a shortlist, which does not grow with more of the same tests and drugs.
 * Only the shortlist is opened, and `chooser.ts` applies the summary's rules to it.
 */
import type { ReadOptions } from '../flags.ts'
import { compare } from '../json.ts'
import type { Entry } from '../links.ts'
import { Chooser, CLOCK_SLACK_MS, type Kind, type Steps } from './chooser.ts'
import { shortlistMedicines } from './medicine-series.ts'
import { findSharedCodes, groupSeries, shortlistResults } from './result-series.ts'
import type { Shortlist } from './series.ts'
import { TraceGraph } from './trace-graph.ts'
import type { Trace, Traced } from './trace.ts'

export interface Evidence<T> {
  /** In the order of the given records. */
  readonly records: T[]
  /** The shortlist, of which `records` are a part. It has every record that one of its records may cite. */
  readonly opened: readonly Entry[]
  /** Whether a record cites one that is not among the given ones. */
  readonly citesOthers: boolean
  /** The kinds of which the whole sample was taken, because the first choice gave other lines. Nearly always none. */
  readonly widened: readonly Kind[]
}

/** As `Steps`, but a step may name records that the caller must open before the next. */
export type OpeningSteps<T, Result> = Generator<readonly T[] | undefined, Result, undefined>

/** Finds the records to open first. Those in `lasting` are chosen whatever their age. */
function* shortlist<T extends Traced>(
  all: readonly T[],
  graph: TraceGraph<T>,
  nowMs: number,
): Steps<Shortlist<T> & { readonly lasting: readonly T[] }> {
  const withRole = (role: Trace['role']): T[] => all.filter(({ trace }) => trace.role === role)
  const series = groupSeries(
    all.filter(({ trace }) => trace.result !== undefined),
    graph,
  )
  yield
  const lasting = [...withRole('lasting'), ...findSharedCodes(series)]
  const results = shortlistResults(series)
  yield
  const medicines = shortlistMedicines(
    all.filter(({ trace }) => trace.medicine !== undefined),
    graph,
    { fromMs: nowMs - CLOCK_SLACK_MS, untilMs: nowMs + CLOCK_SLACK_MS },
  )
  return {
    lasting,
    kept: [...lasting, ...withRole('unsure'), ...results.kept, ...medicines.kept],
    cut: [...results.cut, ...medicines.cut],
  }
}

/**
 * Chooses among the records of one account that a reader may open. `entryOf` gives a record that a step
 * has named. Its `record` must sort as the reader's does, because it decides between records of one instant.
 */
export function* chooseEvidence<T extends Traced>(
  records: readonly T[],
  entryOf: (record: T) => Entry,
  options: ReadOptions,
): OpeningSteps<T, Evidence<T>> {
  const all = records.filter(({ trace }) => trace.role !== 'unread')
  const graph = new TraceGraph(all)
  const citesOthers = all.some((each) => graph.citesOthers(each))
  yield
  const { lasting, kept, cut } = yield* shortlist(all, graph, options.nowMs)
  const listed = graph.complete(kept)
  yield [...listed]
  const inOrder = (some: Iterable<T>): Entry[] =>
    Array.from(some, entryOf).sort((a, b) => compare(a.record, b.record))
  const chooser = new Chooser(inOrder(listed), lasting.map(entryOf), options)
  const { entries, shown, widened } = yield* chooser.choose()
  const unending = cut.filter(({ oldestKept }) =>
    oldestKept.some((each) => shown.has(entryOf(each))),
  )
  const whole = graph.complete(unending.flatMap((each) => each.whole()))
  yield [...whole]
  const isChosen = (one: T): boolean =>
    whole.has(one) || (listed.has(one) && entries.has(entryOf(one)))
  const opened = inOrder(new Set([...listed, ...whole]))
  return { records: all.filter(isChosen), opened, citesOthers, widened }
}

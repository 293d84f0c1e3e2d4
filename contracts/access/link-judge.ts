/**
 * Applies the links between entries to one reader (ADR 0107). From protocol 4 on:
 *
 * - An original opens only if every record that was made from it opens.
 * - A file or a drug opens only if one of the records that cite it opens.
 * - From protocol 5 on, an earlier version that names other records opens only if they all open.
 *
 * A link never opens an entry that its own labels close. Whatever cannot be judged stays closed.
 */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import { newestOf, type Chart, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { marksOf, type Marks } from '../../primitives/calls/charts/link-tags.ts'
import {
  citersOf,
  costOfLabels,
  linkedFold,
  madeFrom,
  metered,
} from '../../primitives/calls/charts/record-links.ts'
import type { Linked, LinkedChart } from '../../primitives/calls/charts/record-links.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import { NAMES_PROTOCOL } from '../../primitives/protocol.ts'
import { versionLimits } from '../charts/tables.ts'
import { backlogBytes } from '../charts/volumes/advance.ts'
import { ChartIndex } from '../charts/volumes/chart-index.ts'
import { linkedIndex } from '../charts/volumes/citations.ts'
import { IndexedEntries, indexOfEntry } from '../charts/volumes/entries.ts'
import { mergeRowOf } from '../identity/merges/tables.ts'
import { NO_CONSENT, NOT_FOUND, RESTRICTED, type UseSources, type Verdict } from './verdict.ts'

/** In cost units. Part of consensus. */
const WORK = {
  /** What one decision may spend on links. The rest of a block is for the entries themselves. */
  max: 1_500_000,
  /** Beyond that, for files and small originals, so that large documents cannot crowd them out. */
  reserve: 300_000,
  /** For reading the consents of a merged account. */
  account: 50_000,
} as const

/** A document may list a letter that cites a file. Nothing real is nested deeper than this. */
const DEPTH_MAX = 6

/** The records of an original that may use the reserve. */
const SMALL_ORIGINAL_MAX = 100

/** These readers keep the chart, so they also open a file that no record cites yet. */
const KEEPERS: readonly Verdict['cause'][] = ['own', 'representative', 'read-back']

/** One object, so that stopping builds no stack trace. */
const OUT_OF_WORK = new Error('the decision has done all the work on links that it may')

/** Judges the entries of an account by their own labels, on any ground. */
export type LabelJudge = (subject: Uint8Array) => (entry: ChartEntry) => Verdict

interface Outcome {
  /** Undefined if the links leave the entry open. */
  readonly closed: Verdict | undefined
  /** The entries because of which it is open. */
  readonly relied: readonly Linked[]
}

const UNLINKED: Outcome = { closed: undefined, relied: [] }
const closedBy = (closed: Verdict): Outcome => ({ closed, relied: [] })

/** It belongs to one decision. */
export class LinkJudge {
  readonly #sources: UseSources
  readonly #subject: Uint8Array
  readonly #judgeOf: (chart: LinkedChart) => ReturnType<LabelJudge>
  readonly #charts = new Map<string, LinkedChart>()
  readonly #outcomes = new Map<ChartEntry, Outcome>()
  readonly #marksOf = memoize<ChartEntry, Marks | undefined>(marksOf)
  readonly #accountsOf = memoize((subject: Uint8Array) =>
    mergeRowOf(this.#sources.reader, subject).group.map(({ account }) => account),
  )
  #work = 0
  #workMax: number = WORK.max

  constructor(sources: UseSources, subject: Uint8Array, byLabels: LabelJudge) {
    this.#sources = sources
    this.#subject = subject
    this.#judgeOf = memoize((chart) => {
      const judge = byLabels(chart.subject)
      return memoize((entry: ChartEntry): Verdict => {
        this.#charge(costOfLabels(entry) + costOfLabels(newestOf(entry)))
        return judge(entry)
      })
    })
  }

  /** Linked entries may stay closed from here on, so a page should end. Never true outside a block. */
  get isSpent(): boolean {
    return this.#work > WORK.max && this.#sources.isOutsideBlock !== true
  }

  /** Call it first if the entries come from a fold of the whole log, which is then not read again. */
  useFold(chart: Chart): void {
    this.#charts.set(bytesToText(this.#subject), metered(linkedFold(chart), this.#charge))
  }

  /** The verdict on an entry whose own labels give `verdict`. */
  limit(entry: ChartEntry, own: Verdict): Verdict {
    const verdict = entry === newestOf(entry) ? own : this.limitEarlier(entry, own)
    if (verdict.ground === undefined || !this.#isMarked(entry)) return verdict
    const isSmall = (this.#marksOf(entry)?.madeCount ?? 0) <= SMALL_ORIGINAL_MAX
    this.#workMax = WORK.max + (isSmall ? WORK.reserve : 0)
    try {
      const chart = this.#chartOf(this.#subject, indexOfEntry(entry))
      return this.#outcomeOf({ chart, entry }, verdict, 0).closed ?? verdict
    } catch (error) {
      if (error !== OUT_OF_WORK) throw error
      return NO_CONSENT
    }
  }

  /** The verdict on a version that is not its record's newest, in either format. */
  limitEarlier(earlier: Pick<ChartEntry, 'key' | 'version'>, own: Verdict): Verdict {
    const { reader, protocol } = this.#sources
    if (protocol < NAMES_PROTOCOL || own.ground === undefined) return own
    const limit = reader.get(versionLimits, this.#subject, earlier.key)
    if (limit === undefined || earlier.version > limit.upTo) return own
    this.#workMax = WORK.max + WORK.reserve
    try {
      for (const key of limit.named) {
        const named = this.#findNewest(key)
        if (named === undefined && own.cause === 'own') continue
        const verdict = named === undefined ? NO_CONSENT : this.#verdictOn(named, 0)
        if (verdict.ground === undefined) return verdict
      }
      return own
    } catch (error) {
      if (error !== OUT_OF_WORK) throw error
      return NO_CONSENT
    }
  }

  #findNewest(key: Uint8Array): Linked | undefined {
    const own = this.#chartOf(this.#subject)
    for (const charts of [[own], this.#merged(own)]) {
      for (const chart of charts) {
        const first = chart.versionAt(key, -1)
        if (first !== undefined) return { chart, entry: newestOf(first) }
      }
    }
    return undefined
  }

  /** The entries whose change may close an entry that `limit` has left open. */
  reliedOn(entry: ChartEntry): Linked[] {
    const outcome = this.#outcomes.get(entry)
    if (outcome === undefined) return []
    const found = new Set(outcome.relied)
    for (const each of found)
      for (const next of this.#outcomes.get(each.entry)?.relied ?? []) found.add(next)
    return [...found]
  }

  #isMarked(entry: ChartEntry): boolean {
    const newest = newestOf(entry)
    if (this.#marksOf(entry) !== undefined) return true
    return newest !== entry && this.#marksOf(newest) !== undefined
  }

  /** An older version must also pass under the links of the newest, as under its labels. */
  #outcomeOf({ chart, entry }: Linked, own: Verdict, depth: number): Outcome {
    const known = this.#outcomes.get(entry)
    if (known !== undefined) return known
    // This answers for an entry that depends on itself, and after the work has run out.
    this.#outcomes.set(entry, closedBy(NO_CONSENT))
    let outcome = UNLINKED
    for (const version of new Set([entry, newestOf(entry)])) {
      for (const rule of [this.#asOriginal, this.#asCited]) {
        if (outcome.closed !== undefined) break
        const { closed, relied } = rule.call(this, { chart, entry: version }, own, depth)
        outcome = { closed, relied: [...outcome.relied, ...relied] }
      }
    }
    this.#outcomes.set(entry, outcome)
    return outcome
  }

  #asOriginal(original: Linked, own: Verdict, depth: number): Outcome {
    const madeCount = this.#marksOf(original.entry)?.madeCount ?? 0
    if (madeCount === 0) return UNLINKED
    const relied: Linked[] = []
    for (const made of madeFrom(original, this.#merged)) {
      const verdict = this.#verdictOn(made, depth)
      if (verdict.ground === undefined) return closedBy(verdict)
      if (verdict.isOnlyAsCurrent) return closedBy(RESTRICTED)
      relied.push(made)
    }
    const isWhole = relied.length === madeCount
    // No label closes a record to the patient, so she needs no verdict on those that are not listed.
    return isWhole || own.cause === 'own' ? { closed: undefined, relied } : closedBy(NO_CONSENT)
  }

  #asCited(cited: Linked, own: Verdict, depth: number): Outcome {
    const marks = this.#marksOf(cited.entry)
    if (marks === undefined || marks.citedBy.length === 0) return UNLINKED
    let closed: Verdict | undefined
    for (const citer of citersOf(cited, this.#merged)) {
      const onCiter = this.#verdictOn(citer, depth)
      // A current medicine brings its drug with it, but no file.
      const verdict = onCiter.isOnlyAsCurrent && marks.needsCiter ? RESTRICTED : onCiter
      if (verdict.ground !== undefined) return { closed: undefined, relied: [citer] }
      if (closed === undefined || closed === NOT_FOUND) closed = verdict
    }
    if (closed !== undefined) return closedBy(closed)
    const isOpen = !marks.needsCiter || KEEPERS.includes(own.cause)
    return isOpen ? UNLINKED : closedBy(NO_CONSENT)
  }

  #verdictOn(linked: Linked, depth: number): Verdict {
    const verdict = this.#judgeOf(linked.chart)(linked.entry)
    if (verdict.ground === undefined) {
      // An explanation is for this account's owner, and must not name another account's consent.
      const isOwn = equalBytes(linked.chart.subject, this.#subject)
      return isOwn || verdict === NOT_FOUND ? verdict : NO_CONSENT
    }
    if (!this.#isMarked(linked.entry)) return verdict
    if (depth === DEPTH_MAX) return NO_CONSENT
    return this.#outcomeOf(linked, verdict, depth + 1).closed ?? verdict
  }

  readonly #merged = (chart: LinkedChart): Iterable<LinkedChart> => this.#chartsBeside(chart);

  *#chartsBeside({ subject }: LinkedChart): Generator<LinkedChart> {
    for (const account of this.#accountsOf(this.#subject))
      if (!equalBytes(account, subject)) yield this.#chartOf(account)
  }

  #chartOf(subject: Uint8Array, opened?: IndexedEntries): LinkedChart {
    const { reader } = this.#sources
    const name = bytesToText(subject)
    if (!this.#charts.has(name)) {
      if (opened === undefined) this.#spend(WORK.account + backlogBytes(reader, subject))
      const entries = opened ?? new IndexedEntries(new ChartIndex(reader, subject))
      this.#charts.set(name, linkedIndex(entries, { onRead: this.#spend, charge: this.#charge }))
    }
    return this.#charts.get(name)!
  }

  readonly #spend = (units: number): void => {
    this.#work += units
    if (this.isSpent && this.#work > this.#workMax) throw OUT_OF_WORK
  }

  readonly #charge = (units: number): void => {
    this.#sources.charge?.(units)
    this.#spend(units)
  }
}

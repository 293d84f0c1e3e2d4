/**
 * Proposes the records of a large chart that may fit a search (ADR 0123).
 *
 * The index holds only facts about versions, which never change. Each question reads the chart's log
 * at a linearizable state, and first opens the entries that the index lacks. An entry that does not
 * open is always proposed. So an old, damaged or missing index costs time, and never a candidate.
 *
 * A version's facts are its type, date, codes and identifiers (`facts.ts`), and a candidate is a
 * record whose facts may fit the question. Facts are saved in blocks of consecutive entries. A
 * checkpoint says that the saved blocks cover the whole chart at one revision.
 */
import { LRUCache } from 'lru-cache'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { CANDIDATE_LIMITS, candidatesAnswer } from '../../custodian-api/messages/candidates.ts'
import type { Candidate, Question } from '../../custodian-api/messages/candidates.ts'
import type { RankedRecords, Ranking } from '../../custodian-api/messages/ranking.ts'
import { Changes } from '../../host/changes.ts'
import { FULL_SPEED, gently } from '../../host/gently.ts'
import type { Task } from '../../host/tasks.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { ReadEntry } from '../../institution/charts/read-entries.ts'
import { buildCheckpoint, countSaved, proposeFromDisk, type CheckpointParts } from './checkpoint.ts'
import { BLOCK_ENTRIES, type Block } from './fact-store.ts'
import { extractFacts, isCandidate, mayBeServed, outlinerFor, type Facts } from './facts.ts'
import type { FactQuestion } from './facts.ts'
import { rank, type Match } from './rank.ts'

/** The facts in memory. Each takes about 1.2 kB. */
const CACHED_ENTRIES_MAX = 200_000
/** A question that has worked this long leaves the rest to the background, and gets no proposal. */
const WORK_MS_MAX = 4_000
/** A chart's entries that did not open are tried again no more often than this. */
const RETRY_MS = 30_000
const SCHEDULE = { firstMs: 1_000, intervalMs: 1_000, retryMs: 5_000 } as const

export interface CandidateParts extends CheckpointParts {
  readonly logOf: (subject: Uint8Array) => Promise<ChartLog>
  /** Opens entries, and leaves out those that do not open. */
  readonly read: (entries: readonly ChartEntry[]) => AsyncIterable<ReadEntry>
  readonly erasuresApplied: () => Promise<void>
}

/** One chart's index in memory. */
interface ChartIndex {
  readonly chart: Chart
  /** Parallel to the chart's first entries. Null for one that was not opened. */
  readonly facts: (Facts | null)[]
  /** The starts of the blocks that differ from those on disk. */
  readonly unsaved: Set<number>
  /** When the entries that did not open may be tried again, by `performance.now()`. */
  retryAtMs: number
}

/** A candidate with its facts, which are null if it did not open. */
export interface Indexed {
  readonly entry: ChartEntry
  readonly facts: Facts | null
}

interface Found {
  readonly log: ChartLog
  readonly matches: Match[]
}

const blockAt = ({ subject, entries }: Chart, start: number): Block => ({
  subject,
  start,
  entries: entries.slice(start, start + BLOCK_ENTRIES),
})

const candidatesFrom = (subject: Uint8Array, matches: readonly Match[]): Candidate[] =>
  matches.map(({ entry, outline }) => ({
    record: recordIdOf({ subject }, entry),
    version: entry.version,
    position: entry.position,
    outline,
  }))

/** Returns the candidates, or undefined if they are too many for an answer. */
function withinLimit(candidates: Candidate[] | undefined): Candidate[] | undefined {
  if (candidates === undefined || candidates.length > CANDIDATE_LIMITS.records) return undefined
  return candidates
}

/** An answer that leaves no candidate out. */
const unrankedAnswer = (revision: number, found: Candidate[] | undefined): RankedRecords => ({
  revision,
  candidates: candidatesAnswer.wrap(withinLimit(found)).value,
  first: [],
  hasMore: false,
  groups: [],
})

/** The answer that makes the caller list the whole chart. */
const noProposal = (): RankedRecords => unrankedAnswer(0, undefined)

export class CandidateIndex {
  readonly background: readonly Task[]
  readonly logOf: CandidateParts['logOf']
  readonly #services: CandidateParts
  readonly #lock = new KeyedLock()
  /**
   * The indexes in use, by subject. Each is boxed, because the cache takes a new size only with a
   * new value.
   */
  readonly #cachedIndexes = new LRUCache<string, { readonly chartIndex: ChartIndex }>({
    maxSize: CACHED_ENTRIES_MAX,
    sizeCalculation: ({ chartIndex }) =>
      Math.min(1 + chartIndex.chart.entries.length, CACHED_ENTRIES_MAX / 2),
  })
  readonly #changedCharts = new Set<string>()
  /** Charts that were only written to. Nobody waits for their facts in memory. */
  readonly #writtenCharts = new Set<string>()
  readonly #changes = new Changes()
  /** Facts that wait for their place in a chart's index. */
  #learnedFacts = new WeakMap<ChartEntry, Facts>()

  constructor(services: CandidateParts) {
    this.#services = services
    this.logOf = services.logOf
    const failure = 'the index of a large chart could not be updated'
    const pass = (): Promise<void> => this.catchUp()
    this.background = [{ schedule: SCHEDULE, failure, pass, changes: this.#changes }]
  }

  /** Has the chart indexed in the background, so that no question waits for that. */
  changed(subject: Uint8Array): void {
    this.#changedCharts.add(toHex(subject))
    this.#changes.notify()
  }

  /** Has a chart's new entries indexed in the background, without loading its earlier ones. */
  written(subject: Uint8Array): void {
    this.#writtenCharts.add(toHex(subject))
    this.#changes.notify()
  }

  /**
   * Returns a callback for entries that were opened for another purpose, so that the index need not
   * fetch them again. What the callback gets after an erasure is not used.
   */
  learner(subject: Uint8Array): (read: ReadEntry) => void {
    const learned = this.#learnedFacts
    return (read) => {
      learned.set(read.entry, extractFacts(subject, read))
    }
  }

  /**
   * Lists the records that may fit the question. Returns undefined if the caller must list the
   * whole chart: there are too many, the index is not ready, or the chart has lost records, which
   * only a listing reports.
   */
  async propose(subject: Uint8Array, question: Question): Promise<Candidate[] | undefined> {
    const isLoaded = this.#cachedIndexes.has(toHex(subject))
    const candidatesOnDisk = isLoaded
      ? undefined
      : await proposeFromDisk(this.#services, subject, question)
    if (candidatesOnDisk !== undefined) return withinLimit(candidatesOnDisk)
    const found = await this.#matchesInLog(subject, question)
    if (found === undefined) return undefined
    return withinLimit(candidatesFrom(subject, found.matches))
  }

  /** As `propose`, but it leaves out and counts the candidates that are not among the first. */
  async rank(subject: Uint8Array, question: Question, ranking: Ranking): Promise<RankedRecords> {
    const isLoaded = this.#cachedIndexes.has(toHex(subject))
    const checkpoint = isLoaded ? undefined : this.#services.store.checkpoint(subject)
    const candidatesOnDisk = checkpoint
      ? await proposeFromDisk(this.#services, subject, question)
      : undefined
    if (checkpoint && candidatesOnDisk) {
      // Only the log has the labels. It is loaded for the next question.
      this.changed(subject)
      return unrankedAnswer(checkpoint.revision, candidatesOnDisk)
    }
    const found = await this.#matchesInLog(subject, question)
    if (found === undefined) return noProposal()
    const { head, rows } = found.log
    // Labels that are newer than the revision must not form groups, so the answer is then unranked.
    if (rows.length !== head.revision)
      return unrankedAnswer(head.revision, candidatesFrom(subject, found.matches))
    const { listed, ...ranked } = rank({ subject }, found.matches, ranking)
    if (listed.length > CANDIDATE_LIMITS.records) return noProposal()
    return { ...unrankedAnswer(head.revision, candidatesFrom(subject, listed)), ...ranked }
  }

  /**
   * Finds the entries that may fit, for a caller that looks at the log's lost records itself.
   * Undefined if the index is not ready.
   */
  matches(subject: Uint8Array, question: FactQuestion): Promise<Found | undefined> {
    return this.#matchesInLog(subject, question, { despiteLosses: true })
  }

  /**
   * Updates the index and searches it. Undefined if the time runs out, or the chart has lost
   * records.
   */
  async #matchesInLog(
    subject: Uint8Array,
    question: FactQuestion,
    { despiteLosses = false } = {},
  ): Promise<Found | undefined> {
    const log = await this.#services.logOf(subject)
    if (log.lost !== undefined && !despiteLosses) return undefined
    const candidates = await this.candidatesIn(log)
    if (candidates === undefined) return undefined
    const outlineOf = outlinerFor(question)
    const matches: Match[] = []
    for (const { entry, facts } of candidates) {
      const outline = outlineOf(facts)
      if (outline !== undefined) matches.push({ entry, outline, timeMs: facts?.timeMs })
    }
    return { log, matches }
  }

  /** Updates the index, and lists all the log's candidates. Undefined if the time runs out. */
  async candidatesIn({ chart }: ChartLog): Promise<Indexed[] | undefined> {
    const deadline = performance.now() + WORK_MS_MAX
    const chartIndex = this.#getOrCreateIndex(chart)
    const { facts, unsaved } = chartIndex
    const pause = gently(this.#services.signal, FULL_SPEED)
    await this.#retryUnopened(chartIndex)
    // The log advances in place. It must not have replaced a version by one that is not indexed.
    const isBehind = (): boolean => facts.length < chart.entries.length
    while (isBehind() && performance.now() < deadline) await this.#extend(chartIndex).then(pause)
    if (isBehind() || unsaved.size > 0) this.changed(chart.subject)
    if (isBehind()) return undefined
    const candidates: Indexed[] = []
    for (const [at, entry] of chart.entries.entries())
      if (isCandidate(entry)) candidates.push({ entry, facts: facts[at]! })
    return candidates
  }

  /**
   * Deletes these charts' indexes. Call it once the erased records' keys are destroyed, so that
   * their facts cannot come back.
   */
  erase(subjects: readonly Uint8Array[]): void {
    for (const subject of subjects) this.#cachedIndexes.delete(toHex(subject))
    if (subjects.length > 0) this.#learnedFacts = new WeakMap()
    this.#services.store.destroy(subjects)
  }

  /** Indexes an inherited chart anew if it was indexed before its keys came, when nothing opened. */
  restored(subject: Uint8Array): void {
    if (this.#cachedIndexes.delete(toHex(subject))) this.changed(subject)
  }

  /** Indexes and saves the charts that have changed. One that fails waits for its next use. */
  async catchUp(): Promise<void> {
    for (const name of Array.from(this.#changedCharts)) await this.update(fromHex(name))
    for (const name of Array.from(this.#writtenCharts)) await this.#append(fromHex(name))
  }

  /** Adds a chart's new entries to its saved blocks, or else does all of `update`. */
  async #append(subject: Uint8Array): Promise<void> {
    const { store, logOf, erasuresApplied, signal } = this.#services
    const name = toHex(subject)
    const pause = gently(signal)
    await erasuresApplied()
    this.#writtenCharts.delete(name)
    // Any erasure replaces this map. What was read before it must not be saved.
    const learnedFacts = this.#learnedFacts
    const log = await logOf(subject)
    const { chart } = log
    const isLoaded = this.#cachedIndexes.peek(name)?.chartIndex.chart === chart
    const savedCount = isLoaded ? 0 : countSaved(log, store.checkpoint(subject))
    if (savedCount === 0 || log.head.erased) return this.#updateFrom(log)

    const end = chart.entries.length
    const facts = Array<Facts | null>(savedCount).fill(null)
    const tail: ChartIndex = { chart, facts, unsaved: new Set(), retryAtMs: 0 }
    while (facts.length < end && learnedFacts === this.#learnedFacts)
      await this.#extend(tail).then(pause)
    if (learnedFacts !== this.#learnedFacts) return this.written(subject)
    this.#save(tail)
    const checkpoint = buildCheckpoint(log, facts, savedCount)
    if (checkpoint) store.putCheckpoint(subject, checkpoint)
  }

  /** Indexes and saves one chart, at the pace of background work. */
  async update(subject: Uint8Array): Promise<void> {
    const { logOf, erasuresApplied } = this.#services
    await erasuresApplied()
    this.#changedCharts.delete(toHex(subject))
    await this.#updateFrom(await logOf(subject))
  }

  async #updateFrom(log: ChartLog): Promise<void> {
    const { store, signal } = this.#services
    const { chart, head } = log
    const { subject } = chart
    const name = toHex(subject)
    const pause = gently(signal)
    if (head.erased) return
    const chartIndex = this.#getOrCreateIndex(chart)
    const end = chart.entries.length
    // An erasure drops the chart from the cache. What was read before it must not be saved.
    while (this.#cachedIndexes.get(name)?.chartIndex === chartIndex) {
      this.#save(chartIndex)
      if (chartIndex.facts.length >= end) {
        const checkpoint = buildCheckpoint(log, chartIndex.facts)
        if (checkpoint) store.putCheckpoint(subject, checkpoint)
        return
      }
      await this.#extend(chartIndex).then(pause)
    }
  }

  close(): void {
    this.#services.store.close()
  }

  /** Returns the cached index of this very chart object, or caches an empty one. */
  #getOrCreateIndex(chart: Chart): ChartIndex {
    const name = toHex(chart.subject)
    const cachedIndex = this.#cachedIndexes.get(name)?.chartIndex
    const chartIndex: ChartIndex =
      cachedIndex?.chart === chart
        ? cachedIndex
        : { chart, facts: [], unsaved: new Set(), retryAtMs: 0 }
    this.#cachedIndexes.set(name, { chartIndex })
    return chartIndex
  }

  /**
   * Extends a chart's index to the end of the next block: from the disk, or else from the packs.
   */
  #extend({ chart, facts, unsaved }: ChartIndex): Promise<void> {
    const { store, read } = this.#services
    return this.#lock.run(toHex(chart.subject), async () => {
      // The last block may be partly indexed. Only a block that is begun anew is read from the
      // disk.
      const indexedInBlock = facts.length % BLOCK_ENTRIES
      const block = blockAt(chart, facts.length - indexedInBlock)
      const stored = indexedInBlock === 0 ? store.get(block) : []
      const entries = block.entries.slice(indexedInBlock)
      const knownFacts = entries.map((entry, at) => stored[at] ?? this.#learnedFacts.get(entry))
      const entriesToOpen = entries.filter((entry, at) => !knownFacts[at] && mayBeServed(entry))
      const opened = new Map<ChartEntry, Facts>()
      for await (const each of read(entriesToOpen))
        opened.set(each.entry, extractFacts(chart.subject, each))
      entries.forEach((entry, at) => {
        const foundFacts = knownFacts[at] ?? opened.get(entry)
        const entryFacts = entry.state === 'erased' || !foundFacts ? null : foundFacts
        if (entryFacts !== stored[at]) unsaved.add(block.start)
        this.#learnedFacts.delete(entry)
        facts.push(entryFacts)
      })
    })
  }

  /**
   * Tries again to open some of the candidates that have no facts. A vault may have been away for a
   * moment, and a chart with such a record gets no summary.
   */
  async #retryUnopened(chartIndex: ChartIndex): Promise<void> {
    const { chart, facts, unsaved } = chartIndex
    if (performance.now() < chartIndex.retryAtMs || !facts.includes(null)) return
    const places = new Map<ChartEntry, number>()
    for (const [at, each] of facts.entries())
      if (each === null && isCandidate(chart.entries[at]!)) places.set(chart.entries[at]!, at)
    if (places.size === 0) return
    chartIndex.retryAtMs = performance.now() + RETRY_MS
    for await (const read of this.#services.read([...places.keys()].slice(0, BLOCK_ENTRIES))) {
      const at = places.get(read.entry)!
      if (read.entry.state === 'erased') continue
      facts[at] = extractFacts(chart.subject, read)
      unsaved.add(at - (at % BLOCK_ENTRIES))
      // More may open, so the next question goes on.
      chartIndex.retryAtMs = 0
    }
  }

  /** Writes the index's unsaved blocks to disk, and takes them out of `unsaved`. */
  #save({ chart, facts, unsaved }: ChartIndex): void {
    for (const start of unsaved) {
      this.#services.store.put(blockAt(chart, start), facts.slice(start, start + BLOCK_ENTRIES))
      unsaved.delete(start)
    }
  }
}

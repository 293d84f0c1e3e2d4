/**
 * Names the records of a chart that a reader must open for its summary (`clinical/summary/evidence.ts`).
 *
 * A version never changes, so what was parsed is kept in memory, and never on disk. A choice is made
 * from only the entries that its reader may open, and serves again only for exactly those entries.
 */
import { LRUCache } from 'lru-cache'
import type { ReadOptions } from '../../clinical/flags.ts'
import { resourceOf, textAt } from '../../clinical/json.ts'
import type { Entry } from '../../clinical/links.ts'
import { markIfUnchecked } from '../../clinical/order-marks.ts'
import { chooseInSteps, type Steps } from '../../clinical/summary/evidence.ts'
import { isResult } from '../../clinical/summary/citations.ts'
import { outlineOf } from '../../clinical/summary/result-series.ts'
import { isSummarized } from '../../clinical/summary/summarize.ts'
import { loadUnits } from '../../clinical/units/load.ts'
import { FULL_SPEED, gently, type Pause } from '../../host/gently.ts'
import type { ReadEntry } from '../../institution/charts/read-entries.ts'
import { bytesToText, toHex } from '../../primitives/bytes.ts'
import { recordIdOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { CandidateParts } from './candidate-index.ts'
import { checkReferences } from './served-alike.ts'

/** The JSON of the records in memory, before it is parsed. A chart of 20,000 messages has about 135 MB. */
const CACHED_BYTES_MAX = 160 * 1024 * 1024
/** What a version counts for beside its JSON. */
const VERSION_BYTES = 64
/** A question that has waited this long gets no proposal, and its work goes on in the background. */
const WAIT_MS_MAX = 1_500
/** Further questions about one chart are not queued, so that readers cannot pile up work. */
const WAITING_MAX = 4
/** Work goes on in the background for only so many charts, because each holds its records in memory. */
const LATE_CHARTS_MAX = 4

/** A choice serves for this long, which is well within the difference of clocks that it allows for. */
const CHOICE_MS = 5 * 60_000
/** The choices kept for one chart, whose readers may see different parts of it. */
const CHOICES_MAX = 4

export interface SummaryParts extends Pick<CandidateParts, 'logOf' | 'read' | 'signal'> {
  /** Gets the error of work for which no question waits any more. */
  readonly onError: (error: unknown) => void
  readonly waitMsMax?: number
  readonly cachedBytesMax?: number
}

export interface SummaryQuestion {
  readonly nowMs: number
  /** The resource types that the reader will read. */
  readonly types: readonly string[] | null
}

export interface ChosenRecords {
  /** In the order of the permitted entries. */
  readonly entries: ChartEntry[]
  /** Whether a permitted record cites one that is not among them. */
  readonly citesOthers: boolean
}

interface Choice {
  readonly nowMs: number
  readonly among: readonly Entry[]
  /** Undefined if a gateway could read these records otherwise than the keeper does. */
  readonly chosen: ReadonlySet<Entry> | undefined
  readonly citesOthers: boolean
}

/** One chart's versions in memory. */
interface ParsedChart {
  /** By `versionKey`. Null for a record that the summary does not read. */
  readonly versions: Map<string, Entry | null>
  bytes: number
  /** Newest first. */
  choices: readonly Choice[]
}

/** A question that is being worked on, or waits for its turn. */
interface Job {
  readonly name: string
  isErased: boolean
  isLate: boolean
  /** It is late, and found no room in the background. What it has read stays in the cache. */
  isDropped: boolean
}

const hasEnded = ({ isErased, isDropped }: Job): boolean => isErased || isDropped

const answers = (choice: Choice, among: readonly Entry[], nowMs: number): boolean =>
  Math.abs(nowMs - choice.nowMs) <= CHOICE_MS &&
  choice.among.length === among.length &&
  choice.among.every((each, at) => each === among[at])

const versionKey = ({ key, version }: ChartEntry): string => `${version} ${bytesToText(key)}`

/** Whether a version's descriptor leaves it open that the summary reads it. A plain file is never read. */
const mayBeSummarized = ({ descriptor: { resourceType = '' } }: ReadEntry): boolean =>
  !/^(?:Binary|DocumentReference|Media|)$/.test(resourceType)

/** Parses a version as a reader does. Returns null if the summary does not read it. */
function parse(subject: Uint8Array, { entry, descriptor, bytes }: ReadEntry): Entry | null {
  const resource = bytes && resourceOf(bytes)
  if (!resource) return null
  const json = markIfUnchecked(resource, descriptor.writer)
  const record = toHex(recordIdOf({ subject }, entry))
  const parsed = { json, source: '', record, fullUrl: descriptor.fullUrl }
  if (!isSummarized(parsed)) return null
  // Here the work can pause after each record, which it could not do later.
  if (isResult(parsed)) outlineOf(json)
  return parsed
}

function* makeChoice(among: readonly Entry[], options: ReadOptions): Steps<Choice> {
  const { isAlike, citesOthers } = yield* checkReferences(among)
  const chosen = isAlike ? new Set((yield* chooseInSteps(among, options)).entries) : undefined
  return { nowMs: options.nowMs, among, chosen, citesOthers }
}

export class SummaryRecords {
  readonly logOf: SummaryParts['logOf']
  readonly #parts: SummaryParts
  readonly #lock = new KeyedLock()
  /** By subject. Each is boxed, because the cache takes a new size only with a new value. */
  readonly #charts: LRUCache<string, { readonly chart: ParsedChart }>
  readonly #jobs = new Set<Job>()

  constructor(parts: SummaryParts) {
    this.#parts = parts
    this.logOf = parts.logOf
    this.#charts = new LRUCache({
      maxSize: parts.cachedBytesMax ?? CACHED_BYTES_MAX,
      sizeCalculation: ({ chart }) => 1 + chart.bytes,
    })
  }

  /**
   * Chooses among a chart's live entries that the reader may open. Returns undefined if the reader
   * must list the chart: an entry did not open, the time ran out, the chart is too large to keep, or
   * a gateway could read it otherwise.
   */
  async choose(
    subject: Uint8Array,
    permitted: readonly ChartEntry[],
    question: SummaryQuestion,
  ): Promise<ChosenRecords | undefined> {
    const job = { name: toHex(subject), isErased: false, isLate: false, isDropped: false }
    if ([...this.#jobs].filter(({ name }) => name === job.name).length >= WAITING_MAX)
      return undefined
    this.#jobs.add(job)
    const work = this.#lock
      .run(job.name, () => this.#answer(job, subject, permitted, question))
      .finally(() => this.#jobs.delete(job))
    let timer: NodeJS.Timeout | undefined
    const timeout = new Promise<undefined>((resolve) => {
      timer = setTimeout(() => {
        job.isDropped = !this.#hasRoomInBackground(job.name)
        job.isLate = true
        work.catch((error: unknown) => this.#parts.signal.aborted || this.#parts.onError(error))
        resolve(undefined)
      }, this.#parts.waitMsMax ?? WAIT_MS_MAX)
    })
    return Promise.race([work, timeout]).finally(() => clearTimeout(timer))
  }

  /** Forgets these charts. Call it once the erased records' keys are destroyed, so that they cannot come back. */
  erase(subjects: readonly Uint8Array[]): void {
    const names = new Set(subjects.map((subject) => toHex(subject)))
    for (const name of names) this.#charts.delete(name)
    for (const job of this.#jobs) job.isErased ||= names.has(job.name)
  }

  #hasRoomInBackground(name: string): boolean {
    const late = [...this.#jobs].filter(({ isLate, isDropped }) => isLate && !isDropped)
    return new Set([name, ...late.map((job) => job.name)]).size <= LATE_CHARTS_MAX
  }

  async #answer(
    job: Job,
    subject: Uint8Array,
    permitted: readonly ChartEntry[],
    { nowMs, types }: SummaryQuestion,
  ): Promise<ChosenRecords | undefined> {
    const hurried = gently(this.#parts.signal, FULL_SPEED)
    const unhurried = gently(this.#parts.signal)
    const pause = (): Promise<void> => (job.isLate ? unhurried() : hurried())
    const chart = await this.#load(job, subject, permitted, pause)
    if (chart === undefined) return undefined
    const entryOf = new Map<Entry, ChartEntry>()
    for (const entry of permitted) {
      const parsed = chart.versions.get(versionKey(entry))
      if (parsed === undefined) return undefined
      if (parsed && (types?.includes(textAt(parsed.json, 'resourceType')) ?? true))
        entryOf.set(parsed, entry)
    }
    const among = [...entryOf.keys()]
    let choice = chart.choices.find((each) => answers(each, among, nowMs))
    const steps = makeChoice(among, { nowMs, convert: await loadUnits() })
    while (choice === undefined && !hasEnded(job)) {
      const step = steps.next()
      if (step.done) {
        choice = step.value
        chart.choices = [choice, ...chart.choices].slice(0, CHOICES_MAX)
      } else await pause()
    }
    if (hasEnded(job) || choice?.chosen === undefined) return undefined
    const { chosen, citesOthers } = choice
    const entries = among.filter((each) => chosen.has(each)).map((each) => entryOf.get(each)!)
    return { entries, citesOthers }
  }

  /** Opens the versions that the cache lacks. Returns undefined if the job has ended, or the chart is too large. */
  async #load(
    job: Job,
    subject: Uint8Array,
    entries: readonly ChartEntry[],
    pause: Pause,
  ): Promise<ParsedChart | undefined> {
    const chart = this.#charts.get(job.name)?.chart ?? {
      versions: new Map(),
      bytes: 0,
      choices: [],
    }
    const missing = entries.filter((entry) => !chart.versions.has(versionKey(entry)))
    try {
      for await (const read of missing.length > 0 ? this.#parts.read(missing) : []) {
        // A resource that is too large to read may be one that the summary needs.
        if (read.bytes === undefined && mayBeSummarized(read)) continue
        const parsed = parse(subject, read)
        chart.versions.set(versionKey(read.entry), parsed)
        chart.bytes += VERSION_BYTES + (parsed ? read.bytes!.length : 0)
        if (hasEnded(job) || chart.bytes >= this.#charts.maxSize) return undefined
        await pause()
      }
    } finally {
      // The cache drops a chart that is larger than itself.
      if (!job.isErased) this.#charts.set(job.name, { chart })
    }
    return chart
  }
}

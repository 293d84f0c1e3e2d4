/**
 * Names the records of a chart that a reader must open for its summary (`clinical/evidence/evidence.ts`).
 *
 * The index's traces say which records to open. A version never changes, so what was parsed is kept in
 * memory, and never on disk. A choice is made from only the records that its reader may open, and
 * serves again only for exactly those.
 */
import { LRUCache } from 'lru-cache'
import { chooseEvidence, type OpeningSteps } from '../../clinical/evidence/evidence.ts'
import type { Traced } from '../../clinical/evidence/trace.ts'
import type { ReadOptions } from '../../clinical/flags.ts'
import type { Entry } from '../../clinical/links.ts'
import { loadUnits } from '../../clinical/units/load.ts'
import { FULL_SPEED, gently, type Pause } from '../../host/gently.ts'
import { bytesToText, toHex } from '../../primitives/bytes.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { keeperWorkMs } from '../../privacy/keeper-messages.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { CandidateParts } from './candidate-index.ts'
import { parseVersion } from './facts.ts'
import { isServedAlike } from './served-alike.ts'

/** The JSON of the records in memory, before it is parsed. */
const CACHED_BYTES_MAX = 64 * 1024 * 1024
/** What a version counts for beside its JSON. */
const VERSION_BYTES = 64
/** What a choice counts for, for each record among which it was made. */
const AMONG_BYTES = 8
/** A reader waits this long. Her question then gets no proposal, and its work goes on in the background. */
const WAIT_MS_MAX = keeperWorkMs(false) + keeperWorkMs(true)
/** Further questions about one chart are not queued, so that readers cannot pile up work. */
const WAITING_MAX = 16
/** Work goes on in the background for only so many charts, because each holds its records in memory. */
const LATE_CHARTS_MAX = 4

/** A choice serves for this long, which is well within the difference of clocks that it allows for. */
const CHOICE_MS = 5 * 60_000
/** The choices kept for one chart, whose readers may see different parts of it. */
const CHOICES_MAX = 4

export interface SummaryParts extends Pick<CandidateParts, 'read' | 'signal'> {
  /** Gets the error of work for which no question waits any more. */
  readonly onError: (error: unknown) => void
  readonly waitMsMax?: number
  readonly cachedBytesMax?: number
}

/** A live entry that the reader may open. */
export interface TracedEntry extends Traced {
  readonly entry: ChartEntry
}

export interface ChosenRecords {
  /** In the order of the permitted entries. */
  readonly entries: ChartEntry[]
  /** Whether a permitted record cites one that is not among them. */
  readonly citesOthers: boolean
  /** False if a gateway could read these records otherwise than the keeper and the SDK do. */
  readonly isServedAlike: boolean
}

interface Choice {
  readonly nowMs: number
  readonly among: readonly ChartEntry[]
  readonly chosen: ChosenRecords
}

/** The versions of one chart that summaries have needed. */
interface ParsedChart {
  /** By `versionKey`. */
  readonly versions: Map<string, Entry>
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

const answers = (choice: Choice, among: readonly TracedEntry[], nowMs: number): boolean =>
  Math.abs(nowMs - choice.nowMs) <= CHOICE_MS &&
  choice.among.length === among.length &&
  choice.among.every((each, at) => each === among[at]!.entry)

const versionKey = ({ key, version }: ChartEntry): string => `${version} ${bytesToText(key)}`

function* makeChoice(
  among: readonly TracedEntry[],
  { versions }: ParsedChart,
  options: ReadOptions,
): OpeningSteps<TracedEntry, ChosenRecords> {
  const entryOf = ({ entry }: TracedEntry): Entry => versions.get(versionKey(entry))!
  const { records, opened, citesOthers } = yield* chooseEvidence(among, entryOf, options)
  const entries = records.map(({ entry }) => entry)
  return { entries, citesOthers, isServedAlike: yield* isServedAlike(opened) }
}

export class SummaryRecords {
  readonly #parts: SummaryParts
  readonly #lock = new KeyedLock()
  /** By subject. Each is boxed, because the cache takes a new size only with a new value. */
  readonly #charts: LRUCache<string, { readonly chart: ParsedChart }>
  readonly #jobs = new Set<Job>()

  constructor(parts: SummaryParts) {
    this.#parts = parts
    this.#charts = new LRUCache({
      maxSize: parts.cachedBytesMax ?? CACHED_BYTES_MAX,
      sizeCalculation: ({ chart: { bytes, choices } }) =>
        choices.reduce((sum, { among }) => sum + among.length * AMONG_BYTES, 1 + bytes),
    })
  }

  /**
   * Chooses among a chart's live entries that the reader may open. Returns undefined if the reader
   * must list the chart: an entry did not open, the time ran out, or the records are too large to keep.
   */
  async choose(
    subject: Uint8Array,
    permitted: readonly TracedEntry[],
    nowMs: number,
  ): Promise<ChosenRecords | undefined> {
    const job = { name: toHex(subject), isErased: false, isLate: false, isDropped: false }
    if ([...this.#jobs].filter(({ name }) => name === job.name).length >= WAITING_MAX)
      return undefined
    this.#jobs.add(job)
    const work = this.#lock
      .run(job.name, () => this.#answer(job, subject, permitted, nowMs))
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
    permitted: readonly TracedEntry[],
    nowMs: number,
  ): Promise<ChosenRecords | undefined> {
    const hurried = gently(this.#parts.signal, FULL_SPEED)
    const unhurried = gently(this.#parts.signal)
    const pause = (): Promise<void> => (job.isLate ? unhurried() : hurried())
    const chart = this.#charts.get(job.name)?.chart ?? {
      versions: new Map(),
      bytes: 0,
      choices: [],
    }
    const known = chart.choices.find((each) => answers(each, permitted, nowMs))
    if (known !== undefined) return job.isErased ? undefined : known.chosen
    try {
      const steps = makeChoice(permitted, chart, { nowMs, convert: await loadUnits() })
      while (!hasEnded(job)) {
        const { done, value } = steps.next()
        if (done) {
          const choice = { nowMs, among: permitted.map(({ entry }) => entry), chosen: value }
          chart.choices = [choice, ...chart.choices].slice(0, CHOICES_MAX)
          return value
        }
        if (value && !(await this.#open(job, subject, chart, value, pause))) return undefined
        await pause()
      }
      return undefined
    } finally {
      // The cache drops a chart that is larger than itself.
      if (!job.isErased) this.#charts.set(job.name, { chart })
    }
  }

  /** Opens the versions that the chart lacks. Returns false if it still lacks one, or has grown too large. */
  async #open(
    job: Job,
    subject: Uint8Array,
    chart: ParsedChart,
    wanted: readonly TracedEntry[],
    pause: Pause,
  ): Promise<boolean> {
    const isMissing = (entry: ChartEntry): boolean => !chart.versions.has(versionKey(entry))
    const missing = wanted.map(({ entry }) => entry).filter(isMissing)
    for await (const read of missing.length > 0 ? this.#parts.read(missing) : []) {
      chart.versions.set(versionKey(read.entry), parseVersion(subject, read))
      chart.bytes += VERSION_BYTES + (read.bytes?.length ?? 0)
      if (hasEnded(job) || chart.bytes >= this.#charts.maxSize) return false
      await pause()
    }
    return !missing.some(isMissing)
  }
}

/** Applies the summary's rules to a shortlist of one account's records, and chooses those that it needs. */
import { read, type RecordFacts } from '../facts.ts'
import type { ReadOptions } from '../flags.ts'
import { textOf } from '../json.ts'
import type { Entry } from '../links.ts'
import { indexRecords, selectEvidence } from '../summary/line-evidence.ts'
import { buildSummary, readAll } from '../summary/summarize.ts'
import { Citations, isResult } from './citations.ts'
import { latestResults } from './latest-results.ts'
import { describeMedicine, latestMedicines, type Described } from './like-medicines.ts'

/** Work that pauses between its steps, so that a server can answer others meanwhile. */
export type Steps<T> = Generator<undefined, T, undefined>

/** The choice also serves a reader whose clock is this much ahead or behind. */
export const CLOCK_SLACK_MS = 15 * 60_000
const RECORDS_PER_STEP = 64
/** A large sample is taken whole if the choice is over this share of it, since the check would cost more than it saves. */
const NEARLY_ALL = 0.8
const LARGE_SAMPLE = 1000

const typeOf = ({ json }: Entry): string => textOf(json?.['resourceType'])

const KINDS = {
  medicines: (entry: Entry) => /^Medication\w+$/.test(typeOf(entry)),
  results: isResult,
  cited: (entry: Entry) =>
    /^(?:Medication|Encounter|Specimen|Device|BodyStructure)$/.test(typeOf(entry)),
}
export type Kind = keyof typeof KINDS
/** Each is tried in turn. The last takes the whole sample. */
const WIDENINGS: readonly (readonly Kind[])[] = [
  [],
  ['medicines'],
  ['results'],
  ['medicines', 'results', 'cited'],
]

/** Some records, and what the summary makes of them. */
interface Trial {
  readonly chart: ReturnType<typeof readAll>
  /** The records that the IPS has as entries, and those behind the drugs that are no longer listed. */
  readonly shown: ReadonlySet<Entry>
  /** Equal for two trials with the same current lines, conflicts and entries. */
  readonly outcome: string
}

interface Choice extends Pick<Trial, 'shown'> {
  readonly entries: ReadonlySet<Entry>
  readonly widened: readonly Kind[]
}

/** Returns a `read` that reads each record once. It serves one time, and sets that have all that they cite. */
function readingOnce(): typeof read {
  const known = new Map<Entry, RecordFacts>()
  return (entry, links, options) => {
    if (!known.has(entry)) known.set(entry, read(entry, links, options))
    return known.get(entry)!
  }
}

export class Chooser {
  readonly #entries: readonly Entry[]
  readonly #lasting: readonly Entry[]
  readonly #byRecord: ReadonlyMap<string, Entry>
  readonly #citations: Citations<Entry>
  readonly #options: ReadOptions
  readonly #read = readingOnce()

  /** `entries` are in the summary's order. Those in `lasting` are chosen whatever their age. */
  constructor(entries: readonly Entry[], lasting: readonly Entry[], options: ReadOptions) {
    this.#entries = entries
    this.#lasting = lasting
    this.#byRecord = new Map(entries.map((each) => [each.record, each]))
    this.#citations = new Citations(entries)
    // What has just ended is then still current, as it is for a reader whose clock is behind.
    this.#options = { ...options, nowMs: options.nowMs - CLOCK_SLACK_MS }
  }

  #entriesOf(readings: Iterable<RecordFacts>): Entry[] {
    return Array.from(readings, ({ record }) => this.#byRecord.get(record)!)
  }

  *#try(records: Iterable<Entry>): Steps<Trial> {
    const chart = readAll([...records], this.#options, this.#read)
    yield
    const summary = buildSummary(chart, this.#options)
    yield
    const findRecords = indexRecords(chart.readings)
    const cited = this.#entriesOf(selectEvidence(summary, findRecords, this.#options.nowMs))
    const doses = summary.noLongerListed.flatMap(({ doseRecords = [] }) => findRecords(doseRecords))
    const lines = { ...summary, past: [] }
    const outcome = JSON.stringify(
      [lines, cited.map(({ record }) => record).sort()],
      (key, value: unknown) => (key === 'records' ? undefined : value),
    )
    return { chart, shown: new Set([...cited, ...this.#entriesOf(doses)]), outcome }
  }

  *#describe(
    medicines: readonly Entry[],
    nowMs: number,
    readOne: typeof read,
  ): Steps<Described<Entry>[]> {
    const options = { ...this.#options, nowMs }
    const reading = (entry: Entry): RecordFacts => readOne(entry, this.#citations.links, options)
    const described: Described<Entry>[] = []
    for (const entry of medicines) {
      described.push(describeMedicine(entry, this.#citations, reading, nowMs))
      if (described.length % RECORDS_PER_STEP === 0) yield
    }
    return described
  }

  /**
   * Chooses among the medicines, and again among those that may change for a reader whose clock is ahead.
   * `spare` has what a check of this choice should see besides: all that is not past, and all home lists.
   */
  *#chooseMedicines(): Steps<{ latest: Entry[]; spare: Entry[] }> {
    const { nowMs } = this.#options
    const described = yield* this.#describe(
      this.#entries.filter(KINDS.medicines),
      nowMs,
      this.#read,
    )
    const open = described.filter(({ isPast }) => !isPast).map(({ entry }) => entry)
    const later = yield* this.#describe(open, nowMs + 2 * CLOCK_SLACK_MS, readingOnce())
    const listed = described.filter(({ list }) => list !== '').map(({ entry }) => entry)
    const latest = [...latestMedicines(described), ...latestMedicines(later)]
    return { latest, spare: [...open, ...listed] }
  }

  /** Summarizes a generous sample, and chooses records that give the same outcome. */
  *choose(): Steps<Choice> {
    const { latest, spare } = yield* this.#chooseMedicines()
    const others = this.#entries.filter((each) => !KINDS.medicines(each))
    const sample = this.#citations.complete([...others, ...this.#lasting, ...latest, ...spare])
    const { chart, shown, outcome } = yield* this.#try(sample)
    // A visit may list a diagnosis that does not cite it.
    const visits = new Set(
      chart.readings.filter(({ kind }) => kind === 'conditions').map(({ visit }) => visit),
    )
    const first = [
      ...this.#lasting,
      ...latest,
      ...shown,
      ...this.#entriesOf(latestResults(chart.readings, chart.links)),
      ...this.#entries.filter(({ json }) => visits.has(json)),
    ]
    for (const widened of WIDENINGS.slice(0, -1)) {
      yield
      const whole = [...sample].filter((each) => widened.some((kind) => KINDS[kind](each)))
      const entries = this.#citations.complete([...first, ...whole])
      const isNearlyAll = sample.size > LARGE_SAMPLE && entries.size > sample.size * NEARLY_ALL
      if (isNearlyAll) return { entries: sample, shown, widened }
      if ((yield* this.#try(entries)).outcome === outcome) return { entries, shown, widened }
    }
    return { entries: sample, shown, widened: WIDENINGS.at(-1)! }
  }
}

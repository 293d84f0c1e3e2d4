/**
 * Chooses the records of one account that a reader must open for the summary. They give the same
 * current lines, conflicts and IPS as all its records do, also beside another hospital's choice.
 * Only `past`, and the history in a line's `records`, are then incomplete.
 */
import type { RecordFacts } from '../facts.ts'
import type { ReadOptions } from '../flags.ts'
import { compare, textOf } from '../json.ts'
import { summaryKindOf } from '../lasting-devices.ts'
import type { Entry } from '../links.ts'
import { Citations, isResult } from './citations.ts'
import { isDoubtedOrder } from '../summary/doubted-orders.ts'
import { describeMedicine, latestMedicines, type Described } from './like-medicines.ts'
import { indexRecords, selectEvidence } from '../summary/line-evidence.ts'
import {
  byMoment,
  findSharedCodes,
  groupSeries,
  latestResults,
  MOMENTS_SHOWN,
  outlineOf,
} from './result-series.ts'
import { buildSummary, isSummarized, readAll } from '../summary/summarize.ts'

export interface Evidence<T extends Entry> {
  readonly entries: T[]
  /** The kinds that were taken whole, because the first choice gave other lines. Nearly always none. */
  readonly widened: readonly Kind[]
}

/** Work that pauses between its steps, so that a server can answer others meanwhile. */
export type Steps<T> = Generator<undefined, T, undefined>

/** The choice also serves a reader whose clock is this much ahead or behind. */
const CLOCK_SLACK_MS = 15 * 60_000
const RECORDS_PER_STEP = 64

const typeOf = ({ json }: Entry): string => textOf(json?.['resourceType'])

const KINDS = {
  medicines: (entry: Entry) => /^Medication\w+$/.test(typeOf(entry)),
  results: isResult,
  cited: (entry: Entry) =>
    /^(?:Medication|Encounter|Specimen|Device|BodyStructure)$/.test(typeOf(entry)),
}
type Kind = keyof typeof KINDS
/** Each is tried in turn. The last takes every record. */
const WIDENINGS: readonly (readonly Kind[])[] = [
  [],
  ['medicines'],
  ['results'],
  ['medicines', 'results', 'cited'],
]

/**
 * Whether a record is chosen whatever its age. This holds for all allergies, problems and the like,
 * since an old one may end or refute what another hospital has as current.
 */
function isAlwaysChosen(entry: Entry): boolean {
  const { json = {} } = entry
  if (isResult(entry)) return outlineOf(json).isLasting
  if (KINDS.medicines(entry)) return isDoubtedOrder(json)
  return !KINDS.cited(entry) || summaryKindOf(json) !== undefined
}

/** Some records, and what the summary makes of them. */
interface Trial<T> {
  readonly chart: ReturnType<typeof readAll>
  /** The records that the IPS has as entries, and those behind the drugs that are no longer listed. */
  readonly shown: ReadonlySet<T>
  /** Equal for two trials with the same current lines, conflicts and entries. */
  readonly outcome: string
}

/** One account's records, which are chosen from in steps. */
class Chooser<T extends Entry> {
  readonly #entries: readonly T[]
  readonly #byRecord: ReadonlyMap<string, T>
  readonly #citations: Citations<T>
  readonly #options: ReadOptions

  constructor(entries: readonly T[], options: ReadOptions) {
    this.#entries = entries
    this.#byRecord = new Map(entries.map((each) => [each.record, each]))
    this.#citations = new Citations(entries)
    // What has just ended is then still current, as it is for a reader whose clock is behind.
    this.#options = { ...options, nowMs: options.nowMs - CLOCK_SLACK_MS }
  }

  #entriesOf(readings: Iterable<RecordFacts>): T[] {
    return Array.from(readings, ({ record }) => this.#byRecord.get(record)!)
  }

  *#try(records: Iterable<T>): Steps<Trial<T>> {
    const chart = readAll([...records], this.#options)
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

  /**
   * Summarizes `others`, all visits and the newest results of each series. If even the oldest of those
   * is shown, later results do not replace earlier ones, as with cultures, and the series is read whole.
   */
  *#tryAll(series: readonly T[][], others: readonly T[]): Steps<Trial<T>> {
    const moments = series.map(byMoment)
    const sample = this.#citations.complete([
      ...others,
      ...this.#entries.filter(({ json }) => json!['resourceType'] === 'Encounter'),
      ...moments.flatMap((all) => all.slice(0, MOMENTS_SHOWN).flat()),
    ])
    yield
    const trial = yield* this.#try(sample)
    const missing = moments
      .filter((all) => all[MOMENTS_SHOWN - 1]?.some((each) => trial.shown.has(each)))
      .flat(2)
      .filter((each) => !sample.has(each))
    if (missing.length === 0) return trial
    return yield* this.#try(new Set([...sample, ...this.#citations.complete(missing)]))
  }

  *#describe(medicines: readonly T[], nowMs: number): Steps<Described<T>[]> {
    const options = { ...this.#options, nowMs }
    const described: Described<T>[] = []
    for (const entry of medicines) {
      described.push(describeMedicine(entry, this.#citations, options))
      if (described.length % RECORDS_PER_STEP === 0) yield
    }
    return described
  }

  /** Chooses among the medicines, and again among those that may change for a reader whose clock is ahead. */
  *#chooseMedicines(): Steps<{ latest: T[]; spare: T[] }> {
    const { nowMs } = this.#options
    const described = yield* this.#describe(this.#entries.filter(KINDS.medicines), nowMs)
    const open = described.filter(({ isPast }) => !isPast).map(({ entry }) => entry)
    const later = latestMedicines(yield* this.#describe(open, nowMs + 2 * CLOCK_SLACK_MS))
    const { latest, spare } = latestMedicines(described)
    return { latest: [...latest, ...later.latest], spare }
  }

  *choose(): Steps<Evidence<T>> {
    const series = groupSeries(this.#entries, this.#citations)
    yield
    const { latest, spare } = yield* this.#chooseMedicines()
    const lasting = [...this.#entries.filter(isAlwaysChosen), ...findSharedCodes(series), ...latest]
    yield
    const { chart, shown, outcome } = yield* this.#tryAll(series, [...lasting, ...spare])
    yield
    // A visit may list a diagnosis that does not cite it.
    const visits = new Set(
      chart.readings.filter(({ kind }) => kind === 'conditions').map(({ visit }) => visit),
    )
    const first = [
      ...lasting,
      ...shown,
      ...this.#entriesOf(latestResults(chart.readings, chart.links)),
      ...this.#entries.filter(({ json }) => visits.has(json)),
    ]
    for (const widened of WIDENINGS.slice(0, -1)) {
      yield
      const whole = this.#entries.filter((each) => widened.some((kind) => KINDS[kind](each)))
      const chosen = this.#citations.complete([...first, ...whole])
      const isSame = (yield* this.#try(chosen)).outcome === outcome
      if (isSame) return { entries: this.#entries.filter((each) => chosen.has(each)), widened }
    }
    return { entries: [...this.#entries], widened: WIDENINGS.at(-1)! }
  }
}

/** As `chooseEvidence`, in steps. Every entry must be one that `isSummarized` accepts. */
export function* chooseInSteps<T extends Entry>(
  entries: readonly T[],
  options: ReadOptions,
): Steps<Evidence<T>> {
  const sorted = entries.toSorted((a, b) => compare(a.record, b.record))
  yield
  const chooser = new Chooser(sorted, options)
  yield
  return yield* chooser.choose()
}

/**
 * Chooses among the entries of one account that a reader may open. Their `record` must sort as the
 * reader's does, because it decides between records of one instant.
 */
export function chooseEvidence<T extends Entry>(
  entries: readonly T[],
  options: ReadOptions,
): Evidence<T> {
  const steps = chooseInSteps(entries.filter(isSummarized), options)
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
  }
}

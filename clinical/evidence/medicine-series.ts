/**
 * Sorts medicines' records into series by their traces, and keeps the few of each that are worth
 * opening. The records of a series differ only in their times, and stand alike to their visits and to
 * the present. `like-medicines.ts` then chooses among those that were opened.
 */
import { compare } from '../json.ts'
import { firstOfEach } from '../summary/lines.ts'
import { DAY_MS, instantOf } from '../values.ts'
import { unsurpassed } from './like-medicines.ts'
import { DATE_AT } from './medicine-outline.ts'
import { greatestGroups, numbering, type Shortlist } from './series.ts'
import { DAY_LENGTH } from './shape.ts'
import type { TraceGraph } from './trace-graph.ts'
import type { MedicineTrace, Traced } from './trace.ts'

/** A record is kept for each of so many newest days. A line's last dose, and the one before, need two. */
const DAYS_KEPT = 3
/** A visit is cited through an order, and a drug's ingredient through a drug and an order. */
const CITATIONS_DEEP = 3

interface Member<T> {
  readonly record: T
  readonly series: string
  /** Its own times, and last the end of its visit. */
  readonly times: readonly number[]
  /** The starts of their days, as these are written. */
  readonly days: readonly number[]
  /** Keys that it shares with the records that may be other parts of its dose. */
  readonly moments: readonly string[]
}

/** The time around the present in which a reader's clock may stand. */
export interface Present {
  readonly fromMs: number
  readonly untilMs: number
}

const medicineOf = ({ trace }: Traced): MedicineTrace => trace.medicine!

/** Writes how a date stands to the last day of a visit, which decides whether an order was the ward's. */
const standingTo = (lastDay: number, day: number, ms: number): string =>
  `${compare(day, lastDay)}${ms < lastDay - DAY_MS}`

/** The parts of one dose were given or written at one moment, or ran to the same one. */
function momentsOf({ type, dates }: MedicineTrace, times: readonly number[]): string[] {
  const hasEndTime = dates[DATE_AT.expiry]!.includes('T')
  const ends = hasEndTime ? [`${type} to ${times[DATE_AT.expiry]}`] : []
  return [`${type} from ${times[DATE_AT.start]}`, ...ends]
}

class Describer<T extends Traced> {
  readonly #graph: TraceGraph<T>
  readonly #present: Present
  readonly #meanings = Array.from({ length: CITATIONS_DEEP + 1 }, () => new Map<number, number>())
  readonly #numberOf = numbering()
  readonly #instants = new Map<string, number>()

  constructor(graph: TraceGraph<T>, present: Present) {
    this.#graph = graph
    this.#present = present
  }

  /** Writes what the targets of some keys mean to a record that cites them. */
  #meaningOf(keys: readonly number[], depth: number): string {
    if (depth === 0) return ''
    const known = this.#meanings[depth]!
    const meanings = keys.map((key) => {
      if (!known.has(key)) {
        const each = this.#graph
          .targetsOf(key)
          .map(({ trace }) => `${trace.shape}(${this.#meaningOf(trace.cites, depth - 1)})`)
        known.set(key, this.#numberOf([...new Set(each)].sort().join('|')))
      }
      return known.get(key)!
    })
    return meanings.join()
  }

  readonly #instantOf = (date: string): number => {
    if (!this.#instants.has(date)) this.#instants.set(date, instantOf(date))
    return this.#instants.get(date)!
  }

  #standingToNow(ms: number): number {
    const { fromMs, untilMs } = this.#present
    // Only the same time is sure to stand alike to every reader's clock.
    return ms < fromMs ? -1 : ms > untilMs ? 1 : ms
  }

  describe(record: T): Member<T> {
    const { trace } = record
    const { exactShape, dates, liveMs } = medicineOf(record)
    const { fromMs, untilMs } = this.#present
    const isPast = untilMs < (liveMs[0] ?? -Infinity) || fromMs > (liveMs[1] ?? Infinity)
    const visitEnd = trace.cites
      .flatMap((key) => this.#graph.targetsOf(key)[0]?.trace.visitEnd ?? [])
      .at(0)
    const times = [...dates, visitEnd ?? ''].map(this.#instantOf)
    const days = [...dates, visitEnd ?? ''].map((date) =>
      this.#instantOf(date.slice(0, DAY_LENGTH)),
    )
    const toVisit = dates.map(
      (date, at) => date && visitEnd && standingTo(days.at(-1)!, days[at]!, times[at]!),
    )
    const schedules = this.#graph.dispensesOf(record).map((each) => medicineOf(each).schedule)
    const series = [
      isPast ? trace.shape : exactShape,
      this.#meaningOf(trace.cites, CITATIONS_DEEP),
      schedules.sort(),
      toVisit,
      times.map((ms) => this.#standingToNow(ms)),
    ].join(' ')
    return { record, series, times, days, moments: momentsOf(medicineOf(record), times) }
  }
}

/**
 * Keeps the newest record of a series, all that are later in some other respect, and the oldest, which
 * may be the next to start. A flag may put any of a record's days into words, and the summary then has
 * an entry for each day. So for each of its dates, the newest records of a few days are kept too.
 */
function keptOf<T>(series: readonly Member<T>[]): { kept: Member<T>[]; oldestKept: Member<T>[] } {
  const newestOf = (some: readonly Member<T>[]): Member<T>[] =>
    some.filter(({ times }) => times[DATE_AT.own] === some[0]!.times[DATE_AT.own])
  const byDate = series[0]!.days.map((_, at) =>
    greatestGroups(series, ({ days }) => days[at]!, DAYS_KEPT).map(newestOf),
  )
  const newest = greatestGroups(series, ({ times }) => times[DATE_AT.own]!, DAYS_KEPT)
  return {
    kept: [...newest.flat(), ...unsurpassed(series), ...byDate.flat(2), series.at(-1)!],
    oldestKept: byDate.flatMap((days) => days[DAYS_KEPT - 1] ?? []),
  }
}

/** Chooses the medicines' records that must be opened. */
export function shortlistMedicines<T extends Traced>(
  medicines: readonly T[],
  graph: TraceGraph<T>,
  present: Present,
): Shortlist<T> {
  const describer = new Describer(graph, present)
  const all = medicines
    .map((each) => describer.describe(each))
    .sort((a, b) => compare(b.times[DATE_AT.own], a.times[DATE_AT.own]))
  function withParts(some: readonly Member<T>[]): T[] {
    const moments = new Set(some.flatMap((each) => each.moments))
    return all
      .filter((one) => one.moments.some((each) => moments.has(each)))
      .map(({ record }) => record)
  }
  const series = [...Map.groupBy(all, (each) => each.series).values()]
  const shortened = series.map(keptOf)
  const others = all.filter(({ record }) => record.trace.role !== 'serial')
  const kept = [...others, ...shortened.flatMap((each) => each.kept)]
  const opened = new Set(withParts(kept))
  const orderOf = ({ record }: Member<T>): number => medicineOf(record).order?.[0] ?? -1
  const mayBeShown = (one: Member<T>): boolean =>
    graph.targetsOf(orderOf(one)).some((order) => opened.has(order))
  // What was given under an order that is shown is no other dose, so the one before it may count.
  const underOtherOrders = series.flatMap((same) => {
    const newest = firstOfEach(same, (each) => String(orderOf(each)))
    const last = newest.findIndex((each) => !mayBeShown(each))
    return last < 0 ? newest : newest.slice(0, last + 1)
  })
  const cut = series.flatMap((same, at) => {
    const oldestKept = shortened[at]!.oldestKept.map(({ record }) => record)
    const isCut = same.some(({ record }) => !opened.has(record))
    return isCut ? [{ oldestKept, whole: () => withParts(same) }] : []
  })
  return { kept: withParts([...kept, ...underOtherOrders]), cut }
}

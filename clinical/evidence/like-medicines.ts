/**
 * Chooses the medicines' records that a line may come to rest on, once another hospital's are read
 * beside them. Of records that the rules treat alike, only the newest can do so.
 */
import { dosagesOf, expiryOf, lastDayOf, startOf } from '../course.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, listOf, textAt, textsAt, valuesAt } from '../json.ts'
import { Links, type Entry } from '../links.ts'
import { wardUse } from '../medicine-end.ts'
import { standingOf } from '../standing.ts'
import { drugOf, withoutStrength } from '../terminology/drugs.ts'
import { instantOf } from '../values.ts'
import { scheduleKey, type Citations } from './citations.ts'
import { dosageShape } from './medicine-outline.ts'
import { listedOn } from '../summary/medicines/home-lists.ts'
import { renewalKey } from '../summary/line-evidence.ts'
import { firstOfEach } from '../summary/lines.ts'
import { routeWords } from '../summary/medicines/same-medicines.ts'
import { isType } from '../summary/stated.ts'
import { orderOf, placeOf } from '../summary/medicines/ward-use.ts'

/** What the choice needs to know of a medicine's record. */
export interface Described<T> {
  readonly entry: T
  /** Equal for the records that the rules treat alike, but for their times. */
  readonly key: string
  /** Its date first, and the day of its list second. */
  readonly times: readonly number[]
  readonly isPast: boolean
  readonly renewal: string
  /** Keys that it shares with the records that may be other parts of its dose. */
  readonly moments: readonly string[]
  /** Of an entry of a home list: its visit. Otherwise ''. */
  readonly list: string
  /** The record of the order under which it was given or handed out. */
  readonly order: string | undefined
}

/** The last two home lists decide what is no longer listed. An emergency visit and its stay have one. */
const LISTS_KEPT = 4

/** Lists each time by which a rule may find a medicine's record to be the later one. */
function timesOf(one: RecordFacts, order: RecordFacts | undefined): number[] {
  const { json = {}, ended = '', date } = one
  const dates = [
    date,
    listedOn(one),
    startOf(json),
    lastDayOf(json),
    expiryOf(json),
    ended,
    textAt(json, 'dispenseRequest.validityPeriod.start'),
    textsAt(json, 'dosageInstruction.timing.event').sort().at(-1) ?? '',
    date === '' ? (order?.date ?? '') : '',
  ]
  return dates.map(instantOf)
}

/** Keeps the first record, and each that is later in some respect than all before it. */
export function unsurpassed<T extends { readonly times: readonly number[] }>(
  all: readonly T[],
): T[] {
  let latest: number[] | undefined
  return all.filter(({ times }) => {
    const before = latest
    latest = times.map((ms, at) => Math.max(ms, before?.[at] ?? ms))
    return before === undefined || times.some((ms, at) => ms > before[at]!)
  })
}

/** Builds a key that is equal for the records of a drug that the rules treat alike, but for their times. */
function likenessKey(one: RecordFacts, orders: Links<RecordFacts>, nowMs: number): string {
  const { json = {}, type, title, concept, strength, flags, visit } = one
  const standing = standingOf(one, nowMs)
  const isStopped = hasFlag(one, 'stopped', 'discontinued', 'not-taken')
  return JSON.stringify([
    [type, title, concept, strength, textsAt(one.drug, 'identifier.value')],
    [orderOf(one, orders)?.title, routeWords(one), dosageShape(json)],
    [standing, flags.map(({ code }) => code), standing === 'past' ? '' : renewalKey(one)],
    [placeOf(one, orders), wardUse(json, title, visit), visit === undefined],
    instantOf(expiryOf(json)) < instantOf(textAt(json, 'dispenseRequest.validityPeriod.start')),
    [valuesAt(json, 'statusReason'), isStopped ? textsAt(json, 'note.text') : []],
  ])
}

/** The parts of one dose were given or written at one moment, or ran to the same one. */
function momentsOf({ json = {}, type, concept, title, date, visit }: RecordFacts): string[] {
  const amounts = ['dose', 'doseAndRate', 'text', 'patientInstruction']
  if (!dosagesOf(json).some((dosage) => amounts.some((key) => key in dosage))) return []
  const drug = drugOf(concept, title)?.key ?? withoutStrength(title)
  const start =
    textAt(json, 'dateAsserted') || date || startOf(json) || textAt(visit, 'period.start')
  const end = expiryOf(json)
  const moments = [`from ${instantOf(start)}`, ...(end.includes('T') ? [`to ${end}`] : [])]
  return moments.map((each) => `${type} ${drug} ${each}`)
}

/** Describes a record. `read` gives the facts of it, and of its order, as of `nowMs`. */
export function describeMedicine<T extends Entry>(
  entry: T,
  citations: Citations<T>,
  read: (entry: T) => RecordFacts,
  nowMs: number,
): Described<T> {
  const one = read(entry)
  const { json = {} } = one
  const cited = citations.find(entry, json['request'] ?? listOf(json['authorizingPrescription'])[0])
  const order = cited && read(cited)
  const orders = new Links(order ? [order] : [])
  const times = timesOf(one, order)
  const schedules = citations.dispensesOf(entry).map(scheduleKey).sort()
  const isListed = isType(one, 'MedicationStatement') && 'context' in json
  return {
    entry,
    key: `${likenessKey(one, orders, nowMs)} ${schedules} ${times.map(Number.isFinite)}`,
    times,
    isPast: standingOf(one, nowMs) === 'past',
    renewal: renewalKey(one),
    moments: momentsOf(one),
    order: order?.record,
    list: isListed ? JSON.stringify(json['context']) : '',
  }
}

/** Adds to some records the other parts of their doses, such as a second tablet or an evening dose. */
function withParts<T>(chosen: readonly Described<T>[], all: readonly Described<T>[]): T[] {
  const moments = new Set(chosen.flatMap((each) => each.moments))
  const parts = all.filter((one) => one.moments.some((each) => moments.has(each)))
  return [...chosen, ...parts].map(({ entry }) => entry)
}

/**
 * Chooses the newest of like doses under each order, up to an order that no line will show. What was
 * given under an order that is shown is no other dose, so the one before it may count.
 */
function underOtherOrders<T>(
  same: readonly Described<T>[],
  shown: ReadonlySet<string>,
): Described<T>[] {
  const newest = firstOfEach(same, ({ order = '' }) => order)
  const last = newest.findIndex(({ order = '' }) => !shown.has(order))
  return last < 0 ? newest : newest.slice(0, last + 1)
}

/** Chooses the newest home lists whole, and each drug's first entry. */
function findListEntries<T>(all: readonly Described<T>[]): Described<T>[] {
  const entries = all
    .filter(({ list }) => list !== '')
    .sort((a, b) => compare(b.times[1], a.times[1]))
  const lists = [...Map.groupBy(entries, ({ list }) => list).values()]
  return [
    ...lists.slice(0, LISTS_KEPT).flat(),
    ...firstOfEach(entries.toReversed(), ({ renewal }) => renewal),
  ]
}

/**
 * Chooses the newest of each drug's like records. So it has each drug's newest stop for each reason,
 * and its last dose in each form, route and place.
 */
export function latestMedicines<T extends Entry>(described: readonly Described<T>[]): T[] {
  const all = described.toSorted((a, b) => compare(b.times[0], a.times[0]))
  const alike = [...Map.groupBy(all, ({ key }) => key).values()]
  const newest = alike.flatMap(unsurpassed)
  const shown = new Set(withParts(newest, all).map(({ record }) => record))
  const others = alike.flatMap((same) => underOtherOrders(same, shown))
  return withParts([...newest, ...others, ...findListEntries(all)], all)
}

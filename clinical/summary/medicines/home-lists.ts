/**
 * Compares the lists of home medicines that a hospital takes at its visits. An entry of an earlier
 * list is marked, and is no longer listed once two later lists omit its drug.
 */
import { hasFlag, type RecordFacts } from '../../facts.ts'
import { compare, textAt } from '../../json.ts'
import type { Links } from '../../links.ts'
import { wardUse } from '../../medicine-end.ts'
import { standingOf } from '../../standing.ts'
import { drugOf, ingredientsIn, namingWords } from '../../terminology/drugs.ts'
import { dateWords, DAY_MS, instantOf } from '../../values.ts'
import { text } from '../../words/words.ts'
import { mentionReader, type Mention } from './drug-mentions.ts'
import { withFlag } from './medicine-doubts.ts'
import { hasName } from './same-medicines.ts'
import { isType } from '../stated.ts'
import type { Fact } from '../types.ts'
import { orderOf, placeOf } from './ward-use.ts'

const ABBREVIATION_LETTERS_MAX = 3

/** The day of a statement's list, or of a dispense. A drug's own start may lie long before it. */
export const listedOn = ({ json, visit, date }: RecordFacts): string =>
  textAt(json, 'dateAsserted', 'whenHandedOver', 'whenPrepared') ||
  textAt(visit, 'period.start') ||
  date

const listedMs = (one: RecordFacts): number => instantOf(listedOn(one))

const visitOf = ({ json }: RecordFacts): string =>
  textAt(json, 'context.reference', 'context.identifier.value')

/** Whether a record is a dated entry of a visit's list of home medicines. */
const isEntry = (one: RecordFacts): boolean =>
  isType(one, 'MedicationStatement') &&
  visitOf(one) !== '' &&
  listedMs(one) > -Infinity &&
  wardUse(one.json!, one.title, one.visit) === 'no'

const isEntryWithoutStatus = (one: RecordFacts): boolean => hasFlag(one, 'unknown') && isEntry(one)

export const isFromEarlierList = ({ flags }: Pick<Fact, 'flags'>): boolean =>
  flags.some(({ code }) => code === 'earlier-list')

/** One source's entries of one visit, with the time of the first. */
interface HomeList {
  readonly entries: RecordFacts[]
  readonly fromMs: number
}

/** An emergency visit and the stay that it is part of are one visit. */
const wholeVisitOf = (one: RecordFacts): string =>
  (textAt(one.visit, 'partOf.reference') || visitOf(one)).replace(/^.*Encounter\/|^urn:uuid:/, '')

/** Groups one source's entries into lists, oldest first. Visits less than a day apart have one list. */
function listsOf(entries: readonly RecordFacts[]): HomeList[] {
  const oldestFirst = entries
    .map((one) => ({ one, ms: listedMs(one) }))
    .sort((a, b) => compare(a.ms, b.ms))
  const lists: HomeList[] = []
  for (const ofVisit of Map.groupBy(oldestFirst, ({ one }) => wholeVisitOf(one)).values()) {
    const fromMs = ofVisit[0]!.ms
    const isNewList = lists.length === 0 || fromMs - lists.at(-1)!.fromMs >= DAY_MS
    if (isNewList) lists.push({ entries: [], fromMs })
    const list = lists.at(-1)!
    for (const { one } of ofVisit) list.entries.push(one)
  }
  return lists
}

const listsBySource = (entries: readonly RecordFacts[]): HomeList[][] =>
  [...Map.groupBy(entries, ({ source }) => source).values()].map(listsOf)

/** Marks what a source listed at one visit, without a status, if it took a new list at a later one. */
export function markEarlierLists(records: readonly RecordFacts[]): RecordFacts[] {
  const marked = new Map<RecordFacts, RecordFacts>()
  for (const lists of listsBySource(records.filter(isEntryWithoutStatus))) {
    const newest = lists.at(-1)!
    const words = text.dosage.earlierList(dateWords(listedOn(newest.entries.at(-1)!)))
    for (const one of lists.flatMap(({ entries }) => entries))
      if (listedMs(one) < newest.fromMs)
        marked.set(one, withFlag(one, { code: 'earlier-list', words, tone: 'warning' }))
  }
  return records.map((one) => marked.get(one) ?? one)
}

/** Whether a record names its drug only by a few letters that the table lacks, such as "CsA". */
function isUnknownAbbreviation({ title, concept }: RecordFacts): boolean {
  const [word = '', ...others] = namingWords(title)
  const isShort = others.length === 0 && word.length <= ABBREVIATION_LETTERS_MAX
  return isShort && ingredientsIn(title).length === 0 && !drugOf(concept, title)
}

/**
 * Whether a list shows that a drug is not on it. An entry whose drug cannot be read may be any drug,
 * and a single statement with a status may be a remark on that one drug.
 */
function canOmit({ entries }: HomeList, nowMs: number): boolean {
  const taken = entries.filter((one) => standingOf(one, nowMs) === 'current')
  const isList = taken.length > 1 || taken.some(isEntryWithoutStatus)
  return isList && taken.every((one) => hasName(one) && !isUnknownAbbreviation(one))
}

/** A record that speaks for its drug, against the list entries that are older than `ms`. */
interface Evidence {
  readonly one: RecordFacts
  readonly ms: number
  /** What a ward gave counts only until the next home list. */
  readonly isOfWard?: boolean
}

/** Reads a current record, a dispense or a note, such as a recent dose, as evidence for its drug. */
function evidenceOf(one: RecordFacts, orders: Links<RecordFacts>, nowMs: number): Evidence[] {
  if (one.flags.some(({ negates }) => negates) || isEntryWithoutStatus(one)) return []
  const standing = standingOf(one, nowMs)
  if (standing === 'current') return [{ one, ms: Infinity }]
  if (!isType(one, 'MedicationDispense')) return standing === 'note' ? [{ one, ms: one.ms }] : []
  const ms = instantOf(listedOn(one) || (orderOf(one, orders)?.date ?? ''))
  if (/^(?:ward|stay)$/.test(placeOf(one, orders))) return [{ one, ms, isOfWard: true }]
  // An undated dispense may be the later.
  return [{ one, ms: ms === -Infinity ? Infinity : ms }]
}

/** Returns a function that gives the time of the latest evidence that may name a record's drug. */
function latestFinder(
  evidence: readonly Evidence[],
  mentionOf: (one: RecordFacts) => Mention,
): (one: RecordFacts) => number {
  const latest = new Map<string, number>()
  for (const { one, ms } of evidence)
    for (const key of mentionOf(one).offers) latest.set(key, Math.max(ms, latest.get(key) ?? ms))
  const msOf = (key: string): number => latest.get(key) ?? -Infinity
  const isOfWard = evidence.some((each) => each.isOfWard)
  return (one) => {
    const { seeks, parts = [] } = mentionOf(one)
    // A ward's acetaminophen does not speak for a combination with an opioid.
    if (isOfWard && parts.length > 1) return Math.min(...parts.map(msOf))
    return Math.max(...seeks.map(msOf))
  }
}

/**
 * Finds the entries without a status whose drug their source has not named since before its last two
 * lists, and for which no current record or later dispense speaks.
 */
export function findUnlisted(
  records: readonly RecordFacts[],
  orders: Links<RecordFacts>,
  nowMs: number,
): Set<RecordFacts> {
  if (!records.some(isEntryWithoutStatus)) return new Set()
  const mentionOf = mentionReader()
  const evidence = records.flatMap((one) => evidenceOf(one, orders, nowMs))
  const keptMs = latestFinder(
    evidence.filter(({ isOfWard }) => !isOfWard),
    mentionOf,
  )
  const onWardMs = latestFinder(
    evidence.filter(({ isOfWard }) => isOfWard),
    mentionOf,
  )
  const statements = records.filter(
    (one) => isType(one, 'MedicationStatement') && !hasFlag(one, 'entered-in-error'),
  )
  const unlisted = [...Map.groupBy(statements, ({ source }) => source).values()].flatMap((own) => {
    const lists = listsOf(own.filter(isEntry)).filter((list) => canOmit(list, nowMs))
    if (lists.length < 2) return []
    const namedMs = latestFinder(
      own.map((one) => ({ one, ms: listedMs(one) })),
      mentionOf,
    )
    const isOmitted = (one: RecordFacts): boolean =>
      Math.max(listedMs(one), namedMs(one)) < lists.at(-2)!.fromMs
    const isKept = (one: RecordFacts): boolean =>
      keptMs(one) >= listedMs(one) || onWardMs(one) >= lists.at(-1)!.fromMs
    return own
      .filter((one) => isEntryWithoutStatus(one) && hasName(one) && !hasFlag(one, 'starts'))
      .filter((one) => isOmitted(one) && !isKept(one))
  })
  return new Set(unlisted)
}

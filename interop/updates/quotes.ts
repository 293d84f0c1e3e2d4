/**
 * Handles quotes: results that an order or an ADT message repeats from a laboratory or a device. A
 * quoted result is charted once, and gives way to the report that has it.
 *
 * An item is one incoming result, and its `stored` is the record that it updates. A result that was
 * sent without a time has an event time, which is that of its message's event.
 */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { CANDIDATES_MAX, type ChartDraft } from './draft.ts'
import { codeOf, idOf, isSameTime, timeOf, typeOf, valueOf } from './elements.ts'
import {
  eventTimeElements,
  hasEventTime,
  replacesEventTime,
  withoutEventTime,
} from './event-time.ts'
import type { Item } from './item.ts'
import { codingKey, quoteKey, testKeys } from './keys.ts'
import { differsByName } from './names.ts'
import { findRepeated } from './vital-sign-timelines.ts'
import { stateOf, withState } from './state.ts'
import type { Resource } from './view.ts'

/** A department quotes one of the last results of a test. */
const RECENT_MAX = 64

const isStoredQuote = (record: Resource): boolean => Boolean(stateOf(record)?.isQuote)
const hasValue = (result: Resource): boolean => valueOf(result) !== ''

/** Normalizes a result's value for comparison. A copy may write 80 as 80.0. */
const normalizeValue = (result: Resource): string =>
  JSON.stringify(JSON.parse(valueOf(result) || '[]'))

/**
 * Whether two results are one measurement. A day or no time at all may have several readings, which
 * only their values tell apart.
 */
function isSameReading(a: Resource, b: Resource): boolean {
  if (!isSameTime(a, b) || differsByName(a, b)) return false
  const hasTimeOfDay = timeOf(a).includes('T')
  return hasTimeOfDay || normalizeValue(a) === normalizeValue(b)
}

/**
 * Compares a result with the charted quotes and readings of its test, and drafts what follows.
 * `messageResults` are all results of its message.
 *
 * - A quote that only repeats a record is not merged, so this returns undefined. References to the
 *   quote go to that record, and the record may get the quote's time (see `withEarliestEvent`).
 * - A reported result that was quoted earlier is returned as the next version of the first such
 *   quote. Any further quotes of it are withdrawn.
 * - Any other result is returned with the match that it had.
 *
 * A returned result has lost its event time if it may only repeat an older value.
 */
export async function reconcileWithQuotes(
  draft: ChartDraft,
  item: Item,
  messageResults: readonly Item[],
): Promise<Item | undefined> {
  const quotedRecord = await findQuoted(draft, item)
  if (quotedRecord) {
    draft.assignRecordId(item.resource, idOf(quotedRecord))
    const redated = withEarliestEvent(draft.current(quotedRecord), item.resource)
    draft.put(redated, quotedRecord)
    return undefined
  }
  const isTimeDoubtful = await mayRepeatOlder(draft, item, messageResults)
  const resource = isTimeDoubtful ? withoutEventTime(item.resource) : item.resource
  const result = { ...item, resource }

  const [firstQuote, ...furtherQuotes] = await findEarlierQuotes(draft, result)
  if (firstQuote === undefined) return result
  for (const quote of furtherQuotes) draft.retire(quote)
  return { ...result, stored: withoutContent(firstQuote) }
}

/** Finds the record that a new quote only repeats, perhaps as it was before a correction. */
async function findQuoted(draft: ChartDraft, item: Item): Promise<Resource | undefined> {
  const { resource, state, stored } = item
  if (!state.isQuote || stored) return undefined
  const keys = [quoteKey(resource), codingKey(resource)]
  const recentResults = await draft.find('Observation', keys, RECENT_MAX)
  const sameReadings = recentResults.filter((each) => mayBeQuotedBy(each, resource))
  const otherReadings = recentResults.filter(
    (each) => !sameReadings.includes(each) && hasValue(each) && !differsByName(resource, each),
  )
  return findRepeated(item, sameReadings, otherReadings)
}

/**
 * Whether a quote may repeat a record. A reported result may have been corrected since, so its
 * value may differ. Another quote must have the same value.
 */
function mayBeQuotedBy(record: Resource, quote: Resource): boolean {
  if (!isSameReading(quote, record)) return false
  return !isStoredQuote(record) || normalizeValue(record) === normalizeValue(quote)
}

/**
 * Returns a stored quote that has only an event time with the time of its repeat, if that is a
 * stated time or an earlier event's. Returns any other record as it is.
 */
function withEarliestEvent(record: Resource, repeat: Resource): Resource {
  if (!isStoredQuote(record) || !replacesEventTime(repeat, record)) return record
  return { ...record, ...eventTimeElements(String(repeat['effectiveDateTime'])) }
}

/**
 * Whether an undated value may only repeat one with an earlier, stated time, in the chart or among
 * `messageResults`. With its event's time, it would pass for the newest.
 */
async function mayRepeatOlder(
  draft: ChartDraft,
  { resource, stored }: Item,
  messageResults: readonly Item[],
): Promise<boolean> {
  if (!hasEventTime(resource)) return false
  const recordHasEventTime = stored !== undefined && hasEventTime(stored)
  if (recordHasEventTime) return false
  const keys = [codingKey(resource), ...testKeys(resource)]
  const chartedResults = await draft.find('Observation', keys, CANDIDATES_MAX)
  const sentResults = messageResults
    .slice(0, CANDIDATES_MAX)
    .map((each) => each.resource)
    .filter((each) => codeOf(each) === codeOf(resource))
  const eventMs = Date.parse(textAt(resource, 'effectiveDateTime'))
  const comparedValue = comparableValue(resource)
  const isOlderWithSameValue = (each: Resource): boolean =>
    Date.parse(timeOf(each)) < eventMs && comparableValue(each) === comparedValue
  // A full list may have left the repeated value out, so it counts as having it.
  if (chartedResults.length >= CANDIDATES_MAX) return true
  return [...chartedResults, ...sentResults].some(isOlderWithSameValue)
}

/**
 * Reduces a result to its sorted numbers, or else gives its whole value. Sources differ in how they
 * spell a unit, and in the order of a panel's parts.
 */
function comparableValue(result: Resource): string {
  const decimals = ['valueQuantity.value', 'component.valueQuantity.value'].flatMap((path) =>
    valuesAt(result, path),
  )
  if (decimals.length === 0) return normalizeValue(result)
  return decimals
    .map(decimalToNumber)
    .sort((a, b) => a - b)
    .join()
}

/**
 * Converts a FHIR decimal to a number. One such as 1.50 is held as a `JSON.rawJSON` object, to keep
 * its digits, and `JSON.stringify` gives the digits of both kinds.
 */
function decimalToNumber(decimal: unknown): number {
  const digits = JSON.stringify(decimal)
  return Number(digits)
}

/** Finds the quotes of a newly reported result that arrived before it. */
async function findEarlierQuotes(draft: ChartDraft, item: Item): Promise<Resource[]> {
  const { resource, state, stored } = item
  if (state.isQuote || stored || typeOf(resource) !== 'Observation') return []
  const recentQuotes = await draft.find('Observation', [quoteKey(resource)], RECENT_MAX)
  return recentQuotes.filter((each) => draft.isMatchable(each) && isSameReading(resource, each))
}

/** Returns a quote with only its id and `meta`, so that its labels pass to the reported result. */
function withoutContent(quote: Resource): Resource {
  return withState({ resourceType: 'Observation', id: idOf(quote), meta: quote['meta'] }, {})
}

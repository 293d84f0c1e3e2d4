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
 * Compares a result with the charted quotes and readings of its test. Returns the item to merge, or
 * undefined if it only repeats a record. `sent` are all results of its message.
 */
export async function reconcileWithQuotes(
  draft: ChartDraft,
  item: Item,
  sent: readonly Item[],
): Promise<Item | undefined> {
  const quoted = await findQuoted(draft, item)
  if (quoted) {
    draft.assignRecordId(item.resource, idOf(quoted))
    draft.put(withEarliestEvent(draft.current(quoted), item.resource), quoted)
    return undefined
  }
  const isTimeDoubtful = await mayRepeatOlder(draft, item, sent)
  const resource = isTimeDoubtful ? withoutEventTime(item.resource) : item.resource
  return takeOverQuote(draft, { ...item, resource })
}

/** Finds the record that a new quote only repeats, perhaps as it was before a correction. */
async function findQuoted(draft: ChartDraft, item: Item): Promise<Resource | undefined> {
  const { resource, state, stored } = item
  if (!state.isQuote || stored) return undefined
  const keys = [quoteKey(resource), codingKey(resource)]
  const recent = await draft.find('Observation', keys, RECENT_MAX)
  const equals = recent.filter((each) => {
    if (!isSameReading(resource, each)) return false
    // A reported result may have been corrected since, but another quote must have the same value.
    return !stateOf(each)?.isQuote || normalizeValue(each) === normalizeValue(resource)
  })
  const others = recent.filter(
    (each) => !equals.includes(each) && valueOf(each) && !differsByName(resource, each),
  )
  return findRepeated(item, equals, others)
}

/** Dates an undated quote by the earliest event that carried it, whichever message arrived first. */
function withEarliestEvent(quoted: Resource, repeat: Resource): Resource {
  if (!stateOf(quoted)?.isQuote || !replacesEventTime(repeat, quoted)) return quoted
  return { ...quoted, ...eventTimeElements(String(repeat['effectiveDateTime'])) }
}

/**
 * Whether an undated value may only repeat one with an earlier, stated time, in the chart or among
 * those `sent` with it. With its event's time, it would pass for the newest.
 */
async function mayRepeatOlder(
  draft: ChartDraft,
  { resource, stored }: Item,
  sent: readonly Item[],
): Promise<boolean> {
  if (!hasEventTime(resource) || (stored && hasEventTime(stored))) return false
  const keys = [codingKey(resource), ...testKeys(resource)]
  const charted = await draft.find('Observation', keys, CANDIDATES_MAX)
  const beside = sent
    .slice(0, CANDIDATES_MAX)
    .map((each) => each.resource)
    .filter((each) => codeOf(each) === codeOf(resource))
  const event = Date.parse(textAt(resource, 'effectiveDateTime'))
  const figures = sortedFigures(resource)
  const isRepeated = (each: Resource): boolean =>
    Date.parse(timeOf(each)) < event && sortedFigures(each) === figures
  // A full list may have left the repeated value out, so it counts as having it.
  return charted.length >= CANDIDATES_MAX || [...charted, ...beside].some(isRepeated)
}

/**
 * Reduces a result to its sorted numbers. Sources differ in how they spell a unit, and in the order
 * of a panel's parts.
 */
function sortedFigures(result: Resource): string {
  const numbers = ['valueQuantity.value', 'component.valueQuantity.value'].flatMap((path) =>
    valuesAt(result, path),
  )
  if (numbers.length === 0) return normalizeValue(result)
  return numbers
    .map((each) => Number(JSON.stringify(each)))
    .sort((a, b) => a - b)
    .join()
}

/** Matches a new result with a quote of it that arrived first. Only the quote's labels remain. */
async function takeOverQuote(draft: ChartDraft, item: Item): Promise<Item> {
  const { resource, state, stored } = item
  if (state.isQuote || stored || typeOf(resource) !== 'Observation') return item
  const recent = await draft.find('Observation', [quoteKey(resource)], RECENT_MAX)
  const [quote, ...others] = recent.filter(
    (each) => draft.isFree(each) && isSameReading(resource, each),
  )
  if (quote === undefined) return item
  for (const each of others) draft.retire(each)
  const emptied = { resourceType: 'Observation', id: idOf(quote), meta: quote['meta'] }
  return { ...item, stored: withState(emptied, {}) }
}

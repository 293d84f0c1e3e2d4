/** A result that an order or an ADT message quotes is charted once, and gives way to its report. */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { CANDIDATES_MAX, type ChartDraft, type Item } from './draft.ts'
import { codeOf, idOf, isSameTime, timeOf, typeOf, valueOf } from './elements.ts'
import { eventTimeElements, hasEventTime, replacesEventTime } from './event-time.ts'
import { codingKey, quoteKey, testKeys } from './keys.ts'
import { namesAnother } from './names.ts'
import { findRepeated } from './returns.ts'
import { stateOf, withState } from './state.ts'
import type { Resource } from './view.ts'

/** A department quotes one of the last results of a test. */
const RECENT_MAX = 64

/** A copy may write 80 as 80.0. */
const amountOf = (result: Resource): string => JSON.stringify(JSON.parse(valueOf(result) || '[]'))

/** A day or no time at all may have several readings, which only their values tell apart. */
const isSameReading = (a: Resource, b: Resource): boolean =>
  isSameTime(a, b) &&
  !namesAnother(a, b) &&
  (timeOf(a).includes('T') || amountOf(a) === amountOf(b))

/** The record that a new quote only repeats, perhaps as it was before a correction. */
export async function findQuoted(draft: ChartDraft, item: Item): Promise<Resource | undefined> {
  const { resource, state, stored } = item
  if (!state.isQuote || stored) return undefined
  const keys = [quoteKey(resource), codingKey(resource)]
  const recent = await draft.find('Observation', keys, RECENT_MAX)
  const equals = recent.filter(
    (each) =>
      isSameReading(resource, each) &&
      (!stateOf(each)?.isQuote || amountOf(each) === amountOf(resource)),
  )
  const others = recent.filter(
    (each) => !equals.includes(each) && valueOf(each) && !namesAnother(resource, each),
  )
  return findRepeated(item, equals, others)
}

/** Dates an undated quote by the earliest event that carried it, whichever message arrived first. */
export function withEarliestEvent(quoted: Resource, repeat: Resource): Resource {
  if (!stateOf(quoted)?.isQuote || !replacesEventTime(repeat, quoted)) return quoted
  return { ...quoted, ...eventTimeElements(String(repeat['effectiveDateTime'])) }
}

/**
 * Whether an undated value may only repeat one with an earlier, stated time, in the chart or among
 * those `sent` with it. With its event's time, it would pass for the newest.
 */
export async function mayRepeatOlder(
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
  const figures = figuresOf(resource)
  const isRepeated = (each: Resource): boolean =>
    Date.parse(timeOf(each)) < event && figuresOf(each) === figures
  // A full list may have left the repeated value out.
  return charted.length >= CANDIDATES_MAX || [...charted, ...beside].some(isRepeated)
}

/** Sources differ in how they spell a unit, and in the order of a panel's parts. */
function figuresOf(result: Resource): string {
  const numbers = ['valueQuantity.value', 'component.valueQuantity.value'].flatMap((path) =>
    valuesAt(result, path),
  )
  return (
    numbers
      .map((each) => Number(JSON.stringify(each)))
      .sort((a, b) => a - b)
      .join() || amountOf(result)
  )
}

/** A new result takes over the record of a quote that overtook it, and keeps only its labels. */
export async function replaceQuotes(draft: ChartDraft, item: Item): Promise<void> {
  const { resource, state, stored } = item
  if (state.isQuote || stored || typeOf(resource) !== 'Observation') return
  const [quote, ...others] = (
    await draft.find('Observation', [quoteKey(resource)], RECENT_MAX)
  ).filter((each) => draft.isFree(each) && isSameReading(resource, each))
  if (quote === undefined) return
  item.stored = withState({ resourceType: 'Observation', id: idOf(quote), meta: quote['meta'] }, {})
  for (const each of others) draft.retire(each)
}

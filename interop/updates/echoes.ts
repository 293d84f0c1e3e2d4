/** A result that an order or an ADT message quotes is charted once, and gives way to its report. */
import type { ChartDraft, Item } from './draft.ts'
import { idOf, isSameTime, timeOf, typeOf, valueOf } from './elements.ts'
import { eventTimeElements, replacesEventTime } from './event-time.ts'
import { codingKey, quoteKey } from './keys.ts'
import { namesAnother } from './names.ts'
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
  return (await draft.find('Observation', keys, RECENT_MAX)).find(
    (each) =>
      isSameReading(resource, each) &&
      (!stateOf(each)?.isQuote || amountOf(each) === amountOf(resource)),
  )
}

/** Dates an undated quote by the earliest event that carried it, whichever message arrived first. */
export function withEarliestEvent(quoted: Resource, repeat: Resource): Resource {
  if (!stateOf(quoted)?.isQuote || !replacesEventTime(repeat, quoted)) return quoted
  return { ...quoted, ...eventTimeElements(String(repeat['effectiveDateTime'])) }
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

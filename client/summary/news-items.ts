/** Puts the new records of a chart into the order in which a reader should see them. */
import { listOf, objectOf } from '../../clinical/json.ts'
import { codesOf, conceptWords } from '../../clinical/values.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Item } from './items.ts'

export type Urgency = 'critical' | 'abnormal'

/** HL7's interpretations for a value beyond a panic limit, and the words that senders use instead. */
const CRITICAL = /^(?:AA|HH|LL|(?:critical|panic).*)$/i
const ORDER: readonly (Urgency | undefined)[] = ['critical', 'abnormal', undefined]

/** How a result is flagged. One that was cancelled or entered in error has no urgency. */
export function urgencyOf({ json, flags }: Pick<Item, 'json' | 'flags'>): Urgency | undefined {
  if (flags.some(({ negates }) => negates)) return undefined
  const parts = [objectOf(json), ...listOf(json?.['component']).map(objectOf)]
  const isCritical = parts
    .flatMap((part) => listOf(part['interpretation']))
    .flatMap((each) => [...codesOf(each), conceptWords(each)])
    .some((word) => CRITICAL.test(word))
  if (isCritical) return 'critical'
  return flags.some(({ code }) => code === 'abnormal') ? 'abnormal' : undefined
}

/**
 * Selects the items of the `records` of a chart's news: critical results, then abnormal ones, then
 * the rest. Each group keeps the order of `items`, which for a chart is newest first.
 */
export function newsItems(items: readonly Item[], records: ReadonlySet<string>): Item[] {
  return items
    .filter(({ resource }) => records.has(toHex(resource.record)))
    .map((item) => ({ item, rank: ORDER.indexOf(urgencyOf(item)) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item)
}

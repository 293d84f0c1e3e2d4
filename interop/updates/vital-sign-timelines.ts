/**
 * Tells an undated vital sign that returns to an earlier value from one that only repeats it.
 *
 * Another sender, or a message about another visit, may carry a stale value, and a resend may have a
 * new MSH-7. So only what one sender says about one visit, at the times in EVN, shows a return.
 * A `timeline` is a digest of that sender and that visit.
 */
import { textAt } from '../../clinical/json.ts'
import type { Conversion } from '../conversion.ts'
import { codeOf, isVitalSign, numberOf } from './elements.ts'
import { hasEventTime } from './event-time.ts'
import type { Item } from './item.ts'
import { digestOf, stateOf } from './state.ts'
import type { Resource } from './view.ts'

const eventMs = (result: Resource): number => Date.parse(textAt(result, 'effectiveDateTime'))

/** Gives a `timeline` to each undated vital sign that is the only one of its code in an ADT message. */
export function withTimelines(items: readonly Item[], conversion: Conversion): readonly Item[] {
  const { type, recorded, visit } = conversion
  if (type !== 'ADT' || !recorded || !visit) return items
  const byCode = Map.groupBy(items, ({ resource }) => codeOf(resource))
  return items.map((item) => {
    const { resource, hints, state } = item
    const isAlone = byCode.get(codeOf(resource))?.length === 1
    if (!isAlone || !isVitalSign(resource) || !hasEventTime(resource)) return item
    const timeline = digestOf(JSON.stringify([hints.idParts?.[0], numberOf(visit)]))
    return { ...item, state: { ...state, timeline } }
  })
}

/**
 * Finds the reading that the item repeats among `equals`, which have its value: the last one up to
 * its event, or else the next one. It repeats none from which one of the `others`, a different
 * value on its timeline, separates it.
 */
export function findRepeated(
  { resource, state }: Item,
  equals: readonly Resource[],
  others: readonly Resource[],
): Resource | undefined {
  if (!hasEventTime(resource)) return equals[0]
  const sentEventMs = eventMs(resource)
  const changeTimes = others
    .filter((each) => state.timeline !== undefined && stateOf(each)?.timeline === state.timeline)
    .map(eventMs)
  const isSeparated = (ms: number): boolean =>
    changeTimes.some(
      (change) => Math.min(ms, sentEventMs) < change && change < Math.max(ms, sentEventMs),
    )
  const adjacent = equals
    .filter((each) => hasEventTime(each) && !isSeparated(eventMs(each)))
    .sort((a, b) => eventMs(a) - eventMs(b))
  const nearest = adjacent.findLast((each) => eventMs(each) <= sentEventMs) ?? adjacent[0]
  return nearest ?? equals.find((each) => !hasEventTime(each))
}

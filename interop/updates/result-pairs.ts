/**
 * Pairs incoming results with stored ones that code and time cannot tell apart, such as a culture's
 * organisms.
 *
 * An item is one incoming result. Pairing gives it `stored`, the record that it updates, or
 * `doubts`, the records of which it may be a duplicate. A set id is OBX-1. `keepsSetIds` says that
 * a message left out some results without renumbering the rest, so that its set ids identify them.
 */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { ChartDraft } from './draft.ts'
import { codeOf, isEqual, isSameTime, sectionOf, typeOf, valueOf, wordsOf } from './elements.ts'
import { replaceItems, type Item } from './item.ts'
import { lastWriterStamp } from './merge.ts'
import { mayDifferByName } from './names.ts'
import { hasOwnTime, isChange, isCorrected } from './series.ts'
import { stateOf } from './state.ts'
import { RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/** This many records of one code are enough to tell versions from a series. */
export const EQUALS_MAX = 16

/** An incoming or a stored result. */
type Result = Pick<Item, 'resource' | 'state'>

/** Results with equal keys are paired in their order. An empty or undefined key pairs nothing. */
interface PairingRule {
  readonly key: (result: Result) => string | number | undefined
  readonly stored: readonly Result[]
}

/** Gives all results one key, so that the first is paired with the first, and so on. */
const byPosition = (): string => 'any'
const isAddendum = (result: Resource): boolean => sectionOf(result) === 'ADT'

/** Reserves a record for the item, and returns the item as a version of that record. */
export function pairWith(draft: ChartDraft, item: Item, stored: Resource): Item {
  draft.reserve(stored)
  const state = isCorrectedAtSameTime(item, stored)
    ? { ...item.state, keepsTime: true }
    : item.state
  return { ...item, stored, state }
}

/**
 * Whether a result and its correction both state the same OBX-14. That is then no time of
 * reporting, so the record remembers that its time does not change.
 */
function isCorrectedAtSameTime(item: Item, stored: Resource): boolean {
  const lastVersionHadTime = isEqual(
    lastWriterStamp(stored, 'effective'),
    lastWriterStamp(stored, 'status'),
  )
  if (!lastVersionHadTime || !hasOwnTime(item) || !isSameTime(item.resource, stored)) return false
  return isCorrected(item.resource) !== isCorrected(stored)
}

/**
 * Pairs results that agree in code, OBX-4 and time with the records in `pool`. The records that are
 * left over become their doubts. `setIds` has each OBX-1 of the incoming report.
 */
export function pairEquals(
  draft: ChartDraft,
  items: readonly Item[],
  pool: readonly Resource[],
  setIds: ReadonlySet<unknown>,
): Item[] {
  const first = items[0]!.resource
  // A record with an unlike name is paired only as a last resort, and only if no value is lost.
  const losesNoValue = (each: Resource): boolean => !valueOf(first) || !valueOf(each)
  const ofLikeName = pool.filter((each) => !mayDifferByName(first, each))
  const candidates = ofLikeName.length > 0 ? ofLikeName : pool.filter(losesNoValue)
  const stored = candidates.map((resource) => ({ resource, state: stateOf(resource) ?? {} }))
  let paired = [...items]
  for (const rule of chooseRules(items, stored, setIds)) paired = pairByRule(draft, paired, rule)

  // A further addendum is only added, but a corrected one may replace another.
  const isAdded = (other: Resource): boolean =>
    isAddendum(first) && [first, other].every(({ status }) => status !== 'corrected')
  const rest = pool.filter((each) => draft.isFree(each) && !isAdded(each)).slice(0, EQUALS_MAX)
  if (rest.length === 0) return paired
  return paired.map((item) => ({ ...item, doubts: item.isSnapshot ? [] : rest }))
}

/** Gives each item that is still unpaired the first free record with its key. */
function pairByRule(
  draft: ChartDraft,
  items: readonly Item[],
  { key, stored }: PairingRule,
): Item[] {
  const free = stored.filter(({ resource }) => draft.isFree(resource))
  // The lists are reversed, so that `pop` takes the first.
  const waiting = groupBy(free.reverse(), key)
  return items.map((item) => {
    if (item.stored || !key(item)) return item
    const found = waiting.get(key(item))?.pop()
    return found ? pairWith(draft, item, found.resource) : item
  })
}

/** Lists the rules that apply, from the strongest evidence to the weakest. */
function chooseRules(
  items: readonly Item[],
  stored: readonly Result[],
  setIds: ReadonlySet<unknown>,
): PairingRule[] {
  const first = items[0]!.resource
  if (typeOf(first) === 'Observation' && (!codeOf(first) || isAddendum(first)))
    return rulesForUnnamed(items, stored)
  if (items.length !== 1 || stored.length !== 1) return rulesForSeveral(items, stored)
  return mayBeFurtherResult(items[0]!, stored[0]!, setIds) ? [] : [{ key: byPosition, stored }]
}

/** Lets an addendum or a result without a code replace another only if no value is lost. */
function rulesForUnnamed(items: readonly Item[], stored: readonly Result[]): PairingRule[] {
  const all = [...items, ...stored]
  const blank = all.filter(({ resource }) => !valueOf(resource))
  const blankSetIds = new Set(blank.map(({ state }) => state.setId))
  const rules: PairingRule[] = [
    { key: ({ resource }) => valueOf(resource), stored },
    { key: ({ state }) => (blankSetIds.has(state.setId) ? state.setId : undefined), stored },
  ]
  // A single text may also replace a single record, if one only adds lines to the other.
  const [a, b] = all.map(({ resource }) => wordsOf(resource))
  if (all.length !== 2 || !a || !b) return rules
  const addsLines = a.startsWith(`${b}\n`) || b.startsWith(`${a}\n`)
  return addsLines ? [...rules, { key: byPosition, stored }] : rules
}

/**
 * Pairs by set id and value together, and then by set id. Unless the set ids identify the results,
 * an unchanged value and the position in a complete list come before the set id alone.
 */
function rulesForSeveral(items: readonly Item[], stored: readonly Result[]): PairingRule[] {
  const sorted = stored.toSorted((a, b) => (a.state.setId ?? 0) - (b.state.setId ?? 0))
  const bySetIdAndValue: PairingRule = {
    key: ({ resource, state }) => `${state.setId} ${valueOf(resource)}`,
    stored,
  }
  const byUncorrectedValue: PairingRule = {
    key: ({ resource }) => (rankOf(resource) === RANK.corrected ? undefined : valueOf(resource)),
    stored,
  }
  const bySetId: PairingRule = { key: ({ state }) => state.setId, stored: sorted }
  const inOrder: PairingRule = { key: byPosition, stored: sorted }
  const keepsSetIds = ({ state }: Result): boolean => Boolean(state.keepsSetIds)

  if (items.some(keepsSetIds)) return [bySetIdAndValue, bySetId]
  if (stored.some(keepsSetIds)) {
    // A message that has them all may show that the set ids have shifted, so their order comes
    // last.
    const hasAll = items.length === stored.length
    return hasAll ? [bySetIdAndValue, bySetId, inOrder] : [bySetIdAndValue, bySetId]
  }
  if (items.length < stored.length) return [bySetIdAndValue, byUncorrectedValue, bySetId]
  return [bySetIdAndValue, byUncorrectedValue, inOrder, bySetId]
}

/** Whether the item may add to the stored result, like a second organism under the next set id. */
function mayBeFurtherResult(
  item: Item,
  { resource, state }: Result,
  setIds: ReadonlySet<unknown>,
): boolean {
  // A number that is changed, or gets another status, is the same result under any set id.
  const isNextVersion =
    'valueQuantity' in resource && (isChange(item) || item.stamp.rank !== rankOf(resource))
  const keepsSetIds = item.state.keepsSetIds || state.keepsSetIds
  if (isNextVersion || !keepsSetIds) return false
  const omitsStoredSetId = state.setId !== undefined && !setIds.has(state.setId)
  if (!omitsStoredSetId) return false
  const value = valueOf(item.resource)
  const storedValue = valueOf(resource)
  return value !== '' && storedValue !== '' && value !== storedValue
}

/** Pairs sections with stored ones that have no names: by their text, and then by their order. */
export function pairSections(
  draft: ChartDraft,
  items: readonly Item[],
  unnamed: readonly Resource[],
): Item[] {
  const stored = unnamed.map((resource) => ({ resource, state: {} }))
  const paired = pairByRule(draft, items, {
    key: ({ resource }) => `text ${valueOf(resource)}`,
    stored,
  })
  const rest = unnamed.filter((each) => draft.isFree(each))
  if (rest.length === 0) return paired
  const changed = paired.filter((item) => !item.stored && !isAddendum(item.resource))
  // The order tells which is which only if both sides have equally many left.
  const decided = changed.map((item, at) =>
    changed.length === rest.length
      ? pairWith(draft, item, rest[at]!)
      : { ...item, doubts: rest.slice(0, EQUALS_MAX) },
  )
  return replaceItems(paired, decided)
}

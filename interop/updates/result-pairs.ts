/**
 * Pairs incoming results with stored ones that code and time cannot tell apart, such as a culture's
 * organisms.
 *
 * An item is one incoming result. Pairing gives it `stored`, the record that it updates, or
 * `doubts`, the records of which it may be a duplicate. A set id is OBX-1. `keepsSetIds` says that
 * a message left out some results without renumbering the rest, so that its set ids identify them.
 *
 * Each function that takes the draft reserves the records that it pairs, so none is paired twice.
 */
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
const toResult = (record: Resource): Result => ({ resource: record, state: stateOf(record) ?? {} })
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
 * Pairs results that agree in code, OBX-4 and time with stored `records`. The records that are
 * left over become their doubts. `setIds` has each OBX-1 of the incoming report.
 */
export function pairEquals(
  draft: ChartDraft,
  items: readonly Item[],
  records: readonly Resource[],
  setIds: ReadonlySet<unknown>,
): Item[] {
  const firstResult = items[0]!.resource
  // A record with an unlike name is paired only as a last resort, and only if no value is lost.
  const losesNoValue = (each: Resource): boolean => !valueOf(firstResult) || !valueOf(each)
  const ofLikeName = records.filter((each) => !mayDifferByName(firstResult, each))
  const candidates = ofLikeName.length > 0 ? ofLikeName : records.filter(losesNoValue)
  const stored = candidates.map(toResult)
  let paired = [...items]
  for (const rule of chooseRules(items, stored, setIds)) paired = pairByRule(draft, paired, rule)

  // A further addendum is only added, but a corrected one may replace another.
  const staysBesideAddendum = (other: Resource): boolean =>
    isAddendum(firstResult) && [firstResult, other].every(({ status }) => status !== 'corrected')
  const unpairedRecords = records
    .filter((each) => draft.isMatchable(each) && !staysBesideAddendum(each))
    .slice(0, EQUALS_MAX)
  if (unpairedRecords.length === 0) return paired
  // A snapshot, whose sender always sends the whole record, gets no doubts.
  return paired.map((item) => ({ ...item, doubts: item.isSnapshot ? [] : unpairedRecords }))
}

/** Returns the items, with each unpaired one given the first unreserved record with its key. */
function pairByRule(
  draft: ChartDraft,
  items: readonly Item[],
  { key, stored }: PairingRule,
): Item[] {
  const unreserved = stored.filter(({ resource }) => draft.isMatchable(resource))
  // The lists are reversed, so that `pop` takes the first record of a key.
  const recordsByKey = Map.groupBy(unreserved.reverse(), key)
  const paired: Item[] = []
  for (const item of items) {
    if (item.stored || !key(item)) {
      paired.push(item)
      continue
    }
    const partner = recordsByKey.get(key(item))?.pop()
    paired.push(partner ? pairWith(draft, item, partner.resource) : item)
  }
  return paired
}

/** Lists the rules that apply, from the strongest evidence to the weakest. */
function chooseRules(
  items: readonly Item[],
  stored: readonly Result[],
  setIds: ReadonlySet<unknown>,
): PairingRule[] {
  const firstResult = items[0]!.resource
  const isAddendumOrUncoded = !codeOf(firstResult) || isAddendum(firstResult)
  if (typeOf(firstResult) === 'Observation' && isAddendumOrUncoded)
    return rulesForAddendaAndUncoded(items, stored)
  if (items.length !== 1 || stored.length !== 1) return rulesForSeveral(items, stored)
  return mayBeFurtherResult(items[0]!, stored[0]!, setIds) ? [] : [{ key: byPosition, stored }]
}

/**
 * Lists the rules for addenda and for results without a code. Such a result replaces another only
 * if no value is lost: both have the same value, or they share a set id that has a blank result.
 */
function rulesForAddendaAndUncoded(
  items: readonly Item[],
  stored: readonly Result[],
): PairingRule[] {
  const allResults = [...items, ...stored]
  const withoutValue = allResults.filter(({ resource }) => !valueOf(resource))
  const setIdsWithoutValue = new Set(withoutValue.map(({ state }) => state.setId))
  const bySetIdIfBlank = ({ state }: Result): number | undefined =>
    setIdsWithoutValue.has(state.setId) ? state.setId : undefined
  const rules: PairingRule[] = [
    { key: ({ resource }) => valueOf(resource), stored },
    { key: bySetIdIfBlank, stored },
  ]
  // A single text may also replace a single record, if one only adds lines to the other.
  const texts = allResults.map(({ resource }) => wordsOf(resource))
  const mayReplace = texts.length === 2 && oneOnlyAddsLines(texts[0]!, texts[1]!)
  return mayReplace ? [...rules, { key: byPosition, stored }] : rules
}

function oneOnlyAddsLines(a: string, b: string): boolean {
  if (a === '' || b === '') return false
  return a.startsWith(`${b}\n`) || b.startsWith(`${a}\n`)
}

/** Orders results by set id. Those without one come first. */
const compareSetIds = (a: Result, b: Result): number => (a.state.setId ?? 0) - (b.state.setId ?? 0)

/**
 * Lists the rules for several results: set id and value together, and then set id. Unless the set
 * ids identify the results, an unchanged value and the position in a complete list come before the
 * set id alone.
 */
function rulesForSeveral(items: readonly Item[], stored: readonly Result[]): PairingRule[] {
  const sortedBySetId = stored.toSorted(compareSetIds)
  const bySetIdAndValue: PairingRule = {
    key: ({ resource, state }) => `${state.setId} ${valueOf(resource)}`,
    stored,
  }
  const byUncorrectedValue: PairingRule = {
    key: ({ resource }) => (rankOf(resource) === RANK.corrected ? undefined : valueOf(resource)),
    stored,
  }
  const bySetId: PairingRule = { key: ({ state }) => state.setId, stored: sortedBySetId }
  const inOrder: PairingRule = { key: byPosition, stored: sortedBySetId }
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

/**
 * Whether the item may add to the stored result, like a second organism under the next set id. It
 * may if set ids identify the results, the report omits the stored one's, and the values differ.
 */
function mayBeFurtherResult(
  item: Item,
  { resource, state }: Result,
  setIds: ReadonlySet<unknown>,
): boolean {
  // A number that is changed, or gets another status, is the same result under any set id.
  const isChangeOrNewStatus = isChange(item) || item.stamp.rank !== rankOf(resource)
  const isNextVersion = 'valueQuantity' in resource && isChangeOrNewStatus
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
  unnamedRecords: readonly Resource[],
): Item[] {
  const stored = unnamedRecords.map((resource) => ({ resource, state: {} }))
  const paired = pairByRule(draft, items, {
    key: ({ resource }) => `text ${valueOf(resource)}`,
    stored,
  })
  const unpairedRecords = unnamedRecords.filter((each) => draft.isMatchable(each))
  if (unpairedRecords.length === 0) return paired
  const unpairedItems = paired.filter((item) => !item.stored && !isAddendum(item.resource))
  // The order tells which is which only if both sides have equally many left.
  const matchedItems = unpairedItems.map((item, at) =>
    unpairedItems.length === unpairedRecords.length
      ? pairWith(draft, item, unpairedRecords[at]!)
      : { ...item, doubts: unpairedRecords.slice(0, EQUALS_MAX) },
  )
  return replaceItems(paired, matchedItems)
}

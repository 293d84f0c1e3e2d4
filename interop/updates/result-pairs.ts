/**
 * Pairs incoming results with stored ones that code and time cannot tell apart, such as a culture's
 * organisms.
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

const byPosition = (): string => 'any'
const isAddendum = (result: Resource): boolean => sectionOf(result) === 'ADT'

/** Reserves a record for the item, and returns the item as a version of that record. */
export function pairWith(draft: ChartDraft, item: Item, stored: Resource): Item {
  draft.reserve(stored)
  const isStated = isEqual(lastWriterStamp(stored, 'effective'), lastWriterStamp(stored, 'status'))
  const hasTime = isStated && hasOwnTime(item) && isSameTime(item.resource, stored)
  const keepsTime = hasTime && isCorrected(item.resource) !== isCorrected(stored)
  const state = keepsTime ? { ...item.state, keepsTime } : item.state
  return { ...item, stored, state }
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
  const isAlike = (each: Resource): boolean =>
    !mayDifferByName(first, each) || !valueOf(first) || !valueOf(each)
  const named = pool.filter((each) => !mayDifferByName(first, each))
  const candidates = named.length > 0 ? named : pool.filter(isAlike)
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

function pairByRule(
  draft: ChartDraft,
  items: readonly Item[],
  { key, stored }: PairingRule,
): Item[] {
  const free = stored.filter(({ resource }) => draft.isFree(resource))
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
  const [a, b] = all.map(({ resource }) => wordsOf(resource))
  if (all.length !== 2 || !a || !b) return rules
  const addsLines = a.startsWith(`${b}\n`) || b.startsWith(`${a}\n`)
  return addsLines ? [...rules, { key: byPosition, stored }] : rules
}

function rulesForSeveral(items: readonly Item[], stored: readonly Result[]): PairingRule[] {
  const keepsSetIds = [...items, ...stored].some(({ state }) => state.keepsSetIds)
  const sorted = stored.toSorted((a, b) => (a.state.setId ?? 0) - (b.state.setId ?? 0))
  const byUncorrectedValue = ({ resource }: Result): string | undefined =>
    rankOf(resource) === RANK.corrected ? undefined : valueOf(resource)
  const rules: PairingRule[] = [
    { key: ({ resource, state }) => `${state.setId} ${valueOf(resource)}`, stored },
  ]
  if (!keepsSetIds) rules.push({ key: byUncorrectedValue, stored })
  if (!keepsSetIds && items.length >= stored.length) rules.push({ key: byPosition, stored: sorted })
  rules.push({ key: ({ state }) => state.setId, stored: sorted })
  // A message that has them all shows that the set ids have shifted.
  if (items.length === stored.length && items.every(({ state }) => !state.keepsSetIds))
    rules.push({ key: byPosition, stored: sorted })
  return rules
}

/** Whether the item may add to the stored result, like a second organism under the next set id. */
function mayBeFurtherResult(
  item: Item,
  { resource, state }: Result,
  setIds: ReadonlySet<unknown>,
): boolean {
  const isNextVersion =
    'valueQuantity' in resource && (isChange(item) || item.stamp.rank !== rankOf(resource))
  const keepsSetIds = item.state.keepsSetIds || state.keepsSetIds
  if (isNextVersion || !keepsSetIds) return false
  if (state.setId === undefined || setIds.has(state.setId)) return false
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
  const decided = changed.map((item, at) =>
    changed.length === rest.length
      ? pairWith(draft, item, rest[at]!)
      : { ...item, doubts: rest.slice(0, EQUALS_MAX) },
  )
  return replaceItems(paired, decided)
}

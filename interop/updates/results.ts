/** Finds the records that the results, attachments and specimens of one report continue. */
import { textAt } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { CANDIDATES_MAX, isMarked, type ChartDraft, type Item } from './draft.ts'
import {
  citedIds,
  codeOf,
  haveOtherNumbers,
  idOf,
  isEqual,
  isSameTime,
  isVitalSign,
  sectionOf,
  timeOf,
  typeOf,
  valueOf,
  wordsOf,
} from './elements.ts'
import { codeKey, instanceKeys, timeKey } from './keys.ts'
import { inferState, stampOf } from './merge.ts'
import { mayNameAnother, nameKey, namesAnother } from './names.ts'
import { joinHalves } from './pressures.ts'
import { separateRival } from './rivals.ts'
import { hasOwnTime, isChange, isCorrected, relate } from './series.ts'
import { digestOf, stateOf, withState, type State } from './state.ts'
import { pairTexts } from './texts.ts'
import { RANK, rankOf, reopens } from './versions.ts'
import type { Resource } from './view.ts'

/** Enough to tell the results of one code from a series. */
const EQUALS_MAX = 16

const isAddendum = (result: Resource): boolean => sectionOf(result) === 'ADT'

/** The results that a report lists and that have no state, each with the state it would have. */
export async function inheritedResults(
  draft: ChartDraft,
  report: Resource | undefined,
): Promise<Resource[]> {
  if (!report || !inferState(report).isInherited) return []
  const issued = stateOf(report) ? '' : textAt(report, 'issued')
  const group = digestOf(idOf(report))
  return (await draft.get('Observation', citedIds(report, 'result'))).flatMap((each, at) =>
    stateOf(each) ? [] : [withState(each, { ...inferState(each, issued), group, setId: at + 1 })],
  )
}

/** Sets `stored` or `doubts` of each item. All have one `state.group`. */
export async function identifyResults(
  draft: ChartDraft,
  items: readonly Item[],
  parent: Item | undefined,
): Promise<void> {
  if (parent && !parent.stored) return doubtWithReport(draft, items, parent.doubts ?? [])
  const stateless = await inheritedResults(draft, parent?.stored)
  const inherited = groupBy(stateless, codeOf)
  const setIds = new Set(items.map(({ state }) => state.setId))
  const byNumber = groupBy(items, ({ resource, state }) =>
    instanceKeys(state.group!, resource).at(-1),
  )
  for (const [key, [item, twin]] of byNumber) {
    const [named, second] = key && !twin ? await draft.find('Observation', [key], 2) : []
    if (named && !second && draft.isFree(named)) take(draft, item!, named)
  }
  const rest = items.filter(({ stored }) => !stored)
  const kindOf = ({ resource, state }: Item): string =>
    codeKey(`${typeOf(resource)} ${state.subId} ${nameKey(resource)}`, resource)
  for (const kind of groupBy(rest, kindOf).values()) {
    const byTime = groupBy(kind, ({ resource }) => timeOf(resource))
    const listed = inherited.get(codeOf(kind[0]!.resource)) ?? []
    for (const equals of byTime.values()) {
      const old = await oldCandidates(draft, equals, parent, listed)
      pair(
        draft,
        equals,
        await candidatesFor(draft, equals, old, byTime.size > 1 ? undefined : parent),
        setIds,
      )
    }
  }
  const sections = items.filter(({ stored, resource }) => !stored && sectionOf(resource))
  const oldCode = ({ resource }: Item): string =>
    codeOf(resource) === sectionOf(resource)
      ? textAt(resource, 'code.text')
          .replace(/(?:^|: )[^:]*$/, '')
          .toLowerCase()
      : codeOf(resource)
  for (const [code, own] of groupBy(sections, oldCode))
    pairOldSections(draft, own, inherited.get(code) ?? [])
  await pairTexts(draft, items, stateless)
  for (const item of items) {
    await joinHalves(draft, item, stateless)
    item.doubts = item.stored ? [] : (item.doubts ?? []).filter((each) => draft.isFree(each))
    await separateRival(draft, item)
  }
}

/** Those of the same time. With `parent`, failing those, the ones whose time may have changed. */
async function candidatesFor(
  draft: ChartDraft,
  equals: readonly Item[],
  old: readonly Resource[],
  parent: Item | undefined,
): Promise<Resource[]> {
  const item = equals[0]!
  const { resource, state } = item
  const type = typeOf(resource)
  const group = state.group!
  const isOpen = (each: Resource): boolean =>
    draft.isFree(each) &&
    !haveOtherNumbers(resource, each) &&
    !namesAnother(resource, each) &&
    (old.includes(each) || stateOf(each)?.subId === state.subId)
  const found = await draft.find(type, [timeKey(group, resource)], CANDIDATES_MAX + equals.length)
  const pool = [...old.filter((each) => isSameTime(resource, each)), ...found].filter(isOpen)
  // Only MSH-7 tells such readings apart.
  if (!timeOf(resource) && isVitalSign(resource) && !isChange(item))
    return pool.filter((each) => stampOf(each, 'code')?.sent === item.stamp.sent)
  if (pool.length > 0 || !parent) return pool
  const ofCode = [...old, ...(await draft.find(type, [codeKey(group, resource)], EQUALS_MAX))]
  const others = ofCode.filter(isOpen)
  const isSeries = new Set(others.map(timeOf)).size > 1
  const relation = (each: Resource): string => relate(item, each, parent.resource)
  const doubts = ofCode.filter((each) => {
    if (namesAnother(resource, each) || sectionOf(resource) !== sectionOf(each)) return false
    const isAdvance = isChange(item) || (item.stamp.rank ?? 0) > (rankOf(each) ?? RANK.final)
    if (isOpen(each) && isSeries && !hasOwnTime(item)) return isAdvance
    if (isOpen(each))
      return (!isSeries || (isMarked(each) && isChange(item))) && relation(each) !== 'series'
    const isNews = isAdvance || reopens(item.stamp, stampOf(each, 'status'))
    return isNews && isSameTime(resource, each) && !state.subId !== !stateOf(each)?.subId
  })
  for (const each of equals) each.doubts = doubts
  return isSeries ? [] : others.filter((each) => relation(each) === 'versions')
}

function take(draft: ChartDraft, item: Item, stored: Resource): void {
  item.stored = stored
  const isStated = isEqual(stampOf(stored, 'effective'), stampOf(stored, 'status'))
  const hasTime = isStated && hasOwnTime(item) && isSameTime(item.resource, stored)
  if (hasTime && isCorrected(item.resource) !== isCorrected(stored)) item.state.keepsTime = true
  draft.taken.add(idOf(stored))
}

async function doubtWithReport(
  draft: ChartDraft,
  items: readonly Item[],
  reports: readonly Resource[],
): Promise<void> {
  const results = await draft.get(
    'Observation',
    reports.flatMap((each) => citedIds(each, 'result')),
  )
  const byCode = groupBy(results, codeOf)
  for (const item of items.filter(isChange)) item.doubts = byCode.get(codeOf(item.resource)) ?? []
}

/** Of a result without a state, only the id tells its OBX-4, and its report may no longer list it. */
async function oldCandidates(
  draft: ChartDraft,
  equals: readonly Item[],
  parent: Item | undefined,
  listed: readonly Resource[],
): Promise<Resource[]> {
  const { resource, state } = equals[0]!
  if (parent && sectionOf(resource)) return []
  const ids = equals.flatMap((item) => draft.idsOf(item))
  const tellsIds = !parent?.stored || draft.idsOf(parent).includes(idOf(parent.stored))
  const own = listed.filter(
    (each) =>
      typeOf(each) === typeOf(resource) && (!state.subId || !tellsIds || ids.includes(idOf(each))),
  )
  const listedIds = new Set(own.map(idOf))
  const unlisted = await draft.get(
    typeOf(resource),
    ids.filter((id) => !listedIds.has(id)),
  )
  return [...own, ...unlisted.filter((each) => !stateOf(each) && isSameTime(resource, each))]
}

/** Pairs results that agree in code, OBX-4 and time, from the strongest evidence to the weakest. */
function pair(
  draft: ChartDraft,
  items: readonly Item[],
  pool: readonly Resource[],
  setIds: ReadonlySet<unknown>,
): void {
  type Side = { readonly resource: Resource; readonly state: State }
  const first = items[0]!.resource
  const isAlike = (each: Resource): boolean =>
    !mayNameAnother(first, each) || !valueOf(first) || !valueOf(each)
  const named = pool.filter((each) => !mayNameAnother(first, each))
  const stored = (named.length > 0 ? named : pool.filter(isAlike)).map((resource): Side => ({
    resource,
    state: stateOf(resource) ?? {},
  }))
  const left = (): Side[] => stored.filter(({ resource }) => draft.isFree(resource))
  const by = (keyOf: (side: Side) => unknown): void => {
    const waiting = groupBy(left().reverse(), keyOf)
    for (const item of items.filter((each) => !each.stored && keyOf(each))) {
      const found = waiting.get(keyOf(item))?.pop()
      if (found) take(draft, item, found.resource)
    }
  }
  const keepsSetIds = [...items, ...stored].some(({ state }) => state.keepsSetIds)
  if (typeOf(first) === 'Observation' && (!codeOf(first) || isAddendum(first))) {
    // Nothing names these, so one replaces another only if no value is lost.
    const sides = [...items, ...stored]
    const blank = new Set(sides.map(({ resource, state }) => !valueOf(resource) && state.setId))
    by(({ resource }) => valueOf(resource))
    by(({ state }) => blank.has(state.setId) && state.setId)
    const [a, b] = sides.map(({ resource }) => wordsOf(resource))
    if (sides.length === 2 && a && b) by(() => a.startsWith(`${b}\n`) || b.startsWith(`${a}\n`))
  } else if (items.length === 1 && stored.length === 1) {
    const item = items[0]!
    const { resource, state } = stored[0]!
    const values = [valueOf(item.resource), valueOf(resource)]
    const isNextVersion =
      'valueQuantity' in resource && (isChange(item) || item.stamp.rank !== rankOf(resource))
    // As a second organism, which comes alone under the next set id.
    const mayBeAnother =
      keepsSetIds &&
      state.setId !== undefined &&
      !setIds.has(state.setId) &&
      !values.includes('') &&
      values[0] !== values[1]
    by(() => !mayBeAnother || isNextVersion)
  } else {
    by(({ resource, state }) => `${state.setId} ${valueOf(resource)}`)
    if (!keepsSetIds) by(({ resource }) => rankOf(resource) !== RANK.corrected && valueOf(resource))
    stored.sort((a, b) => (a.state.setId ?? 0) - (b.state.setId ?? 0))
    if (!keepsSetIds && items.length >= stored.length) by(() => true)
    by(({ state }) => state.setId)
    // A message that has them all shows that the set ids have shifted.
    if (items.length === stored.length && items.every(({ state }) => !state.keepsSetIds))
      by(() => true)
  }
  // A further addendum is only added, but a corrected one may replace another.
  const isAdded = (other: Resource): boolean =>
    isAddendum(first) && [first, other].every(({ status }) => status !== 'corrected')
  const rest = pool.filter((each) => draft.isFree(each) && !isAdded(each)).slice(0, EQUALS_MAX)
  if (rest.length > 0) for (const item of items) item.doubts = item.isSnapshot ? [] : rest
}

/** Release 0.2.0 stored sections without their names, so only their text or their order tells. */
function pairOldSections(
  draft: ChartDraft,
  items: readonly Item[],
  old: readonly Resource[],
): void {
  const left = (): Resource[] => old.filter((each) => draft.isFree(each))
  const byValue = groupBy(left(), valueOf)
  for (const item of items) {
    const same = byValue.get(valueOf(item.resource))?.shift()
    if (same) take(draft, item, same)
  }
  const changed = items.filter(({ stored, resource }) => !stored && !isAddendum(resource))
  const rest = left()
  changed.forEach((item, at) => {
    if (changed.length === rest.length) take(draft, item, rest[at]!)
    else if (rest.length > 0) item.doubts = rest.slice(0, EQUALS_MAX)
  })
}

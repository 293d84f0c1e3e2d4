/**
 * Finds the stored records that the results, attachments and specimens of one report update. A
 * legacy result is one that an earlier release stored without a state, so that no key finds it.
 */
import { textAt } from '../../clinical/json.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'
import { CANDIDATES_MAX, isPossibleDuplicate, type ChartDraft } from './draft.ts'
import {
  citedIds,
  codeOf,
  haveOtherNumbers,
  idOf,
  isSameTime,
  isVitalSign,
  sectionOf,
  timeOf,
  typeOf,
} from './elements.ts'
import { replaceItems, type Item } from './item.ts'
import { codeKey, instanceKeys, timeKey } from './keys.ts'
import { inferState, lastWriterStamp } from './merge.ts'
import { nameKey, differsByName } from './names.ts'
import { mergeSplitBloodPressure } from './split-blood-pressure.ts'
import { EQUALS_MAX, pairEquals, pairSections, pairWith } from './result-pairs.ts'
import { separateRival } from './rivals.ts'
import { hasOwnTime, isChange, relate } from './series.ts'
import { digestOf, stateOf, withState } from './state.ts'
import { matchTexts } from './texts.ts'
import { RANK, rankOf, reopens } from './versions.ts'
import type { Resource } from './view.ts'

/** Finds the legacy results that a report lists, and gives each the state that it would have. */
export async function findLegacyResults(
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

/** Returns the items of one group, each with its match. The strongest evidence is tried first. */
export async function matchResults(
  draft: ChartDraft,
  sent: readonly Item[],
  parent: Item | undefined,
): Promise<Item[]> {
  if (parent && !parent.stored) return doubtWithReport(draft, sent, parent.doubts ?? [])
  const legacy = await findLegacyResults(draft, parent?.stored)
  let items = await matchByIdentifier(draft, sent)
  items = await matchByCodeAndTime(draft, items, parent, legacy)
  items = matchLegacySections(draft, items, legacy)
  items = await matchTexts(draft, items, legacy)

  const matched: Item[] = []
  for (const item of items) {
    const stored = item.stored ?? (await mergeSplitBloodPressure(draft, item, legacy))
    const doubts = stored ? [] : (item.doubts ?? []).filter((each) => draft.isFree(each))
    matched.push(await separateRival(draft, { ...item, stored, doubts }))
  }
  return matched
}

/**
 * Matches the results whose own identifier (OBX-21) is unique in both the message and the report.
 */
async function matchByIdentifier(draft: ChartDraft, items: readonly Item[]): Promise<Item[]> {
  const byNumber = groupBy(items, ({ resource, state }) =>
    instanceKeys(state.group!, resource).at(-1),
  )
  const matched: Item[] = []
  for (const [key, sent] of byNumber) {
    if (!key || sent.length > 1) continue
    const [only, second] = await draft.find('Observation', [key], 2)
    if (only && !second && draft.isFree(only)) matched.push(pairWith(draft, sent[0]!, only))
  }
  return replaceItems(items, matched)
}

/**
 * Matches the remaining results by code, OBX-4 and time. This finds the record of most corrections.
 */
async function matchByCodeAndTime(
  draft: ChartDraft,
  items: readonly Item[],
  parent: Item | undefined,
  legacy: readonly Resource[],
): Promise<Item[]> {
  const legacyByCode = groupBy(legacy, codeOf)
  const setIds = new Set(items.map(({ state }) => state.setId))
  const rest = items.filter(({ stored }) => !stored)
  const kindOf = ({ resource, state }: Item): string =>
    codeKey(`${typeOf(resource)} ${state.subId} ${nameKey(resource)}`, resource)
  const matched: Item[][] = []
  for (const kind of groupBy(rest, kindOf).values()) {
    const byTime = groupBy(kind, ({ resource }) => timeOf(resource))
    const listed = legacyByCode.get(codeOf(kind[0]!.resource)) ?? []
    // Several times in one message are a series, so none of them is a changed time.
    const report = byTime.size > 1 ? undefined : parent?.resource
    for (const equals of byTime.values()) {
      const old = await findLegacyCandidates(draft, equals, parent, listed)
      const { candidates, doubts } = await findCandidates(draft, equals, old, report)
      const doubted = equals.map((item) => ({ ...item, doubts }))
      matched.push(pairEquals(draft, doubted, candidates, setIds))
    }
  }
  return replaceItems(items, matched.flat())
}

/**
 * Finds the records that `equals`, which agree in code, OBX-4 and time, may update. These are the
 * records of the same time. If there are none and `report` is given, the time may have changed.
 */
async function findCandidates(
  draft: ChartDraft,
  equals: readonly Item[],
  old: readonly Resource[],
  report: Resource | undefined,
): Promise<{ candidates: Resource[]; doubts: Resource[] }> {
  const item = equals[0]!
  const { resource, state } = item
  const type = typeOf(resource)
  const group = state.group!
  const isEligible = (each: Resource): boolean =>
    draft.isFree(each) &&
    !haveOtherNumbers(resource, each) &&
    !differsByName(resource, each) &&
    (old.includes(each) || stateOf(each)?.subId === state.subId)
  const found = await draft.find(type, [timeKey(group, resource)], CANDIDATES_MAX + equals.length)
  const sameTime = [...old.filter((each) => isSameTime(resource, each)), ...found].filter(
    isEligible,
  )
  if (!timeOf(resource) && isVitalSign(resource) && !isChange(item)) {
    // Only MSH-7 tells undated readings apart.
    const candidates = sameTime.filter(
      (each) => lastWriterStamp(each, 'code')?.sent === item.stamp.sent,
    )
    return { candidates, doubts: [] }
  }
  if (sameTime.length > 0 || !report) return { candidates: sameTime, doubts: [] }

  const ofCode = [...old, ...(await draft.find(type, [codeKey(group, resource)], EQUALS_MAX))]
  const others = ofCode.filter(isEligible)
  const isSeries = new Set(others.map(timeOf)).size > 1
  const relation = (each: Resource): string => relate(item, each, report)
  const doubts = ofCode.filter((each) => {
    if (differsByName(resource, each) || sectionOf(resource) !== sectionOf(each)) return false
    const isAdvance = isChange(item) || (item.stamp.rank ?? 0) > (rankOf(each) ?? RANK.final)
    if (!isEligible(each)) {
      const isNews = isAdvance || reopens(item.stamp, lastWriterStamp(each, 'status'))
      const onlyOneHasSubId = Boolean(state.subId) !== Boolean(stateOf(each)?.subId)
      return isNews && isSameTime(resource, each) && onlyOneHasSubId
    }
    if (!isSeries) return relation(each) !== 'series'
    if (!hasOwnTime(item)) return isAdvance
    return isPossibleDuplicate(each) && isChange(item) && relation(each) !== 'series'
  })
  const candidates = isSeries ? [] : others.filter((each) => relation(each) === 'versions')
  return { candidates, doubts }
}

/**
 * If a new report may be a version of `reports`, its corrections may be versions of their results.
 */
async function doubtWithReport(
  draft: ChartDraft,
  items: readonly Item[],
  reports: readonly Resource[],
): Promise<Item[]> {
  const results = await draft.get(
    'Observation',
    reports.flatMap((each) => citedIds(each, 'result')),
  )
  const byCode = groupBy(results, codeOf)
  return items.map((item) =>
    isChange(item) ? { ...item, doubts: byCode.get(codeOf(item.resource)) ?? [] } : item,
  )
}

/**
 * Finds the legacy results that `equals` may update. Only the id of such a result tells its OBX-4,
 * and its report may no longer list it.
 */
async function findLegacyCandidates(
  draft: ChartDraft,
  equals: readonly Item[],
  parent: Item | undefined,
  listed: readonly Resource[],
): Promise<Resource[]> {
  const { resource, state } = equals[0]!
  if (parent && sectionOf(resource)) return []
  const ids = equals.flatMap((item) => draft.possibleIds(item))
  const tellsIds = !parent?.stored || draft.possibleIds(parent).includes(idOf(parent.stored))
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

/**
 * Matches the sections of a narrative report with those that release 0.2.0 stored without names.
 */
function matchLegacySections(
  draft: ChartDraft,
  items: readonly Item[],
  legacy: readonly Resource[],
): Item[] {
  const legacyByCode = groupBy(legacy, codeOf)
  const sections = items.filter(({ stored, resource }) => !stored && sectionOf(resource))
  const matched = [...groupBy(sections, legacySectionCode)].flatMap(([code, sent]) =>
    pairSections(draft, sent, legacyByCode.get(code) ?? []),
  )
  return replaceItems(items, matched)
}

/**
 * Gives the code that a section had in release 0.2.0, or else its words without the section's name.
 */
function legacySectionCode({ resource }: Item): string {
  if (codeOf(resource) !== sectionOf(resource)) return codeOf(resource)
  return textAt(resource, 'code.text')
    .replace(/(?:^|: )[^:]*$/, '')
    .toLowerCase()
}

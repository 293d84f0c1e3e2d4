/**
 * Finds the stored records that the results, attachments and specimens of one report update.
 *
 * An item is one incoming result. Matching gives it `stored`, the record that it updates, or
 * `doubts`, the records of which it may be a duplicate. A record's state is what it remembers of
 * its messages. A legacy result was stored by an earlier release without one, so no key finds it.
 */
import { textAt } from '../../clinical/json.ts'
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
import { compareAcrossOrganisms, distinguishingName, isOfOtherOrganism } from './organisms.ts'
import { mergeSplitBloodPressure } from './split-blood-pressure.ts'
import { EQUALS_MAX, pairEquals, pairSections, pairWith } from './result-pairs.ts'
import { findRivals, separateRival, withdrawReplacedRivals } from './rivals.ts'
import { hasOwnTime, isChange, relate } from './series.ts'
import { digestOf, stateOf, withState } from './state.ts'
import { separateSubjects } from './subjects.ts'
import { matchTexts } from './texts.ts'
import { RANK, rankOf, reopens } from './versions.ts'
import type { Resource } from './view.ts'

/** The records that an incoming result may update, and those to mark if it updates none. */
interface Candidates {
  readonly candidates: Resource[]
  readonly doubts: Resource[]
}

/** One search for the records of the incoming results that agree in code, OBX-4 and time. */
interface Search {
  readonly draft: ChartDraft
  /** The first of those results, which stands for all. */
  readonly item: Item
  readonly itemCount: number
  /** The legacy results that have their code and OBX-4. */
  readonly legacy: readonly Resource[]
}

/** Finds the legacy results that a report lists, and gives each the state that it would have. */
export async function findLegacyResults(
  draft: ChartDraft,
  report: Resource | undefined,
): Promise<Resource[]> {
  if (!report || !inferState(report).isInherited) return []
  // Once a message has updated the report, its `issued` no longer dates the legacy results.
  const issued = stateOf(report) ? '' : textAt(report, 'issued')
  const group = digestOf(idOf(report))
  return (await draft.get('Observation', citedIds(report, 'result'))).flatMap((each, at) =>
    stateOf(each) ? [] : [withState(each, { ...inferState(each, issued), group, setId: at + 1 })],
  )
}

/**
 * Returns the results of one report, each with its match. The strongest evidence is tried first.
 * `parent` is the report or immunization, if they have one. In the draft, this reserves the matched
 * records, and withdraws the contradicting versions (rivals.ts) that a result replaces.
 */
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
  if (parent?.stored) items = await separateSubjects(draft, parent.stored, items)

  const matched: Item[] = []
  for (const item of items) {
    const stored = item.stored ?? (await mergeSplitBloodPressure(draft, item, legacy))
    const doubts = stored ? [] : (item.doubts ?? []).filter((each) => draft.isMatchable(each))
    const withRecord = { ...item, stored, doubts }
    matched.push(await settleContradiction(draft, withRecord))
  }
  return matched
}

/** Decides how a matched result meets a record that says something else. */
async function settleContradiction(draft: ChartDraft, item: Item): Promise<Item> {
  const order = compareAcrossOrganisms(item)
  if (order < 0 || item.isOverruled) return { ...item, isOverruled: true }
  const rivals = await findRivals(draft, item)
  withdrawReplacedRivals(draft, item, rivals)
  if (order > 0 || item.startsAfresh) return { ...item, startsAfresh: true }
  return separateRival(item, rivals)
}

/**
 * Matches the results whose own identifier (OBX-21) is unique in both the message and the report.
 */
async function matchByIdentifier(draft: ChartDraft, items: readonly Item[]): Promise<Item[]> {
  const byNumber = Map.groupBy(items, ({ resource, state }) =>
    instanceKeys(state.group!, resource).at(-1),
  )
  const matched: Item[] = []
  for (const [key, sent] of byNumber) {
    if (!key || sent.length > 1) continue
    const [record, secondRecord] = await draft.find('Observation', [key], 2)
    if (!record || secondRecord) continue
    if (draft.isMatchable(record)) matched.push(pairWith(draft, sent[0]!, record))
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
  const legacyByCode = Map.groupBy(legacy, codeOf)
  const setIds = new Set(items.map(({ state }) => state.setId))
  const unmatchedItems = items.filter(({ stored }) => !stored)
  const codeAndSubIdOf = (item: Item): string => {
    const { resource, state } = item
    const group = state.subId ?? distinguishingName(item)
    return codeKey(`${typeOf(resource)} ${group} ${nameKey(resource)}`, resource)
  }
  const matched: Item[][] = []
  for (const itemsOfCode of Map.groupBy(unmatchedItems, codeAndSubIdOf).values()) {
    const byTime = Map.groupBy(itemsOfCode, ({ resource }) => timeOf(resource))
    const listedLegacy = legacyByCode.get(codeOf(itemsOfCode[0]!.resource)) ?? []
    // Several times in one message are a series, so none of them is a changed time.
    const isSeries = byTime.size > 1
    for (const itemsOfTime of byTime.values()) {
      const search = {
        draft,
        item: itemsOfTime[0]!,
        itemCount: itemsOfTime.length,
        legacy: await findLegacyCandidates(draft, itemsOfTime, parent, listedLegacy),
      }
      const { candidates, doubts } = await findCandidates(search, parent?.resource, isSeries)
      const doubted = itemsOfTime.map((item) => ({ ...item, doubts }))
      matched.push(pairEquals(draft, doubted, candidates, setIds))
    }
  }
  return replaceItems(items, matched.flat())
}

/**
 * Finds the records that a result may update. Normally these have the same time. If there are none,
 * the sender may have changed the time, unless the result has no report or was sent in a series.
 */
async function findCandidates(
  search: Search,
  report: Resource | undefined,
  isSentInSeries: boolean,
): Promise<Candidates> {
  const { item } = search
  const sameTime = await findAtSameTime(search)
  const isUndatedVitalSign = !timeOf(item.resource) && isVitalSign(item.resource)
  if (isUndatedVitalSign && !isChange(item)) {
    // Only MSH-7 tells undated readings apart, so only a resend updates one.
    const isResent = (each: Resource): boolean =>
      lastWriterStamp(each, 'code')?.sent === item.stamp.sent
    return { candidates: sameTime.filter(isResent), doubts: [] }
  }
  if (sameTime.length > 0 || !report || isSentInSeries) return { candidates: sameTime, doubts: [] }
  return findAtOtherTimes(search, report)
}

/** Whether no other result has taken the record, and it agrees in OBX-21, name, OBX-4 and organism. */
function isEligible({ draft, item, legacy }: Search, record: Resource): boolean {
  if (!draft.isMatchable(record) || isOfOtherOrganism(item, record)) return false
  if (haveOtherNumbers(item.resource, record) || differsByName(item.resource, record)) return false
  return legacy.includes(record) || stateOf(record)?.subId === item.state.subId
}

async function findAtSameTime(search: Search): Promise<Resource[]> {
  const { draft, item, itemCount, legacy } = search
  const { resource, state } = item
  const key = timeKey(state.group!, resource)
  const found = await draft.find(typeOf(resource), [key], CANDIDATES_MAX + itemCount)
  const legacyOfTime = legacy.filter((each) => isSameTime(resource, each))
  return [...legacyOfTime, ...found].filter((each) => isEligible(search, each))
}

/**
 * Finds the report's records of this code whose time the result may have changed. Records that
 * already form a series never change their time, so they can only be possible duplicates.
 */
async function findAtOtherTimes(search: Search, report: Resource): Promise<Candidates> {
  const { draft, item, legacy } = search
  const { resource, state } = item
  const found = await draft.find(typeOf(resource), [codeKey(state.group!, resource)], EQUALS_MAX)
  const recordsOfCode = [...legacy, ...found]
  const eligible = recordsOfCode.filter((each) => isEligible(search, each))
  const isStoredSeries = new Set(eligible.map(timeOf)).size > 1

  const doubts = recordsOfCode.filter((record) => {
    if (differsByName(resource, record) || sectionOf(resource) !== sectionOf(record)) return false
    if (!eligible.includes(record)) return mayHaveGainedOrLostSubId(item, record)
    if (isStoredSeries) return mayUpdateOneOfSeries(item, record, report)
    return relate(item, record, report) !== 'series'
  })
  if (isStoredSeries) return { candidates: [], doubts }
  const candidates = eligible.filter((each) => relate(item, each, report) === 'versions')
  return { candidates, doubts }
}

/**
 * Whether the result is sent as a change, or has a higher status than the record. If its status is
 * unknown, the result counts as registered, and the record as final.
 */
function advances(item: Item, record: Resource): boolean {
  const sentRank = item.stamp.rank ?? RANK.registered
  const storedRank = rankOf(record) ?? RANK.final
  return isChange(item) || sentRank > storedRank
}

/** Whether the result looks like the record's next version, except that only one has an OBX-4. */
function mayHaveGainedOrLostSubId(item: Item, record: Resource): boolean {
  const isNextVersion =
    advances(item, record) || reopens(item.stamp, lastWriterStamp(record, 'status'))
  const onlyOneHasSubId = Boolean(item.state.subId) !== Boolean(stateOf(record)?.subId)
  return isNextVersion && isSameTime(item.resource, record) && onlyOneHasSubId
}

/**
 * Whether the result may be meant for this reading of a series. Without a time in OBX-14, it may be
 * meant for any that it advances. With one, only a change can be, and only for a reading that is
 * already a possible duplicate.
 */
function mayUpdateOneOfSeries(item: Item, record: Resource, report: Resource): boolean {
  if (!hasOwnTime(item)) return advances(item, record)
  return isPossibleDuplicate(record) && isChange(item) && relate(item, record, report) !== 'series'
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
  const byCode = Map.groupBy(results, codeOf)
  return items.map((item) =>
    isChange(item) ? { ...item, doubts: byCode.get(codeOf(item.resource)) ?? [] } : item,
  )
}

/**
 * Finds the legacy results that `itemsOfTime` may update. Only the id of such a result tells its
 * OBX-4, and its report may no longer list it.
 */
async function findLegacyCandidates(
  draft: ChartDraft,
  itemsOfTime: readonly Item[],
  parent: Item | undefined,
  listedLegacy: readonly Resource[],
): Promise<Resource[]> {
  const { resource, state } = itemsOfTime[0]!
  // `matchLegacySections` matches the sections of a report.
  if (parent && sectionOf(resource)) return []
  const ids = itemsOfTime.flatMap((item) => draft.possibleIds(item))
  // If the report was stored under another key, its results' ids cannot be derived and tell
  // nothing.
  const canDeriveIds = !parent?.stored || draft.possibleIds(parent).includes(idOf(parent.stored))
  const mustMatchId = Boolean(state.subId) && canDeriveIds
  const listedCandidates = listedLegacy.filter(
    (each) => typeOf(each) === typeOf(resource) && (!mustMatchId || ids.includes(idOf(each))),
  )
  const listedIds = new Set(listedCandidates.map(idOf))
  const unlisted = await draft.get(
    typeOf(resource),
    ids.filter((id) => !listedIds.has(id)),
  )
  return [
    ...listedCandidates,
    ...unlisted.filter((each) => !stateOf(each) && isSameTime(resource, each)),
  ]
}

/**
 * Matches the sections of a narrative report with those that release 0.2.0 stored without names.
 */
function matchLegacySections(
  draft: ChartDraft,
  items: readonly Item[],
  legacy: readonly Resource[],
): Item[] {
  const legacyByCode = Map.groupBy(legacy, codeOf)
  const sections = items.filter(({ stored, resource }) => !stored && sectionOf(resource))
  const matched = [...Map.groupBy(sections, legacySectionCode)].flatMap(([code, sent]) =>
    pairSections(draft, sent, legacyByCode.get(code) ?? []),
  )
  return replaceItems(items, matched)
}

/**
 * Gives the code that a section had in release 0.2.0, or else its words without the section's name.
 */
function legacySectionCode({ resource }: Item): string {
  if (codeOf(resource) !== sectionOf(resource)) return codeOf(resource)
  // The section's name is the whole text, or follows its last colon.
  return textAt(resource, 'code.text')
    .replace(/(?:^|: )[^:]*$/, '')
    .toLowerCase()
}

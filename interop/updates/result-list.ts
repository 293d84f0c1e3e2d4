/**
 * Keeps a stored report's lists of results, specimens and attachments up to date.
 *
 * `item` is the incoming report, and its `members` are the results that came with it. A long report
 * moves its earlier results to a further DiagnosticReport, which is called a part. A snapshot comes
 * from a sender that always sends the whole report.
 */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { ChartDraft } from './draft.ts'
import { citedIds, codeOf, idOf, isEqual, isVitalSign, timeOf, typeOf } from './elements.ts'
import type { Item } from './item.ts'
import { ALL_FIELDS, lastWriterStamp } from './merge.ts'
import { findLegacyResults } from './results.ts'
import { digestOf, stateOf, withState } from './state.ts'
import { compareStamps, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/** A report that lists this many results is split before it takes more. */
const RESULTS_MAX = 200

/** Adds the members that came with a new version of the report to those that it listed before. */
export async function updateResultList(
  draft: ChartDraft,
  item: Item,
  stored: Resource,
  members: readonly Item[],
): Promise<void> {
  const before = citedIds(stored, 'result')
  const given = citedIds(item.resource, 'result')
  const cite = createCiter(stored)
  const group = digestOf(idOf(stored))
  const hasParts = (await draft.find('DiagnosticReport', [group], 1)).length > 0
  const newIds = new Set(members.filter((each) => !each.stored).map((each) => idOf(each.resource)))
  // A stored result that the report does not list may be in a part, so then only new ones are
  // added.
  const added = hasParts ? given.filter((id) => newIds.has(id)) : given
  const omitted = await withdrawOmitted(draft, item, stored, members)
  let ids = mergeOrders(before, added, isOutdated(item, stored)).filter((id) => !omitted.has(id))

  const report = draft.current(stored)
  // A report that is itself sent with so many results is not split.
  const isFull = before.length >= RESULTS_MAX && given.length < RESULTS_MAX
  if (isFull && ids.some((id) => newIds.has(id))) {
    const earlierIds = ids.filter((id) => !newIds.has(id))
    await splitOff(draft, stored, { ...report, result: cite(earlierIds) })
    ids = ids.filter((id) => newIds.has(id))
  }
  const specimenIds = [stored, item.resource].flatMap((each) => citedIds(each, 'specimen'))
  const specimen = cite([...new Set(specimenIds)])
  const forms = Map.groupBy(valuesAt([stored, item.resource], 'presentedForm'), (each) =>
    textAt(each, 'url'),
  )
  const presentedForm = forms.size > 0 ? [...forms.values()].map(([first]) => first) : undefined
  draft.put({ ...report, specimen, presentedForm, result: cite(ids) })
}

/** Whether the report has had a newer version than this one. */
function isOutdated({ stamp }: Item, stored: Resource): boolean {
  const last = lastWriterStamp(stored, 'status')
  return last !== undefined && compareStamps(stamp, last) < 0
}

/**
 * Lists the ids of both versions, in the order of the newer one. What only the older one has stays
 * behind the id that it followed there. A message that only adds results comes last.
 */
function mergeOrders(
  stored: readonly string[],
  sent: readonly string[],
  isSentLate: boolean,
): string[] {
  const sentIds = new Set(sent)
  const storedIds = new Set(stored)
  // An unchanged order needs no merging, so a resend moves nothing.
  const isInOrder = isEqual(
    stored.filter((id) => sentIds.has(id)),
    sent,
  )
  if (isInOrder || !sent.some((id) => storedIds.has(id))) return [...new Set([...stored, ...sent])]
  const [newer, older] = isSentLate ? [storedIds, sentIds] : [sentIds, storedIds]
  const followers = new Map<string | undefined, string[]>([[undefined, []]])
  let last: string | undefined
  for (const id of older) {
    if (newer.has(id)) followers.set((last = id), [])
    else followers.get(last)!.push(id)
  }
  return [
    ...followers.get(undefined)!,
    ...[...newer].flatMap((id) => [id, ...(followers.get(id) ?? [])]),
  ]
}

/**
 * Returns a function that turns ids into references. It keeps the report's existing references,
 * because a FHIR write may have added results, which it cites in its own way.
 */
function createCiter(report: Resource): (ids: readonly string[]) => unknown[] | undefined {
  const cited = new Map<string, unknown>()
  for (const path of ['result', 'specimen']) {
    const references = valuesAt(report, path)
    for (const [at, id] of citedIds(report, path).entries()) cited.set(id, references[at])
  }
  return (ids) =>
    ids.length > 0 ? ids.map((id) => cited.get(id) ?? { reference: `urn:uuid:${id}` }) : undefined
}

/**
 * If the report is a snapshot, withdraws the results that the newer version omits. Returns their
 * ids.
 */
async function withdrawOmitted(
  draft: ChartDraft,
  item: Item,
  stored: Resource,
  members: readonly Item[],
): Promise<Set<string>> {
  if (!item.isSnapshot) return new Set()
  const last = lastWriterStamp(stored, ALL_FIELDS)
  const isLate = last !== undefined && compareStamps(item.stamp, last) < 0
  const charted = await draft.get('Observation', citedIds(stored, 'result'))
  const incoming = members.map((each) => each.resource)
  const newer = isLate ? charted : incoming
  const older = isLate ? incoming : charted
  const ids = new Set(newer.map(idOf))
  const times = new Set(newer.map(timeOf))
  const codes = new Set(newer.map(codeOf))
  // A reading of another time belongs to a series, which no message repeats, so it stays.
  const isInSeries = (each: Resource): boolean =>
    !times.has(timeOf(each)) && (codes.has(codeOf(each)) || isVitalSign(each))
  const omitted = older.filter(
    (each) => typeOf(each) === 'Observation' && !ids.has(idOf(each)) && !isInSeries(each),
  )
  draft.withdraw(omitted, 'entered-in-error', isLate ? last : item.stamp)
  return new Set(omitted.filter((each) => rankOf(draft.current(each)) === RANK.void).map(idOf))
}

/** Drafts `part`, which lists the earlier results of a full report, as a record of its own. */
async function splitOff(draft: ChartDraft, stored: Resource, part: Resource): Promise<void> {
  // Once unlisted, results can be found only by their keys, for which they need a state.
  for (const each of await findLegacyResults(draft, stored)) draft.put(draft.current(each))
  const id = await draft.reserveNewId(part, [])
  draft.put(withState({ ...part, id }, { ...stateOf(part), group: digestOf(idOf(stored)) }))
}

/** Takes replaced results off the report. Returns the members without their doubts about those. */
export function unlistRetired(
  draft: ChartDraft,
  report: Resource,
  members: readonly Item[],
): readonly Item[] {
  const ids = citedIds(report, 'result')
  const result = valuesAt(report, 'result').filter((_, at) => !draft.retiredIds.has(ids[at]!))
  if (result.length === ids.length) return members
  draft.put({ ...report, result })
  const stays = (each: Resource): boolean => !draft.retiredIds.has(idOf(each))
  return members.map((item) => {
    const { resource, doubts = [] } = item
    return { ...item, doubts: stays(resource) ? doubts.filter(stays) : [] }
  })
}

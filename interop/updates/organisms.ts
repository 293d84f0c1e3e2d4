/**
 * Keeps a susceptibility with the organism for which it was reported.
 *
 * A laboratory cites an organism by its place in the report, such as OBX-4, and a correction may put
 * another organism in that place. So a child result keeps the name for which it was reported, as the
 * display of `derivedFrom`. If its message named none, its time tells: an organism's state has when
 * it last had another name, and since when it has had the present one.
 */
import { textAt } from '../../clinical/json.ts'
import { isSameOrganism, mayBeSameOrganism } from '../../clinical/same-organism.ts'
import type { ChartDraft } from './draft.ts'
import { citedIds, idOf, isEqual } from './elements.ts'
import type { Item } from './item.ts'
import { lastWriterStamp } from './merge.ts'
import {
  dependsOnOrganism,
  isOrganism,
  isOvertakenBy,
  looksLikeOrganism,
  nameIn,
} from './organism-names.ts'
import { stateOf, withState, type Stamp, type State } from './state.ts'
import { compareStamps, isFinal, isVoid, RANK, rankOf } from './versions.ts'
import type { Resource } from './view.ts'

/** What a withdrawn child cites if the name of its organism is not known. */
const FORMER_ORGANISM = 'An organism that has since been changed'
/** What a child cites if its message leaves open whose it is, so that no reader guesses later. */
const UNCLEAR_PARENT = 'One of several results of this report'

/** Whether a child is of the organism in its place, of one that was there before, or of another. */
type Belonging = 'present' | 'former' | 'other'

const msOfStamp = ({ recorded, sent }: Stamp): number => recorded ?? sent ?? 0
/** The stamp of the version that gave a result its value, or else its status. */
const valueStamp = (result: Resource): Stamp =>
  lastWriterStamp(result, 'value') ?? lastWriterStamp(result, 'status') ?? {}
const reportedMs = (result: Resource): number => msOfStamp(valueStamp(result))

/** Changes a record's state. One that an earlier release stored without a state gets none. */
const withStateFields = (record: Resource, fields: State): Resource =>
  stateOf(record) ? withState(record, { ...stateOf(record), ...fields }) : record

/** Gives the id of the result whose place a child names, whether or not it cites that, or ''. */
export const parentIdOf = (child: Resource): string =>
  citedIds(child, 'derivedFrom').join() || (stateOf(child)?.parent ?? '')

export const hasSeveralParents = ({ sentParents = [] }: Item): boolean => sentParents.length > 1
export const sentParentOf = (item: Item): Item | undefined =>
  hasSeveralParents(item) ? undefined : item.sentParents?.[0]

/** Gives the organism for which a stored child was reported, or '' if its message named none. */
function storedName(child: Resource): string {
  if (stateOf(child)?.presumesOrganism) return ''
  const display = textAt(child, 'derivedFrom.display')
  return parentIdOf(child) || looksLikeOrganism(display) ? display : ''
}

/** Gives the organism for which an incoming child is reported, or ''. OBR-26.3 may overrule the OBX. */
function sentName(item: Item): string {
  const sentParent = sentParentOf(item)
  const inPlace = sentParent && isOrganism(sentParent.resource) ? nameIn(sentParent.resource) : ''
  const cited = item.hints.source?.name ?? ''
  return looksLikeOrganism(cited) && !mayBeSameOrganism(cited, inPlace) ? cited : inPlace
}

/**
 * Gives the organism of a child that only its position ties to that, or else ''. With no OBX-4, only
 * this name tells the results for one drug apart.
 */
export function distinguishingName(item: Item): string {
  const isByPosition = item.hints.source?.setId !== undefined && !item.state.subId
  return isByPosition ? sentName(item) : ''
}

/** Whether that name shows that a record is another organism's. Earlier releases kept none that does. */
export function isOfOtherOrganism(item: Item, record: Resource): boolean {
  if (stateOf(record)?.presumesOrganism !== false) return false
  const names = [distinguishingName(item), storedName(record)] as const
  return names.every(Boolean) && !isSameOrganism(...names)
}

/**
 * Compares a child with its record if the two are of different organisms, since nothing of one may
 * then be merged into the other. Positive if the child is newer, and 0 if the usual rules apply.
 */
export function compareAcrossOrganisms(item: Item): number {
  const { stored, stamp, hints, resource } = item
  if (!stored || !hints.source || !dependsOnOrganism(resource, storedName(stored))) return 0
  const last = valueStamp(stored)
  // Another sender's word, or an early one, is kept beside a final result and does not replace it.
  if (last.by !== undefined && last.by !== stamp.by) return 0
  if (isFinal(rankOf(stored)) && sentParentOf(item)?.stamp.rank === RANK.preliminary) return 0
  const order = compareStamps({ ...stamp, rank: undefined }, last)
  const names = [sentName(item), storedName(stored)] as const
  if (names.every(Boolean)) return isSameOrganism(...names) ? 0 : order
  return stateOf(stored)?.statusBefore ? Math.max(order, 0) : 0
}

/** Notes, for a merged organism, when it last had another name and since when it has had this one. */
export function trackName(draft: ChartDraft, { stored, resource, stamp }: Item): void {
  if (!stored || ![stored, resource].some(isOrganism)) return
  const organism = draft.current(stored)
  const { formerNameMs, namedMs = reportedMs(stored) } = stateOf(stored) ?? {}
  const versions = [
    { name: nameIn(stored), ms: namedMs },
    { name: nameIn(stored), ms: reportedMs(stored) },
    { name: nameIn(resource), ms: msOfStamp(stamp) },
  ].filter(({ name }) => name !== '')
  const present = versions.filter(({ name }) => isSameOrganism(name, nameIn(organism)))
  const former = versions.filter((each) => !present.includes(each))
  const lastFormerMs = Math.max(formerNameMs ?? -Infinity, ...former.map(({ ms }) => ms))
  const firstMs = Math.min(...present.map(({ ms }) => ms).filter((ms) => ms > lastFormerMs))
  draft.put(
    withStateFields(organism, {
      formerNameMs: Number.isFinite(lastFormerMs) ? lastFormerMs : undefined,
      namedMs: firstMs < reportedMs(organism) ? firstMs : undefined,
    }),
    stored,
  )
}

/** Whether the merged child has this item's value, so that the item says whose it is. */
export function decidesParent(draft: ChartDraft, { resource, stamp, isOverruled }: Item): boolean {
  const last = valueStamp(draft.current(resource))
  const isWriter = last.by === stamp.by && compareStamps(stamp, last) === 0
  return !isOverruled && (isWriter || isEqual(last, {}))
}

/**
 * Makes a merged child cite only what the item says of its parent, until that is found. A resend
 * also keeps the parent that it had, which may no longer be found.
 */
export function noteReportedName(draft: ChartDraft, item: Item): void {
  const { resource, stored, stamp } = item
  const child = draft.current(resource)
  const display = sentName(item)
  const isResent = stored !== undefined && compareStamps(stamp, valueStamp(stored)) === 0
  const state = {
    presumesOrganism: display === '',
    awaits: undefined,
    parent: (isResent && parentIdOf(child)) || undefined,
  }
  const unclear = hasSeveralParents(item) ? [{ display: UNCLEAR_PARENT }] : undefined
  const derivedFrom = display ? [{ display }] : (resource['derivedFrom'] ?? unclear)
  draft.put(withStateFields({ ...child, derivedFrom }, state))
}

function judgeBelonging(child: Resource, parent: Resource): Belonging {
  const { formerNameMs, namedMs = reportedMs(parent) } = stateOf(parent) ?? {}
  const isRenamed = formerNameMs !== undefined
  const name = storedName(child)
  // A test that follows from another kind of result, such as a number, belongs to any version of it.
  if (!(isRenamed || isOrganism(parent)) || !dependsOnOrganism(child, name)) return 'present'
  const ms = reportedMs(child)
  if (name && isSameOrganism(name, nameIn(parent)))
    return ms < reportedMs(parent) && isOvertakenBy(nameIn(parent), child, name)
      ? 'former'
      : 'present'
  if (isRenamed && (ms <= formerNameMs || ms < namedMs)) return 'former'
  return !name || mayBeSameOrganism(name, nameIn(parent)) ? 'present' : 'other'
}

/**
 * Makes a child cite the parent in its place, if it belongs to that. Otherwise it keeps only its own
 * organism's name, and is withdrawn if that has been replaced. A late message may undo this.
 */
export function settleChild(draft: ChartDraft, stored: Resource, parent: Resource): void {
  const child = withStatusBefore(draft.current(stored))
  const belonging = judgeBelonging(child, parent)
  if (belonging === 'present') {
    const derivedFrom = [
      { reference: `urn:uuid:${idOf(parent)}`, display: displayOf(child, parent) },
    ]
    const state = { parent: undefined, awaits: undefined }
    return draft.put(withStateFields({ ...child, derivedFrom }, state), stored)
  }
  const derivedFrom = [{ display: storedName(child) || FORMER_ORGANISM }]
  const unlinked = withStateFields(
    { ...child, derivedFrom },
    { parent: idOf(parent), awaits: undefined },
  )
  if (belonging === 'other' || isVoid(child)) return draft.put(unlinked, stored)
  const statusBefore = textAt(child, 'status')
  draft.put(withStateFields({ ...unlinked, status: 'entered-in-error' }, { statusBefore }), stored)
  draft.warnings.add(
    'results for an organism that has since been changed or renumbered are withdrawn',
  )
}

/** Undoes a withdrawal by `settleChild`, unless a message has since given the child a status. */
function withStatusBefore(child: Resource): Resource {
  const { statusBefore } = stateOf(child) ?? {}
  if (statusBefore === undefined) return child
  const isOwnDoing = isVoid(child) && lastWriterStamp(child, 'status')?.rank !== RANK.void
  const restored = isOwnDoing ? { ...child, status: statusBefore } : child
  return withStateFields(restored, { statusBefore: undefined })
}

/** Gives the words by which a child cites its parent: the parent's value, or its own name for that. */
function displayOf(child: Resource, parent: Resource): string | undefined {
  // Merged accounts keep their own consents, so no name is copied from one to the other.
  if (!isEqual(citedIds(child, 'subject'), citedIds(parent, 'subject'))) return undefined
  const own = storedName(child)
  const name = nameIn(parent)
  const keepsOwn =
    !name || (isOrganism(parent) && dependsOnOrganism(child, own) && !isSameOrganism(own, name))
  return (keepsOwn && own) || name || undefined
}

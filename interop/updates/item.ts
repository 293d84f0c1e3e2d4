/**
 * An item is one incoming resource on its way through the update rules. Beside the resource it has
 * the converter's hints, a stamp (its status, times and sender, which order versions), and a state
 * (what its record is to remember for later messages).
 */
import { textAt } from '../../clinical/json.ts'
import type { Conversion, Hints } from '../conversion.ts'
import { idOf, msOf, typeOf } from './elements.ts'
import { digestOf, withState, type Stamp, type State } from './state.ts'
import { isFinal, rankOf, type Version } from './versions.ts'
import type { Resource } from './view.ts'

/** What a search of the chart has found for an incoming resource. */
export interface Match {
  /** The record of which the resource is a version. Without one, it becomes a new record. */
  readonly stored?: Resource | undefined
  /** The records of which it may be a version. They are marked as possible duplicates. */
  readonly doubts?: readonly Resource[]
}

export interface Item extends Version, Match {
  readonly hints: Hints
  readonly state: State
  /** The results of its message that it may follow from, such as its organism. */
  readonly sentParents?: readonly Item[]
}

/** The message types that report results. All others only quote the results that they carry. */
const REPORTING_TYPES = /^(?:ORU|OUL|RAS|VXU)$/

/** Prepares a converted resource for the rules. It is not matched with a record yet. */
export function toItem(converted: Resource, conversion: Conversion): Item {
  const hints = conversion.hints?.get(idOf(converted)) ?? {}
  const stamp = makeStamp(converted, hints, conversion)
  const state = makeState(converted, hints, conversion)
  // If the sender always sends whole records, a field that this version omits is to be removed.
  const isSnapshot =
    conversion.sender.snapshots && hints.name !== undefined && !hints.isPartial && !hints.cancels
  return { resource: withState(converted, {}), hints, stamp, state, isSnapshot }
}

/** Returns `items` in their order, each replaced by the one of `updated` that has its resource. */
export function replaceItems(items: readonly Item[], updated: readonly Item[]): Item[] {
  const byResource = new Map(updated.map((item) => [item.resource, item]))
  return items.map((item) => byResource.get(item.resource) ?? item)
}

/** Stamps a resource. Only one with a role, which may have an owner, also names its sender. */
function makeStamp(converted: Resource, hints: Hints, conversion: Conversion): Stamp {
  const isReported = hints.parent !== undefined || typeOf(converted) === 'DiagnosticReport'
  const role = hints.role ?? (isReported ? 'statement' : undefined)
  const stamp = {
    rank: rankOf(converted),
    occurred: msOf(hints.occurred),
    recorded: msOf(hints.recorded ?? conversion.recorded),
    sent: msOf(textAt(converted, 'meta.lastUpdated')),
  }
  if (!role || !hints.idParts) return stamp
  const [sender] = hints.idParts
  return { role, by: digestOf(JSON.stringify(sender)), ...stamp }
}

/** Collects what the record must remember, so that later messages find it. */
function makeState(converted: Resource, hints: Hints, conversion: Conversion): State {
  const { name, subId, setId, keepsSetIds, isProse, text } = hints
  const common: State = { subId: subId ? digestOf(subId) : undefined }
  if (typeOf(converted) === 'DiagnosticReport' && isFinal(rankOf(converted))) common.wasFinal = true
  // Only a message's resources have a name. A member is looked up within its group, such as a
  // report.
  const isMember = name !== undefined && (hints.parent || typeOf(converted) === 'Observation')
  if (!isMember)
    return { ...common, name: name && digestOf(name), sender: digestOf(conversion.sender.name) }

  // A name ends in an ordinal. Outside a report, the results that differ only in it form a group.
  const group = digestOf(name.replace(/\d+$/, ''))
  const member: State = { ...common, group, setId, keepsSetIds, isProse, text }
  // A later message may have only one of the groups, and must not undo this.
  if (hints.grouping) member.isGrouped = true
  return REPORTING_TYPES.test(conversion.type) ? member : { ...member, isQuote: true }
}

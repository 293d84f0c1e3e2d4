/**
 * Decides which of two versions is newer, by status and by the source's own times. A version's
 * stamp holds those, and its rank is its status as a number that grows as a result advances.
 */
import { textAt } from '../../clinical/json.ts'
import type { Hints } from '../conversion.ts'
import { msOf, typeOf } from './elements.ts'
import { stateOf, type Stamp, type State } from './state.ts'
import type { Resource } from './view.ts'

/** What one message, document or FHIR write says about a record. */
export interface Version {
  readonly resource: Resource
  readonly stamp: Stamp
  readonly hints?: Hints
  /** What the record is to remember, so that later messages find it. */
  readonly state?: State
  /** The sender gives the whole record each time, so an omitted field is removed. */
  readonly isSnapshot?: boolean
  /** The record's id shows that this sender made it. */
  readonly isCreator?: boolean
  /** It replaces its record whole, because the two are about different things. */
  readonly startsAfresh?: boolean
  /** Its record is newer and about another thing, so it does not even fill gaps. */
  readonly isOverruled?: boolean
}

/** Orders the statuses of a result. `void` stands for cancelled and entered in error. */
export const RANK = { registered: 0, preliminary: 1, final: 2, corrected: 3, void: 4 } as const
const RANKS = new Map<string, number>([
  ['registered', RANK.registered],
  ...['preliminary', 'partial'].map((status) => [status, RANK.preliminary] as const),
  ['final', RANK.final],
  ...['corrected', 'amended', 'appended'].map((status) => [status, RANK.corrected] as const),
  ...['cancelled', 'entered-in-error'].map((status) => [status, RANK.void] as const),
])

/**
 * Ranks the status of a result, a report or a document. Undefined if the status says nothing about
 * the order of versions.
 */
export function rankOf(resource: Resource): number | undefined {
  if (!/^(?:Observation|DiagnosticReport|DocumentReference)$/.test(typeOf(resource)))
    return undefined
  return RANKS.get(textAt(resource, 'status')) ?? RANKS.get(textAt(resource, 'docStatus'))
}

/** Whether a result, a report or a document is cancelled or entered in error. */
export const isVoid = (resource: Resource): boolean => rankOf(resource) === RANK.void

const isUnfinished = (rank: number | undefined): boolean => rank !== undefined && rank < RANK.final

/** Subtracts two numbers, and gives 0 if either is unknown. */
const difference = (a: number | undefined, b: number | undefined): number =>
  a === undefined || b === undefined ? 0 : a - b

/**
 * Orders two versions: positive if `a` is newer, and 0 if nothing tells. An unfinished result never
 * replaces a final one. Between a final and a corrected one, the time at which the source recorded
 * them decides, then the status, and last the time of sending.
 */
export function compareStamps(a: Stamp, b: Stamp): number {
  const byRank = difference(a.rank, b.rank)
  const bySourceTime = difference(a.occurred, b.occurred) || difference(a.recorded, b.recorded)
  const bySendingTime = compareSendingTimes(a, b)
  // What was cancelled can be issued again in any status, so time comes before status.
  if (a.rank === RANK.void || b.rank === RANK.void) return bySourceTime || bySendingTime || byRank
  if (byRank !== 0 && isUnfinished(Math.min(a.rank!, b.rank!))) return byRank
  return bySourceTime || byRank || bySendingTime
}

/**
 * Orders versions that the source's own times do not tell apart. If only one has a time of
 * recording, that is compared with the other's time of sending. An inferred stamp may have lost its
 * time of recording, so then only the times of sending count.
 */
function compareSendingTimes(a: Stamp, b: Stamp): number {
  const bySent = difference(a.sent, b.sent)
  if (a.isInferred || b.isInferred) return bySent
  return difference(a.recorded ?? a.sent, b.recorded ?? b.sent) || bySent
}

/** Whether a rank is that of a final or a corrected version. */
export const isFinal = (rank: number | undefined): boolean =>
  rank === RANK.final || rank === RANK.corrected

/** Whether the source issued `a` as preliminary after `b` was final, as when a culture grows late. */
export const reopens = (a: Stamp, b: Stamp = {}): boolean =>
  a.rank === RANK.preliminary && isFinal(b.rank) && difference(a.recorded, b.recorded) > 0

/** Returns the newest stamp by `compareStamps`, and the first of equally new ones. */
export function newest(stamps: readonly (Stamp | undefined)[]): Stamp | undefined {
  let found: Stamp | undefined
  for (const stamp of stamps)
    if (stamp && (!found || compareStamps(stamp, found) > 0)) found = stamp
  return found
}

/**
 * Whether a FHIR write is an outdated version of a result, a report or a document's entry. An entry
 * is outdated if its document is older. Otherwise a cancellation never is. If either version is
 * unfinished the status decides, and else `issued` does.
 */
export function isStale(incoming: Resource, stored: Resource): boolean {
  if (difference(stateOf(incoming)?.documentMs, stateOf(stored)?.documentMs) < 0) return true
  const rank = rankOf(incoming)
  const storedRank = rankOf(stored)
  if (typeOf(incoming) === 'DocumentReference') return false
  if (rank === undefined || rank === RANK.void) return false
  // What was cancelled can be issued again in any status, so its status decides nothing.
  const byStatus = storedRank === RANK.void ? 0 : difference(rank, storedRank)
  if (byStatus !== 0 && (isUnfinished(rank) || isUnfinished(storedRank))) return byStatus < 0
  return difference(msOf(textAt(incoming, 'issued')), msOf(textAt(stored, 'issued'))) < 0
}

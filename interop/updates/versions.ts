/** Decides which of two versions is newer, by status and by the source's own times. */
import { textAt } from '../../clinical/json.ts'
import type { Hints } from '../conversion.ts'
import { msOf, typeOf } from './elements.ts'
import { stateOf, type Stamp, type State } from './state.ts'
import type { Resource } from './view.ts'

export interface Version {
  readonly resource: Resource
  readonly stamp: Stamp
  readonly hints?: Hints
  /** Its keys. */
  readonly state?: State
  readonly isSnapshot?: boolean
  /** The record's id shows that this sender made it. */
  isCreator?: boolean
}

export const RANK = { registered: 0, preliminary: 1, final: 2, corrected: 3, void: 4 } as const
const RANKS = new Map<string, number>([
  ['registered', RANK.registered],
  ...['preliminary', 'partial'].map((status) => [status, RANK.preliminary] as const),
  ['final', RANK.final],
  ...['corrected', 'amended', 'appended'].map((status) => [status, RANK.corrected] as const),
  ...['cancelled', 'entered-in-error'].map((status) => [status, RANK.void] as const),
])

/** Undefined if the status says nothing about the order of versions. */
export function rankOf(resource: Resource): number | undefined {
  if (!/^(?:Observation|DiagnosticReport|DocumentReference)$/.test(typeOf(resource)))
    return undefined
  return RANKS.get(textAt(resource, 'status')) ?? RANKS.get(textAt(resource, 'docStatus'))
}

const by = (a: number | undefined, b: number | undefined): number =>
  a === undefined || b === undefined ? 0 : a - b

/** Positive if `a` is newer, and 0 if nothing tells. */
export function compareStamps(a: Stamp, b: Stamp): number {
  const byRank = by(a.rank, b.rank)
  const bySource = by(a.occurred, b.occurred) || by(a.recorded, b.recorded)
  const byAnyTime =
    a.isInferred || b.isInferred ? 0 : by(a.recorded ?? a.sent, b.recorded ?? b.sent)
  const byTime = byAnyTime || by(a.sent, b.sent)
  // What was cancelled can be issued again, in any status.
  if (a.rank === RANK.void || b.rank === RANK.void) return bySource || byTime || byRank
  if (byRank !== 0 && Math.min(a.rank!, b.rank!) < RANK.final) return byRank
  return bySource || byRank || byTime
}

export const isFinal = (rank: number | undefined): boolean =>
  rank === RANK.final || rank === RANK.corrected

/** Whether the source issued `a` as preliminary after `b` was final, as when a culture grows late. */
export const reopens = (a: Stamp, b: Stamp = {}): boolean =>
  a.rank === RANK.preliminary && isFinal(b.rank) && by(a.recorded, b.recorded) > 0

export const newest = (stamps: readonly (Stamp | undefined)[]): Stamp | undefined =>
  stamps.reduce((a, b) => (a && b && compareStamps(b, a) > 0 ? b : (a ?? b)), undefined)

/** Whether a FHIR write is an outdated version of a result, a report or a document's entry. */
export function isStale(incoming: Resource, stored: Resource): boolean {
  if (by(stateOf(incoming)?.documentMs, stateOf(stored)?.documentMs) < 0) return true
  const rank = rankOf(incoming)
  const storedRank = rankOf(stored)
  if (typeOf(incoming) === 'DocumentReference' || rank === RANK.void) return false
  const isEarly = (each: number | undefined): boolean => by(each, RANK.final) < 0
  const byStatus = storedRank === RANK.void ? 0 : by(rank, storedRank)
  if (byStatus !== 0 && (isEarly(rank) || isEarly(storedRank))) return byStatus < 0
  return (
    rank !== undefined && by(msOf(textAt(incoming, 'issued')), msOf(textAt(stored, 'issued'))) < 0
  )
}

/** Sorts notices into the topics that Home has a row for. */
import { toHex } from 'stele'
import type { DescribedNotice } from 'stele/emergency'
import type { OwnNotice } from 'stele/portal'
import type { text } from '../text/home.ts'

export type Topic = keyof typeof text.notices

/** Nothing settles a notice that a representative changed a consent, so it goes by itself. */
const CHANGE_SHOWN_MS = 14 * 86_400_000

/** The topic of a notice that she has not seen, or undefined if it needs no attention. */
export function topicOf(
  { kind, event, next, timeMs, isFollowUp, account, subject }: DescribedNotice | OwnNotice,
  nowMs: number,
): Topic | undefined {
  if (toHex(account) !== toHex(subject)) return next === null ? undefined : 'family'
  // An officer's review must not hide an emergency from her. It only lets an old one look less urgent.
  if (kind === 'emergency.declared')
    return next === null && nowMs - timeMs >= CHANGE_SHOWN_MS ? 'earlier' : 'emergency'
  if (next === null) return undefined
  if (kind.startsWith('consent.')) return nowMs - timeMs < CHANGE_SHOWN_MS ? 'changed' : undefined
  if (kind === 'guardians.mergeChanged')
    return event.change === 'asked' || nowMs - timeMs < CHANGE_SHOWN_MS ? 'merged' : undefined
  if (kind === 'charts.erasureAnnounced') return isFollowUp ? 'followUp' : 'erasure'
  if (kind === 'guardians.keysChanged') return event.cause === 'handover' ? 'yours' : 'keys'
  if (next === 'check' && kind === 'guardians.approved') return 'overrule'
  if (next === 'veto' && kind === 'guardians.approved' && event.aim !== 'takeover')
    return event.aim === 'access' ? 'read' : 'move'
  return next === 'veto' ? 'veto' : next === 'answer' ? 'claim' : 'family'
}

/** The other notices ask for a step that only the patient can take. */
export const topicForWard = ({ kind, timeMs }: DescribedNotice, nowMs: number): Topic | undefined =>
  kind === 'emergency.declared' && nowMs - timeMs < CHANGE_SHOWN_MS ? 'emergency' : undefined

/** The second step of an emergency opens more, so it brings back a notice that she has seen. */
export function declarationOf(
  notice: DescribedNotice,
  all: readonly DescribedNotice[],
): DescribedNotice {
  if (notice.kind !== 'emergency.extended') return notice
  const id = toHex(notice.event.emergency)
  const isDeclaration = ({ kind, event }: DescribedNotice): boolean =>
    kind === 'emergency.declared' && toHex(event.emergency) === id
  return all.find(isDeclaration) ?? notice
}

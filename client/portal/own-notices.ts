/** The notices about a wallet's own patient accounts, with the people in them and the next step. */
import { equalBytes } from '../../primitives/bytes.ts'
import { listNotices } from '../actions/family/notices.ts'
import { attemptInto, type AuditGap } from '../audit/attempt.ts'
import { loadRequesters, type Requester } from '../audit/requesters.ts'
import type { Client } from '../create-client.ts'
import { followUpNotices } from '../notices/follow-ups.ts'
import { nextSteps, type NoticeStep } from '../notices/next-steps.ts'
import type { Notice } from '../notices/notice.ts'
import type { Wallet } from '../wallet.ts'
import { sensitiveNotices } from '../notices/sensitive.ts'

export type OwnNotice = Notice & {
  /** The clinician of an emergency. Null for other notices, and if the lookup failed. */
  readonly clinician: Requester | null
  /** The staff who acted on her account: the inviter first, then those who approved. */
  readonly staff: readonly Requester[]
  readonly next: NoticeStep | null
  /** Set for an erasure of only the originals, files and drugs of records erased before. */
  readonly isFollowUp?: true
  /** Set for a step of break-glass that opened restricted records of the reader's own. */
  readonly hasOpenedSensitive?: true
}

/** The accounts that invited, approved, ended, limited or stopped something. */
export function actorsOf(notice: Notice, all: readonly Notice[]): Uint8Array[] {
  const { kind, event } = notice
  if (kind === 'guardians.endApproved') return [...event.approvers]
  if (kind === 'guardians.ended') {
    // When two officers end an appointment, another event of the same transaction names both.
    const approval = all.find(
      (each) =>
        each.kind === 'guardians.endApproved' && equalBytes(each.transaction, notice.transaction),
    )
    if (approval !== undefined) return actorsOf(approval, all)
  }
  if (kind === 'guardians.installed') return [event.invitedBy, ...event.approvers]
  if (kind === 'guardians.completed')
    return all.flatMap((each) =>
      each.kind === 'guardians.approved' && equalBytes(each.event.petition, event.petition)
        ? [each.event.approver]
        : [],
    )
  if ('approver' in event) return [event.approver]
  // The patient herself is the actor when she limits a representative.
  return 'actor' in event && !equalBytes(event.actor, notice.subject) ? [event.actor] : []
}

/** Newest first. `isComplete` is false if notices or names may be missing. */
export async function listOwnNotices(
  client: Client,
  wallet: Wallet,
  signal: AbortSignal,
): Promise<{ readonly notices: OwnNotice[]; readonly isComplete: boolean }> {
  const { notices: all, unread, stale } = await listNotices(client, { wallet, signal })
  const isActing = (id: Uint8Array): boolean =>
    wallet.relations.some(({ account, acting }) => acting && account && equalBytes(account, id))
  const own = all.filter(
    ({ account, subject }) => equalBytes(account, subject) && !isActing(account),
  )
  const gaps: AuditGap[] = []
  const attempt = attemptInto(gaps, signal)
  const ids = own.flatMap(({ event }) => ('clinician' in event ? [event.clinician] : []))
  ids.push(...own.flatMap((notice) => actorsOf(notice, own)))
  const personAt = await attempt('requesters', () =>
    loadRequesters(client, ids, attempt, { signal }),
  )
  const followUps = await followUpNotices(client, own, { wallet, signal }, attempt)
  const sensitive = await sensitiveNotices(client, own, { wallet, signal }, attempt)
  const steps = nextSteps(own, client.nowMs())
  const notices = own.map((notice) => {
    const { event } = notice
    const timeMs = notice.outageAtMs ?? notice.timeMs
    const clinician = 'clinician' in event ? personAt?.(event.clinician, timeMs) : null
    return {
      ...notice,
      clinician: clinician ?? null,
      staff: actorsOf(notice, own)
        .flatMap((id) => personAt?.(id, timeMs) ?? [])
        .filter(({ kind }) => kind !== 'patient'),
      next: steps.get(notice) ?? null,
      ...(followUps.has(notice) && { isFollowUp: true as const }),
      ...(sensitive.has(notice) && { hasOpenedSensitive: true as const }),
    }
  })
  return { notices: notices.reverse(), isComplete: !stale && unread.length + gaps.length === 0 }
}

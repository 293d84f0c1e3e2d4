/**
 * Who locked or unlocked a patient's account. From protocol 6 the ledger's notices list every change,
 * and the gateway adds the officer, whom the ledger does not name.
 */
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { listAllNotices } from '../actions/family/notices.ts'
import { attemptInto, type AuditGap } from '../audit/attempt.ts'
import { loadRequesters } from '../audit/requesters.ts'
import { noteTrailOpening } from '../audit/trail-opening.ts'
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import type { Notice } from '../notices/notice.ts'
import type { LockEntry } from './locks.ts'

interface ListedEntry extends LockEntry {
  readonly helperName?: string
  /** Only a notice tells of it, which at most half of the nodes have listed. */
  readonly isDisputed?: boolean
}

export interface LockHistory {
  /** Oldest first, after those without a time. `actor` is the name of `by`. */
  readonly entries: readonly (ListedEntry & { readonly actor: string })[]
  /** False if entries or names may be missing. */
  readonly isComplete: boolean
}

interface Answer {
  readonly items: readonly ListedEntry[]
  readonly isComplete: boolean
}

async function askGateway(
  client: Client,
  at: PortalAddress,
  subject: Uint8Array,
  signal: AbortSignal,
): Promise<Answer> {
  const none = { items: [], isComplete: true }
  if (at.portal === undefined) return none
  const params = { patient: toHex(subject) }
  try {
    return await callPortalSigned<Answer>(client, at, 'recovery_lockHistory', params, { signal })
  } catch (error) {
    // The gateway of an earlier release records no locks.
    if (errorCode(error) !== 'GATEWAY_NOT_FOUND') throw error
    return none
  }
}

/** Completes the gateway's entries for one account with the ledger's notices. */
function withNotices(
  recorded: readonly ListedEntry[],
  subject: Uint8Array,
  notices: readonly Notice[],
): ListedEntry[] {
  const entries = [...recorded]
  for (const { kind, event, timeMs, disputed } of notices) {
    if (kind !== 'guardians.lockChanged' || !equalBytes(event.subject, subject)) continue
    const { number } = event
    const position = entries.findIndex((each) => each.number === number)
    const action = event.isLocked ? 'locked' : 'unlocked'
    const noticed = { action, timeMs, number, by: toHex(event.actor) } as const
    const known = entries[position]
    if (known === undefined) entries.push({ ...noticed, isDisputed: disputed })
    else if (!disputed) entries[position] = known.isByOfficer ? { ...known, timeMs } : noticed
  }
  return entries
}

/** An administrator may read the locks, but has no right to the trail and can add nothing to it. */
function unlessAdministrator(error: unknown): void {
  if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
}

/** For the patient and her hospital's officers. A privacy officer's reading enters her trail. */
export async function readLockHistory(
  client: Client,
  at: PortalAddress,
  subjects: readonly Uint8Array[],
  signal: AbortSignal,
): Promise<LockHistory> {
  for (const subject of subjects)
    await noteTrailOpening(client, subject, { signal }).catch(unlessAdministrator)
  const gaps: AuditGap[] = []
  const attempt = attemptInto(gaps, signal)
  const answers = await Promise.all(
    subjects.map((subject) => attempt('records', () => askGateway(client, at, subject, signal))),
  )
  const listed = await attempt('records', () => listAllNotices(client, signal))
  const items = subjects
    .flatMap((subject, i) => withNotices(answers[i]?.items ?? [], subject, listed?.notices ?? []))
    .sort((a, b) => (a.timeMs ?? 0) - (b.timeMs ?? 0))
  const actors = items.map(({ by }) => fromHex(by))
  const personAt = await attempt('requesters', () =>
    loadRequesters(client, actors, attempt, { signal }),
  )
  const entries = items.map((item) => {
    const person = personAt?.(fromHex(item.by), item.timeMs)
    const name = person?.kind === 'institution' ? person.institution : person?.name
    return { ...item, actor: name ?? `${item.by.slice(0, 12)}…` }
  })
  const hasAllAnswers = answers.every((each) => each?.isComplete)
  return { entries, isComplete: hasAllAnswers && gaps.length === 0 && !listed?.stale }
}

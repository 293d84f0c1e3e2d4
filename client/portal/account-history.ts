/** The claims, recoveries, vetoes, appointments, hand-overs and paper drafts of one patient, with who acted. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { listAllNotices } from '../actions/family/notices.ts'
import { attemptInto, type AuditGap } from '../audit/attempt.ts'
import { loadRequesters } from '../audit/requesters.ts'
import type { Client } from '../create-client.ts'
import type { Notice } from '../notices/notice.ts'
import { getFamilyNames, type FamilyNames } from './family/names.ts'
import { actorsOf } from './own-notices.ts'
import { getStaffActs, staffActToNotice, type StaffActNotice } from './staff-acts.ts'

const KINDS: ReadonlySet<Notice['kind']> = new Set([
  'guardians.appointed',
  'guardians.installed',
  'guardians.limited',
  'guardians.ended',
  'guardians.dismissed',
  'guardians.completed',
  'guardians.keysChanged',
  'guardians.vetoed',
  'guardians.overruleSigned',
  'guardians.overruleApproved',
  'guardians.vetoOverruled',
])

export interface AccountChange {
  readonly notice: Notice | StaffActNotice
  /** The inviter, if there is one, and then those who approved. */
  readonly actors: readonly string[]
  /** Who may have held the first actor's account, because nobody had confirmed it. */
  readonly actorInvitedBy?: readonly string[]
}

export interface AccountHistory {
  /** Oldest first. */
  readonly changes: readonly AccountChange[]
  /** The exports of all trails at her hospital, oldest first. `actors` has the officer. */
  readonly trailExports: readonly AccountChange[]
  /** The accounts whose first keys came from the operator key, with no invitation on record. */
  readonly unnamedClaims: readonly Uint8Array[]
  readonly helpers: FamilyNames['helpers']
  /** False if changes or names may be missing. */
  readonly isComplete: boolean
}

/** For the patient and her hospital's privacy officers. An officer's reading enters her trail. */
export async function readAccountHistory(
  client: Client,
  at: Parameters<typeof getFamilyNames>[1],
  subjects: readonly Uint8Array[],
  signal: AbortSignal,
): Promise<AccountHistory> {
  const gaps: AuditGap[] = []
  const attempt = attemptInto(gaps, signal)
  const listed = await attempt('records', () => listAllNotices(client, signal))
  const wanted = new Set(subjects.map(toHex))
  const hers = listed?.notices.filter(({ subject }) => wanted.has(toHex(subject))) ?? []
  const shown = hers.filter(({ kind }) => KINDS.has(kind))
  // Such a notice is about the institution, and concerns each of its patients.
  const exported = listed?.notices.filter(({ kind }) => kind === 'guardians.trailsExported') ?? []
  const acts: StaffActNotice[] = []
  const unnamedClaims: Uint8Array[] = []
  let hasAllActs = true
  for (const subject of subjects) {
    const found = await attempt('records', () => getStaffActs(client, at, subject, signal))
    if (found === undefined) continue
    acts.push(...found.acts.map((act) => staffActToNotice(act, subject, client.signer().id)))
    if (found.hasUnnamedClaim) unnamedClaims.push(subject)
    hasAllActs &&= found.isComplete
  }
  const names = new Map<string, FamilyNames>()
  for (const subject of new Set(shown.map((each) => toHex(each.subject)))) {
    const found = await attempt('names', () => getFamilyNames(client, at, fromHex(subject)))
    if (found !== undefined) names.set(subject, found)
  }
  const helpers = Object.fromEntries(
    [...names.values()].flatMap((each) => Object.entries(each.helpers)),
  )
  function whoActed(notice: Notice): Uint8Array[] {
    if (notice.kind === 'guardians.keysChanged' && notice.event.cause === 'handover')
      return (names.get(toHex(notice.subject))?.handedOverBy ?? []).map((id) => fromHex(id))
    return actorsOf(notice, hers)
  }
  const staffOf = ({ event: { actor, approver } }: StaffActNotice): Uint8Array[] =>
    approver === undefined ? [actor] : [actor, approver]
  const people = [
    ...[...shown, ...exported].flatMap(whoActed),
    ...acts.flatMap((act) => [...staffOf(act), ...act.event.actorInvitedBy]),
  ]
  const personAt = await attempt('requesters', () =>
    loadRequesters(client, people, attempt, { signal }),
  )
  function nameOf(id: Uint8Array, timeMs: number): string {
    const person = personAt?.(id, timeMs)
    if (person?.kind === 'institution') return person.institution
    return person?.name ?? helpers[toHex(id)] ?? `${toHex(id).slice(0, 12)}…`
  }
  const changes: AccountChange[] = shown.map((notice) => ({
    notice,
    actors: [...new Set(whoActed(notice).map((id) => nameOf(id, notice.timeMs)))],
  }))
  for (const notice of acts) {
    const nameThen = (id: Uint8Array): string => nameOf(id, notice.timeMs)
    const actorInvitedBy = notice.event.actorInvitedBy.map(nameThen)
    changes.push({ notice, actors: staffOf(notice).map(nameThen), actorInvitedBy })
  }
  changes.sort((a, b) => a.notice.height - b.notice.height)
  const trailExports = exported.map((notice) => ({
    notice,
    actors: whoActed(notice).map((id) => nameOf(id, notice.timeMs)),
  }))
  const isComplete = hasAllActs && gaps.length === 0 && !listed?.stale
  return { changes, trailExports, unnamedClaims, helpers, isComplete }
}

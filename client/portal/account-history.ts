/** The recoveries, appointments and hand-overs of one patient's accounts, with who acted. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { listNotices } from '../actions/family/notices.ts'
import { attemptInto, type AuditGap } from '../audit/attempt.ts'
import { loadRequesters } from '../audit/requesters.ts'
import type { Client } from '../create-client.ts'
import type { Notice } from '../notices/notice.ts'
import { getFamilyNames, type FamilyNames } from './family/names.ts'
import { actorsOf } from './own-notices.ts'

const KINDS: ReadonlySet<Notice['kind']> = new Set([
  'guardians.appointed',
  'guardians.installed',
  'guardians.limited',
  'guardians.ended',
  'guardians.dismissed',
  'guardians.completed',
  'guardians.keysChanged',
])

export interface AccountHistory {
  /** Oldest first. `actors` names the inviter, if there is one, and then those who approved. */
  readonly changes: readonly { readonly notice: Notice; readonly actors: readonly string[] }[]
  readonly helpers: FamilyNames['helpers']
  /** False if changes or names may be missing. */
  readonly isComplete: boolean
}

/** For the patient and her hospital's officers. */
export async function readAccountHistory(
  client: Client,
  at: Parameters<typeof getFamilyNames>[1],
  subjects: readonly Uint8Array[],
  signal: AbortSignal,
): Promise<AccountHistory> {
  const gaps: AuditGap[] = []
  const attempt = attemptInto(gaps, signal)
  const listed = await attempt('records', () => listNotices(client, { sinceMs: 0, signal }))
  const wanted = new Set(subjects.map(toHex))
  const hers = listed?.notices.filter(({ subject }) => wanted.has(toHex(subject))) ?? []
  const shown = hers.filter(({ kind }) => KINDS.has(kind))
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
  const personAt = await attempt('requesters', () =>
    loadRequesters(client, shown.flatMap(whoActed), attempt, { signal }),
  )
  function nameOf(id: Uint8Array, timeMs: number): string {
    const person = personAt?.(id, timeMs)
    if (person?.kind === 'institution') return person.institution
    return person?.name ?? helpers[toHex(id)] ?? `${toHex(id).slice(0, 12)}…`
  }
  const changes = shown.map((notice) => ({
    notice,
    actors: [...new Set(whoActed(notice).map((id) => nameOf(id, notice.timeMs)))],
  }))
  return { changes, helpers, isComplete: gaps.length === 0 && !listed?.stale }
}

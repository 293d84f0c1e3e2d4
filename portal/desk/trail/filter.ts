/** Narrows a patient's trail by who asked, when, and the kind of request. */
import { toHex } from 'stele'
import type { DescribedEntry } from 'stele'
import { capacityOf, copyKindOf } from 'stele/portal'
import { foldedWords } from 'stele/summary'
import { roleName } from '../../text/common.ts'
import type { trail as text } from '../../text/desk.ts'

export type TrailKind = keyof typeof text.kinds

export interface TrailFilter {
  readonly who: string
  /** The first and the last day by this device's clock, as YYYY-MM-DD. Empty for no limit. */
  readonly since: string
  readonly until: string
  readonly kind: TrailKind
}

/** An event of the trail that is no request, such as a merge. */
export interface TrailChange {
  /** Undefined for a claim of which no record exists. */
  readonly timeMs: number | undefined
  readonly sentence: string
  readonly who?: string
  readonly institution: string
}

export const NO_FILTER: TrailFilter = { who: '', since: '', until: '', kind: 'all' }

/** An entry whose time is unknown may lie in any period, so it is kept. */
function isInPeriod(timeMs: number | undefined, { since, until }: TrailFilter): boolean {
  if (timeMs === undefined) return true
  const localMs = timeMs - new Date(timeMs).getTimezoneOffset() * 60_000
  const day = new Date(localMs).toISOString().slice(0, 10)
  return day >= since && (until === '' || day <= until)
}

function hasWords(written: string, typed: string): boolean {
  const folded = foldedWords(written).join(' ')
  return foldedWords(typed).every((word) => folded.includes(word))
}

function isOfKind(entry: DescribedEntry, kind: TrailKind): boolean {
  const { decision, opened, search, count, outage } = entry
  const isOwn = toHex(decision.requester) === toHex(decision.subject)
  const capacity = capacityOf(entry)
  const kinds: Record<TrailKind, boolean> = {
    all: true,
    read: !isOwn && decision.decision === 'permit' && count !== 0,
    emergency: capacity === 'emergency' || decision.purpose === 'BTG',
    outage: outage !== undefined,
    refused: decision.decision === 'deny',
    search: search !== undefined,
    copy: copyKindOf(opened?.localPurpose) !== undefined,
    family: ['guardian', 'representative', 'family'].includes(capacity),
    own: isOwn,
    change: false,
  }
  return kinds[kind]
}

/** A shared system's user is known only by the name that the request states, so that counts too. */
export function fitsRequest(entry: DescribedEntry, filter: TrailFilter): boolean {
  const { name, accountName, role, institution } = entry.requester ?? {}
  const who = [name, accountName, role && roleName(role), institution, entry.details?.who].join(' ')
  return (
    isInPeriod(entry.timeMs, filter) && isOfKind(entry, filter.kind) && hasWords(who, filter.who)
  )
}

export const fitsChange = (
  { timeMs, sentence, institution }: TrailChange,
  filter: TrailFilter,
): boolean =>
  (filter.kind === 'all' || filter.kind === 'change') &&
  isInPeriod(timeMs, filter) &&
  hasWords([sentence, institution].join(' '), filter.who)

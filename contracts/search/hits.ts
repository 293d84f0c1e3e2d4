/** Decides which hits of a search its requester may learn of. Nodes and the ledger both ask this. */
import { equalBytes } from '../../primitives/bytes.ts'
import { flagsOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import type { HitRequest } from '../../primitives/calls/search.ts'
import { VOLUMES_PROTOCOL } from '../../primitives/protocol.ts'
import { openHandle } from '../../privacy/search/handle.ts'
import type { Hits } from '../../privacy/search/handle.ts'
import { decideUse, isAuthority } from '../access/authority.ts'
import type { Authority } from '../access/authority.ts'
import { permittedEntries } from '../access/chart-decision.ts'
import { consentJudge } from '../access/consent-judge.ts'
import { selectEntries } from '../access/selection.ts'
import { NOT_FOUND } from '../access/verdict.ts'
import type { UseSources, Verdict } from '../access/verdict.ts'
import { foldRecords } from '../charts/fold-records.ts'
import { custodianMember } from '../charts/read.ts'
import { heads } from '../charts/tables.ts'
import { accounts } from '../identity/accounts.ts'
import type { Account } from '../identity/accounts.ts'
import { policyJudge } from '../policy/judge.ts'
import type { Reader } from '../runtime/table.ts'
import { handleKeys, openSearches } from './tables.ts'
import type { OpenSearch } from './tables.ts'
import { isClosedToReaders } from '../identity/merges/erasures.ts'

/** Undefined once the permit has ended, or while the requester is suspended. */
export function openSearchOf(
  { reader, timeMs }: Pick<UseSources, 'reader' | 'timeMs'>,
  requester: Uint8Array,
  id: Uint8Array,
): OpenSearch | undefined {
  if (reader.get(accounts, requester)?.suspended !== false) return undefined
  return reader.get(openSearches, requester)?.find((s) => equalBytes(s.id, id) && timeMs < s.until)
}

/** An index speaks only for the patients whose charts its institution keeps, and none that is erased. */
export function indexedPatient(
  reader: Reader,
  member: number,
  id: Uint8Array,
): Account | undefined {
  const account = reader.get(accounts, id)
  const isKept = account?.kind === 'patient' && custodianMember(reader, account.member) === member
  return isKept && reader.get(heads, id)?.erased !== true ? account : undefined
}

export function hitsInHandle(
  reader: Reader,
  search: OpenSearch,
  { member, handle }: Pick<HitRequest, 'member' | 'handle'>,
): Hits | undefined {
  const key = search.members.includes(member) ? reader.get(handleKeys, member) : undefined
  return key && openHandle(key, search.id, handle)
}

export interface Disclosure {
  readonly authority: Authority
  /** The newest versions, in the order of the chart. None for a search by identifier. */
  readonly entries: readonly ChartEntry[]
}

const NO_KEY = new Uint8Array(32)

/** Undefined if the requester may learn nothing about this account from the index of `member`. */
export function disclosureOf(
  sources: UseSources,
  requester: Uint8Array,
  search: OpenSearch,
  member: number,
  { subject, keys }: Hits,
): Disclosure | undefined {
  const account = indexedPatient(sources.reader, member, subject)
  const { kind, purpose, fields } = search
  if (account === undefined || kind === 'enrolment') return undefined
  if (kind === 'emergency') {
    if (isClosedToReaders(sources.reader, sources.protocol, subject)) return undefined
    return inEmergency(sources, requester, search, subject, account)
  }
  const asked = { action: 'query', part: 'descriptor', capacity: 'self' } as const
  const authority = decideUse(sources, { ...asked, subject, requester, purpose, readerKey: NO_KEY })
  if (!isAuthority(authority)) return undefined
  if (kind === 'patient') return { authority, entries: [] }
  // An empty selection would mean the whole chart.
  if (keys.length === 0) return undefined

  const use = { requester, action: 'search', purpose, emergency: false, custodian: member } as const
  const judges = fields.map((field) => policyJudge(sources, { ...use, field }))
  const selection = { classes: [], keys: [...keys], changedAfter: 0n, after: null }
  const permitted =
    sources.protocol < VOLUMES_PROTOCOL
      ? permittedEntries(foldRecords(sources.reader, subject, keys), authority, asked, selection)
      : [...selectEntries(sources.reader, authority, { ...asked, subject, selection })!]
  const entries = permitted.filter((entry) => {
    const { class: coarse, confidentiality } = decodeFlags(flagsOf(entry))
    return judges.every((judge) => judge.on(coarse, confidentiality).allowed)
  })
  return entries.length === 0 ? undefined : { authority, entries }
}

/** It names the account and opens nothing. A patient whom break-glass could not reach is not found. */
function inEmergency(
  sources: UseSources,
  requester: Uint8Array,
  { id, until }: OpenSearch,
  subject: Uint8Array,
  account: Account,
): Disclosure | undefined {
  if (refusesBreakGlass(sources, requester, subject)) return undefined
  const overall: Verdict = { cause: 'break-glass', ground: { id, until } }
  const closed = { on: () => NOT_FOUND, verdictOn: () => NOT_FOUND, groundFor: () => undefined }
  return {
    authority: { ...closed, subject: account, subjectId: subject, overall, policyVersion: null },
    entries: [],
  }
}

/** Whether a refusal closes the whole chart to this requester in an emergency. */
export function refusesBreakGlass(
  sources: UseSources,
  requester: Uint8Array,
  subject: Uint8Array,
): boolean {
  const use = { action: 'read', purpose: 'BTG', implicit: 'deny', scope: 'emergency' } as const
  const emergency = { full: true, until: sources.timeMs }
  const asked = { ...use, subject, requester, emergency, localPurpose: null }
  return consentJudge(sources, asked).overall.cause === 'refusal'
}

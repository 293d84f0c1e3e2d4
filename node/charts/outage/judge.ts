/**
 * Judges a read in an outage by the contracts' own rules, on this node's state alone (ADR 0197).
 *
 * A right counts only if it is final, and whatever closes counts at once. So an entry opens only if
 * it passes in each of three states:
 *
 * - `served` has the final rights and the committed records. A correction that its sender was told
 *   is stored must be read, even if it is not final.
 * - `final`, if the entry is there already. Lowering a level, or undoing a withdrawal, is a right.
 * - `newest` has every block that the node holds, committed or not.
 */
import { decideUse, isAuthority } from '../../../contracts/access/authority.ts'
import type { Authority, ChartUse, UseSources } from '../../../contracts/access/authority.ts'
import { grantOf, type Cursor, type Grant } from '../../../contracts/access/chart-decision.ts'
import { selectEntries } from '../../../contracts/access/selection.ts'
import { sourcesAt } from '../../../contracts/access/sources.ts'
import { NOT_FOUND, type Verdict } from '../../../contracts/access/verdict.ts'
import { custodianMember } from '../../../contracts/charts/read.ts'
import { ChartIndex } from '../../../contracts/charts/volumes/chart-index.ts'
import { IndexedEntries } from '../../../contracts/charts/volumes/entries.ts'
import { isDivided, Volumes } from '../../../contracts/charts/volumes/volumes.ts'
import {
  isKeyOf,
  withLocalEmergency,
  withReviewsPaused,
} from '../../../contracts/emergency/outages.ts'
import { emergencyV4 } from '../../../contracts/emergency/version-4.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import { groupsOf } from '../../../contracts/identity/groups.ts'
import { READ_BACK } from '../../../contracts/identity/read-back.ts'
import type { CheckContext } from '../../../contracts/runtime/contract.ts'
import { CONTRACT_NUMBERS } from '../../../contracts/runtime/keyspace.ts'
import type { StateView } from '../../../contracts/runtime/ports.ts'
import { readerOf } from '../../../contracts/runtime/table.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import type { ChartEntry } from '../../../primitives/calls/charts/chart-log.ts'
import type { LocalEmergency, OutageReadBody } from '../../../primitives/calls/outages.ts'
import type { PageSelection } from '../../../privacy/outage-messages.ts'
import type { Reason } from './refusals.ts'

export type Views = Readonly<Record<'final' | 'committed' | 'newest', StateView>>
export type States = Readonly<Record<'served' | 'final' | 'newest', UseSources>>
type Parties = Pick<OutageReadBody, 'reader' | 'subject'>

/** The three states at the node's clock, each with the clinician's local emergency if she has one. */
export function statesOf(
  { final, committed, newest }: Views,
  timeMs: bigint,
  parties: Parties,
  emergency: LocalEmergency | null = null,
): States {
  const served: StateView = {
    get: (key) => (key[0] === CONTRACT_NUMBERS.charts ? committed : final).get(key),
  }
  const sourcesOf = (view: StateView): UseSources =>
    sourcesAt(withLocalEmergency(readerOf(view), parties, emergency), timeMs)
  return { served: sourcesOf(served), final: sourcesOf(final), newest: sourcesOf(newest) }
}

/** Whether `member` keeps this patient's chart, or this directory of practitioners and places. */
export const isKeptBy = (states: States, subject: Uint8Array, member: number): boolean =>
  Object.values(states).every(({ reader }) => {
    const account = reader.get(accounts, subject)
    const hasChart = account?.kind === 'patient' || account?.kind === 'institution'
    return hasChart && custodianMember(reader, account.member) === member
  })

/** Why a read is none of those that an outage allows. Undefined if the usual rules may decide it. */
export function findOutOfScope(
  states: States,
  body: OutageReadBody,
  member: number,
): Reason | undefined {
  const hasSigner = Object.values(states).every(({ reader }) => {
    const account = reader.get(accounts, body.reader)
    return account?.member === member && isKeyOf(account, body.signer)
  })
  if (!hasSigner) return 'unsigned'
  if (!isKeptBy(states, body.subject, member)) return 'other-chart'
  if (body.capacity === 'emergency') return undefined
  const { reader, timeMs } = states.final
  const isReadBack =
    (body.capacity === 'self' || body.capacity === 'custodian') &&
    groupsOf(reader, body.reader, timeMs).some((id) => equalBytes(id, READ_BACK))
  return isReadBack ? undefined : 'other-reader'
}

/** The code with which the ledger would refuse this declaration of an emergency, if it would. */
export function findDeclarationFault(
  { final, newest }: States,
  { reader: account, subject }: Parties,
  outageSinceMs: bigint,
): string | undefined {
  for (const sources of [final, newest]) {
    const caller = sources.reader.get(accounts, account)
    if (caller === undefined || caller.suspended) return 'ACCOUNT_SUSPENDED'
    // The check reads only the state, the caller and these fields of a block.
    const context = {
      get: withReviewsPaused(sources.reader, outageSinceMs).get,
      caller: { account, kind: caller.kind, member: caller.member },
      block: sources,
      compared() {},
    } as unknown as CheckContext
    const checked = emergencyV4.calls['declare']!.check(context, { subject })
    if ('code' in checked) return checked.code
  }
  return undefined
}

/** A consent must not stand in for a read-back that has been withdrawn. */
const GROUNDS: ReadonlySet<Verdict['cause']> = new Set(['read-back', 'break-glass', 'directory'])

const entriesIn = ({ reader }: UseSources, subject: Uint8Array): IndexedEntries =>
  new IndexedEntries(new ChartIndex(reader, subject))

/** The reader's authority over the served state, limited by the other two. Undefined for a denial. */
function decideInAll(states: States, body: OutageReadBody): Authority | undefined {
  const use: ChartUse = { ...body, requester: body.reader }
  const [served, final, newest] = [states.served, states.final, states.newest].map((sources) => {
    const outcome = decideUse(sources, use)
    return isAuthority(outcome) && GROUNDS.has(outcome.overall.cause) ? outcome : undefined
  })
  if (served === undefined || final === undefined || newest === undefined) return undefined
  const finalEntries = entriesIn(states.final, body.subject)
  const newestEntries = entriesIn(states.newest, body.subject)
  function verdictOn(entry: ChartEntry): Verdict {
    const verdict = served!.verdictOn(entry)
    if (verdict.ground === undefined) return verdict
    const asFinal = finalEntries.inSlot(entry.position, entry.slot)
    const asNewest = newestEntries.inSlot(entry.position, entry.slot)
    const isOpen =
      (asFinal === undefined || final!.groundFor(asFinal) !== undefined) &&
      asNewest !== undefined &&
      newest!.groundFor(asNewest) !== undefined
    return isOpen ? verdict : NOT_FOUND
  }
  return { ...served, verdictOn, groundFor: (entry) => verdictOn(entry).ground }
}

/** No block bounds the work here, so a page may span the volumes of a large chart. */
function* select(
  { reader }: UseSources,
  authority: Authority,
  { subject, capacity }: OutageReadBody,
  { selection, version }: PageSelection,
): Generator<ChartEntry> {
  const asked = { subject, capacity, selection }
  const index = new ChartIndex(reader, subject)
  if (version > 0) {
    for (const record of new IndexedEntries(index).named(selection.keys.slice(0, 1))) {
      const entry = record.version(version)
      if (entry !== undefined && authority.groundFor(entry) !== undefined) yield entry
    }
    return
  }
  if (selection.keys.length > 0 || !isDivided(reader, subject))
    return yield* selectEntries(reader, authority, asked)!
  const volumes = new Volumes(index)
  for (let number = 0; number < volumes.count; number++)
    yield* selectEntries(reader, authority, asked, volumes.at(number).id)!
}

/** The permit for one page. Undefined for a denial. Its entries read the state, so use them at once. */
export function judgePage(
  states: States,
  body: OutageReadBody,
  page: PageSelection,
): Grant | undefined {
  const authority = decideInAll(states, body)
  return (
    authority && grantOf(states.served, authority, select(states.served, authority, body, page))
  )
}

/** Whether the entries of an earlier page, at these places of the chart's log, would all still open. */
export function isStillOpen(
  states: States,
  body: OutageReadBody,
  places: readonly Cursor[],
): boolean {
  const authority = decideInAll(states, body)
  const entries = entriesIn(states.served, body.subject)
  return (
    authority !== undefined &&
    places.every(({ position, slot }) => {
      const entry = entries.inSlot(position, slot)
      return entry !== undefined && authority.groundFor(entry) !== undefined
    })
  )
}

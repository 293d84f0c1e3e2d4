/**
 * Decides on what ground an account may open entries of a chart, and which ones. Decisions on the
 * ledger, key release and the read cache all ask here, so they apply the same rules.
 *
 * These must always hold:
 *
 * - The outcome depends only on the arguments, so every node reaches the same one.
 * - Whether a reader gets an `Authority` does not depend on the chart's records. Being permitted
 *   therefore does not reveal that a record exists.
 * - An older version opens only if the labels of the newest version pass too.
 * - From protocol 6 on, an entry with the mark of a former level must also pass at that level.
 * - An erased entry never opens. Withdrawn and internal entries open only in a custodian's
 *   recovery.
 * - Blocks of released protocols replay with the same results. A new rule must test the protocol.
 *
 * Call `decideUse` or `authorityFor` for the request, and then `verdictOn` or `groundFor` for each
 * entry. An `Authority` holds for one state and time. To check an earlier permit, decide again and
 * pass its grounds as `only`.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { flagsOf, newestOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { Capacity, ChartRequest } from '../../primitives/calls/charts/chart-requests.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { OPENING_ACTIONS } from '../../primitives/calls/labels.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { LINKS_PROTOCOL, PLANS_PROTOCOL, SAFEGUARDS_PROTOCOL } from '../../primitives/protocol.ts'
import { custodianMember, hasChart } from '../charts/read.ts'
import { RECOVERY_TIMES } from '../charts/custody.ts'
import { successionKeyFor } from '../charts/succession.ts'
import { heads, recoveries } from '../charts/tables.ts'
import { isErased } from '../charts/volumes/entries.ts'
import { accounts } from '../identity/accounts.ts'
import type { Account } from '../identity/accounts.ts'
import { takesPart } from '../membership/members.ts'
import { asClinician, asCustodian, asFamily, inEmergency } from './capacities.ts'
import type { Judgement } from './capacities.ts'
import { isUpTo } from './consent-judge.ts'
import { asCopier } from './copies.ts'
import type { DenyReason } from './decision.ts'
import { withFormerLevels } from './former-levels.ts'
import { LinkJudge, type LabelJudge } from './link-judge.ts'
import { asOverseer } from './oversight.ts'
import { NOT_FOUND, RESTRICTED } from './verdict.ts'
import type { Ground, UseSources, Verdict } from './verdict.ts'
import { isClosedToReaders } from '../identity/merges/erasures.ts'

export type { Ground, UseSources }

export interface ChartUse extends Pick<
  ChartRequest,
  'subject' | 'part' | 'action' | 'purpose' | 'capacity' | 'readerKey'
> {
  readonly requester: Uint8Array
  readonly localPurpose?: Uint8Array | null
  /** A format 1 record may be another institution's, so it is never read back. */
  readonly isFormatOne?: boolean
}

export interface Authority extends Judgement {
  readonly subject: Account
  readonly subjectId: Uint8Array
  /** Absent where links do not count: before protocol 4, and in a recovery. */
  readonly links?: LinkJudge
  /** An older version must also pass under the labels of the newest: a correction closes it. */
  verdictOn(entry: ChartEntry): Verdict
  /** Undefined if the entry is closed to this use. */
  groundFor(entry: ChartEntry): Ground | undefined
}

/** A request that opens nothing, whatever the chart holds. */
export type Denial = Pick<Judgement, 'overall' | 'policyVersion'>

export const isAuthority = (outcome: Authority | Denial): outcome is Authority =>
  'subject' in outcome

const REASONS: Partial<Record<Verdict['cause'], DenyReason>> = {
  policy: 'POLICY',
  'no-capacity': 'POLICY',
  'requester-suspended': 'REQUESTER_SUSPENDED',
  'subject-suspended': 'SUBJECT_SUSPENDED',
  'reader-key-in-use': 'READER_KEY_IN_USE',
  action: 'ACTION_OPENS_NOTHING',
  'not-found': 'NOT_FOUND',
}

export const reasonOf = ({ cause }: Verdict): DenyReason => REASONS[cause] ?? 'CONSENT'

/** A read-back needs no capacity in its request, but its receipt shows it. */
export const capacityShown = (asked: Capacity, { cause }: Verdict): Capacity =>
  cause === 'read-back' ? 'custodian' : asked

export const deny = (cause: Verdict['cause']): Denial => ({
  overall: { cause },
  policyVersion: null,
})

const isRecord = (entry: ChartEntry): boolean =>
  entry.state === 'live' && !isInternal(flagsOf(entry))

function onOneGround(overall: Verdict, opens: (item: Labelled) => boolean = () => true): Judgement {
  return {
    overall,
    policyVersion: null,
    on: (items) => (items.every(opens) ? overall : RESTRICTED),
  }
}

/**
 * The result does not depend on what the chart holds, so a permit does not tell that a record exists.
 * `only` limits the grounds to those that an earlier decision named.
 */
export function decideUse(
  sources: UseSources,
  use: ChartUse,
  only?: readonly Uint8Array[],
): Authority | Denial {
  const plain = decideByLabels(sources, use, only)
  if (!isAuthority(plain) || sources.protocol < LINKS_PROTOCOL || use.capacity === 'recovery')
    return plain
  // A linked record may be open on another ground than those that the permit names.
  const byLabels: LabelJudge = (subject) => {
    const isSame = only === undefined && equalBytes(subject, use.subject)
    const outcome = isSame ? plain : decideByLabels(sources, { ...use, subject })
    return isAuthority(outcome) ? outcome.verdictOn : () => outcome.overall
  }
  const links = new LinkJudge(sources, use.subject, byLabels)
  const verdictOn = (entry: ChartEntry): Verdict => links.limit(entry, plain.verdictOn(entry))
  return { ...plain, links, verdictOn, groundFor: (entry) => verdictOn(entry).ground }
}

function decideByLabels(
  sources: UseSources,
  use: ChartUse,
  only?: readonly Uint8Array[],
): Authority | Denial {
  const { reader } = sources
  const requester = reader.get(accounts, use.requester)
  const subject = reader.get(accounts, use.subject)
  if (requester === undefined || requester.suspended) return deny('requester-suspended')
  if (!OPENING_ACTIONS.includes(use.action)) return deny('action')
  if (use.action === 'query' && use.part === 'body') return deny('action')
  if (subject === undefined || !hasChart(subject)) return deny('not-found')
  if (reader.get(heads, use.subject)?.erased === true) return deny('not-found')
  // A recovery must still bring back the keys of a chart whose erasure may be undone.
  if (use.capacity !== 'recovery' && isClosedToReaders(reader, sources.protocol, use.subject)) {
    return deny('not-found')
  }

  const present = judgementFor(sources, use, { requester, subject }, only)
  if (!('on' in present) || present.overall.ground === undefined)
    return { overall: present.overall, policyVersion: present.policyVersion }
  const judgement =
    sources.protocol < SAFEGUARDS_PROTOCOL
      ? present
      : withFormerLevels(present, () =>
          only === undefined
            ? present
            : judgementFor(sources, use, { requester, subject }, undefined),
        )
  const exists = use.capacity === 'recovery' ? (entry: ChartEntry) => !isErased(entry) : isRecord
  const verdictOn = (entry: ChartEntry): Verdict => {
    if (!exists(entry)) return NOT_FOUND
    const newest = newestOf(entry)
    return judgement.on(newest === entry ? [entry] : [entry, newest])
  }
  return {
    ...judgement,
    subject,
    subjectId: use.subject,
    verdictOn,
    groundFor: (entry) => verdictOn(entry).ground,
  }
}

/** As `decideUse`, for callers that need only the reason of a denial. */
export function authorityFor(
  sources: UseSources,
  use: ChartUse,
  only?: readonly Uint8Array[],
): Authority | DenyReason {
  const outcome = decideUse(sources, use, only)
  return isAuthority(outcome) ? outcome : reasonOf(outcome.overall)
}

/** A new ground that needs no consent must also be known to node/search/candidates.ts. */
function judgementFor(
  sources: UseSources,
  use: ChartUse,
  { requester, subject }: Record<'requester' | 'subject', Account>,
  only: readonly Uint8Array[] | undefined,
): Judgement | Denial {
  const { reader } = sources
  const { capacity, localPurpose = null } = use
  const enroller = subject.member
  const asked = { ...use, localPurpose, enroller, custodian: custodianMember(reader, enroller) }
  if (requester.kind === 'anonymous' && subject.kind === 'patient') {
    if (capacity !== 'self' && capacity !== 'anonymous') return deny('no-capacity')
    if (subject.suspended) return deny('subject-suspended')
    return asClinician(sources, { ...asked, isAnonymous: true }, only)
  }
  if (requester.kind === 'anonymous') return deny('no-capacity')
  if (capacity === 'recovery') return inRecovery(sources, asked, requester, subject)
  // A stolen wallet must not keep a clinician out in an emergency.
  if (capacity === 'emergency') return inEmergency(sources, asked, subject.suspended, only)
  if (capacity === 'anonymous') return deny('no-capacity')
  const oversight = asOverseer(sources, asked, requester.member)
  if (oversight !== undefined) return oversight
  if (subject.suspended) return deny('subject-suspended')
  if (capacity === 'guardian') return asFamily(sources, asked, only)

  const copy = subject.kind === 'patient' ? asCopier(sources, asked, only) : undefined
  if (copy !== undefined) return copy
  const mayReadBack = subject.kind === 'patient' && use.isFormatOne !== true
  const readBack = mayReadBack ? asCustodian(sources, asked, requester.member, only) : undefined
  if (readBack !== undefined) return readBack
  if (capacity === 'custodian') return deny('no-capacity')

  const ground = { id: use.subject, until: undefined }
  if (subject.kind === 'institution') {
    // An institution's directory of practitioners and places is open to the whole network.
    if (!takesPart(reader, requester.member)) return deny('policy')
    return onOneGround({ cause: 'directory', ground }, isUpTo('U'))
  }
  if (equalBytes(use.requester, use.subject)) return onOneGround({ cause: 'own', ground })
  return asClinician(sources, asked, only)
}

/** A recovery opens every version that is not erased, but only to a key that the ledger names. */
function inRecovery(
  { reader, timeMs, protocol }: UseSources,
  use: ChartUse & { readonly custodian: number },
  requester: Account,
  subject: Account,
): Judgement | Denial {
  const isCustodian = requester.kind === 'institution' && use.custodian === requester.member
  if (isCustodian && protocol >= PLANS_PROTOCOL) {
    const named = successionKeyFor(reader, subject.member, requester.member)
    if (named !== undefined && equalBytes(named.key, use.readerKey)) {
      const ground = { id: named.transaction, until: timeMs + RECOVERY_TIMES.openMs }
      return onOneGround({ cause: 'custodian-recovery', ground })
    }
  }
  const recovery = isCustodian ? reader.get(recoveries, requester.member) : undefined
  if (recovery === undefined || !equalBytes(recovery.key, use.readerKey)) return deny('no-capacity')
  if (timeMs < recovery.from || timeMs >= recovery.until) return deny('no-capacity')
  const ground = { id: recovery.transaction, until: recovery.until }
  return onOneGround({ cause: 'custodian-recovery', ground })
}

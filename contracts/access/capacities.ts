/** What opens another person's chart: consent and policy, an emergency, family, or custody. */
import { equalBytes } from '../../primitives/bytes.ts'
import type { Capacity } from '../../primitives/calls/charts/chart-requests.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { COARSE_CLASSES } from '../../primitives/calls/labels.ts'
import type { Action } from '../../primitives/calls/labels.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { isCustodyPurpose } from '../../primitives/calls/oversight.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { allowsReadBack } from '../../primitives/calls/read-back.ts'
import { LICENCES } from '../../primitives/calls/attributes.ts'
import { hash } from '../../primitives/hash.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import { AUTHORITY_PROTOCOL, SUCCESSOR_REFUSAL_PROTOCOL } from '../../primitives/protocol.ts'
import { formerKeepersOf } from '../charts/read.ts'
import { openEmergency } from '../emergency/tables.ts'
import { guardianAccessOf } from '../guardians/access.ts'
import { appointmentOf } from '../guardians/levels.ts'
import { standingRepresentation } from '../guardians/read.ts'
import { accounts } from '../identity/accounts.ts'
import { groupsOf } from '../identity/groups.ts'
import { READ_BACK, readBackStanding } from '../identity/read-back.ts'
import { takesPart } from '../membership/members.ts'
import { policyJudge } from '../policy/judge.ts'
import type { PolicyJudge, PolicyVerdict } from '../policy/judge.ts'
import { consentJudge, isInSummary, isUpTo } from './consent-judge.ts'
import type { ConsentUse } from './consent-judge.ts'
import type { ConsentJudge } from './verdict.ts'
import { certifiedFacts } from './policy.ts'
import { NOT_IN_SUMMARY, RESTRICTED } from './verdict.ts'
import type { Ground, UseSources, Verdict } from './verdict.ts'

export interface Judgement extends ConsentJudge {
  /** Null if policy was not asked. */
  readonly policyVersion: number | null
}

export interface Use extends Pick<
  ConsentUse,
  'subject' | 'requester' | 'action' | 'purpose' | 'isAnonymous'
> {
  readonly localPurpose: Uint8Array | null
  readonly custodian: number
  /** The member that enrolled the subject. It differs from `custodian` after a succession. */
  readonly enroller: number
}

type Only = readonly Uint8Array[] | undefined

const READING: readonly Action[] = ['query', 'read']
const FAMILY_PURPOSES: readonly Purpose[] = ['FAMRQT', 'PWATRNY']
const READ_BACK_VERDICT: Verdict = {
  cause: 'read-back',
  ground: { id: hash('implicit-basis', READ_BACK), until: undefined },
}

export const closed = (overall: Verdict): Judgement => ({
  overall,
  policyVersion: null,
  on: () => overall,
})
export const NO_CAPACITY = closed({ cause: 'no-capacity' })

const isAmong = (only: Only, { id }: Ground): boolean =>
  only?.some((each) => equalBytes(each, id)) ?? true

const emergencyOf = (
  { reader, timeMs }: UseSources,
  { purpose, requester, subject }: Pick<Use, 'purpose' | 'requester' | 'subject'>,
): ReturnType<typeof openEmergency> =>
  purpose === 'BTG' ? openEmergency(reader, requester, subject, timeMs) : undefined

/** What a guardian or representative may read, on what ground. */
function familyAccessOf(
  sources: UseSources,
  { purpose, requester, subject }: Pick<Use, 'purpose' | 'requester' | 'subject'>,
): { readonly overall: Verdict; readonly opens: (item: Labelled) => boolean } | undefined {
  if (!FAMILY_PURPOSES.includes(purpose)) return undefined
  const represents = standingRepresentation(sources, subject, requester)
  if (represents !== undefined) {
    const ground = { id: represents.basis, until: represents.until }
    const { level } = appointmentOf(sources, subject, requester)
    return { overall: { cause: 'representative', ground }, opens: isUpTo(level) }
  }
  const access = guardianAccessOf(sources, subject, requester)
  if (access === undefined) return undefined
  const ground = { id: access.petition, until: access.until }
  return { overall: { cause: 'guardian', ground }, opens: isUpTo(access.confidentialityMax) }
}

/** A request for one record names no capacity. It follows from the purpose and the state. */
export function capacityOf(
  sources: UseSources,
  use: Pick<Use, 'purpose' | 'requester' | 'subject'>,
): Capacity {
  if (emergencyOf(sources, use) !== undefined) return 'emergency'
  return familyAccessOf(sources, use) === undefined ? 'self' : 'guardian'
}

/** Policy can only close what `judge` opens. */
function underPolicy(policy: PolicyJudge, judge: ConsentJudge): Judgement {
  const byFlags = memoize((flags: number): PolicyVerdict => {
    const { class: coarse, confidentiality } = decodeFlags(flags)
    const classes = coarse === undefined ? COARSE_CLASSES : [coarse]
    const verdicts = classes.map((each) => policy.on(each, confidentiality))
    return verdicts.find(({ allowed }) => !allowed) ?? verdicts[0]!
  })
  const joined = memoize((verdict: Verdict) =>
    memoize(({ allowed, rules: policyRules }: PolicyVerdict): Verdict => {
      if (allowed) return { ...verdict, policyRules }
      return { cause: 'policy', policyRules, ...(verdict.consent && { consent: verdict.consent }) }
    }),
  )
  const any = policy.onAny()
  const isRefused = judge.overall.cause === 'refusal'
  return {
    policyVersion: policy.version,
    overall: isRefused ? judge.overall : joined(judge.overall)(any),
    on(items) {
      const verdict = judge.on(items)
      if (verdict.ground === undefined) return verdict
      const answers = items.map(({ labels, at }) => byFlags(labels.flags[at]!))
      return joined(verdict)(answers.find(({ allowed }) => !allowed) ?? answers[0]!)
    },
  }
}

/** Anyone who asks under a consent: a clinician, a researcher, a clerk. */
export function asClinician(sources: UseSources, use: Use, only: Only): Judgement {
  const emergency = emergencyOf(sources, use)
  const policy = policyJudge(sources, { ...use, emergency: emergency !== undefined })
  const { implicit } = policy
  return underPolicy(
    policy,
    consentJudge(sources, { ...use, implicit, emergency, scope: 'all' }, only),
  )
}

/** No consent is needed, but restricted data other than allergies and current items needs one. */
export function inEmergency(
  sources: UseSources,
  use: Use,
  isSubjectSuspended: boolean,
  only: Only,
): Judgement {
  const { reader, timeMs } = sources
  const emergency = READING.includes(use.action) ? emergencyOf(sources, use) : undefined
  if (emergency === undefined || use.localPurpose !== null) return NO_CAPACITY
  const ground = { id: emergency.id, until: emergency.until }
  const { member } = reader.get(accounts, use.requester)!
  const { licence } = certifiedFacts(reader, use.requester, member, timeMs)
  if (licence !== LICENCES.active || !isAmong(only, ground)) return NO_CAPACITY

  const asked = { ...use, implicit: 'deny', emergency, scope: 'emergency' } as const
  const consents = consentJudge(sources, asked, isSubjectSuspended ? [] : undefined)
  const opened: Verdict = { cause: 'break-glass', ground }
  const openedAsCurrent: Verdict = { ...opened, isOnlyAsCurrent: true }
  const allowedBy = memoize(({ consent }: Verdict): Verdict => ({ ...opened, consent: consent! }))
  const isNormal = isUpTo('N')
  return underPolicy(policyJudge(sources, { ...use, emergency: true }), {
    overall: consents.overall.cause === 'refusal' ? consents.overall : opened,
    on(items) {
      const verdict = consents.on(items)
      if (verdict.cause === 'refusal') return verdict
      if (!emergency.full && !items.every(isInSummary)) return NOT_IN_SUMMARY
      if (verdict.isOnlyAsCurrent) return openedAsCurrent
      if (items.every(isNormal) || verdict.cause === 'implicit') return opened
      return verdict.ground === undefined ? RESTRICTED : allowedBy(verdict)
    },
  })
}

/** Family is not staff, so policy does not apply. A refusal that names the person does. */
export function asFamily(sources: UseSources, use: Use, only: Only): Judgement {
  const access = READING.includes(use.action) ? familyAccessOf(sources, use) : undefined
  if (access === undefined || !isAmong(only, access.overall.ground!)) return NO_CAPACITY
  return unlessNamed(sources, use, access)
}

/**
 * The institution holds the keys of the charts that it keeps, so neither consent nor policy could
 * keep it out. It names the accounts that may read them back. Undefined for any other use.
 */
export function asCustodian(
  sources: UseSources,
  use: Use,
  member: number,
  only: Only,
): Judgement | undefined {
  const { purpose } = use
  const isReadBack =
    member === use.custodian &&
    READING.includes(use.action) &&
    use.localPurpose === null &&
    isCustodyPurpose(purpose) &&
    isAmong(only, READ_BACK_VERDICT.ground!) &&
    groupsOf(sources.reader, use.requester, sources.timeMs).some((id) => equalBytes(id, READ_BACK))
  if (!isReadBack || !mayReadBack(sources, use.requester, member)) return undefined
  const asked = { ...use, formerKeepers: bindingFormerKeepers(sources, use) }
  return unlessNamed(sources, asked, { overall: READ_BACK_VERDICT, opens: () => true })
}

/**
 * Lists the chart's former keepers, which makes her refusals of a successor bind its read-back.
 * Blocks of older protocols permit such a read, but key holders release nothing for it.
 */
function bindingFormerKeepers(sources: UseSources, { enroller, custodian }: Use): number[] {
  const isBound = sources.protocol >= SUCCESSOR_REFUSAL_PROTOCOL || sources.isOutsideBlock === true
  return isBound && enroller !== custodian ? formerKeepersOf(sources.reader, enroller) : []
}

/** Blocks of older protocols ask for neither, but key holders refuse a removed member even then. */
function mayReadBack(
  { reader, protocol, isOutsideBlock }: UseSources,
  requester: Uint8Array,
  member: number,
): boolean {
  if (protocol < AUTHORITY_PROTOCOL) return isOutsideBlock !== true || takesPart(reader, member)
  const standing = readBackStanding(reader, requester, reader.get(accounts, requester)!)
  return takesPart(reader, member) && allowsReadBack(standing)
}

/** Only a refusal of the requester's account, or of a successor, closes what `access` opens. */
function unlessNamed(
  sources: UseSources,
  use: Use & Pick<ConsentUse, 'formerKeepers'>,
  access: { readonly overall: Verdict; readonly opens: (item: Labelled) => boolean },
): Judgement {
  const asked = { ...use, implicit: 'deny', emergency: undefined, scope: 'personal' } as const
  const consents = consentJudge(sources, asked)
  return {
    policyVersion: null,
    overall: consents.overall.cause === 'refusal' ? consents.overall : access.overall,
    on(items) {
      const verdict = consents.on(items)
      if (verdict.cause === 'refusal') return verdict
      return items.every(access.opens) ? access.overall : RESTRICTED
    },
  }
}

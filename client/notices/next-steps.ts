/** Finds the notices that their reader can still act on. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { PETITION_TIMES } from '../../primitives/calls/guardians.ts'
import { oldestFirst, type Notice } from './notice.ts'

/** `check` asks a patient to look at the audit trail, the consents, the erasures or a request. */
export type NoticeStep = 'veto' | 'approve' | 'complete' | 'read' | 'review' | 'check' | 'answer'

type Approval = Extract<Notice, { kind: 'guardians.approved' | 'guardians.nominated' }>

type OverruledVeto = Extract<Notice, { kind: 'guardians.vetoOverruled' }>

const VOIDING = new Set([
  'guardians.vetoed',
  'guardians.named',
  'guardians.completed',
  'guardians.keysChanged',
])

/** An overruled veto voids every earlier request but the one that it names. */
const isVetoedBy = (veto: OverruledVeto | undefined, notice: Notice): boolean =>
  veto !== undefined &&
  oldestFirst(notice, veto) < 0 &&
  !('petition' in notice.event && equalBytes(notice.event.petition, veto.event.petition))

/** Whether officers began this recovery while a signature of the governance key was waiting. */
const mayOverruleVeto = (first: Approval, group: readonly Notice[]): boolean =>
  first.event.aim === 'recovery' &&
  first.event.by === 'officers' &&
  group.some(
    (each) =>
      each.kind === 'guardians.overruleSigned' &&
      !each.disputed &&
      oldestFirst(each, first) < 0 &&
      first.timeMs < Number(each.event.untilMs),
  )

/** `notices` are oldest first. A disputed notice settles nothing, so one node cannot hide a step. */
export function nextSteps(notices: readonly Notice[], nowMs: number): Map<Notice, NoticeStep> {
  const steps = new Map<Notice, NoticeStep>()
  const groups = Map.groupBy(notices, ({ account, subject }) => toHex(account) + toHex(subject))
  for (const group of groups.values()) {
    const voidedAt = group.findLastIndex(({ kind, disputed }) => VOIDING.has(kind) && !disputed)
    const overruled = group.findLast(
      (each): each is OverruledVeto => each.kind === 'guardians.vetoOverruled' && !each.disputed,
    )
    const approvals = group
      .filter((each, at) => at > voidedAt && !isVetoedBy(overruled, each))
      .filter((each) => each.kind === 'guardians.approved' || each.kind === 'guardians.nominated')
    const closed = new Set(
      group.flatMap(({ kind, event, disputed }) =>
        (kind === 'guardians.stopped' || kind === 'guardians.installed') && !disputed
          ? [toHex(event.petition)]
          : [],
      ),
    )
    for (const ofOne of Map.groupBy(approvals, ({ event }) => toHex(event.petition)).values()) {
      const newest = ofOne.findLast(({ disputed }) => !disputed) ?? ofOne.at(-1)!
      if (closed.has(toHex(newest.event.petition))) continue
      const step = petitionStep(newest, ofOne, nowMs)
      if (step === 'veto' && mayOverruleVeto(ofOne[0]!, group)) steps.set(newest, 'check')
      else if (step !== undefined) steps.set(newest, step)
    }
    const attestation = group.findLast(
      ({ kind, disputed }) =>
        !disputed &&
        ['guardians.attested', 'guardians.vetoed', 'guardians.vetoOverruled'].includes(kind),
    )
    // A patient who reads this is neither dead nor incapable, and a veto withdraws the attestation.
    const isAttested = attestation?.kind === 'guardians.attested' && attestation.event.attested
    if (isAttested && equalBytes(attestation.account, attestation.subject))
      steps.set(attestation, 'veto')
    const keyChange = group.findLast(
      ({ kind, disputed }) =>
        kind === 'guardians.keysChanged' || (kind === 'guardians.confirmed' && !disputed),
    )
    if (
      keyChange?.kind === 'guardians.keysChanged' &&
      equalBytes(keyChange.account, keyChange.subject)
    )
      steps.set(keyChange, 'check')
    const merge = group.findLast(({ kind }) => kind === 'guardians.mergeChanged')
    if (merge && equalBytes(merge.account, merge.subject)) steps.set(merge, 'check')
    const reviewed = new Set(
      group.flatMap(({ kind, event, disputed }) =>
        kind === 'emergency.reviewed' && !disputed ? [toHex(event.emergency)] : [],
      ),
    )
    const answered = new Set(
      group.flatMap(({ kind, event, disputed }) =>
        kind === 'search.answered' && !disputed ? [toHex(event.claim)] : [],
      ),
    )
    const settled = new Set(
      group.flatMap(({ kind, event, disputed }) =>
        kind === 'charts.erasureSettled' && !disputed ? [toHex(event.erasure)] : [],
      ),
    )
    for (const notice of group) {
      const { kind, event, account, subject, asOfficer } = notice
      const isPatient = equalBytes(account, subject)
      if (kind === 'consent.directed' || kind === 'consent.revokedFor') steps.set(notice, 'check')
      if (kind === 'charts.erasureAnnounced' && !settled.has(toHex(event.erasure)))
        steps.set(notice, 'check')
      if (kind === 'search.claimed' && !answered.has(toHex(event.claim)))
        steps.set(notice, 'answer')
      if (kind !== 'emergency.declared' || reviewed.has(toHex(event.emergency))) continue
      if (isPatient) steps.set(notice, 'check')
      else if (asOfficer && !equalBytes(account, event.clinician)) steps.set(notice, 'review')
    }
  }
  return steps
}

function petitionStep(
  { event: { aim, by, readyMs }, account, subject, asOfficer }: Approval,
  all: readonly Approval[],
  nowMs: number,
): NoticeStep | undefined {
  const { approvalMs, accessMs, completionMs } = PETITION_TIMES
  const first = all.find(({ disputed }) => !disputed) ?? all.at(-1)!
  const endMs =
    readyMs === null
      ? first.timeMs + Number(approvalMs)
      : Number(readyMs + (aim === 'access' ? accessMs : completionMs))
  if (nowMs >= endMs) return undefined
  if (equalBytes(account, subject)) return 'veto'
  const own = all.filter(({ event }) => equalBytes(event.approver, account))
  // An invitation is no approval, but at an unclaimed account the inviter cannot give one.
  if (own.some(({ event }) => event.approvals > 0 || event.needed === 1)) {
    if (readyMs === null) return undefined
    return aim === 'access' ? 'read' : 'complete'
  }
  const isAsked = by === (asOfficer ? 'officers' : 'guardians')
  // Only a guardian who has approved can read, so approving late still has a use.
  return isAsked && (readyMs === null || aim === 'access') ? 'approve' : undefined
}

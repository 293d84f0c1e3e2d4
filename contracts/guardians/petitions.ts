/** Petitions: delayed requests, which the patient can veto, for access to an account or its keys. */
import { equalBytes } from '../../primitives/bytes.ts'
import { NO_END } from '../../primitives/calls/directives/directives.ts'
import {
  guardiansCalls,
  guardiansEvents,
  PETITION_TIMES,
  petitionState,
  REPRESENTATIVES_MAX,
} from '../../primitives/calls/guardians.ts'
import type { Family, Petition, PetitionAim } from '../../primitives/calls/guardians.ts'
import { keyIdToPublicKey } from '../../primitives/signature.ts'
import { custodianMember, isCustodianOf } from '../charts/read.ts'
import { accounts } from '../identity/accounts.ts'
import { isOfficerOf } from '../identity/officers.ts'
import { noteKeyHandover } from '../identity/handovers.ts'
import { call, pass } from '../runtime/contract.ts'
import type { ApplyContext, CheckContext } from '../runtime/contract.ts'
import { isDevelopment, nextEpoch } from './appointments.ts'
import { refuse } from './codes.ts'
import { familyOf, isGuardian, representationOf } from './read.ts'
import { families, petitions } from './tables.ts'

export const OFFICERS_NEEDED = 2

export type Terms = Pick<Petition, 'by' | 'needed' | 'delayMs'>

/** Who decides on this aim. Officers can never go around the patient's guardians. */
export function termsFor(
  context: CheckContext,
  { circle }: Family,
  aim: PetitionAim,
): Terms | undefined {
  const { fixedDelayMs, developmentFixedDelayMs } = PETITION_TIMES
  const delayMs = isDevelopment(context) ? developmentFixedDelayMs : fixedDelayMs
  if (aim.kind === 'handover') return { by: 'representative', needed: 1, delayMs }
  if (circle === null)
    return aim.kind === 'recovery'
      ? { by: 'officers', needed: OFFICERS_NEEDED, delayMs }
      : undefined
  const chosenMs = aim.kind === 'access' ? circle.accessDelayMs : circle.recoveryDelayMs
  return { by: 'guardians', needed: circle.threshold, delayMs: chosenMs }
}

function mayApprove(
  context: CheckContext,
  { subject, by }: Pick<Petition, 'subject' | 'by'>,
  account: Uint8Array,
): boolean {
  const { timeMs } = context.block
  if (context.get(accounts, account)!.suspended) return false
  if (by === 'guardians') return isGuardian(familyOf(context, subject), account)
  if (by === 'representative')
    return representationOf(context, subject, account, timeMs) !== undefined
  const member = custodianMember(context, context.get(accounts, subject)!.member)
  return isOfficerOf(context, account, member, timeMs, context.block.protocol)
}

/** Stores the petition with the caller's approval, and starts the delay if that was the last. */
function putApproved(context: ApplyContext, id: Uint8Array, before: Petition): void {
  const { subject, aim, by, needed } = before
  const approver = context.caller.account
  const isNew = !before.approvals.some((each) => equalBytes(each, approver))
  const approvals = isNew ? [...before.approvals, approver] : before.approvals
  const isLast = before.readyMs === null && approvals.length >= needed
  const readyMs = isLast ? context.block.timeMs + before.delayMs : before.readyMs
  context.put(petitions, [id], { ...before, approvals, readyMs })
  if (isLast && aim.kind === 'access')
    context.put(families, [subject], { ...familyOf(context, subject), access: id })
  context.emit('approved', guardiansEvents.approved, {
    petition: id,
    subject,
    aim: aim.kind,
    by,
    approver,
    approvals: approvals.length,
    needed,
    readyMs,
  })
}

export const petition = call({
  args: guardiansCalls.petition,
  check(context, { subject, aim }) {
    if (context.get(accounts, subject)?.kind !== 'patient') return refuse('PETITIONER_INVALID')
    const family = familyOf(context, subject)
    const terms = termsFor(context, family, aim)
    if (terms === undefined || !mayApprove(context, { subject, ...terms }, context.caller.account))
      return refuse('PETITIONER_INVALID')
    const startedMs = context.block.timeMs
    if (terms.by === 'officers' && startedMs < family.officersBarredUntil)
      return refuse('OFFICERS_BARRED')
    if (aim.kind === 'takeover' && !family.attested) return refuse('ATTESTATION_MISSING')
    if ('signKey' in aim.value && keyIdToPublicKey(aim.value.signKey) === undefined)
      return refuse('NEW_KEY_INVALID')
    const begun = { approvals: [], readyMs: null, completed: false }
    return pass<Petition>({ subject, aim, epoch: family.epoch, startedMs, ...terms, ...begun })
  },
  apply: (context, _, begun) => putApproved(context, context.transactionId, begun),
})

/** Approving twice is no error. Further guardians may join until a petition is complete. */
export const approve = call({
  args: guardiansCalls.approve,
  check(context, args) {
    const found = context.get(petitions, args.petition)
    if (found === undefined) return refuse('PETITION_UNKNOWN')
    if (!mayApprove(context, found, context.caller.account)) return refuse('PETITIONER_INVALID')
    const state = petitionState(found, familyOf(context, found.subject), context.block.timeMs)
    const mayJoin =
      (state === 'waiting' || state === 'ready') &&
      (found.by === 'guardians' ||
        found.approvals.some((each) => equalBytes(each, context.caller.account)))
    return state === 'collecting' || mayJoin ? pass(found) : refuse('PETITION_CLOSED')
  },
  apply: (context, args, found) => putApproved(context, args.petition, found),
})

export const complete = call({
  args: guardiansCalls.complete,
  check(context, args) {
    const found = context.get(petitions, args.petition)
    if (found === undefined) return refuse('PETITION_UNKNOWN')
    const family = familyOf(context, found.subject)
    const state = petitionState(found, family, context.block.timeMs)
    if (state === 'collecting' || state === 'waiting') return refuse('PETITION_NOT_READY')
    if (state !== 'ready' || found.aim.kind === 'access') return refuse('PETITION_CLOSED')
    if (found.aim.kind === 'takeover' && !family.attested) return refuse('ATTESTATION_MISSING')
    const standing = found.approvals.filter((account) => mayApprove(context, found, account))
    return standing.length < found.needed
      ? refuse('APPROVER_GONE')
      : pass({ found, family, standing })
  },
  apply: (context, args, completion) => carryOut(context, args.petition, completion),
})

interface Completion {
  readonly found: Petition
  readonly family: Family
  readonly standing: readonly Uint8Array[]
}

/** Replaces the keys, or makes representatives of those whose approvals count. */
export function carryOut(context: ApplyContext, id: Uint8Array, completion: Completion): void {
  const { found, family, standing } = completion
  const { subject, aim } = found
  let { representatives } = family
  if (aim.kind === 'recovery' || aim.kind === 'handover') {
    const from = context.block.height + 1n
    context.put(accounts, [subject], {
      ...context.get(accounts, subject)!,
      signKeys: [{ key: aim.value.signKey, from }],
      sealKeys: [{ key: aim.value.sealKey, from }],
    })
    noteKeyHandover(context, subject)
    if (aim.kind === 'handover') representatives = []
  } else {
    const appointed = representatives.filter(
      ({ successor, until }) => !successor && until > context.block.timeMs,
    )
    const successors = standing.map((account) => ({
      account,
      basis: id,
      until: NO_END,
      successor: true,
    }))
    representatives = [...appointed, ...successors].slice(0, REPRESENTATIVES_MAX)
  }
  context.put(families, [subject], { ...nextEpoch(family), representatives })
  context.put(petitions, [id], { ...found, completed: true })
  context.emit('completed', guardiansEvents.completed, { petition: id, subject, aim: aim.kind })
}

/** Withdrawing an attestation ends the takeover that rests on it. */
export const attest = call({
  args: guardiansCalls.attest,
  check(context, { subject }) {
    const isPatient = context.get(accounts, subject)?.kind === 'patient'
    return isPatient && isCustodianOf(context, subject, context.caller)
      ? pass(familyOf(context, subject))
      : refuse('ATTESTER_INVALID')
  },
  apply(context, { subject, attested }, family) {
    const representatives = family.representatives.filter((each) => attested || !each.successor)
    context.put(families, [subject], { ...family, attested, representatives })
    context.emit('attested', guardiansEvents.attested, { subject, attested })
  },
})

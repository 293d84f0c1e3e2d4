/** Version 4 of `consent`: every sharing can be stopped, and stopping opens nothing (limits.ts). */
import { equalBytes } from '../../primitives/bytes.ts'
import { consentCalls, consentEvents } from '../../primitives/calls/consent.ts'
import { actor } from '../../primitives/calls/directives/directives.ts'
import type { Directive, DirectiveTerms } from '../../primitives/calls/directives/directives.ts'
import { encode } from '../../primitives/codec.ts'
import { holdsScarcePlace } from '../access/authors.ts'
import { refusalsOf } from '../guardians/oversight.ts'
import { writeSequence } from '../identity/accounts.ts'
import { call, defineContract, pass, refuserOf, sourcesOf } from '../runtime/contract.ts'
import type { ApplyContext, CheckContext, Checked } from '../runtime/contract.ts'
import { carryOptOut } from './carry-opt-out.ts'
import { CONSENT_CODES, CONSENT_V2_CODES, CONSENT_V4_CODES } from './codes.ts'
import { NAMING_COST } from './contract.ts'
import { isStopped, keptLimits, liveDirectives, liveLists } from './directives.ts'
import { hasLimits, isSharing, isSignedByPatient } from './limits.ts'
import { applyDirection, applyRevocation, checkDirection, checkRevocation } from './version-2.ts'
import { DIRECT_COST, directiveOf, writerFault } from './version-2.ts'
import type { Direction, PlannedDirection, Revocation } from './version-2.ts'
import { consentV3, representativeFault } from './version-3.ts'

const refuse = refuserOf({ ...CONSENT_CODES, ...CONSENT_V2_CODES })

/** Earlier versions give these codes for any directive that closes something. */
const GUARDS_OF_REFUSALS: readonly string[] = ['REFUSAL_OF_PATIENT', 'REFUSAL_WHILE_SUSPENDED']

const hasEnded = ({ block }: CheckContext, { rules }: DirectiveTerms): boolean =>
  rules[0]!.until <= block.timeMs

export function checkStop(context: CheckContext, args: Revocation): Checked<Directive | undefined> {
  const fault = writerFault(context, args.patient, args.seq)
  if (fault !== undefined) return refuse(fault)
  const checked = representativeFault(context, args) ?? checkRevocation(context, args)
  if (!('code' in checked) || !GUARDS_OF_REFUSALS.includes(checked.code)) return checked
  const found = directiveOf(context, args.patient, args.consent)!
  return isSharing(found.terms) ? pass(found) : checked
}

/** Whether it is a sharing whose removal from the patient's list could open something. */
export function mustStayListed(context: CheckContext, found: Directive): boolean {
  const { terms } = found
  if (!isSharing(terms) || !terms.active || hasEnded(context, terms)) return false
  return hasLimits(terms) || holdsScarcePlace(sourcesOf(context), found)
}

export function applyStop(
  context: ApplyContext,
  args: Revocation,
  found: Directive | undefined,
): void {
  if (found?.state !== 'live' || !mustStayListed(context, found))
    return applyRevocation(context, args, found)
  // The sharing keeps its place in the list, so stopping needs no room and cannot fail for lack of it.
  const list = context.get(liveLists, args.patient)!
  applyRevocation(context, args, found)
  context.put(liveLists, [args.patient], list)
  context.put(keptLimits, [args.consent], found.author)
}

const revoke = call({
  args: consentCalls.revoke,
  fixedCost: () => NAMING_COST.revoke,
  openWhileSuspended: true,
  check: (context, args) => checkStop(context, { ...args, patient: context.caller.account }),
  apply: (context, args, found) =>
    applyStop(context, { ...args, patient: context.caller.account }, found),
})

const revokeFor = call({
  args: consentCalls.revokeFor,
  fixedCost: () => NAMING_COST.revoke,
  check: checkStop,
  apply: applyStop,
})

/** As for a refusal, a representative whom a refusal names can end only what they wrote. */
function mayLift(context: CheckContext, stopped: Directive): boolean {
  const { account } = context.caller
  if (equalBytes(account, stopped.patient) || equalBytes(account, stopped.author)) return true
  return (
    !isSignedByPatient(stopped) && !refusalsOf(sourcesOf(context), stopped.patient).names(account)
  )
}

/** Lifting twice, or naming a consent that keeps no limits, changes nothing. */
const liftLimits = call({
  args: consentCalls.liftLimits,
  fixedCost: () => DIRECT_COST,
  check(context, args) {
    const fault = writerFault(context, args.patient, args.seq)
    if (fault !== undefined) return refuse(fault)
    const barred = representativeFault(context, args)
    if (barred !== undefined) return barred
    const found = directiveOf(context, args.patient, args.consent)
    const author = found && context.get(keptLimits, args.consent)
    if (found === undefined || author === undefined) return pass(false)
    return mayLift(context, { ...found, author }) ? pass(true) : refuse('REFUSAL_OF_PATIENT')
  },
  apply(context, { seq, patient, consent }, isKept) {
    const author = context.caller.account
    writeSequence(context, author, seq)
    if (!isKept) return
    const others = context.get(liveLists, patient)!.filter(({ id }) => !equalBytes(id, consent))
    context.put(liveLists, [patient], others)
    context.delete(keptLimits, consent)
    // The events of a revoked refusal, so that the same caches and people learn of it.
    context.emit('revoked', consentEvents.revoked, { consent, patient })
    if (!equalBytes(author, patient))
      context.emit('revokedFor', consentEvents.revokedFor, { consent, patient, author })
  },
})

/** Equal for two sharings with the same grantees and purposes. */
const audienceOf = ({ rules: [root] }: DirectiveTerms): string =>
  `${root!.effect} ${root!.actors.map((each) => encode(actor, each))} ${root!.purposes}`

/** The kept limits that give way in a full list: those that have ended, or that `terms` replace. */
function outdatedLimits(context: CheckContext, { patient, terms }: Direction): Uint8Array[] {
  const { account } = context.caller
  // Only protocol 5 has stopped refusals. A new refusal adds to those, and replaces none.
  const isReplaced = (stopped: Directive): boolean =>
    isSharing(stopped.terms) &&
    audienceOf(stopped.terms) === audienceOf(terms) &&
    (equalBytes(account, patient) || equalBytes(account, stopped.author))
  return liveDirectives(context, patient)
    .filter((each) => isStopped(each) && (hasEnded(context, each.terms) || isReplaced(each)))
    .map(({ id }) => id)
}

const direct = call<Direction, PlannedDirection & { readonly dropped?: readonly Uint8Array[] }>({
  args: consentCalls.direct,
  fixedCost: () => DIRECT_COST,
  check(context, args) {
    const checked = representativeFault(context, args) ?? checkDirection(context, args)
    if (!('code' in checked) || checked.code !== 'DIRECTIVES_TOO_MANY') return checked
    const dropped = outdatedLimits(context, args)
    const again = checkDirection(context, args, dropped)
    return 'code' in again ? again : pass({ ...again.prepared, dropped })
  },
  apply(context, args, planned) {
    applyDirection(context, args, planned)
    for (const id of planned.dropped ?? []) context.delete(keptLimits, id)
  },
})

export const consentV4 = defineContract({
  ...consentV3,
  version: 4,
  codes: { ...consentV3.codes, ...CONSENT_V4_CODES },
  calls: { ...consentV3.calls, carryOptOut, direct, revoke, revokeFor, liftLimits },
})

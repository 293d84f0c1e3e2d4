/**
 * Version 5 of `consent`: an institution carries a patient's refusals over from an account that was
 * erased or lost (ADR 0146). The call does not name that account, which would link the two.
 *
 * The ledger therefore cannot check the terms, so they must never open anything. Terms with a permit
 * rule are stored as stopped from the start: their permits only make exceptions to their own denials.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { consentCalls, consentEvents } from '../../primitives/calls/consent.ts'
import { areRulesValid, isRefusal } from '../../primitives/calls/directives/directives.ts'
import { custodianMember } from '../charts/read.ts'
import { accounts } from '../identity/accounts.ts'
import { call, defineContract, pass, refuserOf } from '../runtime/contract.ts'
import { roomFor } from './carried-room.ts'
import { carried, origins } from './carried.ts'
import { CONSENT_CODES, CONSENT_V2_CODES, CONSENT_V4_CODES, CONSENT_V5_CODES } from './codes.ts'
import { NAMING_COST } from './contract.ts'
import { directiveCounts, directiveLists, directives, keptLimits, liveLists } from './directives.ts'
import { isSharing } from './limits.ts'
import { areActorsKnown, DIRECT_COST } from './version-2.ts'
import { applyStop, checkStop, consentV4 } from './version-4.ts'
import { callsWithinLevel } from './within-level.ts'
import { decideChoice, paperProofRights, recordChoice } from './paper/calls.ts'
import { PAPER_CODES } from './paper/codes.ts'

const refuse = refuserOf({
  ...CONSENT_CODES,
  ...CONSENT_V2_CODES,
  ...CONSENT_V4_CODES,
  ...CONSENT_V5_CODES,
})

const carryRefusal = call({
  args: consentCalls.carryRefusal,
  fixedCost: () => DIRECT_COST,
  check(context, { patient, origin, terms }) {
    const { kind, member } = context.caller
    const found = kind === 'institution' ? context.get(accounts, patient) : undefined
    if (found?.kind !== 'patient' || custodianMember(context, found.member) !== member)
      return refuse('NOT_OWN_PATIENT')
    if (context.get(origins, patient, origin) !== undefined) return refuse('CARRIED_ALREADY')
    if (!areRulesValid(terms.rules)) return refuse('RULES_INVALID')
    if (!isRefusal(terms)) return refuse('NOT_A_REFUSAL')
    if (!areActorsKnown(context, terms)) return refuse('GRANTEE_UNKNOWN')
    const earlier = context.get(liveLists, patient) ?? []
    const size = roomFor(earlier, terms)
    if (size === undefined) return refuse('DIRECTIVES_TOO_MANY')
    return pass([...earlier, { id: context.transactionId, ...size }])
  },
  apply(context, args, list) {
    const { patient, terms } = args
    const id = context.transactionId
    const { height: sinceHeight, timeMs: sinceMs } = context.block
    const common = { patient, author: patient, version: 1 }
    const hasPermit = terms.rules.some(({ effect }) => effect === 'permit')
    const state = hasPermit ? 'revoked' : 'live'
    context.put(directives, [id], { ...common, state, sinceHeight, sinceMs, terms })
    if (hasPermit) context.put(keptLimits, [id], patient)
    context.put(liveLists, [patient], list)
    const count = context.get(directiveCounts, patient) ?? 0
    context.put(directiveLists, [patient, count], id)
    context.put(directiveCounts, [patient], count + 1)
    context.put(origins, [patient, args.origin], id)
    context.put(carried, [id], args.carried)
    context.emit('directed', consentEvents.directed, { ...common, consent: id })
  },
})

/** As before, but it also ends a refusal that was carried over as stopped, like any other refusal. */
const revoke = call({
  args: consentCalls.revoke,
  fixedCost: () => NAMING_COST.revoke,
  openWhileSuspended: true,
  check(context, args) {
    const patient = context.caller.account
    const checked = checkStop(context, { ...args, patient })
    if ('code' in checked) return checked
    const found = checked.prepared
    const isStoppedRefusal =
      found?.state === 'revoked' &&
      !isSharing(found.terms) &&
      context.get(keptLimits, args.consent) !== undefined
    if (isStoppedRefusal && context.get(accounts, patient)!.suspended)
      return refuse('REFUSAL_WHILE_SUSPENDED')
    return pass({ found, isStoppedRefusal })
  },
  apply(context, args, { found, isStoppedRefusal }) {
    const patient = context.caller.account
    applyStop(context, { ...args, patient }, found)
    if (!isStoppedRefusal) return
    const others = context
      .get(liveLists, patient)!
      .filter(({ id }) => !equalBytes(id, args.consent))
    context.put(liveLists, [patient], others)
    context.delete(keptLimits, args.consent)
  },
})

export const consentV5 = defineContract({
  ...consentV4,
  version: 5,
  codes: { ...consentV4.codes, ...PAPER_CODES, ...CONSENT_V5_CODES },
  calls: {
    ...consentV4.calls,
    ...callsWithinLevel,
    carryRefusal,
    revoke,
    recordChoice,
    decideChoice,
  },
  proofRights: [...consentV4.proofRights!, ...paperProofRights],
})

/**
 * Lets an institution close an unclaimed account to break-glass, because its patient had opted out
 * at an account that was erased or lost. The call does not name that account, which would link the two.
 *
 * From protocol 5 on, `carryRefusal` does this for any refusal. Neither opens anything. It counts as the
 * patient's own, so she can revoke it once she has claimed the account, and no representative can.
 */
import { consentCalls, consentEvents } from '../../primitives/calls/consent.ts'
import {
  directiveTerms,
  NO_END,
  type DirectiveTerms,
} from '../../primitives/calls/directives/directives.ts'
import { encode } from '../../primitives/codec.ts'
import { accounts } from '../identity/accounts.ts'
import { call, pass, refuserOf } from '../runtime/contract.ts'
import { CONSENT_V4_CODES } from './codes.ts'
import { directiveCounts, directiveLists, directives, liveLists } from './directives.ts'

const refuse = refuserOf(CONSENT_V4_CODES)

/** The very terms that a wallet signs, so that every release shows them as an opt-out. */
export const OPT_OUT: DirectiveTerms = {
  active: true,
  exclusive: false,
  document: null,
  rules: [
    {
      parent: 0,
      effect: 'deny',
      from: 0n,
      until: NO_END,
      actors: [],
      actions: [],
      purposes: ['BTG'],
      localPurposes: [],
      labels: null,
      filters: [],
    },
  ],
}

export const carryOptOut = call({
  args: consentCalls.carryOptOut,
  check(context, { patient }) {
    const { kind, member } = context.caller
    const found = kind === 'institution' ? context.get(accounts, patient) : undefined
    if (found?.kind !== 'patient' || found.member !== member) return refuse('NOT_OWN_PATIENT')
    const isBlank =
      found.signKeys.length === 0 && context.get(directiveCounts, patient) === undefined
    return isBlank ? pass(undefined) : refuse('ACCOUNT_NOT_BLANK')
  },
  apply(context, { patient }) {
    const id = context.transactionId
    const { height: sinceHeight, timeMs: sinceMs } = context.block
    const common = { patient, author: patient, version: 1 }
    context.put(directives, [id], {
      ...common,
      state: 'live',
      sinceHeight,
      sinceMs,
      terms: OPT_OUT,
    })
    context.put(
      liveLists,
      [patient],
      [{ id, rules: 1, bytes: encode(directiveTerms, OPT_OUT).length }],
    )
    context.put(directiveLists, [patient, 0], id)
    context.put(directiveCounts, [patient], 1)
    context.emit('directed', consentEvents.directed, { ...common, consent: id })
  },
})

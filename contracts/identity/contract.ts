import { equalBytes } from '../../primitives/bytes.ts'
import { identityCalls, identityEvents } from '../../primitives/calls/identity.ts'
import { keyIdToPublicKey } from '../../primitives/signature.ts'
import { takesPart } from '../membership/members.ts'
import { call, defineContract, pass, refuserOf } from '../runtime/contract.ts'
import type { CheckContext, Checked } from '../runtime/contract.ts'
import { accounts, attributes, interventions, suspensions } from './accounts.ts'
import type { Account } from './accounts.ts'
import { certify, decertify } from './attributes.ts'
import { IDENTITY_CODES } from './codes.ts'
import { addKey, removeKey, withoutKey } from './keys.ts'
import { rulingMember } from './ruling-member.ts'

const refuse = refuserOf(IDENTITY_CODES)

/** Creates an account whose id is this transaction's id; the caller's institution becomes its relation. */
const enroll = call({
  args: identityCalls.enroll,
  check(context, { signKey }) {
    if (context.caller.kind !== 'institution') return refuse('CALLER_NOT_INSTITUTION')
    if (keyIdToPublicKey(signKey) === undefined) return refuse('KEY_ALGORITHM_UNKNOWN')
    return pass(context.caller.member)
  },
  apply(context, { kind, signKey, sealKey }, member) {
    const from = context.block.height + 1n
    const account = context.transactionId
    context.put(accounts, [account], { kind, member, suspended: false, createdHeight: context.block.height, signKeys: [{ key: signKey, from }], sealKeys: [{ key: sealKey, from }] })
    context.emit('enrolled', identityEvents.enrolled, { account, kind, member })
  },
})

/** The institution that enrolled the account rules it. Once that has left the chain, any other may do what is `open`. */
function mayRule(context: CheckContext, id: Uint8Array, open: boolean): Checked<Account> {
  if (context.caller.kind !== 'institution') return refuse('CALLER_NOT_INSTITUTION')
  const account = context.get(accounts, id)
  if (account === undefined) return refuse('ACCOUNT_NOT_FOUND')
  if (rulingMember(context, account) !== context.caller.member && !(open && !takesPart(context, account.member))) return refuse('CALLER_NOT_ENROLLER')
  return account.kind === 'institution' ? refuse('ACCOUNT_NOT_SUSPENDABLE') : pass(account)
}

/**
 * Stops a stolen key, also where the institution that enrolled has left the chain. Then any other may, but once for each account: whoever did it again each time that another resumes the account could
 * shut a patient out of the own records, and its consents out of an emergency. Suspending twice, or resuming what is not suspended, changes nothing and is no error.
 */
const suspend = call({
  args: identityCalls.suspend,
  check(context, { account }) {
    const ruled = mayRule(context, account, true)
    if ('code' in ruled || ruled.prepared.suspended) return ruled
    return context.get(interventions, account, context.caller.member) === undefined ? ruled : refuse('SUSPENDED_BEFORE')
  },
  apply(context, { account }, found) {
    const { height, timeMs } = context.block
    if (!found.suspended) {
      context.put(suspensions, [account], { sinceHeight: height, sinceMs: timeMs })
      if (rulingMember(context, found) !== context.caller.member) context.put(interventions, [account, context.caller.member], height)
    }
    context.put(accounts, [account], { ...found, suspended: true })
    context.emit('suspended', identityEvents.suspended, { account })
  },
})

/**
 * Lets an account act again, without the keys that a thief added meanwhile: no key can be added here, or an institution could act as its patient. Where the institution that enrolled has left the
 * chain, any other may: a patient whom it suspended would be shut out of the own records for good. But it takes no keys away: that would let every member choose who acts for the patient, who removes
 * a thief's keys then as its owner.
 */
const resume = call({
  args: identityCalls.resume,
  check(context, { account, without }) {
    const ruled = mayRule(context, account, without.length === 0)
    if ('code' in ruled) return ruled
    if (without.length > 0 && !ruled.prepared.suspended) return refuse('ACCOUNT_NOT_SUSPENDED')
    let changed: Account | undefined = ruled.prepared
    for (const key of without) if (changed !== undefined) changed = withoutKey(changed, key)
    if (changed === undefined) return refuse('KEY_NOT_FOUND')
    return (changed.signKeys.length === 0 && ruled.prepared.signKeys.length > 0) || changed.sealKeys.length === 0 ? refuse('KEY_LAST') : pass(changed)
  },
  apply(context, { account, without }, changed) {
    if (changed.suspended) context.delete(suspensions, account)
    context.put(accounts, [account], { ...changed, suspended: false })
    for (const key of without) context.emit('keyRemoved', identityEvents.keyRemoved, { account, key })
    context.emit('resumed', identityEvents.resumed, { account })
  },
})

/** Accounts, keys, certified attributes, suspension. */
export const identity = defineContract({
  name: 'identity', version: 1, codes: IDENTITY_CODES, calls: { enroll, certify, decertify, addKey, removeKey, suspend, resume },
  // Accounts hold public keys only. A suspended patient needs its own to revoke from a copy of the wallet.
  proofRights: [{ table: accounts, allows: 'anyAccount', whileSuspended: (key, caller) => equalBytes(key, accounts.keyOf(caller.account)) }, { table: attributes, allows: 'anyAccount' }],
})

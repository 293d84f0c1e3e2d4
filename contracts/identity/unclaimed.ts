/** Accounts of patients who have no wallet yet. Without a signing key, nobody can consent for them. */
import { identityCalls, identityEvents } from '../../primitives/calls/identity.ts'
import { keyIdToPublicKey } from '../../primitives/signature.ts'
import { call, pass, refuserOf, type Call } from '../runtime/contract.ts'
import { accounts, type Account } from './accounts.ts'
import { IDENTITY_CODES, IDENTITY_V2_CODES } from './codes.ts'
import { noteKeyHandover } from './handovers.ts'
import { rulingMember } from './ruling-member.ts'
import { noteJoined } from '../emergency/answers.ts'

const refuse = refuserOf({ ...IDENTITY_CODES, ...IDENTITY_V2_CODES })

export function unclaimedAccount(
  member: number,
  sealKey: Uint8Array,
  createdHeight: bigint,
): Account {
  const sealKeys = [{ key: sealKey, from: createdHeight + 1n }]
  return { kind: 'patient', member, suspended: false, createdHeight, signKeys: [], sealKeys }
}

export const enrollUnclaimed = call({
  args: identityCalls.enrollUnclaimed,
  check: ({ caller }) =>
    caller.kind === 'institution' ? pass(caller.member) : refuse('CALLER_NOT_INSTITUTION'),
  apply(context, { sealKey }, member) {
    const account = context.transactionId
    context.put(accounts, [account], unclaimedAccount(member, sealKey, context.block.height))
    context.emit('enrolled', identityEvents.enrolled, { account, kind: 'patient', member })
  },
})

/** A round may have enrolled the account before, and its owner may have claimed it since. */
export const unlessEnrolled = (earlier: Call<unknown, unknown>): Call<unknown, unknown> => ({
  ...earlier,
  apply(context, args, prepared) {
    if (context.get(accounts, context.transactionId) === undefined)
      earlier.apply(context, args, prepared)
  },
})

/** Works once, because an account never loses its last signing key. */
export const claim = call({
  args: identityCalls.claim,
  check(context, { account, signKey }) {
    const { kind, member } = context.caller
    if (kind !== 'institution') return refuse('CALLER_NOT_INSTITUTION')
    const found = context.get(accounts, account)
    if (found === undefined) return refuse('ACCOUNT_NOT_FOUND')
    if (rulingMember(context, found) !== member) return refuse('CALLER_NOT_ENROLLER')
    if (found.signKeys.length > 0) return refuse('ACCOUNT_CLAIMED')
    return keyIdToPublicKey(signKey) === undefined ? refuse('KEY_ALGORITHM_UNKNOWN') : pass(found)
  },
  apply(context, { account, signKey, sealKey }, found) {
    const from = context.block.height + 1n
    const keys = { signKeys: [{ key: signKey, from }], sealKeys: [{ key: sealKey, from }] }
    context.put(accounts, [account], { ...found, ...keys })
    noteKeyHandover(context, account)
    noteJoined(context, account)
    context.emit('claimed', identityEvents.claimed, { account })
  },
})

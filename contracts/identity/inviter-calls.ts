/** The calls that record who invited an account of staff, and that confirm it as another person's. */
import type { CallArgs } from '../../primitives/calls/index.ts'
import { inviterCalls, personApproval } from '../../primitives/calls/inviters.ts'
import { PERSON_KINDS } from '../../primitives/calls/persons.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { members } from '../membership/tables.ts'
import { call, pass, refuserOf, sourcesOf, type Call } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { accounts } from './accounts.ts'
import { IDENTITY_CODES, INVITER_CODES } from './codes.ts'
import { invitedKeys, inviters, mayBeOnePerson } from './inviters.ts'
import { isOfficerOf } from './officers.ts'

const refuse = refuserOf({ ...IDENTITY_CODES, ...INVITER_CODES })

/** It comes before the enrolment, because an auditor is an officer from its first block. */
export const noteInviter = call({
  args: inviterCalls.noteInviter,
  check(context, { inviter }) {
    const { kind, member } = context.caller
    if (kind !== 'institution') return refuse('CALLER_NOT_INSTITUTION')
    const found = context.get(accounts, inviter)
    if (found === undefined) return refuse('ACCOUNT_NOT_FOUND')
    return found.member === member ? pass(member) : refuse('CALLER_NOT_ENROLLER')
  },
  apply: (context, { sealKey, inviter }, member) =>
    context.put(invitedKeys, [member, sealKey], inviter),
})

/** After `enroll`, a new account of staff has the inviter that was noted for its key. */
export const recordingInviter = (enroll: Call<unknown, unknown>): Call<unknown, unknown> => ({
  ...enroll,
  apply(context, args, prepared) {
    enroll.apply(context, args, prepared)
    const { kind, sealKey } = args as CallArgs<'identity', 'enroll'>
    if (!PERSON_KINDS.includes(kind)) return
    const inviter = context.get(invitedKeys, context.caller.member, sealKey)
    if (inviter !== undefined) context.put(inviters, [context.transactionId], inviter)
  },
})

function approvalProofs(
  reader: Reader,
  { chainId, member }: { readonly chainId: Uint8Array; readonly member: number },
  { account, approval }: CallArgs<'identity', 'confirmPerson'>,
): SignatureItem[] {
  const publicKey = reader.get(members, member)?.governanceKey
  if (approval === null || publicKey === undefined) return []
  return [{ publicKey, message: personApproval(chainId, account), signature: approval }]
}

/** By an officer who cannot hold the account, or by any officer with the governance key. Safe to repeat. */
export const confirmPerson = call({
  args: inviterCalls.confirmPerson,
  proofs: approvalProofs,
  check(context, args) {
    const { caller, block } = context
    const member = context.get(accounts, args.account)?.member
    if (member === undefined) return refuse('ACCOUNT_NOT_FOUND')
    if (!isOfficerOf(context, caller.account, member, block.timeMs))
      return refuse('CONFIRMER_INVALID')
    const [proof] = approvalProofs(context, { chainId: block.chainId, member }, args)
    const mayConfirm =
      proof === undefined
        ? !mayBeOnePerson(sourcesOf(context), caller.account, args.account)
        : context.verified(proof)
    return mayConfirm ? pass(undefined) : refuse('CONFIRMER_INVALID')
  },
  apply: (context, { account }) => context.delete(inviters, account),
})

/** An institution certifies the attributes that the policy declares, for the accounts it enrolled. */
import { policyCalls, policyEvents } from '../../primitives/calls/policy.ts'
import type { DeclaredAttribute } from '../../primitives/calls/policy.ts'
import type { Infer } from '../../primitives/codec.ts'
import { accounts } from '../identity/accounts.ts'
import { call, pass, refuserOf } from '../runtime/contract.ts'
import type { CheckContext, Checked } from '../runtime/contract.ts'
import { POLICY_CODES } from './codes.ts'
import { certified, current } from './tables.ts'

const refuse = refuserOf(POLICY_CODES)

/** The declarations of the policy in force, if the caller may certify for the account. */
function declarations(
  context: CheckContext,
  { account, version }: Infer<typeof policyCalls.decertify>,
): Checked<readonly DeclaredAttribute[]> {
  if (context.caller.kind !== 'institution') return refuse('CERTIFIER_NOT_ENROLLER')
  const member = context.get(accounts, account)?.member
  if (member === undefined) return refuse('ACCOUNT_NOT_FOUND')
  if (member !== context.caller.member) return refuse('CERTIFIER_NOT_ENROLLER')
  const inForce = context.get(current)
  return inForce?.version === version ? pass(inForce.policy.attributes) : refuse('POLICY_REPLACED')
}

/** Certifying again replaces the value. */
export const certify = call({
  args: policyCalls.certify,
  check(context, args) {
    const declared = declarations(context, args)
    if ('code' in declared) return declared
    const attribute = declared.prepared[args.attribute]
    const value = attribute?.values[args.value]
    if (attribute === undefined || value === undefined) return refuse('ATTRIBUTE_VALUE_UNKNOWN')
    if (args.until <= context.block.timeMs) return refuse('UNTIL_PASSED')
    // Attributes that are no longer declared are dropped, which keeps the row within its bound.
    const others = (context.get(certified, args.account) ?? []).filter(
      ({ name }) => name !== attribute.name && declared.prepared.some((each) => each.name === name),
    )
    return pass([...others, { name: attribute.name, value, until: args.until }])
  },
  apply(context, args, held) {
    context.put(certified, [args.account], held)
    context.emit('certified', policyEvents.certified, args)
  },
})

export const decertify = call({
  args: policyCalls.decertify,
  check(context, args) {
    const declared = declarations(context, args)
    if ('code' in declared) return declared
    const held = context.get(certified, args.account) ?? []
    const others = held.filter(({ name }) => name !== declared.prepared[args.attribute]?.name)
    return others.length < held.length ? pass(others) : refuse('ATTRIBUTE_NOT_FOUND')
  },
  apply(context, args, others) {
    if (others.length === 0) context.delete(certified, args.account)
    else context.put(certified, [args.account], others)
    context.emit('decertified', policyEvents.decertified, args)
  },
})

/**
 * Who may be in the read-back group, which reads all of an institution's charts without consent.
 * From protocol 3 on, the governance key approves each account once. The operator key can then
 * renew the membership, and can withdraw the approval.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { groupId, READ_BACK_GROUP } from '../../primitives/calls/directives/directives.ts'
import type { identityCalls } from '../../primitives/calls/identity.ts'
import {
  allowsReadBack,
  readBackApprovalBytes,
  readBackCalls,
  readBackEvents,
  stagedId,
} from '../../primitives/calls/read-back.ts'
import type { ReadBackApproval, ReadBackStanding } from '../../primitives/calls/read-back.ts'
import { array, fixedBytes, optional, struct, u32, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { members } from '../membership/tables.ts'
import { call, pass, refuserOf } from '../runtime/contract.ts'
import type { Call, CheckContext, Checked } from '../runtime/contract.ts'
import { defineTable, idPart, u32Part } from '../runtime/table.ts'
import type { Reader } from '../runtime/table.ts'
import { accounts } from './accounts.ts'
import type { Account } from './accounts.ts'
import { IDENTITY_CODES, READ_BACK_CODES } from './codes.ts'
import { groups, GROUPS_MAX } from './groups.ts'

const refuse = refuserOf({ ...IDENTITY_CODES, ...READ_BACK_CODES })

export const READ_BACK = groupId(READ_BACK_GROUP)

/** account → its last approval or withdrawal. `newestKey` is null after a withdrawal. */
export const readBackApprovals = defineTable({
  contract: 'identity',
  name: 'readBackApprovals',
  number: 40,
  key: [idPart],
  value: struct({ number: u32, newestKey: optional(u64) }),
})

/**
 * member → the accounts that it confirmed with its vote for protocol 3, by `stagedId`, and the
 * height up to which their keys count. While `confirmed` is null, its whole group is carried over.
 */
export const readBackUpgrades = defineTable({
  contract: 'identity',
  name: 'readBackUpgrades',
  number: 41,
  key: [u32Part],
  value: struct({ height: u64, confirmed: optional(array(fixedBytes(16), { max: GROUPS_MAX })) }),
})

export const newestKeyOf = ({ signKeys }: Account): bigint =>
  signKeys.reduce((newest, { from }) => (from > newest ? from : newest), 0n)

/** The end of the account's membership in the group, which may have passed. */
export const readBackUntil = (reader: Reader, id: Uint8Array): bigint | undefined =>
  reader.get(groups, id)?.find(({ group }) => equalBytes(group, READ_BACK))?.until

export const nextApprovalNumber = (reader: Reader, id: Uint8Array): number =>
  (reader.get(readBackApprovals, id)?.number ?? 0) + 1

/** Before the first block of protocol 3 no member has an upgrade row, so each group is carried over. */
export function readBackStanding(
  reader: Reader,
  id: Uint8Array,
  account: Account,
): ReadBackStanding {
  const withKeysUpTo = (height: bigint, standing: ReadBackStanding): ReadBackStanding =>
    newestKeyOf(account) <= height ? standing : 'keys-changed'
  const approval = reader.get(readBackApprovals, id)
  if (approval?.newestKey === null) return 'withdrawn'
  if (account.kind === 'institution') return 'unapproved'
  if (approval !== undefined) return withKeysUpTo(approval.newestKey, 'approved')
  const upgrade = reader.get(readBackUpgrades, account.member)
  if (upgrade !== undefined && upgrade.confirmed !== null) {
    const isConfirmed = upgrade.confirmed.some((each) => equalBytes(each, stagedId(id)))
    return isConfirmed ? withKeysUpTo(upgrade.height, 'approved') : 'unapproved'
  }
  if (readBackUntil(reader, id) === undefined) return 'unapproved'
  return upgrade === undefined ? 'carried-over' : withKeysUpTo(upgrade.height, 'carried-over')
}

function ownAccount(context: CheckContext, id: Uint8Array): Checked<Account> {
  if (context.caller.kind !== 'institution') return refuse('CALLER_NOT_INSTITUTION')
  const account = context.get(accounts, id)
  if (account === undefined) return refuse('ACCOUNT_NOT_FOUND')
  return account.member === context.caller.member ? pass(account) : refuse('CALLER_NOT_ENROLLER')
}

function governanceProof(
  reader: Reader,
  chainId: Uint8Array,
  member: number,
  { signature, ...approval }: ReadBackApproval & { readonly signature: Uint8Array },
): SignatureItem {
  const message = readBackApprovalBytes(chainId, member, approval)
  return { publicKey: reader.get(members, member)!.governanceKey, message, signature }
}

export const approveReadBack = call({
  args: readBackCalls.approveReadBack,
  proofs: (reader, { chainId, member, kind }, args) =>
    kind === 'institution' ? [governanceProof(reader, chainId, member, args)] : [],
  check(context, args) {
    const own = ownAccount(context, args.account)
    if ('code' in own) return own
    if (own.prepared.kind === 'institution') return refuse('READ_BACK_INSTITUTION')
    const proof = governanceProof(context, context.block.chainId, context.caller.member, args)
    if (!context.verified(proof)) return refuse('READ_BACK_SIGNATURE_INVALID')
    const isCurrent =
      args.number === nextApprovalNumber(context, args.account) &&
      args.newestKey === newestKeyOf(own.prepared)
    return isCurrent ? own : refuse('READ_BACK_APPROVAL_STALE')
  },
  apply(context, { account, number, newestKey }) {
    context.put(readBackApprovals, [account], { number, newestKey })
    context.emit('readBackApproved', readBackEvents.readBackApproved, { account })
  },
})

/** Also voids an approval that was signed and not yet sent. */
export const withdrawReadBack = call({
  args: readBackCalls.withdrawReadBack,
  check(context, { account }) {
    const own = ownAccount(context, account)
    return 'code' in own ? own : pass(nextApprovalNumber(context, account))
  },
  apply(context, { account }, number) {
    context.put(readBackApprovals, [account], { number, newestKey: null })
    context.emit('readBackWithdrawn', readBackEvents.readBackWithdrawn, { account })
  },
})

/** From here on only approved accounts read back. It opens nothing, so the operator key is enough. */
export const endCarryOver = call({
  args: readBackCalls.endCarryOver,
  check: ({ caller }) =>
    caller.kind === 'institution' ? pass(caller.member) : refuse('CALLER_NOT_INSTITUTION'),
  apply(context, _args, member) {
    const upgrade = context.get(readBackUpgrades, member)
    if (upgrade?.confirmed !== null) return
    context.put(readBackUpgrades, [member], { ...upgrade, confirmed: [] })
    context.emit('carryOverEnded', readBackEvents.carryOverEnded, { member })
  },
})

/** `setGroup`, which puts no account into the read-back group without an approval. */
export function guardReadBack(setGroup: Call<unknown, unknown>): Call<unknown, unknown> {
  return {
    ...setGroup,
    check(context, args) {
      const checked = setGroup.check(context, args)
      const { account, group, until } = args as Infer<typeof identityCalls.setGroup>
      const joins = equalBytes(group, READ_BACK) && until > context.block.timeMs
      if ('code' in checked || !joins) return checked
      const standing = readBackStanding(context, account, context.get(accounts, account)!)
      return allowsReadBack(standing) ? checked : refuse('READ_BACK_NOT_APPROVED')
    },
  }
}

/** Groups of an institution's staff, which a patient's directive can name. */
import { equalBytes } from '../../primitives/bytes.ts'
import { identityCalls, identityEvents } from '../../primitives/calls/identity.ts'
import { array, fixedBytes, struct, u64 } from '../../primitives/codec.ts'
import { call, pass, refuserOf } from '../runtime/contract.ts'
import { defineTable, idPart } from '../runtime/table.ts'
import type { Reader } from '../runtime/table.ts'
import { accounts } from './accounts.ts'
import { IDENTITY_CODES, IDENTITY_V2_CODES } from './codes.ts'

const refuse = refuserOf({ ...IDENTITY_CODES, ...IDENTITY_V2_CODES })

export const GROUPS_MAX = 32

/** account → the groups that its own institution has put it in, each until a block time. */
export const groups = defineTable({
  contract: 'identity',
  name: 'groups',
  number: 6,
  key: [idPart],
  value: array(struct({ group: fixedBytes(16), until: u64 }), { max: GROUPS_MAX }),
})

export const groupsOf = (reader: Reader, account: Uint8Array, timeMs: bigint): Uint8Array[] =>
  (reader.get(groups, account) ?? [])
    .filter(({ until }) => timeMs < until)
    .map(({ group }) => group)

/** An `until` that has passed removes the account from the group. */
export const setGroup = call({
  args: identityCalls.setGroup,
  check(context, { account, group, until }) {
    const { kind, member } = context.caller
    if (kind !== 'institution') return refuse('CALLER_NOT_INSTITUTION')
    const found = context.get(accounts, account)
    if (found === undefined) return refuse('ACCOUNT_NOT_FOUND')
    if (found.member !== member) return refuse('CALLER_NOT_ENROLLER')
    const others = (context.get(groups, account) ?? []).filter(
      (each) => !equalBytes(each.group, group),
    )
    const list = [...others, { group, until }].filter((each) => each.until > context.block.timeMs)
    return list.length > GROUPS_MAX ? refuse('GROUPS_TOO_MANY') : pass(list)
  },
  apply(context, args, list) {
    context.put(groups, [args.account], list)
    context.emit('groupSet', identityEvents.groupSet, args)
  },
})

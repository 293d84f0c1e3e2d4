/** An auditor's account acts as one until its institution ends the privacy officer's role. */
import { equalBytes } from '../../primitives/bytes.ts'
import { ROLES } from '../../primitives/calls/attributes.ts'
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import type { identityCalls } from '../../primitives/calls/identity.ts'
import { u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { auditors } from '../charts/tables.ts'
import type { Call } from '../runtime/contract.ts'
import { defineTable, idPart } from '../runtime/table.ts'
import type { Reader } from '../runtime/table.ts'
import { accounts, attributes } from './accounts.ts'
import type { Account } from './accounts.ts'
import { certify, decertify } from './attributes.ts'

/** An auditor's account → the height at which its role was withdrawn or replaced. */
export const withdrawn = defineTable({
  contract: 'identity',
  name: 'withdrawn',
  number: 17,
  key: [idPart],
  value: u64,
})

/** An auditor needs no certified role. One who has had a role needs that of a privacy officer, in force. */
export function actsAsAuditor(
  reader: Reader,
  id: Uint8Array,
  { kind, member }: Pick<Account, 'kind' | 'member'>,
  timeMs: bigint,
): boolean {
  if (kind !== 'auditor') return false
  const role = reader.get(attributes, id, 'role', member)
  if (role === undefined) return reader.get(withdrawn, id) === undefined
  return role.value === ROLES['privacy-officer'] && timeMs < role.until
}

/** After the call, the institution's list of auditors follows the change of role. */
const keepingList = (first: Call<unknown, unknown>): Call<unknown, unknown> => ({
  ...first,
  apply(context, args, prepared) {
    first.apply(context, args, prepared)
    const { account, attribute } = args as Infer<typeof identityCalls.decertify>
    const { kind, member } = context.get(accounts, account)!
    if (attribute !== 'role' || kind !== 'auditor' || member !== context.caller.member) return
    const listed = context.get(auditors, member) ?? []
    const others = listed.filter((each) => !equalBytes(each, account))
    if (context.get(attributes, account, 'role', member)?.value !== ROLES['privacy-officer']) {
      context.put(withdrawn, [account], context.block.height)
      context.put(auditors, [member], others)
    } else if (context.get(withdrawn, account) !== undefined) {
      context.delete(withdrawn, account)
      if (others.length < CHART_LIMITS.auditorsMax)
        context.put(auditors, [member], [...others, account])
    }
  },
})

export const auditorCalls = { certify: keepingList(certify), decertify: keepingList(decertify) }

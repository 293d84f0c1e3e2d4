/** Version 2 of `identity`: groups of staff, unclaimed accounts, and the list of auditors. */
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import { auditors } from '../charts/tables.ts'
import { defineContract } from '../runtime/contract.ts'
import type { Call } from '../runtime/contract.ts'
import { accounts } from './accounts.ts'
import { IDENTITY_CODES, IDENTITY_V2_CODES } from './codes.ts'
import { identity } from './contract.ts'
import { groups, setGroup } from './groups.ts'
import { claim, enrollUnclaimed } from './unclaimed.ts'
import { noteJoined } from '../emergency/answers.ts'

const first = identity.calls['enroll']!

const enroll: Call<unknown, unknown> = {
  ...first,
  apply(context, args, prepared) {
    first.apply(context, args, prepared)
    const { kind, member } = context.get(accounts, context.transactionId)!
    if (kind === 'patient') noteJoined(context, context.transactionId)
    if (kind !== 'auditor') return
    const listed = context.get(auditors, member) ?? []
    if (listed.length >= CHART_LIMITS.auditorsMax) return
    context.put(auditors, [member], [...listed, context.transactionId])
  },
}

export const identityV2 = defineContract({
  ...identity,
  version: 2,
  codes: { ...IDENTITY_CODES, ...IDENTITY_V2_CODES },
  calls: { ...identity.calls, enroll, setGroup, enrollUnclaimed, claim },
  proofRights: [...identity.proofRights!, { table: groups, allows: 'anyAccount' }],
})

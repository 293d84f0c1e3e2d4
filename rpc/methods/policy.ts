/** Methods that tell a form which purposes can succeed. They open nothing. */
import { Type } from 'typebox'
import { PURPOSES, type Purpose } from '../../primitives/calls/purposes.ts'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { accountId, auth, memberNumber, oneOf, record } from '../schema.ts'
import { allowedPurpose, type AllowedPurpose } from '../shapes/policy.ts'
import { callerOf } from '../signed.ts'

export interface PolicyPort {
  purposes(
    asked: { account?: string; member?: number; action?: 'read' | 'search' },
    caller: Caller,
  ): Promise<{ items: AllowedPurpose[] }>
  chartPurposes(subject: string, caller: Caller): Promise<{ purposes: Purpose[] }>
}

export interface PolicyPorts {
  readonly policy: PolicyPort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<PolicyPorts>()

const purposes = defineMethod({
  name: 'policy_purposes',
  summary: "Lists the purposes for which the consortium's policy can allow a reader.",
  description:
    'The reader is `account`, or else the staff of `member`, or else any staff. No consent is looked at.',
  params: {
    account: Type.Optional(accountId),
    member: Type.Optional(memberNumber),
    action: Type.Optional(oneOf(['read', 'search'], 'default: `read`')),
    auth,
    consistency,
  },
  result: record({ items: Type.Array(allowedPurpose) }),
  errors: ['RPC_UNAUTHENTICATED', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'one purpose',
      params: { account: SAMPLE.clinician, auth: SAMPLE.auth },
      result: { items: [{ purpose: 'COC', limited: false }] },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.policy.purposes(params, callerOf(context))
  },
})

const chartPurposes = defineMethod({
  name: 'policy_chartPurposes',
  summary: "Lists the purposes for which consent and policy let the caller read another's chart.",
  description:
    'Emergency purposes are left out. So is a purpose that a listed one covers, unless a consent for the caller names it. The call makes no audit entry.',
  params: { subject: accountId, auth, consistency },
  result: record({ purposes: Type.Array(oneOf(PURPOSES)) }),
  errors: ['RPC_UNAUTHENTICATED', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'a usual consent',
      params: { subject: SAMPLE.patient, auth: SAMPLE.auth },
      result: { purposes: ['TREAT'] },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.policy.chartPurposes(params.subject, callerOf(context))
  },
})

export const policyMethods = [purposes, chartPurposes] as const

/** Why a request for access was decided as it was. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { CAPACITIES } from '../../primitives/calls/charts/chart-requests.ts'
import { CLOSING_CAUSES, OPENING_CAUSES } from '../../primitives/calls/explanations.ts'
import {
  accountId,
  consentId,
  described,
  height,
  nullable,
  oneOf,
  record,
  transactionId,
} from '../schema.ts'

const whole = (description: string) => Type.Integer({ minimum: 0, description })

export const finding = record({
  cause: oneOf([...OPENING_CAUSES, ...CLOSING_CAUSES]),
  consent: nullable(
    record({
      id: consentId,
      version: whole('the version that was in force'),
      rule: whole('position of the deciding rule; 0 is the main provision'),
    }),
  ),
  policyRules: Type.Array(Type.String(), { description: 'policy rules that permitted or forbade' }),
  entries: whole('selected records that this decided; 0 if it is about the whole request'),
})
export type Finding = Static<typeof finding>

export const explained = record({
  request: transactionId,
  height,
  subject: accountId,
  requester: accountId,
  decision: oneOf(['permit', 'deny']),
  explanation: described(
    nullable(
      record({
        capacity: oneOf(CAPACITIES),
        policyVersion: nullable(whole('0 is the default policy; null if policy was not asked')),
        findings: Type.Array(finding),
      }),
    ),
    'null for a decision of protocol 1, which recorded no reasons',
  ),
  isOfOutage: Type.Optional(
    Type.Boolean({
      description: "set for a read of an outage; the findings are the ledger's later judgement",
    }),
  ),
})
export type Explained = Static<typeof explained>

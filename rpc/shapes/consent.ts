import { Type } from 'typebox'
import type { Static } from 'typebox'
import { accountId, consentId, described, height, hexBytes, hexUpTo, memberNumber, nullable, oneOf, record, timeMs, transactionId } from '../schema.ts'

const labels = Type.Array(Type.String({ pattern: '^[A-Za-z]{1,32}$' }), { maxItems: 64 })

const ended = Type.Optional(record({ member: memberNumber, successor: nullable(memberNumber) }, "it permits nothing, because its grantee's institution has left; `successor` keeps that member's charts now"))

export const consent = record({
  id: consentId,
  version: Type.Integer({ minimum: 1 }),
  status: oneOf(['active', 'revoked', 'tombstone']),
  grantee: nullable(record({ account: nullable(accountId), member: nullable(memberNumber) }, 'exactly one of the two is set; null for a tombstone')),
  from: timeMs, until: timeMs,
  requires: Type.Array(Type.Array(hexBytes(16, 'opaque tag')), { description: 'groups joined by and, tags within a group by or; none = every section' }),
  classes: labels, purposes: labels, actions: labels,
  confidentialityMax: oneOf(['U', 'L', 'M', 'N', 'R', 'V']),
  seq: Type.String({ pattern: '^(?:0|[1-9][0-9]{0,19})$' }),
  changedBy: transactionId, changedAt: height,
  restriction: Type.Optional(described(oneOf(['paused']), 'it permits nothing until the patient has reviewed a theft')),
  ended,
})
export type Consent = Static<typeof consent>

export const directive = record({
  id: consentId,
  version: Type.Integer({ minimum: 1 }),
  status: oneOf(['active', 'revoked']),
  author: described(accountId, 'who signed this version: the patient or a representative'),
  terms: hexUpTo(65_536, 'the rules, in the canonical encoding of `directiveTerms`'),
  changedAt: height, changedAtMs: timeMs,
  keepsLimits: Type.Optional(Type.Boolean({ description: 'a stopped sharing whose limits hold until its last day' })),
  restriction: Type.Optional(described(oneOf(['paused', 'void', 'cappedAtN', 'cappedAtR']), 'it permits nothing for now, nothing for good, or nothing above the level that its author has had')),
  carried: Type.Optional(described(oneOf(['exact', 'widened']), 'the institution carried it over from a former account; `widened` closes more than the patient chose')),
  ended,
})
export type Directive = Static<typeof directive>

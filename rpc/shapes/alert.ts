/** The alerts for a privacy officer. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { ALERT_KINDS } from '../../primitives/rows/access-alerts.ts'
import { accountId, asOf, described, height, oneOf, record, timeMs } from '../schema.ts'

/** `height` and `position` name the transaction that reached the threshold, and so the alert. */
export const alert = record({
  kind: oneOf(ALERT_KINDS),
  height,
  position: Type.Integer({ minimum: 0 }),
  timeMs,
  sinceMs: described(timeMs, 'time of the first act that was counted'),
  outageAtMs: Type.Optional(
    described(timeMs, 'set if the acts were done during an outage: the true time of the last'),
  ),
  requester: accountId,
  count: Type.Integer({ minimum: 1, description: 'the threshold that was reached' }),
  patients: Type.Array(accountId, { description: 'the patients of the acts that were counted' }),
})
export type Alert = Static<typeof alert>

export const alerts = record({
  items: Type.Array(alert),
  height: described(height, 'the list is complete up to this block; pass it as `afterHeight`'),
  more: Type.Boolean({ description: 'the node has later blocks' }),
  asOf,
})
export type Alerts = Static<typeof alerts>

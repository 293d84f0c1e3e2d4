/** Results of the `outage` methods. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { accountId, described, hash, nullable, oneOf, record } from '../schema.ts'
import { recordId, timeMs } from '../schema.ts'

export const restrictionKind = oneOf(['reader', 'chart'])

const merged = Type.Optional(
  Type.Array(accountId, { description: "the patient's merged accounts, the survivor first" }),
)

export const outageStatus = record({
  member: Type.Integer({ description: 'the institution that runs this node' }),
  isOn: Type.Boolean({ description: 'it has turned on reading in an outage' }),
  sinceMs: nullable(described(timeMs, 'when the outage began; null without one')),
  untilMs: nullable(described(timeMs, 'when reading ends, unless it is renewed')),
  reading: described(
    oneOf(['healthy', 'open', 'off', 'expired', 'removed', 'unavailable']),
    '`open` if its charts can be read now, or else why not',
  ),
})
export type OutageStatus = Static<typeof outageStatus>

export const outageRestrictions = record({
  items: Type.Array(
    record({ kind: restrictionKind, account: accountId, officer: accountId, timeMs }),
  ),
})
export type OutageRestrictions = Static<typeof outageRestrictions>

export const outageEmergency = record({
  id: hash('the id under which it will be reviewed'),
  sinceMs: timeMs,
  full: Type.Boolean({ description: 'the second step was taken' }),
  isNew: Type.Boolean(),
  merged,
})
export type OutageEmergency = Static<typeof outageEmergency>

export const outagePage = record({
  judged: Type.String({ description: 'the read as it was judged and journalled, as hex' }),
  entries: Type.Array(record({ record: recordId, version: Type.Integer({ minimum: 1 }), timeMs }), {
    description: 'in the order of the permitted packs and slots',
  }),
  keys: Type.String({ description: 'sealed to the reader key, as hex' }),
  merged,
})
export type OutagePage = Static<typeof outagePage>

export const outageOrders = record({
  items: Type.Array(Type.String({ description: 'a judged read with its sealed details, as hex' })),
})
export type OutageOrders = Static<typeof outageOrders>

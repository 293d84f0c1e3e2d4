/** Results of the `queue` methods. */
import { Type, type Static } from 'typebox'
import { HOLDER_LIMITS } from '../../primitives/custody/queue-copies.ts'
import { hexUpTo, memberNumber, nodeNumber, nullable, oneOf, record, u64 } from '../schema.ts'

export const queueOutcome = oneOf(
  ['safe', 'local', 'refused', 'superseded'],
  '`safe`: on disk here and at enough other members. `local`: on disk here. `refused`: the queue is full, the number is finished, or the member is leaving. `superseded`: a later epoch has begun',
)
export type QueueOutcome = Static<typeof queueOutcome>

export const queueCopy = record({
  number: u64('the number of the message'),
  sealed: hexUpTo(HOLDER_LIMITS.sealedBytes, 'the encrypted message'),
})
export type QueueCopy = Static<typeof queueCopy>

export const queueHolding = record({
  node: nodeNumber,
  member: memberNumber,
  status: oneOf(['answered', 'silent', 'older'], '`older`: its release holds no queues'),
  epoch: u64('the earliest epoch whose writes it takes'),
  record: nullable(hexUpTo(HOLDER_LIMITS.sealedBytes, 'its newest progress record, encoded')),
  numbers: Type.Array(u64('a message of which it has a copy')),
})
export type QueueHolding = Static<typeof queueHolding>

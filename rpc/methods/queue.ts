/** Methods with which a gateway keeps its queue of HL7 v2 messages at the other members. */
import { Type } from 'typebox'
import { HOLDER_LIMITS } from '../../primitives/custody/queue-copies.ts'
import type { Caller } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { auth, hexUpTo, nodeNumber, nullable, record, u64 } from '../schema.ts'
import { queueCopy, queueHolding, queueOutcome } from '../shapes/queue.ts'
import type { QueueCopy, QueueHolding, QueueOutcome } from '../shapes/queue.ts'
import { callerOf } from '../signed.ts'

export interface QueuePort {
  put(epoch: string, copy: QueueCopy, caller: Caller): Promise<{ outcome: QueueOutcome }>
  settle(record: string, isFirst: boolean, caller: Caller): Promise<{ outcome: QueueOutcome }>
  list(fence: string | undefined, caller: Caller): Promise<{ holders: QueueHolding[] }>
  fetch(node: number, numbers: string[], caller: Caller): Promise<{ copies: QueueCopy[] | null }>
}

export interface QueuePorts {
  readonly queue: QueuePort
}

const defineMethod = methodDefiner<QueuePorts>()

const FOR_OWNER = 'For the institution that runs the node.'
const ERRORS = ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN']
const EPOCH = '1798761600000000'
const COPY = { number: EPOCH, sealed: SAMPLE.bytes }

const put = defineMethod({
  name: 'queue_put',
  summary: 'Stores an encrypted message of the queue at every member.',
  description: `${FOR_OWNER} It returns as soon as two other members have the copy. Calling this again is harmless.`,
  params: { epoch: u64("the gateway's epoch"), copy: queueCopy, auth },
  result: record({ outcome: queueOutcome }),
  errors: [...ERRORS, 'VAULT_DISK_FULL'],
  examples: [
    {
      name: 'a first message',
      params: { epoch: EPOCH, copy: COPY, auth: SAMPLE.auth },
      result: { outcome: 'safe' },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, { epoch, copy }, context) => ports.queue.put(epoch, copy, callerOf(context)),
})

const settle = defineMethod({
  name: 'queue_settle',
  summary: 'Records which messages of the queue are finished, and destroys their copies.',
  description: `${FOR_OWNER} The node passes the record on to a member that is away when it returns.`,
  params: {
    record: hexUpTo(HOLDER_LIMITS.sealedBytes, 'the encoded progress record'),
    isFirst: Type.Boolean({
      description: 'no record of this epoch is safe yet, so most other members must store it',
    }),
    auth,
  },
  result: record({ outcome: queueOutcome }),
  errors: [...ERRORS, 'VAULT_INPUT_INVALID'],
  examples: [
    {
      name: 'after a round',
      params: { record: SAMPLE.bytes, isFirst: false, auth: SAMPLE.auth },
      result: { outcome: 'safe' },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, params, context) =>
    ports.queue.settle(params.record, params.isFirst, callerOf(context)),
})

const list = defineMethod({
  name: 'queue_list',
  summary: 'Asks every member what it holds of the queue.',
  description: `${FOR_OWNER} The first holder is this node.`,
  params: { auth, fence: Type.Optional(u64('a new epoch; holders then refuse earlier ones')) },
  result: record({ holders: Type.Array(queueHolding) }),
  errors: [...ERRORS, 'VAULT_INPUT_INVALID'],
  examples: [
    {
      name: 'a queue that was never used',
      params: { auth: SAMPLE.auth },
      result: {
        holders: [
          { node: 1, member: 1, status: 'answered', epoch: '0', record: null, numbers: [] },
        ],
      },
    },
  ],
  access: 'signed',
  rateClass: 'heavy',
  handle: (ports, { fence }, context) => ports.queue.list(fence, callerOf(context)),
})

const fetch = defineMethod({
  name: 'queue_fetch',
  summary: "Returns one holder's copies of messages of the queue.",
  description: `${FOR_OWNER} A large answer ends early, so ask again for the rest. The list is null if the holder does not answer.`,
  params: {
    node: nodeNumber,
    numbers: Type.Array(u64('the number of a message'), { maxItems: HOLDER_LIMITS.perFetch }),
    auth,
  },
  result: record({ copies: nullable(Type.Array(queueCopy)) }),
  errors: ERRORS,
  examples: [
    {
      name: 'one copy',
      params: { node: 2, numbers: [EPOCH], auth: SAMPLE.auth },
      result: { copies: [COPY] },
    },
  ],
  access: 'signed',
  rateClass: 'bulk',
  handle: (ports, { node, numbers }, context) =>
    ports.queue.fetch(node, numbers, callerOf(context)),
})

export const queueMethods = [put, settle, list, fetch] as const

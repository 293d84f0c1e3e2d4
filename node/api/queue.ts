/** The `queue` methods, which only the institution that runs this node may call. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { decode, encode, fromJson, u64 } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { progressRecord } from '../../primitives/custody/queue-copies.ts'
import type { QueuePort } from '../../rpc/methods/queue.ts'
import type { Caller } from '../../rpc/ports.ts'
import type { QueueHolding } from '../../rpc/shapes/queue.ts'
import type { HolderAnswer, QueueService } from '../records/queue-service.ts'

const parseNumber = (text: string): bigint => fromJson(u64, text)

export function nodeQueue(service: QueueService): QueuePort {
  function requireOwner({ kind, member }: Caller): void {
    if (kind === 'institution' && member === service.owner) return
    const message = 'only the institution that runs this node may keep its queue through it'
    throw new SteleError({ code: 'RPC_FORBIDDEN', message })
  }

  return {
    async put(epoch, { number, sealed }, caller) {
      requireOwner(caller)
      const copy = { number: parseNumber(number), sealed: fromHex(sealed) }
      return { outcome: await service.put(parseNumber(epoch), copy) }
    },
    async settle(record, isFirst, caller) {
      requireOwner(caller)
      return { outcome: await service.settle(decode(progressRecord, fromHex(record)), isFirst) }
    },
    async list(fence, caller) {
      requireOwner(caller)
      const answers = await service.list(fence === undefined ? null : parseNumber(fence))
      return { holders: answers.map(describeHolder) }
    },
    async fetch(node, numbers, caller) {
      requireOwner(caller)
      const found = await service.fetch(node, numbers.map(parseNumber))
      const copies = found?.map(({ number, sealed }) => ({
        number: String(number),
        sealed: toHex(sealed),
      }))
      return { copies: copies ?? null }
    },
  }
}

function describeHolder({ node, member, held }: HolderAnswer): QueueHolding {
  if (typeof held === 'string')
    return { node, member, status: held, epoch: '0', record: null, numbers: [] }
  return {
    node,
    member,
    status: 'answered',
    epoch: String(held.epoch),
    record: held.record && toHex(encode(progressRecord, held.record)),
    numbers: held.numbers.map(String),
  }
}

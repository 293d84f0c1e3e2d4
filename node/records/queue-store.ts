/**
 * Keeps this node's copies of the members' queues in an object log, which overwrites what it
 * deletes. The node can open none of them. These rules hold for each owner:
 *
 * - No copy is kept or taken of a number that the newest progress record calls finished.
 * - Once an epoch is fenced in, no write of an earlier epoch is confirmed.
 */
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { concatBytes } from '../../primitives/bytes.ts'
import { array, decode, encode, optional, struct, u32, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { Logger } from '../../primitives/ports.ts'
import {
  compareProgress,
  finishedBy,
  HOLDER_LIMITS,
} from '../../primitives/custody/queue-copies.ts'
import { progressRecord } from '../../primitives/custody/queue-copies.ts'
import type { ProgressRecord, SealedCopy } from '../../primitives/custody/queue-copies.ts'
import { DiskSpace, freeBytesOf } from '../../storage/disk-space.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { ObjectLog } from '../../storage/object-log.ts'
import { BLOB_STORE_DEFAULTS } from '../../vault/options.ts'

const HASH_BYTES = 6
const CHECKSUM_BYTES = 4
/** A fetch ends with the copy that passes this size. */
const PAGE_BYTES = 256 * 1024

/** Without a number, it is the address of the owner's state. */
const address = struct({ owner: u32, number: optional(u64) })
const stateFields = { epoch: u64, record: optional(progressRecord) }
const queueState = struct(stateFields)
type QueueState = Infer<typeof queueState>

export const holding = struct({
  ...stateFields,
  numbers: array(u64, { max: HOLDER_LIMITS.copies }),
})
export type Holding = Infer<typeof holding>

export const VERDICTS = ['stored', 'refused', 'superseded'] as const
export type Verdict = (typeof VERDICTS)[number]

export const queueFolder = (dataDir: string): string => join(dataDir, 'queues')

export const addressIn = (key: Uint8Array): Infer<typeof address> =>
  decode(address, key.subarray(HASH_BYTES))

function logKey(owner: number, number: bigint | null): Uint8Array {
  const encoded = encode(address, { owner, number })
  return concatBytes(sha256(encoded).subarray(0, HASH_BYTES), encoded)
}

function checksum(body: Uint8Array): Buffer {
  const sum = Buffer.alloc(CHECKSUM_BYTES)
  sum.writeUInt32BE(crc32(body))
  return sum
}

/** What is known of one owner's queue without reading the disk. */
class QueueIndex {
  state: QueueState = { epoch: 0n, record: null }
  isFinished = finishedBy(undefined)
  bytes = 0
  readonly sizes = new Map<bigint, number>()

  adopt(state: QueueState): void {
    this.state = state
    this.isFinished = finishedBy(state.record?.progress)
  }

  add(number: bigint, size: number): void {
    this.remove(number)
    this.sizes.set(number, size)
    this.bytes += size
  }

  remove(number: bigint): void {
    this.bytes -= this.sizes.get(number) ?? 0
    this.sizes.delete(number)
  }
}

export class QueueStore {
  readonly #log: ObjectLog
  readonly #space: DiskSpace
  readonly #logger: Logger
  readonly #queues = new Map<number, QueueIndex>()
  readonly #locks = new KeyedLock()

  constructor(dataDir: string, logger: Logger) {
    const directory = queueFolder(dataDir)
    this.#log = new ObjectLog({ directory })
    this.#space = new DiskSpace(BLOB_STORE_DEFAULTS, () => freeBytesOf(directory))
    this.#logger = logger
  }

  /** Reads the folder, and finishes the destructions that a crash interrupted. */
  async start(): Promise<void> {
    await this.#log.start()
    for await (const key of this.#log.keys()) {
      const { owner, number } = addressIn(key)
      if (number === null) this.#loadState(owner)
      else this.#queue(owner).add(number, this.#log.stat(key)!.length)
    }
    for (const [owner, { isFinished }] of this.#queues) await this.#destroy(owner, isFinished)
  }

  owners(): number[] {
    return [...this.#queues.keys()]
  }

  holding(owner: number): Holding {
    const { state, sizes } = this.#queues.get(owner) ?? new QueueIndex()
    return { ...state, numbers: [...sizes.keys()] }
  }

  /** Returns the copies that exist, in the given order, until a page is full. */
  fetch(owner: number, numbers: readonly bigint[]): SealedCopy[] {
    const copies: SealedCopy[] = []
    let bytes = 0
    for (const number of numbers) {
      const sealed = this.#log.get(logKey(owner, number))
      if (sealed === undefined) continue
      copies.push({ number, sealed })
      bytes += sealed.length
      if (bytes >= PAGE_BYTES) break
    }
    return copies
  }

  /** A copy that is `stored` is on disk. */
  async put(owner: number, epoch: bigint, { number, sealed }: SealedCopy): Promise<Verdict> {
    await this.#space.requireFree(BigInt(sealed.length))
    const queue = this.#queue(owner)
    if (epoch < queue.state.epoch) return 'superseded'
    const isFull =
      queue.sizes.size >= HOLDER_LIMITS.copies || queue.bytes + sealed.length > HOLDER_LIMITS.bytes
    if (isFull || queue.isFinished(number)) return 'refused'
    // It is counted before the write, so that a destruction that comes meanwhile finds it.
    queue.add(number, sealed.length)
    await this.#log.put(logKey(owner, number), sealed)
    return epoch < queue.state.epoch ? 'superseded' : 'stored'
  }

  /** Shuts out the gateways of earlier epochs. */
  fence(owner: number, epoch: bigint): Promise<void> {
    return this.#locks.run(String(owner), async () => {
      const { state } = this.#queue(owner)
      if (epoch > state.epoch) await this.#saveState(owner, { ...state, epoch })
    })
  }

  /** Keeps the record unless it has a newer one, and overwrites the copies of finished numbers. */
  settle(owner: number, record: ProgressRecord): Promise<Verdict> {
    return this.#locks.run(String(owner), async () => {
      const queue = this.#queue(owner)
      const { epoch } = record.progress
      if (epoch < queue.state.epoch) return 'superseded'
      const held = queue.state.record
      if (held === null || compareProgress(record.progress, held.progress) > 0)
        await this.#saveState(owner, { epoch, record })
      await this.#destroy(owner, queue.isFinished)
      return 'stored'
    })
  }

  /** Destroys all that is kept for a member that has left. */
  async drop(owner: number): Promise<void> {
    await this.#destroy(owner, () => true)
    await this.#log.delete(logKey(owner, null))
    if (this.#queue(owner).sizes.size === 0) this.#queues.delete(owner)
  }

  async #destroy(owner: number, isChosen: (number: bigint) => boolean): Promise<void> {
    const queue = this.#queue(owner)
    const numbers = [...queue.sizes.keys()].filter(isChosen)
    await Promise.all(numbers.map((number) => this.#log.delete(logKey(owner, number))))
    for (const number of numbers) queue.remove(number)
  }

  async #saveState(owner: number, state: QueueState): Promise<void> {
    const body = encode(queueState, state)
    await this.#log.put(logKey(owner, null), concatBytes(checksum(body), body))
    this.#queue(owner).adopt(state)
  }

  /** A damaged record could destroy the wrong copies, so it is ignored until the next one comes. */
  #loadState(owner: number): void {
    const stored = this.#log.get(logKey(owner, null))!
    const body = stored.subarray(CHECKSUM_BYTES)
    if (checksum(body).equals(stored.subarray(0, CHECKSUM_BYTES)))
      this.#queue(owner).adopt(decode(queueState, body))
    else this.#logger.warn({ member: owner }, "the record of a member's queue is damaged")
  }

  #queue(owner: number): QueueIndex {
    if (!this.#queues.has(owner)) this.#queues.set(owner, new QueueIndex())
    return this.#queues.get(owner)!
  }
}

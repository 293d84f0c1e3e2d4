/** The formats and bounds that a gateway shares with the nodes that hold copies of its queue. */
import { array, bytes, fixedBytes, struct, u32, u64, where, type Infer } from '../codec.ts'

/** For one member's queue. In hex, the largest message fits the default body of an RPC request. */
export const QUEUE_LIMITS = {
  messages: 10_000,
  bytes: 128 * 1024 * 1024,
  contentBytes: 384 * 1024,
} as const

/** A holder allows more than the gateway, because it may hear of a destruction late. */
export const HOLDER_LIMITS = {
  copies: 2 * QUEUE_LIMITS.messages,
  bytes: 2 * QUEUE_LIMITS.bytes,
  sealedBytes: QUEUE_LIMITS.contentBytes + 256,
  perFetch: 256,
} as const

/** A message is safe once this many members besides its owner have it. */
export const OTHER_HOLDERS = 2

/**
 * This many other members must know of a queue before it takes a message. Every majority then has
 * a member that knows, even if the owner's node is new.
 */
export const firstHolders = (others: number): number =>
  Math.max(OTHER_HOLDERS, Math.floor(others / 2) + 1)

/** An epoch is a gateway's time in microseconds when it opened the queue, and its first number. */
export const epochAt = (timeMs: number): bigint => BigInt(Math.floor(timeMs)) * 1000n

const range = struct({ first: u64, count: u32 })
type NumberRange = Infer<typeof range>

const endOf = ({ first, count }: NumberRange): bigint => first + BigInt(count)

export const numberRanges = where(
  array(range, { max: HOLDER_LIMITS.copies }),
  (list) => list.reduce((sum, { count }) => sum + count, 0) <= HOLDER_LIMITS.copies,
  'must not name more numbers than a queue holds',
)

/** Says which numbers are finished: those under `below` that are not `waiting`. */
export const queueProgress = struct({
  epoch: u64,
  /** Counts the records of one epoch. */
  version: u64,
  /** The owner's node, which has a copy of every unfinished message. */
  ownNode: u32,
  below: u64,
  waiting: numberRanges,
})
export type QueueProgress = Infer<typeof queueProgress>

/** Holders act on `progress`. Only the owner's gateway can make or check `mac`. */
export const progressRecord = struct({ progress: queueProgress, mac: fixedBytes(32) })
export type ProgressRecord = Infer<typeof progressRecord>

export const sealedCopy = struct({ number: u64, sealed: bytes({ max: HOLDER_LIMITS.sealedBytes }) })
export type SealedCopy = Infer<typeof sealedCopy>

export const ascending = (a: bigint, b: bigint): number => Number(a - b)

export const compareProgress = (a: QueueProgress, b: QueueProgress): number =>
  ascending(a.epoch, b.epoch) || ascending(a.version, b.version)

export function toRanges(numbers: Iterable<bigint>): NumberRange[] {
  const list: { first: bigint; count: number }[] = []
  for (const number of [...numbers].sort(ascending)) {
    const last = list.at(-1)
    if (last !== undefined && endOf(last) === number) last.count += 1
    else list.push({ first: number, count: 1 })
  }
  return list
}

export const numbersIn = (list: readonly NumberRange[]): bigint[] =>
  list.flatMap(({ first, count }) => Array.from({ length: count }, (_, i) => first + BigInt(i)))

/** Returns a test of whether a number was applied or given up, so that no copy of it may exist. */
export function finishedBy(progress: QueueProgress | undefined): (number: bigint) => boolean {
  if (progress === undefined) return () => false
  const waiting = new Set(numbersIn(progress.waiting))
  return (number) => number < progress.below && !waiting.has(number)
}

/**
 * Remembers since when the messages of each member's queue have waited here, also through a restart.
 *
 * A copy carries no time that its holder can read. But numbers only grow, so one mark stands for all
 * the numbers that came within half a minute, and no message costs a write of its own.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import { array, decode, encode, struct, u32, u64, type Infer } from '../../primitives/codec.ts'
import { ascending, HOLDER_LIMITS } from '../../primitives/custody/queue-copies.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'

const MARK_MS = 30_000n
export const OWNERS_MAX = 256

/** The numbers above the previous mark's, up to `last`, came after `sinceMs`. */
const mark = struct({ last: u64, sinceMs: u64 })
type Mark = Infer<typeof mark>

export const queueTimes = array(
  struct({ owner: u32, marks: array(mark, { max: HOLDER_LIMITS.copies }) }),
  { max: OWNERS_MAX },
)
export const queueTimesFile = (dataDir: string): string => join(dataDir, 'queue-times')

export interface Arrival {
  readonly sinceMs: bigint
  readonly numbers: readonly bigint[]
}

export class QueueTimes {
  readonly #path: string
  readonly #logger: Logger
  #marks = new Map<number, readonly Mark[]>()
  #notedMs: bigint | undefined
  #saved = encode(queueTimes, [])

  constructor(dataDir: string, logger: Logger) {
    this.#path = queueTimesFile(dataDir)
    this.#logger = logger
  }

  /** Without a readable file, the waits count from now. The other holders still know them. */
  async load(): Promise<void> {
    try {
      const stored = await readFile(this.#path)
      this.#marks = new Map(decode(queueTimes, stored).map(({ owner, marks }) => [owner, marks]))
      this.#saved = stored
    } catch (error) {
      const code = errorCode(error)
      if (code !== 'ENOENT') this.#logger.warn({ code }, 'the times of queued messages are lost')
    }
  }

  /** Takes each owner's waiting numbers, and returns them by their arrival, oldest first. */
  note(waiting: ReadonlyMap<number, readonly bigint[]>, nowMs: number): Map<number, Arrival[]> {
    // A new number came after the last look, and a warning must not name too late a time.
    const sinceMs = this.#notedMs ?? BigInt(nowMs)
    this.#notedMs = BigInt(nowMs)
    const arrivals = new Map<number, Arrival[]>()
    for (const [owner, numbers] of waiting) {
      if (numbers.length > 0)
        arrivals.set(owner, groupByMark(numbers, this.#marks.get(owner) ?? [], sinceMs))
    }
    const markOf = (arrival: Arrival): Mark => ({
      last: arrival.numbers.at(-1)!,
      sinceMs: arrival.sinceMs,
    })
    this.#marks = new Map([...arrivals].map(([owner, list]) => [owner, list.map(markOf)]))
    return arrivals
  }

  /** Writes the marks, if they have changed. */
  async save(): Promise<void> {
    const list = [...this.#marks].map(([owner, marks]) => ({ owner, marks: [...marks] }))
    const content = encode(queueTimes, list)
    if (Buffer.compare(content, this.#saved) === 0) return
    await replaceFile(this.#path, `${this.#path}.next`, content)
    this.#saved = content
  }
}

/** The numbers beyond the last mark are new, and came after `newSinceMs`. */
function groupByMark(
  numbers: readonly bigint[],
  marks: readonly Mark[],
  newSinceMs: bigint,
): Arrival[] {
  const newest = marks.at(-1)
  const joinsNewest = newest !== undefined && newSinceMs - newest.sinceMs < MARK_MS
  const arrivals: { sinceMs: bigint; numbers: bigint[] }[] = []
  let at = 0
  for (const number of numbers.toSorted(ascending)) {
    while (at < marks.length && marks[at]!.last < number) at++
    const sinceMs = marks[at]?.sinceMs ?? (joinsNewest ? newest.sinceMs : newSinceMs)
    if (arrivals.at(-1)?.sinceMs !== sinceMs) arrivals.push({ sinceMs, numbers: [] })
    arrivals.at(-1)!.numbers.push(number)
  }
  return arrivals
}

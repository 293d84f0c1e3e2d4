/**
 * Knows which members have acknowledged messages that they have not applied for minutes (ADR 0200).
 *
 * Only two other members need hold a message, and its owner's machine may be lost. So each node asks
 * all others in the background which numbers wait there, and a read only looks up the result.
 */
import type { Task, Tasks } from '../../host/tasks.ts'
import type { SyncProtocol } from '../../p2p/sync-protocol.ts'
import { array, decode, encode, optional, struct, u32, u64, where } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { finishedBy, HOLDER_LIMITS, numbersIn } from '../../primitives/custody/queue-copies.ts'
import { numberRanges, OTHER_HOLDERS } from '../../primitives/custody/queue-copies.ts'
import { queueProgress, toRanges } from '../../primitives/custody/queue-copies.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Clock } from '../../primitives/ports.ts'
import type { QueueMembers } from './queue-members.ts'
import type { Holding } from './queue-store.ts'
import { OWNERS_MAX, QueueTimes } from './queue-times.ts'

const METHOD = 'backlogs'
/** A busy feed is applied within seconds, and a restart of its gateway takes less than this. */
export const OVERDUE_MS = 3 * 60_000
const NOTE_MS = 2_000
const ASK = { firstMs: 500, intervalMs: 5_000, retryMs: 5_000, timeoutMs: 4_000 } as const

const arrivals = where(
  array(struct({ sinceMs: u64, numbers: numberRanges }), { max: HOLDER_LIMITS.copies }),
  (list) =>
    list.flatMap(({ numbers }) => numbers).reduce((sum, { count }) => sum + count, 0) <=
    HOLDER_LIMITS.copies,
  'must not name more numbers than a queue holds',
)

/** What a node knows of each queue: its newest progress record, and the numbers that wait. */
const report = array(struct({ owner: u32, progress: optional(queueProgress), arrivals }), {
  max: OWNERS_MAX,
})
type Report = Infer<typeof report>

interface BacklogParts {
  readonly sync: Pick<SyncProtocol, 'handle' | 'request'>
  readonly members: Pick<QueueMembers, 'voters'>
  /** What this node holds, by owner. */
  readonly holdings: () => ReadonlyMap<number, Holding>
  readonly clock: Pick<Clock, 'nowMs'>
  readonly tasks: Pick<Tasks, 'logger' | 'signal'>
}

export class QueueBacklogs {
  readonly background: readonly Task[]
  readonly #node: number
  readonly #parts: BacklogParts
  readonly #times: QueueTimes
  /** By node. A silent node's last report stands until others say that its numbers are finished. */
  readonly #reports = new Map<number, Report>()
  /** By member: since when its oldest message has waited. */
  #oldestMs = new Map<number, number>()

  constructor(options: { readonly node: number; readonly dataDir: string }, parts: BacklogParts) {
    this.#node = options.node
    this.#parts = parts
    this.#times = new QueueTimes(options.dataDir, parts.tasks.logger)
    this.background = [
      {
        schedule: { firstMs: NOTE_MS, intervalMs: NOTE_MS, retryMs: NOTE_MS },
        pass: async () => {
          this.#noteOwn()
          await this.#times.save()
        },
        failure: 'the times of queued messages could not be saved',
      },
      {
        schedule: ASK,
        pass: () => this.#askAll(),
        failure: 'the other members could not be asked about queued messages',
      },
    ]
  }

  /** Reads the times, and answers the other nodes. The copies must be open. */
  async open(): Promise<void> {
    await this.#times.load()
    this.#parts.sync.handle(METHOD, async () => encode(report, this.#noteOwn()))
  }

  /** Since when a member has had an unapplied message, if that is longer than is usual. */
  overdueSinceMs(member: number): number | undefined {
    const sinceMs = this.#oldestMs.get(member)
    if (sinceMs === undefined) return undefined
    return this.#parts.clock.nowMs() - sinceMs > OVERDUE_MS ? sinceMs : undefined
  }

  /** Notes the messages that wait here, and returns this node's report. */
  #noteOwn(): Report {
    const holdings = [...this.#parts.holdings()]
    const waiting = new Map(holdings.map(([owner, holding]) => [owner, waitingIn(holding)]))
    const byOwner = this.#times.note(waiting, this.#parts.clock.nowMs())
    return holdings.map(([owner, { record }]) => ({
      owner,
      progress: record?.progress ?? null,
      arrivals: (byOwner.get(owner) ?? []).map(({ sinceMs, numbers }) => ({
        sinceMs,
        numbers: toRanges(numbers),
      })),
    }))
  }

  async #askAll(): Promise<void> {
    const voters = this.#parts.members.voters()
    const others = voters.map(({ node }) => node).filter((node) => node !== this.#node)
    await Promise.all(others.map((node) => this.#ask(node)))
    for (const node of this.#reports.keys()) if (!others.includes(node)) this.#reports.delete(node)
    this.#reports.set(this.#node, this.#noteOwn())
    // Only a voter's member has a queue that it can still apply.
    const found = voters.flatMap(({ node, member }): [number, number][] => {
      const sinceMs = this.#findOldest(member, node)
      return sinceMs === undefined ? [] : [[member, sinceMs]]
    })
    this.#oldestMs = new Map(found)
  }

  async #ask(node: number): Promise<void> {
    const { sync, tasks } = this.#parts
    const options = { timeoutMs: ASK.timeoutMs, signal: tasks.signal }
    try {
      const answer = await sync.request(node, METHOD, new Uint8Array(0), options)
      this.#reports.set(node, decode(report, answer))
    } catch (error) {
      // A node of an earlier release does not know the question.
      tasks.logger.debug({ node, code: errorCode(error) }, 'no report on queued messages')
    }
  }

  /**
   * One holder's word shows that a message waits, since the other may be away. But a holder that
   * was away itself has copies of finished messages. So a message is finished if its owner's node
   * says so, or two others do. No single member can then hide another's backlog.
   */
  #findOldest(owner: number, ownNode: number): number | undefined {
    const known = [...this.#reports].flatMap(([node, queues]) => {
      const queue = queues.find((each) => each.owner === owner)
      return queue ? [{ node, ...queue, isFinished: finishedBy(queue.progress ?? undefined) }] : []
    })
    const waits = (number: bigint): boolean => {
      const witnesses = known.filter(({ isFinished }) => isFinished(number))
      return witnesses.length < OTHER_HOLDERS && !witnesses.some(({ node }) => node === ownNode)
    }
    const [oldest] = known
      .flatMap((each) => each.arrivals.find(({ numbers }) => numbersIn(numbers).some(waits)) ?? [])
      .map(({ sinceMs }) => Number(sinceMs))
      .sort((a, b) => a - b)
    return oldest
  }
}

/** A message that the progress record lists waits even if no copy of it is left. */
function waitingIn({ numbers, record }: Holding): bigint[] {
  const all = new Set([...numbers, ...numbersIn(record?.progress.waiting ?? [])])
  return [...all].slice(0, HOLDER_LIMITS.copies)
}

/**
 * Copies this member's queue to the other voters, and holds the copies of theirs (ADR 0165).
 *
 * A request between nodes names no owner. It concerns the queue of the member whose node sent it,
 * so no member can list, fetch or destroy the copies of another.
 */
import type { Task, Tasks } from '../../host/tasks.ts'
import type { SyncProtocol } from '../../p2p/sync-protocol.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { array, decode, encode, oneOf, optional } from '../../primitives/codec.ts'
import { struct, u64, variant, type Infer, type Schema } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Clock } from '../../primitives/ports.ts'
import { epochAt, firstHolders, HOLDER_LIMITS } from '../../primitives/custody/queue-copies.ts'
import { OTHER_HOLDERS, progressRecord, sealedCopy } from '../../primitives/custody/queue-copies.ts'
import type { ProgressRecord, SealedCopy } from '../../primitives/custody/queue-copies.ts'
import { Slots } from '../../primitives/slots.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { QueueOutcome } from '../../rpc/shapes/queue.ts'
import type { QueueHolder, QueueMembers } from './queue-members.ts'
import { holding, QueueStore, VERDICTS, type Holding, type Verdict } from './queue-store.ts'

const METHOD = 'queue'
const TIMEOUT_MS = 4_000
/** The wait for the last member, when its answer is unlikely to matter. */
const LAST_ANSWER_MS = 500
const CATCH_UP = { pauseMs: 2_000, copiesAtOnce: 8 } as const
/** A frozen peer must not use up the requests that the node's other work needs. */
const REQUESTS_PER_PEER = { slots: 16, queueMax: 256 } as const

const question = variant({
  put: struct({ epoch: u64, copy: sealedCopy }),
  settle: progressRecord,
  list: struct({ fence: optional(u64) }),
  fetch: array(u64, { max: HOLDER_LIMITS.perFetch }),
})
type Question = Infer<typeof question>
const verdict = oneOf(...VERDICTS)
const copyList = array(sealedCopy, { max: HOLDER_LIMITS.perFetch })

/** A node that is `older` runs a release without queues, and so holds no copy. */
type NoAnswer = 'silent' | 'older'
export type HolderAnswer = QueueHolder & { readonly held: Holding | NoAnswer }

const isBlank = ({ held }: HolderAnswer): boolean =>
  typeof held === 'string' ? held === 'older' : held.record === null

interface QueueParts {
  readonly sync: Pick<SyncProtocol, 'handle' | 'request'>
  readonly members: QueueMembers
  readonly clock: Pick<Clock, 'nowMs'>
  readonly tasks: Tasks
  /** Whether a peer of any release is past the point of its start at which this service opens. */
  readonly hasStarted: (node: number) => Promise<boolean>
}

export class QueueService {
  readonly background: Task
  readonly #node: number
  readonly #parts: QueueParts
  readonly #store: QueueStore
  readonly #slots = new Map<number, Slots>()
  /** The peers that have missed nothing since they last caught up. */
  readonly #upToDate = new Set<number>()

  constructor(options: { readonly node: number; readonly dataDir: string }, parts: QueueParts) {
    this.#node = options.node
    this.#parts = parts
    this.#store = new QueueStore(options.dataDir, parts.tasks.logger)
    const { pauseMs } = CATCH_UP
    this.background = {
      schedule: { firstMs: pauseMs, intervalMs: pauseMs, retryMs: pauseMs },
      pass: () => this.#maintain(),
      failure: 'the copies of queued messages could not be updated',
    }
  }

  /** Opens the folder, and answers the other nodes. */
  async open(): Promise<void> {
    const { sync, tasks } = this.#parts
    await this.#store.start()
    sync.handle(METHOD, (from, body) => tasks.track(this.#answer(from, decode(question, body))))
  }

  /** The member that runs this node. */
  get owner(): number {
    return this.#memberOf(this.#node)
  }

  /** What this node holds, by owner. */
  holdings(): Map<number, Holding> {
    return new Map(this.#store.owners().map((owner) => [owner, this.#store.holding(owner)]))
  }

  /** Stores a copy here and at every other voter, and waits for the fastest two. */
  async put(epoch: bigint, copy: SealedCopy): Promise<QueueOutcome> {
    const { owner } = this
    const isRecovered = copy.number < epoch
    if (!isRecovered && this.#parts.members.isLeaving(owner)) return 'refused'
    const storing = this.#store.put(owner, epoch, copy)
    // The others get a recovered copy when they catch up, if they lack it.
    if (isRecovered) return outcome(await storing, false)
    const spreading = this.#spread({ kind: 'put', value: { epoch, copy } }, OTHER_HOLDERS)
    return outcome(await storing, await spreading)
  }

  /** Stores a progress record everywhere, which destroys the copies of its finished numbers. */
  async settle(record: ProgressRecord, isFirst: boolean): Promise<QueueOutcome> {
    this.#requirePlausible(record.progress.epoch)
    // This node comes first, so that no holder acts on a record of a gateway that is fenced off.
    const own = await this.#store.settle(this.owner, record)
    if (own !== 'stored') return own
    if (isFirst) this.#upToDate.clear()
    const needed = isFirst ? firstHolders(this.#others().length) : OTHER_HOLDERS
    return outcome(own, await this.#spread({ kind: 'settle', value: record }, needed))
  }

  /** Says what each holder has, this node first. With `fence`, each first shuts out older epochs. */
  async list(fence: bigint | null): Promise<HolderAnswer[]> {
    const { owner } = this
    const own = { node: this.#node, member: owner, held: await this.#holding(owner, fence) }
    const answers = this.#others().map((holder): HolderAnswer => ({ ...holder, held: 'silent' }))
    const hasEveryCopy = own.held.record?.progress.ownNode === this.#node
    const enough = Promise.withResolvers<void>()
    let timer: NodeJS.Timeout | undefined
    const asking = answers.map(async ({ node, member }, i) => {
      const held = await this.#askHolding(node, fence)
      answers[i] = { node, member, held }
      // Only a restore should wait long for a frozen member, and not every start of a gateway.
      const heard = answers.filter((answer) => answer.held !== 'silent')
      const isRoutine = hasEveryCopy || [own, ...heard].every(isBlank)
      if (isRoutine && answers.length - heard.length === 1)
        timer ??= setTimeout(enough.resolve, LAST_ANSWER_MS)
    })
    await Promise.race([Promise.all(asking), enough.promise])
    clearTimeout(timer)
    return [own, ...answers]
  }

  /** Returns a page of one holder's copies, or null if it does not answer. */
  async fetch(node: number, numbers: bigint[]): Promise<SealedCopy[] | null> {
    if (node === this.#node) return this.#store.fetch(this.owner, numbers)
    const copies = await this.#ask(node, { kind: 'fetch', value: numbers }, copyList)
    return typeof copies === 'string' ? null : copies
  }

  /** A node that is starting or under repair does not know the request either, but has copies. */
  async #askHolding(node: number, fence: bigint | null): Promise<Holding | NoAnswer> {
    const asked: Question = { kind: 'list', value: { fence } }
    const held = await this.#ask(node, asked, holding)
    if (held !== 'older') return held
    return (await this.#parts.hasStarted(node)) ? this.#ask(node, asked, holding) : 'silent'
  }

  async #answer(from: number, asked: Question): Promise<Uint8Array> {
    this.#parts.tasks.signal.throwIfAborted()
    const owner = this.#memberOf(from)
    switch (asked.kind) {
      case 'put':
        return encode(verdict, await this.#store.put(owner, asked.value.epoch, asked.value.copy))
      case 'settle':
        this.#requirePlausible(asked.value.progress.epoch)
        return encode(verdict, await this.#store.settle(owner, asked.value))
      case 'list':
        return encode(holding, await this.#holding(owner, asked.value.fence))
      case 'fetch':
        return encode(copyList, this.#store.fetch(owner, asked.value))
    }
  }

  async #holding(owner: number, fence: bigint | null): Promise<Holding> {
    if (fence !== null) {
      this.#requirePlausible(fence)
      await this.#store.fence(owner, fence)
    }
    return this.#store.holding(owner)
  }

  /** An epoch of the far future would shut out every later gateway. */
  #requirePlausible(epoch: bigint): void {
    if (epoch <= epochAt(this.#parts.clock.nowMs() + DAY_MS)) return
    const message = "the epoch is more than a day ahead of this node's clock"
    throw new SteleError({ code: 'VAULT_INPUT_INVALID', message })
  }

  /** Sends to all other voters. It resolves once `needed` members have stored it, or too few can. */
  #spread(asked: Question, needed: number): Promise<boolean> {
    const others = this.#others()
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const confirmed = new Set<number>()
    let outstanding = others.length
    if (outstanding < needed) resolve(false)
    for (const { node, member } of others) {
      void this.#deliver(node, asked).then((isStored) => {
        outstanding -= 1
        if (isStored) confirmed.add(member)
        if (confirmed.size >= needed) resolve(true)
        else if (confirmed.size + outstanding < needed) resolve(false)
      })
    }
    return promise
  }

  async #deliver(node: number, asked: Question): Promise<boolean> {
    const isStored = (await this.#ask(node, asked, verdict)) === 'stored'
    if (!isStored) this.#upToDate.delete(node)
    return isStored
  }

  async #maintain(): Promise<void> {
    const { members, tasks } = this.#parts
    for (const owner of this.#store.owners()) {
      if (await members.hasLeft(owner, tasks.signal)) await this.#store.drop(owner)
      else if (owner === members.memberOf(this.#node)) {
        const behind = this.#others().filter(({ node }) => !this.#upToDate.has(node))
        await Promise.all(behind.map(({ node }) => this.#catchUp(node)))
      }
    }
  }

  /** Gives a peer that was away, or is new, the newest record and the copies that it lacks. */
  async #catchUp(node: number): Promise<void> {
    const { owner } = this
    if (this.#store.holding(owner).record === null) return
    const theirs = await this.#ask(node, { kind: 'list', value: { fence: null } }, holding)
    if (typeof theirs === 'string') return
    // Any delivery that fails from here on takes the peer off the list again.
    this.#upToDate.add(node)
    const { epoch, record, numbers } = this.#store.holding(owner)
    const present = new Set(theirs.numbers)
    const missing = numbers.filter((number) => !present.has(number))
    await forEachBounded(missing, CATCH_UP.copiesAtOnce, async (number) => {
      if (!this.#upToDate.has(node)) return
      const [copy] = this.#store.fetch(owner, [number])
      if (copy !== undefined) await this.#deliver(node, { kind: 'put', value: { epoch, copy } })
    })
    await this.#deliver(node, { kind: 'settle', value: record! })
  }

  async #ask<T>(node: number, asked: Question, answer: Schema<T>): Promise<T | NoAnswer> {
    const { sync, tasks } = this.#parts
    const { signal, logger } = tasks
    const slots = this.#slots.get(node) ?? new Slots(REQUESTS_PER_PEER)
    this.#slots.set(node, slots)
    const deadlineMs = performance.now() + TIMEOUT_MS
    let hasSlot = false
    try {
      // The requests ahead in line have earlier deadlines, so this wait ends in time too.
      hasSlot = await slots.take(signal)
      const timeoutMs = Math.floor(deadlineMs - performance.now())
      if (!hasSlot || timeoutMs <= 0) return 'silent'
      const body = encode(question, asked)
      return decode(answer, await sync.request(node, METHOD, body, { timeoutMs, signal }))
    } catch (error) {
      const code = errorCode(error)
      logger.debug({ node, code }, 'no answer about queued messages')
      return code === 'P2P_METHOD_UNKNOWN' ? 'older' : 'silent'
    } finally {
      if (hasSlot) slots.give()
      if (slots.unused) this.#slots.delete(node)
    }
  }

  #others(): QueueHolder[] {
    const { owner } = this
    return this.#parts.members.voters().filter(({ member }) => member !== owner)
  }

  #memberOf(node: number): number {
    const member = this.#parts.members.memberOf(node)
    if (member !== undefined) return member
    const message = 'the ledger here names no member for the node'
    throw new SteleError({ code: 'RPC_UNAVAILABLE', message, details: { node }, retryable: true })
  }
}

function outcome(own: Verdict, isAtOthers: boolean): QueueOutcome {
  if (own !== 'stored') return own
  return isAtOthers ? 'safe' : 'local'
}

/**
 * The messages that are acknowledged but not yet charted. Other members store them, and this is
 * their order in memory.
 *
 * A message is stored, sorted into its patient's lane, applied, and destroyed. A lane holds one
 * patient's messages (lanes.ts), and is found by keys: her hashed identifiers and her accounts.
 * A lane goes on only after the copies of its last batch are destroyed. So after a kill, at most
 * that batch is applied again, and no later message has changed its patient meanwhile.
 *
 * Only one gateway of an institution has the queue open. Opening it shuts out the gateway that had
 * it before, whose writes the members then refuse.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { toIdentity, type PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { noMetrics, type MetricsRegister } from '../../primitives/ports.ts'
import type { GatewayContext } from '../core/context.ts'
import { FeedOrder, type NamePatients } from '../core/feed-order.ts'
import { Refusal, refusalOf } from '../core/refusal.ts'
import { QueueCopies, type QueuedCopy } from './copies/queue-copies.ts'
import { Faults } from './faults.ts'
import { Lanes } from './lanes.ts'
import { createQueueMetrics } from './metrics.ts'
import { findKeys, findOwners, LOOKUPS_AT_ONCE, numberKeys } from './patient-keys.ts'
import { recoverQueue } from './queue-recovery.ts'
import { decodeQueued, encodeQueued, throwIfOutage, type QueuedMessage } from './queued-message.ts'
import { SenderStatistics } from './statistics.ts'

const MIB = 1024 * 1024
export const QUEUED_MAX = { messages: 2_000, bytes: 64 * MIB } as const
const BATCH = { messages: 50, bytes: MIB } as const
const LANES_AT_ONCE = 16
const SORTED_AT_ONCE = 256
/** A larger conversion is not kept in memory, but made again. */
const CACHED_CONVERSION_BYTES_MAX = 32 * 1024
const RETRY_MS = 1_000
/** How long a failing lookup may delay everybody, unless there is an outage. */
const LOOKUP_MS_MAX = 5_000
/** Messages whose accounts are unknown may be one patient's, so they share a lane by this key. */
const UNKNOWN_ACCOUNT = 'unknown'
/** How long a sender waits for room, and another write for its patient's messages. */
const WAIT_MS_MAX = 25_000
const REOPEN_PAUSE_MS = 5_000
const GAUGE_PAUSE_MS = 10_000

interface Entry extends QueuedMessage {
  /** The id under which the members keep its copies. */
  readonly copyId: number
  readonly size: number
  /** Its position in the order of acknowledgements. */
  readonly place: number
}

export interface QueueStatus {
  readonly queued: number
  readonly bytes: number
  readonly oldestAtMs?: number | undefined
  readonly bySender: Readonly<Record<string, number>>
  readonly isFull: boolean
  /** False until the members' copies are read. */
  readonly isRecovered: boolean
  /** Why the recovery or a message waits. */
  readonly waitsFor?: string | undefined
}

/** Counts how many of a lane's first entries can share a write. */
function batchLength(entries: readonly Entry[]): number {
  const { batchKey } = entries[0]!.envelope
  // A message without a batch key is applied alone.
  if (batchKey === undefined) return 1
  let bytes = 0
  for (const [at, { envelope, size }] of entries.entries()) {
    if (at === BATCH.messages || bytes >= BATCH.bytes || envelope.batchKey !== batchKey) return at
    bytes += size
  }
  return entries.length
}

/**
 * Applies batches, and counts their warnings. The converters are large, so they load with the first
 * message.
 */
export class BatchApplier {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Returns how many messages, from the start of the batch, may now leave the queue. */
  async apply(batch: readonly QueuedMessage[]): Promise<number> {
    const context = this.#context
    const { applyBatch } = await import('./queue-apply.ts')
    const warnings = await applyBatch(context, batch)
    for (const [at, warning] of warnings.entries())
      if (warning) context.service(SenderStatistics).countLate(batch[at]!.envelope.heading, warning)
    return warnings.length
  }
}

export class FeedQueue {
  readonly #context: GatewayContext
  /** Oldest first. */
  readonly #entries = new Set<Entry>()
  /** The newest entries, which are in no lane yet. */
  readonly #unsorted: Entry[] = []
  readonly #lanes = new Lanes<Entry>()
  /** The capacity in use, including that of the messages that are being stored. */
  readonly #capacityInUse = { messages: 0, bytes: 0 }
  /** Each is called after every change. */
  readonly #waiters = new Set<() => void>()
  /** Why each failed step waits for its next attempt. The key is the step or its first entry. */
  readonly #failures = new Map<object, string>()
  #metrics = createQueueMetrics(noMetrics)
  #lastPlace = 0
  /** How many batches are being applied. */
  #runningBatches = 0
  #isSorting = false
  #isRecovered = false

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Takes over what an earlier run or another gateway has left, whatever the settings are now. */
  start(register: MetricsRegister, read = recoverQueue): void {
    const context = this.#context
    this.#metrics = createQueueMetrics(register)
    context.service(FeedOrder).awaitQueued = (name) => this.#awaitQueued(name)
    context.signal.addEventListener('abort', () => this.#notifyChange())
    context.every("the queue's gauges", GAUGE_PAUSE_MS, async () => this.#notifyChange())
    context.spawn('recovering queued messages', () => this.#recover(read))
  }

  status(): QueueStatus {
    const envelopes = [...this.#entries].map(({ envelope }) => envelope)
    const bySender = Map.groupBy(envelopes, ({ heading }) => heading.sender)
    return {
      queued: envelopes.length,
      bytes: this.#capacityInUse.bytes,
      oldestAtMs: envelopes[0]?.receivedMs,
      bySender: Object.fromEntries([...bySender].map(([name, { length }]) => [name, length])),
      isFull: this.#isFull(),
      isRecovered: this.#isRecovered,
      waitsFor: this.#failures.values().next().value,
    }
  }

  /**
   * Waits for room, and resolves with true once the message may be acknowledged. With false, the
   * other members have not taken it, and the caller must chart it.
   */
  async add(message: QueuedMessage): Promise<boolean> {
    const stored = encodeQueued(message)
    const hasRoom = (): boolean => this.#isRecovered && !this.#isFull()
    while (!hasRoom()) await this.#waitUntil(hasRoom, 'the queue of messages has no room')
    this.#countUsage(1, stored.length)
    try {
      const copy = await this.#context.service(QueueCopies).put(stored)
      if (copy.kind === 'refused') return false
      // A gateway that has taken over meanwhile may have read the queue without this message, so
      // throw instead of acknowledging it.
      this.#context.term?.require()
      const convertedBytes = message.parts?.reduce((sum, { bundle }) => sum + bundle.length, 0) ?? 0
      const parts = convertedBytes <= CACHED_CONVERSION_BYTES_MAX ? message.parts : undefined
      // The bytes that were sent may be a slice of a far larger frame, so keep those of `stored`.
      const bytes = stored.subarray(stored.length - message.bytes.length)
      this.#addEntry({ ...message, bytes, parts }, copy.number, stored.length)
      return true
    } finally {
      this.#countUsage(-1, -stored.length)
      this.#startPendingWork()
    }
  }

  /** Reads the members' copies at the start, and again whenever this gateway has been shut out. */
  async #recover(read: typeof recoverQueue): Promise<void> {
    const { signal } = this.#context
    for (;;) {
      const idsBeforeRead = this.#copyIds()
      const copies = await this.#retryUntilDone(() =>
        read(this.#context).catch((error: unknown) => {
          this.#isRecovered = false
          throw error
        }),
      )
      const isQueueOpen = copies !== 'no sign of a queue'
      if (isQueueOpen) this.#enterNewCopies(copies, idsBeforeRead)
      this.#isRecovered = true
      this.#startPendingWork()
      if (!isQueueOpen) {
        // The queue could not be read, but nothing suggests that one exists. So writes may go on,
        // and the read is tried again later.
        await sleep(REOPEN_PAUSE_MS, undefined, { signal })
        continue
      }
      // Wait until this gateway is shut out, and then read again. That can happen without a
      // takeover too, if a request of the previous gateway reaches the members late.
      do await sleep(RETRY_MS, undefined, { signal })
      while (this.#context.service(QueueCopies).isOpen)
      this.#isRecovered = false
      this.#notifyChange()
    }
  }

  #copyIds(): number[] {
    return [...this.#entries].map(({ copyId }) => copyId)
  }

  /**
   * Enters the recovered copies, except those that were in memory before the read or are now. While
   * the read ran, a message may have been applied and left, or `add` may have entered one.
   */
  #enterNewCopies(copies: readonly QueuedCopy[], idsBeforeRead: readonly number[]): void {
    const enteredIds = new Set([...idsBeforeRead, ...this.#copyIds()])
    for (const { content, number: copyId } of copies)
      if (!enteredIds.has(copyId)) this.#addEntry(decodeQueued(content), copyId, content.length)
  }

  /** Waits until the messages that are queued for these patients so far have been applied. */
  async #awaitQueued(name: NamePatients): Promise<void> {
    const reason = 'earlier HL7 v2 messages must be charted first'
    await this.#waitUntil(() => this.#isRecovered, reason)
    if (this.#entries.size === 0) return
    const lastPlace = this.#lastPlace
    const keys = await findKeys(this.#context, await name())
    const areEarlierSorted = (): boolean => {
      const [oldestUnsorted] = this.#unsorted
      return oldestUnsorted === undefined || oldestUnsorted.place > lastPlace
    }
    await this.#waitUntil(areEarlierSorted, reason)
    const earlier = this.#lanes.prioritize(keys, lastPlace)
    await this.#waitUntil(() => !earlier.some((entry) => this.#entries.has(entry)), reason)
  }

  #isFull(): boolean {
    return (
      this.#capacityInUse.messages >= QUEUED_MAX.messages ||
      this.#capacityInUse.bytes >= QUEUED_MAX.bytes
    )
  }

  #countUsage(messages: number, bytes: number): void {
    this.#capacityInUse.messages += messages
    this.#capacityInUse.bytes += bytes
  }

  #addEntry(message: QueuedMessage, copyId: number, size: number): void {
    this.#lastPlace++
    const entry = { ...message, copyId, size, place: this.#lastPlace }
    this.#countUsage(1, size)
    this.#entries.add(entry)
    this.#unsorted.push(entry)
  }

  /** Starts whatever can start now. */
  #startPendingWork(): void {
    const context = this.#context
    this.#notifyChange()
    if (context.signal.aborted) return
    if (!this.#isSorting) {
      this.#lanes.prune()
      if (this.#unsorted.length > 0) context.spawn('sorting queued messages', () => this.#sort())
    }
    while (this.#runningBatches < LANES_AT_ONCE) {
      const batch = this.#lanes.take(batchLength)
      if (batch === undefined) return
      context.spawn('applying queued messages', () => this.#run(batch))
    }
  }

  /** Looks up the accounts of the oldest unsorted messages, and puts each message into its lane. */
  async #sort(): Promise<void> {
    this.#isSorting = true
    const sorted = this.#unsorted.slice(0, SORTED_AT_ONCE).map((entry) => {
      const identities = entry.envelope.patients.map(({ all }) => toIdentity(all))
      return { entry, identities, keys: identities.flatMap(numberKeys) }
    })
    // An identifier that has a lane has brought its accounts there already, so only the others are
    // looked up. Messages with the same identifiers share the lookup of the first.
    const needLookup = sorted.filter(({ keys }) => !keys.every((key) => this.#lanes.has(key)))
    const byIdentifiers = Map.groupBy(needLookup, ({ keys }) => keys.join())
    const lookupLeaders = [...byIdentifiers.values()].map((same) => same[0]!)
    const accounts = new Map<Entry, string[]>()
    const failureToken = {}
    await forEachBounded(lookupLeaders, LOOKUPS_AT_ONCE, async ({ entry, identities }) => {
      const lookUp = (): Promise<string[]> => this.#findAccounts(identities, failureToken)
      accounts.set(entry, await this.#retryUntilDone(lookUp))
    })
    for (const { entry, keys } of sorted)
      this.#lanes.add(entry, [...keys, ...(accounts.get(entry) ?? [])])
    this.#unsorted.splice(0, sorted.length)
    this.#isSorting = false
    this.#startPendingWork()
  }

  /**
   * Finds the accounts of a message's patients. `failureToken` is compared only by identity: the
   * lookups that pass the same one share one allowance of `LOOKUP_MS_MAX` for failing.
   */
  async #findAccounts(
    identities: readonly PatientIdentity[],
    failureToken: object,
  ): Promise<string[]> {
    const context = this.#context
    const found = await Promise.allSettled(identities.map((each) => findOwners(context, each)))
    const failed = found.filter((each) => each.status === 'rejected')
    if (failed.length > 0) {
      // One patient's lasting fault must stop no other, so her message is then sorted under
      // `UNKNOWN_ACCOUNT`. The fault shows again when the message is applied.
      const isLasting = await context.service(Faults).hasLasted(failureToken, LOOKUP_MS_MAX)
      if (!isLasting) for (const { reason } of failed) throwIfOutage(context, reason)
    }
    return found.flatMap((each) =>
      each.status === 'fulfilled' ? each.value.merged : UNKNOWN_ACCOUNT,
    )
  }

  /** Applies a batch, destroys the copies of its finished messages, and lets its lane go on. */
  async #run(batch: readonly Entry[]): Promise<void> {
    const context = this.#context
    const first = batch[0]!
    this.#runningBatches++
    const [applied] = await Promise.allSettled([context.service(BatchApplier).apply(batch)])
    // Pausing and destroying copies do not count against `LANES_AT_ONCE`, so another lane may
    // start.
    this.#runningBatches--
    const finishedEntries = applied.status === 'fulfilled' ? batch.slice(0, applied.value) : []
    if (applied.status === 'rejected') await this.#pauseAfter(first, applied.reason)
    else {
      this.#startPendingWork()
      const copyIds = finishedEntries.map(({ copyId }) => copyId)
      // Wait only for the own node, so that the patient's feed goes on while other members are
      // away. Their copies are destroyed later.
      await this.#retryUntilDone(async () => {
        if (await context.service(QueueCopies).destroy(copyIds)) return
        const message = "the institution's node has not recorded that queued messages are charted"
        throw new Refusal(503, 'GATEWAY_UNAVAILABLE', message)
      })
    }
    for (const entry of finishedEntries) {
      this.#entries.delete(entry)
      this.#failures.delete(entry)
      this.#countUsage(-1, -entry.size)
    }
    this.#lanes.finish(batch, finishedEntries.length)
    this.#startPendingWork()
  }

  /** Repeats a step until it succeeds. It throws only when the gateway stops. */
  async #retryUntilDone<T>(step: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        const result = await step()
        this.#failures.delete(step)
        return result
      } catch (error) {
        await this.#pauseAfter(step, error)
      }
    }
  }

  /** Notes why a step has failed, for `status`, and waits before its next attempt. */
  async #pauseAfter(step: object, error: unknown): Promise<void> {
    const { logger, signal } = this.#context
    signal.throwIfAborted()
    const { code, message } = refusalOf(error, logger)
    if (this.#failures.size === 0) logger.warn({ code }, 'the queue of messages must wait')
    this.#failures.set(step, message)
    await sleep(RETRY_MS, undefined, { signal })
  }

  /** Waits for a condition, and throws 503 with `reason` if it does not come true in time. */
  async #waitUntil(isMet: () => boolean, reason: string): Promise<void> {
    if (isMet()) return
    const { promise, resolve } = Promise.withResolvers<boolean>()
    const check = (): void => {
      if (this.#context.signal.aborted) resolve(false)
      else if (isMet()) resolve(true)
    }
    const timer = setTimeout(resolve, WAIT_MS_MAX, false)
    this.#waiters.add(check)
    check()
    const wasMet = await promise
    clearTimeout(timer)
    this.#waiters.delete(check)
    if (wasMet) return
    const [cause = 'try again'] = this.#failures.values()
    throw new Refusal(503, 'GATEWAY_UNAVAILABLE', `${reason}; ${cause}`)
  }

  /** Updates the gauges, and wakes the callers that wait for a change. */
  #notifyChange(): void {
    const [oldest] = this.#entries
    this.#metrics.queued.set(this.#entries.size)
    this.#metrics.oldest.set(oldest ? (Date.now() - oldest.envelope.receivedMs) / 1000 : 0)
    this.#metrics.blocked.set(Number(!this.#isRecovered))
    for (const check of this.#waiters) check()
  }
}

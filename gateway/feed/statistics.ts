/**
 * What each sender has sent. It is counted in memory, and saved now and then.
 *
 * A tally is the figures of one sender. A position is the place in a message that a warning is
 * about. A warning is late if it arises only when a queued message is applied, after its
 * acknowledgement.
 */
import type { FeedSender, MessageHeading } from '../../client/portal/feed.ts'
import { readHeader } from '../../interop/hl7v2/ack.ts'
import { senderOf } from '../../interop/senders.ts'
import { errorCode } from '../../primitives/error.ts'
import { noMetrics, type MetricsRegister } from '../../primitives/ports.ts'
import type { Grant } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { createFeedMetrics } from './metrics.ts'
import { NOTICES } from './notices.ts'
import { findOldestOverdue, ReviewQueue } from './review-queue.ts'

const MINUTE_MS = 60_000
const HOUR_MINUTES = 60
const PAUSE_MS = 30_000
/** The most characters that are kept of a header's fields. */
const LENGTH_MAX = { type: 20, controlId: 199 } as const
/** Further senders without settings count as one. */
const SENDERS_MAX = 200
const OTHER = 'other'
/** Further positions of one sender count under their warning's code. */
const POSITIONS_MAX = 30
/** The warnings that are not tallied, because the review queue shows their messages. */
const REVIEW_CODES = ['MESSAGE_HELD', 'MESSAGE_SETTLED']
/** Even an early acknowledgement has these, because they follow from the conversion. */
const EARLY_CODES = ['MESSAGE_NOT_CHARTED', 'MESSAGE_PARTLY_CHARTED']
const LATE_CODES = Object.keys(NOTICES).filter((code) => !EARLY_CODES.includes(code))

type Counts = Record<string, FeedSender['errors'][string]>

interface Tally {
  /** When the gateway first knew of the sender, which may never have sent anything. */
  readonly sinceMs: number
  last?: NonNullable<FeedSender['last']>
  /** Pairs of a minute since 1970 and its messages, newest first. */
  minutes: [minute: number, count: number][]
  errors: Counts
  notCharted?: Counts
}

type WarningOrFailure =
  | { readonly code: string; readonly positions?: readonly string[] }
  | undefined

/**
 * Returns the counts with one more for each position of a warning. It counts under its code instead
 * if it has no positions, or if there is no room for another.
 */
function withCounted(
  counts: Counts | undefined,
  { code, positions = [code] }: NonNullable<WarningOrFailure>,
  atMs: number,
): Counts {
  const result = { ...counts }
  const roomCount = POSITIONS_MAX - Object.keys(result).length
  const keys = positions.map((position, index) => {
    const hasOwnCount = position in result || index < roomCount
    return hasOwnCount ? position : code
  })
  for (const key of new Set(keys)) result[key] = { count: (result[key]?.count ?? 0) + 1, atMs }
  return result
}

/** Returns the counts of the last 60 active minutes, with one more message at `atMs`. */
function withMessageAt(minutes: Tally['minutes'], atMs: number): Tally['minutes'] {
  const minute = Math.floor(atMs / MINUTE_MS)
  const [newestMinute, count = 0] = minutes[0] ?? []
  if (newestMinute === minute) return minutes.with(0, [minute, count + 1])
  return [[minute, 1], ...minutes.slice(0, HOUR_MINUTES - 1)]
}

/** Reads a message's sender, type and control id. Never throws, however broken the message is. */
export function identifyMessage(
  { institution }: GatewayContext,
  { profile }: Grant,
  bytes: Uint8Array,
) {
  const client = profile.kind === 'service' ? profile.id.replace(/^client /, '') : undefined
  const header = readHeader(bytes)
  const origin = {
    application: header?.sendingApplication,
    facility: header?.sendingFacility,
    client,
  }
  const heading: MessageHeading = {
    sender: senderOf(institution.senders, origin).name,
    type: header ? `${header.type}^${header.event}`.slice(0, LENGTH_MAX.type) : 'document',
    controlId: header?.controlId.slice(0, LENGTH_MAX.controlId) ?? '',
  }
  return { bytes, client, heading }
}

export class SenderStatistics {
  readonly #context: GatewayContext
  readonly #tallies = new Map<string, Tally>()
  /** For how many minutes each configured sender may be silent. */
  readonly #silenceMinutesMax = new Map<string, number>()
  #metrics = createFeedMetrics(noMetrics)
  #hasUnsavedChanges = false

  constructor(context: GatewayContext) {
    this.#context = context
    for (const each of context.institution.senders ?? []) {
      // An entry that names nothing stands for all remaining senders.
      const { name } = senderOf([each], { application: OTHER, ...each })
      this.#silenceMinutesMax.set(name, each.silentAfterMinutes ?? Infinity)
    }
  }

  /** Loads the saved tallies, and registers the metrics. */
  async start(register: MetricsRegister, nowMs = Date.now()): Promise<void> {
    this.#metrics = createFeedMetrics(register)
    const store = await this.#store()
    const saved = await store.get('all').catch((error: unknown) => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      this.#context.logger.warn({}, "the senders' statistics are damaged, and start anew")
    })
    for (const [name, tally] of saved ?? []) this.#tallies.set(name, tally)
    for (const name of this.#silenceMinutesMax.keys()) this.#tallyToUpdate(name, nowMs)
    // A series must exist at 0 for Prometheus to see its first increase.
    for (const sender of [OTHER, ...this.#silenceMinutesMax.keys()])
      for (const code of LATE_CODES) this.#metrics.late.inc({ sender, code }, 0)
    this.#metrics.silent.set(0, { sender: OTHER })
    this.#context.service(ReviewQueue).onSize = (size) => this.#metrics.held.set(size)
  }

  /** Counts a message as it is answered, with its failure or warning. */
  count(
    { sender, type }: MessageHeading,
    { failure, warning }: { failure?: WarningOrFailure; warning?: WarningOrFailure },
    atMs = Date.now(),
  ): void {
    const { label, names } = this.#namesOf(sender)
    for (const name of names) {
      const tally = this.#tallyToUpdate(name, atMs)
      tally.last = { atMs, type }
      tally.minutes = withMessageAt(tally.minutes, atMs)
      if (failure) tally.errors = withCounted(tally.errors, failure, atMs)
      if (warning && !REVIEW_CODES.includes(warning.code))
        tally.notCharted = withCounted(tally.notCharted, warning, atMs)
    }
    const outcome = (failure ?? warning)?.code ?? 'stored'
    this.#metrics.messages.inc({ sender: label, outcome })
  }

  /** Counts the warning of a queued message, which was itself counted at its acknowledgement. */
  countLate(
    { sender }: MessageHeading,
    warning: NonNullable<WarningOrFailure>,
    atMs = Date.now(),
  ): void {
    if (!LATE_CODES.includes(warning.code)) return
    const { label, names } = this.#namesOf(sender)
    this.#metrics.late.inc({ sender: label, code: warning.code })
    if (REVIEW_CODES.includes(warning.code)) return
    for (const name of names) {
      const tally = this.#tallyToUpdate(name, atMs)
      tally.notCharted = withCounted(tally.notCharted, warning, atMs)
    }
  }

  list(nowMs = Date.now()): FeedSender[] {
    const held = Map.groupBy(
      this.#context.service(ReviewQueue).held,
      ({ heading }) => heading.sender,
    )
    const fromMinute = nowMs / MINUTE_MS - HOUR_MINUTES
    return [...this.#tallies].map(([name, { sinceMs, minutes, ...shown }]) => {
      const recent = minutes.filter(([minute]) => minute > fromMinute)
      // A sender that has sent nothing is silent since the gateway first knew of it.
      const silentMs = nowMs - (shown.last?.atMs ?? sinceMs)
      return {
        name,
        ...shown,
        lastHour: recent.reduce((sum, [, count]) => sum + count, 0),
        held: held.get(name)?.length ?? 0,
        isSilent: silentMs > MINUTE_MS * (this.#silenceMinutesMax.get(name) ?? Infinity),
      }
    })
  }

  /** Sets the gauges, and saves what has changed. */
  async publish(nowMs = Date.now()): Promise<void> {
    const metrics = this.#metrics
    const { held } = this.#context.service(ReviewQueue)
    for (const { name: sender, last, isSilent } of this.list(nowMs)) {
      if (!this.#silenceMinutesMax.has(sender)) continue
      metrics.last.set((last?.atMs ?? 0) / 1000, { sender })
      metrics.silent.set(Number(isSilent), { sender })
    }
    metrics.held.set(held.length)
    const oldestOverdue = findOldestOverdue(held)
    const overdueMs = oldestOverdue === undefined ? 0 : nowMs - oldestOverdue.atMs
    metrics.oldest.set(overdueMs / 1000)
    if (!this.#hasUnsavedChanges) return
    this.#hasUnsavedChanges = false
    await (await this.#store()).put('all', [...this.#tallies])
  }

  /** A sender's label in metrics, and the tallies that count its messages. */
  #namesOf(sender: string): { label: string; names: Set<string> } {
    const hasRoom = this.#tallies.has(sender) || this.#tallies.size < SENDERS_MAX
    const label = this.#silenceMinutesMax.has(sender) ? sender : OTHER
    const names = new Set([hasRoom ? sender : OTHER])
    // If the settings have an entry for all remaining senders, it counts their messages too.
    if (this.#silenceMinutesMax.has(label)) names.add(label)
    return { label, names }
  }

  /** Gets or creates a sender's tally, and notes that the tallies must be saved. */
  #tallyToUpdate(name: string, sinceMs: number): Tally {
    this.#hasUnsavedChanges = true
    if (!this.#tallies.has(name)) this.#tallies.set(name, { sinceMs, minutes: [], errors: {} })
    return this.#tallies.get(name)!
  }

  #store() {
    return this.#context.store<[string, Tally][]>('senders', {
      ...NO_PATIENTS,
      bytesMax: 8 * 1024 * 1024,
    })
  }
}

/** Starts the feed's background work. Returns the function that saves the figures a last time. */
export async function watchFeed(
  context: GatewayContext,
  register: MetricsRegister,
): Promise<() => Promise<void>> {
  const statistics = context.service(SenderStatistics)
  const queue = context.service(ReviewQueue)
  await statistics.start(register)
  context.every("senders' statistics", PAUSE_MS, () => statistics.publish())
  context.every('the review queue', PAUSE_MS, () => queue.sweep())
  return async () => (context.term?.signal.aborted ? undefined : statistics.publish())
}

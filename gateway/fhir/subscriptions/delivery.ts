/** Delivers the notifications of one subscription: in order, at least once, with back-off. */
import { retry } from '../../../primitives/async/retry.ts'
import { callerOf, type Caller } from '../../auth/caller.ts'
import { Tokens } from '../../auth/tokens.ts'
import type { GatewayContext } from '../../core/context.ts'
import { forbidden, refusalOf } from '../../core/refusal.ts'
import { noticeUrl, type Notice } from '../copies/notices.ts'
import { ServedCopies } from '../copies/served-copies.ts'
import { copiesAmong } from '../read/copy.ts'
import { permittedVersions, versionKey } from '../readable.ts'
import { ChartChanges } from './changes.ts'
import {
  deletionsAfter,
  permittedChanges,
  readMatches,
  watchedCharts,
  type Change,
} from './matches.ts'
import { send, sendDeletion } from './send.ts'
import { authorize, type Authorized, type Subscription } from './subscription.ts'

const PAUSE_MS = { first: 500, max: 60_000 } as const
const FAILING_MS_MAX = 24 * 3_600_000
/**
 * How long a check of the subscriber's permission is reused. Checking a large chart before each of
 * many notifications would cost more than sending them.
 */
const PERMISSION_AGE_MS_MAX = 250

export class Delivery {
  readonly #context: GatewayContext
  readonly #save: (subscription: Subscription) => Promise<void>
  readonly #signal: AbortSignal
  #subscription: Subscription

  constructor(
    context: GatewayContext,
    subscription: Subscription,
    save: (subscription: Subscription) => Promise<void>,
    signal: AbortSignal,
  ) {
    this.#context = context
    this.#subscription = subscription
    this.#save = save
    this.#signal = signal
  }

  /** Follows the ledger and delivers, until `signal` aborts or the status has become `error`. */
  async run(): Promise<void> {
    const context = this.#context
    try {
      const authorized = await this.#withRetries(async () =>
        authorize(context, await this.#caller(), this.#subscription),
      )
      await this.#reportErasedPatients(authorized)
      if (this.#subscription.endMs <= Date.now()) return
      let { cursor } = this.#subscription
      for (;;) {
        const { height, changes } = await this.#withRetries(() =>
          this.#nextChanges(authorized, cursor),
        )
        for (const [at, change] of changes.entries()) {
          // Only a notice of a deletion has `isGone`.
          if ('isGone' in change) await this.#deliverDeletion(authorized, change)
          else await this.#deliver(authorized, change)
          const isLastOfBlock = changes[at + 1]?.height !== change.height
          if (isLastOfBlock)
            await this.#withRetries(() =>
              this.#update({ cursor: change.height, failure: undefined }),
            )
        }
        if (this.#subscription.failure) await this.#update({ failure: undefined })
        cursor = height
      }
    } catch (error) {
      const isExpectedEnd = this.#signal.aborted || this.#subscription.status === 'error'
      if (!isExpectedEnd) throw error
    }
  }

  /** Waits for blocks after `cursor`, and lists their changes and deletions, oldest first. */
  async #nextChanges(
    authorized: Authorized,
    cursor: number,
  ): Promise<{ readonly height: number; readonly changes: (Change | Notice)[] }> {
    const context = this.#context
    const changed = await context.service(ChartChanges).after(cursor, this.#signal)
    const caller = await this.#caller()
    const watched = await watchedCharts(context, caller, authorized, changed)
    const deleted = await deletionsAfter(context, caller, authorized.query.type, watched, cursor)
    const stored = await permittedChanges(context, caller, watched, cursor)
    const changes = [...deleted, ...stored].sort((a, b) => a.height - b.height)
    return { height: changed.height, changes }
  }

  /** Sends the deletions that are still due for patients whom an erasure took out of the criteria. */
  async #reportErasedPatients(authorized: Authorized): Promise<void> {
    const { erased, cursor } = this.#subscription
    if (erased === undefined) return
    const charts = { subjects: [...erased.accounts], height: Infinity }
    const notices = await this.#withRetries(async () =>
      deletionsAfter(this.#context, await this.#caller(), authorized.query.type, charts, cursor),
    )
    for (const notice of notices) await this.#deliverDeletion(authorized, notice)
    // With `isLast`, the criteria can match nobody any more, so the subscription ends now.
    await this.#update({ erased: undefined, ...(erased.isLast && { endMs: Date.now() }) })
  }

  #deliverDeletion({ url }: Authorized, notice: Notice): Promise<void> {
    return this.#withRetries(async () => {
      // A client that has been shut out meanwhile gets nothing more.
      await this.#caller()
      const { logger } = this.#context
      this.#requireLease()
      const isAccepted = await sendDeletion(
        url,
        this.#subscription,
        noticeUrl(notice),
        this.#signal,
      )
      if (!isAccepted)
        logger.warn({ subscription: this.#subscription.id }, 'an endpoint has declined a deletion')
      if (this.#subscription.failure) await this.#update({ failure: undefined })
    })
  }

  /**
   * Reads the matches of one change, and sends each. The resources wait in memory only. A retry
   * checks the permission again, but does not read.
   */
  async #deliver({ query, url }: Authorized, change: Change): Promise<void> {
    let lastCheck = { versions: new Set<string>(), atMs: -Infinity }
    /** The versions that the subscriber may read, from a check that is recent enough. */
    const recentlyPermitted = async (): Promise<ReadonlySet<string>> => {
      const atMs = performance.now()
      if (atMs - lastCheck.atMs > PERMISSION_AGE_MS_MAX) {
        const caller = await this.#caller()
        const { subject, height } = change
        const versions = await permittedVersions(this.#context, caller, subject, height - 1)
        lastCheck = { versions, atMs }
      }
      return lastCheck.versions
    }
    const matches = await this.#withRetries(async () =>
      (await recentlyPermitted()).size === 0
        ? []
        : readMatches(this.#context, await this.#caller(), query, change),
    )
    // A delivery that seems to fail may still arrive, so the copies are noted before the first.
    if (this.#subscription.payload !== undefined)
      await this.#withRetries(() =>
        this.#context.service(ServedCopies).note(this.#subscription, copiesAmong(matches)),
      )
    // The reading may have opened a newer version than the check saw, so force a new check.
    lastCheck.atMs = -Infinity
    for (const served of matches) {
      await this.#withRetries(async () => {
        if (!(await recentlyPermitted()).has(versionKey(served.record, served.version))) return
        this.#requireLease()
        await send(url, this.#subscription, served, this.#signal)
        if (this.#subscription.failure) await this.#update({ failure: undefined })
      })
    }
  }

  /** Throws if this gateway has lost its lease, so that another may have taken over. */
  #requireLease(): void {
    this.#context.term?.require()
  }

  /** Authenticates the subscriber again, under its client's current registration. */
  async #caller(): Promise<Caller> {
    const grant = this.#context.service(Tokens).renewGrant(this.#subscription.grant)
    if (grant === undefined) throw forbidden('the client is no longer registered')
    const caller = await callerOf(this.#context, grant)
    if (!caller.scopes.allows('Subscription', 'c') && !caller.scopes.allows('Subscription', 'u'))
      throw forbidden('the client no longer has a scope to write subscriptions')
    return caller
  }

  /** Repeats `task` until it succeeds. Gives up after a day, or at once if repeating cannot help. */
  async #withRetries<T>(task: () => Promise<T>): Promise<T> {
    this.#signal.throwIfAborted()
    return retry(task, {
      when: (error) => this.#recordFailure(error),
      pauseMs: (attempt) => Math.min(PAUSE_MS.first * 2 ** (attempt - 1), PAUSE_MS.max),
      signal: this.#signal,
    })
  }

  /** Notes a failure in the subscription, and returns whether to try again. */
  async #recordFailure(error: unknown): Promise<boolean> {
    this.#signal.throwIfAborted()
    const { status, code, message } = refusalOf(error, this.#context.logger)
    const { id, failure: before } = this.#subscription
    const failure = { message, sinceMs: before?.sinceMs ?? Date.now() }
    const isPermanent = status < 500
    const hasFailedTooLong = Date.now() - failure.sinceMs >= FAILING_MS_MAX
    if (isPermanent || hasFailedTooLong) {
      this.#context.logger.warn({ subscription: id, code }, 'a subscription has stopped')
      await this.#update({ status: 'error', failure })
      return false
    }
    if (before?.message !== message) await this.#update({ failure })
    return true
  }

  async #update(change: Partial<Subscription>): Promise<void> {
    const changed = { ...this.#subscription, ...change }
    await this.#save(changed)
    this.#subscription = changed
  }
}

/**
 * Follows the ledger's erasures for a custodian: destroys its keys, and brings its own and the
 * nodes' confirmations to the ledger. Each erasure is proven first, so a Byzantine node can delay
 * one but cannot invent one.
 *
 * 1. `applyNew` proves a batch, destroys its keys and what else is kept of it, and moves the
 *    cursor. The cursor moves last, so a crash only causes a repeat. If a recovery of the chain has
 *    replaced the end of the list, it starts again from the first erasure.
 * 2. `confirm` sends the confirmations. It comes back to an erasure while a voter's is missing.
 *
 * The custodian confirms an erasure only when the originals and files that go with it are erased
 * too. So the ledger itself shows which of that work is left, even to a recovered custodian.
 *
 * Call `open` before the background tasks run. The data folder may be an old copy that still has
 * erased keys. Callers must therefore await `applied` before anything leaves it.
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { collectConfirmations } from '../../client/packs/erasure-receipts.ts'
import type { RequestOptions } from '../../client/transports/transport.ts'
import { Changes } from '../../host/changes.ts'
import { CLEANUP_SCHEDULE, type Task } from '../../host/tasks.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { COPY_KEY_PREFIX } from '../../primitives/calls/charts/chart-log.ts'
import type { ErasureScope } from '../../primitives/calls/erasures.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { ErasureCursor } from '../../storage/erasure-cursor.ts'
import { destroyAbandoned, destroyErased } from './destroy-keys.ts'
import type { DestroyParts } from './destroy-keys.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { listedAt, proveErasures, createProvenState } from './proven-erasures.ts'
import type { ProvenErasure, ProvenState } from './proven-erasures.ts'

const CALL_MS = 10_000
/** Erasures that are applied together. */
const BATCH = 64
/** The wait between attempts to confirm doubles up to this. */
const CONFIRM_WAIT_MS_MAX = 60_000

/** Whether the erasure covers only backup copies, to which no other record is linked. */
export const erasesOnlyCopies = ({ all, records }: ErasureScope): boolean =>
  !all && records.every((id) => equalBytes(id.subarray(0, COPY_KEY_PREFIX.length), COPY_KEY_PREFIX))

export interface ErasureFollowerOptions {
  readonly directory: string
  readonly member: number
  readonly pollMs: number
}

export interface ErasureFollowerParts {
  /** Signs as the institution. */
  readonly client: Client
  readonly keys: CustodianKeys
  readonly logger: Logger
  /** Resolves when no work that began before an erasure can still store keys of this chart. */
  readonly beforeErase?: (erasure: ProvenErasure) => Promise<void>
  /** Destroys what is kept outside `keys`, before the erasures are confirmed. */
  readonly alsoErase?: (erasures: readonly ErasureScope[]) => Promise<void>
  /** Erases what goes with a patient's erased records. */
  readonly eraseLinked?: (subject: Uint8Array) => Promise<void>
  /** Called for each erasure once it is applied. */
  readonly onApplied?: (subject: Uint8Array) => void
  /** Default: proofs from the client's node. */
  readonly state?: ProvenState
  /** Notified when the node may have something new. Without it, the node is polled. */
  readonly changes?: Changes
  readonly signal: AbortSignal
}

export class ErasureFollower {
  readonly background: readonly Task[]
  readonly #options: ErasureFollowerOptions
  readonly #client: Client
  readonly #onApplied: ErasureFollowerParts['onApplied']
  readonly #beforeErase: ErasureFollowerParts['beforeErase']
  readonly #alsoErase: ErasureFollowerParts['alsoErase']
  readonly #eraseLinked: ErasureFollowerParts['eraseLinked']
  readonly #services: DestroyParts
  readonly #cursor: ErasureCursor
  readonly #callOptions: RequestOptions
  /** Notified when erasures have been applied, and so await their confirmation. */
  readonly #appliedBatches = new Changes()
  /**
   * By erasure, once its linked records are erased too: how many erasures of the ledger's list must
   * be applied before it is confirmed, so that the keys of those records are gone as well.
   */
  readonly #countNeededToConfirm = new Map<string, number>()
  #hasCaughtUp = false
  #confirmBackoff = { atMs: 0, waitMs: 0 }

  constructor(options: ErasureFollowerOptions, services: ErasureFollowerParts) {
    const { client, keys, logger, signal, state, changes } = services
    this.#options = options
    this.#client = client
    this.#callOptions = { timeoutMs: CALL_MS, retries: 0, signal }
    this.#onApplied = services.onApplied
    this.#beforeErase = services.beforeErase
    this.#alsoErase = services.alsoErase
    this.#eraseLinked = services.eraseLinked
    this.#services = {
      keys,
      logger,
      signal,
      state: state ?? createProvenState(client, this.#callOptions),
    }
    this.#cursor = new ErasureCursor(join(options.directory, 'erasures'), logger)
    const schedule = { firstMs: 0, intervalMs: options.pollMs, retryMs: options.pollMs }
    this.background = [
      { schedule, failure: 'erasures could not be applied', pass: () => this.applyNew(), changes },
      {
        schedule,
        failure: 'erasures could not be confirmed',
        pass: () => this.#confirmWhenDue(),
        changes: this.#appliedBatches,
        hasWorkLeft: () => this.#cursor.saved.unconfirmed.length > 0,
      },
      {
        schedule: CLEANUP_SCHEDULE,
        failure: 'old keys could not be deleted',
        pass: () => this.#cleanUp(),
      },
    ]
  }

  /** Loads the cursor. Call it once, before the background tasks run. The node need not be up. */
  async open(): Promise<void> {
    await this.#cursor.load()
  }

  /**
   * Resolves once every erasure that was on the ledger at the start is applied. Await it before
   * anything leaves the folder, which may be an old copy. Throws `CUSTODIAN_CATCHING_UP`, which is
   * retryable, after `waitMs` or when the custodian stops.
   */
  async applied(waitMs = Infinity): Promise<void> {
    const deadline = performance.now() + waitMs
    while (!this.#hasCaughtUp) {
      if (this.#services.signal.aborted || performance.now() >= deadline) {
        throw new SteleError({
          code: 'CUSTODIAN_CATCHING_UP',
          message: "the custodian has not applied the ledger's erasures yet; is its node running?",
          retryable: true,
        })
      }
      await sleep(20)
    }
  }

  /** Whether every erasure that the own node has committed is applied. It needs no other node. */
  async hasAppliedLocal(): Promise<boolean> {
    return this.#cursor.endsWith((await this.#readListEnd('local')).last)
  }

  /** Applies the erasures of the ledger's list, up to the end that the node reports. */
  async applyNew(): Promise<void> {
    if (this.#hasCaughtUp) {
      const localEnd = await this.#readListEnd('local')
      if (this.#cursor.endsWith(localEnd.last)) return
    }
    // A node that is behind would hide erasures from an old copy of the folder, so this read is
    // linearizable.
    const end = await this.#readListEnd('linearizable')
    if (!this.#cursor.endsWith(end.last)) {
      await this.#rewindIfReplaced()
      while (this.#cursor.saved.count < end.count) await this.#applyBatch(end.count)
    }
    this.#hasCaughtUp = true
  }

  /** Sends what the ledger lacks of each erasure. One is tried again while a voter is missing. */
  async confirm(): Promise<void> {
    const fullyConfirmed = new Set<string>()
    try {
      for (const id of this.#cursor.saved.unconfirmed) {
        const isComplete = await this.#confirmOne(id)
        if (isComplete) fullyConfirmed.add(toHex(id))
      }
    } finally {
      for (const id of fullyConfirmed) this.#countNeededToConfirm.delete(id)
      if (fullyConfirmed.size > 0) {
        await this.#cursor.update(({ unconfirmed }) => ({
          unconfirmed: unconfirmed.filter((id) => !fullyConfirmed.has(toHex(id))),
        }))
      }
    }
  }

  /** Comes back to erasures of a chart that another member kept when they were applied. */
  async confirmLater(ids: readonly Uint8Array[]): Promise<void> {
    if (ids.length === 0) return
    await this.#cursor.update(({ unconfirmed }) => ({
      unconfirmed: [...new Set([...unconfirmed, ...ids].map(toHex))].map(fromHex),
    }))
    this.#confirmBackoff = { atMs: 0, waitMs: 0 }
    this.#appliedBatches.notify()
  }

  /** Asks the node how many erasures the ledger lists, and for the last one's id. Null if none. */
  async #readListEnd(
    consistency: 'local' | 'linearizable',
  ): Promise<{ count: number; last: Uint8Array | null }> {
    try {
      const end = await this.#client.callSigned(
        'chart_erasures',
        { consistency },
        this.#callOptions,
      )
      return { count: end.count, last: end.last === null ? null : fromHex(end.last) }
    } catch (error) {
      // A node of release 0.1.0 cannot follow a chain that has erasures, so there are none.
      if (errorCode(error) === 'RPC_METHOD_UNKNOWN') return { count: 0, last: null }
      if (errorCode(error) !== 'RPC_UNAUTHENTICATED') throw error
      throw new SteleError({
        code: 'CUSTODIAN_NOT_OPERATOR',
        message: 'the ledger does not name this operator key for this member',
        details: { member: this.#options.member },
        cause: error,
      })
    }
  }

  /** Resets the cursor if a recovery of the chain has discarded the last erasure that was applied. */
  async #rewindIfReplaced(): Promise<void> {
    const { count } = this.#cursor.saved
    if (count === 0) return
    if (this.#cursor.endsWith(await listedAt(this.#services.state.values, count - 1))) return
    this.#countNeededToConfirm.clear()
    await this.#cursor.update(() => ({ count: 0, last: null, unconfirmed: [] }))
  }

  /** Proves and applies the next erasures before list position `end`, and then moves the cursor. */
  async #applyBatch(end: number): Promise<void> {
    const from = this.#cursor.saved.count
    const count = Math.min(end, from + BATCH)
    const erasures = await proveErasures(this.#services.state, from, count)
    for (const erasure of erasures) await this.#beforeErase?.(erasure)
    await destroyErased(this.#services, erasures)
    await this.#alsoErase?.(erasures)
    for (const { subject } of erasures) this.#onApplied?.(subject)
    // No record is linked to a backup copy, so such an erasure may be confirmed at once.
    for (const { id } of erasures.filter(erasesOnlyCopies))
      this.#countNeededToConfirm.set(toHex(id), 0)
    const ids = erasures.map(({ id }) => id)
    await this.#cursor.update(({ unconfirmed }) => ({
      count,
      last: ids.at(-1)!,
      unconfirmed: [...unconfirmed, ...ids],
    }))
    this.#confirmBackoff = { atMs: 0, waitMs: 0 }
    this.#appliedBatches.notify()
    this.#services.logger.info({ count: ids.length }, 'erasures applied')
  }

  /** Runs `confirm` if an erasure is unconfirmed, and doubles the wait before the next attempt. */
  async #confirmWhenDue(): Promise<void> {
    const backoff = this.#confirmBackoff
    if (this.#cursor.saved.unconfirmed.length === 0 || performance.now() < backoff.atMs) return
    try {
      await this.confirm()
    } finally {
      backoff.waitMs = Math.min(
        CONFIRM_WAIT_MS_MAX,
        Math.max(this.#options.pollMs, 2 * backoff.waitMs),
      )
      backoff.atMs = performance.now() + backoff.waitMs
    }
  }

  /** Sends the confirmations that the ledger lacks of one erasure. Returns true when none is left. */
  async #confirmOne(erasure: Uint8Array): Promise<boolean> {
    const { member } = this.#options
    const confirmations = await collectConfirmations(this.#client, erasure, this.#callOptions)
    // Nothing is left to send if this member is not among the custodians that must confirm.
    if (!confirmations.custodians.includes(member)) return true
    const isConfirmed = confirmations.row.custodians.includes(member)
    if (!isConfirmed) {
      const areLinkedGone = await this.#destroyLinked(erasure, confirmations.row.subject)
      if (!areLinkedGone) return false
    }
    if (confirmations.receipts.length > 0 || !isConfirmed) {
      const args = { erasure, own: true, receipts: [...confirmations.receipts] }
      const call = { contract: 'charts', call: 'confirmErasure', args } as const
      await sendAndWait(this.#client, call, { signal: this.#services.signal })
    }
    return confirmations.missing.length === 0
  }

  /**
   * Has the originals and files that go with an erasure erased too. Returns true once this
   * custodian has destroyed the keys of those that are erased without a delay.
   */
  async #destroyLinked(erasure: Uint8Array, subject: Uint8Array): Promise<boolean> {
    const id = toHex(erasure)
    if (!this.#countNeededToConfirm.has(id)) {
      try {
        await this.#eraseLinked?.(subject)
      } catch (error) {
        this.#services.signal.throwIfAborted()
        // One chart must not hold up the confirmations of the others.
        this.#services.logger.warn({ erasure: id, error }, 'linked records are not erased yet')
        return false
      }
      this.#countNeededToConfirm.set(id, (await this.#readListEnd('linearizable')).count)
    }
    return this.#cursor.saved.count >= this.#countNeededToConfirm.get(id)!
  }

  async #cleanUp(): Promise<void> {
    const count = await destroyAbandoned(this.#services, this.#client.nowMs())
    if (count > 0) this.#services.logger.info({ count }, 'keys of unregistered packs were deleted')
  }
}

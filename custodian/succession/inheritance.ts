/**
 * Restores a departed member's charts while the custodian serves, and ends the succession (ADR 0142).
 *
 * - A chart is pending until it is whole. Whatever writes to a chart must leave a pending one alone,
 *   because its labels may be missing.
 * - No patient is enrolled until every inherited identity is known.
 * - An erasure waits for a running restore of its chart, and then destroys what that has stored. A
 *   restore that begins later reads the erasure in the chart's log.
 *
 * No progress is stored. After a start every chart is pending again, and a whole one costs no permit.
 *
 * An estate (`estate.ts`) tracks one departed member's charts. A chart is whole once the folder has
 * all its keys and labels, and damaged if something in it did not open. The nodes release the keys
 * only to the public key that the ledger names for the succession.
 */
import { getBlock } from '../../client/actions/get-head.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { causeOf, resultOf } from '../../client/failed-call.ts'
import { openSuccessions } from '../../contracts/charts/tables.ts'
import { successionWaits } from '../../custodian-api/succession.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { readRecoveryMark } from '../backup/recovery-mark.ts'
import { inspectChart, restoreChart, type RestoreParts } from '../backup/restore-chart.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import type { Succession } from '../backup/custody.ts'
import { loadEstate, type Estate } from './estate.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 1_000, retryMs: 2_000 } as const
/** Each attempt adds to the patient's audit trail, so the wait after a failure doubles. */
const RETRY_MS = { first: 4_000, max: HOUR_MS } as const
const AT_ONCE = 8

export interface InheritanceParts extends Pick<RestoreParts, 'onPack'> {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly successionKeys: (departed: number) => SealKeyPair
  /** Resolves once the folder, which may be an old copy, has caught up with erasures. */
  readonly erasuresApplied: () => Promise<void>
  /** Throws while the folder lacks this member's own patients. */
  readonly mayAnswer: () => Promise<void>
  /** Awaited when keys of a chart are in the folder, while it is still pending. It may be repeated. */
  readonly onChart: (subject: Uint8Array) => Promise<void>
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** Reads a block's time, or returns 0 if the node no longer has the block. */
async function blockTimeMs(client: Client, height: bigint, signal: AbortSignal): Promise<number> {
  try {
    return (await getBlock(client, { height: Number(height) }, { signal })).summary.timeMs
  } catch (error) {
    if (!['RPC_NOT_FOUND', 'BLOCK_PRUNED'].includes(errorCode(error) ?? '')) throw error
    return 0
  }
}

export class Inheritance {
  readonly background: readonly Task[]
  readonly #member: number
  readonly #services: InheritanceParts
  readonly #changes = new Changes()
  readonly #locks = new KeyedLock()
  #estates: readonly Estate[] = []

  constructor({ member }: { readonly member: number }, services: InheritanceParts) {
    this.#member = member
    this.#services = services
    this.background = [
      {
        schedule: SCHEDULE,
        failure: "a departed member's charts could not be restored",
        pass: () => this.#pass(),
        changes: this.#changes,
        hasWorkLeft: () => this.#estates.length > 0,
      },
    ]
  }

  /** Takes the successions that the ledger has open for this member. Calls must not overlap. */
  async follow(open: readonly Succession[]): Promise<void> {
    const { client, signal } = this.#services
    const estates: Estate[] = []
    for (const succession of open) {
      const existingEstate = this.#estates.find(
        (each) => each.succession.departed === succession.departed,
      )
      if (existingEstate !== undefined) existingEstate.succession = succession
      estates.push(existingEstate ?? (await loadEstate(client, succession, signal)))
    }
    this.#estates = estates
    if (estates.length > 0) this.#changes.notify()
  }

  /** What the first unfinished succession waits for, as a sentence for the operator. */
  get status(): string | undefined {
    const estate = this.#estates.find(({ pending }) => pending.size > 0)
    return estate === undefined ? undefined : this.#waitingError(estate).message
  }

  /** Whether this is an inherited chart that is not fully restored yet. */
  isPending(account: Uint8Array): boolean {
    return this.#estates.some(({ pending }) => pending.has(toHex(account)))
  }

  /** Whether this is a pending chart in which something did not open. */
  isDamaged(account: Uint8Array): boolean {
    return this.#estates.some(({ damaged }) => damaged.has(toHex(account)))
  }

  /** Throws `CUSTODIAN_CATCHING_UP` for a pending chart. */
  requireRestored(account: Uint8Array): void {
    const estate = this.#estates.find(({ pending }) => pending.has(toHex(account)))
    if (estate !== undefined) throw this.#waitingError(estate)
  }

  /** Throws `CUSTODIAN_CATCHING_UP` while an inherited patient could be taken for a new one. */
  requireIdentities(): void {
    const estate = this.#estates.find(({ unidentified }) => unidentified.size > 0)
    if (estate !== undefined) throw this.#waitingError(estate)
  }

  /** Resolves when a running restore of this chart has ended. */
  afterRestore(subject: Uint8Array): Promise<void> {
    return this.#locks.run(toHex(subject), async () => {})
  }

  /** Builds the error that tells a caller, or the operator, what the succession waits for. */
  #waitingError({ succession, total, pending, damaged }: Estate): SteleError {
    const { departed, key } = succession
    if (this.#ownKeysIfOnLedger(succession) === undefined) {
      const fault = key === undefined ? 'no key' : "another key than this custodian's"
      const remedy = `stele custody vote-successor --departed ${departed} --successor ${this.#member}`
      return successionWaits(
        departed,
        `the ledger names ${fault} for its charts; run \`${remedy}\``,
      )
    }
    const restored = `${total - pending.size} of ${total} charts are restored`
    if (damaged.size === 0) return successionWaits(departed, restored)
    const remedy =
      'start any node that is down, or run `stele custody losses` and then `stele custody accept-loss`'
    return successionWaits(departed, `${restored}, and ${damaged.size} did not open; ${remedy}`)
  }

  /** This custodian's key pair, if the ledger names it. */
  #ownKeysIfOnLedger({ departed, key }: Succession): SealKeyPair | undefined {
    const ownKeys = this.#services.successionKeys(departed)
    return key !== undefined && equalBytes(key, ownKeys.publicKey) ? ownKeys : undefined
  }

  /** Restores the pending charts, and ends each succession that has none left. */
  async #pass(): Promise<void> {
    for (const estate of this.#estates) {
      if (estate.pending.size > 0) await this.#restoreIfDue(estate)
      if (estate.pending.size === 0 && !estate.isEnded) await this.#endSuccession(estate)
    }
  }

  /**
   * Tries all pending charts, at once if the situation has changed, and otherwise after a growing
   * wait. It records the outcome, and the time of the next try, in `estate`.
   */
  async #restoreIfDue(estate: Estate): Promise<void> {
    const { erasuresApplied, logger } = this.#services
    await erasuresApplied()
    const { retry, succession } = estate
    const situation = await this.#readSituation(succession)
    const isUnchanged = retry?.situation === situation
    if (isUnchanged && performance.now() < retry.atMs) return
    const { departed } = succession
    logger.info({ departed, charts: estate.pending.size }, "restoring a departed member's charts")
    const failedBefore = [...estate.damaged]
    await forEachBounded([...estate.pending], AT_ONCE, (name) => this.#tryRestore(estate, name))
    await this.#giveUpIfAccepted(
      estate,
      failedBefore.filter((name) => estate.damaged.has(name)),
    )
    if (estate.pending.size === 0) return
    const waitMs = isUnchanged ? Math.min(2 * retry.waitMs, RETRY_MS.max) : RETRY_MS.first
    estate.retry = { situation, waitMs, atMs: performance.now() + waitMs }
    logger.error({ obstacle: this.#waitingError(estate).message }, 'a succession cannot finish')
  }

  /**
   * Counts charts that failed twice as restored, once the operator has accepted a loss. No scan
   * finds useless shares or a malformed copy, so the ledger never lists them as lost. A hostile
   * member could otherwise keep its successor from ever enrolling a patient again.
   */
  async #giveUpIfAccepted(estate: Estate, failedAgain: readonly string[]): Promise<void> {
    const { onChart, logger } = this.#services
    if (failedAgain.length === 0 || !(await this.#isLossAccepted(estate.succession))) return
    for (const name of failedAgain) {
      await onChart(fromHex(name))
      estate.markRestored(name)
      logger.error({ account: name }, 'what did not open of an inherited chart is given up')
    }
  }

  /** Whether the operator has accepted a loss since custody passed, and no node may still help. */
  async #isLossAccepted({ departed }: Succession): Promise<boolean> {
    const { client, keys, signal } = this.#services
    const acceptedHeight = await readRecoveryMark(keys.directory)
    // A height of 0 means that the operator has accepted no loss.
    if (acceptedHeight === 'unfinished' || acceptedHeight === 0n) return false
    const { voters, answering, checking } = await client.callSigned(
      'custody_status',
      {},
      { signal },
    )
    if (answering.length < voters.length || checking.length > 0) return false
    const state = remoteState(client, 'final', { signal })
    const sinceMs = await state.read((reader) => reader.get(openSuccessions, departed))
    // `sinceMs` is when custody passed. Without that row, the succession is over.
    if (sinceMs === undefined) return false
    const acceptedMs = await blockTimeMs(client, acceptedHeight, signal)
    return acceptedMs >= sinceMs
  }

  /**
   * Returns a text that changes when a retry may help: a key is named, a node returns, or the
   * operator accepts a loss.
   */
  async #readSituation({ key }: Succession): Promise<string> {
    const { client, keys, signal } = this.#services
    const { answering, checking } = await client.callSigned('custody_status', {}, { signal })
    return [key, answering, checking, await readRecoveryMark(keys.directory)].join(' ')
  }

  /**
   * Tries to restore one chart, and notes a failure in `estate`. Throws only an error that may hit
   * every chart, such as an outage.
   */
  async #tryRestore(estate: Estate, name: string): Promise<void> {
    const { logger, signal } = this.#services
    signal.throwIfAborted()
    if (!this.#estates.includes(estate)) return
    try {
      await this.#locks.run(name, () => this.#restore(estate, name))
    } catch (error) {
      estate.postpone(name)
      if (signal.aborted || (error instanceof SteleError && error.retryable)) throw error
      estate.damaged.add(name)
      // Only the code, since another error's message may quote a record.
      const code = causeOf(error) ?? 'INTERNAL'
      logger.warn({ account: name, code }, 'an inherited chart was not restored')
    }
  }

  /**
   * Restores a chart, and notes how far it got. Without a named key, it can still find that `stele
   * custody recover` has restored the chart.
   */
  async #restore(estate: Estate, name: string): Promise<void> {
    const subject = fromHex(name)
    const recoveryKeys = this.#ownKeysIfOnLedger(estate.succession)
    if (recoveryKeys !== undefined) await restoreChart({ ...this.#services, recoveryKeys }, subject)
    const { isWhole, hasIdentity } = await inspectChart(this.#services, subject)
    if (hasIdentity) {
      await this.#services.onChart(subject)
      estate.unidentified.delete(name)
    }
    if (isWhole) estate.markRestored(name)
    else if (recoveryKeys !== undefined) estate.damaged.add(name)
  }

  /** Ends the succession on the ledger, and marks `estate` as ended. */
  async #endSuccession(estate: Estate): Promise<void> {
    const { client, mayAnswer, logger, signal } = this.#services
    const { departed } = estate.succession
    // A folder without the member's own patients may be the wrong volume, and be replaced. The
    // inherited keys would go with it, so the succession stays open until then.
    await mayAnswer()
    try {
      const call = { contract: 'charts', call: 'endSuccession', args: { departed } } as const
      await sendAndWait(client, call, { signal })
    } catch (error) {
      // An earlier attempt has ended it after all.
      if (resultOf(error) !== 'SUCCESSION_INVALID') throw error
    }
    estate.isEnded = true
    logger.info({ departed, charts: estate.total }, "a departed member's charts are restored")
  }
}

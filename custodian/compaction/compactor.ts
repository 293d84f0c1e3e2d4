/**
 * Compacts the packs that the node offers, completes its own compactions after their delay, and
 * undoes all others. One loop does all three, so a plan that it finds is never work in progress.
 *
 * A compaction copies a chart's small packs into one (`compact.ts`). It is planned, then activated,
 * and in the end completed or undone. It is this custodian's own if its activation has the MAC of
 * the master key, and foreign otherwise. The ledger has one queue of compactions for each enroller,
 * which is the member that enrolled the patients.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { resultOf } from '../../client/failed-call.ts'
import { bytesOf } from '../../client/hex.ts'
import { isSettled as isCompletedOrUndone } from '../../contracts/charts/placement.ts'
import { replaceFile } from '../../host/durable-file.ts'
import type { Task } from '../../host/tasks.ts'
import { equalBytes, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import { isMissing } from '../../storage/disk.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import type { RepairParts } from '../repair/pack-repair.ts'
import { compact, compactionMac } from './compact.ts'
import type { CompactParts } from './compact.ts'
import { dropSomeDealings } from './drop-dealings.ts'
import {
  openCompactions,
  readCompactionQueues,
  settle as completeOrUndo,
} from './open-compactions.ts'
import type { OpenCompaction, Queue } from './open-compactions.ts'

const SCHEDULE = { firstMs: 5_000, intervalMs: 5_000, retryMs: 10_000 } as const
/** The ledger is read this often even if the node reports no change; ms. */
const REVIEW_MS = 60_000

type Options = Pick<CompactParts, 'member' | 'masterKey'> & { readonly directory: string }

interface CompactorServices extends RepairParts {
  /** Whether an inherited chart is still being restored. */
  readonly isPending?: (subject: Uint8Array) => Promise<boolean>
}

/** Reads how many compactions were seen. Undefined without a file, and 0 if it holds no number. */
async function readSeenCount(path: string): Promise<number | undefined> {
  try {
    const text = await readFile(path, 'utf8')
    return /^\d{1,10}\n$/.test(text) ? Number(text) : 0
  } catch (error) {
    if (!isMissing(error)) throw error
    return undefined
  }
}

export class Compactor {
  readonly background: readonly Task[]
  /** How often it has found an activated compaction that it did not make. */
  foreign = 0
  readonly #services: CompactParts & CompactorServices & Options
  /** Enroller → how many of its compactions were looked at. A recovery of the chain outdates it. */
  #checked = { untilMs: 0, counts: new Map<number, number>() }
  #reviewAtMs = 0
  /** The node's count of changes to compactions, as of the last pass. */
  #lastChangeCount = 0

  constructor(options: Options, services: CompactorServices) {
    this.#services = { ...options, ...services }
    const pass = (): Promise<void> => this.pass().catch(rethrowUnlessBeforeUpgrade)
    this.background = [{ schedule: SCHEDULE, failure: 'small packs could not be compacted', pass }]
  }

  /**
   * Reviews the open compactions, and compacts until the node offers nothing more. When there is
   * nothing to do, this is one small request.
   */
  async pass(): Promise<void> {
    const { client, erasuresApplied, logger, signal } = this.#services
    for (;;) {
      if (client.nowMs() >= this.#reviewAtMs) await this.#review()
      const { changes, due: offer } = await client.callSigned(
        'custody_compactable',
        {},
        { signal, retries: 0 },
      )
      if (changes !== this.#lastChangeCount) await this.#review()
      this.#lastChangeCount = changes
      // The node offers nothing if no chart has small packs that are due.
      if (offer === null) return
      await erasuresApplied()
      const subject = bytesOf('subject', offer.subject, 32)
      if (await this.#services.isPending?.(subject)) return
      const moved = await compact(this.#services, subject, offer.positions)
      logger.info({ moved, left: offer.positions.length - moved }, 'small packs were compacted')
      if (moved === 0) return
    }
  }

  /**
   * Undoes foreign compactions, completes its own that are due, drops some dealings of replaced
   * packs, and sets the time of the next review.
   */
  async #review(): Promise<void> {
    const { client, member, signal } = this.#services
    const nowMs = client.nowMs()
    if (nowMs >= this.#checked.untilMs)
      this.#checked = { untilMs: nowMs + HOUR_MS, counts: new Map() }
    const { counts } = this.#checked
    let nextMs = nowMs + REVIEW_MS
    for (const queue of await readCompactionQueues(client, member, { signal })) {
      const first = Math.max(queue.first, counts.get(queue.enroller) ?? 0)
      await this.#detectForeign({ ...queue, first })
      counts.set(queue.enroller, queue.count)
      nextMs = Math.min(nextMs, await this.#completeDue(queue))
      if (await dropSomeDealings(client, queue, { signal })) nextMs = nowMs
    }
    this.#reviewAtMs = nextMs
  }

  /**
   * Looks for compactions that this custodian did not make. A thief of the operator key may already
   * have undone or completed his, so those are read too. A file counts the ones that were seen.
   */
  async #detectForeign(queue: Queue): Promise<void> {
    const { client, directory, signal } = this.#services
    const path = join(directory, `compactions-${queue.enroller}`)
    // Without the file, only unfinished compactions are read. A new folder or a successor has
    // another master key, and would take all earlier compactions for foreign.
    const seenCount = await readSeenCount(path)
    const isInherited = seenCount === undefined && queue.enroller !== this.#services.member
    for await (const each of openCompactions(client, queue, { signal }, seenCount))
      await this.#undoUnlessOwn(each, isInherited)
    if (seenCount !== queue.count)
      await replaceFile(path, `${path}.new`, utf8Bytes(`${queue.count}\n`))
  }

  /**
   * Completes the queue's compactions whose delay has passed. Returns the time at which the next
   * one is due, or Infinity if none is left.
   */
  async #completeDue(queue: Queue): Promise<number> {
    const { client, signal } = this.#services
    for await (const each of openCompactions(client, queue, { signal })) {
      const wasForeign = await this.#undoUnlessOwn(each)
      if (wasForeign) continue
      const dueMs = Number(each.activation!.dueMs)
      if (client.nowMs() < dueMs) return dueMs
      const isCompleted = await this.#tryCompleteOrUndo('completeCompaction', each.pack)
      if (!isCompleted) return dueMs
    }
    return Infinity
  }

  /**
   * Undoes a compaction, unless this custodian has activated it, in which case it returns false.
   * One that another key activated is counted and logged, unless it is a predecessor's.
   */
  async #undoUnlessOwn(stored: OpenCompaction, isInherited = false): Promise<boolean> {
    const { activation, pack, subject, state } = stored
    const { masterKey, logger } = this.#services
    if (activation !== null) {
      const mac = compactionMac(masterKey, { ...stored, ...activation })
      if (equalBytes(mac, activation.mac)) return false
    }
    if (activation !== null && !isInherited) {
      this.foreign++
      logger.error(
        { pack: toHex(pack), account: toHex(subject), state },
        'records were moved without this custodian, which undoes that if it is still active; unless it has a new master key, the operator key may be stolen',
      )
    }
    if (!isCompletedOrUndone(stored)) await this.#tryCompleteOrUndo('undoCompaction', pack)
    return true
  }

  /**
   * Undoes or completes a compaction. False if an operator was first, or block time is a little
   * behind this clock.
   */
  async #tryCompleteOrUndo(
    call: Parameters<typeof completeOrUndo>[1],
    pack: Uint8Array,
  ): Promise<boolean> {
    const { client, signal } = this.#services
    try {
      await completeOrUndo(client, call, pack, { signal })
      return true
    } catch (error) {
      const result = resultOf(error)
      if (result !== 'COMPACTION_STATE_WRONG' && result !== 'COMPACTION_NOT_DUE') throw error
      return false
    }
  }
}

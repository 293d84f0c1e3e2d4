/**
 * Compacts the packs that the node offers, completes its own compactions after their delay, and
 * undoes all others. One loop does all three, so a plan that it finds is never work in progress.
 */
import { resultOf } from '../../client/failed-call.ts'
import { bytesOf } from '../../client/hex.ts'
import { repeat } from '../../host/repeat.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import { unlessBeforeUpgrade } from '../before-upgrade.ts'
import type { RepairParts } from '../pack-repair.ts'
import { compact, compactionMac } from './compact.ts'
import type { CompactParts } from './compact.ts'
import { openCompactions, queuesOf, settle } from './ledger.ts'
import type { OpenCompaction, Queue } from './ledger.ts'

const SCHEDULE = { firstMs: 5_000, intervalMs: 5_000, retryMs: 10_000 } as const
/** The ledger is read this often even if the node reports no change; ms. */
const REVIEW_MS = 60_000

export class Compactor {
  /** How often it has found an active compaction that it did not make. */
  foreign = 0
  readonly #parts: CompactParts & RepairParts
  readonly #stop = new AbortController()
  /** Enroller → how many of its compactions were looked at. A recovery of the chain outdates it. */
  #checked = { untilMs: 0, counts: new Map<number, number>() }
  #reviewAtMs = 0
  #changes = 0
  #running: Promise<void> | undefined

  constructor(options: Pick<CompactParts, 'member' | 'masterKey'>, parts: RepairParts) {
    this.#parts = { ...options, ...parts, signal: this.#stop.signal }
  }

  start(): void {
    const context = { ...this.#parts, failure: 'small packs could not be compacted' }
    this.#running ??= repeat(SCHEDULE, context, () => this.pass().catch(unlessBeforeUpgrade))
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  /** When there is nothing to do, this is one small request. */
  async pass(): Promise<void> {
    const { client, erasuresApplied, logger, signal } = this.#parts
    for (;;) {
      if (client.nowMs() >= this.#reviewAtMs) await this.#review()
      const { changes, due } = await client.callSigned(
        'custody_compactable',
        {},
        { signal, retries: 0 },
      )
      if (changes !== this.#changes) await this.#review()
      this.#changes = changes
      if (due === null) return
      await erasuresApplied()
      const moved = await compact(this.#parts, bytesOf('subject', due.subject, 32), due.positions)
      logger.info({ moved, left: due.positions.length - moved }, 'small packs were compacted')
      if (moved === 0) return
    }
  }

  async #review(): Promise<void> {
    const { client, member, signal } = this.#parts
    const nowMs = client.nowMs()
    if (nowMs >= this.#checked.untilMs)
      this.#checked = { untilMs: nowMs + HOUR_MS, counts: new Map() }
    const { counts } = this.#checked
    let nextMs = nowMs + REVIEW_MS
    for (const queue of await queuesOf(client, member, { signal })) {
      const first = Math.max(queue.first, counts.get(queue.enroller) ?? 0)
      for await (const each of openCompactions(client, { ...queue, first }, { signal }))
        await this.#undoUnlessOwn(each)
      counts.set(queue.enroller, queue.count)
      nextMs = Math.min(nextMs, await this.#completeDue(queue))
    }
    this.#reviewAtMs = nextMs
  }

  /** Returns when the next one is due. */
  async #completeDue(queue: Queue): Promise<number> {
    const { client, signal } = this.#parts
    for await (const each of openCompactions(client, queue, { signal })) {
      if (await this.#undoUnlessOwn(each)) continue
      const dueMs = Number(each.activation!.dueMs)
      if (client.nowMs() < dueMs) return dueMs
      if (!(await this.#settle('completeCompaction', each.pack))) return dueMs
    }
    return Infinity
  }

  /** False for an active compaction of its own. */
  async #undoUnlessOwn({ activation, ...stored }: OpenCompaction): Promise<boolean> {
    const { masterKey, logger } = this.#parts
    if (activation !== null) {
      const mac = compactionMac(masterKey, { ...stored, ...activation })
      if (equalBytes(mac, activation.mac)) return false
      this.foreign++
      logger.error(
        { pack: toHex(stored.pack) },
        'records were moved without this custodian, which undoes that; unless it has a new master key or succeeds another, the operator key may be stolen',
      )
    }
    await this.#settle('undoCompaction', stored.pack)
    return true
  }

  /** False if an operator was first, or block time is a little behind this clock. */
  async #settle(call: Parameters<typeof settle>[1], pack: Uint8Array): Promise<boolean> {
    const { client, signal } = this.#parts
    try {
      await settle(client, call, pack, { signal })
      return true
    } catch (error) {
      const result = resultOf(error)
      if (result !== 'COMPACTION_STATE_WRONG' && result !== 'COMPACTION_NOT_DUE') throw error
      return false
    }
  }
}

/** Decides whether this node's hospital may read its own charts now, and until when (ADR 0197). */
import { outageSwitches } from '../../../contracts/emergency/tables.ts'
import { readerOf, takesPart } from '../../../contracts/index.ts'
import { nodes } from '../../../contracts/membership/tables.ts'
import type { Task } from '../../../host/tasks.ts'
import { OUTAGE_READING_MS } from '../../../primitives/calls/outages.ts'
import type { Logger } from '../../../primitives/ports.ts'
import type { OutageStatus } from '../../../rpc/shapes/outage.ts'
import type { NodeParts } from '../../runtime/node-parts.ts'
import type { Views } from './judge.ts'
import type { LocalRules } from '../../chain/outage-rules.ts'

const LOOK_MS = 1_000
/**
 * An outage is over after so many election timeouts without one, each at least a look long. That is
 * longer than a node needs after its start to notice an outage, so a restart cannot end it.
 */
const HEALTHY_TIMEOUTS = 30
/** A node whose newest final block was this old on arrival is catching up. */
const PAST_MS = 60_000

export type ModeParts = Pick<
  NodeParts,
  'clock' | 'config' | 'detour' | 'executor' | 'outage' | 'ownKeys' | 'store' | 'undo' | 'world'
>

export class OutageMode {
  readonly background: Task
  readonly #parts: ModeParts
  readonly #rules: LocalRules
  readonly #logger: Logger
  #seenHeight: number
  #healthyLooks = 0
  /** Whether this process was in step with the network before the present outage. */
  #wasHealthy = false

  constructor(parts: ModeParts, rules: LocalRules, logger: Logger) {
    this.#parts = parts
    this.#rules = rules
    this.#logger = logger
    this.#seenHeight = parts.store.finalHeight
    const schedule = { firstMs: LOOK_MS, intervalMs: LOOK_MS, retryMs: LOOK_MS }
    this.background = {
      schedule,
      failure: 'an outage could not be noted',
      pass: () => this.#look(),
    }
  }

  /** The member that runs this node, or ran it until its removal. */
  get member(): number | undefined {
    const { config, world } = this.#parts
    return readerOf(world.view()).get(nodes, config.node)?.member
  }

  /** Undefined while the node cannot tell the final state. */
  views(): Views | undefined {
    const { executor, undo, world } = this.#parts
    const final = undo.finalState()
    const committed = world.view()
    return final && { final, committed, newest: executor.tip.layer ?? committed }
  }

  /** Stores the beginning of an outage, if one has just begun. Await it before `status`. */
  async noteOutage(): Promise<void> {
    const found = this.#parts.outage.current
    if (found === undefined) return
    this.#healthyLooks = 0
    if (this.#rules.current?.outage !== null) return
    // A node that has just started, or was catching up, is up to date only as of its last block.
    const sinceMs = Math.min(found.sinceMs, this.#wasHealthy ? Infinity : this.#finalBlockMs)
    await this.#rules.update(() => ({ outage: { sinceMs, untilMs: sinceMs + OUTAGE_READING_MS } }))
    this.#logger.warn({ sinceMs, lacks: found.lacks }, 'an outage has begun')
  }

  /** `isCustodianAway` counts only if nothing else forbids reading. */
  status(isCustodianAway: boolean): OutageStatus {
    const { clock, executor, outage, ownKeys, world } = this.#parts
    const member = this.member ?? 0
    const views = this.views()
    const newest = readerOf(executor.tip.layer ?? world.view())
    const isOn = [newest, readerOf(views?.final ?? world.view())].every(
      (reader) => reader.get(outageSwitches, member)?.on === true,
    )
    const isDown = outage.current !== undefined
    const period = (isDown && this.#rules.current?.outage) || { sinceMs: null, untilMs: null }
    const reading = ((): OutageStatus['reading'] => {
      if (ownKeys.standing === 'removed' || !takesPart(newest, member)) return 'removed'
      if (!isDown) return 'healthy'
      if (!isOn) return 'off'
      if (period.untilMs !== null && clock.nowMs() >= period.untilMs) return 'expired'
      return period.untilMs === null || !views || isCustodianAway ? 'unavailable' : 'open'
    })()
    return { member, isOn, ...period, reading }
  }

  /** Infinite before the first block, when there is nothing to read. */
  get #finalBlockMs(): number {
    const { store } = this.#parts
    return Number(store.block(store.finalHeight)?.header.timeMs ?? Infinity)
  }

  async #look(): Promise<void> {
    const { clock, config, detour, outage, store } = this.#parts
    const hasGrown = store.finalHeight > this.#seenHeight
    this.#seenHeight = store.finalHeight
    if (hasGrown && this.#finalBlockMs < clock.nowMs() - PAST_MS) {
      this.#wasHealthy = false
      this.#healthyLooks = 0
    }
    if (outage.current !== undefined) return this.noteOutage()
    if (!detour.isStale) this.#healthyLooks++
    const timeoutMs = Math.max(LOOK_MS, config.consensus.tickMs * config.consensus.electionTicks)
    if (this.#healthyLooks * LOOK_MS < HEALTHY_TIMEOUTS * timeoutMs) return
    this.#wasHealthy = true
    if (!this.#rules.current?.outage) return
    await this.#rules.update(() => ({ outage: null, emergencies: [] }))
    this.#logger.info({}, 'the outage has ended')
  }
}

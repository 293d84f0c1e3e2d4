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
import type { LocalRules } from './local-rules.ts'

const LOOK_MS = 1_000
/**
 * An outage is over after so many looks without one, and a shorter break does not begin a new one.
 * That is longer than a node needs after its start to notice an outage, so a restart cannot end it.
 */
const HEALTHY_LOOKS = 30

export type ModeParts = Pick<
  NodeParts,
  'clock' | 'config' | 'executor' | 'outage' | 'ownKeys' | 'store' | 'undo' | 'world'
>

export class OutageMode {
  readonly background: Task
  readonly #parts: ModeParts
  readonly #rules: LocalRules
  readonly #logger: Logger
  readonly #heightAtStart: number
  #healthyLooks = 0
  /** Whether this process has ever been in step with the network. */
  #wasHealthy = false

  constructor(parts: ModeParts, rules: LocalRules, logger: Logger) {
    this.#parts = parts
    this.#rules = rules
    this.#logger = logger
    this.#heightAtStart = parts.store.finalHeight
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
    const { outage, store } = this.#parts
    const found = outage.current
    if (found === undefined) return
    this.#healthyLooks = 0
    if (this.#rules.current?.outage !== null) return
    // A node that was started in the outage knows only that it had the network at its last block.
    const lastBlockMs = Number(store.block(store.finalHeight)?.header.timeMs ?? found.sinceMs)
    const wasInStep = this.#wasHealthy || store.finalHeight > this.#heightAtStart
    const sinceMs = wasInStep ? found.sinceMs : Math.min(found.sinceMs, lastBlockMs)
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

  async #look(): Promise<void> {
    if (this.#parts.outage.current !== undefined) return this.noteOutage()
    if (++this.#healthyLooks < HEALTHY_LOOKS) return
    this.#wasHealthy = true
    if (!this.#rules.current?.outage) return
    await this.#rules.update(() => ({ outage: null }))
    this.#logger.info({}, 'the outage has ended')
  }
}

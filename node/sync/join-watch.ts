import type { SteleError } from '../../primitives/error.ts'
import { chooseSnapshot } from './snapshot-offers.ts'
import type { OfferPorts } from './snapshot-offers.ts'

/** The first looks come as soon as peers have connected, and the ones that connect with them; later ones are for a node that fell behind, and cost the others a list of heights. */
const SETTLE_MS = 100
const FIRST_MS = 1_000
const INTERVAL_MS = 5_000
/** A node that joined has caught up once it commits a block no older than this. A fresh snapshot's own block may be a few seconds old, and says nothing of whether the node can follow. */
const FRESH_MS = 1_000
/** It has fallen behind again once its newest block is older than this. */
const CURRENT_MS = 2 * INTERVAL_MS
/** How far ahead a snapshot must be unless the configuration tells. */
export const BEHIND_BLOCKS = 500
/** A node is new to the chain while it has less than one part in so many of it. A number of blocks would soon be passed: it replays while it looks for a snapshot. */
const NEW_PART = 10

export interface JoinWatchOptions {
  /** How far ahead a snapshot must be, where the configuration tells. */
  readonly behindBlocks: number | undefined
  /** Whether this node keeps everything. After a snapshot what it had lies apart: unless it is new, or told otherwise, it replays as long as anybody serves what comes next. */
  readonly keepsAll: boolean
}

export interface JoinWatchPorts extends Omit<OfferPorts, 'signal'> {
  /** Height this node's state stands at. */
  readonly height: () => number
  /** How long ago the newest block here was cut. */
  readonly ageMs: () => number
  readonly leads: () => boolean
  /** A snapshot with a valid certificate is far enough ahead. Called once. */
  readonly onBehind: (height: number, reason: 'behind' | 'required') => void
  readonly onFailure: (error: SteleError) => void
}

/** Looks whether a member has a snapshot so far ahead that taking it is quicker than replaying, or is the only way because the leader has pruned what comes next. */
export class JoinWatch {
  readonly #options: JoinWatchOptions
  readonly #ports: JoinWatchPorts
  readonly #abort = new AbortController()
  #timer: NodeJS.Timeout | undefined
  #looking = false
  #required = false
  #told = false
  #joined = false
  #caughtUp = false
  #eagerUntilMs = -Infinity

  constructor(options: JoinWatchOptions, ports: JoinWatchPorts) {
    this.#options = options
    this.#ports = ports
  }

  /** `justJoined`: the node has just taken a snapshot, and replays the rest. A busy chain has newer ones until it has caught up, which it would run after for ever. */
  start(justJoined: boolean): void {
    this.#joined = justJoined
    this.#eagerUntilMs = performance.now() + INTERVAL_MS
    this.#schedule(FIRST_MS)
  }

  /** A peer connected. In the first moments of a node that is one more to ask; later the next look is soon enough. */
  connected(): void {
    if (performance.now() < this.#eagerUntilMs) this.#schedule(SETTLE_MS)
  }

  /** A block was committed here. Where blocks are rare, hardly a look would meet one that is fresh. */
  committed(): void {
    this.#caughtUp ||= this.#ports.ageMs() < FRESH_MS
  }

  /** The leader no longer has the entries that come next here: any newer snapshot will do. */
  offered(): void {
    if (this.#required) return
    this.#required = true
    this.#schedule(0)
  }

  stop(): void {
    clearTimeout(this.#timer)
    this.#abort.abort()
  }

  #schedule(delayMs: number): void {
    if (this.#abort.signal.aborted || this.#told) return
    clearTimeout(this.#timer)
    const timer = setTimeout(() => void this.#look().finally(() => { if (this.#timer === timer) this.#schedule(INTERVAL_MS) }), delayMs).unref()
    this.#timer = timer
  }

  async #look(): Promise<void> {
    const { height, ageMs, leads, onBehind, onFailure } = this.#ports
    const { behindBlocks, keepsAll } = this.#options
    const mayRunAfter = this.#joined && (!this.#caughtUp || ageMs() < CURRENT_MS)
    if (this.#looking || leads() || (mayRunAfter && !this.#required)) return
    this.#looking = true
    try {
      const own = height()
      const far = Math.max(own + (behindBlocks ?? BEHIND_BLOCKS), keepsAll && behindBlocks === undefined ? own * NEW_PART : 0)
      const chosen = await chooseSnapshot(this.#required ? own : far, { ...this.#ports, signal: this.#abort.signal })
      if (chosen === undefined || this.#told || this.#abort.signal.aborted) return
      this.#told = true
      onBehind(Number(chosen.read.manifest.height), this.#required ? 'required' : 'behind')
    } catch (error) {
      if (!this.#abort.signal.aborted) onFailure(error as SteleError)
    } finally {
      this.#looking = false
    }
  }
}

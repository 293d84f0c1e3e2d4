/**
 * Gives a request its turn at its charts: locks them, has the request checked, and commits it.
 *
 * Single writes that wait for one chart share a turn, and so a pack. Each is checked under its own
 * caller, against the chart as it was before the turn. That equals writing them one by one, because
 * no two write one record and only the first may have a condition.
 */
import { resultOf } from '../../../client/failed-call.ts'
import type { Authorship } from '../../../client/packs/descriptor.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { EarlyLogs } from '../../core/early-logs.ts'
import { chartLock, withLocks } from '../../core/locks.ts'
import { Refusal } from '../../core/refusal.ts'
import { OpenCharts } from './chart.ts'
import { commit, type Versions } from './commit.ts'
import type { Preparation } from './prepare.ts'
import { asRefusal, notCollected } from './refusals.ts'

/** Of the single writes to one chart. */
export const TURN_LIMITS = { sharing: 64, waiting: 256 } as const

export interface TurnRequest {
  /** The charts to lock, in hex. */
  readonly accounts: readonly string[]
  /** Set for a single write to one patient's chart. With `first`, no other comes before it. */
  readonly shares: 'first' | 'anywhere' | undefined
  readonly by: Authorship
  readonly logs: EarlyLogs
  /** Undefined if a write was refused. One that shares must change nothing, and may be asked again. */
  check(charts: OpenCharts): Promise<CheckedRequest | undefined>
}

export interface CheckedRequest {
  readonly preparation: Preparation
  /** What is left to do under the locks. Without it, each chart is free as soon as it is stored. */
  readonly afterCommit?: (versions: Versions) => Promise<void>
}

export interface Committed {
  readonly preparation: Preparation
  readonly versions: Versions
}

type Waiting = TurnRequest & PromiseWithResolvers<Committed | undefined>
type Ready = Waiting & CheckedRequest
type Release = (key: string) => void

const KEEP_LOCKS: Release = () => {}

export class ChartTurns {
  readonly #context: GatewayContext
  /** By account, the turns of single writes that wait for its lock, oldest first. */
  readonly #shared = new Map<string, Waiting[][]>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Resolves after the commit, or with undefined if a write was refused. */
  async take(request: TurnRequest): Promise<Committed | undefined> {
    const waiting = { ...request, ...Promise.withResolvers<Committed | undefined>() }
    if (request.shares === undefined) this.#start([waiting])
    else this.#share(request.accounts[0]!, waiting)
    return waiting.promise
  }

  #share(account: string, request: Waiting): void {
    const turns = this.#shared.get(account) ?? []
    if (turns.flat().length >= TURN_LIMITS.waiting) {
      const message = 'too many writes are waiting for this chart; try again'
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', message)
    }
    const last = turns.at(-1)
    if (last && last.length < TURN_LIMITS.sharing && request.shares === 'anywhere')
      return void last.push(request)
    turns.push([request])
    this.#shared.set(account, turns)
    this.#start(turns.at(-1)!, () => {
      turns.shift()
      if (turns.length === 0) this.#shared.delete(account)
    })
  }

  /** The turn may grow until `onLocked`. */
  #start(turn: readonly Waiting[], onLocked?: () => void): void {
    const { locks, institution } = this.#context
    const { accounts, logs } = turn[0]!
    void withLocks(locks, accounts.map(chartLock), async (release) => {
      onLocked?.()
      const isAlone = turn.length === 1
      for (let left = turn; left.length > 0;) {
        // One request's early read may be older than the start of another.
        const charts = new OpenCharts(institution, isAlone ? logs : undefined)
        const { ready, later } = await checkAll(left, charts)
        const mayRelease = isAlone && ready[0]?.afterCommit === undefined
        if (ready.length > 0)
          await this.#commit(ready, new Map(), mayRelease ? release : KEEP_LOCKS)
        left = later
      }
    })
  }

  async #commit(all: readonly Ready[], versions: Versions, release: Release): Promise<void> {
    const { by, shares } = all[0]!
    try {
      const changes = all.flatMap(({ preparation }) => preparation.changes)
      await commit(this.#context, changes, { by, versions, release })
      for (const { afterCommit } of all) await afterCommit?.(versions)
      for (const { resolve, preparation } of all) resolve({ preparation, versions })
    } catch (error) {
      // Only a single write can still be refused. Of any other request, a part may be stored.
      const refusal =
        shares && (resultOf(error) === 'COLLECTION_REFUSED' ? notCollected() : asRefusal(error))
      // The fault may be one write's. Each keeps its record id, so none is stored twice.
      if (refusal !== undefined && all.length > 1)
        for (const each of all) await this.#commit([each], versions, KEEP_LOCKS)
      else for (const { reject } of all) reject(refusal ?? error)
    }
  }
}

/** Settles the requests that fail. A second write to one record is left for `later`. */
async function checkAll(
  turn: readonly Waiting[],
  charts: OpenCharts,
): Promise<{ ready: Ready[]; later: Waiting[] }> {
  const records = new Set<string>()
  const ready: Ready[] = []
  const later = new Set<Waiting>()
  const check = async (request: Waiting): Promise<void> => {
    const checked = await request.check(charts)
    if (checked === undefined) return request.resolve(undefined)
    if (turn.length > 1) {
      const record = toHex([...checked.preparation.targets.values()][0]![0]!.place.record)
      if (records.has(record)) return void later.add(request)
      records.add(record)
    }
    await checked.preparation.rememberIds()
    ready.push({ ...request, ...checked })
  }
  await Promise.all(turn.map((request) => check(request).catch(request.reject)))
  return { ready, later: turn.filter((request) => later.has(request)) }
}

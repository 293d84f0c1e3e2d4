/**
 * Group commit: single writes that wait for one chart share a pack and a transaction.
 *
 * Each is checked under its own caller, against the chart as it was before the group. That equals
 * writing them in turn, because no two write one record and only the first may have a condition.
 */
import { resultOf } from '../../../client/failed-call.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Refusal } from '../../core/refusal.ts'
import { OpenCharts } from './chart.ts'
import { addUnreported, store, type Change, type Versions } from './commit.ts'
import { chartLock } from '../../core/locks.ts'
import type { Preparation } from './prepare.ts'
import { asRefusal, notCollected } from './refusals.ts'

export const GROUP_LIMITS = { members: 64, waiting: 256 } as const

export interface Member {
  readonly isConditional: boolean
  /** Changes nothing, and may be called again. Undefined if the write was refused. */
  prepare(charts: OpenCharts): Promise<Preparation | undefined>
  /** What must be on disk before the resource. */
  beforeCommit(preparation: Preparation): Promise<void>
}

export interface Committed {
  readonly preparation: Preparation
  readonly versions: Versions
}

interface Waiting extends Member {
  resolve(committed: Committed | undefined): void
  reject(error: unknown): void
}

interface Ready {
  readonly member: Waiting
  readonly preparation: Preparation
}

export class WriteGroups {
  readonly #context: GatewayContext
  /** By account. A queue exists while `#drain` works on it. */
  readonly #queues = new Map<string, Waiting[]>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Resolves after the commit, or with undefined if the write was refused. */
  join(account: string, member: Member): Promise<Committed | undefined> {
    return new Promise((resolve, reject) => {
      const queue = this.#queues.get(account) ?? []
      if (queue.length >= GROUP_LIMITS.waiting) {
        const message = 'too many writes are waiting for this chart; try again'
        throw new Refusal(429, 'GATEWAY_RATE_LIMITED', message)
      }
      queue.push({ ...member, resolve, reject })
      if (!this.#queues.has(account)) void this.#drain(account, queue)
    })
  }

  /** Takes the lock anew for each group, so that bundles and messages get their turn. */
  async #drain(account: string, queue: Waiting[]): Promise<void> {
    this.#queues.set(account, queue)
    while (queue.length > 0) {
      await this.#context.locks.run(chartLock(account), async () => {
        const ready = await this.#prepareGroup(queue)
        await this.#commit(ready, new Map())
      })
    }
    this.#queues.delete(account)
  }

  /** Takes the next group from the queue. A second write to one record goes back to its front. */
  async #prepareGroup(queue: Waiting[]): Promise<Ready[]> {
    const end = queue.findIndex(
      ({ isConditional }, at) => at === GROUP_LIMITS.members || (at > 0 && isConditional),
    )
    const members = queue.splice(0, end < 0 ? queue.length : end)
    const charts = new OpenCharts(this.#context.institution)
    const records = new Set<string>()
    const ready: Ready[] = []
    const prepare = async (member: Waiting): Promise<void> => {
      const preparation = await member.prepare(charts)
      if (preparation === undefined) return member.resolve(undefined)
      const [target] = [...preparation.targets.values()].flat()
      const record = toHex(target!.place.record)
      if (records.has(record)) return void queue.unshift(member)
      records.add(record)
      await member.beforeCommit(preparation)
      ready.push({ member, preparation })
    }
    await Promise.all(members.map((member) => prepare(member).catch(member.reject)))
    return ready
  }

  async #commit(group: readonly Ready[], versions: Versions): Promise<void> {
    const changes: Change[] = group.flatMap(({ preparation }) => preparation.changes)
    const resources = changes.flatMap((change) => change.resources)
    try {
      if (resources.length > 0)
        await store(this.#context, changes[0]!.chart, { resources }, versions)
      for (const change of changes) await addUnreported(change, versions)
      for (const { member, preparation } of group) member.resolve({ preparation, versions })
    } catch (error) {
      const refusal = resultOf(error) === 'COLLECTION_REFUSED' ? notCollected() : asRefusal(error)
      // The fault may be one write's. Each keeps its record id, so none is stored twice.
      if (refusal !== undefined && group.length > 1)
        for (const each of group) await this.#commit([each], versions)
      else for (const { member } of group) member.reject(refusal ?? error)
    }
  }
}

/**
 * Queues requests for their charts. It locks the charts, has a request checked, and commits it.
 *
 * Single writes that wait for one chart form a group and share a pack. Each is checked under its own
 * caller, against the chart as it was before the group. That equals writing them one by one, because
 * no two write one record and only the first may have a condition.
 */
import { resultOf } from '../../../client/failed-call.ts'
import type { Authorship } from '../../../client/packs/descriptor.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { EarlyLogs } from '../../core/early-logs.ts'
import { chartLock, withLocks } from '../../core/locks.ts'
import { Refusal } from '../../core/refusal.ts'
import type { CheckedRequest } from './check/check-writes.ts'
import { allChartAccounts, type Placement } from './placement/placement.ts'
import type { AdmittedRequest } from './rules/admit.ts'
import { OpenCharts } from './shared/chart.ts'
import { RefusedStep } from './shared/outcome.ts'
import { translateWriteError, notCollected } from './shared/refusals.ts'
import { allTargets } from './shared/targets.ts'
import { Committer, type CommitResult } from './store/commit.ts'
import { recordsToDelete } from './store/withdrawals.ts'

/** How many single writes to one chart may share a pack, and how many may wait. */
export const QUEUE_LIMITS = { sharing: 64, waiting: 256 } as const

export interface QueuedRequest {
  /** The charts to lock, in hex. */
  readonly accounts: readonly string[]
  /** Set for a single write to one patient's chart. With `first`, no other comes before it. */
  readonly groupPosition: 'first' | 'anywhere' | undefined
  readonly by: Authorship
  readonly logs: EarlyLogs
  /** Checks the request under the locks. In a group it must change nothing, as it may run again. */
  check(charts: OpenCharts): Promise<CheckedRequest | RefusedStep>
}

export interface Committed extends CommitResult {
  readonly checked: CheckedRequest
}

type WaitingRequest = QueuedRequest & PromiseWithResolvers<Committed | RefusedStep>
type ReadyRequest = WaitingRequest & { readonly checked: CheckedRequest }
type Release = (key: string) => void

const KEEP_LOCKS: Release = () => {}

/** Works out which charts a request must lock, and whether it may join a group. */
export function planLocks(
  { institutionChart }: AdmittedRequest,
  { pending, patients, writesInCharts, standalone }: Placement,
): Pick<QueuedRequest, 'accounts' | 'groupPosition'> {
  const accounts = allChartAccounts(writesInCharts)
  for (const { subject } of recordsToDelete(pending)) accounts.add(toHex(subject))
  // The institution chart's lock also guards what is in no chart.
  if (standalone.length > 0) accounts.add(institutionChart)
  const isSingle =
    pending.length === 1 && writesInCharts.length === 1 && !writesInCharts[0]!.unfiled
  // Patients and providers are found by their identifiers, so each must see the one before, and
  // joins no group.
  const mayJoinGroup = isSingle && patients.size === 0 && !accounts.has(institutionChart)
  const position = pending[0]!.condition === undefined ? 'anywhere' : 'first'
  return { accounts: [...accounts], groupPosition: mayJoinGroup ? position : undefined }
}

export class ChartWriteQueue {
  readonly #context: GatewayContext
  /** By account, the groups of single writes that wait for its lock, oldest first. */
  readonly #waitingGroups = new Map<string, WaitingRequest[][]>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Queues a request. Resolves once it is committed, or its check has refused a write. */
  async submit(request: QueuedRequest): Promise<Committed | RefusedStep> {
    const waiting = { ...request, ...Promise.withResolvers<Committed | RefusedStep>() }
    if (request.groupPosition === undefined) this.#start([waiting])
    else this.#joinGroup(request.accounts[0]!, waiting)
    return waiting.promise
  }

  /** Adds a single write to its chart's newest group, or starts a group. Throws if too many wait. */
  #joinGroup(account: string, request: WaitingRequest): void {
    const groups = this.#waitingGroups.get(account) ?? []
    if (groups.flat().length >= QUEUE_LIMITS.waiting) {
      const message = 'too many writes are waiting for this chart; try again'
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', message)
    }
    const newestGroup = groups.at(-1)
    const hasRoom = newestGroup !== undefined && newestGroup.length < QUEUE_LIMITS.sharing
    if (hasRoom && request.groupPosition === 'anywhere') {
      newestGroup.push(request)
      return
    }
    groups.push([request])
    this.#waitingGroups.set(account, groups)
    this.#start(groups.at(-1)!, () => {
      groups.shift()
      if (groups.length === 0) this.#waitingGroups.delete(account)
    })
  }

  /**
   * Waits for the locks, then checks and commits a group. Requests may join it until `onLocked`.
   */
  #start(group: readonly WaitingRequest[], onLocked?: () => void): void {
    const { locks, institution } = this.#context
    const { accounts, logs } = group[0]!
    void withLocks(locks, accounts.map(chartLock), async (release) => {
      onLocked?.()
      const isAlone = group.length === 1
      for (let remaining = group; remaining.length > 0;) {
        // One request's early read of the log may be older than the start of another, so a group
        // reads anew.
        const charts = new OpenCharts(institution, isAlone ? logs : undefined)
        const { ready, deferred } = await checkAll(remaining, charts)
        const mayRelease = isAlone && ready[0]?.checked.afterCommit === undefined
        if (ready.length > 0)
          await this.#commit(ready, new Committer(this.#context), mayRelease ? release : KEEP_LOCKS)
        remaining = deferred
      }
    })
  }

  /** Commits checked requests together, and resolves or rejects each of them. */
  async #commit(
    all: readonly ReadyRequest[],
    committer: Committer,
    release: Release,
  ): Promise<void> {
    const { by, groupPosition } = all[0]!
    try {
      const changes = all.flatMap(({ checked }) => checked.changes)
      const result = await committer.commit(changes, by, release)
      for (const { checked } of all) await checked.afterCommit?.(result.versions)
      for (const { resolve, checked } of all) resolve({ checked, ...result })
    } catch (error) {
      // Only a single write can still be refused. Of any other request, a part may be stored.
      const refusal = groupPosition === undefined ? undefined : translateCommitError(error)
      // The fault may be one write's, so each is committed alone. Each keeps its record id, so none
      // is stored twice.
      if (refusal !== undefined && all.length > 1)
        for (const each of all) await this.#commit([each], committer, KEEP_LOCKS)
      else for (const { reject } of all) reject(refusal ?? error)
    }
  }
}

/**
 * As `translateWriteError`, and also for the ledger's answer that the patient forbids collection.
 */
const translateCommitError = (error: unknown): Refusal | undefined =>
  resultOf(error) === 'COLLECTION_REFUSED' ? notCollected() : translateWriteError(error)

/**
 * Checks a group, and answers the requests that fail. A second write to one record is left for
 * a later pass, as `deferred`.
 */
async function checkAll(
  group: readonly WaitingRequest[],
  charts: OpenCharts,
): Promise<{ ready: ReadyRequest[]; deferred: WaitingRequest[] }> {
  const records = new Set<string>()
  const ready: ReadyRequest[] = []
  const deferred = new Set<WaitingRequest>()
  const check = async (request: WaitingRequest): Promise<void> => {
    const checked = await request.check(charts)
    if (checked instanceof RefusedStep) return request.resolve(checked)
    if (group.length > 1) {
      const record = toHex(allTargets(checked.targets)[0]!.chartRecord.record)
      if (records.has(record)) {
        deferred.add(request)
        return
      }
      records.add(record)
    }
    await checked.rememberIds()
    ready.push({ ...request, checked })
  }
  await Promise.all(group.map((request) => check(request).catch(request.reject)))
  return { ready, deferred: group.filter((request) => deferred.has(request)) }
}

/**
 * Deals fresh shares for the packs that the node lists as needing them
 * (docs/operators/keys.md#key-shares-recovery-and-succession).
 *
 * A pack's keys are split into shares, one for each holding node, and such a split is a dealing.
 * When holders leave or lose their shares, the custodian makes a new one from its own copy of the
 * keys.
 *
 * The node lists the packs with a `state`, which changes when the list must be read from its start.
 * A repaired pack leaves the list, and one that cannot be repaired is `left` on it, and skipped. A
 * pass is stuck if it ends with packs left. It is then repeated after a delay, or when the state
 * changes.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { LRUCache } from 'lru-cache'
import { entriesUpTo } from '../../primitives/collections/cache-limit.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { bytesOf } from '../../client/hex.ts'
import { dealKeys, findHolders } from '../../client/packs/deal-keys.ts'
import type { Holders } from '../../client/packs/deal-keys.ts'
import { withoutSignatures } from '../../contracts/charts/dealing.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { CHART_LIMITS, dealingHash, signersOf } from '../../primitives/calls/charts/charts.ts'
import type { Dealing, SignedDealing } from '../../primitives/calls/charts/charts.ts'
import { SteleError } from '../../primitives/error.ts'
import { isRepairable } from '../../primitives/custody/pack-health.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { RpcPackRepairs } from '../../primitives/rpc-types.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import type { PackKeyStore } from '../keys/pack-key-store.ts'
import { keysToDeal, type KeysToDeal } from '../keys/proven-keys.ts'
import { RepairJournal } from './journal.ts'
import {
  packsToRepair,
  progressOf,
  type RepairProgress,
} from '../../custodian-api/messages/repair-pace.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 2_000, retryMs: 2_000 } as const
/** Packs that could not be repaired are tried again after a delay that doubles; ms. */
const RETRY_MS = { first: 4_000, max: 300_000 } as const
/** A holder that always claims to have lost its shares must not fill the ledger with dealings. */
const DEALINGS_PER_HOUR_MAX = 10
/** Packs whose dealings are counted. Beyond so many, the rate is the tighter limit. */
const COUNTED_PACKS_MAX = 65_536
const AT_ONCE = 4
/** For the rate limit, a skipped pack counts as this fraction of a dealing. */
const SKIPPED_PACK_COST = 0.05
/** After so many seconds' worth of dealings, a pass starts over with all holders and failed packs. */
const PASS_SECONDS = 300
/** How often the node is asked how many packs are left; ms. */
const COUNT_MS = 30_000
/** A batch that has failed this often is divided, to find the packs that cannot be dealt. */
const ATTEMPTS = 3
/** The arguments of a transaction have 60 KiB. These are encoded sizes, at most. */
const BYTES = { call: 56_000, dealing: 100, holder: 130 } as const

type Repair = Omit<RpcPackRepairs['items'][number], 'subject'>

/** What a pass knows about the nodes that hold shares. It learns from each dealing. */
class PassHolders {
  now: Holders
  /** False once a dealing has left a voter out, so shares cannot be left for absent ones. */
  hasHandoff = true

  constructor(holders: Holders) {
    this.now = holders
  }

  /** Drops the nodes that did not store these shares, so that the pass waits for them no more. */
  learnFrom(dealing: SignedDealing): void {
    if (dealing.holders.length < this.now.voters.length) this.hasHandoff = false
    const stored = new Set(signersOf(dealing).map(({ node }) => node))
    this.now = { ...this.now, nodes: this.now.nodes.filter(({ node }) => stored.has(node)) }
  }
}

/** How far a pass has come through the node's list. */
interface PassProgress {
  readonly dealt: number
  /** The packs that stay on the list, and that the request for the next page therefore skips. */
  readonly left: number
  /** Group → how many of its packs an earlier pass found without keys. Each is skipped once. */
  readonly groupsToSkip: ReadonlyMap<string, number>
}

export interface RepairParts {
  readonly client: Client
  readonly packs: Pick<PackKeyStore, 'getIntact'>
  /** Resolves once the folder, which may be an old copy, has caught up with erasures. */
  readonly erasuresApplied: () => Promise<void>
  /** Says what a succession waits for, if one explains why keys are missing. */
  readonly successionStatus?: () => string | undefined
  readonly logger: Logger
  /** Notified when the node may have something new. Without it, the node is polled. */
  readonly changes?: Changes
  readonly signal: AbortSignal
}

export interface RepairOptions {
  readonly directory: string
  readonly member: number
  readonly packsPerSecond: number
}

const TIME = {
  nowMs: (): number => performance.now(),
  sleep: (ms: number, signal: AbortSignal): Promise<void> => sleep(ms, undefined, { signal }),
}

/**
 * Names the group of packs whose dealings are in the same condition. The node lists the packs of
 * one group together, in a stable order.
 */
const groupKey = ({ number, threshold, holders, live }: Repair): string =>
  JSON.stringify([number, threshold, holders, live])

export class PackRepair {
  readonly background: readonly Task[]
  readonly journal: RepairJournal
  /** Whether the node said at the last pass that a planned change of members waits. */
  hasPlan = false
  readonly #options: RepairOptions
  readonly #services: RepairParts
  readonly #time: typeof TIME
  /** How often each pack was dealt since the time `since`, under these voters. */
  readonly #recentDealings = {
    since: 0,
    voters: '',
    counts: new LRUCache<string, number>(entriesUpTo(COUNTED_PACKS_MAX)),
  }
  /** The node's state after a pass that left packs unrepaired. */
  #stuckPass: { readonly state: string; readonly until: number } | undefined
  #retryMs: number = RETRY_MS.first
  /** Group → how many of its packs lack keys. They are skipped until the list has been worked off. */
  readonly #withoutKeys = new Map<string, number>()
  /** The first pack of a batch → how often that has failed. */
  readonly #failures = new LRUCache<string, number>({ max: 1_024 })
  /** How many packs still need a repair, and when the node last counted them. */
  #remainingPacks = { count: 0, atMs: -Infinity }
  #restUntilMs = 0
  /** Whether the node listed packs at the start of the last pass. */
  #hadPacks = false
  /** Whether keys have arrived since the list was last begun. */
  #hasNewKeys = false

  constructor(options: RepairOptions, services: RepairParts, time = TIME) {
    this.journal = new RepairJournal(options.directory)
    this.#options = options
    this.#services = services
    this.#time = time
    const failure = 'key shares could not be repaired'
    const pass = (): Promise<void> => this.pass().catch(rethrowUnlessBeforeUpgrade)
    const hasWorkLeft = (): boolean => this.#hadPacks || this.#stuckPass !== undefined
    this.background = [
      { schedule: SCHEDULE, failure, pass, changes: services.changes, hasWorkLeft },
    ]
  }

  /** The hashes, in hex, of the dealings that this custodian has sent. */
  get made(): Set<string> {
    return this.journal.sentDealingHashes
  }

  get progress(): RepairProgress {
    return progressOf(this.journal.pace(this.#time.nowMs()), this.#remainingPacks.count)
  }

  /** A succession has stored keys, so the packs that lacked them are not passed over any longer. */
  keysArrived(): void {
    this.#hasNewKeys = true
  }

  #forgetMissingKeys(): void {
    this.#hasNewKeys = false
    this.#withoutKeys.clear()
    this.#stuckPass = undefined
    this.#retryMs = RETRY_MS.first
  }

  get #countWithoutKeys(): number {
    return [...this.#withoutKeys.values()].reduce((sum, count) => sum + count, 0)
  }

  /**
   * Works through the node's list, which has the most endangered packs first, and loses each one
   * that is repaired. When all is well, this is one small request.
   */
  async pass(): Promise<void> {
    const { client, erasuresApplied, logger, signal } = this.#services
    if (this.#hasNewKeys) this.#forgetMissingKeys()
    // While the pass is stuck, the node is asked to list nothing unless its state has changed.
    const stuckState = this.#stateWhileStuck()
    const params = stuckState === undefined ? {} : { unless: stuckState }
    const firstPage = await client.callSigned('custody_repairs', params, { signal, retries: 0 })
    const { state } = firstPage
    this.hasPlan = firstPage.hasPlan === true
    this.#hadPacks = firstPage.items.length > 0
    if (firstPage.items.length === 0) {
      if (state === stuckState) return
      return this.#finishPass(state, 0)
    }
    await erasuresApplied()
    const { dealt, left, hasReachedEnd } = await this.#repairList(firstPage)
    if (dealt > 0)
      logger.info({ dealt, left: this.#remainingPacks.count }, 'key shares were dealt again')
    this.#logMissingKeys()
    this.#stuckPass = undefined
    if (hasReachedEnd) await this.#finishPass(state, left)
  }

  /** Returns the node's state at a stuck pass, as long as the delay before the retry lasts. */
  #stateWhileStuck(): string | undefined {
    if (this.#stuckPass === undefined) return undefined
    return this.#time.nowMs() < this.#stuckPass.until ? this.#stuckPass.state : undefined
  }

  /**
   * Repairs page after page, until the list ends, its state changes, or the pass has lasted long.
   */
  async #repairList(firstPage: RpcPackRepairs): Promise<PassProgress & { hasReachedEnd: boolean }> {
    const { client, signal } = this.#services
    const holders = new PassHolders(await findHolders(client, { signal }))
    const dealtMax = PASS_SECONDS * this.#options.packsPerSecond
    let progress: PassProgress = { dealt: 0, left: 0, groupsToSkip: new Map(this.#withoutKeys) }
    let page = firstPage
    // After a change of state the positions in the list mean nothing, so the next pass starts over.
    while (page.items.length > 0 && page.state === firstPage.state && progress.dealt < dealtMax) {
      await this.#refreshRemainingCount()
      const keylessBefore = this.#countWithoutKeys
      progress = await this.#repairPage(page.items, progress, holders)
      // Inherited packs come first in the list, and are skipped until their keys arrive. If keys
      // have arrived, and this page added no pack without keys, the pass starts again from the top.
      const isPastKeylessPacks = keylessBefore > 0 && this.#countWithoutKeys === keylessBefore
      if (this.#hasNewKeys && isPastKeylessPacks) {
        this.#forgetMissingKeys()
        progress = { dealt: progress.dealt, left: 0, groupsToSkip: new Map() }
      }
      const params = { skip: progress.left, consistency: 'linearizable' } as const
      page = await client.callSigned('custody_repairs', params, { signal })
    }
    return { ...progress, hasReachedEnd: page.items.length === 0 && page.state === firstPage.state }
  }

  /**
   * Repairs a page up to the first group to skip, or skips that group if the page begins with it.
   */
  async #repairPage(
    items: readonly Repair[],
    before: PassProgress,
    holders: PassHolders,
  ): Promise<PassProgress> {
    const firstSkipped = items.findIndex((item) => before.groupsToSkip.has(groupKey(item)))
    if (firstSkipped === 0) {
      const group = groupKey(items[0]!)
      const groupsToSkip = new Map(before.groupsToSkip)
      groupsToSkip.delete(group)
      return { ...before, left: before.left + before.groupsToSkip.get(group)!, groupsToSkip }
    }
    const itemsToRepair = firstSkipped < 0 ? items : items.slice(0, firstSkipped)
    const { dealt, left } = await this.#repairInBatches(itemsToRepair, holders)
    return { ...before, dealt: before.dealt + dealt, left: before.left + left }
  }

  #logMissingKeys(): void {
    const { logger } = this.#services
    const packs = this.#countWithoutKeys
    const obstacle = this.#services.successionStatus?.()
    if (packs === 0) return
    if (obstacle !== undefined)
      logger.info({ packs, obstacle }, 'packs are repaired once their keys have arrived')
    else
      logger.warn(
        { packs },
        'packs cannot be repaired without their keys; run stele custody recover',
      )
  }

  /** Ends a pass that has reached the end of the list. If `left` packs failed, it schedules a retry. */
  async #finishPass(state: string, left: number): Promise<void> {
    this.#withoutKeys.clear()
    this.#remainingPacks = { count: left, atMs: -Infinity }
    this.#stuckPass = left > 0 ? { state, until: this.#time.nowMs() + this.#retryMs } : undefined
    this.#retryMs = left > 0 ? Math.min(2 * this.#retryMs, RETRY_MS.max) : RETRY_MS.first
    if (left > 0 || this.journal.dealt === 0) return
    this.#failures.clear()
    this.journal.dealt = 0
    await this.#saveJournal(0)
  }

  /** Updates `#remainingPacks` from the node, at most once in `COUNT_MS`. */
  async #refreshRemainingCount(): Promise<void> {
    if (this.#time.nowMs() < this.#remainingPacks.atMs + COUNT_MS) return
    const { signal } = this.#services
    // First, so that a count that fails does not fail the next pass too.
    this.#remainingPacks.atMs = this.#time.nowMs()
    const status = await this.#services.client.callSigned('custody_status', {}, { signal })
    this.#remainingPacks.count = packsToRepair(status, this.#options.member)
  }

  /**
   * Repairs packs in batches, and counts those dealt and those left. Stops after
   * `SCHEDULE.intervalMs`, because packs in greater danger may have appeared.
   */
  async #repairInBatches(
    items: readonly Repair[],
    holders: PassHolders,
  ): Promise<{ dealt: number; left: number }> {
    const counts = { dealt: 0, left: 0 }
    const holderCount = holders.now.voters.length + (holders.now.planned?.incoming ? 1 : 0)
    const batchSize = Math.min(
      this.#options.packsPerSecond,
      CHART_LIMITS.dealingsPerCallMax,
      Math.floor(BYTES.call / (BYTES.dealing + BYTES.holder * holderCount)),
    )
    const untilMs = this.#time.nowMs() + SCHEDULE.intervalMs
    for (let at = 0; at < items.length && this.#time.nowMs() < untilMs; at += batchSize) {
      const batch = items.slice(at, at + batchSize)
      const dealt = await this.#repairOrHalve(batch, holders)
      counts.dealt += dealt
      counts.left += batch.length - dealt
      this.#remainingPacks.count = Math.max(0, this.#remainingPacks.count - dealt)
    }
    return counts
  }

  /**
   * Repairs a batch, and returns how many packs it dealt. One pack can fail the whole transaction,
   * so a batch that fails is tried in halves.
   */
  async #repairOrHalve(batch: readonly Repair[], holders: PassHolders): Promise<number> {
    try {
      const { dealt, withoutKeys } = await this.#repairBatch(batch, holders)
      for (const group of withoutKeys.map(groupKey))
        this.#withoutKeys.set(group, (this.#withoutKeys.get(group) ?? 0) + 1)
      return dealt
    } catch (error) {
      if (!(error instanceof SteleError) || this.#services.signal.aborted) throw error
      // The first failures end the pass: the holders or the list may just be out of date.
      const { pack } = batch[0]!
      const failures = (this.#failures.get(pack) ?? 0) + 1
      this.#failures.set(pack, failures)
      if (failures < ATTEMPTS) throw error
      if (batch.length === 1) {
        this.#services.logger.warn({ pack, error }, 'a pack could not be dealt again')
        return 0
      }
      const first = batch.slice(0, Math.floor(batch.length / 2))
      const second = batch.slice(Math.floor(batch.length / 2))
      this.#failures.set(second[0]!.pack, failures)
      return (
        (await this.#repairOrHalve(first, holders)) + (await this.#repairOrHalve(second, holders))
      )
    }
  }

  /**
   * Waits until the rate limit allows so many packs, and returns that time. Idle time is not saved
   * up.
   */
  async #waitForRateLimit(packs: number): Promise<number> {
    const nowMs = this.#time.nowMs()
    const fromMs = Math.max(nowMs, this.#restUntilMs)
    this.#restUntilMs = fromMs + (1_000 * packs) / this.#options.packsPerSecond
    if (fromMs > nowMs) await this.#time.sleep(fromMs - nowMs, this.#services.signal)
    return fromMs
  }

  /** Saves the journal. A failure is only logged, because a full disk must not stop a repair. */
  #saveJournal(sending: number): Promise<void> {
    return this.journal
      .save(sending)
      .catch((error: unknown) =>
        this.#services.logger.warn({ error }, 'the progress of the repair was not saved'),
      )
  }

  /** Whether the folder has all the keys of at least one of these packs. */
  async hasKeysOfAny(packs: readonly Uint8Array[]): Promise<boolean> {
    const loadedKeys = await this.#loadKeys(packs.map((pack) => ({ pack: toHex(pack) })))
    return loadedKeys.some((keys) => typeof keys !== 'string')
  }

  /** Replaces dealings whose shares are not trusted. False if a pack has to be tried again. */
  async dealOver(packs: readonly { pack: Uint8Array; current: Dealing }[]): Promise<boolean> {
    const { client, erasuresApplied } = this.#services
    await erasuresApplied()
    const holders = new PassHolders(await findHolders(client, { signal: this.#services.signal }))
    let isDone = true
    for (const { pack, current } of packs) {
      const { number, threshold } = current
      const item = { pack: toHex(pack), number, threshold, holders: [], live: [] }
      // Without its keys, which an erasure may have destroyed, trying again does not help.
      const [keys] = await this.#loadKeys([item])
      if (typeof keys === 'string') continue
      const { dealt } = await this.#repairBatch([item], holders)
      if (dealt === 0) isDone = false
    }
    return isDone
  }

  /**
   * Deals fresh shares for those packs of the batch that would gain by it, and whose keys are here,
   * and registers them in one transaction.
   */
  async #repairBatch(batch: readonly Repair[], holders: PassHolders) {
    const { client, signal } = this.#services
    const voters = holders.now.voters.map(({ node }) => node)
    const wouldBeRepairedBy = (
      item: Repair,
      nodes: readonly { readonly node: number }[],
    ): boolean =>
      isRepairable(item, {
        voters,
        incoming: holders.now.planned?.incoming?.node,
        answering: nodes.map(({ node }) => node),
        hasHandoff: holders.hasHandoff,
      })
    const packsToDeal = batch.filter(
      (item) =>
        wouldBeRepairedBy(item, holders.now.nodes) &&
        this.#countRecentDealings(item.pack) < DEALINGS_PER_HOUR_MAX,
    )
    const loadedKeys = await this.#loadKeys(packsToDeal)
    const withoutKeys = packsToDeal.filter((_, i) => loadedKeys[i] === 'missing')
    const readyCount = loadedKeys.filter((keys) => typeof keys !== 'string').length
    const fromMs = await this.#waitForRateLimit(
      readyCount + (batch.length - readyCount) * SKIPPED_PACK_COST,
    )
    const dealings: { pack: Uint8Array; dealing: SignedDealing }[] = []
    await forEachBounded([...packsToDeal.entries()], AT_ONCE, async ([i, item]) => {
      const keys = loadedKeys[i]!
      if (typeof keys === 'string' || !wouldBeRepairedBy(item, holders.now.nodes)) return
      const dealing = await dealKeys(client, keys, item.number + 1, holders.now, { signal })
      holders.learnFrom(dealing)
      if (wouldBeRepairedBy(item, signersOf(dealing))) dealings.push({ pack: keys.pack, dealing })
    })
    if (dealings.length === 0) return { dealt: 0, withoutKeys }
    for (const { dealing } of dealings)
      this.made.add(toHex(dealingHash(withoutSignatures(dealing))))
    await this.#saveJournal(dealings.length)
    const call = { contract: 'charts', call: 'deal', args: { dealings } } as const
    await sendAndWait(client, call, { signal, until: 'committed' })
    for (const { pack } of dealings)
      this.#recentDealings.counts.set(toHex(pack), this.#countRecentDealings(toHex(pack)) + 1)
    this.journal.recordBatch(
      dealings.length,
      fromMs,
      Math.max(this.#time.nowMs(), this.#restUntilMs),
    )
    return { dealt: dealings.length, withoutKeys }
  }

  /** Loads each pack's keys. A string in their place says why the pack cannot be dealt. */
  #loadKeys(items: readonly Pick<Repair, 'pack'>[]): Promise<KeysToDeal[]> {
    const { client, packs } = this.#services
    const state = remoteState(client, 'rising', { signal: this.#services.signal })
    const ids = items.map(({ pack }) => bytesOf('pack', pack, 32))
    return keysToDeal(state, packs, ids)
  }

  /**
   * Counts the pack's dealings in this hour. The counts start again after a change of voters, which
   * no single holder can cause.
   */
  #countRecentDealings(pack: string): number {
    const { members } = this.#services.client.chain
    const voters = members.voters.map(({ attestationKey }) => toHex(attestationKey)).join()
    if (
      this.#time.nowMs() - this.#recentDealings.since > HOUR_MS ||
      voters !== this.#recentDealings.voters
    ) {
      this.#recentDealings.voters = voters
      this.#recentDealings.since = this.#time.nowMs()
      this.#recentDealings.counts.clear()
    }
    return this.#recentDealings.counts.get(pack) ?? 0
  }
}

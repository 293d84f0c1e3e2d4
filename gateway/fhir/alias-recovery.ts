/**
 * Rebuilds the ids that clients chose from the memos in the charts (ADR 0106).
 *
 * The gateway notes a height up to which its aliases are complete. After every start it reads the
 * memos above that height, which as a rule are those of a few seconds. An alias is stored before its
 * record, so one that is missing proves a rollback. Until then, no id counts as unknown.
 *
 * A memo is an encrypted copy of an alias, stored in the chart. A rollback means that the gateway's
 * data was replaced with an older copy. `Position` is told of it, and reports `isRebuilding` until
 * the data is whole again.
 */
import { awaitsSuccession } from '../../custodian-api/succession.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import { isRetryable } from '../../client/errors.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import { subjectPages } from '../../institution/charts/subject-pages.ts'
import { awaitsRecovery } from '../../institution/core/retry.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { retry } from '../../primitives/async/retry.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { Refusal } from '../core/refusal.ts'
import type { Store } from '../core/store.ts'
import { UNREAD_WAIT_MS } from '../rollback/mark-entries.ts'
import { finishesWithin, once } from '../rollback/once.ts'
import { Position, WENT_BACK } from '../rollback/position.ts'
import { unseal } from '../rollback/sealed.ts'
import { Aliases, type AliasMemo } from './aliases.ts'
import { isLedgerId, SOURCE } from './ids.ts'
import { subjectOfPrefix } from './chart-facts.ts'

/**
 * The height is written to these two keys in turn, and the lower one counts. So a height that is
 * written just after a rollback, before it is noticed, hides nothing.
 */
const SLOTS = ['even', 'odd'] as const
const NEVER_NOTED = -1
const NOTE_PAUSE_MS = 5_000
const REQUEST_WAIT_MS = 20_000
const RETRY_PAUSE_MS = 500
const CHARTS_AT_ONCE = 4

export class AliasRecovery {
  readonly #context: GatewayContext
  readonly #position: Position
  /** The charts that need not be read again when an attempt is repeated. */
  readonly #restoredCharts = new Set<string>()
  #unreadSinceMs: number | undefined
  #isComplete = false

  /** Resolves once the gateway has every alias of the charts. */
  readonly complete = once(async (): Promise<void> => {
    await this.#position.require()
    const notedHeights = await this.#heights()
    // New data, and data of a release without memos, has no height and nothing to find.
    const hasHeights = notedHeights.every((each) => each > NEVER_NOTED)
    if (hasHeights || this.#position.isRebuilding)
      await this.#restoreAbove(Math.max(0, Math.min(...notedHeights)))
    for (const _ of SLOTS) await this.#noteHeight()
    this.#restoredCharts.clear()
    this.#isComplete = true
  })

  constructor(context: GatewayContext) {
    this.#context = context
    this.#position = context.service(Position)
  }

  /** Makes lookups of aliases wait for the recovery, and starts it in the background. */
  start(): void {
    this.#context.service(Aliases).waitForRecovery = (missingId) =>
      this.#waitUntilComplete(missingId)
    this.#context.every('comparing ids with the charts', NOTE_PAUSE_MS, () =>
      this.#isComplete ? this.#noteHeight() : this.complete(),
    )
  }

  /**
   * Waits until the aliases are complete, or throws a 503. `missingId` is an id that was not found.
   */
  async #waitUntilComplete(missingId: string | undefined): Promise<void> {
    // Reading by the server's ids needs no custodian, so after an ordinary start only an unknown
    // alias waits.
    const isUnknownAlias = missingId !== undefined && !isLedgerId(missingId)
    if (!isUnknownAlias && !this.#position.isRebuilding) return
    if (this.#isComplete) return this.#position.requireIntact()
    const untilMs = performance.now() + REQUEST_WAIT_MS
    const when = (error: unknown): boolean =>
      isRetryable(error) && !awaitsRecovery(error) && performance.now() < untilMs
    const completing = retry(this.complete, { when, pauseMs: RETRY_PAUSE_MS })
    if (!(await finishesWithin(REQUEST_WAIT_MS, completing))) throw this.#notReadyRefusal()
  }

  #notReadyRefusal(): Refusal {
    return this.#position.isRebuilding
      ? new Refusal(503, 'GATEWAY_DATA_OLD', `${WENT_BACK}, and is being rebuilt; try again`)
      : new Refusal(503, 'GATEWAY_UNAVAILABLE', 'the ids are not checked yet; try again')
  }

  /** Restores the aliases of all charts that have changed above a height. */
  async #restoreAbove(height: number): Promise<void> {
    const incomplete = new Set<string>()
    for await (const accounts of this.#changedCharts(height)) {
      await forEachBounded(accounts, CHARTS_AT_ONCE, async (account) => {
        if (this.#restoredCharts.has(account) || incomplete.has(account)) return
        if (await this.#restoreChart(account, height)) this.#restoredCharts.add(account)
        else incomplete.add(account)
      })
    }
    // Only a rebuild needs every chart. It is tried again for a while, and then gives up the unread
    // ones.
    if (incomplete.size === 0 || !this.#position.isRebuilding) return
    this.#unreadSinceMs ??= performance.now()
    if (performance.now() - this.#unreadSinceMs < UNREAD_WAIT_MS) throw this.#notReadyRefusal()
    const message = 'the ids of unreadable records were not rebuilt; send those records again'
    this.#context.logger.error({ charts: incomplete.size }, message)
  }

  /** Yields, in pages, the accounts whose charts have changed above a height. */
  async *#changedCharts(height: number): AsyncGenerator<readonly string[]> {
    const { institution, signal } = this.#context
    const { client } = institution
    for (let after = height; ;) {
      const page = await client
        .callSigned('index_changes', { after, consistency: 'linearizable' }, { signal })
        .catch(rethrowUnlessBeforeUpgrade)
      // The node gives no page before the network's upgrade. Then, or without a newer block, there
      // is nothing to read.
      if (page === undefined || page.newest === height) return
      // The node lists only patients, and not the institution chart.
      yield [...(page.subjects ?? []), toHex(client.signer().id)]
      // Null means that the node can no longer tell which charts have changed.
      if (page.subjects === null) break
      if (page.height === page.newest) return
      after = page.height
    }
    // The node no longer has these blocks, so any chart may have changed.
    if (this.#position.isRebuilding) for await (const { items } of subjectPages(client)) yield items
  }

  /**
   * Restores the missing aliases of one chart from its memos. Returns false if some entries did not
   * open.
   */
  async #restoreChart(account: string, height: number): Promise<boolean> {
    const { institution, signal } = this.#context
    const { custodian } = institution
    const aliases = this.#context.service(Aliases)
    const key = await aliases.memoKey()
    const subject = fromHex(account)
    const tagKey = await custodian.tagKey(subject).catch((error: unknown) => {
      // An inherited chart must not hold up an ordinary start. Only a rebuild needs every memo.
      if (this.#position.isRebuilding || !awaitsSuccession(error)) throw error
    })
    // Memos are found by a tag, so a chart without a tag key has none to read.
    if (tagKey === undefined) return true
    const tag = createTagDictionary(tagKey).tagOf({ kind: 'source', ...SOURCE })
    const hasLeftByPrefix = new Map<string, boolean>()
    const hasLeft = async (prefix: string): Promise<boolean> => {
      if (!hasLeftByPrefix.has(prefix))
        hasLeftByPrefix.set(prefix, await this.#haveMoved(prefix, subject))
      return hasLeftByPrefix.get(prefix)!
    }
    let hasReadAll = true
    for (let from: number | null = 0; from !== null;) {
      signal.throwIfAborted()
      const page = await custodian.aliasMemos({ subject, tag, height: BigInt(height), from })
      const memos = page.memos.flatMap(({ record, memo }) => {
        const opened = unseal<AliasMemo>(key, record, memo)
        if (opened === undefined) return []
        const [space, type, alias, isOneWay, otherId] = opened
        const idOfOwnRecord = type === 'Patient' ? account : toHex(record)
        const id = otherId ?? idOfOwnRecord
        // A memo in an entry of its own is stored before its alias, and so proves nothing.
        return { space, type, alias, id, isOneWay, provesRollback: otherId === undefined }
      })
      for (const [space, ofSpace] of Map.groupBy(memos, (each) => each.space)) {
        const missing = await aliases.missing(space, ofSpace, hasLeft)
        if (missing.some(({ provesRollback }) => provesRollback) && !this.#position.isRebuilding)
          await this.#position.notice('the charts have ids that the gateway lacks')
        await aliases.setInSpace(space, missing)
      }
      hasReadAll &&= page.unread === 0
      from = page.next
    }
    return hasReadAll
  }

  /**
   * Whether an alias that both charts have had belongs to `to`. An alias leaves only a chart whose
   * tag key is erased or lost. A patient's card may have brought a lost key back since.
   */
  async #haveMoved(fromPrefix: string, to: Uint8Array): Promise<boolean> {
    const { client, custodian } = this.#context.institution
    const from = await subjectOfPrefix(this.#context, fromHex(fromPrefix))
    if (from === undefined) return false
    if ((await custodian.tagKey(from)) === undefined) return true
    const hasLoss = async (subject: Uint8Array): Promise<boolean> =>
      (await followChartLog(client, subject)).lost !== undefined
    return (await hasLoss(from)) && !(await hasLoss(to))
  }

  /** Writes the ledger's height to the slot that is further from it. */
  async #noteHeight(): Promise<void> {
    const { institution, signal } = this.#context
    const { height } = (await institution.client.call('chain_info', {}, { signal })).asOf
    const notedHeights = await this.#heights()
    // A noted height lies above the ledger's after the network has recovered from a lost majority,
    // so the distance counts in both directions.
    const distances = notedHeights.map((each) => Math.abs(height - each))
    if (distances.every((each) => each === 0)) return
    await this.#position.advance()
    const slot = SLOTS[distances.indexOf(Math.max(...distances))]!
    const store = await this.#store()
    await store.put(slot, height)
  }

  /** Reads the height that is noted in each slot. */
  async #heights(): Promise<number[]> {
    const store = await this.#store()
    return Promise.all(SLOTS.map(async (slot) => (await store.get(slot)) ?? NEVER_NOTED))
  }

  #store(): Promise<Store<number>> {
    return this.#context.store('mark-aliases', NO_PATIENTS)
  }
}

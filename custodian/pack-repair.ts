/** Deals fresh shares for the packs that the node lists as needing them (docs/operators/keys.md#key-shares-recovery-and-succession). */
import { sendAndWait } from '../client/actions/wait-for-receipt.ts'
import type { Client } from '../client/create-client.ts'
import { bytesOf } from '../client/hex.ts'
import { dealKeys, findHolders } from '../client/packs/deal-keys.ts'
import type { Holders, PackKeys } from '../client/packs/deal-keys.ts'
import { withoutSignatures } from '../contracts/charts/dealing.ts'
import { remoteState } from '../datasets/remote-state.ts'
import { repeat } from '../host/repeat.ts'
import { forEachBounded } from '../primitives/bounded.ts'
import { toHex } from '../primitives/bytes.ts'
import { CHART_LIMITS, dealingHash } from '../primitives/calls/charts.ts'
import type { Dealing, SignedDealing } from '../primitives/calls/charts.ts'
import { isRepairable } from '../primitives/pack-health.ts'
import type { Logger } from '../primitives/ports.ts'
import type { RpcPackRepairs } from '../primitives/rpc-types.ts'
import { HOUR_MS } from '../primitives/time.ts'
import { unlessBeforeUpgrade } from './before-upgrade.ts'
import type { PackKeyStore } from './pack-key-store.ts'
import { keysToDeal } from './proven-keys.ts'

const POLL_MS = 2_000
/** Packs that could not be repaired are tried again after a delay that doubles; ms. */
const RETRY_MS = { first: 4_000, max: 300_000 } as const
/** A holder that always claims to have lost its shares must not fill the ledger with dealings. */
const DEALINGS_PER_HOUR_MAX = 10
const AT_ONCE = 4
/** The arguments of a transaction have 60 KiB. These are encoded sizes, at most. */
const BYTES = { call: 56_000, dealing: 100, holder: 130 } as const

type Repair = Omit<RpcPackRepairs['items'][number], 'subject'>

export interface RepairParts {
  readonly client: Client
  readonly packs: Pick<PackKeyStore, 'getIntact'>
  /** Resolves once the folder, which may be an old copy, has caught up with erasures. */
  readonly erasuresApplied: () => Promise<void>
  readonly logger: Logger
}

export class PackRepair {
  /** The hashes, in hex, of the dealings that it has sent. `ForeignDealings` takes them out. */
  readonly made = new Set<string>()
  readonly #parts: RepairParts
  readonly #stop = new AbortController()
  #dealt = { since: 0, counts: new Map<string, number>() }
  /** The node's state after a pass that left packs unrepaired. */
  #stuck: { readonly state: string; readonly until: number } | undefined
  #retryMs: number = RETRY_MS.first
  #withoutKeys = 0
  #running: Promise<void> | undefined

  constructor(parts: RepairParts) {
    this.#parts = parts
  }

  start(): void {
    const { logger } = this.#parts
    this.#running ??= repeat(
      { firstMs: 0, intervalMs: POLL_MS, retryMs: POLL_MS },
      { signal: this.#stop.signal, logger, failure: 'key shares could not be repaired' },
      () => this.pass().catch(unlessBeforeUpgrade),
    )
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  /** Works through the node's list. When all is well, this is one small request. */
  async pass(): Promise<void> {
    const { client, erasuresApplied, logger } = this.#parts
    const { signal } = this.#stop
    const isWaiting = this.#stuck !== undefined && performance.now() < this.#stuck.until
    const unless = isWaiting ? { unless: this.#stuck!.state } : {}
    let page = await client.callSigned('custody_repairs', unless, { signal, retries: 0 })
    if (page.items.length === 0) return
    await erasuresApplied()
    this.#withoutKeys = 0
    const counts = { dealt: 0, left: 0 }
    const holders = { now: await findHolders(client, { signal }) }
    const size = Math.min(
      CHART_LIMITS.dealingsPerCallMax,
      Math.floor(BYTES.call / (BYTES.dealing + BYTES.holder * holders.now.nodes.length)),
    )
    // After a change of state the positions in the list mean nothing, so the next pass starts over.
    for (const { state } = page; page.items.length > 0;) {
      for (let at = 0; at < page.items.length; at += size) {
        const batch = page.items.slice(at, at + size)
        const dealt = await this.#repair(batch, holders)
        counts.dealt += dealt
        counts.left += batch.length - dealt
      }
      const next = { skip: counts.left, consistency: 'linearizable' } as const
      page = await client.callSigned('custody_repairs', next, { signal })
      if (page.state !== state) break
    }
    if (counts.dealt > 0) logger.info(counts, 'key shares were dealt again')
    if (this.#withoutKeys > 0) {
      const message = 'packs cannot be repaired without their keys; run stele custody recover'
      logger.warn({ packs: this.#withoutKeys }, message)
    }
    const isStuck = counts.left > 0 && page.items.length === 0
    this.#stuck = isStuck
      ? { state: page.state, until: performance.now() + this.#retryMs }
      : undefined
    this.#retryMs = isStuck ? Math.min(2 * this.#retryMs, RETRY_MS.max) : RETRY_MS.first
  }

  /** Replaces dealings whose shares are not trusted. False if a pack has to be tried again. */
  async dealOver(packs: readonly { pack: Uint8Array; current: Dealing }[]): Promise<boolean> {
    const { client, erasuresApplied } = this.#parts
    await erasuresApplied()
    const holders = { now: await findHolders(client, { signal: this.#stop.signal }) }
    let isDone = true
    for (const { pack, current } of packs) {
      const { number, threshold } = current
      const item = { pack: toHex(pack), number, threshold, holders: [], live: [] }
      // Without its keys, which an erasure may have destroyed, trying again does not help.
      if ((await this.#keysOf([item]))[0] === undefined) continue
      if ((await this.#repair([item], holders)) === 0) isDone = false
    }
    return isDone
  }

  /** Deals what it can of the batch in one transaction, and returns how many packs that were. */
  async #repair(batch: readonly Repair[], holders: { now: Holders }): Promise<number> {
    const { client } = this.#parts
    const { signal } = this.#stop
    const voters = client.chain.members.voters.map(({ node }) => node)
    const helps = (item: Repair, nodes: readonly { readonly node: number }[]): boolean =>
      isRepairable(item, { voters, answering: nodes.map(({ node }) => node) })
    const due = batch.filter(
      (item) => helps(item, holders.now.nodes) && this.#countOf(item.pack) < DEALINGS_PER_HOUR_MAX,
    )
    const found = await this.#keysOf(due)
    const dealings: { pack: Uint8Array; dealing: SignedDealing }[] = []
    await forEachBounded([...due.entries()], AT_ONCE, async ([i, item]) => {
      const keys = found[i]
      if (keys === undefined || !helps(item, holders.now.nodes)) return
      const dealing = await dealKeys(client, keys, item.number + 1, holders.now, { signal })
      // A holder that did not store these shares is left out for the rest of the pass.
      const stored = new Set(dealing.holders.map(({ node }) => node))
      holders.now = {
        ...holders.now,
        nodes: holders.now.nodes.filter(({ node }) => stored.has(node)),
      }
      if (helps(item, dealing.holders)) dealings.push({ pack: keys.pack, dealing })
    })
    if (dealings.length === 0) return 0
    for (const { dealing } of dealings)
      this.made.add(toHex(dealingHash(withoutSignatures(dealing))))
    const call = { contract: 'charts', call: 'deal', args: { dealings } } as const
    await sendAndWait(client, call, { signal, until: 'committed' })
    for (const { pack } of dealings)
      this.#dealt.counts.set(toHex(pack), this.#countOf(toHex(pack)) + 1)
    return dealings.length
  }

  /** Undefined for a pack that needs no dealing, or lacks a key. */
  async #keysOf(items: readonly Repair[]): Promise<(PackKeys | undefined)[]> {
    const { client, packs } = this.#parts
    const state = remoteState(client, 'rising', { signal: this.#stop.signal })
    const ids = items.map(({ pack }) => bytesOf('pack', pack, 32))
    const found = await keysToDeal(state, packs, ids)
    this.#withoutKeys += found.filter((each) => each === 'missing').length
    return found.map((each) => (typeof each === 'string' ? undefined : each))
  }

  #countOf(pack: string): number {
    const now = performance.now()
    if (now - this.#dealt.since > HOUR_MS) this.#dealt = { since: now, counts: new Map() }
    return this.#dealt.counts.get(pack) ?? 0
  }
}

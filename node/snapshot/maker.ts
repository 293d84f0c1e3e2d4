import { randomUUID } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import type { Logger } from '../../primitives/ports.ts'
import { gently } from '../../host/gently.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { reach } from '../../primitives/member-history.ts'
import type { MemberSetLink } from '../../primitives/member-history.ts'
import type { Finality } from '../../primitives/receipt.ts'
import type { ReplayWindow } from '../../contracts/index.ts'
import { openDatabase } from '../../state/db/database.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import { folderBytes, removeGently } from '../../state/snapshot/files.ts'
import type { SnapshotFolder } from '../../state/snapshot/folder.ts'
import { totalBytes } from '../../state/snapshot/format.ts'
import { WrittenKeys } from '../../state/snapshot/renew.ts'
import type { Renewal } from '../../state/snapshot/renew.ts'
import { writeSnapshot } from '../../state/snapshot/write.ts'
import type { SnapshotSource } from '../../state/snapshot/write.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import { historyPeaks } from '../chain/block-index.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import type { ExecutedBlock } from '../chain/executed-block.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import { PROOF_BYTES_MAX, buildProof, checkProof, encodeProof, isUnprovable, snapshotProof } from './proof.ts'
import type { SnapshotProof } from './proof.ts'
import { manifestVersion } from './version.ts'
import { packWindow } from './window.ts'

export interface SnapshotMakerPorts {
  readonly folder: SnapshotFolder
  readonly world: WorldState
  readonly window: ReplayWindow
  readonly ledger: Ledger
  readonly store: ChainStore
  readonly rules: ChainRules
  /** Whether this node deletes old blocks. */
  readonly prunes: boolean
  readonly logger: Logger
  readonly hasRoom: (bytes: number) => Promise<boolean>
  /** The steps from the genesis set on as another member proves them; undefined when nobody does. */
  readonly askLinks: (signal: AbortSignal) => Promise<readonly MemberSetLink[] | undefined>
  /** Deletes old blocks, as far as the snapshots here allow it. Called after each that is proved final, and in place of each that is left out. */
  readonly prune: () => Promise<void>
  readonly onFailure: (error: unknown) => void
}

/** Snapshots kept besides the one the ledger begins with, and those that others fetch. */
const KEPT = 2
/** A node that asked for no part so long, in ms, fetches no more. */
const FETCH_MS = 60_000
/** Between two looks for a certificate, in ms. */
const RETRY_MS = 500
/** The same, after what proves a snapshot was neither here nor to be had from others, in ms. */
const UNPROVABLE_RETRY_MS = 30_000
/** The database for the rows that blocks replace during a snapshot. It has one reader, and needs little memory. */
const SCRATCH_OPTIONS = { blockCacheBytes: 4 * 1024 * 1024, writeBufferBytes: 16 * 1024 * 1024 }

/** Makes snapshots beside the running node, one at a time, and keeps the newest of them. */
export class SnapshotMaker {
  readonly #ports: SnapshotMakerPorts
  /** What was written since the last snapshot, so that the next one need not read everything. */
  readonly written = new WrittenKeys()
  readonly #abort = new AbortController()
  #working: Promise<void> = Promise.resolve()
  #sweeping: Promise<void> = Promise.resolve()
  #busy = false
  #certifying: Promise<void> | undefined
  #retry: NodeJS.Timeout | undefined
  #newest = 0
  #lastBytes = 0
  /** The size that the last snapshot's scratch database reached. */
  #scratchBytes = 0
  /** Heights that are finished and wait for their certificate, ascending. */
  #waiting: number[] = []
  /** The steps between member sets that others proved, until a snapshot here proves them. */
  #told: readonly MemberSetLink[] | undefined
  #asking: Promise<readonly MemberSetLink[] | undefined> | undefined
  /** What each node asked for last: one snapshot a node, so that nobody fills this disk. */
  readonly #fetched = new Map<number, { readonly height: number; readonly atMs: number }>()
  /** Until then nothing is tried again, in ms of `performance.now`. */
  #restsUntilMs = 0

  constructor(ports: SnapshotMakerPorts) {
    this.#ports = ports
  }

  /** Height of the newest snapshot that is proved final; 0 when there is none. */
  get newestHeight(): number { return this.#newest }

  /** The size of the parts of the last snapshot here; 0 if it is unknown. */
  get lastBytes(): number { return this.#lastBytes }

  /** Takes up what an earlier run left. */
  async start(): Promise<void> {
    const { folder, ledger, store } = this.#ports
    for (const height of await folder.heights()) {
      // Below the first block kept here nothing can be proved any more, nor gone on from. Above the last one, which may be ahead of the state, lies what a lost majority took with it.
      if (height < store.floor || height > ledger.lastHeight()) await folder.discard(height)
      else if (await folder.proof(height) === undefined) this.#waiting.push(height)
      else this.#newest = height
    }
    this.#sweeping = this.#sweep(await folder.leftovers()).catch((error: unknown) => this.#ports.onFailure(error))
    await this.#measure(Math.max(this.#newest, ...this.#waiting))
    this.certify()
  }

  /** Deletes what an earlier run left unfinished. That can be millions of files, so the start does not wait for it. */
  async #sweep(paths: readonly string[]): Promise<void> {
    for (const path of paths) await removeGently(path, this.#abort.signal)
  }

  async #measure(height: number): Promise<void> {
    if (height === 0) return
    try {
      this.#lastBytes = totalBytes((await this.#ports.folder.manifest(height)).manifest)
    } catch (error) {
      if (!isUnprovable(error)) throw error
      this.#ports.logger.warn({ height, code: errorCode(error) }, 'the last snapshot is damaged: the next scheduled height gets a new one')
    }
  }

  /** A node fetches this snapshot: it stays meanwhile. Under load the next ones come sooner than a large state has travelled. */
  fetchedBy(node: number, height: number): void {
    this.#fetched.set(node, { height, atMs: performance.now() })
  }

  /** The state database has just come to stand at this block, and window and database show nothing later until this returns. */
  reached(block: ExecutedBlock): void {
    const { folder, world, window, logger } = this.#ports
    if (this.#abort.signal.aborted) return
    if (this.#busy) {
      logger.warn({ height: block.height }, 'a snapshot is left out: the one before is not finished')
      return
    }
    this.#busy = true
    const scratch = `${folder.of(block.height)}.replaced-${randomUUID()}`
    const held = world.hold(async () => {
      await mkdir(scratch, { recursive: true, mode: 0o700 })
      return openDatabase(scratch, SCRATCH_OPTIONS)
    })
    const release = async (): Promise<void> => {
      await held.release()
      this.#scratchBytes = await folderBytes(scratch)
      await removeGently(scratch)
    }
    const content = window.content(block.header.timeMs)
    this.#working = this.#make(block, held, packWindow(content), this.written.beginAt(block.height)).finally(() => {
      this.#busy = false
      this.#sweeping = Promise.all([this.#sweeping, release()]).then(() => undefined, (error: unknown) => this.#ports.onFailure(error))
    })
  }

  async #make(block: ExecutedBlock, held: ReturnType<WorldState['hold']>, parts: ReturnType<typeof packWindow>, renewal: Renewal | undefined): Promise<void> {
    const { folder, logger, world, hasRoom, onFailure } = this.#ports
    const { height } = block
    const startedMs = performance.now()
    try {
      // Leftovers may have this snapshot's name, and take the space that it needs.
      await this.#sweeping
      const source = { ...this.#sourceOf(block, held), window: parts, databaseBytes: await world.sizeBytes() }
      const heights = await folder.heights()
      const renews = renewal !== undefined && heights.includes(renewal.height) ? renewal : undefined
      // Read anew, the state lies there twice while it is sorted. Without a snapshot to go by: the database, which holds more.
      const bytes = heights.length === 0 ? source.databaseBytes : (renews === undefined ? 2 : 1) * (this.#lastBytes || await folderBytes(folder.of(heights.at(-1)!)))
      if (!(await hasRoom(bytes + this.#scratchBytes))) {
        logger.warn({ height, bytes }, 'a snapshot is left out: the disk has no room for it')
        // Those that are here have aged: blocks may go upon one that was too young, or there would never be room again.
        return this.#alone(() => this.#clear())
      }
      await this.#write({ ...source, renews })
      await this.#measure(height)
      logger.info({ height, bytes: this.#lastBytes, ms: Math.round(performance.now() - startedMs), ...(renews === undefined ? {} : { renews: renews.height }) }, 'snapshot made')
      this.#waiting.push(height)
      this.certify()
    } catch (error) {
      if (errorCode(error) === 'SNAPSHOT_ABANDONED') logger.warn({ height, code: 'SNAPSHOT_ABANDONED', cause: errorCode((error as Error).cause) }, (error as Error).message)
      else if (!this.#abort.signal.aborted) onFailure(error)
    }
  }

  async #write(source: SnapshotSource): Promise<void> {
    const { folder, logger } = this.#ports
    const options = { pace: gently(this.#abort.signal) }
    try {
      await writeSnapshot(folder, source, options)
    } catch (error) {
      if (source.renews === undefined || this.#abort.signal.aborted || errorCode(error) === 'SNAPSHOT_ABANDONED') throw error
      logger.warn({ height: Number(source.head.height), renews: source.renews.height, code: errorCode(error) }, 'the earlier snapshot cannot be built upon: the whole state is read')
      await writeSnapshot(folder, { ...source, renews: undefined }, options)
    }
  }

  #sourceOf({ height, index, header, headerBytes, receiptBytes }: ExecutedBlock, held: ReturnType<WorldState['hold']>): Omit<SnapshotSource, 'window' | 'databaseBytes'> {
    const { ledger, rules: { chain } } = this.#ports
    const { data, kind } = ledger.entry(index)!
    return {
      view: held.rows, stateRoot: header.stateRoot, block: { data, receipts: receiptBytes },
      head: { v: manifestVersion(held.rows, height), chain, height: BigInt(height), index: BigInt(index), header: headerBytes, previous: { term: ledger.term(index - 1) ?? 0, noop: ledger.isNoop(index - 1) }, change: kind === 'change', peaks: historyPeaks(held.rows, height) },
    }
  }

  /** Looks whether waiting snapshots have become final. Cheap when none waits; call with each certificate. */
  certify(): void {
    if (this.#waiting.length > 0 && performance.now() >= this.#restsUntilMs) this.#alone(() => this.#certify())
  }

  /** One at a time: whoever comes meanwhile does without. */
  #alone(work: () => Promise<void>): void {
    if (this.#certifying !== undefined || this.#abort.signal.aborted) return
    clearTimeout(this.#retry)
    this.#certifying = work().catch((error: unknown) => { if (!this.#abort.signal.aborted) this.#ports.onFailure(error) }).finally(() => {
      this.#certifying = undefined
      // The certificate may be here before the block it covers is in the database.
      if (this.#waiting.length > 0 && !this.#abort.signal.aborted) this.#retry = setTimeout(() => this.certify(), Math.max(RETRY_MS, this.#restsUntilMs - performance.now() + 1)).unref()
    })
  }

  async #certify(): Promise<void> {
    const { folder } = this.#ports
    for (let height = this.#waiting[0]; height !== undefined; height = this.#waiting[0]) {
      const proof = await this.#prove(height)
      if (proof === undefined) return this.#dropOldWaiting()
      await folder.writeProof(height, encodeProof(proof))
      this.#waiting.shift()
      // One whose proof was lost is older than others that are proved.
      this.#newest = Math.max(this.#newest, height)
      this.#told = undefined
      await this.#clear()
    }
  }

  async #clear(): Promise<void> {
    await this.#ports.prune()
    await this.#forgetOld()
  }

  /** Undefined until the block is final, and where a step between member sets can be proved neither from here nor by others: a node without its older snapshots goes on all the same, and serves none meanwhile. */
  async #prove(height: number): Promise<SnapshotProof | undefined> {
    const { store, rules, logger } = this.#ports
    try {
      return buildProof(height, store, rules, await this.#knownLinks())
    } catch (error) {
      if (!isUnprovable(error)) throw error
      try {
        return await this.#proveByOthers(height)
      } catch (others) {
        if (!isUnprovable(others)) throw others
        this.#restsUntilMs = performance.now() + UNPROVABLE_RETRY_MS
        logger.warn({ height, code: errorCode(error), others: errorCode(others) }, 'a snapshot cannot be proved yet, and is not served: the members of the past are not known here any more')
        return undefined
      }
    }
  }

  async #proveByOthers(height: number): Promise<SnapshotProof | undefined> {
    const { folder, store, rules, askLinks } = this.#ports
    const proof = buildProof(height, store, rules, await askLinks(this.#abort.signal) ?? [])
    // What others tell may be true and still be of a past that a recovery has ended.
    if (proof !== undefined) checkProof(await folder.manifest(height), encodeProof(proof), rules.chain, rules.periods[0]!)
    return proof
  }

  /** While members are missing nothing becomes final, and each snapshot is the whole state once more. Whichever block is certified next covers the newest. */
  async #dropOldWaiting(): Promise<void> {
    while (this.#waiting.length > KEPT) await this.#ports.folder.remove(this.#waiting.shift()!, this.#abort.signal)
  }

  /** The steps between member sets that others have told, or an older snapshot proves. */
  async #knownLinks(): Promise<readonly MemberSetLink[]> {
    if (this.#told !== undefined) return this.#told
    const proof = this.#newest === 0 ? undefined : await this.#ports.folder.proof(this.#newest)
    return proof === undefined ? [] : decode(snapshotProof, proof, { maxBytes: PROOF_BYTES_MAX }).links
  }

  /**
   * The steps from the genesis set to the one in force at `height` (as `ChainStore.memberSetLinks`), also when the blocks of the first are pruned here. Others are asked for those that cannot be proved from
   * here: who replays the chain past a recovery needs no certificate of a change before it, and seeks none.
   */
  async memberSetLinks(height: number = this.#ports.store.finalHeight): Promise<readonly MemberSetLink[]> {
    const { rules, askLinks } = this.#ports
    const links = await this.keptLinks(height).catch(noneProved)
    const newest = rules.periods.findLast(({ from }) => from <= height) ?? rules.periods[0]!
    if (newest === rules.periods[0] || reach(links, newest)) return links
    this.#asking ??= askLinks(this.#abort.signal).finally(() => { this.#asking = undefined })
    const told = await this.#asking
    // What others tell may be true and still be of a past that a recovery has ended.
    const led = await this.keptLinks(height, told).catch(noneProved)
    // As far as they go, or why they cannot be told from here.
    if (!reach(led, newest)) return this.keptLinks(height)
    this.#told = told
    return led
  }

  /** The same as far as this node can prove them by itself: for others that ask, or two who lack a step would ask one another without end. */
  async keptLinks(height?: number, known?: readonly MemberSetLink[]): Promise<readonly MemberSetLink[]> {
    const { store, rules } = this.#ports
    return store.memberSetLinks(rules.periods, height, known ?? await this.#knownLinks())
  }

  /** Proof that the change of voters at `height` is final, as the newest snapshot's proof keeps it: the block and its certificate may be pruned here. */
  async finalityOfChange(height: number): Promise<Finality | undefined> {
    for (const { kind, value } of await this.#knownLinks()) if (kind === 'change' && Number(value.certificate.content.height) === height) return { certificate: value.certificate, descendant: null }
    return undefined
  }

  /**
   * The newest stay whose next block is kept, and the one from which what is kept goes on: with the blocks above it, it is the whole state. Where blocks are pruned the next one stays too, until it is old
   * enough to go on from: under load the newest never are.
   */
  async #forgetOld(): Promise<void> {
    const { folder, store: { floor }, prunes } = this.#ports
    const heights = (await folder.heights()).filter((height) => !this.#waiting.includes(height))
    const ground = floor === 1 ? undefined : heights.find((height) => height >= floor)
    const next = prunes ? heights.find((height) => height > floor) : undefined
    const fetched = [...this.#fetched.values()].filter(({ atMs }) => performance.now() - atMs < FETCH_MS).map(({ height }) => height)
    const newest = heights.filter((height) => height >= floor).slice(-KEPT)
    for (const height of heights) if (![ground, next, ...newest, ...fetched].includes(height)) await folder.remove(height, this.#abort.signal)
  }

  /** Gives up what is under way; unfinished files are deleted by the next start. */
  async stop(): Promise<void> {
    this.#abort.abort()
    clearTimeout(this.#retry)
    await this.#working
    await this.#sweeping
    await this.#certifying
  }
}

/** Where blocks or snapshots that prove a step are pruned, lost or damaged here, others may have them. */
function noneProved(error: unknown): readonly MemberSetLink[] {
  if (!isUnprovable(error)) throw error
  return []
}

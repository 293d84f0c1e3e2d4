import { mkdir } from 'node:fs/promises'
import { readerOf } from '../../contracts/index.ts'
import { SteleError, errorCode } from '../../primitives/error.ts'
import type { Clock } from '../../primitives/ports.ts'
import { createSigner } from '../../primitives/signature.ts'
import { signatureSelfTest } from '../../primitives/signature-self-test.ts'
import { SnapshotFolder } from '../../state/snapshot/folder.ts'
import { nodeFileSystem } from '../../state/fs/node-file-system.ts'
import { ArchiveShelf } from '../archive/store.ts'
import { ChainFollower } from '../replication/chain-follower.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import { tailOf } from './consensus-wiring.ts'
import { ContractVersions } from '../chain/contract-versions.ts'
import { DiskReadings } from '../chain/disk-usage.ts'
import { countWrites, type CountingFileSystem } from '../chain/write-progress.ts'
import { stopInOrder } from '../../host/shutdown.ts'
import type { ExecutedBlock } from '../chain/executed-block.ts'
import { Executor } from '../chain/executor.ts'
import { headerRules } from '../chain/chain-rules.ts'
import { snapshotsFolder } from '../snapshot/install.ts'
import { LeaderChanges } from '../replication/leader-changes.ts'
import { ModeKeeper } from './mode-keeper.ts'
import { NodeGround } from './startup.ts'
import type { NodeCollaborators, NodeMode, NodeParts, NodeSettings } from './node-parts.ts'
import { keepRoster } from '../membership/roster.ts'
import { OwnKeys, REMOVED } from '../membership/own-keys.ts'
import { RosterServer } from '../membership/roster-proof.ts'
import { mustNotBeOutdated } from '../membership/start-check.ts'
import { StoreKeyHandover } from '../membership/store-key-handover.ts'
import { Changes } from '../../host/changes.ts'
import { Tasks } from '../../host/tasks.ts'
import { REPEAT_SCHEDULE } from '../divergence/evidence.ts'
import { StoreScrub, isStoreDamage } from '../repair/scrub.ts'
import { servePeers } from './serve-peers.ts'
import { verifyNow } from '../signatures/batch.ts'
import { systemClock } from '../../host/system.ts'
import { TransactionReader } from '../signatures/transaction-reader.ts'
import { DEFAULT_VERIFIER, VerifierPool } from '../signatures/verifier.ts'
import { wireNode } from './wire-node.ts'
import type { WiringGround } from './wire-node.ts'

/** How often an idle node looks whether something it holds back has expired, in ms. */
const EXPIRY_LOOK_MS = 1_000

/** A node: opens what it keeps, has its parts wired, starts them in order and stops them in reverse. */
export class SteleNode {
  readonly startedAtMs: number
  /** Wakes the background work of this node and, through `custody_wait`, that of its custodian. */
  readonly changes = new Changes()
  readonly #settings: NodeSettings
  readonly #with: NodeCollaborators
  readonly #clock: Clock
  readonly #executorClass: typeof Executor
  readonly #mode: ModeKeeper
  readonly #scrub: StoreScrub
  readonly #chain: ChainFollower
  readonly #disk: DiskReadings
  readonly #ledgerFiles: CountingFileSystem
  readonly #leaderChanges = new LeaderChanges()
  readonly #stopping = new AbortController()
  readonly #tasks: Tasks
  #parts: NodeParts | undefined
  #starting: Promise<void> | undefined
  #stopped: Promise<void> | undefined
  #archives: ArchiveShelf | undefined
  #expiryTimer: NodeJS.Timeout | undefined

  /** `executorClass` is a seam for the test that plants a wrong write. */
  constructor(settings: NodeSettings, collaborators: NodeCollaborators, executorClass: typeof Executor = Executor) {
    const { logger, fatal, damaged = fatal, fileSystem, clock = systemClock } = collaborators
    this.#settings = settings
    this.#with = collaborators
    this.#clock = clock
    this.startedAtMs = clock.nowMs()
    this.#executorClass = executorClass
    this.#tasks = new Tasks(logger, { signal: this.#stopping.signal })
    this.#scrub = new StoreScrub(settings.config.dataDir, { fileSystem, logger, signal: this.#stopping.signal })
    const suspecting = (tell: typeof fatal) => (error: unknown): void => {
      this.#scrub.suspect(error)
      tell(error)
    }
    this.#mode = new ModeKeeper({ quiet: () => this.#quiet(), fatal: suspecting(fatal), damaged: suspecting(damaged), logger })
    this.#chain = new ChainFollower(() => this.parts, clock, logger)
    this.#ledgerFiles = countWrites(fileSystem ?? nodeFileSystem)
    this.#disk = new DiskReadings(settings.config.dataDir, logger)
  }

  get parts(): NodeParts {
    if (this.#parts === undefined) throw new SteleError({ code: 'NODE_NOT_STARTED', message: 'the node is not started' })
    return this.#parts
  }

  get mode(): NodeMode { return this.#mode.mode }
  /** Why the node is in repair mode, with the height; undefined in every other mode. */
  get repairReason(): string | undefined { return this.#mode.repairReason }
  /** True when the node differs from the others, and serves nothing until a person acts. */
  get isHeld(): boolean { return this.#mode.isHeld }
  get leaderChanges(): number { return this.#leaderChanges.count }
  get freeBytes(): number { return this.#disk.freeBytes }
  get databaseBytes(): number { return this.#disk.databaseBytes }
  get ledgerBytes(): number { return this.#disk.ledgerBytes }
  /** Age of the oldest committed block that is not final, in ms; 0 when there is none. */
  get finalityLagMs(): number { return this.#chain.finalityLagMs }

  /** Calls `listener` for each committed block, in order; returns how to end that. */
  onCommitted(listener: (block: ExecutedBlock) => void): () => void {
    return this.#chain.onCommitted(listener)
  }

  /** Calls `listener` with each new final height; returns how to end that. */
  onFinal(listener: (height: number) => void): () => void {
    return this.#chain.onFinal(listener)
  }

  /** Resolves once the node takes part; that is after the repair when its stores are damaged. Throws what opening them throws, and `NODE_STOPPING`. */
  start(): Promise<void> {
    this.#starting ??= this.#start().catch((error: unknown) => {
      this.#disk.stop()
      if (isStoreDamage(error) || (errorCode(error) ?? 'INVARIANT_BROKEN') === 'INVARIANT_BROKEN') this.#scrub.suspect(error)
      throw error
    })
    return this.#starting
  }

  async #start(): Promise<void> {
    const { config } = this.#settings
    const { logger, rejoin } = this.#with
    signatureSelfTest()
    signatureSelfTest((publicKey, message, signature) => verifyNow({ publicKey, message, signature }))
    await mkdir(config.dataDir, { recursive: true, mode: 0o700 })
    // From now on: making the state again takes long, and may fill the disk.
    await this.#disk.start()
    const rules = headerRules(this.#settings.genesis)
    const snapshots = new SnapshotFolder(snapshotsFolder(config.dataDir), rules.chain)
    const ground = new NodeGround({ settings: this.#settings, collaborators: { ...this.#with, fileSystem: this.#ledgerFiles }, rules, snapshots, mode: this.#mode, scrub: this.#scrub, clock: this.#clock, signal: this.#stopping.signal })
    const justJoined = await ground.join()
    const parts = this.#parts = await wireNode(await this.#open(ground, rules, snapshots, justJoined), {
      onCommitted: (block) => this.#chain.committed(block), onFinal: (height) => this.#chain.final(height),
      onRoleChange: (state) => { this.#leaderChanges.see(state); this.changes.notify() }, onDetourChange: () => this.changes.notify(), onFenced: () => this.#mode.enter('fenced'),
      standAside: (error) => this.#mode.standAside(error), halt: (reason) => this.#mode.halt(reason), failed: this.#mode.failed,
    })
    const { network, presence, relay, driver, ledger, world, watch, clocks, execution, pursuit, rosterPursuit } = parts
    // Before the first line opens: others that start at the same time follow nobody until it has answered.
    const members = new RosterServer(parts, logger)
    this.#chain.onFinal(() => members.final())
    parts.applier.onFlushed(() => members.final())
    this.#chain.onFinal(() => this.changes.notify())
    parts.applier.onFlushed(() => this.changes.notify())
    await network.start()
    servePeers(parts, logger)
    this.#tasks.repeat({ schedule: REPEAT_SCHEDULE, failure: 'evidence could not be gossiped again', pass: async () => parts.evidence.repeat() })
    pursuit.start()
    rosterPursuit.start()
    presence.start()
    relay.start()
    this.#chain.recall()
    driver.start(ledger.lastIndex() > world.appliedIndex ? tailOf(ledger, world.appliedIndex) : [])
    parts.leadership.start()
    parts.detour.start()
    this.#tasks.repeat(parts.outage.background)
    if (rejoin !== undefined) watch.start(justJoined)
    await this.#disk.read()
    clocks.start()
    this.#expiryTimer = setInterval(() => { if (execution.releaseExpired()) driver.kick() }, EXPIRY_LOOK_MS).unref()
    if (this.#stopping.signal.aborted) return
    this.#tasks.repeat(...this.#scrub.background(world, this.#mode.failed))
    this.#mode.enter('normal')
    logger.info({ height: world.height, peer: network.host.peerId, listen: network.host.addresses() }, 'node started')
  }

  /** Opens the stores, and closes them again when the node may not take part from where they stand. */
  async #open(ground: NodeGround, rules: ChainRules, snapshots: SnapshotFolder, justJoined: boolean): Promise<WiringGround> {
    const { config, keys } = this.#settings
    const { logger, metrics } = this.#with
    const { registry } = ground
    const signer = createSigner(keys.attestation)
    const archives = this.#archives = await ArchiveShelf.open(config.dataDir, rules, logger)
    const verifier = new VerifierPool({ ...DEFAULT_VERIFIER, threads: config.verifier.threads }, this.#with.fatal)
    const reader = new TransactionReader(rules.chain, (items, atDoor) => verifier.verifyUnseen(items, atDoor))
    // Until the node takes part, damage is what opening itself looks for.
    const onDamaged = (error: unknown): void => {
      this.#scrub.suspect(error)
      if (this.#parts !== undefined) this.#mode.failed(error)
    }
    const { ledger, world, ground: stores } = await ground.open({ executorClass: this.#executorClass, signer, verifier, reader, archives }, justJoined, onDamaged).catch(async (error: unknown) => {
      await verifier.stop()
      throw error
    })
    const ownKeys = new OwnKeys(config.node, keys)
    const storeKey = new StoreKeyHandover({ dataDir: config.dataDir, node: config.node, attestationSeed: keys.attestation }, rules, logger)
    const versions = new ContractVersions(registry, logger)
    try {
      mustNotBeOutdated(config.dataDir, { startTerm: ledger.recovered.hardState.term, startLast: ledger.recovered.lastIndex })
      const { tip } = stores.executor
      registry.under(tip.rules.activations).requireAt(BigInt(tip.height + 1))
      versions.look(tip.rules.activations, tip.height)
      // Before the keys are judged: a start with the old keys makes up for a write that failed.
      storeKey.follow(readerOf(world.view()), { height: BigInt(tip.height), timeMs: tip.timeMs })
      await storeKey.settled()
      const standing = ownKeys.admit(readerOf(world.view()), { joins: config.p2p.peers !== undefined, formerly: rules.keysOf(config.node) })
      // Its vote is taken, and the end of that is not known here; a recovery of the chain may still give it back, so it starts.
      if (standing === 'removed') logger.error({ code: 'NODE_REMOVED' }, REMOVED)
      if (standing === 'ahead') logger.warn({ code: 'NODE_KEYS_AHEAD' }, 'the ledger here names other keys for this node; it follows without a vote until it has come to the vote that gave it these. If there was none, nobody lets it in: check `keystore`')
    } catch (error) {
      await Promise.all([verifier.stop(), ledger.close(), world.close()])
      archives.close()
      throw error
    }
    const known = ground.known(readerOf(world.view()), world.height)
    keepRoster(config.dataDir, known, logger)
    const roster = ground.roster(known)
    const network = await ground.network(metrics, roster)
    return { ...stores, settings: this.#settings, collaborators: this.#with, rules, snapshots, ledger, ledgerSteps: () => this.#ledgerFiles.finishedSteps(), world, network, known, rosterHeight: roster.height, routed: (nodes) => ground.routed(nodes), registry, versions, ownKeys, storeKey, signer, verifier, reader, archives, clock: this.#clock, signal: this.#stopping.signal }
  }

  /** Says `stopping` from now on. */
  announceStop(): void {
    this.#mode.enter('stopping')
  }

  /** Before the start: the node is not to take part, and says why. */
  async hold(reason: string): Promise<void> {
    this.#mode.enterRepair(reason, true)
    await this.#disk.start()
  }

  /** Stops in reverse order, and always ends; everything acknowledged is on disk. A second call waits for the first. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  async #stop(): Promise<void> {
    const { logger } = this.#with
    this.#mode.enter('stopping')
    // With a code: what the stop interrupts fails with it, and a failure without one would end the process as a broken invariant.
    this.#stopping.abort(new SteleError({ code: 'NODE_STOPPING', message: 'the node is stopping', retryable: true }))
    // A start under way ends with its own error, which its caller gets; here only its end matters.
    const started = this.#starting?.catch((error: unknown) => logger.debug({ code: errorCode(error) }, 'the start was ended'))
    try {
      await stopInOrder([['start', () => started]], logger)
    } finally {
      this.#disk.stop()
      if (this.#parts !== undefined) await this.#stopParts(this.#parts)
    }
  }

  async #stopParts(parts: NodeParts): Promise<void> {
    const { driver, relay, finality, network, verifier, applier, world, ledger, maker, watch, clocks, keeper, pursuit, rosterPursuit, presence } = parts
    const { logger } = this.#with
    clearInterval(this.#expiryTimer)
    clocks.stop()
    watch.stop()
    parts.leadership.stop()
    await stopInOrder([
      // Writes go on without an election when a leader is stopped in order.
      ['leadership', async () => { if (await parts.leadership.handOver('stopping')) logger.info({}, 'the leadership was handed over') }],
      ['peer requests', () => { for (const part of [keeper, relay, parts.detour, pursuit, rosterPursuit]) part.stop() }],
      ['presence', () => presence.stop()],
      ['consensus', () => { for (const part of [driver, finality]) part.stop() }],
      ['network', () => network.stop()],
      ['applier', () => applier.settled()],
      ['store key', () => parts.storeKey.settled()],
      ['snapshots', () => maker.stop()],
      ['verifier', () => verifier.stop()],
      ['scrub', () => this.#tasks.stop()],
      ['ledger', () => ledger.close()],
      ['state', () => world.close()],
      ['archives', () => this.#archives?.close()],
    ], logger)
    logger.info({}, 'node stopped')
  }

  /** At once: nothing more is voted, acknowledged, attested or relayed. */
  #quiet(): void {
    this.#parts?.driver.stop()
    this.#parts?.finality.stop()
    this.#parts?.relay.stop()
    this.#parts?.detour.stop()
  }
}

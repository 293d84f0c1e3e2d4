import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { RpcPorts } from '../rpc/methods/index.ts'
import { BEYOND_LOOPBACK, ratesOf } from '../rpc/options.ts'
import type { RpcOptions } from '../rpc/options.ts'
import { RpcServer, TLS_SETTINGS } from '../rpc/server.ts'
import { HealthServer } from '../rpc/health.ts'
import { PrometheusRegister } from '../rpc/metrics-register.ts'
import { SteleError, errorCode } from '../primitives/error.ts'
import { createSigner } from '../primitives/signature.ts'
import type { Clock, Logger } from '../primitives/ports.ts'
import { takeLock } from '../host/lock.ts'
import { watchCertificates } from '../host/certificate-expiry.ts'
import { certificateChecks, ServerTls } from '../host/tls.ts'
import { tokenCheck, type TokenCheck } from '../host/token.ts'
import type { Config } from './config/config.ts'
import { ended, endedInTime } from '../host/shutdown.ts'
import type { Executor } from './chain/executor.ts'
import { createBlockMetrics } from './chain/block-metrics.ts'
import { timeSyncs } from './chain/sync-metrics.ts'
import { isFork, readHold, writeHold } from './divergence/quarantine.ts'
import { AccountMonitor } from './alerts/account-monitor.ts'
import { AlertLog } from './alerts/alert-log.ts'
import { alertMetricsTask } from './alerts/alert-service.ts'
import type { NodeCluster } from './api/health/cluster.ts'
import { createRpcPorts } from './api/index.ts'
import { watchBackupsTask, type BackupWatch } from './backup/metrics.ts'
import { LookupRows } from './chain/lookup-rows.ts'
import { carryOverTask } from './charts/carry-over.ts'
import { ChartService } from './charts/chart-service.ts'
import { outageMetricsTask } from './charts/outage/mode-metrics.ts'
import { openDirectories } from './directory/directory-service.ts'
import { readerOf } from '../contracts/index.ts'
import { isMemberPortal } from '../contracts/membership/announce.ts'
import { PackMonitor } from './charts/pack-monitor.ts'
import { lateBoundPorts } from './api/late-bound.ts'
import { NodeReads } from './api/reads.ts'
import { bareReadings } from './api/startup-readings.ts'
import { PeerRenewal } from './records/peer-renewal.ts'
import { ReleaseCheck } from './records/release-check.ts'
import { ledgerStateOf } from './records/final-state.ts'
import { startAnswering } from './search/answering.ts'
import { indexCleanupTask } from './search/index-cleanup.ts'
import { SearchKeyHolder } from './search/key-holder.ts'
import { SteleNode } from './runtime/stele-node.ts'
import { systemClock } from '../host/system.ts'
import type { JoinReason, NodeSettings } from './runtime/node-parts.ts'
import { nodeStores } from './config/stores.ts'
import { GrowthWatch } from '../storage/growth/watch.ts'
import { prepareVault } from './config/vault-place.ts'
import { VaultService } from './records/vault-service.ts'
import { Tasks } from '../host/tasks.ts'
import { STELE_VERSION } from '../host/version.ts'
import type { FileSystem } from '../state/fs/file-system.ts'
import { nodeFileSystem } from '../state/fs/node-file-system.ts'

/** A whole node: consensus, vault, RPC, health. Started in order, stopped in reverse; begun anew in the same process when damage is met. */
export class NodeProcess {
  readonly #settings: NodeSettings
  readonly #logger: Logger
  readonly #register: PrometheusRegister
  readonly #health: HealthServer
  /** Outlives the listener, so that a restart within the process keeps the last good certificate. */
  readonly #tls: ServerTls | undefined
  readonly #hasToken: TokenCheck
  readonly #createNode: (reason?: JoinReason) => SteleNode
  /** Outlives a restart within the process. A stop does not wait for it, since a backup destination may hang. */
  readonly #backupWatch: Tasks
  #backups: BackupWatch | undefined
  #tasks: Tasks | undefined
  #node: SteleNode
  #vault: VaultService | undefined
  #rpc: RpcServer | undefined
  #cluster: NodeCluster | undefined
  #charts: ChartService | undefined
  #restarting: Promise<void> | undefined
  /** What is being started now; settles with it. */
  #busy: Promise<unknown> = Promise.resolve()
  #refusedAt: number | undefined
  #held: string | undefined
  /** What the operator has set since the start. It outlives a restart within the process. */
  #prefersNotToLead: boolean | undefined
  #stopping: Promise<void> | undefined
  #unlock: (() => Promise<void>) | undefined

  constructor(settings: NodeSettings, logger: Logger, fatal: (error: unknown) => void, executorClass?: typeof Executor, clock: Clock = systemClock, disk: FileSystem = nodeFileSystem) {
    const { config } = settings
    this.#settings = settings
    this.#logger = logger
    this.#backupWatch = new Tasks(logger)
    this.#tls = config.rpc.tls && new ServerTls('rpc', config.rpc.tls)
    this.#hasToken = tokenCheck(config.statusTokenFile)
    const adminTls = config.admin.tls && new ServerTls('admin', config.admin.tls)
    this.#register = new PrometheusRegister({ processMetrics: true })
    watchCertificates(logger, this.#register)
    const fileSystem = timeSyncs(disk, clock, this.#register)
    this.#createNode = (reason) => new SteleNode(settings, {
      logger, metrics: this.#register, clock, fileSystem, fatal, outdated: fatal, join: reason, rejoin: (wanted) => this.#begin(fatal, wanted),
      damaged: (error) => this.#damaged(error, fatal),
    }, executorClass)
    this.#node = this.#createNode()
    const readings = { read: () => ({ ...(this.#cluster?.read() ?? bareReadings(this.#node, settings)), pendingSyncMs: fileSystem.pendingSyncMs() }) }
    this.#health = new HealthServer({ host: config.admin.host, port: config.admin.port, allowInsecure: config.rpc.allowInsecure }, { readings, listenerChecks: certificateChecks, register: this.#register, logger, https: adminTls?.options, hasToken: this.#hasToken, build: { version: STELE_VERSION, node: String(config.node) } })
    adminTls?.keepCurrent(this.#health.app.server)
  }

  /** The node of now; another one after damage was met. */
  get node(): SteleNode { return this.#node }

  /** Why the node serves nothing until an operator acts; undefined when it is not held. */
  get heldFor(): string | undefined { return this.#held }

  /** Resolves with the URLs of both listeners once the node serves, or is held. While its stores are repaired both listeners answer how it is, and nothing else. `LEDGER_LOCKED` when it runs already. */
  async start(): Promise<{ readonly rpc: string; readonly metrics: string }> {
    const { dataDir } = this.#settings.config
    mkdirSync(dataDir, { recursive: true, mode: 0o700 })
    // The ledger's own lock is not held while a node is held, begins anew or puts a snapshot in place. Before the ports: a taken one does not say by whom.
    this.#unlock = await takeLock(join(dataDir, 'node.lock'))
    try {
      const metrics = await this.#health.start()
      const { config, genesis } = this.#settings
      if (genesis.kind !== 'development' || config.backup) {
        this.#backups = watchBackupsTask(config, this.#register, this.#logger)
        this.#backupWatch.repeat(this.#backups)
      }
      const serving = this.#serve()
      this.#busy = serving
      return { rpc: await serving, metrics }
    } catch (error) {
      // Listeners left open would keep a process alive that serves nothing. Who stops a node that has not started yet hears of the stop first.
      await this.stop()
      throw error
    }
  }

  /** Changes `consensus.preferNotToLead` while the node runs. */
  preferNotToLead(prefers: boolean): void {
    this.#prefersNotToLead = prefers
    if (this.#cluster !== undefined) this.#node.parts.leadership.prefersNotToLead = prefers
  }

  /** Safe to call twice, and before the start has ended. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  async #stop(): Promise<void> {
    void this.#backupWatch.stop()
    await this.#stopServing()
    await this.#restarting
    await this.#stopServing()
    await this.#health.stop()
    await this.#unlock?.()
  }

  /** Opens the listener; it answers from `served` once there is something. */
  async #listen(served: () => RpcPorts | undefined): Promise<string> {
    const pem = this.#tls?.options
    const tls = pem && { key: pem.key, certificate: pem.cert, ...(pem.ca !== undefined && { clientAuthority: pem.ca }) }
    const isPortal = (origin: string): boolean => served() !== undefined && isMemberPortal(readerOf(this.#node.parts.world.view()), origin)
    const rpc = new RpcServer({ ...listenerOptions(this.#settings.config.rpc), ...(tls && { tls }) }, { hasToken: this.#hasToken, isMemberPortal: isPortal, ports: lateBoundPorts(served, () => this.#node, this.#settings), logger: this.#logger, metrics: this.#register, clock: systemClock, version: STELE_VERSION })
    this.#tls?.attach(rpc.app.server, TLS_SETTINGS)
    this.#rpc = rpc
    return rpc.start()
  }

  async #serve(): Promise<string> {
    const { keys, config } = this.#settings
    const hold = readHold(config.dataDir)
    if (hold !== undefined) {
      this.#logger.error({ code: hold.code, height: hold.height, reason: hold.reason }, 'the node differs from the cluster; it serves nothing until an operator acts (stele hold)')
      return this.#holdFor(hold.reason)
    }
    const tasks = this.#tasks = new Tasks(this.#logger)
    const { logger, signal } = tasks
    await prepareVault(this.#settings, this.#logger)
    let served: RpcPorts | undefined
    // A node that has left consensus because it differs serves nothing, from that very moment on.
    const url = await this.#listen(() => (this.#node.mode === 'repair' ? undefined : served))
    await this.#node.start()
    const { parts } = this.#node
    const countBlock = createBlockMetrics(this.#register)
    this.#node.onCommitted((block) => countBlock(block, parts.driver.status.role === 'leader' ? parts.clock.nowMs() : undefined))
    this.#vault = new VaultService(this.#node, keys, this.#logger, this.#register)
    await this.#vault.start()
    const release = new ReleaseCheck(this.#node, createSigner(keys.attestation))
    release.start()
    const charts = new ChartService(keys, { parts: this.#node.parts, changes: this.#node.changes, vault: this.#vault, tasks })
    this.#charts = charts
    const earlier = await parts.storeKey.earlierFolders()
    await charts.open(earlier)
    const searchKeys = new SearchKeyHolder(keys.attestation, this.#node.parts, this.#logger)
    await searchKeys.start(earlier)
    const searches = startAnswering(keys.attestation, { parts: this.#node.parts, keys: searchKeys, blobs: this.#vault.blobs, inventory: this.#vault.inventory, reads: new NodeReads(this.#node), logger: this.#logger, metrics: this.#register })
    const directories = await openDirectories(keys, { parts, tasks })
    const peerRenewal = new PeerRenewal({ parts, vault: this.#vault, services: [charts.notes, directories.main, directories.parts], changes: this.#node.changes, logger, signal: this.#vault.archiving.signal })
    peerRenewal.listen()
    this.#vault.archiving.repeat(...peerRenewal.background)
    const monitor = new PackMonitor(this.#node, { inventory: this.#vault.inventory, store: charts.store, peerRenewal, logger, metrics: this.#register, signal })
    monitor.listen()
    const alerts = new AlertLog(parts.world, this.#vault.trail.rows, signal)
    const accounts = new AccountMonitor(this.#node, { logger, metrics: this.#register, signal })
    const lookups = new LookupRows({ prunes: parts.config.prune.keepBlocks > 0 }, { world: parts.world, store: parts.store, archives: parts.archives, chain: parts.rules.chain, logger, signal })
    const { store: vault } = this.#vault
    const growth = new GrowthWatch(nodeStores(config), { logger, metrics: this.#register, signal, countedBytes: () => (vault.isCounted ? Number(vault.usedBytes) : undefined) })
    tasks.repeat(
      ...growth.background,
      indexCleanupTask({ world: parts.world, ledger: ledgerStateOf(parts), inventory: this.#vault.inventory, blobs: this.#vault.copies, keys: searchKeys.store, clock: parts.clock, signal }),
      carryOverTask({ earlier, stores: [charts.store.files, searchKeys.store.files], erasures: charts.erasures, ownKeys: parts.ownKeys, ledger: ledgerStateOf(parts), logger, signal }),
      alertMetricsTask(parts, alerts, this.#register),
      outageMetricsTask(charts.outages, this.#register),
      ...monitor.background,
      ...accounts.background,
      ...lookups.background,
    )
    const { ports, cluster } = createRpcPorts(this.#node, this.#vault, release, charts, directories, monitor, alerts, accounts, searchKeys, searches, () => this.#backups?.status() ?? null, this.#logger)
    cluster.start()
    served = ports
    this.#cluster = cluster
    if (this.#prefersNotToLead !== undefined) this.preferNotToLead(this.#prefersNotToLead)
    return url
  }

  async #stopServing(): Promise<void> {
    // Readiness turns first, so that callers go elsewhere before the listener closes.
    if (this.#stopping !== undefined) this.#node.announceStop()
    if (this.#rpc !== undefined) await ended('rpc', this.#rpc.stop(), this.#logger)
    if (this.#tasks !== undefined) await ended('background work', Promise.all([this.#tasks.stop(), this.#vault?.archiving.stop()]), this.#logger)
    if (this.#charts !== undefined) await ended('charts', this.#charts.close(), this.#logger)
    if (this.#vault !== undefined) await ended('vault', this.#vault.stop(), this.#logger)
    this.#rpc = undefined
    this.#charts = undefined
    this.#vault = undefined
    this.#cluster = undefined
    await this.#node.stop()
  }

  /** Damage met while running goes the way of damage found at the start, and so does a snapshot that is to be taken: stop, mend or join, serve again; the process stays. */
  #begin(fatal: (error: unknown) => void, reason?: JoinReason, heldFor?: string): void {
    if (this.#stopping !== undefined) return
    // One after the other: a node may meet damage while the listener around it is still being opened. How that ended is for whoever began it.
    const before = this.#busy.then(() => undefined, () => undefined)
    const run = before.then(() => this.#restart(reason, heldFor))
    this.#busy = run
    this.#restarting = run.catch((cause: unknown) => { if (this.#stopping === undefined) fatal(cause) })
  }

  /**
   * A block that this node alone refuses is executed once more after a start from its own disk; when it refuses again, or has committed what the cluster did not or what contradicts
   * its own word, it serves nothing until an operator acts.
   */
  #damaged(error: unknown, fatal: (error: unknown) => void): void {
    if (this.#stopping !== undefined) return
    const code = errorCode(error)
    const height = error instanceof SteleError ? Number(error.details['height']) : 0
    const held = isFork(code) || (code === 'BLOCK_CERTIFIED_ELSEWHERE' && this.#refusedAt === height)
    if (code === 'BLOCK_CERTIFIED_ELSEWHERE') this.#refusedAt = height
    const reason = this.#node.repairReason ?? code ?? 'damaged'
    if (held) writeHold(this.#settings.config.dataDir, { v: 1, code, height, reason: reason.slice(0, 1024), sinceMs: systemClock.nowMs() })
    this.#logger.error({ error }, held ? 'the node differs from the cluster; it serves nothing until an operator acts' : 'damage was met; the node stops taking part and repairs itself')
    this.#begin(fatal, undefined, held ? reason : undefined)
  }

  async #restart(reason: JoinReason | undefined, heldFor: string | undefined): Promise<void> {
    await endedInTime(this.#stopServing())
    if (this.#stopping !== undefined) return
    this.#node = this.#createNode(reason)
    if (heldFor === undefined) return void await this.#serve()
    await this.#holdFor(heldFor)
  }

  /** Answers how it is, and nothing else: no ledger is opened, so nothing can be voted, acknowledged or attested. */
  async #holdFor(reason: string): Promise<string> {
    this.#held = reason
    await this.#node.hold(reason)
    return this.#listen(() => undefined)
  }
}

/** What the configuration says of the RPC listener, in its own words. */
export function listenerOptions({ requestsPerMinute, connectionsPerAddress, tls: _files, ...same }: Config['rpc']): Partial<RpcOptions> {
  const perSecond = requestsPerMinute === undefined ? same.trustedProxies && BEYOND_LOOPBACK.requestsPerSecond : Math.ceil(requestsPerMinute / 60)
  return {
    ...same, ...(perSecond === undefined ? {} : { requestsPerSecond: perSecond, rates: ratesOf(perSecond) }),
    ...(connectionsPerAddress === undefined ? {} : { connectionsPerAddressMax: connectionsPerAddress }),
  }
}

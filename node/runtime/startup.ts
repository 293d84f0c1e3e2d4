import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { builtInRegistry, readerOf } from '../../contracts/index.ts'
import type { Reader, Registry } from '../../contracts/index.ts'
import { createNetwork } from '../../p2p/network.ts'
import type { Network } from '../../p2p/network.ts'
import { DEFAULT_P2P } from '../../p2p/options.ts'
import type { PeerRecord } from '../../p2p/roster.ts'
import { errorCode } from '../../primitives/error.ts'
import { noMetrics } from '../../primitives/ports.ts'
import type { Clock, MetricsRegister } from '../../primitives/ports.ts'
import type { Signer } from '../../primitives/signature.ts'
import { openLedger } from '../../state/ledger/open.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import type { LedgerCollaborators } from '../../state/ledger/options.ts'
import { nodeFileSystem, nodeTimers } from '../../state/fs/node-file-system.ts'
import type { SnapshotFolder } from '../../state/snapshot/folder.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { ArchiveShelf } from '../archive/store.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import { ChainStore } from '../chain/chain-store.ts'
import type { Executor } from '../chain/executor.ts'
import { joinWithNetwork } from '../sync/join-network.ts'
import { completeJoin, dropPassedJoin, hasRoomToJoin, replacedFolder } from '../snapshot/install.ts'
import { BEHIND_BLOCKS } from '../sync/join-watch.ts'
import { mustNotHaveLostLedger } from '../chain/ledger-lost.ts'
import type { ModeKeeper } from './mode-keeper.ts'
import type { NodeCollaborators, NodeSettings } from './node-parts.ts'
import { genesisNodes, newestRoster, nodesIn, rosterAtStart } from '../membership/roster.ts'
import type { RosterAt } from '../membership/roster.ts'
import { recoverTip, recoverWindow } from '../chain/load-tip.ts'
import { recoveryAbove } from '../membership/recovery-file.ts'
import type { StoreScrub } from '../repair/scrub.ts'
import { RepairRoom } from '../repair/session.ts'
import type { Ground } from '../repair/state.ts'
import { openStores } from '../repair/repair.ts'
import { askMembers, isNewer } from '../membership/roster-proof.ts'
import { addressesOf } from '../config/routes.ts'
import { snapshotWindow } from '../snapshot/restore.ts'
import { systemRandom } from '../../host/system.ts'
import { TransactionReader } from '../signatures/transaction-reader.ts'
import type { VerifierPool } from '../signatures/verifier.ts'

export interface NodeGroundPorts {
  readonly settings: NodeSettings
  readonly collaborators: NodeCollaborators
  readonly rules: ChainRules
  readonly snapshots: SnapshotFolder
  readonly mode: ModeKeeper
  readonly scrub: StoreScrub
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** What execution needs besides the stores. */
export interface ExecutionTools { readonly executorClass: typeof Executor; readonly signer: Signer; readonly verifier: VerifierPool; readonly reader: TransactionReader; readonly archives: ArchiveShelf }

/** What a node stands on before it takes part: its network's address book, a snapshot it joins by, ledger and state opened whole. */
export class NodeGround {
  readonly #ports: NodeGroundPorts
  readonly registry: Registry
  /** The newest that members proved before the stores could be read. */
  #learned: RosterAt = { height: 0, nodes: [] }

  constructor(ports: NodeGroundPorts) {
    this.#ports = ports
    this.registry = ports.collaborators.registry ?? builtInRegistry()
  }

  /** Addresses as this node dials them. */
  routed(nodes: readonly PeerRecord[]): PeerRecord[] {
    return nodes.map((record) => ({ ...record, addresses: addressesOf(record.node, record.addresses, this.#ports.settings.config.p2p.routes) }))
  }

  /** The nodes that `reader`'s state names at `height`, or genesis, or what members have proved since. */
  known(reader?: Reader, height = 0): RosterAt {
    const { config, genesis } = this.#ports.settings
    const kept = newestRoster(config.dataDir, { height, nodes: reader === undefined ? genesisNodes(genesis) : nodesIn(reader) })
    return this.#learned.height > kept.height ? this.#learned : kept
  }

  /** Whom this node goes by: those that are `known`, and its file of peers where that is of a later height. */
  roster(known = this.known()): RosterAt {
    const { node, p2p } = this.#ports.settings.config
    return rosterAtStart(node, known, p2p.peers)
  }

  /** While the stores cannot be read: has the members of now proved by whoever is connected. False when nobody proves them. */
  async #learn(network: Network): Promise<boolean> {
    const { collaborators: { logger }, rules, signal } = this.#ports
    const found = await askMembers({ sync: network.sync, nodes: network.peers.connectedNodes(), chain: rules.chain, trusted: rules.periods[0]!, signal, logger })
    if (found === undefined) return false
    // A single member may have been asked, and have shown how it was once: whoever had other keys then would be refused from now on, and nobody left to say better.
    if (found.roster !== undefined && found.roster.height > this.roster().height) {
      this.#learned = found.roster
      network.roster.update(this.routed(found.roster.nodes))
    }
    if (isNewer({ periods: found.periods }, rules)) rules.know(found.periods)
    return true
  }

  /** The network among these nodes. */
  network(metrics: MetricsRegister, { nodes }: RosterAt = this.roster()): Promise<Network> {
    const { settings: { config, keys }, collaborators: { logger }, rules, clock } = this.#ports
    return createNetwork({ chain: rules.chain, self: config.node, secret: keys.transport, p2p: { ...DEFAULT_P2P, listen: config.p2p.listen }, members: this.routed(nodes) }, { logger, metrics, clock, random: systemRandom })
  }

  /** Puts a finished installation in place, or takes a snapshot when the node was begun for that. A node that finds no snapshot starts with what it has. True when this process has built the state just now. Throws `DATA_FOLDER_SPLIT`, `LEDGER_LOST`, SNAPSHOT_*, LEDGER_*, STATE_*. */
  async join(): Promise<boolean> {
    const { settings: { config, genesis }, collaborators: { logger, join: reason }, rules, mode, signal } = this.#ports
    const done = await completeJoin(config.dataDir)
    this.#tellJoined(done)
    await mustNotHaveLostLedger(config.dataDir, config.node, this.#disk().fileSystem)
    if (done !== undefined || reason === undefined) return false
    mode.enterRepair('sync: looking for a snapshot')
    // Others have the first few blocks, unless nobody serves what comes next.
    const ownMin = reason === 'required' ? 1 : Math.min(BEHIND_BLOCKS, config.snapshots.joinBehindBlocks ?? BEHIND_BLOCKS)
    const height = await joinWithNetwork({
      dataDir: config.dataDir, chain: rules.chain, trusted: rules.periods[0]!, lifetimeMsMax: genesis.parameters.lifetimeMsMax, segmentBytes: config.ledger.segmentBytes, required: reason === 'required',
      keepsFrom: config.prune.keepBlocks === 0 ? ownMin : Infinity, hasRoom: (bytes) => hasRoomToJoin(config.dataDir, bytes), ledger: this.#disk(), createNetwork: () => this.network(noMetrics), learn: (network) => this.#learn(network), logger, signal, onStep: (text) => mode.enterRepair(text),
    }).catch((error: unknown) => {
      if (errorCode(error) !== 'LEDGER_DAMAGED') throw error
      // Votes and attestations of the old ledger go over into the new one, so it is repaired first: `open` does that, and whoever is still behind then joins.
      logger.warn({ code: 'LEDGER_DAMAGED' }, 'the ledger is damaged: it is repaired before a snapshot takes its place')
      return undefined
    })
    this.#tellJoined(height)
    mode.leaveRepair()
    return height !== undefined
  }

  #tellJoined(height: number | undefined): void {
    const { settings: { config }, collaborators: { logger } } = this.#ports
    if (height === undefined) return
    const replaced = replacedFolder(config.dataDir, height)
    if (existsSync(replaced)) logger.warn({ height, replaced }, 'joined by snapshot; the blocks that this node had lie in a folder of their own: make an archive of them')
    else logger.info({ height }, 'joined by snapshot')
  }

  /** Ledger and state, mended where needed, and what executes on them. Damage met later goes to `onDamaged`. Throws LEDGER_*, STATE_* and `NODE_STOPPING`. */
  async open(tools: ExecutionTools, justProved: boolean, onDamaged: (error: unknown) => void): ReturnType<typeof openStores> {
    const { settings: { config, genesis }, collaborators: { logger, fatal }, rules, snapshots, mode, scrub, signal } = this.#ports
    const room = new RepairRoom({
      createNetwork: () => this.network(noMetrics), learn: (network) => this.#learn(network), others: () => rules.members.voters.map(({ node }) => node).filter((node) => node !== config.node),
      logger, onRepair: (reason) => mode.enterRepair(reason),
    }, signal)
    const stores = await openStores(join(config.dataDir, 'state'), {
      rules, room, genesis, justProved, chain: rules.chain, limits: rules.limits, snapshots, createGround: (ledger, world) => this.#executorOn(ledger, world, tools), logger, signal, onRebuild: (reason) => mode.enterRepair(reason), onDamaged,
      isScrubbed: () => scrub.covers('state'),
      // While the disk of a leader stands still, the others go on committing what it cuts: the mempool bounds how much that can be.
      openLedger: () => openLedger({ directory: join(config.dataDir, 'ledger'), chainId: rules.chain, segmentBytes: config.ledger.segmentBytes, queueBytesMax: 2 * config.mempool.bytesMax, useSummaries: scrub.covers('ledger') }, { ...this.#disk(), failed: fatal, damaged: onDamaged }),
    })
    scrub.opened()
    await dropPassedJoin(config.dataDir, rules.chain, stores.world.height)
    mode.leaveRepair()
    return stores
  }

  async #executorOn(ledger: Ledger, world: WorldState, { executorClass, signer, verifier, reader, archives }: ExecutionTools): Promise<Ground> {
    const { settings: { config, genesis }, rules, snapshots } = this.#ports
    const { registry } = this
    const store = new ChainStore(rules.chain, ledger, world, archives)
    const tip = recoverTip(world, store, genesis)
    rules.load(readerOf(world.view()))
    const window = await recoverWindow(store, rules.chain, registry, tip, rules.limits.lifetimeMsMax, (height) => snapshotWindow(snapshots, height))
    const recovery = recoveryAbove(config.dataDir, rules.members.epoch)
    const executor = new executorClass({ chain: rules.chain, node: config.node, signer, recovery }, { world, window, registry, reader, knows: (item) => verifier.knows(item), verifyBatch: (items) => verifier.verifyUnseen(items) }, tip, world.appliedIndex)
    return { executor, window, store }
  }

  #disk(): Omit<LedgerCollaborators, 'failed' | 'damaged'> {
    const { logger, fileSystem = nodeFileSystem } = this.#ports.collaborators
    return { fileSystem, timers: nodeTimers, logger, random: systemRandom }
  }
}

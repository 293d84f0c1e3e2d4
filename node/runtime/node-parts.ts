import type { Detour } from '../../consensus/detour/detour.ts'
import type { Driver } from '../../consensus/driver.ts'
import type { Finality } from '../../consensus/finality.ts'
import type { Leadership } from '../../consensus/leadership/leadership.ts'
import type { Mempool } from '../../consensus/mempool.ts'
import type { Registry } from '../../contracts/index.ts'
import type { Network } from '../../p2p/network.ts'
import type { Genesis } from '../../primitives/genesis.ts'
import type { Clock, Logger, MetricsRegister } from '../../primitives/ports.ts'
import type { FileSystem } from '../../state/fs/file-system.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import type { SnapshotFolder } from '../../state/snapshot/folder.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { Admission } from '../transactions/admission.ts'
import type { AnnouncedMethod } from '../replication/announced-method.ts'
import type { Applier } from '../chain/applier.ts'
import type { UndoLog } from '../chain/undo-log.ts'
import type { ArchiveShelf } from '../archive/store.ts'
import type { BlockExecution } from '../replication/block-execution.ts'
import type { Cancellations } from '../transactions/cancellations.ts'
import type { Throttle } from '../transactions/throttle.ts'
import type { WastedWork } from '../transactions/wasted-work.ts'
import type { CertificatePursuit } from '../replication/certificate-sync.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import type { ClockWatch } from '../replication/clock-watch.ts'
import type { Config } from '../config/config.ts'
import type { ContractVersions } from '../chain/contract-versions.ts'
import type { Contradictions } from '../divergence/contradictions.ts'
import type { EvidenceStore } from '../divergence/evidence.ts'
import type { Executor } from '../chain/executor.ts'
import type { JoinWatch } from '../sync/join-watch.ts'
import type { NodeKeys } from '../../keystore/keys.ts'
import type { PromotionGate } from '../membership/promotion-gate.ts'
import type { StoreKeyHandover } from '../membership/store-key-handover.ts'
import type { OwnKeys } from '../membership/own-keys.ts'
import type { PresenceWatch } from '../membership/rollback-guard.ts'
import type { RaftLines } from '../replication/raft-transport.ts'
import type { BlockProof } from '../replication/detour-peers.ts'
import type { ReadPolls } from '../replication/read-polls.ts'
import type { Relay } from '../transactions/relay.ts'
import type { RosterKeeper } from '../membership/roster-keeper.ts'
import type { RosterPursuit } from '../membership/roster-sync.ts'
import type { SnapshotMaker } from '../snapshot/maker.ts'
import type { TransactionBook } from '../transactions/tracker.ts'
import type { VerifierPool } from '../signatures/verifier.ts'
import type { OutageWatch } from './outage-watch.ts'
import type { Votes } from '../replication/votes.ts'

export interface NodeCollaborators {
  readonly logger: Logger
  readonly metrics: MetricsRegister
  readonly clock?: Clock
  /** Where the ledger lives; a seam for the tests that crash. */
  readonly fileSystem?: FileSystem
  /** The contracts of this program; a seam for the test of a version that no program has yet. */
  readonly registry?: Registry
  /** An invariant broke or the disk failed: end the process, the data on disk are sound. */
  readonly fatal: (error: unknown) => void
  /** Start by taking a snapshot from the other members, if there is one. */
  readonly join?: JoinReason | undefined
  /** The node is so far behind that a snapshot is the better way, or the only one. Stop it and start a new one with `join`. Without this it replays, or waits. */
  readonly rejoin?: (reason: JoinReason) => void
  /** Peers know a later state of this node: end the process. With this, the node asks each peer before it reports its state; without, peers that hear of a rollback refuse it for good. */
  readonly outdated?: (error: unknown) => void
  /** Damage was met in ledger or state; consensus has been stopped already. Stop this node and start a new one, which repairs itself first. `fatal` unless given. */
  readonly damaged?: (error: unknown) => void
}

export interface NodeSettings { readonly config: Config; readonly genesis: Genesis; readonly keys: NodeKeys }

/** Why a node is started to join by a snapshot: one is far ahead, or the only way on. */
export type JoinReason = 'behind' | 'required'

/** `fenced`: so many voters refused its blocks that no majority was left. `repair`: it mends its stores, joins, or is held because it differs. */
export type NodeMode = 'starting' | 'normal' | 'repair' | 'fenced' | 'stopping'

/** The parts of a running node; what RPC, health and tests read from. */
export interface NodeParts {
  readonly config: Config
  readonly genesis: Genesis
  readonly rules: ChainRules
  readonly world: WorldState
  readonly ledger: Ledger
  readonly store: ChainStore
  readonly mempool: Mempool
  readonly book: TransactionBook
  readonly cancellations: Cancellations
  readonly throttle: Throttle
  readonly wasted: WastedWork
  readonly executor: Executor
  readonly driver: Driver
  readonly leadership: Leadership
  readonly outage: OutageWatch
  readonly reports: AnnouncedMethod
  readonly polls: ReadPolls
  readonly detour: Detour<BlockProof>
  readonly finality: Finality
  readonly evidence: EvidenceStore
  readonly contradictions: Contradictions
  readonly presence: PresenceWatch
  readonly registry: Registry
  readonly versions: ContractVersions
  readonly ownKeys: OwnKeys
  readonly storeKey: StoreKeyHandover
  readonly promotions: PromotionGate
  readonly keeper: RosterKeeper
  readonly rosterPursuit: RosterPursuit
  readonly votes: Votes
  readonly lines: RaftLines
  readonly clocks: ClockWatch
  readonly execution: BlockExecution
  readonly network: Network
  readonly admission: Admission
  readonly relay: Relay
  readonly verifier: VerifierPool
  readonly applier: Applier
  readonly undo: UndoLog
  readonly maker: SnapshotMaker
  readonly snapshots: SnapshotFolder
  readonly watch: JoinWatch
  readonly pursuit: CertificatePursuit
  readonly archives: ArchiveShelf
  readonly clock: Clock
}

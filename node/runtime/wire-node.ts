import type { SoftState } from '../../consensus/core/effects.ts'
import { Mempool } from '../../consensus/mempool.ts'
import { PeerFault } from '../../p2p/errors.ts'
import type { Network } from '../../p2p/network.ts'
import { decodeBlock, decodeHeader } from '../../primitives/block.ts'
import type { SteleError } from '../../primitives/error.ts'
import type { Clock } from '../../primitives/ports.ts'
import type { Signer } from '../../primitives/signature.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import { Admission } from '../transactions/admission.ts'
import { Applier } from '../chain/applier.ts'
import { UndoLog } from '../chain/undo-log.ts'
import { BlockExecution } from '../replication/block-execution.ts'
import { Cancellations } from '../transactions/cancellations.ts'
import { CertificatePursuit } from '../replication/certificate-sync.ts'
import { ClockWatch } from '../replication/clock-watch.ts'
import { Contradictions } from '../divergence/contradictions.ts'
import { createDriver, createFinality, votingKeys } from './consensus-wiring.ts'
import { createDetour } from './detour-wiring.ts'
import { hasRoom } from '../chain/disk-usage.ts'
import { EvidenceStore } from '../divergence/evidence.ts'
import type { ExecutedBlock } from '../chain/executed-block.ts'
import { blame } from '../sync/join-network.ts'
import { hasRoomToJoin } from '../snapshot/install.ts'
import { JoinWatch } from '../sync/join-watch.ts'
import { lineHandlers } from '../replication/control-handlers.ts'
import { LedgerLogStore } from '../chain/log-store.ts'
import type { NodeCollaborators, NodeParts, NodeSettings } from './node-parts.ts'
import { keepRoster, maySettle } from '../membership/roster.ts'
import type { RosterAt } from '../membership/roster.ts'
import { createWitness } from '../divergence/self-check.ts'
import { newStart, PresenceWatch, type Presence } from '../membership/rollback-guard.ts'
import { serveStartCheck, StartCheck } from '../membership/start-check.ts'
import { GatedRaft } from '../replication/gated-raft.ts'
import { systemRandom } from '../../host/system.ts'
import { pruneBlocks } from '../snapshot/pruner.ts'
import { RaftLines } from '../replication/raft-transport.ts'
import { ReadPolls } from '../replication/read-polls.ts'
import { RecentWrites } from '../chain/recent-writes.ts'
import { Relay } from '../transactions/relay.ts'
import type { Ground } from '../repair/state.ts'
import { RosterKeeper } from '../membership/roster-keeper.ts'
import { askMembers } from '../membership/roster-proof.ts'
import { RosterPursuit } from '../membership/roster-sync.ts'
import { SnapshotMaker } from '../snapshot/maker.ts'
import { SnapshotSchedule } from '../snapshot/schedule.ts'
import { BATCH } from '../transactions/batch.ts'
import { Throttle } from '../transactions/throttle.ts'
import { TransactionBook } from '../transactions/tracker.ts'
import { WastedWork } from '../transactions/wasted-work.ts'
import type { TransactionReader } from '../signatures/transaction-reader.ts'
import type { VerifierPool } from '../signatures/verifier.ts'
import { Votes } from '../replication/votes.ts'
import { PromotionGate } from '../membership/promotion-gate.ts'
import { AnnouncedMethod } from '../replication/announced-method.ts'
import { createLeadership } from './leadership-wiring.ts'
import { createOutageWatch } from './outage-wiring.ts'
import { readerOf } from '../../contracts/index.ts'

/** A node whose clock is further off the members' median than this does not lead, in ms (DESIGN §5.5). */
const CLOCK_TOLERANCE_MS = 500

/** What is there before the parts are wired. */
export interface WiringGround extends Ground, Pick<NodeParts, 'archives' | 'snapshots' | 'ownKeys' | 'storeKey' | 'versions' | 'registry' | 'rules'> {
  readonly settings: NodeSettings
  readonly collaborators: NodeCollaborators
  readonly ledger: Ledger
  readonly ledgerSteps: () => number
  readonly world: WorldState
  readonly network: Network
  /** The nodes as far as they are sure, and the height of what the network goes by: a file of peers may claim to know more. */
  readonly known: RosterAt
  readonly rosterHeight: number
  readonly routed: ConstructorParameters<typeof RosterKeeper>[0]['routed']
  readonly signer: Signer
  readonly verifier: VerifierPool
  readonly reader: TransactionReader
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** What the parts tell the node they make up. */
export interface NodeEvents {
  readonly onCommitted: (block: ExecutedBlock) => void
  readonly onFinal: (height: number) => void
  readonly onRoleChange: (state: SoftState) => void
  /** The node began or ceased to work through a peer, or to be stale. */
  readonly onDetourChange: () => void
  readonly onFenced: () => void
  readonly standAside: (error: SteleError) => void
  readonly halt: (reason: string) => void
  readonly failed: (error: unknown) => void
}

/** Makes the parts of a node and joins them; nothing of them runs yet. */
export async function wireNode(ground: WiringGround, events: NodeEvents): Promise<NodeParts> {
  const { settings: { config, genesis }, collaborators: { logger, metrics, fatal, rejoin, outdated }, rules, ledger, world, executor, window, store, network, snapshots, registry, versions, ownKeys, storeKey, signer, verifier, reader, archives, clock, signal } = ground
  const { failed } = events
  const verifyBatch = verifier.verifyBatch.bind(verifier)
  const { tip } = executor
  const promotions: PromotionGate = new PromotionGate({
    tip: () => ({ reader: readerOf(executor.tip.layer ?? world.view()), height: executor.tip.height }),
    silentNodes: () => driver.status.peers.filter(({ id, recentlyActive }) => id !== config.node && !recentlyActive).map(({ id }) => id),
    clock,
  })
  const mempool = new Mempool(config.mempool, () => rules.members.voters.length)
  const book = new TransactionBook()
  const throttle = new Throttle(clock)
  const wasted = new WastedWork({ executor, world, mempool, book, throttle, reader, sync: network.sync, peers: () => network.raft.reachable(), leader: () => driver.leader, clock, logger })
  const recent = new RecentWrites()
  const cancellations = new Cancellations(2 * rules.limits.lifetimeMsMax)
  const prune = async (): Promise<void> => void await pruneBlocks({ keepBlocks: config.prune.keepBlocks, lifetimeMsMax: rules.limits.lifetimeMsMax }, { folder: snapshots, ledger, world, store, rules, logger, signal })
  const maker = new SnapshotMaker({
    folder: snapshots, world, window, ledger, store, rules, prunes: config.prune.keepBlocks > 0, logger, onFailure: failed, prune,
    hasRoom: (bytes) => hasRoom(config.dataDir, bytes),
    askLinks: async (signal) => (await askMembers({ sync: network.sync, nodes: network.raft.reachable(), chain: rules.chain, trusted: rules.periods[0]!, signal, logger }))?.links,
  })
  await maker.start()
  const schedule = SnapshotSchedule.at(rules.limits, ledger, world.height, maker.newestHeight, rules.periods)
  const undo = new UndoLog(world, () => ledger.newestCertificate()?.height ?? 0)
  const applier = new Applier(world, { height: tip.height, hash: tip.hash }, failed, { ends: ({ height, index, header: { epoch }, rules: { limits } }) => schedule.ends(height, ledger.entryBytes(index), limits, epoch, maker.lastBytes), written: ({ layer }) => maker.written.note(layer), reached: (block) => maker.reached(block) }, undo)
  const execution = new BlockExecution({ patienceMs: config.consensus.tickMs * config.consensus.electionTicks }, {
    executor, applier, mempool, book, cancellations, wasted, clock, logger,
    onCommitted: (block) => {
      recent.keep(block)
      watch.committed()
      events.onCommitted(block)
      storeKey.follow(readerOf(block.layer), block.header)
    },
    speaksIn: (members) => ownKeys.speaksIn(members), mayCutNow: () => clocks.isSound && clocks.isCompared,
    maySettle: (step) => promotions.allows(step) && maySettle(step, { driver, finality, ledger, clock, rules }, (block) => decodeHeader(decodeBlock(block).header).timeMs),
    onLeaderAhead: (aheadMs, node) => {
      logger.warn({ node, aheadMs }, 'the leader\'s clock runs ahead of this node\'s')
      driver.forgetLeader()
    },
  })
  const keeper = new RosterKeeper({ node: config.node, keys: ownKeys, known: ground.known, height: ground.rosterHeight, roster: network.roster, routed: ground.routed, keep: (roster) => keepRoster(config.dataDir, roster, logger), handOver: () => leadership.handOver('keys'), fatal: (error) => void storeKey.settled().then(() => fatal(error)), logger })
  const log = new LedgerLogStore(ledger, (data) => executor.describe(data), () => maker.newestHeight)
  const own = (): Presence => ({ boot: ledger.recovered.bootCounter, committed: Math.min(driver.status.committedIndex, driver.status.storedIndex), last: ledger.lastIndex(), startTerm: ledger.recovered.hardState.term, startLast: ledger.recovered.lastIndex, start })
  const check = outdated && new StartCheck({ dataDir: config.dataDir, sync: network.sync, own, voters: () => rules.members.voters.map(({ node }) => node), onOutdated: outdated, signal, logger })
  const connections = check === undefined ? network.raft : new GatedRaft(network.raft, (node, closed) => check.admits(node, closed), failed)
  const lines = new RaftLines(connections, lineHandlers(() => ({ presence, finality, votes, clocks, polls, leadership, lines, log, executor, rosterPursuit }), failed, logger))
  const start = newStart(systemRandom)
  const presence = new PresenceWatch(config.dataDir, {
    own, broadcast: (bytes) => lines.broadcastPresence(bytes),
    known: () => network.roster.peers().map(({ node }) => node), logger,
    acknowledged: () => {
      const { term, peers } = driver.status
      return peers.map(({ id, match }) => ({ node: id, term, index: match }))
    },
  })
  serveStartCheck(network.sync, presence)
  const clocks = new ClockWatch({ toleranceMs: CLOCK_TOLERANCE_MS, voters: () => rules.members.voters.map(({ node }) => node) }, {
    broadcast: (timeMs) => lines.broadcastClock(timeMs), clock, logger,
    onOff: () => { if (driver.status.role === 'leader') void leadership.handOver('clock') },
  })
  const evidence = new EvidenceStore(config.dataDir, { id: rules.chain, sets: () => rules.periods.map(({ set }) => set) }, { logger, metrics, clock, publish: (data) => network.gossip.publish('alert', data) })
  await evidence.load()
  const contradictions = new Contradictions({ logger, metrics })
  const witness = createWitness({ chain: rules.chain, finalHeight: () => finality.finalHeight, recent, ledger, executor, network, evidence, contradictions, standAside: events.standAside, halt: events.halt, failed, signal, logger })
  const votes = new Votes({ chain: rules.chain, epoch: () => Math.max(rules.members.epoch, executor.recoveryEpoch), keysOf: (node) => votingKeys(rules, world, node), node: config.node, signer }, {
    lastBlock: () => executor.tip.hash, term: () => driver.status.term, broadcast: (vote) => lines.broadcastVote(vote), clock,
    onVoteFrom: (from, term) => presence.voted(from, term),
    onVotesFor: (candidate, term, voters) => { if (driver.isMajority(voters)) driver.elected(term, candidate) },
    onTwoVotes: (first, second) => { evidence.keep({ kind: 'vote', value: { first, second } }) },
  })
  const isBusy = (committed: number): boolean => mempool.size > 0 || executor.executedIndex < ledger.lastIndex() || executor.tip.height > committed
  const onFinal = (height: number): void => {
    recent.final(height)
    events.onFinal(height)
  }
  const finality = createFinality({ node: config.node, signer, ledger, store, rules, lines, witness, verifyBatch, isBusy, onFinal, failed, logger })
  const watch = new JoinWatch({ behindBlocks: config.snapshots.joinBehindBlocks, keepsAll: config.prune.keepBlocks === 0 }, {
    sync: network.sync, peers: () => network.roster.peers(), chain: rules.chain, trusted: rules.periods[0]!, logger, blame: (node, code) => blame(network, node, code),
    hasRoom: (bytes) => hasRoomToJoin(config.dataDir, bytes), height: () => store.height, ageMs: () => clock.nowMs() - Number(executor.tip.timeMs), leads: () => driver.status.role === 'leader', onFailure: failed,
    onBehind: (height, reason) => {
      logger.info({ height, own: store.height, reason }, 'a snapshot is far ahead; the node takes it')
      rejoin?.(reason)
    },
  })
  // Survivors of a recovery that start before the one with the newest log would go on without its blocks, which may be committed.
  const mayLead = (): boolean => clocks.isSound && !executor.isBelowRecovery && ownKeys.mayLeadIn(executor.tip.rules.members)
  const leadsInVain = (): boolean => !ownKeys.speaksIn(rules.members) && !executor.opensEpoch
  const onRoleChange = (state: SoftState): void => {
    relay.roleChanged()
    events.onRoleChange(state)
  }
  const reports = new AnnouncedMethod('reports', { peers: network.peers, sync: network.sync, clock, logger })
  const leadership: NodeParts['leadership'] = createLeadership({ applier, clock, config, driver: () => driver, execution, executor, isRationed: (transaction) => admission.isRationed(transaction), ledgerSteps: ground.ledgerSteps, lines, mayLead, mempool, presence, reports, verifier, world, failed, logger })
  const driver = createDriver({ config, ledger, log, world, executor, execution, lines, mempool, watch, votes, witness, leadership, leadsInVain, onRoleChange, onFenced: events.onFenced, failed, clock, logger })
  const polls: ReadPolls = new ReadPolls(ledger.recovered.bootCounter, { driver, lines, peers: network.peers, sync: network.sync, log, clock, logger })
  const admission = new Admission({ chain: rules.chain, lifetimeMsMax: rules.limits.lifetimeMsMax }, { executor, world, window, registry, mempool, cancellations, throttle, store, clock, reader, verifyBatch })
  const relay = new Relay({
    admission, self: config.node, leader: () => detour.guide || driver.leader, isCutOff: () => detour.isCutOff, isUrgent: (key) => mempool.isUrgent(key), waiting: () => mempool.peek(Infinity, Infinity), waits: (key) => mempool.isWaiting(key), onAdmitted: () => driver.kick(),
    publish: (data) => network.gossip.publish('tx', data), forward: (node, data) => network.sync.request(node, node === detour.guide ? 'pass-on' : 'transactions', data, { maxBytes: BATCH.transactionsMax }),
    blame: (node) => network.peers.report(node, new PeerFault('P2P_GOSSIP_REJECTED', 'reject', 'a peer handed over transactions that no sound member passes on', { kind: 'tx' })), clock, logger,
    peers: () => network.raft.reachable(),
  })
  const pursuit = new CertificatePursuit({
    finality, rules, store, sync: network.sync, peers: () => network.raft.reachable(), broadcast: (bytes) => lines.broadcastAttestation(bytes), onFork: (own, certificate) => witness.certifiedElsewhere(certificate, own), logger,
  })
  const rosterPursuit = new RosterPursuit({
    self: config.node, chain: rules.chain, trusted: rules.periods[0]!, rules, lacksLeader: () => driver.leader === 0 && ownKeys.standing !== 'removed', term: () => driver.status.term, height: () => Math.max(world.height, keeper.height),
    voters: () => driver.status.configuration.voters, peers: () => network.raft.reachable(), sync: network.sync, learn: (roster) => keeper.learn(roster), settle: (roster) => keeper.settle(roster), logger,
  })
  const onDetourChange = (): void => {
    relay.roleChanged()
    events.onDetourChange()
  }
  const detour: NodeParts['detour'] = createDetour({ applier, clock, config, driver, executor, finality, leadership, ledger, lines, log, network, ownKeys, polls, rosterPursuit, rules, verifier, watch, witness, onChange: onDetourChange, failed, logger })
  const outage = createOutageWatch({ clock, config, detour, driver, finality, leadership, lines, ownKeys, presence, rules, store })
  return { detour, outage, registry, versions, ownKeys, storeKey, promotions, keeper, rosterPursuit, presence, evidence, contradictions, votes, lines, clocks, execution, config, genesis, rules, world, ledger, store, mempool, book, cancellations, throttle, wasted, executor, driver, leadership, reports, polls, finality, network, admission, relay, verifier, applier, undo, maker, snapshots, watch, pursuit, archives, clock }
}

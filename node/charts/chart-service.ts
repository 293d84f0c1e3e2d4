/** The parts of a node that serve charts: its key shares, their transport, and the packs' blobs. */
import { join } from 'node:path'
import type { Changes } from '../../host/changes.ts'
import type { Tasks } from '../../host/tasks.ts'
import type { NodeKeys } from '../../keystore/keys.ts'
import { createSigner } from '../../primitives/signature.ts'
import { shareStoreKey } from '../../privacy/packs/share-messages.ts'
import type { EarlierFolder } from '../../storage/rekeyed-files.ts'
import { ShareStore } from '../../vault/shares/share-store.ts'
import { shareDirectory } from '../membership/store-key-handover.ts'
import { OutageReads } from './outage/outage-reads.ts'
import { findDecision } from '../records/decisions.ts'
import { ledgerStateOf } from '../records/final-state.ts'
import { QueueBacklogs } from '../records/queue-backlogs.ts'
import { queueMembers } from '../records/queue-members.ts'
import { QueueService } from '../records/queue-service.ts'
import type { VaultService } from '../records/vault-service.ts'
import type { NodeParts } from '../runtime/node-parts.ts'
import { DamageScan } from './damage-scan.ts'
import { BoxKeeper } from './box-keeper.ts'
import { ErasureWorker } from './erasure-worker.ts'
import { Handoff } from './handoff.ts'
import { NoteService } from './note-service.ts'
import { PackCache } from './pack-cache.ts'
import { PackStager } from './pack-stager.ts'
import { QuestionDesk } from './questions/question-desk.ts'
import { QuestionRelay } from './questions/question-relay.ts'
import { RoundStager } from './round-stager.ts'
import { ShareHolder } from './share-holder.ts'
import { ShareNetwork } from './share-network.ts'
import { SmallBlobs } from './small-blobs.ts'
import { TagKeyRelay } from './tag-key-relay.ts'

export class ChartService {
  readonly store: ShareStore
  readonly notes: NoteService
  readonly queues: QueueService
  readonly backlogs: QueueBacklogs
  readonly tagKeys: TagKeyRelay
  readonly questions: QuestionRelay
  readonly outages: OutageReads
  readonly holder: ShareHolder
  readonly handoff: Handoff
  readonly network: ShareNetwork
  readonly stager: PackStager
  readonly rounds: RoundStager
  readonly packs: PackCache
  readonly damage: DamageScan
  readonly erasures: ErasureWorker
  readonly #smallBlobs: SmallBlobs
  readonly #tasks: Tasks

  constructor(
    keys: NodeKeys,
    {
      parts,
      changes,
      vault,
      tasks,
    }: { parts: NodeParts; changes: Changes; vault: VaultService; tasks: Tasks },
  ) {
    const { logger, signal } = tasks
    this.#tasks = tasks
    const directory = shareDirectory(parts.config.dataDir, keys.attestation)
    const indexPath = join(parts.config.dataDir, 'indexes', 'shares.db')
    this.store = new ShareStore({ directory, indexPath }, shareStoreKey(keys.attestation))
    this.notes = new NoteService(parts, logger, signal)
    this.queues = new QueueService(parts.config, {
      sync: parts.network.sync,
      members: queueMembers(parts),
      clock: parts.clock,
      tasks,
      hasStarted: (node) => this.notes.isServedBy(node),
    })
    this.backlogs = new QueueBacklogs(parts.config, {
      sync: parts.network.sync,
      members: queueMembers(parts),
      holdings: () => this.queues.holdings(),
      clock: parts.clock,
      tasks,
    })
    this.tagKeys = new TagKeyRelay(parts, changes, logger)
    this.holder = new ShareHolder(keys.attestation, {
      parts,
      store: this.store,
      vault,
      fetchBoxes: (packs, isDone) => this.handoff.fetch(packs, isDone),
    })
    const desk = new QuestionDesk({
      parts,
      requireDetails: (permit) => this.holder.requireDetails(permit),
      signal,
    })
    this.questions = new QuestionRelay(parts, desk, logger)
    this.outages = new OutageReads(parts, logger, signal)
    const keeper = new BoxKeeper(parts, this.store)
    this.handoff = new Handoff({
      parts,
      store: this.store,
      keeper,
      holder: this.holder,
      onTaken: (pack) => vault.inventory.map.queueCheck(pack),
      logger,
      signal,
      changes,
    })
    this.#smallBlobs = new SmallBlobs(parts, vault.store, logger)
    this.packs = new PackCache(vault.blobs, this.#smallBlobs)
    this.damage = new DamageScan(parts, this.store, vault, logger)
    this.erasures = new ErasureWorker(
      { directory, node: parts.config.node, chain: parts.rules.chain },
      {
        ledger: ledgerStateOf(parts),
        changes,
        shares: this.store,
        blobs: vault.copies,
        inventory: vault.inventory,
        notes: this.notes,
        mailbox: vault.mailbox,
        recordOf: (request) => findDecision(parts.store, request)?.decision.record,
        cache: this.packs,
        signer: createSigner(keys.attestation),
        clock: parts.clock,
        logger,
        signal,
      },
    )
    this.network = new ShareNetwork(parts, this.holder, { erasures: this.erasures, keeper }, logger)
    this.stager = new PackStager(parts, this.network, vault, logger)
    this.rounds = new RoundStager({
      parts,
      holder: this.holder,
      shares: this.network,
      vault,
      logger,
    })
  }

  /** Call it once. `earlier` has the share folders of this node's earlier keys. */
  async open(earlier: readonly EarlierFolder[]): Promise<void> {
    await this.store.start(earlier)
    await this.erasures.open()
    this.network.start()
    this.handoff.listen()
    this.#tasks.repeat(...this.erasures.background, ...this.handoff.background)
    this.#smallBlobs.start()
    this.stager.start()
    this.rounds.start()
    this.tagKeys.start()
    this.questions.start()
    await this.outages.open()
    this.#tasks.repeat(this.outages.mode.background)
    this.damage.start()
    // Peers take a node that serves notes but no queues for an older release, so keep this order.
    await this.queues.open()
    await this.backlogs.open()
    this.#tasks.repeat(this.queues.background, ...this.backlogs.background)
    await this.notes.open()
    this.#tasks.repeat(...this.notes.background)
  }

  /** Call it once the tasks have stopped. */
  async close(): Promise<void> {
    this.notes.close()
    await this.store.stop()
  }
}

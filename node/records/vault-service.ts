import { join } from 'node:path'
import { Tasks } from '../../host/tasks.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { JOINT_MESSAGES_MAX } from '../../primitives/calls/anonymization.ts'
import { createSigner } from '../../primitives/signature.ts'
import { noMetrics } from '../../primitives/ports.ts'
import type { Logger, MetricsRegister } from '../../primitives/ports.ts'
import { isRegisteredBy, readAccount, readVersion, readerOf, takesPart } from '../../contracts/index.ts'
import { aggregateSites, answers, releaseRequests } from '../../contracts/anonymization/tables.ts'
import { isErasedInFormatOne } from '../../contracts/charts/read.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { driverOf } from '../../vault/s3/placement.ts'
import { vaultPlaceOf } from '../config/vault-place.ts'
import { LocalBlobStore } from '../../vault/blobs/local-store.ts'
import { Mailbox } from '../../vault/mailbox/mailbox.ts'
import { BlobReader } from '../../vault/replication/blob-reader.ts'
import { createVaultMetrics } from '../../vault/metrics.ts'
import { BLOB_STORE_DEFAULTS, MAILBOX_DEFAULTS, REPLICATION_DEFAULTS } from '../../vault/options.ts'
import { VaultPeerClient } from '../../vault/replication/peer-client.ts'
import { VaultPeerHandler } from '../../vault/replication/peer-handler.ts'
import type { MayPost } from '../../vault/replication/peer-handler.ts'
import { PostOffice } from '../../vault/replication/mailbox-delivery.ts'
import { VaultRepair } from '../../vault/replication/repair.ts'
import { Replicator } from '../../vault/replication/replicator.ts'
import { StorageReceipts } from '../../vault/replication/storage-receipts.ts'
import type { Erasure, MailboxAddress } from '../../vault/mailbox/mailbox.ts'
import { findSpent, isAggregateKind, mayBring } from './aggregate-mail.ts'
import { decisionAt, findDecision, hasPlace } from './decisions.ts'
import type { NodeKeys } from '../../keystore/keys.ts'
import { BLOB_REPAIR_DEFAULTS, BlobRepair } from './repair-blobs.ts'
import { memberOfNode } from '../membership/roster.ts'
import { whenFinal } from './final-state.ts'
import { isRenewalDue } from './copy-renewal.ts'
import { PackInventory } from './pack-inventory.ts'
import { COPIES_MIN, fewestNewCopies } from './planned-copies.ts'
import { RecordCopies } from './record-copies.ts'
import type { SteleNode } from '../runtime/stele-node.ts'
import { Trail } from '../trail/trail.ts'

const METHOD = 'vault'
const TRAIL = { method: 'trail', timeoutMs: 2_000 }
/** Before it, a node may go back to a release that neither reads nor erases the groups of a bucket. */
const GROUPING_PROTOCOL = 3
const RETRY_MS = 5_000
/** How long the messages of a question that links persons wait for the other sites, ms; by so much may the clocks of members differ, too. */
const JOINT_KEPT_MS = 86_400_000

/** The node's vault: blobs, mailbox, copies at other members. */
export class VaultService {
  readonly store: LocalBlobStore
  readonly mailbox: Mailbox
  readonly office: PostOffice
  readonly replicator: Replicator
  readonly receipts: StorageReceipts
  /** Reads blobs of this vault past their damage, and mends them. */
  readonly blobs: BlobRepair
  readonly inventory: PackInventory
  readonly copies: RecordCopies
  readonly peers: VaultPeerHandler
  readonly trail: Trail
  readonly #node: SteleNode
  readonly #tasks: Tasks
  /** Stops before `blobs`, so that the archiver never takes a read that was cut off for a loss. */
  readonly archiving: Tasks

  constructor(node: SteleNode, keys: NodeKeys, logger: Logger, register: MetricsRegister = noMetrics) {
    const metrics = createVaultMetrics(register)
    const { config, rules, clock, network, world } = node.parts
    const place = vaultPlaceOf(config, rules.chain)
    const { directory } = place
    this.#node = node
    this.#tasks = new Tasks(logger)
    this.archiving = new Tasks(logger)
    this.store = new LocalBlobStore({ ...BLOB_STORE_DEFAULTS, directory, quotaBytes: BigInt(config.vault.bytesMax) }, { clock, logger, metrics, driver: driverOf(place, { logger, metrics }) })
    this.mailbox = new Mailbox({ ...MAILBOX_DEFAULTS, directory: join(config.dataDir, 'mailbox') }, { clock, logger, metrics })
    this.receipts = new StorageReceipts({ chain: rules.chain }, { store: this.store, signer: createSigner(keys.attestation) })
    const client = new VaultPeerClient(REPLICATION_DEFAULTS, {
      nodes: () => rules.members.voters.filter((voter) => voter.node !== config.node),
      request: (to, message, signal) => network.sync.request(to, METHOD, message, { signal, timeoutMs: REPLICATION_DEFAULTS.requestTimeoutMs }),
    })
    this.replicator = new Replicator({ ...REPLICATION_DEFAULTS, get copies() { return Math.max(fewestNewCopies(rules), rules.limits.replication) }, node: config.node, get member() { return memberOfNode(readerOf(world.view()), config.node).member } }, { store: this.store, client, receipts: this.receipts, logger, metrics })
    // Rejects where the block is pruned, as its callers expect: a throw would pass them by.
    const mayPost: MayPost = async (member, address, untilMs) => {
      // Its sender may have flushed the decision a moment before this node; refused, the copy would come only with the next retry.
      const seen = node.parts.book.get(toHex(address.request))
      if (seen?.status === 'committed') await node.parts.applier.reached(seen.height)
      return this.mayPost(member, address, untilMs)
    }
    this.office = new PostOffice({ node: config.node, retryIntervalMs: RETRY_MS }, { mailbox: this.mailbox, client, mayPost, clock, logger, metrics })
    const reader = new BlobReader({ store: this.store, client })
    this.inventory = new PackInventory(join(config.dataDir, 'indexes', 'packs.db'), { world, store: node.parts.store, changes: node.changes, logger, signal: this.#tasks.signal })
    this.copies = new RecordCopies({
      inventory: this.inventory,
      isKept: (blob) => this.trail.names(blob),
      world, store: this.store, reader, self: config.node, nodes: () => rules.members.voters, copies: () => Math.max(COPIES_MIN, rules.limits.replication), logger,
      timeMs: () => Number(node.parts.store.block(world.height)?.header.timeMs ?? 0n),
      nowMs: () => clock.nowMs(),
      whenFinal: (signal) => whenFinal(node.parts, signal),
    })
    this.blobs = new BlobRepair({ ...BLOB_REPAIR_DEFAULTS, scrubPath: join(directory, 'scrub') }, { metrics, tidy: (signal) => this.tidy(signal), store: this.store, reader, repair: new VaultRepair({ store: this.store, client, logger }), copies: this.copies, renewal: { isDue: () => isRenewalDue(this.inventory), changes: node.changes }, clock, logger })
    this.trail = new Trail(config, {
      world, store: node.parts.store, rules, blobs: this.store, reader: this.blobs, mailbox: this.mailbox, office: this.office, clock, logger, signal: this.archiving.signal,
      askAll: (question) => client.nodes().map((peer) => network.sync.request(peer.node, TRAIL.method, question, { timeoutMs: TRAIL.timeoutMs })),
    })
    this.peers = new VaultPeerHandler({ store: this.store, mailbox: this.mailbox, receipts: this.receipts, mayPost, mayErase: (member, erasure) => this.mayErase(member, erasure), eraseDetails: (erasure) => this.trail.erase(erasure), clock, logger })
  }

  async start(): Promise<void> {
    await this.store.start()
    await this.mailbox.start()
    await this.office.start()
    await this.trail.open()
    this.archiving.repeat(...this.trail.background)
    this.#tasks.repeat(...this.inventory.background, ...this.blobs.background)
    this.blobs.start()
    const { rules, network } = this.#node.parts
    const voter = (from: number): { node: number; member: number } => {
      const peer = rules.members.voters.find(({ node }) => node === from)
      if (peer === undefined) throw new SteleError({ code: 'VAULT_PEER_REFUSED', message: 'only voters may ask this vault', details: { node: from } })
      return { node: from, member: peer.member }
    }
    network.sync.handle(TRAIL.method, async (from, body) => {
      voter(from)
      return this.trail.answer(body)
    })
    network.sync.handle(METHOD, async (from, body) => this.peers.handle(voter(from), body))
  }

  /** Groups the small blobs of a bucket. */
  async tidy(signal: AbortSignal): Promise<void> {
    const { world } = this.#node.parts
    if (protocolAt(readerOf(world.view()), BigInt(world.height)) >= GROUPING_PROTOCOL) await this.store.tidy(signal)
  }

  async stop(): Promise<void> {
    await this.archiving.stop()
    await Promise.all([this.#tasks.stop(), this.blobs.stop()])
    await this.inventory.close()
    await this.office.stop()
    await this.mailbox.stop()
    await this.store.stop()
  }

  /**
   * Sealed keys come from the custodian that registered the permitted version: what is there first stays, so any other could keep the key from every reader. Sealed details come from the requester's
   * institution; both only for a decision that exists, at the place it gives them. Masked counts come from a contributor, under its own number; parts of aggregates as `mayBring` says. `untilMs`, when
   * given, must be the end that such an entry has: one that claims another would take room for longer.
   */
  mayPost(member: number, { request, section, kind }: MailboxAddress, untilMs?: number | null): boolean {
    const { store, world } = this.#node.parts
    if (kind === 'joint') {
      const end = this.countsUntil(member, request)
      if (end === undefined || Math.floor(section / JOINT_MESSAGES_MAX) !== member) return false
      return untilMs === undefined || (untilMs !== null && untilMs <= end + JOINT_KEPT_MS)
    }
    if (kind !== 'key' && untilMs !== undefined && untilMs !== null) return false
    if (isAggregateKind(kind)) {
      const spent = findSpent(store, request)
      return spent !== undefined && mayBring(spent, { section, kind }, member)
    }
    const found = findDecision(store, request)
    if (found === undefined || !hasPlace(found.decision, { section, kind })) return false
    const reader = readerOf(world.view())
    const { requester, record, version, until } = found.decision
    if (kind === 'details') return readAccount(reader, requester)?.member === member
    if (untilMs !== undefined && untilMs !== Number(until)) return false
    if (isErasedInFormatOne(reader, record)) return false
    return readVersion(reader, record, version)?.custodians.includes(member) === true && isRegisteredBy(reader, member, found.decision)
  }

  /**
   * Sealed details are their subject's to erase. Its institution's node has checked the request, and the other members take its word, or anybody's once that institution has left: the decision itself
   * stays on the ledger.
   */
  async mayErase(member: number, { request, section, kind, trail }: Erasure): Promise<boolean> {
    const { world } = this.#node.parts
    const decision = kind === 'details' ? await decisionAt(this.trail.rows, trail) : undefined
    if (decision === undefined || !equalBytes(decision.request, request) || !hasPlace(decision, { section, kind })) return false
    const reader = readerOf(world.view())
    const home = readAccount(reader, decision.subject)?.member
    return home !== undefined && (home === member || !takesPart(reader, home))
  }

  /**
   * Until when messages are kept of a member that counts with others, ms: for this release request, once nobody can join its contributors any more, or for this answer. Undefined for who does not count.
   * The state alone says so, since not every node has the block of an old payment.
   * Messages for a release stay as long as its request: whoever begins anew numbers on from those that are there.
   */
  countsUntil(member: number, request: Uint8Array): number | undefined {
    const { world, clock } = this.#node.parts
    const reader = readerOf(world.view())
    const asked = reader.get(releaseRequests, request)
    if (asked !== undefined) return asked.closed && asked.contributors.includes(member) ? Number(asked.until) : undefined
    const paid = reader.get(answers, request)
    return paid !== undefined && reader.get(aggregateSites, paid.dataset, paid.version)!.members.includes(member) ? clock.nowMs() + JOINT_KEPT_MS : undefined
  }
}

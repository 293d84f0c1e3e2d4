import { join } from 'node:path'
import { SteleError } from '../../primitives/error.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { createSigner } from '../../primitives/signature.ts'
import { BlobReader } from '../../vault/replication/blob-reader.ts'
import type { LocalBlobStore } from '../../vault/blobs/local-store.ts'
import { Mailbox } from '../../vault/mailbox/mailbox.ts'
import { decodeRequest } from '../../vault/replication/messages.ts'
import type { VaultRequest } from '../../vault/replication/messages.ts'
import { MAILBOX_DEFAULTS, REPLICATION_DEFAULTS } from '../../vault/options.ts'
import type { ReplicationOptions } from '../../vault/options.ts'
import { VaultPeerClient } from '../../vault/replication/peer-client.ts'
import { VaultPeerHandler } from '../../vault/replication/peer-handler.ts'
import type { MayErase, MayPost } from '../../vault/replication/peer-handler.ts'
import type { VaultPeers } from '../../vault/ports.ts'
import { PostOffice } from '../../vault/replication/mailbox-delivery.ts'
import { VaultRepair } from '../../vault/replication/repair.ts'
import { Replicator } from '../../vault/replication/replicator.ts'
import { StorageReceipts } from '../../vault/replication/storage-receipts.ts'
import { createClock, createStore, random } from './fixtures.ts'

export interface Vault {
  readonly node: number
  readonly directory: string
  readonly store: LocalBlobStore
  readonly mailbox: Mailbox
  readonly replicator: Replicator
  readonly reader: BlobReader
  readonly repair: VaultRepair
  readonly office: PostOffice
}

export interface Cluster {
  /** Copies that a record needs, as the chain's parameters have it now. */
  copies: number
  readonly vaults: readonly Vault[]
  readonly chain: Uint8Array
  readonly attestationKeys: readonly Uint8Array[]
  /** Nodes that cannot be reached. */
  readonly down: Set<number>
  /** Nodes that take a request and never answer. */
  readonly silent: Set<number>
  /** What a node hands out instead of its answer; return undefined to leave it. */
  tamper: (node: number, request: VaultRequest, answer: Uint8Array) => Uint8Array | undefined
  /** Requests so far, by kind, and an optional hook that may throw to cut the connection. */
  readonly requests: string[]
  onRequest: (node: number, request: VaultRequest) => void
  mayPost: MayPost
  mayErase: MayErase
  /** The post office that a node has after a restart: it knows only what is on disk. */
  restart(node: number): PostOffice
  stop(): Promise<void>
}

/** Vaults 1 … n, one per member, joined by a network of function calls. */
export async function createCluster(directory: string, count: number, clock = createClock(), options: Partial<ReplicationOptions> = {}, openStore = (folder: string, _node: number) => createStore(folder, {}, clock)): Promise<Cluster> {
  const settings = { ...REPLICATION_DEFAULTS, ...options }
  const chain = random.bytes(32)
  const signers = Array.from({ length: count }, () => createSigner(random.bytes(32)))
  const handlers: VaultPeerHandler[] = []
  const vaults: Vault[] = []
  const offices: (() => PostOffice)[] = []
  const cluster: Cluster = {
    vaults, chain, attestationKeys: signers.map(({ publicKey }) => publicKey), down: new Set(), silent: new Set(), copies: REPLICATION_DEFAULTS.copies, tamper: () => undefined, requests: [], onRequest: () => {},
    mayPost: async () => true, mayErase: () => false,
    restart: (node) => offices[node - 1]!(),
    stop: async () => { for (const vault of vaults) await Promise.all([vault.store.stop(), vault.mailbox.stop(), vault.office.stop()]) },
  }
  for (let node = 1; node <= count; node++) {
    const peers: VaultPeers = {
      nodes: () => signers.map(({ publicKey }, i) => ({ node: i + 1, member: i + 1, attestationKey: publicKey })).filter((other) => other.node !== node),
      request: async (to, message, signal) => {
        const request = decodeRequest(message)
        cluster.requests.push(request.kind)
        cluster.onRequest(to, request)
        if (cluster.down.has(to) || cluster.down.has(node)) throw new SteleError({ code: 'P2P_UNREACHABLE', message: 'the node does not answer' })
        if (cluster.silent.has(to)) return new Promise((_, reject) => { signal.throwIfAborted(); signal.addEventListener('abort', () => reject(signal.reason as Error)) })
        const answer = await handlers[to - 1]!.handle({ node, member: node }, message)
        return cluster.tamper(to, request, answer) ?? answer
      },
    }
    const own = join(directory, String(node))
    const store = await openStore(join(own, 'vault'), node)
    const mailbox = new Mailbox({ ...MAILBOX_DEFAULTS, directory: join(own, 'mailbox') }, { clock, logger: silentLogger })
    await mailbox.start()
    const receipts = new StorageReceipts({ chain }, { store, signer: signers[node - 1]! })
    const client = new VaultPeerClient(settings, peers)
    const mayPost: MayPost = (member, address, untilMs) => cluster.mayPost(member, address, untilMs)
    handlers.push(new VaultPeerHandler({ store, mailbox, receipts, clock, logger: silentLogger, mayPost, mayErase: (member, erasure) => cluster.mayErase(member, erasure) }))
    offices.push(() => new PostOffice({ node, retryIntervalMs: 3_600_000 }, { mailbox, client, mayPost, clock, logger: silentLogger }))
    vaults.push({
      node, directory: own, store, mailbox, reader: new BlobReader({ store, client }), repair: new VaultRepair({ store, client, logger: silentLogger }),
      replicator: new Replicator({ ...settings, get copies() { return cluster.copies }, node, member: node }, { store, client, receipts, logger: silentLogger }),
      office: cluster.restart(node),
    })
  }
  return cluster
}

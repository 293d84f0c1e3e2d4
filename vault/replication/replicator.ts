import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { noMetrics } from '../../primitives/ports.ts'
import type { Logger } from '../../primitives/ports.ts'
import { chunkCount } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { byPreference, missingIndexes } from './copies.ts'
import { Laggards } from './slow-peers.ts'
import type { Waits } from './slow-peers.ts'
import { VAULT_WIRE } from './messages.ts'
import type { VaultAnswer, VaultRequest } from './messages.ts'
import { createVaultMetrics } from '../metrics.ts'
import type { VaultMetrics } from '../metrics.ts'
import type { ReplicationOptions } from '../options.ts'
import { reasonOf } from './peer-client.ts'
import type { Answer, VaultPeerClient } from './peer-client.ts'
import type { BlobStore, VaultNode } from '../ports.ts'
import { SendLines } from './send-queues.ts'
import type { StorageReceipt, StorageReceipts } from './storage-receipts.ts'

/** Brings a record's blobs into the vaults of R members and gathers their signed receipts. */
export class Replicator {
  readonly #options: ReplicationOptions & { readonly node: number; readonly member: number }
  readonly #store: BlobStore
  readonly #client: VaultPeerClient
  readonly #receipts: StorageReceipts
  readonly #logger: Logger
  readonly #metrics: VaultMetrics
  readonly #lines: SendLines
  readonly #laggards: Laggards

  /** `node` and `member` are this node's own. */
  constructor(options: ReplicationOptions & { readonly node: number; readonly member: number }, collaborators: { readonly store: BlobStore; readonly client: VaultPeerClient; readonly receipts: StorageReceipts; readonly logger: Logger; readonly metrics?: VaultMetrics }) {
    this.#options = options
    this.#store = collaborators.store
    this.#client = collaborators.client
    this.#receipts = collaborators.receipts
    this.#logger = collaborators.logger
    this.#metrics = collaborators.metrics ?? createVaultMetrics(noMetrics)
    this.#lines = new SendLines({ atOnce: options.chunksInFlight })
    this.#laggards = new Laggards(options)
  }

  /** Receipts that `replicate` gathers: one per member, R or all members if fewer. */
  get needed(): number {
    const members = new Set([this.#options.member, ...this.#client.nodes().map(({ member }) => member)])
    return Math.min(this.#options.copies, members.size)
  }

  /**
   * Receipts of `needed` nodes of different members, this node's first, for blobs that are complete here (in the order of the sections).
   * Those of `custodians` are asked first, however many, as the ledger demands a receipt of each. A member that fails is replaced by another, and one that held copies up lately is asked last; calling again goes on where the last attempt ended, and gives the same signatures.
   * Throws `VAULT_TOO_FEW_COPIES` (retryable), or what `StorageReceipts.sign` throws for this node's own copy.
   */
  async replicate(record: Uint8Array, version: number, refs: readonly BlobRef[], { custodians = [], signal = new AbortController().signal }: { readonly custodians?: readonly number[]; readonly signal?: AbortSignal } = {}): Promise<StorageReceipt[]> {
    const blobs: Copying = { refs, chunks: isSmall(refs) ? lazily(() => Promise.all(refs.map(({ blob }) => this.#store.getChunk(blob, 0)))) : undefined, waits: new Map() }
    const own = { node: this.#options.node, member: this.#options.member, signature: await this.#receipts.sign(record, version, refs) }
    const receipts: StorageReceipt[] = [own]
    const failures: Record<number, string> = {}
    const needed = this.needed
    const others = this.#membersByPreference(record)
    const [first, rest] = [others.filter(([node]) => custodians.includes(node!.member)), others.filter(([node]) => !custodians.includes(node!.member))]
    const members = [...first, ...rest]
    const copies = Math.max(needed - 1, first.length)
    await forEachBounded(Array.from({ length: copies }), Math.max(1, copies), async () => {
      for (let nodes = members.shift(); nodes !== undefined; nodes = members.shift()) {
        const receipt = await this.#toMember(nodes, record, version, blobs, failures, signal)
        if (receipt === undefined) continue
        receipts.push(receipt)
        return
      }
    }).finally(() => { this.#laggards.judge(blobs.waits) })
    signal.throwIfAborted()
    if (receipts.length < needed) {
      throw new SteleError({ code: 'VAULT_TOO_FEW_COPIES', message: 'too few members keep the record', details: { record: toHex(record), version, copies: receipts.length, needed, failures }, retryable: true })
    }
    return receipts.sort((a, b) => Number(b === own) - Number(a === own) || a.node - b.node)
  }

  /** The other nodes that should keep a record, out of `among`, for a caller that sends the copies itself. */
  choose(record: Uint8Array, among: readonly number[]): number[] {
    return this.#membersByPreference(record).flatMap((nodes) => nodes.find(({ node }) => among.includes(node))?.node ?? []).slice(0, this.needed - 1)
  }

  /** Such a caller reports a node that kept it waiting. */
  askLast(node: number): void { this.#laggards.add(node) }

  /** Such a caller reports the copies that it made. */
  countCopies(count: number): void { this.#metrics.copies.inc({ outcome: 'made' }, count) }

  /** Other members' nodes, one list per member, in an order that differs from record to record, so that load spreads; laggards last. */
  #membersByPreference(record: Uint8Array): VaultNode[][] {
    const members = new Map<number, VaultNode[]>()
    const nodes = byPreference(record, this.#client.nodes().filter(({ member }) => member !== this.#options.member))
    for (const node of nodes.sort((a, b) => Number(this.#laggards.has(a.node)) - Number(this.#laggards.has(b.node)))) members.set(node.member, [...(members.get(node.member) ?? []), node])
    return [...members.values()]
  }

  async #toMember(nodes: readonly VaultNode[], record: Uint8Array, version: number, blobs: Copying, failures: Record<number, string>, signal: AbortSignal): Promise<StorageReceipt | undefined> {
    for (const node of nodes) {
      try {
        const receipt = await this.#toNode(node, record, version, blobs, signal)
        this.#metrics.copies.inc({ outcome: 'made' })
        return receipt
      } catch (error) {
        signal.throwIfAborted()
        failures[node.node] = reasonOf(error)
        this.#metrics.copies.inc({ outcome: 'failed' })
        this.#logger.warn({ node: node.node, reason: reasonOf(error), record: toHex(record), version }, 'a record could not be copied to a member')
      }
    }
    return undefined
  }

  async #toNode(node: VaultNode, record: Uint8Array, version: number, { refs, chunks, waits }: Copying, signal: AbortSignal): Promise<StorageReceipt> {
    const { signature } = chunks === undefined
      ? await this.#inChunks(node.node, record, version, refs, waits, signal)
      : await this.#ask(node.node, { kind: 'pack', value: { record, version, chunks: await chunks() } }, 'receipt', waits, signal)
    if (!this.#receipts.isValid(node, record, version, refs, signature)) {
      throw new SteleError({ code: 'VAULT_MESSAGE_INVALID', message: 'the storage receipt is not signed by the node', details: { node: node.node } })
    }
    return { node: node.node, member: node.member, signature }
  }

  async #inChunks(node: number, record: Uint8Array, version: number, blobs: readonly BlobRef[], waits: Waits, signal: AbortSignal): Promise<{ readonly signature: Uint8Array }> {
    await forEachBounded(blobs, this.#options.blobsInFlight, (ref) => this.#push(node, ref, waits, signal))
    return this.#ask(node, { kind: 'receipt', value: { record, version, blobs: blobs.map(({ blob, size }) => ({ blob, size })) } }, 'receipt', waits, signal)
  }

  /** Sends what of a blob the node lacks. One that lacks again what it had taken would be sent the same for ever. */
  async #push(node: number, { blob, size }: BlobRef, waits: Waits, signal: AbortSignal): Promise<void> {
    const hashes = [...(await this.#store.chunkHashes(blob))]
    const taken = this.#laggards.taken(node, blob)
    const before = new Set(taken) // Another attempt may add to them while the answer is on its way.
    const { complete, missing } = await this.#ask(node, { kind: 'offer', value: { blob, size, hashes } }, 'status', waits, signal)
    if (complete) return
    const lacking = [...missingIndexes(missing, hashes.length)]
    if (lacking.some((index) => before.has(index))) {
      taken.clear() // A power cut may have done it: next time it begins anew.
      this.#laggards.add(node)
      throw new SteleError({ code: 'VAULT_MESSAGE_INVALID', message: 'the member lacks chunks that it said it had taken', details: { node, blob: toHex(blob) } })
    }
    await forEachBounded(lacking, this.#options.chunksInFlight, (index) => this.#lines.run(node, async () => {
      await this.#ask(node, { kind: 'chunk', value: { blob, index, bytes: await this.#store.getChunk(blob, index) } }, 'done', waits, signal)
      taken.add(index)
    }, signal))
    await this.#ask(node, { kind: 'finish', value: { blob } }, 'done', waits, signal)
  }

  #ask<K extends VaultAnswer['kind']>(node: number, request: VaultRequest, expected: K, waits: Waits, signal: AbortSignal): Promise<Answer<K>> {
    return this.#laggards.time(waits, request.kind, node, () => this.#client.ask(node, request, expected, signal))
  }
}

/** What is copied: the blobs, and their bytes, read once for all members, when they go in one message; and how long each node took. */
interface Copying { readonly refs: readonly BlobRef[]; readonly chunks: (() => Promise<Uint8Array[]>) | undefined; readonly waits: Waits }

/** Does the work at the first call; a failed attempt is made again. */
function lazily<T>(work: () => Promise<T>): () => Promise<T> {
  let done: Promise<T> | undefined
  return () => {
    done ??= work().catch((error: unknown) => {
      done = undefined
      throw error
    })
    return done
  }
}

/** Whether all blobs go in one message. */
function isSmall(blobs: readonly BlobRef[]): boolean {
  return blobs.every(({ size }) => chunkCount(size) === 1) && blobs.reduce((sum, { size }) => sum + size, 0n) <= BigInt(VAULT_WIRE.packBytesMax)
}

import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { blockHashOf, decodeBlock, decodeHeader } from '../../primitives/block.ts'
import type { BlockEnvelope, BlockHeader } from '../../primitives/block.ts'
import { certificateSchema } from '../../primitives/certificate.ts'
import type { Certificate } from '../../primitives/certificate.ts'
import { decode } from '../../primitives/codec.ts'
import { SteleError, errorCode } from '../../primitives/error.ts'
import { begins, setAfter } from '../../primitives/member-history.ts'
import type { MemberPeriod, MemberSetLink } from '../../primitives/member-history.ts'
import { inclusionPathOf, leafHash, subtreeOfHashes } from '../../primitives/merkle.ts'
import type { SubtreeHash } from '../../primitives/merkle.ts'
import type { MemberSet } from '../../primitives/member-set.ts'
import { receiptSchema } from '../../primitives/receipt.ts'
import type { Finality, Receipt, ReceiptBundle } from '../../primitives/receipt.ts'
import { verifyRecovery } from '../../primitives/recovery.ts'
import { recoveryIn } from './block-check.ts'
import { historySubtree } from './block-index.ts'
import { findReceipt, findTransaction, receiptsAtOnce, receiptsOf } from '../../state/db/indexes.ts'
import type { Location } from '../../state/db/keyspace.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import type { WorldState } from '../../state/world/world-state.ts'

/** A block as stored: the envelope, its header decoded, its hash. */
export interface StoredBlock { readonly height: number; readonly hash: Uint8Array; readonly header: BlockHeader; readonly envelope: BlockEnvelope }

/** A source of blocks that the ledger has pruned. */
export interface BlockArchive {
  block(height: number): { readonly data: Uint8Array; readonly receipts: Uint8Array[] } | undefined
}

/** Decoded blocks kept, and event trees (0.5 MB for a full block); committed blocks never change. */
const RECENT_BLOCKS_MAX = 8

interface EventTree { readonly size: number; readonly subtree: SubtreeHash }

/** Between two looks whether a block has become final, in ms. */
const FINAL_POLL_MS = 20

/** Reads committed blocks, receipts and the proofs around them from ledger and database. Answers stand at the durable height (`height`). */
export class ChainStore {
  readonly #chain: Uint8Array
  readonly #ledger: Ledger
  readonly #world: WorldState
  readonly #archive: BlockArchive | undefined
  readonly #recent = new Map<number, StoredBlock>()
  readonly #eventTrees = new Map<number, Promise<EventTree>>()

  constructor(chain: Uint8Array, ledger: Ledger, world: WorldState, archive?: BlockArchive) {
    this.#archive = archive
    this.#chain = chain
    this.#ledger = ledger
    this.#world = world
  }

  /** Height that state and indexes stand at. */
  get height(): number { return this.#world.height }

  /** Lowest height whose block and receipts are kept; what lies below was pruned, or came before the snapshot that this node began with. */
  get floor(): number { return Math.max(this.#ledger.firstHeight(), this.#world.floor) }

  /** Height up to which blocks are final and their proofs can be given. */
  get finalHeight(): number {
    return Math.min(this.#ledger.newestCertificate()?.height ?? 0, this.#world.height)
  }

  /** As `#read`, remembering the newest looked at: heads and proofs ask for the same few again and again. */
  block(height: number): StoredBlock | undefined {
    const known = this.#recent.get(height)
    // What was pruned since is gone, whoever looked at it before.
    if (known !== undefined && height >= this.floor) return known
    const block = this.#read(height)
    if (block === undefined) return undefined
    remember(this.#recent, height, block)
    return block
  }

  /** The committed block at a height; undefined above the durable height and for 0 (genesis has no block). */
  #read(height: number): StoredBlock | undefined {
    if (height < 1 || height > this.#world.height) return undefined
    const envelope = decodeBlock(this.data(height))
    return { height, hash: blockHashOf(this.#chain, envelope.header), header: decodeHeader(envelope.header), envelope }
  }

  /** Bytes of the block as they stand in the log; 1 ≤ `height` ≤ the durable height. Looks into archives for what is not kept any more; `BLOCK_PRUNED`. */
  data(height: number): Uint8Array {
    if (height < this.floor) {
      const archived = this.#archive?.block(height)
      if (archived !== undefined) return archived.data
    }
    this.#mustKeep(height)
    const index = this.#ledger.indexOfHeight(height)
    const entry = index === undefined ? undefined : this.#ledger.entry(index)
    if (entry === undefined) throw new SteleError({ code: 'LEDGER_DAMAGED', message: 'a committed block is missing from the ledger', details: { height } })
    return entry.data
  }

  /** Whether the block at a committed height and its receipts are to be had here, from the ledger or an archive. */
  keeps(height: number): boolean {
    return height >= this.floor || this.#archive?.block(height) !== undefined
  }

  /** Throws `BLOCK_PRUNED`. */
  #mustKeep(height: number): void {
    const { floor } = this
    if (height < floor) throw new SteleError({ code: 'BLOCK_PRUNED', message: 'this node no longer keeps the block; ask a member that does, or an archive', details: { height, firstHeight: floor } })
  }

  locate(transaction: Uint8Array): Location | undefined {
    return findTransaction(this.#world.rows(), transaction)
  }

  /** `BLOCK_PRUNED` when the receipt was here once. */
  receipt(location: Location): Uint8Array | undefined {
    const archived = location.height < this.floor ? this.#archive?.block(location.height)?.receipts[location.position] : undefined
    if (archived !== undefined) return archived
    this.#mustKeep(location.height)
    return findReceipt(this.#world.rows(), location)
  }

  receipts(height: number): Promise<readonly Uint8Array[]> {
    if (height < this.floor) return Promise.resolve(this.#archive?.block(height)?.receipts ?? [])
    return receiptsOf(this.#world.rows(), height)
  }

  /** As `receipts`, for a caller that reads many blocks and pauses by itself. */
  receiptsAtOnce(height: number): readonly Uint8Array[] {
    return height < this.floor ? this.#archive?.block(height)?.receipts ?? [] : receiptsAtOnce(this.#world.rows(), height)
  }

  /** Proof that the block at `height` is final: the oldest certificate at or above it, with the path from its header's history. Undefined until there is one. */
  finality(height: number): Finality | undefined {
    const covering = this.certifiedAt(height)
    if (covering === undefined) return undefined
    const { certificate, block } = covering
    if (block.height !== height && height < this.floor && !this.#hasHistory(height, block.height)) return undefined
    return { certificate, descendant: block.height === height ? null : { header: block.envelope.header, path: this.historyPath(height, block.height) } }
  }

  /** The oldest certificate at or above `height` whose block is to be had here, with that block. Undefined until there is one. */
  certifiedAt(height: number): { readonly certificate: Certificate; readonly block: StoredBlock } | undefined {
    if (height < 1 || height > this.finalHeight) return undefined
    if (this.#archive?.block(height) === undefined) this.#mustKeep(height)
    let stored = this.#ledger.certificateCovering(height)
    // Files go as a whole: a certificate may lie in one that is left, while its block is below what is kept.
    if (stored !== undefined && !this.keeps(stored.height)) stored = this.#ledger.certificateCovering(this.floor)
    if (stored === undefined || stored.height > this.#world.height) return undefined
    const certificate = decode(certificateSchema, stored.bytes)
    const block = this.block(stored.height)!
    if (!equalBytes(block.hash, certificate.content.block)) {
      throw new SteleError({ code: 'LEDGER_DAMAGED', message: 'a stored certificate names another block', details: { height: stored.height, block: toHex(block.hash) } })
    }
    return { certificate, block }
  }

  /** As `certifiedAt`, once there is one; undefined when that takes longer than `waitMs`. */
  async whenCertified(height: number, waitMs: number): Promise<ReturnType<ChainStore['certifiedAt']>> {
    const deadline = performance.now() + waitMs
    for (;;) {
      const certified = this.certifiedAt(height)
      if (certified !== undefined || performance.now() > deadline) return certified
      await new Promise((resolve) => setTimeout(resolve, FINAL_POLL_MS))
    }
  }

  /** A node that began with a snapshot has no paths for the blocks before it, though an archive may have brought their bodies. */
  #hasHistory(height: number, descendant: number): boolean {
    try {
      this.historyPath(height, descendant)
      return true
    } catch (error) {
      if (errorCode(error) !== 'STATE_DAMAGED') throw error
      return false
    }
  }

  /** Inclusion path of the block at `height` in the history of a later one at `descendant`. */
  historyPath(height: number, descendant: number): Uint8Array[] {
    return inclusionPathOf(height, descendant, historySubtree(this.#world.rows()))
  }

  /**
   * The steps from the genesis set to the set of `periods` that is in force at `height`, each as it is proved to somebody who knows the ones before. Shorter while the newest change is not final, and where a
   * step cannot be proved from here. A change that was not final when a recovery went on from it is left out: the voters before it have signed the recovery too. `known`: the first steps, whose blocks may not be
   * kept any more.
   */
  memberSetLinks(periods: readonly MemberPeriod[], height: number = this.finalHeight, known: readonly MemberSetLink[] = []): MemberSetLink[] {
    const last = known.findLastIndex((link) => periods.some((period) => begins(link, period)))
    const links = known.slice(0, last + 1)
    const first = last === -1 ? 0 : periods.findIndex((period) => begins(known[last]!, period))
    for (let i = first + 1; i < periods.length; i++) {
      const { from, set } = periods[i]!
      // A recovery that goes on from a change of members begins at the same height as the set which that change made: the epoch tells the two apart.
      const recovers = set.epoch !== periods[i - 1]!.set.epoch
      if (!recovers && from > height) break
      const link = recovers ? this.#recoveryAt(Number(from), links.length === 0 ? periods[0]!.set : setAfter(links.at(-1)!)) : this.#changeTo(periods[i]!)
      if (link !== undefined) {
        links.push(link)
        continue
      }
      // With a change goes what followed upon it in its epoch.
      const next = recovers ? -1 : periods.findIndex((period) => period.set.epoch > set.epoch)
      if (next === -1) break
      i = next - 1
    }
    return links
  }

  /** The recovery in the first block of its epoch; undefined where it does not follow from the voters `before`, because a certificate between them is not here. */
  #recoveryAt(height: number, before: MemberSet): MemberSetLink | undefined {
    const opening = this.block(height)
    const value = opening === undefined ? undefined : recoveryIn(opening.envelope, opening.header)
    if (value === undefined) return undefined
    try {
      verifyRecovery(this.#chain, before, value)
      return { kind: 'recovery', value }
    } catch (error) {
      if (errorCode(error)?.startsWith('RECOVERY_') !== true) throw error
      return undefined
    }
  }

  /** A change of members stands in the block before its first, which is certified itself (DESIGN §5.7). */
  #changeTo({ from, set }: MemberPeriod): MemberSetLink | undefined {
    const at = Number(from) - 1
    const block = this.block(at)
    const stored = this.#ledger.certificateCovering(at)
    if (stored?.height !== at || block === undefined) return undefined
    return { kind: 'change', value: { header: block.envelope.header, certificate: decode(certificateSchema, stored.bytes), set } }
  }

  /** Everything that proves a receipt offline; undefined until its block is final. */
  async receiptBundle({ height, position }: Location): Promise<ReceiptBundle | undefined> {
    const finality = this.finality(height)
    const block = this.block(height)
    if (finality === undefined || block === undefined) return undefined
    return { v: 1, chain: this.#chain, height: BigInt(height), position, ...await this.provenReceipt({ height, position }), header: block.envelope.header, finality }
  }

  /** A receipt with its path in the event tree of its block. */
  async provenReceipt({ height, position }: Location): Promise<{ readonly receipt: Uint8Array; readonly path: Uint8Array[] }> {
    const receipt = this.receipt({ height, position })
    if (receipt === undefined) throw new SteleError({ code: 'STATE_DAMAGED', message: 'a receipt of a committed block is missing', details: { height, position } })
    const { size, subtree } = await this.#eventTree(height)
    return { receipt, path: inclusionPathOf(position, size, subtree) }
  }

  /** One tree for all who ask at about the same time: a single audit trail may name every transaction of a block, and after each block its senders come for their receipts. */
  #eventTree(height: number): Promise<EventTree> {
    const known = this.#eventTrees.get(height)
    if (known !== undefined) return known
    const tree = this.receipts(height).then((receipts) => ({ size: receipts.length, subtree: subtreeOfHashes(receipts.map(leafHash)) }))
    remember(this.#eventTrees, height, tree)
    tree.catch(() => this.#eventTrees.delete(height))
    return tree
  }
}

function remember<T>(recent: Map<number, T>, height: number, value: T): void {
  recent.set(height, value)
  if (recent.size > RECENT_BLOCKS_MAX) recent.delete(recent.keys().next().value!)
}

/** The receipt of a committed transaction and where it stands; `BLOCK_PRUNED` when it was here once. */
export function committedReceipt(store: Pick<ChainStore, 'locate' | 'receipt'>, transaction: Uint8Array): { readonly location: Location; readonly receipt: Receipt } | undefined {
  const location = store.locate(transaction)
  const bytes = location === undefined ? undefined : store.receipt(location)
  return location === undefined || bytes === undefined ? undefined : { location, receipt: decode(receiptSchema, bytes) }
}

import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import type { Erasure, Mailbox, MailboxAddress } from '../mailbox/mailbox.ts'
import { MemberShares } from '../blobs/member-shares.ts'
import { decodeRequest, encodeAnswer } from './messages.ts'
import type { VaultAnswer, VaultRequest } from './messages.ts'
import type { BlobStore } from '../ports.ts'
import { putSmallBlob, smallBlobRef } from '../blobs/put-small-blob.ts'
import type { StorageReceipts } from './storage-receipts.ts'

/** Whether a member may post or delete an entry of a request: the ledger knows the custodians of the record and what was permitted. `untilMs`, for posting alone: the end that the entry would have. */
export type MayPost = (member: number, address: MailboxAddress, untilMs?: number | null) => Promise<boolean>

/** Whether a member may erase details: they are their subject's to erase, and the node of its institution speaks for it. */
export type MayErase = (member: number, erasure: Erasure) => boolean | Promise<boolean>
/** Erases details wherever this node keeps them; false if it had none. */
type EraseDetails = (erasure: Erasure) => Promise<boolean>

type RequestOf<K extends VaultRequest['kind']> = Extract<VaultRequest, { readonly kind: K }>['value']

/** Answers the other members' vaults. Which peers may ask at all is the gate's business (p2p). */
export class VaultPeerHandler {
  readonly #store: BlobStore
  readonly #mailbox: Mailbox
  readonly #receipts: StorageReceipts
  readonly #shares: MemberShares
  readonly #mayPost: MayPost
  readonly #mayErase: MayErase
  readonly #eraseDetails: EraseDetails
  readonly #logger: Logger

  constructor(collaborators: { readonly store: BlobStore; readonly mailbox: Mailbox; readonly receipts: StorageReceipts; readonly mayPost: MayPost; readonly mayErase: MayErase; readonly eraseDetails?: EraseDetails; readonly clock: Pick<Clock, 'nowMs'>; readonly logger: Logger }) {
    this.#store = collaborators.store
    this.#mailbox = collaborators.mailbox
    this.#receipts = collaborators.receipts
    this.#shares = new MemberShares(collaborators)
    this.#mayPost = collaborators.mayPost
    this.#mayErase = collaborators.mayErase
    this.#eraseDetails = collaborators.eraseDetails ?? ((erasure) => this.#mailbox.delete(erasure))
    this.#logger = collaborators.logger
  }

  /** The answer to one request. Throws `VAULT_MESSAGE_INVALID` for bytes that are none: the peer's fault; every other failure is an answer. */
  async handle(from: { readonly node: number; readonly member: number }, message: Uint8Array): Promise<Uint8Array> {
    const request = decodeRequest(message)
    try {
      return encodeAnswer(await this.#answer(from, request))
    } catch (error) {
      if (!(error instanceof SteleError)) this.#logger.error({ error, node: from.node, request: request.kind }, 'a vault request failed')
      return encodeAnswer({ kind: 'refused', value: { code: error instanceof SteleError ? error.code : 'VAULT_IO' } })
    }
  }

  async #answer(from: { readonly node: number; readonly member: number }, request: VaultRequest): Promise<VaultAnswer> {
    switch (request.kind) {
      case 'offer': return this.#offer(from.member, request.value)
      case 'chunk':
        await this.#store.putChunk(request.value.blob, request.value.index, request.value.bytes)
        return done(true)
      case 'finish':
        await this.#store.finish(request.value.blob)
        return done(true)
      case 'receipt': return this.#sign(from.member, request.value)
      case 'pack': return { kind: 'receipt', value: { signature: await this.keep(from.member, request.value) } }
      case 'hashes': return this.#hashes(request.value.blob)
      case 'read': return { kind: 'chunk', value: { bytes: await this.#store.getChunk(request.value.blob, request.value.index) } }
      case 'post': return this.#post(from, request.value)
      case 'collect': return this.#collect(request.value)
      case 'erase': return this.#erase(from, request.value)
    }
  }

  async #offer(member: number, { blob, size, hashes }: RequestOf<'offer'>): Promise<VaultAnswer> {
    await this.#shares.take(member, [{ blob, size }])
    const { complete, missing } = await this.#store.begin({ blob, size }, hashes, `member ${member}`)
    return { kind: 'status', value: { complete, missing: [...missing] } }
  }

  /** Stores small blobs for another member, and returns the signature of the receipt. */
  async keep(member: number, { record, version, chunks }: RequestOf<'pack'>): Promise<Uint8Array> {
    return this.#receipts.sign(record, version, await this.put(member, chunks))
  }

  /** The same without a receipt. */
  async put(member: number, chunks: readonly Uint8Array[]): Promise<ReturnType<typeof smallBlobRef>[]> {
    const blobs = chunks.map(smallBlobRef)
    await this.#shares.take(member, blobs)
    await Promise.all(chunks.map((chunk, i) => putSmallBlob(this.#store, chunk, blobs[i])))
    return blobs
  }

  async #sign(member: number, { record, version, blobs }: RequestOf<'receipt'>): Promise<VaultAnswer> {
    await this.#shares.take(member, blobs)
    return { kind: 'receipt', value: { signature: await this.#receipts.sign(record, version, blobs) } }
  }

  async #hashes(blob: Uint8Array): Promise<VaultAnswer> {
    const hashes = await this.#store.chunkHashes(blob)
    const found = await this.#store.stat(blob)
    if (found === undefined) throw new SteleError({ code: 'VAULT_NOT_FOUND', message: 'this vault has no such blob' })
    return { kind: 'hashes', value: { size: found.size, hashes: [...hashes] } }
  }

  async #post(from: { readonly node: number; readonly member: number }, { sealed, until, ...address }: RequestOf<'post'>): Promise<VaultAnswer> {
    const untilMs = until === null ? null : Number(until)
    if (!(await this.#mayPost(from.member, address, untilMs))) throw forbidden()
    return done(await this.#mailbox.put({ ...address, sealed, origin: from.node, untilMs }))
  }

  async #collect(address: RequestOf<'collect'>): Promise<VaultAnswer> {
    const found = await this.#mailbox.get(address)
    if (found === undefined) return { kind: 'entry', value: null }
    const { sealed, origin, storedAtMs, untilMs } = found
    return { kind: 'entry', value: { sealed, origin, storedAt: BigInt(storedAtMs), until: untilMs === null ? null : BigInt(untilMs) } }
  }

  async #erase(from: { readonly node: number; readonly member: number }, erasure: Erasure): Promise<VaultAnswer> {
    // Who asks again, because the answer took too long, shall learn that it is done.
    if (await this.#mailbox.isDeleted(erasure)) return done(false)
    if (!(erasure.kind === 'details' ? await this.#mayErase(from.member, erasure) : await this.#isAuthor(from, erasure))) throw forbidden()
    return done(await (erasure.kind === 'details' ? this.#eraseDetails(erasure) : this.#mailbox.delete(erasure)))
  }

  /** Who posted an entry deletes it; ahead of an entry, and of a damaged one, who might post it does. */
  async #isAuthor(from: { readonly node: number; readonly member: number }, address: MailboxAddress): Promise<boolean> {
    const found = await this.#mailbox.get(address).catch(whenDamaged)
    return found === undefined ? this.#mayPost(from.member, address) : found.origin === from.node
  }
}

const done = (changed: boolean): VaultAnswer => ({ kind: 'done', value: { changed } })
const forbidden = (): SteleError => new SteleError({ code: 'MAILBOX_FORBIDDEN', message: 'this member may not post or delete this entry' })

/** Nobody can tell any more who posted the entry. */
function whenDamaged(error: unknown): undefined {
  if (errorCode(error) !== 'MAILBOX_DAMAGED') throw error
}

import { concatBytes, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { blobId, chunkHash } from '../../privacy/blob.ts'
import { beginsSegment } from '../../privacy/search/segment.ts'
import { isOfItsInstitution, readerOf, takesPart } from '../../contracts/index.ts'
import type { Caller } from '../../rpc/ports.ts'
import type { MailboxPort, VaultPort } from '../../rpc/methods/vault.ts'
import type { BlobHashes, BlobStatus, MailboxEntry, MailboxItem, StorageReceipts } from '../../rpc/shapes/vault.ts'
import type { BlobStat } from '../../vault/ports.ts'
import type { MailboxAddress, MailboxEntry as StoredEntry, MailboxKind } from '../../vault/mailbox/mailbox.ts'
import { putSmallBlob } from '../../vault/blobs/put-small-blob.ts'
import { findAudited, findDecision, hasPlace } from '../records/decisions.ts'
import type { LocatedDecision } from '../records/decisions.ts'
import { findSpent, isAggregateKind, isParty, mayFetch, mayLeave } from '../records/aggregate-mail.ts'
import { mustBeReleasable } from '../records/release-check.ts'
import type { ReleaseCheck } from '../records/release-check.ts'
import { systemRandom } from '../../host/system.ts'
import type { VaultService } from '../records/vault-service.ts'
import { isReporter } from '../charts/outage/reporter.ts'
import { isRefusedCaller } from './acting-kind.ts'
import type { Head } from './head.ts'
import type { NodeView } from './node-view.ts'

type VaultNode = NodeView<'config' | 'rules'>
type MailboxNode = NodeView<'clock' | 'config' | 'rules' | 'store' | 'world'>

const MISSING_RANGES_MAX = 1024
const KNOWN_BLOBS_MAX = 1024
const forbidden = (): SteleError => new SteleError({ code: 'RPC_FORBIDDEN', message: 'the account that signed may not do this' })
const notFound = (): SteleError => new SteleError({ code: 'RPC_NOT_FOUND', message: 'there is no such thing, or it is not for the caller to know' })

/** Ciphertext in and out. Writing is for this node's own institution, which alone registers what lies here; ciphertext may be read by any account in good standing, a segment of the search index by institutions only. */
export class NodeVault implements VaultPort {
  readonly #node: VaultNode
  readonly #vault: VaultService
  readonly #head: Head
  /** Blobs whose first chunk need not be read again. */
  readonly #noSegments = new Set<string>()

  constructor(node: VaultNode, vault: VaultService, head: Head) {
    this.#node = node
    this.#vault = vault
    this.#head = head
  }

  async begin({ blob, size, chunkRoot }: { readonly blob: string; readonly size: string; readonly chunkRoot: string }, caller: Caller): Promise<BlobStatus> {
    this.#mustBeWriter(caller)
    const id = fromHex(blob)
    if (!equalBytes(blobId(fromHex(chunkRoot), BigInt(size)), id)) throw new SteleError({ code: 'VAULT_INPUT_INVALID', message: 'the id is not that of this chunk root and size', details: { blob } })
    return statusJson(await this.#vault.store.begin({ blob: id, size: BigInt(size) }, undefined, `account ${caller.account}`))
  }

  async status(blob: string, caller: Caller): Promise<BlobStatus> {
    this.#mustBeWriter(caller)
    const stat = await this.#vault.store.stat(fromHex(blob))
    if (stat === undefined) throw notFound()
    return statusJson(stat)
  }

  putChunk(blob: string, index: number, bytes: Uint8Array, caller: Caller): Promise<void> {
    this.#mustBeWriter(caller)
    return this.#vault.store.putChunk(fromHex(blob), index, bytes)
  }

  async getChunk(blob: string, index: number, caller: Caller): Promise<Uint8Array> {
    const id = fromHex(blob)
    const chunk = await this.#vault.blobs.chunk(id, index)
    if (caller.kind === 'institution' || (index > 0 && this.#noSegments.has(blob))) return chunk
    // A segment lists accounts in the clear, and opens to a token without any check of consent.
    if (beginsSegment(index === 0 ? chunk : await this.#vault.blobs.chunk(id, 0))) throw forbidden()
    if (this.#noSegments.size >= KNOWN_BLOBS_MAX) this.#noSegments.clear()
    if (index > 0) this.#noSegments.add(blob)
    return chunk
  }

  async hashes(blob: string): Promise<BlobHashes> {
    const { ref, hashes } = await this.#vault.blobs.hashes(fromHex(blob))
    return { blob, size: ref.size.toString(), hashes: toHex(concatBytes(...hashes)) }
  }

  async commit({ record, version, custodians, blobs }: { readonly record: string; readonly version: number; readonly custodians: readonly number[]; readonly blobs: readonly { readonly blob: string; readonly size: string; readonly bytes?: string }[] }, caller: Caller, signal: AbortSignal): Promise<StorageReceipts> {
    this.#mustBeWriter(caller)
    const refs = blobs.map(({ blob, size }) => ({ blob: fromHex(blob), size: BigInt(size) }))
    await Promise.all(blobs.map(({ blob, bytes }) => (bytes === undefined ? this.#vault.store.finish(fromHex(blob)) : this.#storeSmall(blob, fromHex(bytes)))))
    const receipts = await this.#vault.replicator.replicate(fromHex(record), version, refs, { custodians, signal })
    return { record, version, receipts: receipts.map(({ node, member, signature }) => ({ node, member, signature: toHex(signature) })), needed: this.#vault.replicator.needed, asOf: this.#head.asOf }
  }

  async #storeSmall(blob: string, bytes: Uint8Array): Promise<void> {
    // Judged before it is stored: bytes under another id would lie here with nobody to miss them.
    if (!equalBytes(blobId(chunkHash(bytes), BigInt(bytes.length)), fromHex(blob))) throw new SteleError({ code: 'VAULT_ROOT_MISMATCH', message: 'the bytes do not give the id of the blob', details: { blob } })
    await putSmallBlob(this.#vault.store, bytes)
  }

  #mustBeWriter(caller: Caller): void {
    const { rules, config } = this.#node.parts
    if (caller.kind !== 'institution' || rules.members.voters.find(({ node }) => node === config.node)?.member !== caller.member) throw forbidden()
  }
}

function statusJson({ blob, size, chunkCount, complete, missing }: BlobStat): BlobStatus {
  return { blob: toHex(blob), size: size.toString(), chunks: chunkCount, complete, missing: missing.slice(0, MISSING_RANGES_MAX).map(({ first, last }) => [first, last] as [number, number]) }
}

/** Sealed keys, sealed audit details, parts of aggregates. Who is not concerned by a request is told that there is nothing. */
export class NodeMailbox implements MailboxPort {
  readonly #node: MailboxNode
  readonly #vault: VaultService
  readonly #release: ReleaseCheck

  constructor(node: MailboxNode, vault: VaultService, release: ReleaseCheck) {
    this.#node = node
    this.#vault = vault
    this.#release = release
  }

  async put({ request, section, kind, sealed }: Omit<MailboxEntry, 'storedAt'>, caller: Caller): Promise<boolean> {
    const address = { request: fromHex(request), section, kind }
    if (kind === 'joint') return this.#putJoint(address, fromHex(sealed), caller)
    if (isAggregateKind(kind)) {
      const spent = findSpent(this.#node.parts.store, address.request)
      if (spent === undefined || !mayLeave(spent, address, caller, fromHex(sealed))) throw notFound()
      this.#mustBeOwn(caller)
      await this.#vault.office.put({ ...address, sealed: fromHex(sealed), untilMs: null })
      return true
    }
    const { decision } = this.#decision(address.request)
    const isRequester = toHex(decision.requester) === caller.account || isReporter(this.#node.parts, decision, caller)
    if (!hasPlace(decision, address) || (kind === 'details' ? !isRequester : !this.#isHolder(caller, address))) throw notFound()
    const entry = { ...address, sealed: fromHex(sealed), untilMs: kind === 'key' ? Number(decision.until) : null }
    const member = this.#member
    if (member !== undefined && this.#vault.mayPost(member, address)) {
      const { delivered, waiting, refused } = await this.#vault.office.put(entry)
      // Details that no other member has yet would be lost with this machine, so the caller must leave them elsewhere too.
      return kind !== 'details' || delivered.length > 0 || waiting.length + refused.length === 0
    }
    // The others would refuse it from this member. The caller's own may be down, so it is kept here.
    await this.#vault.mailbox.put({ ...entry, origin: this.#node.parts.config.node })
    return false
  }

  /** A sealed key is served only after the same quorum check that its custodian made: serving again is releasing again (DESIGN §5.13). */
  async get(request: string, section: number, kind: MailboxKind, caller: Caller): Promise<MailboxEntry> {
    const address = { request: fromHex(request), section, kind }
    if (kind === 'joint') {
      if (!this.#isContributor(caller, address.request)) throw notFound()
      return entryJson(address, await this.#vault.office.get(address))
    }
    if (isAggregateKind(kind)) {
      const spent = findSpent(this.#node.parts.store, address.request)
      if (spent === undefined || !mayFetch(spent, address, caller)) throw notFound()
      return entryJson(address, await this.#vault.office.get(address))
    }
    const { decision } = this.#decision(address.request)
    if (!this.#mayRead(decision, kind, caller)) throw notFound()
    const archived = kind === 'details' && section === 0 ? await this.#archived(address.request) : undefined
    const entry = archived ?? await this.#vault.office.get(address)
    if (kind === 'key') await mustBeReleasable(this.#release, address.request, systemRandom.bytes(32), AbortSignal.timeout(8_000))
    return entryJson(address, entry)
  }

  async delete(request: string, section: number, kind: MailboxKind, caller: Caller): Promise<boolean> {
    // Masked counts end by themselves: who could take them back could make others answer a question twice. An answer stays what it was.
    if (kind !== 'key' && kind !== 'details') throw notFound()
    const address = { request: fromHex(request), section, kind }
    if (kind === 'details') return this.#eraseDetails(address, caller)
    const { decision } = this.#decision(address.request)
    const isConcerned = [decision.subject, decision.requester].some((account) => toHex(account) === caller.account) || this.#isHolder(caller, address)
    // A tombstone takes room too.
    if (!isConcerned || !hasPlace(decision, address)) throw notFound()
    return (await this.#vault.office.delete(address)).found
  }

  /** Details outlive the blocks that a node keeps, and stay their subject's to erase. */
  async #eraseDetails(address: MailboxAddress, caller: Caller): Promise<boolean> {
    const { office, trail } = this.#vault
    const found = await findAudited(trail.rows, address.request, fromHex(caller.account))
    if (found === undefined || !hasPlace(found.decision, address)) throw notFound()
    // Of an institution that has left no node is one any more.
    if (takesPart(this.#reader, caller.member)) this.#mustBeOwn(caller)
    const wasHere = await trail.erase({ ...address, trail: found.trail })
    await office.delete(address, found.trail)
    return wasHere
  }

  /** The details of an archived decision, dated by its block. */
  async #archived(request: Uint8Array): Promise<StoredEntry | undefined> {
    const { trail } = this.#vault
    const { decision, location: { height } } = this.#decision(request)
    if (height >= (await trail.rows.catalog()).horizon) return undefined
    const found = await findAudited(trail.rows, request, decision.subject)
    const sealed = found && await trail.details(found.row)
    return sealed && { request, section: 0, kind: 'details', sealed, origin: 0, storedAtMs: Number(this.#node.parts.store.block(height)!.header.timeMs), untilMs: null }
  }

  async list(request: string, caller: Caller): Promise<MailboxItem[]> {
    const id = fromHex(request)
    const spent = findSpent(this.#node.parts.store, id)
    if (spent !== undefined && isParty(spent, caller)) return (await this.#vault.mailbox.list(id)).filter((entry) => mayFetch(spent, entry, caller)).map((entry) => itemJson(request, entry))
    const { decision } = this.#decision(id)
    // An empty list would tell that there is such a request.
    if (!this.#mayRead(decision, 'key', caller) && !this.#mayRead(decision, 'details', caller)) throw notFound()
    const archived = await this.#archived(id)
    const entries = archived === undefined ? await this.#vault.mailbox.list(id) : [archived]
    return entries.filter(({ kind }) => this.#mayRead(decision, kind, caller)).map((entry) => itemJson(request, entry))
  }

  /** Whose node this is; undefined while it has no vote, when the others take nothing from it. */
  get #member(): number | undefined {
    const { rules, config } = this.#node.parts
    return rules.members.voters.find(({ node }) => node === config.node)?.member
  }

  get #reader(): ReturnType<typeof readerOf> {
    return readerOf(this.#node.parts.world.view())
  }

  #decision(request: Uint8Array): LocatedDecision {
    const found = findDecision(this.#node.parts.store, request)
    if (found === undefined) throw notFound()
    return found
  }

  async #putJoint(address: MailboxAddress, sealed: Uint8Array, caller: Caller): Promise<boolean> {
    const untilMs = this.#vault.countsUntil(caller.member, address.request)
    if (untilMs === undefined || caller.kind !== 'institution' || !this.#vault.mayPost(caller.member, address)) throw notFound()
    this.#mustBeOwn(caller)
    await this.#vault.office.put({ ...address, sealed, untilMs })
    return true
  }

  /** For what the other members take from the node of the caller's institution alone. The next node that the caller names may be the right one. */
  #mustBeOwn(caller: Caller): void {
    if (this.#member === caller.member) return
    throw new SteleError({ code: 'MAILBOX_FORBIDDEN', message: 'the other members take this from a node of your own institution alone; ask that one', retryable: true })
  }

  /** A custodian signs as the institution itself; anybody else of it could put another key in the place of the right one. */
  #isHolder(caller: Caller, address: MailboxAddress): boolean {
    return caller.kind === 'institution' && takesPart(this.#reader, caller.member) && this.#vault.mayPost(caller.member, address)
  }

  #isContributor(caller: Caller, request: Uint8Array): boolean {
    return caller.kind === 'institution' && this.#vault.countsUntil(caller.member, request) !== undefined
  }

  #mayRead({ requester, subject }: LocatedDecision['decision'], kind: MailboxKind, caller: Caller): boolean {
    if (kind === 'joint') return false
    if (kind === 'key') return toHex(requester) === caller.account
    if (toHex(subject) === caller.account) return true
    return caller.kind === 'auditor' && isOfItsInstitution(this.#reader, subject, caller)
      && !isRefusedCaller(this.#reader, subject, caller, this.#node.parts.clock.nowMs())
  }
}

function entryJson({ request, section, kind }: MailboxAddress, { sealed, storedAtMs }: StoredEntry): MailboxEntry {
  return { request: toHex(request), section, kind, sealed: toHex(sealed), storedAt: storedAtMs }
}

function itemJson(request: string, { section, kind, sealed, storedAtMs }: StoredEntry): MailboxItem {
  return { request, section, kind, size: sealed.length, storedAt: storedAtMs }
}

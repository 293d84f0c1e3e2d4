import { Type } from 'typebox'
import { RECORD_LIMITS } from '../../primitives/calls/records.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF, SAMPLE_TIME_MS } from '../samples.ts'
import { auth, blobId, hash, hexUpTo, memberNumber, record, recordId, transactionId, u64 } from '../schema.ts'
import { blobHashes, blobStatus, mailboxEntry, mailboxItem, mailboxKind, storageReceipts } from '../shapes/vault.ts'
import { callerOf } from '../signed.ts'
import type { BlobHashes, BlobStatus, MailboxEntry, MailboxItem, StorageReceipts } from '../shapes/vault.ts'
import type { Caller } from '../ports.ts'

/** Ciphertext off the ledger. Blob and record ids are hex. Every call says who asks; the port decides whether that account may. */
export interface VaultPort {
  begin(blob: { readonly blob: string; readonly size: string; readonly chunkRoot: string }, caller: Caller): Promise<BlobStatus>
  status(blob: string, caller: Caller): Promise<BlobStatus>
  putChunk(blob: string, index: number, bytes: Uint8Array, caller: Caller): Promise<void>
  getChunk(blob: string, index: number, caller: Caller): Promise<Uint8Array>
  hashes(blob: string, caller: Caller): Promise<BlobHashes>
  /** Checks the blobs, replicates them and gathers storage receipts for one record version. A blob that brings its `bytes` (one chunk, hex) is stored first. */
  commit(version: { readonly record: string; readonly version: number; readonly custodians: readonly number[]; readonly blobs: readonly { readonly blob: string; readonly size: string; readonly bytes?: string }[] }, caller: Caller, signal: AbortSignal): Promise<StorageReceipts>
}

export interface MailboxPort {
  /** False when the entry stays here alone: the other members take none such from this one. */
  put(entry: Omit<MailboxEntry, 'storedAt'>, caller: Caller): Promise<boolean>
  get(request: string, section: number, kind: MailboxItem['kind'], caller: Caller): Promise<MailboxEntry>
  delete(request: string, section: number, kind: MailboxItem['kind'], caller: Caller): Promise<boolean>
  list(request: string, caller: Caller): Promise<MailboxItem[]>
}

/** What the methods of this namespace need from the node. */
export interface VaultPorts {
  readonly vault: VaultPort
  readonly mailbox: MailboxPort
}

const defineMethod = methodDefiner<VaultPorts>()

/** Replication talks to other nodes about up to 100 MB. */
const COMMIT_MS_MAX = 120_000
/** Bytes of one blob that comes inside the request; the whole request is bounded by the body limit. */
const INLINE_BYTES_MAX = 256 * 1024
const section = Type.Integer({ minimum: 0, maximum: 0xffff_ffff, description: 'section of the record; for kind `joint`: member × 4,096 + sequence' })
const status = { blob: SAMPLE.blob, size: '2097184', chunks: 2, missing: [[1, 1]], complete: false } as const
const entry = { request: SAMPLE.transaction, section: 1, kind: 'key', sealed: SAMPLE.bytes, storedAt: SAMPLE_TIME_MS } as const
const refusals = ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED']

const vaultBegin = defineMethod({
  name: 'vault_begin',
  summary: 'Starts or resumes the upload of a ciphertext blob.',
  description: 'Then send each chunk as raw bytes to `PUT /vault/<blob>/<index>`. The result lists the missing chunks. Calling this again is harmless.',
  params: { blob: blobId, size: u64('ciphertext bytes'), chunkRoot: hash('RFC 9162 root over the chunks'), auth },
  result: blobStatus,
  errors: [...refusals, 'VAULT_INPUT_INVALID', 'VAULT_QUOTA', 'VAULT_BUSY'],
  examples: [{ name: 'resume', params: { blob: SAMPLE.blob, size: '2097184', chunkRoot: SAMPLE.root, auth: SAMPLE.auth }, result: status }],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, { blob, size, chunkRoot }, context) => ports.vault.begin({ blob, size, chunkRoot }, callerOf(context)),
})

const vaultStatus = defineMethod({
  name: 'vault_status',
  summary: 'Returns the chunks of a blob that the node is still missing.',
  params: { blob: blobId, auth },
  result: blobStatus,
  errors: refusals,
  examples: [{ name: 'half way', params: { blob: SAMPLE.blob, auth: SAMPLE.auth }, result: status }],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, { blob }, context) => ports.vault.status(blob, callerOf(context)),
})

const vaultHashes = defineMethod({
  name: 'vault_hashes',
  summary: 'Returns the chunk hashes of a blob, so that a reader can verify each chunk as it arrives.',
  description: 'The blob id is computed from these hashes, so the reader does not need to trust the node.',
  params: { blob: blobId, auth },
  result: blobHashes,
  errors: [...refusals, 'VAULT_NOT_FOUND', 'VAULT_DAMAGED'],
  examples: [{ name: 'one chunk', params: { blob: SAMPLE.blob, auth: SAMPLE.auth }, result: { blob: SAMPLE.blob, size: '4112', hashes: SAMPLE.hash } }],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, { blob }, context) => ports.vault.hashes(blob, callerOf(context)),
})

const vaultCommit = defineMethod({
  name: 'vault_commit',
  summary: 'Replicates the blobs of a record version and collects the storage receipts needed to register it.',
  description: 'Upload the blobs first. A blob of one chunk can instead be sent inline as `bytes`, so that a small record takes one request.',
  params: { record: recordId, version: Type.Integer({ minimum: 1, maximum: 0xffff_ffff }), custodians: Type.Array(memberNumber, { minItems: 1, maxItems: RECORD_LIMITS.custodiansMax, description: 'the members that the registration will name; each must sign' }), blobs: Type.Array(record({ blob: blobId, size: u64('ciphertext bytes'), bytes: Type.Optional(hexUpTo(INLINE_BYTES_MAX, 'ciphertext of a one-chunk blob, which then needs no upload')) }), { minItems: 1, maxItems: 256, description: 'in the order of the sections' }), auth },
  result: storageReceipts,
  errors: [...refusals, 'VAULT_INCOMPLETE', 'VAULT_ROOT_MISMATCH', 'VAULT_TOO_FEW_COPIES'],
  examples: [{
    name: 'one section', params: { record: SAMPLE.record, version: 1, custodians: [1], blobs: [{ blob: SAMPLE.blob, size: '4112' }], auth: SAMPLE.auth },
    result: { record: SAMPLE.record, version: 1, receipts: [{ node: 2, member: 2, signature: SAMPLE.signature }], needed: 3, asOf: SAMPLE_AS_OF },
  }],
  access: 'signed',
  rateClass: 'heavy',
  timeoutMs: COMMIT_MS_MAX,
  handle: (ports, { record: id, version, custodians, blobs }, context) => ports.vault.commit({ record: id, version, custodians, blobs }, callerOf(context), context.signal),
})

const mailboxPut = defineMethod({
  name: 'vault_mailbox_put',
  summary: 'Stores a mailbox entry: a sealed key, sealed audit details, masked counts for the other contributors to a joint release, or part of an aggregate.',
  description: 'For an aggregate, `request` is the transaction that paid for it. The requester stores the question in section 0. Each institution stores its sealed share, with its member number as the section. The owner of the data set stores the sealed answer in section 0. Institutions that link persons report this under the id of the answer, whichever transaction paid for it. Send masked counts and parts of aggregates to the node of the caller\'s own institution.',
  params: { request: transactionId, section, kind: mailboxKind, sealed: hexUpTo(64 * 1024, 'sealed bytes'), auth },
  result: record({ stored: Type.Boolean(), spread: Type.Boolean({ description: 'whether the other members get copies; for details, whether one has a copy already. They accept details and keys only from a node of the caller\'s own institution, so store those there too' }) }),
  errors: [...refusals, 'MAILBOX_FORBIDDEN', 'MAILBOX_CONFLICT', 'MAILBOX_FULL', 'VAULT_DISK_FULL'],
  examples: [{ name: 'a key', params: { request: SAMPLE.transaction, section: 1, kind: 'key', sealed: SAMPLE.bytes, auth: SAMPLE.auth }, result: { stored: true, spread: true } }],
  access: 'signed',
  rateClass: 'write',
  handle: async (ports, { request, section: of, kind, sealed }, context) => {
    const spread = await ports.mailbox.put({ request, section: of, kind, sealed }, callerOf(context))
    return { stored: true, spread }
  },
})

const mailboxGet = defineMethod({
  name: 'vault_mailbox_get',
  summary: 'Returns a mailbox entry, such as a sealed key or sealed audit details.',
  params: { request: transactionId, section, kind: mailboxKind, auth },
  result: mailboxEntry,
  errors: refusals,
  examples: [{ name: 'a key', params: { request: SAMPLE.transaction, section: 1, kind: 'key', auth: SAMPLE.auth }, result: entry }],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, { request, section: of, kind }, context) => ports.mailbox.get(request, of, kind, callerOf(context)),
})

const mailboxDelete = defineMethod({
  name: 'vault_mailbox_delete',
  summary: 'Deletes a mailbox entry. Deleting an absent entry is harmless.',
  description: 'Audit details are deleted at all members, so send that request to a node of the patient\'s institution. If that institution has left, any node accepts it.',
  params: { request: transactionId, section, kind: mailboxKind, auth },
  result: record({ deleted: Type.Boolean() }),
  errors: [...refusals, 'MAILBOX_FORBIDDEN'],
  examples: [{ name: 'a key', params: { request: SAMPLE.transaction, section: 1, kind: 'key', auth: SAMPLE.auth }, result: { deleted: true } }],
  access: 'signed',
  rateClass: 'write',
  handle: async (ports, { request, section: of, kind }, context) => ({ deleted: await ports.mailbox.delete(request, of, kind, callerOf(context)) }),
})

const mailboxList = defineMethod({
  name: 'vault_mailbox_list',
  summary: 'Lists the mailbox entries of a request.',
  params: { request: transactionId, auth },
  result: record({ items: Type.Array(mailboxItem, { maxItems: 1024 }) }),
  errors: refusals,
  examples: [{ name: 'one key', params: { request: SAMPLE.transaction, auth: SAMPLE.auth }, result: { items: [{ request: SAMPLE.transaction, section: 1, kind: 'key', size: 80, storedAt: SAMPLE_TIME_MS }] } }],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, { request }, context) => ({ items: await ports.mailbox.list(request, callerOf(context)) }),
})

export const vaultMethods = [vaultBegin, vaultStatus, vaultHashes, vaultCommit, mailboxPut, mailboxGet, mailboxDelete, mailboxList] as const

/** Calls, events and signed statements of the `charts` contract (docs/reference/spec/packs.md). */
import { u32Bytes } from '../../bytes.ts'
import {
  array,
  boolean,
  encode,
  fixedBytes,
  oneOf,
  optional,
  struct,
  u32,
  u64,
} from '../../codec.ts'
import type { Infer, Schema } from '../../codec.ts'
import { domainBytes, hash } from '../../hash.ts'
import { accountId, hash32, memberId, nodeId, signature64, transactionId } from '../../ids.ts'
import { sealKey } from '../../seal-key.ts'
import { compactionEvent, perEntry } from './compactions.ts'
import { newcomer } from './newcomers.ts'
import { LABEL_KINDS, PACK_LIMITS, packLabels } from './pack-labels.ts'
import { RECORD_LIMITS, storageReceipt } from '../records.ts'

export const CHART_LIMITS = {
  /** Packs of one import. */
  importPacksMax: 128,
  /** Ledger bytes of a chart that are not indexed. A decision reads them all, and must fit in a block. */
  bytesMax: 2_000_000,
  /** Further bytes for withdrawals and erasures, so that a full chart can still be corrected. */
  reserveBytes: 200_000,
  /** The same from protocol 3 on. */
  closingReserveBytes: 800_000,
  /** Records in one withdrawal or erasure. */
  recordsPerCallMax: 256,
  /** Withdrawals that one `reopen` call undoes. Its row also holds its own id. */
  undoneMax: 255,
  /** Packs in one `deal` call. */
  dealingsPerCallMax: 32,
  auditorsMax: 8,
} as const

export const HOLDERS_MAX = 64
const packId = fixedBytes(32)
const recordIds = array(fixedBytes(32), { min: 1, max: CHART_LIMITS.recordsPerCallMax })

/** One split of a pack's keys. `root` commits to all the shares of one node. */
export const dealing = struct({
  number: u32,
  threshold: u32,
  holders: array(struct({ node: nodeId, root: hash32 }), { min: 1, max: HOLDERS_MAX }),
})
export type Dealing = Infer<typeof dealing>

/** A dealing with each holder's signature over `shareReceiptBytes`. Holders ascend by node. */
export const signedDealing = struct({
  number: u32,
  threshold: u32,
  holders: array(struct({ node: nodeId, root: hash32, signature: signature64 }), {
    min: 1,
    max: HOLDERS_MAX,
  }),
})
export type SignedDealing = Infer<typeof signedDealing>

/** The holders that signed. From protocol 4 on, one that was away has zeros for a signature. */
export const signersOf = <Holder extends { readonly signature: Uint8Array }>(dealt: {
  readonly holders: readonly Holder[]
}): Holder[] => dealt.holders.filter(({ signature }) => signature.some((byte) => byte !== 0))

/** The blob of an entry that is too large for the pack's own blob. */
export const packFile = struct({ slot: u32, blob: hash32, size: u64 })
export type PackFile = Infer<typeof packFile>

export const WITHDRAWAL_REASONS = [
  'wrong-patient',
  'entered-in-error',
  'duplicate',
  'deleted-at-source',
] as const
export type WithdrawalReason = (typeof WITHDRAWAL_REASONS)[number]
export const withdrawalReason = oneOf(...WITHDRAWAL_REASONS)

export const erasureDecision = oneOf('undo', 'skip-delay')
export type ErasureDecision = Infer<typeof erasureDecision>

export const ROUND_ITEMS_MAX = 64
const perItem = <T>(each: Schema<T>): Schema<T[]> => array(each, { min: 1, max: ROUND_ITEMS_MAX })
const perSlot = <T>(each: Schema<T>): Schema<T[]> => array(each, { min: 1, max: PACK_LIMITS.slots })
const halfId = fixedBytes(16)

export const NAMED_MAX = 64
/** The versions of a record up to `upTo` name the records that have these entry keys. */
export const versionLimitFields = { upTo: u32, named: array(fixedBytes(16), { max: NAMED_MAX }) }
const versionLimit = struct({ record: fixedBytes(32), ...versionLimitFields })
export type VersionLimit = Infer<typeof versionLimit>

export const chartsCalls = {
  /**
   * `revision` is the length of the chart's log that the importer worked from. The packs of one
   * import are numbered from 0 and become visible together, with the `last` one. `slots` ascend and
   * run parallel to `labels`. `originals` are format 1 records that entries of this pack continue,
   * each with the highest version that the importer saw.
   */
  registerPack: struct({
    subject: accountId,
    revision: u32,
    import: struct({ id: fixedBytes(16), part: u32, last: boolean }),
    pack: packId,
    root: hash32,
    blob: hash32,
    size: u64,
    files: array(packFile, { max: PACK_LIMITS.filesMax }),
    slots: array(u32, { min: 1, max: PACK_LIMITS.slots }),
    labels: packLabels,
    originals: array(struct({ record: fixedBytes(32), latest: u32 }), { max: PACK_LIMITS.slots }),
    receipts: array(storageReceipt, { min: 1, max: RECORD_LIMITS.receiptsMax }),
    dealing: signedDealing,
  }),
  /** Several packs, as parallel lists: with a map for each, 64 would not fit. See `rounds.ts`. */
  registerRound: struct({
    secret: hash32,
    threshold: u32,
    holders: array(
      struct({ node: nodeId, keepsBlobs: boolean, roots: perItem(hash32), signature: signature64 }),
      { min: 1, max: HOLDERS_MAX },
    ),
    items: struct({
      subject: perItem(accountId),
      newcomer: perItem(optional(newcomer)),
      revision: perItem(u32),
      import: perItem(halfId),
      pack: perItem(halfId),
      root: perItem(hash32),
      blob: perItem(hash32),
      size: perItem(u64),
      slots: perItem(perSlot(u32)),
      kinds: perItem(array(u32, { max: LABEL_KINDS.length })),
      tags: perItem(array(halfId, { max: PACK_LIMITS.tagsMax })),
      keys: perItem(perSlot(halfId)),
      flags: perItem(perSlot(u32)),
      indexes: perItem(perSlot(array(u32, { max: PACK_LIMITS.tagsMax }))),
    }),
  }),
  /** Replaces the labels of the current version of each entry. */
  relabel: struct({ subject: accountId, revision: u32, labels: packLabels }),
  withdraw: struct({ subject: accountId, records: recordIds, reason: withdrawalReason }),
  erase: struct({ subject: accountId, records: recordIds }),
  /** For originals, files and drugs whose records are erased. */
  eraseLinked: struct({ subject: accountId, records: recordIds }),
  limitVersions: struct({ subject: accountId, limits: array(versionLimit, { min: 1, max: 32 }) }),
  eraseAll: struct({ subject: accountId }),
  /** Nodes' signatures over `erasureReceiptBytes`. `own`: the caller's custodian has erased too. */
  confirmErasure: struct({
    erasure: transactionId,
    own: boolean,
    receipts: array(struct({ node: nodeId, signature: signature64 }), { max: HOLDERS_MAX }),
  }),
  deal: struct({
    dealings: array(struct({ pack: packId, dealing: signedDealing }), {
      min: 1,
      max: CHART_LIMITS.dealingsPerCallMax,
    }),
  }),
  /** `positions` name packs in the log. `slots` has the new slot of each of their entries, in order. */
  planCompaction: struct({
    subject: accountId,
    pack: packId,
    positions: array(u32, { min: 2, max: PACK_LIMITS.slots }),
    slots: perEntry,
  }),
  /** The custodian recognises its own work by `mac`. The contract only stores it. */
  activateCompaction: struct({
    pack: packId,
    root: hash32,
    blob: hash32,
    size: u64,
    receipts: array(storageReceipt, { min: 1, max: RECORD_LIMITS.receiptsMax }),
    dealing: signedDealing,
    mac: hash32,
  }),
  undoCompaction: struct({ pack: packId }),
  completeCompaction: struct({ pack: packId }),
  dropDealings: struct({ enroller: u32 }),
  /** `signature`: by the member's governance key, over `keyRecoveryBytes`. */
  startRecovery: struct({ number: u32, key: sealKey, signature: signature64 }),
  endRecovery: struct({ number: u32 }),
  /** `dealing`: the number of the dealing whose keys are lost. `slots`: those without ciphertext. */
  acceptLoss: struct({
    pack: packId,
    dealing: optional(u32),
    slots: array(u32, { max: PACK_LIMITS.slots }),
  }),
  endRecoveryDelay: struct({ proposal: transactionId }),
  /** `signature`: by the voter's governance key, over `successionBytes`. */
  voteSuccessor: struct({ departed: memberId, successor: memberId, signature: signature64 }),
  /** `signature`: by the successor's governance key, over `successionKeyBytes`. */
  nameSuccessionKey: struct({
    departed: memberId,
    number: u32,
    key: hash32,
    signature: signature64,
  }),
  endSuccession: struct({ departed: memberId }),
  setAuditors: struct({ auditors: array(accountId, { max: CHART_LIMITS.auditorsMax }) }),
  /** `volumeBytes` sets the size of the chart's next volumes, on a development network only. */
  advanceIndex: struct({ subject: accountId, volumeBytes: optional(u32) }),
  completeErasure: struct({ erasure: transactionId }),
  /** `signature`: by the governance key of the chart's custodian, over `erasureDecisionBytes`. */
  decideErasure: struct({
    erasure: transactionId,
    decision: erasureDecision,
    signature: signature64,
  }),
  /** `signature`: by the governance key of the chart's custodian, over `reopeningBytes`. */
  reopen: struct({
    subject: accountId,
    withdrawals: array(transactionId, { min: 1, max: CHART_LIMITS.undoneMax }),
    signature: signature64,
  }),
} as const
export type RegisterPackArgs = Infer<typeof chartsCalls.registerPack>

export const CHANGE_KINDS = ['pack', 'relabel', 'withdrawal', 'erasure'] as const

export const chartsEvents = {
  /** A chart's log has grown to `revision` rows. */
  changed: struct({ subject: accountId, revision: u32, kind: oneOf(...CHANGE_KINDS) }),
  /** In place of `changed` for each item of a round. */
  round: struct({ results: fixedBytes(ROUND_ITEMS_MAX) }),
  dealt: struct({ pack: packId, number: u32 }),
  compaction: compactionEvent,
  erasureConfirmed: struct({ erasure: transactionId, member: memberId }),
  erasureAnnounced: struct({
    erasure: transactionId,
    subject: accountId,
    all: boolean,
    dueMs: u64,
  }),
  erasureSettled: struct({ erasure: transactionId, subject: accountId, undone: boolean }),
  recoveryStarted: struct({ member: memberId, number: u32, key: fixedBytes(32), from: u64 }),
  recoveryDelayEnded: struct({ member: memberId, number: u32, proposal: transactionId }),
  lossAccepted: struct({ member: memberId, pack: packId }),
  recoveryEnded: struct({ member: memberId, number: u32 }),
  successorVoted: struct({
    departed: memberId,
    successor: memberId,
    member: memberId,
    decided: boolean,
  }),
  successionKeyNamed: struct({ departed: memberId, successor: memberId, key: hash32 }),
  successionEnded: struct({ departed: memberId, successor: memberId }),
  auditorsSet: struct({ member: memberId }),
} as const

/** A decision names a dealing by this hash. */
export const dealingHash = (value: Dealing): Uint8Array => hash('dealing', encode(dealing, value))

/** A holder signs this once its shares of a dealing are on disk. */
export function shareReceiptBytes(
  chain: Uint8Array,
  pack: Uint8Array,
  { number, threshold }: Pick<Dealing, 'number' | 'threshold'>,
  root: Uint8Array,
): Uint8Array {
  return domainBytes('share-receipt', chain, pack, u32Bytes(number), u32Bytes(threshold), root)
}

/** A node signs this once it has destroyed its shares of what an erasure names. */
export function erasureReceiptBytes(chain: Uint8Array, erasure: Uint8Array): Uint8Array {
  return domainBytes('erasure-receipt', chain, erasure)
}

export function erasureDecisionBytes(
  chain: Uint8Array,
  erasure: Uint8Array,
  decision: ErasureDecision,
): Uint8Array {
  return domainBytes('erasure-decision', chain, erasure, u32Bytes(decision === 'undo' ? 0 : 1))
}

export function reopeningBytes(
  chain: Uint8Array,
  subject: Uint8Array,
  withdrawals: readonly Uint8Array[],
): Uint8Array {
  return domainBytes('reopening', chain, subject, ...withdrawals)
}

export function keyRecoveryBytes(
  chain: Uint8Array,
  member: number,
  number: number,
  key: Uint8Array,
): Uint8Array {
  return domainBytes('key-recovery', chain, u32Bytes(member), u32Bytes(number), key)
}

export function successionBytes(
  chain: Uint8Array,
  departed: number,
  successor: number,
): Uint8Array {
  return domainBytes('succession', chain, u32Bytes(departed), u32Bytes(successor))
}

/** Storage receipts name a record version. A pack's receipts name the pack id with this version. */
export const PACK_RECEIPT_VERSION = 1

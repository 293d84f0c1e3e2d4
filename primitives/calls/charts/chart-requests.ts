/** The call and the event that version 2 of the `access` contract adds (docs/reference/spec/packs.md). */
import { array, boolean, fixedBytes, oneOf, optional, struct, u32, u64 } from '../../codec.ts'
import type { Infer } from '../../codec.ts'
import { accountId, hash32, transactionId } from '../../ids.ts'
import { sealKey } from '../../seal-key.ts'
import { action, coarseClass, COARSE_CLASSES, purpose } from '../labels.ts'
import { entryKey, PACK_LIMITS } from './pack-labels.ts'

/** One decision opens at most this much, so that its event fits in 16 KiB. */
export const PAGE_LIMITS = { entriesMax: 2048, packsMax: 48, basesMax: 64 } as const

/** The most keys that the details of a request are sealed to. */
export const RECIPIENTS_MAX = 16

/** The role in which an account asks. `custodian` is a read-back. Version 2 denies `anonymous`. */
export const CAPACITIES = [
  'self',
  'recovery',
  'custodian',
  'guardian',
  'emergency',
  'anonymous',
] as const
export type Capacity = (typeof CAPACITIES)[number]

/** The key of a body also opens its descriptor. */
export const ENTRY_PARTS = ['descriptor', 'body'] as const
export type EntryPart = (typeof ENTRY_PARTS)[number]

/** Each field narrows the selection. An empty list, 0 and null do not. */
export const chartSelection = struct({
  classes: array(coarseClass, { max: COARSE_CLASSES.length }),
  keys: array(entryKey, { max: PAGE_LIMITS.entriesMax }),
  /** Only entries stored or relabelled above this height. */
  changedAfter: u64,
  /** The last entry of the previous page. */
  after: optional(struct({ pack: fixedBytes(32), slot: u32 })),
})
export type ChartSelection = Infer<typeof chartSelection>

export const chartRequest = struct({
  subject: accountId,
  selection: chartSelection,
  part: oneOf(...ENTRY_PARTS),
  action,
  purpose,
  /** A purpose that narrows `purpose` (see `localPurposeId`). Only a permit for it then counts. */
  localPurpose: optional(fixedBytes(16)),
  capacity: oneOf(...CAPACITIES),
  readerKey: sealKey,
  detailsHash: hash32,
})
export type ChartRequest = Infer<typeof chartRequest>

/** The `record` of a decision on a chart request. */
export const WHOLE_CHART: Uint8Array = new Uint8Array(32)

export const openedPack = struct({
  pack: fixedBytes(32),
  root: hash32,
  /** Hash of the pack's dealing at the time of the decision. */
  dealing: hash32,
  slots: array(u32, { min: 1, max: PACK_LIMITS.slots }),
})
export type OpenedPack = Infer<typeof openedPack>

/**
 * Follows the `decision` event of a request for packed entries, and lists what it opened. It depends
 * only on the request and the permitted set. After a denial its lists are empty.
 */
export const openedEvent = struct({
  request: transactionId,
  capacity: oneOf(...CAPACITIES),
  localPurpose: optional(fixedBytes(16)),
  /** The grounds that the entries were permitted on, such as consents. */
  bases: array(hash32, { max: PAGE_LIMITS.basesMax }),
  /** The details of the request must be sealed to these keys: subject, auditors, representatives. */
  recipients: array(fixedBytes(32), { max: RECIPIENTS_MAX }),
  packs: array(openedPack, { max: PAGE_LIMITS.packsMax }),
  /** Further permitted entries follow on the next page. */
  more: boolean,
})
export type OpenedEvent = Infer<typeof openedEvent>

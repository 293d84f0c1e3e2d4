/** The index of a large chart (docs/reference/spec/volumes.md). All of it follows from the log. */
import { withdrawalReason } from '../../../primitives/calls/charts/charts.ts'
import { tag } from '../../../primitives/calls/labels.ts'
import { entryKey, LABEL_KINDS, PACK_LIMITS } from '../../../primitives/calls/charts/pack-labels.ts'
import { array, boolean, fixedBytes, oneOf, optional } from '../../../primitives/codec.ts'
import { struct, u32, u64, type Infer } from '../../../primitives/codec.ts'
import { idPart, u32Part } from '../../runtime/table.ts'
import { halfIdPart, table } from '../tables.ts'

const id = fixedBytes(32)

const progressRow = struct({
  /** The rows below this position are indexed, and make up so many of the head's bytes. */
  position: u32,
  bytes: u32,
  volumeBytes: u32,
  /** How many volumes begin in those rows, and what the last one can still take. */
  volumes: u32,
  room: u32,
  /** As in `Chart`, with null for none. */
  lastErasure: optional(u32),
  /** The entry key of the newest backup copy. */
  lastCopy: optional(entryKey),
  /** The erasure of everything that waits, and the height at which one was last undone. */
  closedBy: optional(id),
  reopenedAt: u64,
})
export type Progress = Infer<typeof progressRow>

/** Bits of `VersionRow.flags`, above the entry's own. */
export const RELABELLED = 1 << 8
export const HAS_CLOSINGS = 1 << 9

const versionRow = struct({
  version: u32,
  position: u32,
  /** When it became visible or was last relabelled. */
  height: u64,
  flags: u32,
  /** The format 1 record that it continues. */
  origin: optional(struct({ record: id, latest: u32 })),
})
export type VersionRow = Infer<typeof versionRow>

const labelsRow = struct({
  kinds: array(oneOf(...LABEL_KINDS), { max: LABEL_KINDS.length }),
  tags: array(tag, { max: PACK_LIMITS.tagsMax }),
})

/** A record's row lists this many closings. Earlier ones move to `olderClosings`. */
export const CLOSINGS_MAX = 8

const closing = struct({ id, position: u32, reason: withdrawalReason, isErasure: boolean })
export type Closing = Infer<typeof closing>

const closingsRow = struct({
  /** Versions below this position are erased. */
  erasedBelow: u32,
  /** How many withdrawals come before the list. */
  olderCount: u32,
  reopenedAt: u64,
  /** Withdrawals and the erasure that waits, oldest first. Some may have been undone since. */
  list: array(closing, { max: CLOSINGS_MAX }),
})
export type Closings = Infer<typeof closingsRow>

const volumeRow = struct({ id, from: u32, hasSummary: boolean })
export type VolumeRow = Infer<typeof volumeRow>

/** subject → how far its index reaches. */
export const progress = table('progress', 25, [idPart], progressRow)
/** (subject, entry key) → the newest version. */
export const newestVersions = table('newestVersions', 26, [idPart, halfIdPart], versionRow)
/** (subject, entry key, version) → a version that a later one replaced. */
export const olderVersions = table('olderVersions', 27, [idPart, halfIdPart, u32Part], versionRow)
/** (subject, entry key, version) → the labels of a relabelled version. */
export const newLabels = table('newLabels', 28, [idPart, halfIdPart, u32Part], labelsRow)
/** (subject, record of either format) → what has closed it. */
export const closings = table('closings', 29, [idPart, idPart], closingsRow)
/** (subject, withdrawal or announced erasure) → the position of its first row. */
export const closingRows = table('closingRows', 30, [idPart, idPart], u32)
/** (subject, withdrawal or announced erasure) → the height at which it was undone. */
export const undoHeights = table('undoHeights', 31, [idPart, idPart], u64)
/** (subject, number from 0) → a volume. */
export const volumes = table('volumes', 32, [idPart, u32Part], volumeRow)
/** (subject, volume id) → its number. */
export const volumeNumbers = table('volumeNumbers', 33, [idPart, idPart], u32)
/** (subject, record, number from 0) → a withdrawal for which the record's list has no room. */
export const olderClosings = table('olderClosings', 34, [idPart, idPart, u32Part], closing)

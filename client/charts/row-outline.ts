/** Reads a pack's row but for its keys, tags and indexes. It checks those, and notes their places. */
import { KEY_BYTES, LABEL_KINDS, PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { array, fixedBytes, oneOf, struct, u32, u64, variant } from '../../primitives/codec.ts'
import type { Cursor, Infer, Schema } from '../../primitives/codec.ts'
import { MISS, readCount, readU32 } from '../../primitives/codec/codec-read.ts'
import { hash32, transactionId } from '../../primitives/ids.ts'

/** The length of a key, and of a tag. */
export const ITEM_BYTES = KEY_BYTES
/** Each has a head of two bytes: MessagePack's `bin 8`, and the length. */
export const ITEM_STEP = 2 + ITEM_BYTES
const BIN8 = 0xc4

const readListHead = (cursor: Cursor): number => readCount(cursor, 0x90, 0xdc)

/** Passes a list of keys or tags. `offset` is where the bytes of the first begin. */
function skipItems(cursor: Cursor, max: number) {
  const count = readListHead(cursor)
  if (count < 0 || count > max) return MISS
  const { bytes, at: first } = cursor
  cursor.at += count * ITEM_STEP
  for (let at = first; at < cursor.at; at += ITEM_STEP)
    if (bytes[at] !== BIN8 || bytes[at + 1] !== ITEM_BYTES) return MISS
  return { offset: first + 2, count }
}

/** Reads one entry's positions in `tags`. Returns one more than the highest, or -1 for a fault. */
export function readIndexes(cursor: Cursor, visit?: (index: number) => void): number {
  const count = readListHead(cursor)
  if (count < 0 || count > PACK_LIMITS.tagsMax) return -1
  let end = 0
  for (let read = 0; read < count; read++) {
    const index = readU32(cursor)
    if (index === MISS) return -1
    end = Math.max(end, index + 1)
    visit?.(index)
  }
  return end
}

/** Passes the entries' lists of positions. `tagsNeeded` is how many tags they presume. */
function skipIndexes(cursor: Cursor) {
  const count = readListHead(cursor)
  if (count < 0 || count > PACK_LIMITS.slots) return MISS
  const offsets = Array<number>(count)
  let tagsNeeded = 0
  for (let at = 0; at < count; at++) {
    offsets[at] = cursor.at
    const end = readIndexes(cursor)
    if (end < 0) return MISS
    tagsNeeded = Math.max(tagsNeeded, end)
  }
  return { offsets, tagsNeeded }
}

/** A schema of which only `read` is ever used. */
const readBy = <T>(read: Schema<T>['read']): Schema<T> => ({ read }) as Schema<T>

const bySlot = { min: 1, max: PACK_LIMITS.slots }

/** `packChange`, with other readers for three lists. The format of a row never changes. */
const packOutline = struct({
  pack: fixedBytes(32),
  root: hash32,
  import: fixedBytes(16),
  slots: array(u32, bySlot),
  labels: struct({
    kinds: array(oneOf(...LABEL_KINDS), { max: LABEL_KINDS.length }),
    tags: readBy((cursor) => skipItems(cursor, PACK_LIMITS.tagsMax)),
    keys: readBy((cursor) => skipItems(cursor, PACK_LIMITS.slots)),
    flags: array(u32, bySlot),
    indexes: readBy(skipIndexes),
  }),
  originals: array(struct({ record: fixedBytes(32), latest: u32 }), { max: PACK_LIMITS.slots }),
})
export type PackOutline = Infer<typeof packOutline>

const rowOutline = struct({
  transaction: transactionId,
  height: u64,
  timeMs: u64,
  change: variant({ pack: packOutline }),
})

/** Undefined unless the bytes are the row of a pack whose lists fit each other. */
export function readOutline(bytes: Uint8Array): Infer<typeof rowOutline> | undefined {
  const cursor = { bytes, at: 0, shared: undefined }
  const row = rowOutline.read(cursor)
  if (row === MISS || cursor.at !== bytes.length) return undefined
  const { labels } = row.change.value
  const count = labels.flags.length
  const isWhole =
    labels.keys.count === count &&
    labels.indexes.offsets.length === count &&
    labels.indexes.tagsNeeded <= labels.tags.count
  return isWhole ? row : undefined
}

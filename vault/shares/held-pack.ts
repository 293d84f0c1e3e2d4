/** What a node holds of one pack, and its two encodings on disk. */
import { HOLDERS_MAX } from '../../primitives/calls/charts/charts.ts'
import { array, decode, encode, fixedBytes, struct, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { concatBytes } from '../../primitives/bytes.ts'
import { eraseShares, shareSet } from '../../privacy/packs/key-shares.ts'
import { eraseFromBox, shareBox } from '../../privacy/packs/share-box.ts'
import type { ShareBox } from '../../privacy/packs/share-box.ts'

/** The current dealing, the one before it, and attempts that are not on the ledger yet. */
export const SETS_PER_PACK_MAX = 5
/** Enough for full packs in the largest network, with a third of its nodes away. */
export const HELD_BYTES_MAX = 12 * 1024 * 1024

/** MessagePack never uses this byte, so it marks the encoding with boxes. */
const WITH_BOXES = 0xc1

const hash32 = fixedBytes(32)
const setFields = {
  set: shareSet,
  roots: struct({ root: hash32, descriptor: hash32, body: hash32 }),
  storedAtMs: u64,
}
const plainSet = struct(setFields)
const boxedSet = struct({ ...setFields, boxes: array(shareBox, { max: HOLDERS_MAX }) })
const plainPack = struct({ subject: hash32, sets: array(plainSet, { max: SETS_PER_PACK_MAX }) })
const boxedPack = struct({ subject: hash32, sets: array(boxedSet, { max: SETS_PER_PACK_MAX }) })

/**
 * The node's own shares of one dealing. The boxes for that dealing's absent holders are part of it,
 * so whatever deletes the shares deletes them too.
 */
export type HeldSet = Infer<typeof plainSet> & { readonly boxes?: ShareBox[] }

export interface HeldPack {
  readonly subject: Uint8Array
  readonly sets: HeldSet[]
}

export const hasBoxes = (held: HeldPack | undefined): boolean =>
  held?.sets.some(({ boxes = [] }) => boxes.length > 0) === true

export function encodeHeld(held: HeldPack): Uint8Array {
  const { subject, sets } = held
  if (!hasBoxes(held))
    return encode(plainPack, { subject, sets: sets.map(({ boxes: _, ...own }) => own) })
  const boxed = sets.map((each) => ({ ...each, boxes: each.boxes ?? [] }))
  return concatBytes(Uint8Array.of(WITH_BOXES), encode(boxedPack, { subject, sets: boxed }))
}

export function decodeHeld(bytes: Uint8Array): HeldPack {
  if (bytes[0] !== WITH_BOXES) return decode(plainPack, bytes)
  return decode(boxedPack, bytes.subarray(1), { maxBytes: HELD_BYTES_MAX })
}

/** Erases all but the `kept` slots, from the node's own shares and from its boxes. */
export function keepSlots(held: HeldSet, kept: ReadonlySet<number>): HeldSet {
  const set = eraseShares(held.set, kept)
  return { ...held, set, boxes: (held.boxes ?? []).map((box) => eraseFromBox(box, set)) }
}

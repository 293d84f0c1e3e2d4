import { DIGEST_BYTES } from './digest.ts'

/**
 * Where things stand in the bytes of a tree node. A node is four levels of the binary tree: a heap of 31 positions, 1 the node itself, 16–31 its slots.
 *
 *     row (stored):     u16 `used` ‖ u16 `leaves` ‖ per used slot, ascending: key hash ‖ value hash of a leaf, or the hash of a subtree
 *     behind it (kept): per bit of `hashed`, ascending: the hash at that position
 */
export interface Layout {
  /** A bit for each slot that holds something. */
  readonly used: number
  /** A bit for each slot that holds a leaf. */
  readonly leaves: number
  /** A bit for each of the positions 1–15 with two leaves or more below it. */
  readonly hashed: number
}

export const SLOTS = 16
export const ROW_HEAD_BYTES = 4
export const NODE_BYTES_MAX = ROW_HEAD_BYTES + (3 * SLOTS - 1) * DIGEST_BYTES

/** The bits of the slots at and below a position. */
export function slotsBelow(position: number): number {
  const levels = Math.clz32(position) - Math.clz32(SLOTS)
  return ((1 << (1 << levels)) - 1) << ((position << levels) - SLOTS)
}

/** Offset of a slot, or of where it would stand; of `SLOTS`: the length of the row. */
export function slotOffset({ used, leaves }: Layout, slot: number): number {
  const before = (1 << slot) - 1
  return ROW_HEAD_BYTES + DIGEST_BYTES * (countBits(used & before) + countBits(leaves & before))
}

/** Offset of the hash at one of the positions 1–15, or of where it would stand; of `SLOTS`: the length of the node. */
export function hashOffset(layout: Layout, position: number): number {
  return slotOffset(layout, SLOTS) + DIGEST_BYTES * countBits(layout.hashed & ((1 << position) - 1))
}

/** What hangs at a position, by the rule of `join` in subtree.ts. */
export function kindAt({ used, leaves }: Layout, position: number): 'nothing' | 'leaf' | 'hash' {
  const slots = used & slotsBelow(position)
  if (slots === 0) return 'nothing'
  return (slots & (slots - 1)) === 0 && (slots & leaves) !== 0 ? 'leaf' : 'hash'
}

/** Offset of the leaf or the hash that hangs at a position. */
export function offsetAt(layout: Layout, position: number): number {
  if (((layout.hashed >> position) & 1) === 1) return hashOffset(layout, position)
  return slotOffset(layout, 31 - Math.clz32(layout.used & slotsBelow(position)))
}

/** Of a 16-bit number. */
function countBits(bits: number): number {
  const twos = bits - ((bits >> 1) & 0x5555)
  const fours = (twos & 0x3333) + ((twos >> 2) & 0x3333)
  const eights = (fours + (fours >> 4)) & 0x0f0f
  return (eights + (eights >> 8)) & 0x1f
}

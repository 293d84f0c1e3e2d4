/**
 * A Merkle tree over the slots of a pack. An empty subtree has a pseudorandom hash, so a proof
 * looks the same however many other slots are used. Every tree needs a seed of its own: equal
 * hashes in two trees would show which subtrees are empty.
 */
import { concatBytes, equalBytes, u32Bytes } from '../../primitives/bytes.ts'
import { PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { hash } from '../../primitives/hash.ts'
import { nodeHash } from '../../primitives/merkle.ts'

const HASH_BYTES = 32

/** The longest proof has one hash for every second slot. */
export const PROOF_BYTES_MAX = (PACK_LIMITS.slots / 2) * HASH_BYTES

/**
 * Hashes leaves up to the root. Nodes are numbered as in a heap: the root is 1, and the children of
 * n are 2n and 2n + 1. `sibling` supplies each node that the leaves do not give, in a fixed order.
 */
function climb(
  slots: readonly number[],
  leaves: readonly Uint8Array[],
  sibling: (node: number) => Uint8Array,
  parentOf: (node: number, left: Uint8Array, right: Uint8Array) => Uint8Array,
): Uint8Array {
  let level = slots.map((slot, i) => ({ node: PACK_LIMITS.slots + slot, value: leaves[i]! }))
  while (level[0]!.node > 1) {
    const above = []
    for (let i = 0; i < level.length; i++) {
      const { node, value } = level[i]!
      const isLeft = node % 2 === 0
      const other =
        isLeft && level[i + 1]?.node === node + 1 ? level[++i]!.value : sibling(node ^ 1)
      const parent = node >> 1
      above.push({
        node: parent,
        value: isLeft ? parentOf(parent, value, other) : parentOf(parent, other, value),
      })
    }
    level = above
  }
  return level[0]!.value
}

export interface SlotTree {
  readonly root: Uint8Array
  /** One proof for several used slots, which must ascend. */
  prove(slots: readonly number[]): Uint8Array
}

/** `slots` ascend, are at least one, and run parallel to `leaves`. */
export function slotTree(
  seed: Uint8Array,
  slots: readonly number[],
  leaves: readonly Uint8Array[],
): SlotTree {
  const nodes = new Array<Uint8Array>(2 * PACK_LIMITS.slots)
  slots.forEach((slot, i) => (nodes[PACK_LIMITS.slots + slot] = leaves[i]!))
  const root = climb(
    slots,
    leaves,
    (node) => (nodes[node] = hash('slot-filler', seed, u32Bytes(node))),
    (node, left, right) => (nodes[node] = nodeHash(left, right)),
  )
  const prove = (chosen: readonly number[]): Uint8Array => {
    const proof: Uint8Array[] = []
    const own = chosen.map((slot) => nodes[PACK_LIMITS.slots + slot]!)
    climb(
      chosen,
      own,
      (node) => proof[proof.push(nodes[node]!) - 1]!,
      (node) => nodes[node]!,
    )
    return concatBytes(...proof)
  }
  return { root, prove }
}

/** The root that leaves and their proof lead to. Undefined if the proof has the wrong length. */
export function rootOfProof(
  slots: readonly number[],
  leaves: readonly Uint8Array[],
  proof: Uint8Array,
): Uint8Array | undefined {
  let at = 0
  const next = (): Uint8Array => proof.subarray(at, (at += HASH_BYTES))
  const root = climb(slots, leaves, next, (_, left, right) => nodeHash(left, right))
  return at === proof.length ? root : undefined
}

export function isProven(root: Uint8Array, ...claim: Parameters<typeof rootOfProof>): boolean {
  const found = rootOfProof(...claim)
  return found !== undefined && equalBytes(found, root)
}

import { type Digest, leafDigest, pairDigest, PLACEHOLDER } from './digest.ts'

/** One key of the tree. */
export class Leaf {
  readonly keyHash: Digest
  readonly valueHash: Digest

  constructor(keyHash: Digest, valueHash: Digest) {
    this.keyHash = keyHash
    this.valueHash = valueHash
  }

  get digest(): Digest {
    return leafDigest(this.keyHash, this.valueHash)
  }
}

/** What hangs at a position: nothing, exactly one leaf (which stands in for its whole subtree), or the hash of a subtree with two leaves or more. */
export type Subtree = null | Leaf | Digest

export function subtreeDigest(subtree: Subtree): Digest {
  return subtree === null ? PLACEHOLDER : typeof subtree === 'string' ? subtree : subtree.digest
}

/** JMT's rule: an empty subtree is the placeholder, a subtree with one leaf is that leaf, any other is the hash of its halves. */
export function join(left: Subtree, right: Subtree): Subtree {
  if (left === null && typeof right !== 'string') return right
  if (right === null && typeof left !== 'string') return left
  return pairDigest(subtreeDigest(left), subtreeDigest(right))
}

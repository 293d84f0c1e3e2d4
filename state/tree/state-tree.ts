import { toHex } from '../../primitives/bytes.ts'
import type { StateProof } from '../../primitives/state-proof.ts'
import { type Digest, digestOf, nibbleAt, textToBytes } from './digest.ts'
import { Leaf, subtreeDigest, type Subtree } from './subtree.ts'
import { type SlotChange, TreeNode } from './node.ts'
import { worldError } from '../db/errors.ts'

/**
 * Jellyfish Merkle tree over SHA-256, with the constants and roots of penumbra-zone/jmt: the root is a function of the set of (key, value) pairs alone.
 * Only the newest version of a node is kept, under its path: hex digits of the key-hash prefix its leaves share, '' for the root node.
 */
export interface NodeSource {
  /** The node at `path`; undefined when there is none. Given the hash that is `expected` of it, any node with that hash will do. */
  nodeAt(path: string, expected?: Digest): TreeNode | undefined
}

/** One changed key; `leaf` null removes it. */
export interface LeafChange { readonly keyHash: Digest; readonly leaf: Leaf | null }

/** The nodes an update wrote, by path; null for those that are gone. */
export type NodeChanges = Map<string, TreeNode | null>

const HEX_DIGITS = '0123456789abcdef'

export function leafChange(key: Uint8Array, value: Uint8Array | undefined): LeafChange {
  const keyHash = digestOf(key)
  return { keyHash, leaf: value === undefined ? null : new Leaf(keyHash, digestOf(value)) }
}

/** The node at `path`, checked against the hash its parent holds for it: a row that was lost or altered shows here and not as a wrong root. */
export function loadNode(source: NodeSource, path: string, expected: Digest): TreeNode {
  const node = source.nodeAt(path, expected)
  if (node?.hashesTo(expected) !== true) throw worldError('STATE_DAMAGED', { treePath: path === '' ? '(root)' : path })
  return node
}

class TreeUpdate {
  readonly nodes: NodeChanges = new Map()
  readonly #source: NodeSource
  readonly #changes: readonly LeafChange[]

  constructor(source: NodeSource, changes: readonly LeafChange[]) {
    this.#source = source
    this.#changes = changes
  }

  /** Applies changes [from, to), which share `path`, to the node there and returns what its parent must hold. `stored`: a row exists under `path`. */
  node(path: string, before: TreeNode, from: number, to: number, stored: boolean): Subtree {
    const depth = path.length
    const slots: SlotChange[] = []
    while (from < to) {
      const nibble = nibbleAt(this.#changes[from]!.keyHash, depth)
      let next = from + 1
      while (next < to && nibbleAt(this.#changes[next]!.keyHash, depth) === nibble) next++
      slots.push({ slot: nibble, subtree: this.#slot(path + HEX_DIGITS[nibble], before.slot(nibble), from, next) })
      from = next
    }
    const node = before.with(slots)
    const { whole } = node
    // A node of one leaf or none lives on in its parent's slot; only the root node has no parent.
    if (typeof whole === 'string' || depth === 0) this.nodes.set(path, node)
    else if (stored) this.nodes.set(path, null)
    return whole
  }

  #slot(path: string, current: Subtree, from: number, to: number): Subtree {
    if (typeof current === 'string') return this.node(path, loadNode(this.#source, path, current), from, to, true)
    const first = this.#changes[from]!
    if (to - from === 1 && (current === null || current.keyHash === first.keyHash)) return first.leaf
    const child = current === null ? TreeNode.EMPTY : TreeNode.EMPTY.with([{ slot: nibbleAt(current.keyHash, path.length), subtree: current }])
    return this.node(path, child, from, to, false)
  }
}

/**
 * Applies `changes` (each key at most once, any order; sorted in place) to the tree under `root` and returns the new root and the changed nodes.
 * Paths that keys share are hashed once.
 */
export function updateTree(source: NodeSource, root: Digest, changes: LeafChange[]): { readonly root: Digest; readonly nodes: NodeChanges } {
  if (changes.length === 0) return { root, nodes: new Map() }
  changes.sort((a, b) => (a.keyHash < b.keyHash ? -1 : 1))
  const update = new TreeUpdate(source, changes)
  return { root: subtreeDigest(update.node('', rootNode(source, root), 0, changes.length, true)), nodes: update.nodes }
}

function rootNode(source: NodeSource, root: Digest): TreeNode {
  const node = source.nodeAt('') ?? TreeNode.EMPTY
  if (subtreeDigest(node.whole) !== root) throw worldError('STATE_DAMAGED', { treePath: '(root)', root: toHex(textToBytes(root)) })
  return node
}

/** What stands at the place of `keyHash`: its own leaf, a neighbour that stands in for the subtree, or nothing; with the siblings from there up to the root. */
export function findLeaf(source: NodeSource, root: Digest, keyHash: Digest): { readonly leaf: Leaf | null; readonly siblings: readonly Digest[] } {
  const siblings: Digest[] = []
  let node = rootNode(source, root)
  for (let depth = 0; ; depth++) {
    const nibble = nibbleAt(keyHash, depth)
    let position = 1
    let subtree = node.whole
    for (let bit = 3; bit >= 0 && typeof subtree === 'string'; bit--) {
      position = 2 * position + ((nibble >> bit) & 1)
      siblings.push(subtreeDigest(node.subtree(position ^ 1)))
      subtree = node.subtree(position)
    }
    if (typeof subtree !== 'string') return { leaf: subtree, siblings: siblings.reverse() }
    let path = ''
    for (let i = 0; i <= depth; i++) path += HEX_DIGITS[nibbleAt(keyHash, i)]
    node = loadNode(source, path, subtree)
  }
}

/**
 * Proof that `key` has `value` (or is absent, `value` undefined) under `root`; primitives/state-proof.ts verifies it. `STATE_DAMAGED` naming the key when the value
 * read is not the one the tree vouches for, so a damaged value is never proved nor reported absent.
 */
export function proveKey(source: NodeSource, root: Digest, key: Uint8Array, value: Uint8Array | undefined): StateProof {
  const keyHash = digestOf(key)
  const { leaf, siblings } = findLeaf(source, root, keyHash)
  const vouched = leaf !== null && leaf.keyHash === keyHash ? leaf.valueHash : undefined
  if (vouched !== (value === undefined ? undefined : digestOf(value))) throw worldError('STATE_DAMAGED', { key: toHex(key) })
  return {
    leaf: leaf === null ? null : { keyHash: textToBytes(leaf.keyHash), valueHash: textToBytes(leaf.valueHash) },
    siblings: siblings.map(textToBytes),
  }
}

import type { Digest } from '../tree/digest.ts'
import { digestOf, nibbleAt, pairDigest } from '../tree/digest.ts'
import { invalidSnapshot } from './format.ts'
import type { ChunkEntry, PackedRow } from './format.ts'
import { loadNode } from '../tree/state-tree.ts'
import type { NodeSource } from '../tree/state-tree.ts'
import { join, Leaf, subtreeDigest } from '../tree/subtree.ts'
import type { Subtree } from '../tree/subtree.ts'
import { SLOTS } from '../tree/layout.ts'
import { TreeNode } from '../tree/node.ts'
import type { SlotChange } from '../tree/node.ts'
import { worldError } from '../db/errors.ts'

const HEX_DIGITS = '0123456789abcdef'

/** A place in the state tree: the subtree of all keys whose hash begins with `bits` bits of `path`. */
export type TreePlace = Pick<ChunkEntry, 'bits' | 'path'>

export const WHOLE_TREE: TreePlace = { bits: 0, path: new Uint8Array(0) }

/** What a part of the state gives to a node that it shares with other parts: one slot of it. */
export interface TopSlot extends SlotChange { readonly path: string }

/** A part of the state as built from its leaves. `nodes`: tree nodes that lie in it entirely, by path. */
export interface BuiltChunk { readonly digest: Digest; readonly nodes: ReadonlyMap<string, TreeNode>; readonly tops: readonly TopSlot[] }

const bitAt = (path: Uint8Array, at: number): number => (path[at >> 3]! >> (7 - (at & 7))) & 1

/** Whether a key hash begins with the bits of `place`. */
export function liesAt({ bits, path }: TreePlace, keyHash: Digest): boolean {
  const wholeBytes = bits >> 3
  for (let i = 0; i < wholeBytes; i++) if (keyHash.charCodeAt(i) !== path[i]) return false
  return (bits & 7) === 0 || (keyHash.charCodeAt(wholeBytes) & ~(0xff >> (bits & 7))) === path[wholeBytes]
}

/** Leaves of rows, checked to ascend by key hash and to lie at `place`. `SNAPSHOT_INVALID` when one does not. */
export function leavesAt(place: TreePlace, rows: readonly PackedRow[]): Leaf[] {
  let before = ''
  return rows.map(({ key, value }, i) => {
    const keyHash = digestOf(key)
    if (!liesAt(place, keyHash) || (i > 0 && keyHash <= before)) throw invalidSnapshot('leaves lie in their part and ascend by key hash')
    before = keyHash
    return new Leaf(keyHash, digestOf(value))
  })
}

/** The subtree of `leaves` from `from` up to `to`, which ascend and share their first `bits` bits: for whoever needs no nodes, a third cheaper than to build them. */
export function subtreeOf(leaves: readonly Leaf[], bits: number, from = 0, to = leaves.length): Subtree {
  if (to - from < 2) return to > from ? leaves[from]! : null
  let middle = from
  while (middle < to && ((leaves[middle]!.keyHash.charCodeAt(bits >> 3) >> (7 - (bits & 7))) & 1) === 0) middle++
  return join(subtreeOf(leaves, bits + 1, from, middle), subtreeOf(leaves, bits + 1, middle, to))
}

/** Builds the subtree at `place` from all its leaves, which ascend by key hash, by the rules of state-tree.ts. */
export function buildChunk(place: TreePlace, leaves: readonly Leaf[]): BuiltChunk {
  const nodes = new Map<string, TreeNode>()
  const build = (path: string, from: number, to: number): Subtree => {
    if (to - from < 2) return leaves[from] !== undefined && to > from ? leaves[from] : null
    const node = nodeOf(path, from, to)
    nodes.set(path, node)
    return node.whole
  }
  const nodeOf = (path: string, from: number, to: number): TreeNode => {
    const slots: SlotChange[] = []
    for (let at = from; at < to;) {
      const nibble = nibbleAt(leaves[at]!.keyHash, path.length)
      let end = at + 1
      while (end < to && nibbleAt(leaves[end]!.keyHash, path.length) === nibble) end++
      slots.push({ slot: nibble, subtree: build(path + HEX_DIGITS[nibble], at, end) })
      at = end
    }
    return TreeNode.EMPTY.with(slots)
  }
  const { bits } = place
  const own = nibblesOf(place)
  if (bits % 4 === 0 && bits > 0) {
    const subtree = build(own, 0, leaves.length)
    return { digest: subtreeDigest(subtree), nodes, tops: [{ path: own.slice(0, -1), slot: HEX_DIGITS.indexOf(own.at(-1)!), subtree }] }
  }
  // The part is some slots of a node whose other slots belong to its neighbours.
  const top = nodeOf(own, 0, leaves.length)
  const shared = bits % 4
  let position = 1
  for (let bit = 0; bit < shared; bit++) position = 2 * position + bitAt(place.path, bits - shared + bit)
  const first = position * 2 ** (4 - shared) - SLOTS
  const tops = Array.from({ length: 2 ** (4 - shared) }, (_, i) => ({ path: own, slot: first + i, subtree: top.slot(first + i) }))
  return { digest: subtreeDigest(top.subtree(position)), nodes, tops }
}

/** The path of the lowest node that holds all of `place`, in hex digits. */
function nibblesOf({ bits, path }: TreePlace): string {
  let nibbles = ''
  for (let i = 0; i < Math.floor(bits / 4); i++) nibbles += HEX_DIGITS[(path[i >> 1]! >> ((i & 1) === 0 ? 4 : 0)) & 15]
  return nibbles
}

/** Hashes beside the path from `place` up to the root, lowest first. Every subtree above a part has two leaves or more. */
export function placeSiblings(source: NodeSource, root: Digest, place: TreePlace): Digest[] {
  const siblings: Digest[] = []
  if (place.bits === 0) return siblings
  let node = loadNode(source, '', root)
  let position = 1
  for (let at = 0; at < place.bits; at++) {
    const bit = bitAt(place.path, at)
    siblings.push(subtreeDigest(node.subtree(2 * position + (1 - bit))))
    position = 2 * position + bit
    if (at % 4 !== 3 || at + 1 === place.bits) continue
    const below = node.subtree(position)
    const path = nibblesOf({ bits: at + 1, path: place.path })
    if (typeof below !== 'string') throw worldError('STATE_DAMAGED', { treePath: path })
    node = loadNode(source, path, below)
    position = 1
  }
  return siblings.reverse()
}

/** The state root that a part leads to. */
export function rootFrom({ bits, path }: TreePlace, digest: Digest, siblings: readonly Digest[]): Digest {
  return siblings.reduce((below, sibling, i) => (bitAt(path, bits - 1 - i) === 1 ? pairDigest(sibling, below) : pairDigest(below, sibling)), digest)
}

/** Puts together the nodes that parts share. It takes the parts in their order, and holds only the nodes above the latest one. */
export class TopJoiner {
  readonly #open = new Map([['', TreeNode.EMPTY]])
  /** The lowest node that may still get a slot. */
  #path = ''

  /** Takes the slots of the next part. Returns the nodes that no later part can change, by path. */
  add(tops: readonly TopSlot[]): Map<string, TreeNode> {
    const nodes = new Map<string, TreeNode>()
    for (const top of tops) {
      while (!top.path.startsWith(this.#path)) this.#closeLowest(nodes)
      this.#path = top.path
      this.#hang(top)
    }
    return nodes
  }

  /** Returns the state root and the remaining nodes; the root node is always among them. */
  finish(): { readonly root: Digest; readonly nodes: ReadonlyMap<string, TreeNode> } {
    const nodes = new Map<string, TreeNode>()
    while (this.#path !== '') this.#closeLowest(nodes)
    const root = this.#open.get('')!
    nodes.set('', root)
    return { root: subtreeDigest(root.whole), nodes }
  }

  #hang(top: TopSlot): void {
    this.#open.set(top.path, (this.#open.get(top.path) ?? TreeNode.EMPTY).with([top]))
  }

  #closeLowest(nodes: Map<string, TreeNode>): void {
    const path = this.#path
    const node = this.#open.get(path)!
    this.#open.delete(path)
    const { whole } = node
    if (typeof whole === 'string') nodes.set(path, node)
    this.#path = path.slice(0, -1)
    this.#hang({ path: this.#path, slot: HEX_DIGITS.indexOf(path.at(-1)!), subtree: whole })
  }
}

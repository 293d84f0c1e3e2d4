import { bytesToText, toHex } from '../../primitives/bytes.ts'
import type { DatabaseView } from '../db/database.ts'
import { type Digest, digestOf, PLACEHOLDER, textToBytes } from '../tree/digest.ts'
import { rowKey, spaceEnd } from '../db/keyspace.ts'
import { Leaf, subtreeDigest } from '../tree/subtree.ts'
import { SLOTS } from '../tree/layout.ts'
import { TreeNode } from '../tree/node.ts'
import { worldError } from '../db/errors.ts'

export interface VerifyReport { readonly height: number; readonly values: number; readonly nodes: number }

/** Keys fall into groups by the first byte of their hash. */
const GROUPS = 256

/**
 * Reads all of a database version and checks it: every tree node against the hash its parent holds (so the root is recomputed from the leaves), every value against
 * its leaf, and that no leaf lacks its value. `STATE_DAMAGED` names the row, the state key, the tree path or the key hash. Closes `view`. About 15 µs a key.
 */
export async function verifyWorld(view: DatabaseView, root: Digest, height: number, signal?: AbortSignal): Promise<VerifyReport> {
  try {
    const balance = new Balance()
    const nodes = await checkNodes(view, root, balance, signal)
    const values = await weighValues(view, balance, signal)
    const group = balance.unequalGroup()
    if (group !== undefined) await findDifference(view, group, signal)
    return { height, values, nodes }
  } finally {
    await view.close()
  }
}

/**
 * Compares the tree's leaves with the values, which come in another order, in 32 KiB however many there are. Per group it sums up each byte of the leaf hashes: the tree adds, the values take away.
 * What is lost, altered or too many has a hash that nothing cancels, and chance makes all 32 sums of a group zero once in 2^256. Somebody could search for values that do cancel; but who can write
 * into this database can also replace this program.
 */
class Balance {
  readonly #sums = new Int32Array(GROUPS * PLACEHOLDER.length)

  add({ keyHash, digest }: Leaf, times: 1 | -1): void {
    const from = keyHash.charCodeAt(0) * digest.length
    for (let i = 0; i < digest.length; i++) this.#sums[from + i]! += times * digest.charCodeAt(i)
  }

  /** The first group whose leaves are not those of its values. */
  unequalGroup(): number | undefined {
    const at = this.#sums.findIndex((sum) => sum !== 0)
    return at === -1 ? undefined : Math.floor(at / PLACEHOLDER.length)
  }
}

interface StoredNode { readonly path: string; readonly node: TreeNode }

async function* nodesOf(view: DatabaseView, signal: AbortSignal | undefined): AsyncGenerator<StoredNode> {
  for await (const { key, value } of view.range({ from: rowKey('node'), to: spaceEnd('node') })) {
    signal?.throwIfAborted()
    const path = bytesToText(key.subarray(1))
    yield { path, node: TreeNode.decode(value, path) }
  }
}

function* leavesOf(node: TreeNode): Generator<Leaf> {
  for (let index = 0; index < SLOTS; index++) {
    const subtree = node.slot(index)
    if (subtree !== null && typeof subtree !== 'string') yield subtree
  }
}

const damagedNode = (path: string): Error => worldError('STATE_DAMAGED', { treePath: path === '' ? '(root)' : path })

/** Nodes come in path order, a parent before its children, so the hashes still expected form a small table. */
async function checkNodes(view: DatabaseView, root: Digest, balance: Balance, signal: AbortSignal | undefined): Promise<number> {
  const expected = new Map<string, Digest>([['', root]])
  let nodes = 0
  for await (const { path, node } of nodesOf(view, signal)) {
    if (expected.get(path) !== subtreeDigest(node.whole)) throw damagedNode(path)
    expected.delete(path)
    nodes++
    for (const leaf of leavesOf(node)) {
      if (!toHex(textToBytes(leaf.keyHash)).startsWith(path)) throw damagedNode(path)
      balance.add(leaf, 1)
    }
    for (let index = 0; index < SLOTS; index++) {
      const subtree = node.slot(index)
      if (typeof subtree === 'string') expected.set(path + index.toString(16), subtree)
    }
  }
  if (root === PLACEHOLDER) expected.delete('')
  for (const path of expected.keys()) throw damagedNode(path)
  return nodes
}

async function weighValues(view: DatabaseView, balance: Balance, signal: AbortSignal | undefined): Promise<number> {
  let values = 0
  for await (const { key, value } of view.range({ from: rowKey('value'), to: spaceEnd('value') })) {
    signal?.throwIfAborted()
    balance.add(new Leaf(digestOf(key.subarray(1)), digestOf(value)), -1)
    values++
  }
  return values
}

/** Pairs off the values and leaves of one group, to name the first without its other half. */
async function findDifference(view: DatabaseView, group: number, signal: AbortSignal | undefined): Promise<never> {
  const vouched = new Map<Digest, Digest>()
  for await (const { node } of nodesOf(view, signal)) {
    for (const { keyHash, valueHash } of leavesOf(node)) if (keyHash.charCodeAt(0) === group) vouched.set(keyHash, valueHash)
  }
  for await (const { key, value } of view.range({ from: rowKey('value'), to: spaceEnd('value') })) {
    signal?.throwIfAborted()
    const stateKey = key.subarray(1)
    const keyHash = digestOf(stateKey)
    if (keyHash.charCodeAt(0) !== group) continue
    if (vouched.get(keyHash) !== digestOf(value)) throw worldError('STATE_DAMAGED', { key: toHex(stateKey) })
    vouched.delete(keyHash)
  }
  for (const keyHash of vouched.keys()) throw worldError('STATE_DAMAGED', { lostKeyHash: toHex(textToBytes(keyHash)) })
  // The same rows read twice and not the same: nothing here can be believed.
  throw worldError('STATE_DAMAGED', { keyHashesFrom: toHex(Uint8Array.of(group)) })
}

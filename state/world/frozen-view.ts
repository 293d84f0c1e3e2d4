import { invariant } from '../../primitives/assert.ts'
import { bytesToText, compareBytes, concatBytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { DatabaseView, RangeOptions, Row, RowReader, WriteOperation } from '../db/database.ts'
import { digestOf, nibbleAt, textToBytes } from '../tree/digest.ts'
import type { Digest } from '../tree/digest.ts'
import { nodeKey } from './durable-base.ts'
import { KEYSPACE, SNAPSHOT_INDEXES } from '../db/keyspace.ts'
import { leafChange, updateTree } from '../tree/state-tree.ts'
import type { LeafChange } from '../tree/state-tree.ts'
import { subtreeDigest } from '../tree/subtree.ts'
import { TreeNode } from '../tree/node.ts'

/** Rows read at a time; each time is one short view of the database. */
const PAGE_ROWS = 4_000
/**
 * Key lengths of the tree nodes that stay as they were: the four upper levels, 4,369 at most. Parts of a snapshot lie no deeper until a state has 64 GB, or somebody has chosen many keys whose hashes begin alike:
 * then the nodes below are worked out when asked for.
 */
const NODE_KEY_BYTES_MAX = 4
/** About 400 MB of memory. A view under which more rows change fails its reader, and not the node. */
const KEPT_ROWS_MAX = 2_000_000
const SPACES: ReadonlySet<number> = new Set([KEYSPACE.value, ...SNAPSHOT_INDEXES.map((space) => KEYSPACE[space])])

/**
 * The rows that a snapshot is made of, as they stood at one moment, for as long as that takes: what later writes replace is remembered here. Rows of other kinds are written once and read as they are now.
 *
 * LevelDB's own snapshots are only for moments. While one lives, compaction keeps two versions of a row and may put them into two files, and once the newer one moves down a level LevelDB 1.20, which the
 * binding has, answers everybody with the older one (google/leveldb#320, mended in 1.21): seen once in a million rows with snapshots of 20 s.
 */
export class FrozenView implements RowReader {
  readonly #current: () => DatabaseView
  /** By key as text; null: there was no such row. */
  readonly #before = new Map<string, Uint8Array | null>()
  /** Keys that were removed, be they there again or not; as text, ascending. */
  readonly #removed: string[] = []
  readonly #keptRowsMax: number
  #isOvertaken = false
  /** State rows among those of `#before`, as text, by the first two bytes of their key hash: the place of one lower node and all below it. */
  readonly #replaced = new Map<string, string[]>()
  /** Their leaves, of those that were needed. */
  readonly #leaves = new Map<string, LeafChange>()

  /** `current`: the database as it stands before the write under way, if there is one. */
  constructor(current: () => DatabaseView, keptRowsMax = KEPT_ROWS_MAX) {
    this.#keptRowsMax = keptRowsMax
    this.#current = current
  }

  /** To be awaited before these operations are written. */
  async keep(operations: readonly WriteOperation[]): Promise<void> {
    this.#isOvertaken ||= this.#before.size > this.#keptRowsMax
    if (this.#isOvertaken) return
    const found = new Map<string, Uint8Array>()
    for (const { space, key: rest, value } of operations) {
      if (!isKept(space ?? rest[0]!, rest.length + (space === undefined ? 0 : 1))) continue
      const key = space === undefined ? rest : concatBytes(Uint8Array.of(space), rest)
      const text = bytesToText(key)
      if (!this.#before.has(text)) found.set(text, key)
      if (value === undefined) this.#noteRemoved(text)
    }
    const values = await this.#current().getMany([...found.values()])
    for (const [i, [text, key]] of [...found].entries()) {
      this.#before.set(text, values[i] ?? null)
      if (key[0] === KEYSPACE.value) this.#noteReplaced(text, key)
    }
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#asBefore(key, () => (isLowerNode(key) ? this.#lowerNode(key) : this.#current().get(key)))
  }

  /** Not for tree nodes. */
  async getMany(keys: readonly Uint8Array[]): Promise<(Uint8Array | undefined)[]> {
    invariant(!keys.some(isLowerNode), 'lower tree nodes are read one by one')
    const values = await this.#current().getMany(keys)
    return keys.map((key, i) => this.#asBefore(key, () => values[i]))
  }

  async *pages({ from, to, readAheadBytes }: Pick<RangeOptions, 'from' | 'to' | 'readAheadBytes'>): AsyncGenerator<readonly Row[]> {
    for (let [at, more] = [from, true]; more;) {
      const rows: Row[] = []
      for await (const page of this.#current().pages({ from: at, to, limit: PAGE_ROWS, ...(readAheadBytes === undefined ? {} : { readAheadBytes }) })) rows.push(...page)
      more = rows.length === PAGE_ROWS
      const end = more ? concatBytes(rows.at(-1)!.key, Uint8Array.of(0)) : to
      yield this.#rowsBefore(rows, at, end)
      at = end
    }
  }

  #noteRemoved(text: string): void {
    const at = firstFrom(this.#removed, text)
    if (this.#removed[at] !== text) this.#removed.splice(at, 0, text)
  }

  #mustBeWhole(): void {
    if (this.#isOvertaken) throw new SteleError({ code: 'SNAPSHOT_ABANDONED', message: 'the state changed too much while a snapshot was written' })
  }

  #noteReplaced(text: string, key: Uint8Array): void {
    const place = digestOf(key.subarray(1)).slice(0, 2)
    const there = this.#replaced.get(place)
    if (there === undefined) this.#replaced.set(place, [text])
    else there.push(text)
  }

  /** The tree follows from the rows alone: with the replaced ones put back into the tree of now, the node is what it was. Remembered, so that each is worked out once. */
  #lowerNode(key: Uint8Array): Uint8Array | undefined {
    const view = this.#current()
    const path = bytesToText(key.subarray(1))
    const place = String.fromCharCode(parseInt(path.slice(0, 2), 16), parseInt(path.slice(2, 4), 16))
    const changes = (this.#replaced.get(place) ?? []).map((text) => this.#leafBefore(text)).filter(({ keyHash }) => liesUnder(path, keyHash))
    if (changes.length === 0) return view.get(key)
    const nodeAt = (at: string): TreeNode | undefined => {
      const row = view.get(nodeKey(at))
      return row === undefined ? undefined : TreeNode.decode(row, at)
    }
    const node = updateTree({ nodeAt }, subtreeDigest(nodeAt('')?.whole ?? null), changes).nodes.get(path)?.encode()
    this.#before.set(bytesToText(key), node ?? null)
    return node
  }

  #leafBefore(text: string): LeafChange {
    const known = this.#leaves.get(text)
    if (known !== undefined) return known
    const leaf = leafChange(textToBytes(text).subarray(1), this.#before.get(text) ?? undefined)
    this.#leaves.set(text, leaf)
    return leaf
  }

  #asBefore(key: Uint8Array, now: () => Uint8Array | undefined): Uint8Array | undefined {
    this.#mustBeWhole()
    const before = this.#before.get(bytesToText(key))
    return before === undefined ? now() : before ?? undefined
  }

  /** `rows` are all that stand in [from, to) now. */
  #rowsBefore(rows: readonly Row[], from: Uint8Array, to: Uint8Array): Row[] {
    this.#mustBeWhole()
    const removed = this.#removed.slice(firstFrom(this.#removed, bytesToText(from)), firstFrom(this.#removed, bytesToText(to))).map(textToBytes)
    // One that was removed may stand there again.
    const here = removed.length === 0 ? rows : [...new Map([...removed.map((key) => ({ key, value: undefined })), ...rows].map((row) => [bytesToText(row.key), row])).values()].sort((a, b) => compareBytes(a.key, b.key))
    return here.flatMap(({ key, value: now }) => {
      const value = this.#asBefore(key, () => now)
      return value === undefined ? [] : [{ key, value }]
    })
  }
}

/** The position of the first text in `sorted` that is not below `text`. */
function firstFrom(sorted: readonly string[], text: string): number {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (sorted[middle]! < text) low = middle + 1
    else high = middle
  }
  return low
}

const isLowerNode = (key: Uint8Array): boolean => key[0] === KEYSPACE.node && key.length > NODE_KEY_BYTES_MAX

/** Whether a key has its leaf at or below the tree node at `path`. */
function liesUnder(path: string, keyHash: Digest): boolean {
  for (let depth = 0; depth < path.length; depth++) if (nibbleAt(keyHash, depth) !== parseInt(path[depth]!, 16)) return false
  return true
}

function isKept(space: number, keyBytes: number): boolean {
  return SPACES.has(space) || (space === KEYSPACE.node && keyBytes <= NODE_KEY_BYTES_MAX)
}

import { concatBytes, equalBytes } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import type { RowReader } from '../db/database.ts'
import { digestOf, textToBytes } from '../tree/digest.ts'
import type { Digest } from '../tree/digest.ts'
import { rowKey } from '../db/keyspace.ts'
import type { Layer } from '../world/overlay.ts'
import { PackedLeaves } from './packed-leaves.ts'
import { SNAPSHOT_LIMITS, stateChunkSchema } from './format.ts'
import type { SnapshotFolder } from './folder.ts'
import { halve } from './sort.ts'
import type { Part } from './sort.ts'
import { liesAt } from './tree.ts'
import type { TreePlace } from './tree.ts'

/** A finished snapshot to build upon, and every key of the state that was written since, as `bytesToText` gives them. */
export interface Renewal { readonly height: number; readonly keys: ReadonlySet<string> }

/** So many keys are 100 MB; with more it is better to read the whole state again. */
const KEYS_MAX = 1_000_000

/** Remembers which keys were written since the last snapshot. */
export class WrittenKeys {
  #since: number | undefined
  #keys = new Set<string>()

  /** Call with every layer that becomes durable. */
  note(layer: Layer): void {
    if (this.#since === undefined) return
    for (const key of layer.changes().writes.keys()) this.#keys.add(key)
    if (this.#keys.size <= KEYS_MAX) return
    this.#since = undefined
    this.#keys = new Set()
  }

  /** Begins anew with a snapshot at `height`. Returns what it may build upon; undefined when that is not known. */
  beginAt(height: number): Renewal | undefined {
    const renewal = this.#since === undefined ? undefined : { height: this.#since, keys: this.#keys }
    this.#since = height
    this.#keys = new Set()
    return renewal
  }
}

interface Written { readonly key: Uint8Array; readonly keyHash: Digest }

/** Written keys by the first 12 bits of their hash, each list put in order when its turn comes: to order all at once would hold up the event loop. */
class WrittenInOrder {
  readonly #lists: Written[][] = Array.from({ length: 4096 }, () => [])
  #list = 0
  #next = 0

  add(text: string): void {
    const key = textToBytes(text)
    const keyHash = digestOf(key)
    this.#lists[(keyHash.charCodeAt(0) << 4) | (keyHash.charCodeAt(1) >> 4)]!.push({ key, keyHash })
  }

  /** Takes the next ones as long as they lie at `place`. */
  *at(place: TreePlace): Generator<Written> {
    for (; this.#list < this.#lists.length; this.#list++, this.#next = 0) {
      const list = this.#lists[this.#list]!
      if (this.#next === 0) list.sort((a, b) => (a.keyHash < b.keyHash ? -1 : 1))
      for (; this.#next < list.length; this.#next++) {
        if (!liesAt(place, list[this.#next]!.keyHash)) return
        yield list[this.#next]!
      }
    }
  }
}

/**
 * The parts of the state at `view`, the same as a LeafSorter cuts, from those of an earlier snapshot: only keys written since are read from the database, and all
 * else is copied by the piece. Throws what reading the earlier one throws.
 */
export async function* renewedParts(folder: SnapshotFolder, { height, keys }: Renewal, view: RowReader, { chunkBytes, pace }: { readonly chunkBytes: number; readonly pace: () => Promise<void> }): AsyncGenerator<Part> {
  const written = new WrittenInOrder()
  let count = 0
  for (const key of keys) {
    written.add(key)
    if (++count % 1000 === 0) await pace()
  }
  const joined = new JoinedParts(chunkBytes)
  const earlier = folder.parts(await folder.manifest(height))
  for await (const { n, entry } of earlier.entries()) {
    if (entry.kind !== 'state') break
    const place = { bits: entry.bits, path: entry.path }
    const chunk = decode(stateChunkSchema, await earlier.chunk(n, entry), { maxBytes: SNAPSHOT_LIMITS.chunkBytesMax, share: true })
    const here = [...written.at(place)]
    const values = await view.getMany(here.map(({ key }) => rowKey('value', key)))
    for (const part of halve({ place, leaves: renewed(new PackedLeaves(chunk.leaves), here, values) }, chunkBytes)) yield* joined.add(part)
  }
  yield* joined.rest()
}

/** Leaves with the values written since in place of what stood there. */
function renewed(leaves: PackedLeaves, written: readonly Written[], values: readonly (Uint8Array | undefined)[]): PackedLeaves {
  const put = PackedLeaves.of(written.flatMap(({ key }, i) => (values[i] === undefined ? [] : [{ key, value: values[i] }])))
  const pieces: Uint8Array[] = []
  let [next, nextPut] = [0, 0]
  for (const [i, { keyHash }] of written.entries()) {
    const at = leaves.search((other) => other >= keyHash, next)
    pieces.push(leaves.bytesOf(next, at))
    if (values[i] !== undefined) pieces.push(put.bytesOf(nextPut, ++nextPut))
    next = at < leaves.length && leaves.keyHash(at) === keyHash ? at + 1 : at
  }
  return new PackedLeaves(concatBytes(...pieces, leaves.bytesOf(next, leaves.length)))
}

/** Where rows were removed, two neighbours may have become one part. Holds parts back until that is settled. */
class JoinedParts {
  readonly #chunkBytes: number
  readonly #held: Part[] = []

  constructor(chunkBytes: number) {
    this.#chunkBytes = chunkBytes
  }

  *add(added: Part): Generator<Part> {
    let part = added
    for (let before = this.#held.at(-1); before !== undefined; before = this.#held.at(-1)) {
      const place = commonParent(before.place, part.place)
      if (place === undefined || !this.#fits([before, part])) break
      this.#held.pop()
      part = { place, leaves: PackedLeaves.join([before.leaves, part.leaves]) }
    }
    this.#held.push(part)
    // A part is joined with the whole place beside it, never with a piece of that: once more lies behind it than fits into one, it stays as it is.
    while (!this.#fits(this.#held.slice(1))) yield this.#held.shift()!
  }

  *rest(): Generator<Part> {
    yield* this.#held.splice(0)
  }

  /** Whether these would be one part. */
  #fits(parts: readonly Part[]): boolean {
    return parts.reduce((sum, { leaves }) => sum + leaves.bytes.length, 0) <= this.#chunkBytes || parts.reduce((sum, { leaves }) => sum + leaves.length, 0) < 2
  }
}

/** The place of which both are the halves; undefined when they are not. */
function commonParent(left: TreePlace, right: TreePlace): TreePlace | undefined {
  if (left.bits !== right.bits || left.bits === 0) return undefined
  const parent = parentOf(left)
  return equalBytes(parent.path, parentOf(right).path) ? parent : undefined
}

function parentOf({ bits, path }: TreePlace): TreePlace {
  const last = bits - 1
  const shorter = Uint8Array.from(path.subarray(0, Math.ceil(last / 8)))
  if ((last & 7) !== 0) shorter[last >> 3]! &= ~(1 << (7 - (last & 7)))
  return { bits: last, path: shorter }
}

import { createReadStream } from 'node:fs'
import { appendFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { concatBytes } from '../../primitives/bytes.ts'
import { digestOf } from '../tree/digest.ts'
import type { Digest } from '../tree/digest.ts'
import { PackedLeaves } from './packed-leaves.ts'
import { invalidSnapshot, packRows, rowBytes, unpackRows } from './format.ts'
import type { PackedRow } from './format.ts'
import { WHOLE_TREE } from './tree.ts'
import type { TreePlace } from './tree.ts'

interface SortedRow extends PackedRow { readonly keyHash: Digest }
/** All leaves that lie at a place. */
export interface Part { readonly place: TreePlace; readonly leaves: PackedLeaves }
interface Bucket { rows: SortedRow[]; bytes: number; count: number; spilled: boolean }

export interface SortOptions {
  /** Where buckets go that do not fit into memory; an existing folder. */
  readonly directory: string
  /** Rows are divided by this many leading bits of their key hash; one bucket at a time is in memory when they are read. 0 to 16. */
  readonly bucketBits: number
  /** Memory for rows, in bytes. Beyond it they are written out, and a bucket that needs more is divided again on the disk. */
  readonly spillBytes: number
  /** Awaited between short pieces of work. */
  readonly pace: () => Promise<void>
}

const PACE_ROWS = 1_000
const READ_BYTES = 512 * 1024
/** What a row takes in memory beyond its bytes. */
const ROW_OVERHEAD_BYTES = 256
/** More buckets make each write to their files too small. Two rounds of these sort about 16 TB. */
const BUCKET_BITS_MAX = 10

/** The `bucketBits` for about `bytes` of rows: a bucket then takes a quarter of the memory, if there can be so many. */
export function bucketBitsFor(bytes: number, spillBytes: number): number {
  return Math.min(BUCKET_BITS_MAX, Math.max(0, Math.ceil(Math.log2(4 * bytes / spillBytes))))
}

/** Sorts state rows by key hash in bounded memory, with at most two open files, and cuts them into parts by a rule that depends on the rows alone. */
export class LeafSorter {
  readonly #options: SortOptions
  readonly #place: TreePlace
  readonly #round: number
  readonly #buckets: Bucket[]
  #waitingBytes = 0

  /** All rows lie at `place`. `round` counts the sorters above this one. */
  constructor(options: SortOptions, place = WHOLE_TREE, round = 0) {
    this.#options = options
    this.#place = place
    this.#round = round
    this.#buckets = Array.from({ length: 2 ** options.bucketBits }, () => ({ rows: [], bytes: 0, count: 0, spilled: false }))
  }

  /** Whether more rows are held than may be: `spill` is due. */
  get isFull(): boolean { return this.#waitingBytes > this.#options.spillBytes }

  /** Takes the row over: its bytes must not be changed. */
  add({ key, value }: PackedRow): void {
    const keyHash = digestOf(key)
    const row = { key, value, keyHash }
    const bucket = this.#buckets[bitsAt(keyHash, this.#place.bits, this.#options.bucketBits)]!
    const bytes = rowBytes(row)
    bucket.rows.push(row)
    bucket.bytes += bytes
    bucket.count++
    this.#waitingBytes += bytes + ROW_OVERHEAD_BYTES
  }

  /** Writes out what is held. */
  async spill(): Promise<void> {
    for (const [i, bucket] of this.#buckets.entries()) {
      if (bucket.rows.length === 0) continue
      await appendFile(this.#path(i), packRows(bucket.rows), { mode: 0o600 })
      bucket.rows = []
      bucket.spilled = true
    }
    this.#waitingBytes = 0
  }

  /** The parts in order of key hash, each with its rows in order: every place of more than `chunkBytes` and one row is halved. Each is read once; buckets are deleted behind. */
  async *parts(chunkBytes: number): AsyncGenerator<Part> {
    yield* this.#split(this.#place, 0, this.#buckets.length, chunkBytes)
  }

  /** The parts at `place`, whose rows are in the `span` buckets from `first` on. */
  async *#split(place: TreePlace, first: number, span: number, chunkBytes: number): AsyncGenerator<Part> {
    let [bytes, count] = [0, 0]
    for (let i = first; i < first + span; i++) {
      bytes += this.#buckets[i]!.bytes
      count += this.#buckets[i]!.count
    }
    const memoryBytes = bytes + count * ROW_OVERHEAD_BYTES
    if (bytes <= chunkBytes || count < 2) {
      const loaded: SortedRow[][] = []
      for (let i = first; i < first + span; i++) loaded.push(await this.#load(i))
      yield { place, leaves: PackedLeaves.of(loaded.flat()) }
    } else if (span > 1) {
      yield* this.#split(childOf(place, 0), first, span / 2, chunkBytes)
      yield* this.#split(childOf(place, 1), first + span / 2, span / 2, chunkBytes)
    } else if (memoryBytes > this.#options.spillBytes) {
      const divided = await this.#divide(first, place, memoryBytes)
      yield* divided.parts(chunkBytes)
    } else yield* halve({ place, leaves: PackedLeaves.of(await this.#load(first)) }, chunkBytes)
  }

  /** Moves a bucket that is too large for memory into a sorter of its own. */
  async #divide(i: number, place: TreePlace, memoryBytes: number): Promise<LeafSorter> {
    // Only one sorter at a time holds rows in memory.
    await this.spill()
    const sorter = new LeafSorter({ ...this.#options, bucketBits: bucketBitsFor(memoryBytes, this.#options.spillBytes) }, place, this.#round + 1)
    for await (const rows of this.#takeSpilled(i)) {
      for (const row of rows) sorter.add(row)
      if (sorter.isFull) await sorter.spill()
    }
    return sorter
  }

  /** Reads a bucket's file a few rows at a time, and deletes it. */
  async *#takeSpilled(i: number): AsyncGenerator<PackedRow[]> {
    if (!this.#buckets[i]!.spilled) return
    let rest: Uint8Array = new Uint8Array(0)
    for await (const block of createReadStream(this.#path(i), { highWaterMark: READ_BYTES })) {
      const packed = concatBytes(rest, block as Uint8Array)
      const end = endOfWholeRows(packed)
      const rows = unpackRows(packed.subarray(0, end))
      rest = packed.subarray(end)
      for (let at = 0; at < rows.length; at += PACE_ROWS) {
        yield rows.slice(at, at + PACE_ROWS)
        await this.#options.pace()
      }
    }
    if (rest.length > 0) throw invalidSnapshot('rows end where their file ends', { file: this.#path(i) })
    await rm(this.#path(i))
  }

  async #load(i: number): Promise<SortedRow[]> {
    const bucket = this.#buckets[i]!
    const { bucketBits, pace } = this.#options
    // Sorted in 256 runs, by the next bits of the hash: one sort of a large bucket would delay blocks.
    const runs = Array.from({ length: 256 }, (): SortedRow[] => [])
    const runOf = (hash: Digest): SortedRow[] => runs[bitsAt(hash, this.#place.bits + bucketBits, 8)]!
    for await (const rows of this.#takeSpilled(i)) {
      for (const { key, value } of rows) {
        const keyHash = digestOf(key)
        runOf(keyHash).push({ key, value, keyHash })
      }
    }
    for (const row of bucket.rows) runOf(row.keyHash).push(row)
    bucket.rows = []
    for (const run of runs) {
      run.sort((a, b) => (a.keyHash < b.keyHash ? -1 : 1))
      if (bucket.count > PACE_ROWS) await pace()
    }
    return runs.flat()
  }

  #path(i: number): string {
    return join(this.#options.directory, `sort-${this.#round}-${i}`)
  }
}

/** The number that `count` bits of a hash make, from bit `from` on. `count` is at most 16. */
function bitsAt(hash: Digest, from: number, count: number): number {
  const byte = from >> 3
  const threeBytes = (hash.charCodeAt(byte) << 16) | (hash.charCodeAt(byte + 1) << 8) | hash.charCodeAt(byte + 2)
  return (threeBytes >> (24 - (from & 7) - count)) & ((1 << count) - 1)
}

/** Where the last row ends that `packed` holds entirely. */
function endOfWholeRows(packed: Uint8Array): number {
  const view = new DataView(packed.buffer, packed.byteOffset, packed.length)
  let end = 0
  while (end + 6 <= packed.length) {
    const next = end + 6 + view.getUint16(end) + view.getUint32(end + 2)
    if (next > packed.length) break
    end = next
  }
  return end
}

/** Halves a place until each part fits. */
export function* halve({ place, leaves }: Part, chunkBytes: number): Generator<Part> {
  if (leaves.bytes.length <= chunkBytes || leaves.length < 2) {
    yield { place, leaves }
    return
  }
  const [byte, mask] = [place.bits >> 3, 1 << (7 - (place.bits & 7))]
  const middle = leaves.search((keyHash) => (keyHash.charCodeAt(byte) & mask) !== 0)
  yield* halve({ place: childOf(place, 0), leaves: leaves.slice(0, middle) }, chunkBytes)
  yield* halve({ place: childOf(place, 1), leaves: leaves.slice(middle) }, chunkBytes)
}

function childOf({ bits, path }: TreePlace, bit: 0 | 1): TreePlace {
  const longer = new Uint8Array(Math.ceil((bits + 1) / 8))
  longer.set(path)
  if (bit === 1) longer[bits >> 3]! |= 1 << (7 - (bits & 7))
  return { bits: bits + 1, path: longer }
}

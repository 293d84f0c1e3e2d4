import { appendFile, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { digestOf } from '../tree/digest.ts'
import type { Digest } from '../tree/digest.ts'
import { PackedLeaves } from './packed-leaves.ts'
import { packRows, rowBytes, unpackRows } from './format.ts'
import type { PackedRow } from './format.ts'
import type { TreePlace } from './tree.ts'

interface SortedRow extends PackedRow { readonly keyHash: Digest }
/** All leaves that lie at a place. */
export interface Part { readonly place: TreePlace; readonly leaves: PackedLeaves }
interface Bucket { rows: SortedRow[]; bytes: number; count: number; spilled: boolean }

export interface SortOptions {
  /** Where buckets go that do not fit into memory; an existing folder. */
  readonly directory: string
  /** Rows are divided by this many leading bits of their key hash; one bucket at a time is in memory when they are read. 0 to 12. */
  readonly bucketBits: number
  /** Bytes of rows held in memory before they are written out. */
  readonly spillBytes: number
  /** Awaited between short pieces of work. */
  readonly pace: () => Promise<void>
}

const PACE_ROWS = 1_000

/** Sorts state rows by key hash in bounded memory, and cuts them into parts by a rule that depends on the rows alone. */
export class LeafSorter {
  readonly #options: SortOptions
  readonly #buckets: Bucket[]
  #waitingBytes = 0

  constructor(options: SortOptions) {
    this.#options = options
    this.#buckets = Array.from({ length: 2 ** options.bucketBits }, () => ({ rows: [], bytes: 0, count: 0, spilled: false }))
  }

  /** Whether more rows are held than may be: `spill` is due. */
  get isFull(): boolean { return this.#waitingBytes > this.#options.spillBytes }

  /** Takes the row over: its bytes must not be changed. */
  add({ key, value }: PackedRow): void {
    const keyHash = digestOf(key)
    const row = { key, value, keyHash }
    const bucket = this.#buckets[((keyHash.charCodeAt(0) << 8) | keyHash.charCodeAt(1)) >> (16 - this.#options.bucketBits)]!
    const bytes = rowBytes(row)
    bucket.rows.push(row)
    bucket.bytes += bytes
    bucket.count++
    this.#waitingBytes += bytes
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
    yield* this.#split(0, 0, chunkBytes)
  }

  async *#split(bits: number, value: number, chunkBytes: number): AsyncGenerator<Part> {
    const { bucketBits } = this.#options
    const span = 2 ** (bucketBits - bits)
    const first = value * span
    let [bytes, count] = [0, 0]
    for (let i = first; i < first + span; i++) {
      bytes += this.#buckets[i]!.bytes
      count += this.#buckets[i]!.count
    }
    const path = pathOf(bits, value)
    if (bytes <= chunkBytes || count < 2) {
      const rows: SortedRow[] = []
      for (let i = first; i < first + span; i++) rows.push(...await this.#load(i))
      yield { place: { bits, path }, leaves: PackedLeaves.of(rows) }
    } else if (bits === bucketBits) yield* halve({ place: { bits, path }, leaves: PackedLeaves.of(await this.#load(first)) }, chunkBytes)
    else {
      yield* this.#split(bits + 1, 2 * value, chunkBytes)
      yield* this.#split(bits + 1, 2 * value + 1, chunkBytes)
    }
  }

  async #load(i: number): Promise<SortedRow[]> {
    const bucket = this.#buckets[i]!
    const stored = bucket.spilled ? unpackRows(await readFile(this.#path(i))) : []
    if (bucket.spilled) await rm(this.#path(i))
    const { bucketBits, pace } = this.#options
    // Sorted in 256 runs, by the next bits of the hash: one sort of a large bucket would delay blocks.
    const runs = Array.from({ length: 256 }, (): SortedRow[] => [])
    const runOf = (hash: Digest): SortedRow[] => runs[(((hash.charCodeAt(0) << 16) | (hash.charCodeAt(1) << 8) | hash.charCodeAt(2)) >> (16 - bucketBits)) & 255]!
    for (const [n, { key, value }] of stored.entries()) {
      const keyHash = digestOf(key)
      runOf(keyHash).push({ key, value, keyHash })
      if (n % PACE_ROWS === 0) await pace()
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
    return join(this.#options.directory, `sort-${i}`)
  }
}

/** `bits` leading bits as bytes. */
function pathOf(bits: number, value: number): Uint8Array {
  const path = new Uint8Array(Math.ceil(bits / 8))
  const aligned = value * 2 ** (8 * path.length - bits)
  path.forEach((_, i) => { path[i] = Math.floor(aligned / 2 ** (8 * (path.length - 1 - i))) & 0xff })
  return path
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

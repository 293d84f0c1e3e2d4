/** Columns and an index in typed arrays, so that millions of rows cost a few bytes each. */

type Numbers = Int32Array | Float64Array

/** A growing list of numbers, kept in blocks so that growing copies little. */
export class Column {
  static readonly #BLOCK_LENGTH = 4096
  /** Most inputs are one resource, so the first block starts this small, and grows in steps. */
  static readonly #FIRST_LENGTH = 8
  readonly #kind: new (length: number) => Numbers
  readonly #blocks: Numbers[] = []
  length = 0

  constructor(kind: new (length: number) => Numbers = Int32Array) {
    this.#kind = kind
  }

  push(value: number): void {
    const needsBlock = this.length % Column.#BLOCK_LENGTH === 0
    if (needsBlock)
      this.#blocks.push(
        new this.#kind(this.length === 0 ? Column.#FIRST_LENGTH : Column.#BLOCK_LENGTH),
      )
    const outgrowsFirstBlock =
      this.length < Column.#BLOCK_LENGTH && this.length === this.#blocks[0]!.length
    if (outgrowsFirstBlock) {
      const grown = new this.#kind(Math.min(8 * this.length, Column.#BLOCK_LENGTH))
      grown.set(this.#blocks[0]!)
      this.#blocks[0] = grown
    }
    this.set(this.length, value)
    this.length++
  }

  get(row: number): number {
    return this.#blocks[Math.floor(row / Column.#BLOCK_LENGTH)]![row % Column.#BLOCK_LENGTH]!
  }

  set(row: number, value: number): void {
    this.#blocks[Math.floor(row / Column.#BLOCK_LENGTH)]![row % Column.#BLOCK_LENGTH] = value
  }
}

/** Maps hashes to 32-bit integers, several to a hash. */
export class HashIndex {
  readonly #hashes = new Column(Float64Array)
  readonly #values = new Column()
  /** The row before this one in its bucket, plus one. */
  readonly #previous = new Column()
  /** The newest row of each bucket, plus one, so that 0 marks an empty bucket. */
  #buckets = new Int32Array(16)

  get size(): number {
    return this.#hashes.length
  }

  add(hash: number, value: number): void {
    this.#hashes.push(hash)
    this.#values.push(value)
    this.#previous.push(0)
    if (this.size <= 2 * this.#buckets.length) return this.#link(this.size - 1)
    // There are now more than two rows for each bucket, so all rows move to a larger table.
    this.#buckets = new Int32Array(4 * this.#buckets.length)
    for (let row = 0; row < this.size; row++) this.#link(row)
  }

  /** Yields the values that were added under a hash, newest first. */
  *values(hash: number): Generator<number, undefined> {
    let row = this.#buckets[hash & (this.#buckets.length - 1)]! - 1
    for (; row >= 0; row = this.#previous.get(row) - 1) {
      if (this.#hashes.get(row) === hash) yield this.#values.get(row)
    }
  }

  /** The value that was last added under a hash, if any. */
  newest(hash: number): number | undefined {
    return this.values(hash).next().value
  }

  /** Makes a row the newest of its bucket. */
  #link(row: number): void {
    const bucket = this.#hashes.get(row) & (this.#buckets.length - 1)
    this.#previous.set(row, this.#buckets[bucket]!)
    this.#buckets[bucket] = row + 1
  }
}

/** Hashes a text to 53 bits. It is not cryptographic, so a collision must never disclose or lose data. */
export function hashText(text: string): number {
  let low = 0x811c9dc5
  let high = 0x1b873593
  for (let at = 0; at < text.length; at++) {
    low = Math.imul(low ^ text.charCodeAt(at), 0x01000193)
    high = Math.imul((high ^ (high >>> 15)) + text.charCodeAt(at), 0x5bd1e995)
  }
  return (mix(high ^ mix(low)) >>> 11) * 2 ** 32 + (mix(low + mix(high)) >>> 0)
}

/** A hash of two integers of up to 53 bits each. */
export function combineHashes(a: number, b: number): number {
  const low = mix(mix(a) + b)
  const high = mix(mix(a / 2 ** 32) + Math.floor(b / 2 ** 32) + low)
  return (high >>> 11) * 2 ** 32 + (mix(low ^ high) >>> 0)
}

/** The final step of MurmurHash3. */
function mix(word: number): number {
  const first = Math.imul(word ^ (word >>> 16), 0x85ebca6b)
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35)
  return second ^ (second >>> 16)
}

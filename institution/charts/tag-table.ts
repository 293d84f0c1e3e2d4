/**
 * Maps 16-byte tags to lists of values. A long chart has hundreds of thousands of tags, and a `Map`
 * would need a string for each. This hash table has only arrays of numbers.
 */
import { randomInt } from 'node:crypto'

const WORDS = 4
/** A row of the table: a tag's words, then the number of its newest link, or 0 if the row is free. */
const ROW = WORDS + 1
const ROWS_MIN = 64
/** A writer chooses its tags, so it must not know which of them share a row. */
const SEED = randomInt(2 ** 32) | 0

const wordAt = (bytes: Uint8Array, at: number): number =>
  bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)

function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x9e3779b1)
  return product ^ (product >>> 15)
}

/** Finds the row of a tag's words, or claims a free one for them. */
function findRow(rows: Int32Array, a: number, b: number, c: number, d: number): number {
  const mask = rows.length / ROW - 1
  for (let slot = mix(mix(mix(mix(SEED, a), b), c), d); ; slot++) {
    const at = (slot & mask) * ROW
    if (rows[at + WORDS] === 0) {
      rows[at] = a
      rows[at + 1] = b
      rows[at + 2] = c
      rows[at + 3] = d
      return at
    }
    if (rows[at] === a && rows[at + 1] === b && rows[at + 2] === c && rows[at + 3] === d) return at
  }
}

export class TagTable {
  #rows = new Int32Array(ROWS_MIN * ROW)
  #tagCount = 0
  /** Two numbers for each link: its value, and the tag's link before it. Links count from 1. */
  #links = new Int32Array(2 * ROWS_MIN)
  #linkCount = 0

  /** Adds a value to the tag that lies in `bytes` from `offset` on. */
  add(bytes: Uint8Array, offset: number, value: number): void {
    if (4 * this.#tagCount * ROW >= 3 * this.#rows.length) this.#growRows()
    const link = ++this.#linkCount
    if (2 * link >= this.#links.length) this.#growLinks()
    const newest = this.#newestAt(bytes, offset)
    const previous = this.#rows[newest]!
    if (previous === 0) this.#tagCount++
    this.#links[2 * link] = value
    this.#links[2 * link + 1] = previous
    this.#rows[newest] = link
  }

  /** How many values all tags have. It marks a moment for `valuesOf`. */
  get size(): number {
    return this.#linkCount
  }

  /** The values that a tag got after the table had the size `after`, oldest first. */
  valuesOf(tag: Uint8Array, after = 0): number[] {
    const values: number[] = []
    if (tag.length !== 4 * WORDS) return values
    const links = this.#links
    for (let link = this.#rows[this.#newestAt(tag, 0)]!; link > after; link = links[2 * link + 1]!)
      values.push(links[2 * link]!)
    return values.reverse()
  }

  /** The place in `#rows` of the tag's newest link. */
  #newestAt(bytes: Uint8Array, at: number): number {
    const row = findRow(
      this.#rows,
      wordAt(bytes, at),
      wordAt(bytes, at + 4),
      wordAt(bytes, at + 8),
      wordAt(bytes, at + 12),
    )
    return row + WORDS
  }

  #growRows(): void {
    const old = this.#rows
    const rows = new Int32Array(2 * old.length)
    for (let at = 0; at < old.length; at += ROW) {
      if (old[at + WORDS] === 0) continue
      const row = findRow(rows, old[at]!, old[at + 1]!, old[at + 2]!, old[at + 3]!)
      rows[row + WORDS] = old[at + WORDS]!
    }
    this.#rows = rows
  }

  #growLinks(): void {
    const links = new Int32Array(2 * this.#links.length)
    links.set(this.#links)
    this.#links = links
  }
}

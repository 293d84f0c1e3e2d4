import { concatBytes } from '../../primitives/bytes.ts'
import { digestOf } from '../tree/digest.ts'
import type { Digest } from '../tree/digest.ts'
import { packRows, rowStarts } from './format.ts'
import type { PackedRow } from './format.ts'

/** Leaves of the state by ascending key hash, as rows in one piece of bytes. Keys are hashed when somebody asks: a part that changed in some places is put together again without looking at the rest. */
export class PackedLeaves {
  readonly bytes: Uint8Array
  /** Where each row begins, and where the last one ends. */
  readonly #starts: Uint32Array
  readonly #hashes: (Digest | undefined)[] = []

  constructor(bytes: Uint8Array, starts = rowStarts(bytes)) {
    this.bytes = bytes
    this.#starts = starts
  }

  static of(rows: readonly PackedRow[]): PackedLeaves { return new PackedLeaves(packRows(rows)) }

  static join(parts: readonly PackedLeaves[]): PackedLeaves {
    return parts.length === 1 ? parts[0]! : new PackedLeaves(concatBytes(...parts.map(({ bytes }) => bytes)))
  }

  get length(): number { return this.#starts.length - 1 }

  keyHash(i: number): Digest {
    return (this.#hashes[i] ??= digestOf(this.bytes.subarray(this.#starts[i]! + 6, this.#starts[i]! + 6 + ((this.bytes[this.#starts[i]!]! << 8) | this.bytes[this.#starts[i]! + 1]!))))
  }

  /** The rows from `from` up to `to`, as they lie there. */
  bytesOf(from: number, to: number): Uint8Array { return this.bytes.subarray(this.#starts[from], this.#starts[to]) }

  slice(from: number, to = this.length): PackedLeaves {
    if (from === 0 && to === this.length) return this
    const start = this.#starts[from]!
    return new PackedLeaves(this.bytes.subarray(start, this.#starts[to]), this.#starts.slice(from, to + 1).map((at) => at - start))
  }

  /** The first leaf from `from` on of which `isPast` holds; `length` when there is none. It must hold of all behind one of which it does. Looks near `from` first. */
  search(isPast: (keyHash: Digest) => boolean, from = 0): number {
    let [low, step] = [from, 1]
    while (low + step <= this.length && !isPast(this.keyHash(low + step - 1))) {
      low += step
      step *= 2
    }
    for (let high = Math.min(this.length, low + step - 1); low < high;) {
      const middle = (low + high) >>> 1
      if (isPast(this.keyHash(middle))) high = middle
      else low = middle + 1
    }
    return low
  }
}

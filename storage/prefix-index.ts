/** Maps the first six bytes of keys to numbers, in order, with 16 bytes for each entry. */

const BUCKETS = 2 ** 14
const PREFIXES_PER_BUCKET = 2 ** 48 / BUCKETS

/** An object whose key has this prefix may be at this place. */
export interface Hint {
  readonly prefix: number
  readonly place: number
}

export function prefixOf(key: Uint8Array): number {
  let prefix = 0
  for (let i = 0; i < 6; i++) prefix = prefix * 256 + (key[i] ?? 0)
  return prefix
}

/** Keys must start with a hash, so that the buckets fill evenly. */
export class PrefixIndex {
  /** Each holds prefix, value, prefix, value, … sorted by prefix. V8 stores these unboxed. */
  readonly #buckets = Array.from<number[] | undefined>({ length: BUCKETS })

  /** In the order in which they were added. */
  get(prefix: number): number[] {
    const pairs = this.#buckets[bucketOf(prefix)] ?? []
    const values: number[] = []
    for (let at = seek(pairs, prefix); pairs[at] === prefix; at += 2) values.push(pairs[at + 1]!)
    return values
  }

  /** Does nothing if the entry exists. */
  add(prefix: number, value: number): void {
    const pairs = (this.#buckets[bucketOf(prefix)] ??= [])
    let at = seek(pairs, prefix)
    for (; pairs[at] === prefix; at += 2) if (pairs[at + 1] === value) return
    pairs.splice(at, 0, prefix, value)
  }

  remove(prefix: number, value: number): void {
    const pairs = this.#buckets[bucketOf(prefix)] ?? []
    for (let at = seek(pairs, prefix); pairs[at] === prefix; at += 2)
      if (pairs[at + 1] === value) pairs.splice(at, 2)
  }

  /** The entries whose value is below `bound`. */
  below(bound: number): Hint[] {
    const hints: Hint[] = []
    for (const pairs of this.#buckets.filter((each) => each !== undefined))
      for (let at = 0; at < pairs.length; at += 2)
        if (pairs[at + 1]! < bound) hints.push({ prefix: pairs[at]!, place: pairs[at + 1]! })
    return hints
  }

  /** The smallest prefix that is not below `from`. */
  next(from: number): number | undefined {
    for (let bucket = bucketOf(from); bucket < BUCKETS; bucket++) {
      const pairs = this.#buckets[bucket]
      const found = pairs?.[seek(pairs, from)]
      if (found !== undefined) return found
    }
    return undefined
  }
}

const bucketOf = (prefix: number): number => Math.floor(prefix / PREFIXES_PER_BUCKET)

function seek(pairs: readonly number[], prefix: number): number {
  let low = 0
  for (let high = pairs.length / 2; low < high;) {
    const middle = (low + high) >>> 1
    if (pairs[2 * middle]! < prefix) low = middle + 1
    else high = middle
  }
  return 2 * low
}

/**
 * Shamir's scheme over GF(256) with the polynomial of AES, for secrets whose length is a multiple
 * of four. Secret bytes are only multiplied by public numbers, four at a time, so no branch or
 * table index depends on them.
 */
import type { Random } from '../../primitives/ports.ts'

/** The values at `x` of one polynomial for each byte of the secret. */
export interface Point {
  readonly x: number
  readonly shares: Uint8Array
}

const X_MAX = 255

/** Multiplies each of a word's bytes by `factor`. */
function multiply(word: number, factor: number): number {
  let product = 0
  for (; factor > 0; factor >>= 1) {
    if (factor & 1) product ^= word
    word = ((word & 0x7f7f7f7f) << 1) ^ Math.imul((word >>> 7) & 0x01010101, 0x1b)
  }
  return product
}

/** `byte` to the power of 254 = 2 + 4 + … + 128. */
function invert(byte: number): number {
  let inverse = 1
  for (let i = 0; i < 7; i++) inverse = multiply(inverse, (byte = multiply(byte, byte)))
  return inverse
}

/** A copy, because `bytes` may be unaligned. */
const wordsOf = (bytes: Uint8Array): Int32Array => new Int32Array(new Uint8Array(bytes).buffer)

function weightedSum(terms: readonly Int32Array[], weights: readonly number[]): Uint8Array {
  const sum = new Int32Array(terms[0]!.length)
  terms.forEach((term, t) => {
    for (let i = 0; i < sum.length; i++) sum[i]! ^= multiply(term[i]!, weights[t]!)
  })
  return new Uint8Array(sum.buffer)
}

/** `count` points, of which any `threshold` give the secret. */
export function split(
  secret: Uint8Array,
  count: number,
  threshold: number,
  random: Pick<Random, 'bytes'>,
): Point[] {
  if (!(threshold >= 1 && threshold <= count && count <= X_MAX))
    throw new RangeError('the threshold must be from 1 to the number of shares, at most 255')
  const coefficients = Array.from({ length: threshold }, (_, degree) =>
    wordsOf(degree === 0 ? secret : random.bytes(secret.length)),
  )
  return Array.from({ length: count }, (_, i) => {
    const x = i + 1
    const powers = [1]
    while (powers.length < threshold) powers.push(multiply(powers.at(-1)!, x))
    return { x, shares: weightedSum(coefficients, powers) }
  })
}

/** Interpolates at zero. Too few points give a wrong secret, not an error. */
export function combine(points: readonly Point[]): Uint8Array {
  const xs = points.map(({ x }) => x & X_MAX)
  if (new Set(xs).size < xs.length || new Set(points.map(({ shares }) => shares.length)).size !== 1)
    throw new RangeError('shares must have distinct coordinates and the same length')
  const weights = xs.map((own) =>
    xs.reduce(
      (weight, x) => (x === own ? weight : multiply(multiply(weight, x), invert(x ^ own))),
      1,
    ),
  )
  return weightedSum(
    points.map(({ shares }) => wordsOf(shares)),
    weights,
  )
}

/**
 * The verifiable OPRF of RFC 9497 (ristretto255-SHA512), with its key split among holders.
 * `@noble/curves` has the same suite, but is too slow for indexing; the tests compare the two.
 */
import { expand_message_xmd as expand } from '@noble/curves/abstract/hash-to-curve.js'
import { bytesToNumberLE } from '@noble/curves/utils.js'
import { sha512 } from '@noble/hashes/sha2.js'
import { concatBytes, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Random } from '../../primitives/ports.ts'
import { inverse, inversesOf, isNonZeroScalar, reduce, scalarBytes } from './scalar.ts'
import { randomScalar } from './group.ts'
import type { Group } from './group.ts'

type Source = Pick<Random, 'bytes'>

const named = (name: string): Uint8Array => utf8Bytes(`${name}-OPRFV1-\u0001-ristretto255-SHA512`)
const TO_GROUP = named('HashToGroup')
const TO_SCALAR = named('HashToScalar')
const SEED = named('Seed')

const u16 = (value: number): Uint8Array => Uint8Array.of(value >> 8, value & 0xff)
const framed = (...parts: readonly Uint8Array[]): Uint8Array =>
  concatBytes(...parts.flatMap((part) => [u16(part.length), part]))

const toPoint = (group: Group, input: Uint8Array): Uint8Array =>
  group.fromHash(expand(input, TO_GROUP, 64, sha512))
const toScalar = (input: Uint8Array, label: string): bigint =>
  reduce(bytesToNumberLE(expand(concatBytes(input, utf8Bytes(label)), TO_SCALAR, 64, sha512)))
const finish = (input: Uint8Array, element: Uint8Array): Uint8Array =>
  sha512(concatBytes(framed(input, element), utf8Bytes('Finalize')))

/** The 64-byte output, for the owner of the whole key. */
export function evaluate(group: Group, key: bigint, input: Uint8Array): Uint8Array {
  return finish(input, group.multiply(toPoint(group, input), key))
}

export interface Blinded {
  readonly input: Uint8Array
  readonly blind: bigint
  /** All that the holders see. It is independent of the input. */
  readonly element: Uint8Array
}

export function blind(group: Group, input: Uint8Array, random: Source): Blinded {
  const scalar = randomScalar(random)
  return { input, blind: scalar, element: group.multiply(toPoint(group, input), scalar) }
}

/** One holder's answer for a batch, with one proof that it used its share for all of them. */
export interface Evaluation {
  readonly elements: readonly Uint8Array[]
  readonly proof: Uint8Array
}

function weightsOf(
  publicKey: Uint8Array,
  blinded: readonly Uint8Array[],
  evaluated: readonly Uint8Array[],
): bigint[] {
  const seed = framed(sha512(framed(publicKey, SEED)))
  return blinded.map((element, i) =>
    toScalar(concatBytes(seed, u16(i), framed(element, evaluated[i]!)), 'Composite'),
  )
}

/** `blinded` is not empty. Throws `SEARCH_POINT_INVALID`. */
export function evaluateBlinded(
  group: Group,
  share: bigint,
  blinded: readonly Uint8Array[],
  random: Source,
): Evaluation {
  const elements = blinded.map((element) => group.multiply(element, share))
  const publicKey = group.base(share)
  const m = group.combine(blinded, weightsOf(publicKey, blinded, elements))
  const r = randomScalar(random)
  const transcript = framed(
    publicKey,
    m,
    group.multiply(m, share),
    group.base(r),
    group.multiply(m, r),
  )
  const c = toScalar(transcript, 'Challenge')
  const s = reduce(r - c * share)
  return { elements, proof: concatBytes(scalarBytes(c), scalarBytes(s)) }
}

export function isEvaluationValid(
  group: Group,
  publicKey: Uint8Array,
  blinded: readonly Uint8Array[],
  { elements, proof }: Evaluation,
): boolean {
  if (elements.length !== blinded.length || proof.length !== 64) return false
  const c = bytesToNumberLE(proof.subarray(0, 32))
  const s = bytesToNumberLE(proof.subarray(32))
  if (!isNonZeroScalar(c) || !isNonZeroScalar(s)) return false
  try {
    const weights = weightsOf(publicKey, blinded, elements)
    const m = group.combine(blinded, weights)
    const z = group.combine(elements, weights)
    const t2 = group.combine([group.base(1n), publicKey], [s, c])
    const t3 = group.combine([m, z], [s, c])
    return toScalar(framed(publicKey, m, z, t2, t3), 'Challenge') === c
  } catch (error) {
    if (errorCode(error) === 'SEARCH_POINT_INVALID') return false
    throw error
  }
}

/** The outputs, from the valid evaluations of exactly `threshold` distinct holders. */
export function finalize(
  group: Group,
  blinded: readonly Blinded[],
  evaluations: readonly (Pick<Evaluation, 'elements'> & { readonly node: number })[],
): Uint8Array[] {
  const xs = evaluations.map(({ node }) => BigInt(node))
  const product = (values: readonly bigint[]): bigint =>
    values.reduce((all, value) => reduce(all * value), 1n)
  const lagrange = xs.map((x) => {
    const others = xs.filter((other) => other !== x)
    return reduce(product(others) * inverse(product(others.map((other) => other - x))))
  })
  const inverses = inversesOf(blinded.map((each) => each.blind))
  return blinded.map(({ input }, i) => {
    const points = evaluations.map(({ elements }) => elements[i]!)
    const scalars = lagrange.map((weight) => reduce(weight * inverses[i]!))
    return finish(input, group.combine(points, scalars))
  })
}

/** Feldman's verifiable sharing. A holder's coordinate is its node id. Commitment 0 is the public key. */
export function splitKey(
  group: Group,
  key: bigint,
  threshold: number,
  nodes: readonly number[],
  random: Source,
): { readonly commitments: Uint8Array[]; readonly shares: bigint[] } {
  const coefficients = [key, ...Array.from({ length: threshold - 1 }, () => randomScalar(random))]
  const at = (node: number): bigint =>
    coefficients.reduceRight((sum, each) => reduce(sum * BigInt(node) + each), 0n)
  return { commitments: coefficients.map((each) => group.base(each)), shares: nodes.map(at) }
}

/** The public key of one holder's share. Throws `SEARCH_POINT_INVALID`. */
export function publicShare(
  group: Group,
  commitments: readonly Uint8Array[],
  node: number,
): Uint8Array {
  return group.combine(
    commitments,
    commitments.map((_, i) => reduce(BigInt(node) ** BigInt(i))),
  )
}

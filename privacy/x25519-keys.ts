/**
 * X25519 keys by way of the Edwards curve, with the map of RFC 7748, section 4.1. `@noble/curves`
 * does the same, but would give browsers a second copy of the curve. The tests compare the two.
 */
import { invert, mod } from '@noble/curves/abstract/modular.js'
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js'
import { Point } from '@noble/ed25519'
import { sha512 } from '@noble/hashes/sha2.js'

function toMontgomery({ y }: Point): Uint8Array {
  const { p } = Point.CURVE()
  return numberToBytesLE(mod((1n + y) * invert(1n - y, p), p), 32)
}

function clamped(secretKey: Uint8Array): Uint8Array {
  const bytes = Uint8Array.from(secretKey)
  bytes[0]! &= 248
  bytes[31] = (bytes[31]! & 127) | 64
  return bytes
}

export const publicKeyOf = (secretKey: Uint8Array): Uint8Array =>
  toMontgomery(Point.BASE.multiply(mod(bytesToNumberLE(clamped(secretKey)), Point.CURVE().n)))

export const fromSigningSeed = (seed: Uint8Array): Uint8Array =>
  clamped(sha512(seed).subarray(0, 32))

/** Undefined for bytes that are no point, or one of small order. No seed has such a key. */
export function fromSigningKey(publicKey: Uint8Array): Uint8Array | undefined {
  let point: Point
  try {
    point = Point.fromBytes(publicKey)
  } catch {
    // The library has no other way to say that bytes do not decode.
    return undefined
  }
  return point.isSmallOrder() ? undefined : toMontgomery(point)
}

/**
 * Arithmetic modulo the order of ristretto255 (RFC 9496). The library's `Field` would add square
 * roots, which a search never needs, to every browser's bundle.
 */
import { invert, mod } from '@noble/curves/abstract/modular.js'
import { numberToBytesLE } from '@noble/curves/utils.js'

export const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n

export const reduce = (value: bigint): bigint => mod(value, ORDER)

/** Throws for zero. */
export const inverse = (scalar: bigint): bigint => invert(scalar, ORDER)

export const isNonZeroScalar = (value: bigint): boolean => value > 0n && value < ORDER

export const scalarBytes = (scalar: bigint): Uint8Array => numberToBytesLE(scalar, 32)

/** All inverses for the price of one, by Montgomery's trick. Throws if a scalar is zero. */
export function inversesOf(scalars: readonly bigint[]): bigint[] {
  const products = [1n]
  for (const scalar of scalars) products.push(reduce(products.at(-1)! * scalar))
  let remaining = inverse(products.pop()!)
  const inverses: bigint[] = []
  for (let i = scalars.length - 1; i >= 0; i--) {
    inverses.push(reduce(remaining * products[i]!))
    remaining = reduce(remaining * scalars[i]!)
  }
  return inverses.reverse()
}

/** The ristretto255 group, by libsodium. Points are 32 bytes, and scalars are bigints. */
import { bytesToNumberLE } from '@noble/curves/utils.js'
import type { Random } from '../../primitives/ports.ts'
import { searchError } from './errors.ts'
import { ORDER, scalarBytes } from './scalar.ts'

export interface Group {
  fromHash(uniform: Uint8Array): Uint8Array
  base(scalar: bigint): Uint8Array
  /** Throws `SEARCH_POINT_INVALID` for the identity or an invalid encoding. */
  multiply(point: Uint8Array, scalar: bigint): Uint8Array
  /** The sum of each point times its scalar. Throws as `multiply`. */
  combine(points: readonly Uint8Array[], scalars: readonly bigint[]): Uint8Array
}

export function randomScalar(random: Pick<Random, 'bytes'>): bigint {
  return (bytesToNumberLE(random.bytes(64)) % (ORDER - 1n)) + 1n
}

let loading: Promise<Group> | undefined

/** Loads the WebAssembly on first use, so that programs that never search do not pay for it. */
export const loadGroup = (): Promise<Group> => (loading ??= load())

async function load(): Promise<Group> {
  const { default: sodium } = await import('libsodium-wrappers-sumo')
  await sodium.ready
  const multiply = (point: Uint8Array, scalar: bigint): Uint8Array => {
    try {
      // libsodium refuses an invalid point, and a result that is the identity.
      return sodium.crypto_scalarmult_ristretto255(scalarBytes(scalar), point)
    } catch {
      throw searchError('SEARCH_POINT_INVALID', 'a point is the identity or is not in the group')
    }
  }
  return {
    fromHash: (uniform) => sodium.crypto_core_ristretto255_from_hash(uniform),
    base: (scalar) => sodium.crypto_scalarmult_ristretto255_base(scalarBytes(scalar)),
    multiply,
    combine: (points, scalars) =>
      points
        .map((point, i) => multiply(point, scalars[i]!))
        .reduce((sum, point) => sodium.crypto_core_ristretto255_add(sum, point)),
  }
}

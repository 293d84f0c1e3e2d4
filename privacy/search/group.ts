/** The ristretto255 group, by libsodium. Points are 32 bytes, and scalars are bigints. */
import { bytesToNumberLE } from '@noble/curves/utils.js'
import { concatBytes } from '../../primitives/bytes.ts'
import type { Random } from '../../primitives/ports.ts'
import { searchError } from './errors.ts'
import { ORDER, scalarBytes } from './scalar.ts'

const POINT_BYTES = 32

const invalidPoint = (): Error =>
  searchError('SEARCH_POINT_INVALID', 'a point is the identity or is not in the group')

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

/** It calls the library directly, because the package's wrappers would add 120 kB to a page. */
async function load(): Promise<Group> {
  const { default: instantiate } = await import('libsodium-sumo')
  const sodium = await instantiate({
    getRandomValue: () => crypto.getRandomValues(new Uint32Array(1))[0]!,
  })
  if (sodium._sodium_init() < 0) throw new Error('libsodium did not start')
  const result = sodium._malloc(3 * POINT_BYTES)
  const first = result + POINT_BYTES
  const second = first + POINT_BYTES
  const end = second + POINT_BYTES

  /** libsodium refuses an invalid point, and a product that is the identity. */
  function run(
    operation: typeof sodium._crypto_core_ristretto255_add,
    ...inputs: Uint8Array[]
  ): Uint8Array {
    if (inputs.some(({ length }) => length !== POINT_BYTES)) throw invalidPoint()
    sodium.HEAPU8.set(concatBytes(...inputs), first)
    const status = operation(result, first, second)
    const point = sodium.HEAPU8.slice(result, first)
    // An input may be a secret key.
    sodium.HEAPU8.fill(0, result, end)
    if (status !== 0) throw invalidPoint()
    return point
  }

  const multiply = (point: Uint8Array, scalar: bigint): Uint8Array =>
    run(sodium._crypto_scalarmult_ristretto255, scalarBytes(scalar), point)
  return {
    // The two halves lie side by side, as one input of 64 bytes.
    fromHash: (uniform) =>
      run(
        sodium._crypto_core_ristretto255_from_hash,
        uniform.subarray(0, POINT_BYTES),
        uniform.subarray(POINT_BYTES),
      ),
    base: (scalar) => run(sodium._crypto_scalarmult_ristretto255_base, scalarBytes(scalar)),
    multiply,
    combine: (points, scalars) =>
      points
        .map((point, i) => multiply(point, scalars[i]!))
        .reduce((sum, point) => run(sodium._crypto_core_ristretto255_add, sum, point)),
  }
}

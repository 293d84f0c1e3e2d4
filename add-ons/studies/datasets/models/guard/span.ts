/** Orthonormal bases of long vectors that have one entry for each patient. */
import { setImmediate } from 'node:timers/promises'

/** A vector is in the span already if no more than this share of its length is left. */
const RESIDUAL_MIN = 1e-7

export interface BasisVector {
  readonly unit: Float64Array
  /** The part of `unit` that comes from the added vectors, and not from the basis that they extended. */
  readonly addedPart: Float64Array
}

/** Returns what `vectors` add to an orthonormal basis, by the modified Gram–Schmidt process. */
export async function extendBasis(
  basis: readonly Float64Array[],
  vectors: readonly Float64Array[],
): Promise<BasisVector[]> {
  const added: BasisVector[] = []
  for (const vector of vectors) {
    // A large site takes seconds in all, and its gateway must serve other requests meanwhile.
    await setImmediate()
    const residual = vector.slice()
    const addedPart = vector.slice()
    for (const unit of basis) subtractScaled(residual, unit, product(residual, unit))
    for (const other of added) {
      const projection = product(residual, other.unit)
      subtractScaled(residual, other.unit, projection)
      subtractScaled(addedPart, other.addedPart, projection)
    }
    const length = Math.sqrt(product(residual, residual))
    if (length <= RESIDUAL_MIN * Math.sqrt(product(vector, vector))) continue
    added.push({
      unit: residual.map((value) => value / length),
      addedPart: addedPart.map((value) => value / length),
    })
  }
  return added
}

/** Each entry's leverage. It is 1 if some vector of the span is zero everywhere else. */
export function leverages(basis: readonly Float64Array[], size: number): Float64Array {
  const sums = new Float64Array(size)
  for (const unit of basis) for (let at = 0; at < size; at++) sums[at]! += unit[at]! ** 2
  return sums
}

function product(a: Float64Array, b: Float64Array): number {
  let sum = 0
  for (let at = 0; at < a.length; at++) sum += a[at]! * b[at]!
  return sum
}

function subtractScaled(target: Float64Array, values: Float64Array, weight: number): void {
  if (weight === 0) return
  for (let at = 0; at < target.length; at++) target[at]! -= weight * values[at]!
}

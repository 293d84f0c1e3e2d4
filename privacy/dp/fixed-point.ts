/**
 * Real numbers as cells for `maskCells`. Their sum is exact, so it does not depend on the order of
 * the sites, and every site reads the same bits.
 *
 * A number takes three cells of 56 bits. The other eight bits of a cell hold the sign and the
 * carries of up to 128 sites, so no sum wraps around.
 */
import { SteleError } from '../../primitives/error.ts'

const CELL_BITS = 56
const SHIFTS = [112n, 56n, 0n]
const ONE = 2 ** 120
export const FIXED_POINT_MAX = 2 ** 47

/** Rounds to a multiple of 2^-120. Throws `MASK_INPUT_INVALID` for a number that does not fit. */
export function toFixedPoint(values: readonly number[]): bigint[] {
  return values.flatMap((value) => {
    if (Number.isNaN(value) || Math.abs(value) >= FIXED_POINT_MAX) {
      const message = 'a sum is too large for a fixed-point number'
      throw new SteleError({ code: 'MASK_INPUT_INVALID', message })
    }
    const whole = BigInt(Math.round(value * ONE))
    // The first cell keeps the sign.
    return SHIFTS.map((shift, at) =>
      at === 0 ? whole >> shift : BigInt.asUintN(CELL_BITS, whole >> shift),
    )
  })
}

/** Reads the cells that `sumShares` has added up. */
export function fromFixedPoint(cells: readonly bigint[]): number[] {
  return Array.from({ length: cells.length / SHIFTS.length }, (_, index) => {
    const first = index * SHIFTS.length
    return Number(SHIFTS.reduce((sum, shift, at) => sum + (cells[first + at]! << shift), 0n)) / ONE
  })
}

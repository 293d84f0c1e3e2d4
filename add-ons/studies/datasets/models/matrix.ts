/**
 * Small symmetric matrices, stored as their lower triangle, row by row. Only operations that
 * IEEE 754 defines exactly are used, so all sites derive the same coefficients from the same sums.
 */

export type Vector = readonly number[]

/** A column counts as dependent if the earlier ones explain all but this share of it. */
const PIVOT_MIN = 1e-10

export const zeros = (length: number): number[] => Array.from({ length }, () => 0)
export const total = (values: Vector): number => values.reduce((sum, value) => sum + value, 0)
export const dot = (a: Vector, b: Vector): number =>
  a.reduce((sum, value, at) => sum + value * b[at]!, 0)
export const unitVector = (size: number, at: number): number[] => zeros(size).with(at, 1)
export const triangleSize = (size: number): number => (size * (size + 1)) / 2
export const entry = (matrix: Vector, row: number, column: number): number =>
  matrix[triangleSize(Math.max(row, column)) + Math.min(row, column)]!

/** Adds `weight` times `values` to `target`. */
export function addScaled(target: number[], values: Vector, weight: number): void {
  for (let at = 0; at < values.length; at++) target[at]! += weight * values[at]!
}

/** Adds `weight` times the outer product of `values` to `matrix`. */
export function addOuter(matrix: number[], values: Vector, weight: number): void {
  let at = 0
  for (let row = 0; row < values.length; row++)
    for (let column = 0; column <= row; column++)
      matrix[at++]! += weight * values[row]! * values[column]!
}

/** The rows of a Cholesky factor L. */
export type Factor = readonly Vector[]

/** Solves L y = `values`. */
function forward(factor: Factor, values: Vector): number[] {
  const solved: number[] = []
  for (const [at, row] of factor.entries()) solved.push((values[at]! - dot(solved, row)) / row[at]!)
  return solved
}

/** Stops before the first column that depends on earlier ones, and then has fewer rows than `size`. */
export function cholesky(matrix: Vector, size: number): Factor {
  const factor: Vector[] = []
  for (let at = 0; at < size; at++) {
    const row = forward(factor, matrix.slice(triangleSize(at), triangleSize(at + 1)))
    const diagonal = entry(matrix, at, at)
    const pivot = diagonal - dot(row, row)
    if (pivot <= PIVOT_MIN * diagonal) break
    factor.push([...row, Math.sqrt(pivot)])
  }
  return factor
}

/** Solves A x = `values`, where `factor` is that of A. */
export function solve(factor: Factor, values: Vector): number[] {
  const solved = forward(factor, values)
  for (let row = factor.length - 1; row >= 0; row--) {
    solved[row]! /= factor[row]![row]!
    addScaled(solved, factor[row]!.slice(0, row), -solved[row]!)
  }
  return solved
}

/** The quadratic form v' A⁻¹ v, where `factor` is that of A. */
export function inverseForm(factor: Factor, values: Vector): number {
  const solved = forward(factor, values)
  return dot(solved, solved)
}

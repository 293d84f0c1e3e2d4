/**
 * The exact form that a composite proof must have. The library enforces that two witnesses are
 * equal only if the later statement *borrows* the earlier response. It also accepts a statement
 * with responses of its own, and then checks no equality at all. So the form is checked here first.
 * That also keeps other data out of a proof, because the library ignores trailing bytes.
 */
import { equalBytes } from '../../primitives/bytes.ts'

/** Bytes that must be there, or a number of bytes that hold points and scalars. */
type Piece = Uint8Array | number
export type Layout = readonly Piece[]

const POINT = 48
const SCALAR = 32
const count = (value: number): Uint8Array => Uint8Array.of(value, 0, 0, 0, 0, 0, 0, 0)

/** Knowledge of a BBS signature with so many hidden messages. */
export const signatureProof = (hidden: number): Layout => [
  Uint8Array.of(0x0b),
  5 * POINT + 2 * SCALAR,
  Uint8Array.of(1),
  count(hidden + 1),
  (hidden + 1) * SCALAR,
  Uint8Array.of(0),
]

/** Knowledge of one scalar that no earlier statement has. */
export const NEW_SCALAR: Layout = [Uint8Array.of(0x03), POINT, count(1), SCALAR]

/** Knowledge of scalars that are all witnesses of earlier statements. */
export const borrowedScalars = (scalars: number): Layout => [
  Uint8Array.of(0x20),
  POINT,
  count(0),
  count(scalars),
]

export function hasLayout(proof: Uint8Array, statements: readonly Layout[]): boolean {
  let at = 0
  for (const piece of [count(statements.length), ...statements.flat(), new Uint8Array(10)]) {
    const length = typeof piece === 'number' ? piece : piece.length
    if (typeof piece !== 'number' && !equalBytes(piece, proof.subarray(at, at + length)))
      return false
    at += length
  }
  return at === proof.length
}

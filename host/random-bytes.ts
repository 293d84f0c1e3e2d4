/** The machine's randomness. Small amounts are drawn ahead, because a call costs more than its bytes. */
import { randomFillSync } from 'node:crypto'

const POOLED_BYTES_MAX = 256
const pool = new Uint8Array(4096)
let used = pool.length

export function drawRandomBytes(length: number): Uint8Array {
  if (length > POOLED_BYTES_MAX) return randomFillSync(new Uint8Array(length))
  if (used + length > pool.length) {
    randomFillSync(pool)
    used = 0
  }
  const bytes = pool.slice(used, used + length)
  // They may become a key, of which no copy must stay here.
  pool.fill(0, used, used + length)
  used += length
  return bytes
}

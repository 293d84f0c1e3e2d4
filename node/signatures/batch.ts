import { randomFillSync } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { verifyNative } from '../../primitives/signature.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { packItems } from './packing.ts'

const RANDOM_BYTES = 16

interface Exports {
  readonly memory: WebAssembly.Memory
  /** Address of room for as many bytes of input; what stood there is gone. */
  readonly input: (length: number) => number
  readonly verify: (count: number) => number
}

let wasm: Exports | undefined

/**
 * Says of packed signatures (see verify-packing.ts) whether *all* are valid under ZIP215, at less than half the cost of asking one by one when few keys signed them.
 * Bernstein et al., "High-speed high-security signatures" §5 (2011): a random linear combination of all equations holds by chance once in 2^128. Only ZIP215 makes the answer
 * the same as that of single checks. The arithmetic is the crate ed25519-zebra, built by `ed25519-batch/build` into a module that imports nothing.
 */
export function allValid(packed: Uint8Array, count: number): boolean {
  wasm ??= new WebAssembly.Instance(new WebAssembly.Module(readFileSync(new URL('./ed25519-batch/ed25519-batch.wasm', import.meta.url)))).exports as unknown as Exports
  const random = count * RANDOM_BYTES
  const address = wasm.input(random + packed.length)
  const input = new Uint8Array(wasm.memory.buffer, address, random + packed.length)
  randomFillSync(input, 0, random)
  input.set(packed, random)
  return wasm.verify(count) === 1
}

/**
 * The verdict of `verify` in primitives/signature.ts. The native library says yes early; what it does not accept costs here a tenth of what it costs in portable code, so that nobody
 * stops a thread with signatures that are wrong.
 */
export function verifyNow({ publicKey, message, signature }: SignatureItem): boolean {
  if (publicKey.length !== 32 || signature.length !== 64) return false
  return verifyNative(publicKey, message, signature) || allValid(packItems([{ publicKey, message, signature }]), 1)
}

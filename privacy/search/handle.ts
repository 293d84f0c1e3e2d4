/**
 * A handle names one account's hits to the ledger without showing them to the searcher. It is
 * deterministic, so that the contract can open it and honest nodes give the same one.
 */
import { aessiv } from '@noble/ciphers/aes.js'
import { concatBytes } from '../../primitives/bytes.ts'
import { hash } from '../../primitives/hash.ts'

const BLOCK = 16

export interface Hits {
  readonly subject: Uint8Array
  /** Entry keys. None for a patient who was found by an identifier. */
  readonly keys: readonly Uint8Array[]
}

const blocksOf = (data: Uint8Array): Uint8Array[] =>
  Array.from({ length: data.length >> 4 }, (_, i) => data.slice(i * BLOCK, (i + 1) * BLOCK))

const cipherOf = (handleKey: Uint8Array, search: Uint8Array): ReturnType<typeof aessiv> =>
  aessiv(hash('search-handle', handleKey, search))

export function sealHandle(handleKey: Uint8Array, search: Uint8Array, hits: Hits): Uint8Array[] {
  return blocksOf(cipherOf(handleKey, search).encrypt(concatBytes(hits.subject, ...hits.keys)))
}

/** Undefined unless it was sealed for this search. It has at least three blocks. */
export function openHandle(
  handleKey: Uint8Array,
  search: Uint8Array,
  handle: readonly Uint8Array[],
): Hits | undefined {
  const cipher = cipherOf(handleKey, search)
  const sealed = concatBytes(...handle)
  let plain: Uint8Array
  try {
    plain = cipher.decrypt(sealed)
  } catch {
    // With a key and an input of valid lengths, the only failure is a wrong tag.
    return undefined
  }
  return { subject: plain.slice(0, 32), keys: blocksOf(plain.subarray(32)) }
}

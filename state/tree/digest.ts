import { hash as oneShot } from 'node:crypto'

/**
 * A SHA-256 digest as a string of 32 characters below U+0100, one per byte. Inside the tree this form is used instead of Uint8Array:
 * OpenSSL's one-shot hash returns it in 0.4 µs against 1.1 µs for a Buffer (no external allocation), and equality and order are one
 * comparison. Measured on Node 24.
 */
export type Digest = string

/** JMT's constants (github.com/penumbra-zone/jmt, src/types/proof.rs and src/lib.rs); the client's copy is in primitives/state-proof.ts. */
const DOMAINS = { leaf: 'JMT::LeafNode', pair: 'JMT::IntrnalNode' } as const
/** Root of an empty subtree. */
export const PLACEHOLDER: Digest = 'SPARSE_MERKLE_PLACEHOLDER_HASH__'

export const DIGEST_BYTES = 32

/** What the tree hashes: a domain and two digests, its halves. Filled again for each hash. */
export class HashInput {
  readonly #bytes: Buffer
  readonly #halves: DataView
  readonly #halvesAt: number

  constructor(domain: keyof typeof DOMAINS) {
    this.#halvesAt = DOMAINS[domain].length
    this.#bytes = Buffer.alloc(this.#halvesAt + 2 * DIGEST_BYTES)
    this.#bytes.write(DOMAINS[domain], 'latin1')
    this.#halves = new DataView(this.#bytes.buffer, this.#bytes.byteOffset + this.#halvesAt, 2 * DIGEST_BYTES)
  }

  set(half: 0 | 1, digest: Digest): void {
    this.#bytes.write(digest, this.#halvesAt + half * DIGEST_BYTES, DIGEST_BYTES, 'latin1')
  }

  /** As `set`, of the digest at `at` in `source`. */
  copy(half: 0 | 1, source: DataView, at: number): void {
    for (let i = 0; i < DIGEST_BYTES; i += 4) this.#halves.setInt32(half * DIGEST_BYTES + i, source.getInt32(at + i, true), true)
  }

  digest(): Digest {
    return digestOf(this.#bytes)
  }
}

const leafInput = new HashInput('leaf')
const pairInput = new HashInput('pair')

/** SHA-256 of `bytes`. */
export function digestOf(bytes: Uint8Array): Digest {
  return oneShot('sha256', bytes, 'binary')
}

/** Hash of a leaf: SHA-256("JMT::LeafNode" ‖ key hash ‖ value hash). */
export function leafDigest(keyHash: Digest, valueHash: Digest): Digest {
  leafInput.set(0, keyHash)
  leafInput.set(1, valueHash)
  return leafInput.digest()
}

/** Hash of an inner node: SHA-256("JMT::IntrnalNode" ‖ left ‖ right). */
export function pairDigest(left: Digest, right: Digest): Digest {
  pairInput.set(0, left)
  pairInput.set(1, right)
  return pairInput.digest()
}

/** The half-byte of `digest` at `depth`, 0 being the first. */
export function nibbleAt(digest: Digest, depth: number): number {
  const byte = digest.charCodeAt(depth >> 1)
  return (depth & 1) === 0 ? byte >> 4 : byte & 15
}

/** Inverse of `bytesToText`. */
export function textToBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length)
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i)
  return bytes
}

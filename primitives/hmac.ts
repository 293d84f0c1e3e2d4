import { invariant } from './assert.ts'
import { borrowJoined, utf8Bytes } from './bytes.ts'
import { sha256 } from './hash.ts'

const BLOCK_BYTES = 64

function padded(key: Uint8Array, pad: number): Uint8Array {
  const block = new Uint8Array(BLOCK_BYTES).fill(pad)
  for (let i = 0; i < key.length; i++) block[i] = key[i]! ^ pad
  return block
}

/** HMAC-SHA256 (RFC 2104). For short messages, two one-shot hashes cost less than an HMAC object. */
export function hmacSha256(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  invariant(key.length <= BLOCK_BYTES, 'the key fits in one block')
  const inner = sha256(borrowJoined(padded(key, 0x36), ...parts))
  return sha256(borrowJoined(padded(key, 0x5c), inner))
}

/** HKDF-SHA256 (RFC 5869) with an output of 32 bytes. */
export function hkdfSha256(secret: Uint8Array, salt: Uint8Array, info: string): Uint8Array {
  // A string from an untyped caller would count as zeros.
  invariant(ArrayBuffer.isView(secret), 'the secret is bytes')
  const key = hmacSha256(hmacSha256(salt, secret), utf8Bytes(`${info}\x01`))
  // The shared buffer would otherwise keep what derives every other key of this secret.
  borrowJoined(new Uint8Array(BLOCK_BYTES + secret.length))
  return key
}

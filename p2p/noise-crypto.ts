import { randomBytes } from 'node:crypto'
import { pureJsCrypto } from '@chainsafe/libp2p-noise'
import type { ICryptoInterface } from '@chainsafe/libp2p-noise'
import sodium from 'sodium-native'
import { sha256 } from '../primitives/hash.ts'

declare module 'sodium-native' {
  // These two are in the library but not in its published types.
  export function crypto_aead_chacha20poly1305_ietf_encrypt(ciphertext: Buffer, message: Buffer, ad: Buffer | null, nsec: null, nonce: Buffer, key: Buffer): void
  export function crypto_aead_chacha20poly1305_ietf_decrypt(message: Buffer, nsec: null, ciphertext: Buffer, ad: Buffer | null, nonce: Buffer, key: Buffer): void
}

type Bytes = Parameters<ICryptoInterface['hashSHA256']>[0]

const KEY_BYTES = 32
const TAG_BYTES = 16

/**
 * Noise's cryptography (25519, ChaChaPoly, SHA256) by libsodium. The default builds a new OpenSSL cipher for every packet, which costs more
 * than enciphering it: at 4 KB 50 µs against 6 µs here, at 64 KB 100 against 64 (measured). libsodium refuses low-order points by itself.
 */
export const noiseCrypto: ICryptoInterface = {
  getHKDF: pureJsCrypto.getHKDF,
  hashSHA256: (data) => sha256(data.subarray()),
  generateX25519KeyPair: () => keyPairOf(randomBytes(KEY_BYTES)),
  generateX25519KeyPairFromSeed: keyPairOf,
  generateX25519SharedKey(privateKey, publicKey) {
    const shared = Buffer.allocUnsafeSlow(KEY_BYTES)
    sodium.crypto_scalarmult(shared, bufferOf(privateKey), bufferOf(publicKey))
    return shared
  },
  chaCha20Poly1305Encrypt(plaintext, nonce, ad, key) {
    const message = bufferOf(plaintext)
    const out = Buffer.allocUnsafe(message.length + TAG_BYTES)
    sodium.crypto_aead_chacha20poly1305_ietf_encrypt(out, message, adOf(ad), null, bufferOf(nonce), bufferOf(key))
    return out
  },
  /** Throws when the tag is wrong; the connection then ends. */
  chaCha20Poly1305Decrypt(ciphertext, nonce, ad, key) {
    const out = Buffer.allocUnsafe(ciphertext.byteLength - TAG_BYTES)
    sodium.crypto_aead_chacha20poly1305_ietf_decrypt(out, null, bufferOf(ciphertext), adOf(ad), bufferOf(nonce), bufferOf(key))
    return out
  },
}

function keyPairOf(privateKey: Uint8Array): { publicKey: Uint8Array; privateKey: Uint8Array } {
  const publicKey = Buffer.allocUnsafeSlow(KEY_BYTES)
  sodium.crypto_scalarmult_base(publicKey, bufferOf(privateKey))
  return { publicKey, privateKey }
}

/** A list of pieces is joined. The library takes any typed array, whatever its published types say. */
function bufferOf(data: Bytes): Buffer {
  return (data instanceof Uint8Array ? data : data.subarray()) as Buffer
}

function adOf(ad: Uint8Array): Buffer | null {
  return ad.length === 0 ? null : bufferOf(ad)
}

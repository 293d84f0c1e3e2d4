/** The functions of cipher-native.ts in plain JavaScript. */
import { chacha20poly1305 } from '@noble/ciphers/chacha.js'

const NONCE = new Uint8Array(12)

export function encryptOnce(key: Uint8Array, plaintext: Uint8Array): Uint8Array {
  return chacha20poly1305(key, NONCE).encrypt(plaintext)
}

export function decryptOnce(key: Uint8Array, ciphertext: Uint8Array): Uint8Array {
  return chacha20poly1305(key, NONCE).decrypt(ciphertext)
}

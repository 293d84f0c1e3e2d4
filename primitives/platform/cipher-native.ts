/** ChaCha20-Poly1305 (RFC 8439) by libsodium, which costs far less per message than OpenSSL. */
import sodium from 'sodium-native'

const TAG_BYTES = 16
const NONCE = new Uint8Array(12)

/** The library has these functions, but its published types do not. */
const {
  crypto_aead_chacha20poly1305_ietf_encrypt: encrypt,
  crypto_aead_chacha20poly1305_ietf_decrypt: decrypt,
} = sodium as unknown as Record<
  `crypto_aead_chacha20poly1305_ietf_${'encrypt' | 'decrypt'}`,
  (out: Uint8Array, ...inputs: (Uint8Array | null)[]) => void
>

/** The nonce is zero, so `key` must never encrypt another message. */
export function encryptOnce(key: Uint8Array, plaintext: Uint8Array): Uint8Array {
  const ciphertext = new Uint8Array(plaintext.length + TAG_BYTES)
  encrypt(ciphertext, plaintext, null, null, NONCE, key)
  return ciphertext
}

/** Throws if the key is wrong or a byte was changed. */
export function decryptOnce(key: Uint8Array, ciphertext: Uint8Array): Uint8Array {
  const plaintext = new Uint8Array(ciphertext.length - TAG_BYTES)
  decrypt(plaintext, null, ciphertext, null, NONCE, key)
  return plaintext
}

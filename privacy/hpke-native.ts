/**
 * Single-shot HPKE in base mode (RFC 9180) with DHKEM(X25519, HKDF-SHA256), HKDF-SHA256 and
 * AES-256-GCM, on libsodium and OpenSSL. Web Crypto spends most of its time importing keys and
 * switching threads. seal.ts checks the lengths of all inputs.
 */
import { createCipheriv, createDecipheriv, createSecretKey, randomBytes } from 'node:crypto'
import sodium from 'sodium-native'
import { concatBytes } from '../primitives/bytes.ts'
import { hmacSha256 as hmac } from '../primitives/hmac.ts'
import { GCM_NONCE_BYTES, GCM_TAG_BYTES } from './web-crypto.ts'

const KEY_BYTES = 32
const MODE_BASE = Uint8Array.of(0)
const EMPTY = new Uint8Array(0)

/** §4: the labelled HKDF functions of one suite. No output here is longer than one hash. */
function labelled(suite: string) {
  const named = (label: string): Buffer => Buffer.from(`HPKE-v1${suite}${label}`, 'latin1')
  return {
    extract: (salt: Uint8Array, label: string, ikm: Uint8Array) => hmac(salt, named(label), ikm),
    expand: (prk: Uint8Array, label: string, info: Uint8Array, length: number) =>
      hmac(prk, Uint8Array.of(0, length), named(label), info, Uint8Array.of(1)).subarray(0, length),
  }
}

const kem = labelled('KEM\x00\x20')

export function publicKeyOf(secretKey: Uint8Array): Uint8Array {
  const publicKey = new Uint8Array(KEY_BYTES)
  sodium.crypto_scalarmult_base(publicKey as Buffer, secretKey as Buffer)
  return publicKey
}

/** §4.1. `context` is enc ‖ the recipient's public key. Undefined for a point of small order. */
export function sharedSecret(
  secretKey: Uint8Array,
  point: Uint8Array,
  context: Uint8Array,
): Uint8Array | undefined {
  const dh = new Uint8Array(KEY_BYTES)
  try {
    sodium.crypto_scalarmult(dh as Buffer, secretKey as Buffer, point as Buffer)
  } catch {
    return undefined
  }
  return kem.expand(kem.extract(EMPTY, 'eae_prk', dh), 'shared_secret', context, KEY_BYTES)
}

/** §5.1. The cipher is a parameter because the RFC's vectors for X25519 use other ciphers. */
export function keySchedule(aead: {
  readonly id: number
  readonly keyBytes: number
}): (shared: Uint8Array, info: Uint8Array) => { key: Uint8Array; nonce: Uint8Array } {
  const { extract, expand } = labelled(`HPKE\x00\x20\x00\x01\x00${String.fromCharCode(aead.id)}`)
  const pskIdHash = extract(EMPTY, 'psk_id_hash', EMPTY)
  return (shared, info) => {
    const context = concatBytes(MODE_BASE, pskIdHash, extract(EMPTY, 'info_hash', info))
    const secret = extract(shared, 'secret', EMPTY)
    return {
      key: expand(secret, 'key', context, aead.keyBytes),
      nonce: expand(secret, 'base_nonce', context, GCM_NONCE_BYTES),
    }
  }
}

const aes256Keys = keySchedule({ id: 2, keyBytes: 32 })

/** enc ‖ ciphertext ‖ tag. Undefined for a public key of small order. */
export async function sealBase(
  publicKey: Uint8Array,
  info: Uint8Array,
  plaintext: Uint8Array,
): Promise<Uint8Array | undefined> {
  const ephemeral = randomBytes(KEY_BYTES)
  const enc = publicKeyOf(ephemeral)
  const shared = sharedSecret(ephemeral, publicKey, concatBytes(enc, publicKey))
  if (shared === undefined) return undefined
  const { key, nonce } = aes256Keys(shared, info)
  // Node takes a key object several times faster than it takes bytes.
  const cipher = createCipheriv('aes-256-gcm', createSecretKey(key), nonce)
  return concatBytes(enc, cipher.update(plaintext), cipher.final(), cipher.getAuthTag())
}

/** Undefined for another key, another `info` or a changed byte. */
export async function openBase(
  secretKey: Uint8Array,
  info: Uint8Array,
  sealed: Uint8Array,
): Promise<Uint8Array | undefined> {
  const enc = sealed.subarray(0, KEY_BYTES)
  const shared = sharedSecret(secretKey, enc, concatBytes(enc, publicKeyOf(secretKey)))
  if (shared === undefined) return undefined
  const { key, nonce } = aes256Keys(shared, info)
  const decipher = createDecipheriv('aes-256-gcm', createSecretKey(key), nonce, {
    authTagLength: GCM_TAG_BYTES,
  })
  decipher.setAuthTag(sealed.subarray(-GCM_TAG_BYTES))
  const plaintext = decipher.update(sealed.subarray(KEY_BYTES, -GCM_TAG_BYTES))
  try {
    return concatBytes(plaintext, decipher.final())
  } catch {
    return undefined
  }
}

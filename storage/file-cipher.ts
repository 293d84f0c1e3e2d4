/** The names and bytes of `EncryptedFiles`, wherever they are stored. */
import { createCipheriv, createDecipheriv, createSecretKey, randomBytes } from 'node:crypto'
import { concatBytes, utf8Bytes } from '../primitives/bytes.ts'
import { bytes, decode, encode, struct } from '../primitives/codec.ts'
import { errorCode, SteleError } from '../primitives/error.ts'
import { hkdfSha256, hmacSha256 } from '../primitives/hmac.ts'

const SALT_BYTES = 32
const TAG_BYTES = 16
/** It may be fixed, because every file has its own key. */
const NONCE = new Uint8Array(12)
const MAC_DOMAINS = {
  check: utf8Bytes('stele/key-store/check/v1\0'),
  name: utf8Bytes('stele/key-store/name/v1\0'),
}

export function fileCipher(masterKey: Uint8Array, valueBytesMax: number) {
  const content = struct({ id: bytes({ max: 256 }), value: bytes({ max: valueBytesMax }) })
  const mac = (purpose: 'check' | 'name', id: Uint8Array): Uint8Array =>
    hmacSha256(masterKey, MAC_DOMAINS[purpose], id)
  const keyOf = (salt: Uint8Array) =>
    createSecretKey(hkdfSha256(masterKey, salt, 'stele/key-store/file/v1'))

  function encrypt(id: Uint8Array, value: Uint8Array): Uint8Array {
    const salt = new Uint8Array(randomBytes(SALT_BYTES))
    const cipher = createCipheriv('aes-256-gcm', keyOf(salt), NONCE).setAAD(mac('name', id))
    const body = cipher.update(encode(content, { id, value }))
    return concatBytes(salt, body, cipher.final(), cipher.getAuthTag())
  }

  /** `name` is in hex. Throws `KEY_STORE_DAMAGED`, also for the bytes of another name. */
  function decrypt(name: string, raw: Uint8Array) {
    try {
      const key = keyOf(raw.subarray(0, SALT_BYTES))
      const decipher = createDecipheriv('aes-256-gcm', key, NONCE, { authTagLength: TAG_BYTES })
      decipher.setAAD(Buffer.from(name, 'hex'))
      decipher.setAuthTag(raw.subarray(Math.max(SALT_BYTES, raw.length - TAG_BYTES)))
      const body = decipher.update(raw.subarray(SALT_BYTES, -TAG_BYTES))
      return decode(content, concatBytes(body, decipher.final()), { maxBytes: raw.length })
    } catch (cause) {
      const message = 'a stored key does not open'
      const details = { file: name, reason: errorCode(cause) }
      throw new SteleError({ code: 'KEY_STORE_DAMAGED', message, details, cause })
    }
  }
  return { mac, encrypt, decrypt }
}

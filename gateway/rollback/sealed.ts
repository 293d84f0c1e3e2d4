/** Encrypts what the gateway leaves in charts, so that neither readers nor the custodian see it. */
import { randomBytes } from 'node:crypto'
import { decryptOnce, encryptOnce } from '../../primitives/cipher.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'

const SALT_BYTES = 12
/** The text is padded to a multiple of this, to hide its exact length. */
const STEP = 32

/** Encrypts a JSON value to base64url, which opens only with the same `key` and `record`. */
export function seal(key: Uint8Array, record: Uint8Array, value: unknown): string {
  const json = JSON.stringify(value)
  const padded = Buffer.from(json.padEnd(Math.ceil(json.length / STEP) * STEP))
  const salt = randomBytes(SALT_BYTES)
  const box = encryptOnce(hmacSha256(key, salt, record), padded)
  return Buffer.concat([salt, box]).toString('base64url')
}

/** Decrypts the result of `seal`. Returns undefined if the key or the record is another. */
export function unseal<T>(key: Uint8Array, record: Uint8Array, sealed: string): T | undefined {
  const bytes = Buffer.from(sealed, 'base64url')
  const salt = bytes.subarray(0, SALT_BYTES)
  let padded: Uint8Array
  try {
    padded = decryptOnce(hmacSha256(key, salt, record), bytes.subarray(SALT_BYTES))
  } catch {
    // A gateway with another key file may write to the same charts.
    return undefined
  }
  return JSON.parse(new TextDecoder().decode(padded)) as T
}

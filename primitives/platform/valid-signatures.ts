/** Spares a browser from checking a signature twice. The proofs of one screen mostly share a certificate. */
import { toHex } from '../bytes.ts'
import { sha256Hex } from './hash-browser.ts'

type Verify = (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean

const REMEMBERED_MAX = 512

/** Gives the verdicts of `verify`, which must depend on nothing but its arguments. */
export function rememberingValid(verify: Verify): Verify {
  const valid = new Set<string>()
  return (publicKey, message, signature) => {
    const key = `${toHex(publicKey)} ${sha256Hex(message)} ${toHex(signature)}`
    if (valid.has(key)) return true
    if (!verify(publicKey, message, signature)) return false
    if (valid.size === REMEMBERED_MAX) valid.clear()
    valid.add(key)
    return true
  }
}

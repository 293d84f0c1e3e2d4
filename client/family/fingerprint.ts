/** A short form of a pair of public keys, which two people can compare by telephone. */
import { hash } from '../../primitives/hash.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import type { AccountKeys } from '../account.ts'

export interface PublicKeys {
  /** Algorithm byte, then the key. */
  readonly signKey: Uint8Array
  readonly sealKey: Uint8Array
}

/** About 79 bits, so that nobody can search for other keys with the same digits. */
const DIGITS = 24

export const publicKeysOf = ({ signer, sealKeys }: AccountKeys): PublicKeys => ({
  signKey: ed25519KeyId(signer.publicKey),
  sealKey: sealKeys.publicKey,
})

/** Six groups of four decimal digits, joined by hyphens. */
export function fingerprintOf({ signKey, sealKey }: PublicKeys): string {
  const number = hash('key-fingerprint', signKey, sealKey).reduce(
    (sum, byte) => (sum << 8n) | BigInt(byte),
    0n,
  )
  return parseFingerprint((number % 10n ** BigInt(DIGITS)).toString().padStart(DIGITS, '0'))!
}

/** A typed fingerprint in the form of `fingerprintOf`, or undefined if it is none. */
export function parseFingerprint(text: string): string | undefined {
  const digits = text.replaceAll(/[\s-]/g, '')
  return digits.length === DIGITS && /^\d+$/.test(digits)
    ? digits.match(/\d{4}/g)!.join('-')
    : undefined
}

/** The key pair to which the nodes release a departed member's charts. */
import { u32Bytes } from '../../primitives/bytes.ts'
import { hash } from '../../primitives/hash.ts'
import { sealPublicKey, type SealKeyPair } from '../../privacy/seal.ts'

/**
 * Derives the pair from the master key, so the secret is stored nowhere and never leaves the
 * custodian.
 */
export function deriveSuccessionKeys(
  masterKey: Uint8Array,
  chain: Uint8Array,
  departed: number,
): SealKeyPair {
  const secretKey = hash('succession-secret', chain, u32Bytes(departed), masterKey)
  return { secretKey, publicKey: sealPublicKey(secretKey) }
}

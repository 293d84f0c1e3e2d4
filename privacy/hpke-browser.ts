/** The functions of hpke-native.ts, on Web Crypto. */
import { concatBytes } from '../primitives/bytes.ts'
import { plainBytes } from './web-crypto.ts'

export { publicKeyOf } from './x25519-keys.ts'

export async function sealBase(
  publicKey: Uint8Array,
  info: Uint8Array,
  plaintext: Uint8Array,
): Promise<Uint8Array | undefined> {
  const { suite, HpkeError } = await import('./hpke-suite.ts')
  try {
    const recipientPublicKey = await suite.kem.deserializePublicKey(plainBytes(publicKey))
    const { enc, ct } = await suite.seal(
      { recipientPublicKey, info: plainBytes(info) },
      plainBytes(plaintext),
    )
    return concatBytes(new Uint8Array(enc), new Uint8Array(ct))
  } catch (error) {
    if (error instanceof HpkeError) return undefined
    throw error
  }
}

export async function openBase(
  secretKey: Uint8Array,
  info: Uint8Array,
  sealed: Uint8Array,
): Promise<Uint8Array | undefined> {
  const { suite, HpkeError } = await import('./hpke-suite.ts')
  const recipientKey = await suite.kem.deserializePrivateKey(plainBytes(secretKey))
  const enc = plainBytes(sealed.subarray(0, suite.kem.encSize))
  const ciphertext = plainBytes(sealed.subarray(enc.length))
  try {
    return new Uint8Array(
      await suite.open({ recipientKey, enc, info: plainBytes(info) }, ciphertext),
    )
  } catch (error) {
    if (error instanceof HpkeError) return undefined
    throw error
  }
}

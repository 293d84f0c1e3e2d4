/** Opens and seals keystores with Web Crypto, as keystore/keystore.ts does with Node's own. */
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { aesGcmDecrypt, aesGcmEncrypt, importAesKey } from '../../privacy/web-crypto.ts'
import { webRandom } from '../platform.ts'
import { portableArgon2id } from './argon2.ts'
import { associatedData, type KdfParameters, type KeystoreFile } from './format.ts'

const KEY_BYTES = 32
const CHECK_BYTES = 16
const SALT_BYTES = 16
const NONCE_BYTES = 12

export const keystoreError = (code: string, message: string): SteleError =>
  new SteleError({ code, message })

async function deriveKey(
  passphrase: string,
  kdf: KeystoreFile['kdf'],
): Promise<{ key: Uint8Array; check: string }> {
  const derived = await portableArgon2id(
    passphrase,
    fromHex(kdf.salt),
    kdf,
    KEY_BYTES + CHECK_BYTES,
  )
  return { key: derived.subarray(0, KEY_BYTES), check: toHex(derived.subarray(KEY_BYTES)) }
}

export function requireKind(file: KeystoreFile, kind: string): void {
  if (file.kind !== kind) throw keystoreError('KEYSTORE_KIND', 'the keystore is of another kind')
}

/** Returns the secret. Throws `KEYSTORE_WRONG_PASSPHRASE` and `KEYSTORE_DAMAGED`. */
export async function openKeystore(
  { ciphertext, ...head }: KeystoreFile,
  passphrase: string,
): Promise<unknown> {
  const { key, check } = await deriveKey(passphrase, head.kdf)
  if (check !== head.check)
    throw keystoreError('KEYSTORE_WRONG_PASSPHRASE', 'the passphrase does not open the keystore')
  const plain = await aesGcmDecrypt(
    await importAesKey(key, 'decrypt'),
    fromHex(head.cipher.nonce),
    associatedData(head),
    fromHex(ciphertext),
  )
  if (plain === undefined)
    throw keystoreError('KEYSTORE_DAMAGED', 'the keystore was altered or damaged')
  return JSON.parse(new TextDecoder().decode(plain))
}

/** Returns the text of the file. */
export async function sealKeystore(
  about: Pick<KeystoreFile, 'kind' | 'public'>,
  secret: unknown,
  passphrase: string,
  cost: KdfParameters,
): Promise<string> {
  const kdf = { name: 'argon2id', ...cost, salt: toHex(webRandom.bytes(SALT_BYTES)) } as const
  const { key, check } = await deriveKey(passphrase, kdf)
  const nonce = webRandom.bytes(NONCE_BYTES)
  const cipher = { name: 'aes-256-gcm', nonce: toHex(nonce) } as const
  const head = { format: 'stele-keystore', version: 1, ...about, kdf, cipher, check } as const
  const sealed = await aesGcmEncrypt(
    await importAesKey(key, 'encrypt'),
    nonce,
    associatedData(head),
    utf8Bytes(JSON.stringify(secret)),
  )
  return `${JSON.stringify({ ...head, ciphertext: toHex(sealed) }, null, 2)}\n`
}

/** Opens a member's `governance.json` on the user's device, so that the key reaches no server. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { createSigner, type Signer } from '../../primitives/signature.ts'
import { aesGcmDecrypt, importAesKey } from '../../privacy/web-crypto.ts'
import { portableArgon2id } from '../keystore/argon2.ts'
import { associatedData, parseKeystore } from '../keystore/format.ts'

const KEY_BYTES = 32
const CHECK_BYTES = 16

const refuse = (code: string, message: string): SteleError => new SteleError({ code, message })

/** Throws `KEYSTORE_MALFORMED`, `_KIND`, `_WRONG_PASSPHRASE` and `_DAMAGED`. */
export async function openGovernanceKey(text: string, passphrase: string): Promise<Signer> {
  const { ciphertext, ...head } = parseKeystore(text)
  const { kind, kdf, check, cipher } = head
  if (kind !== 'stele-governance') throw refuse('KEYSTORE_KIND', 'the keystore is of another kind')
  const derived = await portableArgon2id(
    passphrase,
    fromHex(kdf.salt),
    kdf,
    KEY_BYTES + CHECK_BYTES,
  )
  if (toHex(derived.subarray(KEY_BYTES)) !== check)
    throw refuse('KEYSTORE_WRONG_PASSPHRASE', 'the passphrase does not open the keystore')
  const key = await importAesKey(derived.subarray(0, KEY_BYTES), 'decrypt')
  const plain = await aesGcmDecrypt(
    key,
    fromHex(cipher.nonce),
    associatedData(head),
    fromHex(ciphertext),
  )
  if (plain === undefined) throw refuse('KEYSTORE_DAMAGED', 'the keystore was altered or damaged')
  const { governance } = JSON.parse(new TextDecoder().decode(plain)) as { governance?: unknown }
  if (typeof governance !== 'string' || !/^[0-9a-f]{64}$/.test(governance))
    throw refuse('KEYSTORE_MALFORMED', 'the key file does not hold the keys of its kind')
  return createSigner(fromHex(governance))
}

/** The encrypted file that holds the master key of a custodian or of a gateway. */
import { existsSync } from 'node:fs'
import { maybeFromHex, toHex } from '../primitives/bytes.ts'
import { SteleError } from '../primitives/error.ts'
import type { KdfParameters } from './format.ts'
import { newSeed } from './keys.ts'
import { openKeystoreFile, sealJson, writeKeystore } from './keystore.ts'

const KIND = 'stele-custodian'

/** Returns the 32-byte key, and first creates the file if there is none. Throws `KEYSTORE_*`. */
export async function openMasterKey(
  path: string,
  passphrase: string,
  cost?: KdfParameters,
): Promise<Uint8Array> {
  if (!existsSync(path)) await writeKeystore(path, await sealNewMasterKey(passphrase, cost))
  return masterKeyIn((await openKeystoreFile(path, KIND, passphrase)).secret, path)
}

export const sealNewMasterKey = (passphrase: string, cost?: KdfParameters): Promise<string> =>
  sealJson(KIND, {}, { master: toHex(newSeed()) }, passphrase, cost)

export function masterKeyIn(secret: unknown, path: string): Uint8Array {
  const hex =
    typeof secret === 'object' && secret !== null && 'master' in secret ? secret.master : undefined
  const master = typeof hex === 'string' ? maybeFromHex(hex) : undefined
  if (master?.length !== 32)
    throw new SteleError({
      code: 'KEYSTORE_MALFORMED',
      message: 'the key file does not hold the keys of its kind',
      details: { path, kind: 'custodian', key: 'master' },
    })
  return master
}

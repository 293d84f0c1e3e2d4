/** Reads a custodian's key store from a second process, which needs the master key to do so. */
import { accessSync, constants } from 'node:fs'
import { join } from 'node:path'
import {
  ownMasterPassphrase,
  type MasterPassphraseSettings,
} from '../../keystore/key-passphrase.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { CustodianConfig } from '../../custodian-api/config/config.ts'
import type { KeyStore } from '../keys/key-store.ts'
import { CustodianKeys, openMasterKey } from './master-key.ts'

export interface KeyReader {
  readonly sections: Pick<KeyStore, 'get'>
  readonly packs: Pick<CustodianKeys['packs'], 'getIntact'>
  /** Every account whose tag key the custodian keeps. */
  subjects(): AsyncIterable<Uint8Array>
}

/**
 * Opens the key store for reading. It takes no lock and writes nothing, so the custodian can keep
 * running. Throws `CUSTODIAN_KEYS_UNREADABLE` for a user who has only the socket, and `KEYSTORE_*`.
 */
export async function openKeyReader(
  {
    keystore,
    dataDir,
    ...settings
  }: Pick<CustodianConfig, 'keystore' | 'dataDir'> & MasterPassphraseSettings,
  operatorPassphrase: string,
): Promise<KeyReader> {
  const paths = [
    keystore,
    join(dataDir, 'keys', 'check'),
    settings.masterPassphraseFile ?? keystore,
  ]
  for (const path of paths) {
    try {
      accessSync(path, constants.R_OK)
    } catch (cause) {
      throw new SteleError({
        code: 'CUSTODIAN_KEYS_UNREADABLE',
        message:
          "this needs the custodian's key store; run it on the custodian's machine, as its user",
        details: { path, reason: errorCode(cause) ?? 'unknown' },
        cause,
      })
    }
  }
  const passphrase = (await ownMasterPassphrase(settings)) ?? operatorPassphrase
  return new CustodianKeys({ directory: dataDir }, await openMasterKey(keystore, passphrase))
}

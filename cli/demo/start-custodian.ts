/** Starts the custodian of one member of a development network. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { masterKeyOf } from '../../custodian/stores/master-key.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { startChild } from '../devnet/children.ts'
import type { Child } from '../devnet/children.ts'

/** `folder` is the member's. The process ends with this one at the latest. */
export async function startCustodian(
  folder: string,
  signal?: AbortSignal,
  launch = startChild,
): Promise<Child> {
  const path = join(folder, 'custodian.yaml')
  const config = loadCustodianConfig(path)
  // The passphrase is stored next to the key, so a slow key derivation would protect nothing.
  await masterKeyOf(config, readFileSync(config.passphraseFile!, 'utf8').trim(), KEYSTORE_TEST_COST)
  const args = ['custodian', '--config', path, '--json']
  return launch('custodian', args, folder, { signal, tied: true })
}

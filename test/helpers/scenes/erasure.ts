// Ends the wait of an erasure that the patient did not sign.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { skipErasureDelay } from '../../../client/actions/erasure/waiting-erasures.ts'
import { readKeys } from '../../../keystore/keys.ts'

/** `folder` is that of the institution on a development network, and `client` signs as it. */
export async function skipDelay(client, folder, erasure) {
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const keys = await readKeys(join(folder, 'governance.json'), 'governance', passphrase)
  await skipErasureDelay(client, erasure, { governanceKey: keys.governance })
}

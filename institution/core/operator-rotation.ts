/** Lets a running service change to a new operator key. */
import { stat } from 'node:fs/promises'
import { keysFromSeeds } from '../../client/account.ts'
import type { Client } from '../../client/create-client.ts'
import type { Task } from '../../host/tasks.ts'
import { parseKeystore } from '../../keystore/format.ts'
import { ownPassphrase } from '../../keystore/key-passphrase.ts'
import { readKeys } from '../../keystore/keys.ts'
import { readKeystore } from '../../keystore/keystore.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Logger } from '../../primitives/ports.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import type { CustodianConfig } from '../../custodian-api/config/config.ts'

const SCHEDULE = { firstMs: 1_000, intervalMs: 1_000, retryMs: 5_000 }

/**
 * Returns a text that changes when the file is replaced, written or given another mode. Undefined
 * if it is unreadable.
 */
function readFileVersion(path: string): Promise<string | undefined> {
  return stat(path).then(
    ({ ino, size, ctimeMs }) => `${ino} ${size} ${ctimeMs}`,
    // Reading the file then reports the cause.
    () => undefined,
  )
}

/**
 * Watches the key file, and switches once the ledger lists its key. The
 * account is changed in place, because every client that was derived from `client` shares it.
 */
export function operatorKeyTask(
  { config, passphrase }: { readonly config: CustodianConfig; readonly passphrase: string },
  { client, logger, signal }: { client: Client; logger: Logger; signal: AbortSignal },
): Task {
  const account = client.signer()
  const failure = 'the operator key file cannot be used; the loaded key stays in use'
  /** The version of the file that was found to hold the key in use. */
  let inUse: string | undefined
  async function pass(): Promise<void> {
    const version = await readFileVersion(config.operator)
    if (version !== undefined && version === inUse) return
    const installed = String(parseKeystore(await readKeystore(config.operator)).public['sign'])
    if (installed === toHex(account.signer.publicKey)) {
      inUse = version
      return
    }
    const { items } = await client.call('identity_members', {}, { signal, retries: 0 })
    const listed = items.find(({ member }) => member === config.member)?.operatorKey
    if (listed !== toHex(ed25519KeyId(fromHex(installed)))) return
    const current = (await ownPassphrase('operator', config)) ?? passphrase
    const { sign, seal } = await readKeys(config.operator, 'operator', current)
    Object.assign(account, keysFromSeeds(sign, seal))
    logger.info({ key: installed }, 'the new operator key is in use')
  }
  return { schedule: SCHEDULE, failure, pass }
}

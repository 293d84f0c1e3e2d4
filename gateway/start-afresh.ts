/**
 * Implements `--start-afresh`, which accepts the loss of a gateway's data (see clients/mark.ts). It
 * starts no gateway, so that the flag cannot be left in a service unit.
 *
 * The store `mark` says whether the data is known to be the institution's. Setting its state to
 * `own` declares that it is, so the next start no longer refuses the empty data as lost.
 */
import { join } from 'node:path'
import { takeLock } from '../host/lock.ts'
import { AFRESH_KEY, hasWorked } from './clients/mark.ts'
import type { GatewayConfig } from './config/config.ts'
import { Store } from './core/store.ts'
import { deriveSecret, gatewayKeyOf } from './database/key.ts'
import { openRows, withDatabase } from './database/rows.ts'
import { databaseStorage, folderStorage, type Storage } from './database/storage.ts'

export async function startAfresh(config: GatewayConfig, passphrase: string): Promise<void> {
  const rows = await openRows(config)
  const isInUse = await hasWorked(rows).finally(() => rows.close())
  const key = deriveSecret(await gatewayKeyOf(config, passphrase), 'store mark')
  const folder = config.file(config.dataDir)
  const declareDataOwn = async (storage: Storage): Promise<void> => {
    const store = await Store.open({ directory: 'mark', storage }, key)
    // A run by mistake must not make the staff of a working gateway wait for an administrator.
    if ((await store.get('state')) === 'own' && isInUse) return
    await store.put(AFRESH_KEY, Date.now())
    await store.put('state', 'own')
  }
  if (config.database)
    return withDatabase(config, ({ pool }) => declareDataOwn(databaseStorage(pool)))
  const unlock = await takeLock(join(folder, 'lock'))
  await declareDataOwn(folderStorage(folder)).finally(unlock)
}

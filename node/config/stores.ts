/** Lists the stores of a node whose growth is watched. */
import { join } from 'node:path'
import type { ServiceStores } from '../../storage/growth/forecast.ts'
import type { Config } from './config.ts'

/** The folders of the data folder that grow with use, besides the vault. */
const FOLDERS = ['ledger', 'state', 'snapshots', 'shares', 'indexes', 'mailbox']

export function nodeStores({ dataDir, vault }: Pick<Config, 'dataDir' | 'vault'>): ServiceStores {
  const stores = [
    ...FOLDERS.map((name) => ({ name, folder: join(dataDir, name) })),
    {
      name: 'vault',
      folder: vault.driver === 's3' ? undefined : join(dataDir, 'vault'),
      limit: { setting: 'vault.bytesMax', bytes: vault.bytesMax },
    },
  ]
  return { service: 'node', dataDir, stores }
}
